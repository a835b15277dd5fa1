"""The budget of a fault by which a model cuts a node off from a store that is no ``Party``.

A class names that fault in ``__store_fault__``, as ``Coordination`` does with ``"cut"``, and ``party_cuts`` limits it.
If the model also has a ``Party``, ``party_cuts`` is about that, and the model gains ``service_cuts`` for the fault.
The fault reads its budget as ``self.__store_cuts__()``. ``__reaches_service__`` tells whether it lasts.
"""

from copy import copy
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.language.classes.bytecode import declaration_dependencies, functions_of, is_user_class, uses_in
from conclave.language.classes.defaults import declare_parameter
from conclave.language.classes.overriding import member_position
from conclave.language.data.domains import Domain
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.params import Param

PARTY_CUTS = "party_cuts"
SERVICE_CUTS = "service_cuts"


def store_budget(cls: Any) -> str:
    """Return the parameter that limits the fault; empty if the class has no such fault."""
    if not cls.__store_fault__:
        return ""
    return PARTY_CUTS if cls.__has_own_cuts__ else SERVICE_CUTS


def declare_store_budget(cls: Any) -> None:
    """Attach the fault to its parameter, in a class whose other parameters and parties are known."""
    declared = cls.declared_parameters
    has_both = cls.__store_cuts__ is _service_cuts  # also if only a base class has the Party
    cls.__has_own_cuts__ = not cls.declared_parties and not has_both
    if cls.__has_own_cuts__ and PARTY_CUTS not in declared:
        raise _no_parameter(cls, PARTY_CUTS)
    if not cls.__has_own_cuts__:
        parameter: Any = Param(0, "times in a run that a node is cut off from the service", least=0, unlimited=True)
        if not declare_parameter(cls, SERVICE_CUTS, parameter):
            raise _no_parameter(cls, SERVICE_CUTS)
        setattr(cls, SERVICE_CUTS, declared[SERVICE_CUTS])
        cls.__store_cuts__ = _service_cuts

    budget = store_budget(cls)
    declared[budget] = copy(declared[budget])  # other classes share the original
    declared[budget].fault = cls.__store_fault__
    _reject_plural(cls)


def _no_parameter(cls: Any, name: str) -> ModelMistake:
    problem = f"{name} is a parameter, which limits the fault {cls.__store_fault__}"
    return ModelMistake(problem, "give it a number, or choose another name", _position(cls, name))


def _service_cuts(self: Any) -> Any:
    return self.service_cuts


def budget_hint(cls: Any, name: str) -> str:
    """Return what to write for ``name``, if it is the plural that would limit any other fault; else nothing."""
    return f"; write {store_budget(cls)} in its place" if name == plural_of_fault(cls) else ""


def plural_of_fault(cls: Any) -> str | None:
    return f"{cls.__store_fault__}s" if cls.__store_fault__ else None


def _reject_plural(cls: Any) -> None:
    """A default under that name would seem to turn the fault on."""
    name = plural_of_fault(cls) or ""
    problem = f"the fault {cls.__store_fault__} is limited by {store_budget(cls)}, and not by {name}"
    remedy = f"write {store_budget(cls)} in place of {name}"
    if any(name in vars(base) for base in cls.__mro__):
        raise ModelMistake(problem, f"{remedy}, or choose another name", _position(cls, name))

    for base in filter(is_user_class, cls.__mro__):
        for function in functions_of([base]):
            if any(use.name == name and use.on_self for use in uses_in(function)):
                raise ModelMistake(problem, remedy, position_of(function))
        for member in vars(base).values():
            if isinstance(member, Domain) and name in declaration_dependencies(member):
                raise ModelMistake(problem, remedy, member.position)


def _position(cls: type, name: str) -> Position | None:
    return member_position(next(base for base in cls.__mro__ if name in vars(base)), name)
