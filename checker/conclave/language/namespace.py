"""What the attributes of ``self`` mean in the methods of a model."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from conclave.base.errors import ModelFault
from conclave.language import types
from conclave.language.domains import Domain
from conclave.language.model_state import ModelState
from conclave.language.network_view import NetworkView
from conclave.language.party import OneParty
from conclave.language.spelling import nearest
from conclave.language.values import MapView, RecordMaker, Slot, TypeView, lift, stored


class Namespace(ModelState):
    """Makes ``self.name`` read and write a variable of the current state, or give a declared type."""

    def read_domain(self, declaration: Domain[Any], name: str | None) -> Any:
        """What ``self.name`` is for a declared type or variable."""
        own = self.__dict__
        if name is not None and name in own["variables"]:
            of, state = own["variables"][name], own["_state"]
            if isinstance(of, types.ScalarType):
                return state[name]
            if name in own["networks"]:
                return self._read_variable(name)
            return (MapView if type(of) is types.MapType else lift)(of, state[name], Slot(state, name))
        resolved = self._resolve(declaration)
        if isinstance(declaration, OneParty):
            return resolved.first
        if isinstance(resolved, types.RecordType):
            return RecordMaker(resolved)
        return resolved if resolved.is_scalar else TypeView(resolved)

    def _read_variable(self, name: str) -> Any:
        slot = Slot(self._state, name)
        if name in self.networks:
            model: Any = self  # a Model, which the view asks whether a message gets through
            return NetworkView(model, name, slot)
        return lift(self.variables[name], slot.read(), slot)

    if not TYPE_CHECKING:  # a type checker is to find attributes that do not exist

        def __setattr__(self, name, value):
            if name in self.__dict__:
                raise ModelFault(f"self.{name} belongs to Model and cannot be assigned")
            self.assign(name, value)

        def __getattr__(self, name):
            if name in self.__dict__.get("variables", {}):
                return self._read_variable(name)
            known = [*self.declared_variables, *dir(type(self))]
            raise AttributeError(f"{type(self).__name__} has no {name}{nearest(name, known)}")

    def assign(self, name: str, value: Any) -> None:
        """Give the variable ``name`` a new value."""
        variables = self.__dict__.get("variables", {})
        if name in variables and name not in self.networks:
            self._state[name] = stored(variables[name], value)
            return
        if name in self.declared_parameters:
            raise ModelFault(f"self.{name} is a parameter and never changes")
        raise ModelFault(f"self.{name} is not a variable{nearest(name, variables)}")
