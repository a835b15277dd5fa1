"""The primitives by which code gets to one version of a mixed cluster, as the interpreter runs them.

The compiler has its own, in ``semantics/compiler/versions.py``. ``loading/versions/views.py`` has the views.
"""

from collections.abc import Sequence
from typing import Any

from conclave.base.errors import Disabled
from conclave.language.data.values import to_plain, to_view


def releases_in(m: object) -> tuple[str, ...]:
    """Return the names of a model's versions, the oldest first."""
    return tuple(getattr(type(m), "__views__", ["new"]))


def as_version(m: Any, release: str) -> Any:
    """Return the ``self`` of a version. A model that is checked alone is its own only version."""
    views = getattr(type(m), "__views__", None)
    return m if views is None else m.__as_instance_of__(views[release])


def seen_arguments(view: Any, rule: str, arguments: Sequence[Any]) -> list[Any]:
    """Return the arguments of a step as a version sees them. A fault is disabled by a value that the version lacks."""
    seen = [*arguments]
    for k, argument in enumerate(arguments):
        if translation := view.__translation__((rule, k)):
            plain = translation.to_seen(to_plain(translation.shared, argument))
            if view.__version__.is_fault(rule) and not translation.own.contains(plain):
                raise Disabled
            seen[k] = to_view(translation.seen, plain)
    return seen


def is_dropped(m: Any, network: str, release: str, i: int, sender: int, message: Any) -> bool:
    """Return whether a version drops a message; see ``loading/versions/dropping.py``."""
    typ = m.networks[network].message
    leaves = typ.split(to_plain(typ, message))
    patterns = m.__dropped__(release, network).get((i, sender), ())
    return any(all(leaves[k] == value for k, value in pattern) for pattern in patterns)
