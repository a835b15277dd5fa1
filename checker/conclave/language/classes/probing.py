"""Observes whether a model reads a ``Param`` that has the name of a fault, such as ``drift_rate``.

If it does, the parameter is the model's own. Otherwise it sets the default of that fault. A name in the model's code
counts as a read, even in a branch that is not taken. But a missing name proves nothing, since Python has many indirect
ways to read an attribute. So a *probe*, which is a subclass without these faults, is bound and compiled. That executes
every declaration, and every path of the rules and properties.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import redirect_stdout, suppress
from enum import Enum
from io import StringIO
from typing import Any

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.declarations import read_declarations
from conclave.language.classes.parameter_reads import IS_PROBE, OWN_PARAMETERS, own_parameters
from conclave.language.compatibility.additions import defaults_of_additions
from conclave.language.params import Parameter
from conclave.language.timeouts.timing import TooManyTicks

PROBE_COMPILERS: list[Callable[[Any], None]] = []
"""Each compiles the rules and properties of a bound model."""

_PROBED = "__conclave_probed__"
"""Attribute of a model class: the parameter values with which it has been probed, each with the class to bind."""
_ORIGINAL = "__conclave_original__"
"""Attribute of a subclass that ``class_for`` has made: the author's class."""
_MAX_NODES = 3
"""No time limit applies yet, and the time to compile grows fast with the number of nodes."""
_INVALID = (UsageError, ModelMistake, ModelFault, TooManyTicks)
"""The check reports these errors, if its own parameters have them too."""


class _Derived:
    """The first base of a subclass that Conclave makes. It keeps the author's ``__init_subclass__`` from running."""

    def __init_subclass__(cls) -> None:
        pass


def observe_reads(cls: Any, root: type) -> None:
    """Declare those parameters as the model's own that it reads near its defaults."""
    if _is_exempt(cls) or _PROBED in vars(cls):
        return
    if own_parameters(cls):  # a base has them only if it happens to have been bound
        _declare_own(cls, root, set())
    unread = _defaults_of_faults(cls)
    if not unread:
        return

    read = set[str]()
    for values in ({}, *_switched(cls)):
        if read != unread:
            read |= _reads(cls, root, unread, values)
    _declare_own(cls, root, read)
    setattr(cls, _PROBED, [({}, cls)])


def class_for(cls: Any, root: type, given: Mapping[str, Any]) -> Any:
    """Return the class to bind: a subclass if the given values make the model read further parameters.

    Declarations belong to a class, so changing those of ``cls`` would take the fault from its other instances.
    """
    cls = vars(cls).get(_ORIGINAL, cls)
    observe_reads(cls, root)
    if _PROBED not in vars(cls) or not (unread := _defaults_of_faults(cls)):
        return cls

    probed = getattr(cls, _PROBED)
    others = {name: value for name, value in given.items() if name not in unread}
    for values, known in probed:
        if values == others:
            return known
    read = _reads(cls, root, unread, others)
    chosen = _with_own(cls, root, read, {_ORIGINAL: cls}) if read else cls
    probed.append((others, chosen))
    return chosen


def is_probed(cls: type) -> bool:
    return hasattr(cls, _PROBED)


def _is_exempt(cls: type) -> bool:
    return hasattr(cls, IS_PROBE) or hasattr(cls, "__conclave_implementations__") or _ORIGINAL in vars(cls)


def _declare_own(cls: Any, root: type, names: set[str]) -> None:
    setattr(cls, OWN_PARAMETERS, frozenset(names))
    read_declarations(cls, root)


def _with_own(cls: Any, root: type, names: set[str], marks: Mapping[str, Any]) -> Any:
    """Return a subclass in which these parameters are the model's own, too."""
    identity = {name: getattr(cls, name) for name in ("__module__", "__qualname__", "__doc__")}
    subclass = type(cls)(cls.__name__, (_Derived, cls), {**identity, **marks})
    _declare_own(subclass, root, names | own_parameters(cls))
    return subclass


def _authors_parameters(cls: Any) -> dict[str, Parameter]:
    names = (name for base in cls.__mro__ if is_user_class(base) for name in vars(base))
    members = {name: getattr(cls, name) for name in names if name in cls.declared_parameters}
    return {name: member for name, member in members.items() if isinstance(member, Parameter)}


def _defaults_of_faults(cls: Any) -> set[str]:
    """Return the author's parameters that set the default of a fault, provided that nothing reads them."""
    authors = _authors_parameters(cls)
    of_time = {name for name in authors if cls.declared_parameters[name].yields_to_reader}
    return of_time | (defaults_of_additions(cls) & authors.keys())


def _switched(cls: Any) -> Iterator[dict[str, Any]]:
    """Yield each other value of the author's truth values and enums, since these turn parts of a model on."""
    for name, parameter in _authors_parameters(cls).items():
        default = parameter.default
        if isinstance(default, bool):
            yield {name: not default}
        elif isinstance(default, Enum):
            yield from ({name: member} for member in type(default) if member is not default)


def _reads(cls: Any, root: type, names: set[str], values: Mapping[str, Any]) -> set[str]:
    """Return those of the parameters that a probe with these values reads."""
    for name in names:
        getattr(cls, name).was_read = False

    with suppress(*_INVALID), redirect_stdout(StringIO()):
        probe = _with_own(cls, root, names, {IS_PROBE: True})
        model = probe(**values)
        nodes = model.parameters.get("n")
        if type(nodes) is int and nodes > _MAX_NODES:
            with suppress(*_INVALID):
                model = probe(**{**values, "n": _MAX_NODES})
        for compile_probe in PROBE_COMPILERS:
            compile_probe(model)
    return {name for name in names if getattr(cls, name).was_read}
