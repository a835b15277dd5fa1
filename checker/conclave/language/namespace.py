"""Attribute access on ``self`` in the methods of a model."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from conclave.base.errors import ModelFault
from conclave.language import types
from conclave.language.domains import Domain
from conclave.language.model_state import ModelState
from conclave.language.network_view import NetworkView
from conclave.language.party import OneParty
from conclave.language.spelling import did_you_mean
from conclave.language.values import MapView, RecordMaker, Slot, TypeView, to_stored, to_view


class Namespace(ModelState):
    """Makes ``self.name`` read or write a variable of the current state, or return a declared type."""

    def read_domain(self, declaration: Domain[Any], name: str | None) -> Any:
        """Return the value of ``self.name`` for a declared type or variable."""
        attributes = self.__dict__
        if name is not None and name in attributes["variables"]:
            value_type, state = attributes["variables"][name], attributes["_state"]
            if isinstance(value_type, types.ScalarType):
                return state[name]
            if name in attributes["networks"]:
                return self._read_variable(name)
            make_view = MapView if type(value_type) is types.MapType else to_view
            return make_view(value_type, state[name], Slot(state, name))
        resolved = self._resolve(declaration)
        if isinstance(declaration, OneParty):
            return resolved.first
        if isinstance(resolved, types.RecordType):
            return RecordMaker(resolved)
        return resolved if resolved.is_scalar else TypeView(resolved)

    def _read_variable(self, name: str) -> Any:
        slot = Slot(self._state, name)
        if name in self.networks:
            model: Any = self  # The view calls ``Model.gets_through``.
            return NetworkView(model, name, slot)
        return to_view(self.variables[name], slot.read(), slot)

    if not TYPE_CHECKING:  # Hidden, so that type checkers report unknown attributes.

        def __setattr__(self, name, value):
            if name in self.__dict__:
                raise ModelFault(f"self.{name} belongs to Model and cannot be assigned")
            self.assign(name, value)

        def __getattr__(self, name):
            if name in self.__dict__.get("variables", {}):
                return self._read_variable(name)
            candidates = [*self.declared_variables, *dir(type(self))]
            raise AttributeError(f"{type(self).__name__} has no {name}{did_you_mean(name, candidates)}")

    def assign(self, name: str, value: Any) -> None:
        variables = self.__dict__.get("variables", {})
        if name in variables and name not in self.networks:
            self._state[name] = to_stored(variables[name], value)
            return
        if name in self.declared_parameters:
            raise ModelFault(f"self.{name} is a parameter and never changes")
        raise ModelFault(f"self.{name} is not a variable{did_you_mean(name, variables)}")
