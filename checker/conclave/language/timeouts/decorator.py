"""The decorator ``@timeout``."""

from collections.abc import Callable
from typing import Any, TypeVar, overload

from conclave.language.classes.marks import RULE_MARK
from conclave.language.diagnostics.source_positions import mistake_here
from conclave.language.rules import FIRST_NODE, rule

F = TypeVar("F", bound=Callable[..., Any])


@overload
def timeout(function: F, /) -> F: ...
@overload
def timeout(
    *,
    random: bool = False,
    fair: object = "strong",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Callable[[F], F]: ...
def timeout(
    *bare: Any,
    random: bool = False,
    fair: object = "strong",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Any:
    """A step that a node takes when it has waited in vain. The guard says whether its timer runs.

    The timeout expires when the rest of the model has halted, alone or together with those of other nodes. It may also
    expire early, at any moment: that is a fault, which the parameter ``early_timeouts`` bounds.

    random: the duration is drawn at random, so the timeout expires together with others only finitely often.

    The other arguments are those of ``rule``. The default fairness is strong, so that no timeout starves another.
    """
    if bare and (len(bare) > 1 or parameters or not hasattr(bare[0], "__code__")):
        remedy = "write @timeout(i=Node), or @timeout(i=Election.Node); it has no duration, and Timer(...) counts ticks"
        raise mistake_here("@timeout takes its parameters by name", remedy)
    if not isinstance(random, bool):
        raise mistake_here(f"random={random!r} on a timeout", "write random=True, or give the parameter another name")

    as_rule = rule(fair=fair, by=by, prompt=prompt, may_hang=may_hang, **parameters)

    def decorate(function: F) -> F:
        marked = as_rule(function)
        mark = getattr(marked, RULE_MARK)
        mark.is_timeout = True
        mark.is_random = random
        return marked

    return decorate(bare[0]) if bare else decorate
