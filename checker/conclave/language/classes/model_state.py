"""The current state of a model, its initial states, and access to the state through ``self``.

A model holds one state at a time, as a dict of plain values. Reading ``self.name`` gives a view, which writes changes
back into that dict. ``load`` and ``dump`` convert between the dict and the tuples that searches store.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import islice
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault, UsageError
from conclave.base.work import INTERPRETED_STEP, spend
from conclave.language.classes.binding import BoundModel
from conclave.language.data import types
from conclave.language.data.domains import Domain
from conclave.language.data.initial_values import InitialKind, InitialValues
from conclave.language.data.types import Plain
from conclave.language.data.values import MapView, RecordMaker, Slot, TypeView, to_stored, to_view
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.language.diagnostics.source_positions import as_mistake
from conclave.language.network import NetworkView
from conclave.language.party import OneParty
from conclave.language.steps import Message

State = tuple[Plain, ...]
"""A value for every variable, in declaration order."""

FEW_COMBINATIONS = 200
"""This many initial values are tested one by one. That takes about as long as compiling the conditions."""

INITIAL_FILTERS: list[Callable[[Any, Sequence[InitialValues]], Iterator[State] | None]] = []
"""Faster ways to list combinations, which skip some that the initial conditions reject. They need the compiler."""


class _NoState(dict[str, Plain]):
    def __missing__(self, name: str) -> Plain:
        raise UsageError(
            f"{name} has no value here: a formula is about all states. Name the predicate and do not call it: "
            "eventually(self.somebody_leads), or eventually(atom(self.leads, arguments=(0,)))"
        )


@dataclass(frozen=True)
class _NoMember:
    """A message that is worded only if it is shown. Most come from ``hasattr``, and a suggestion takes milliseconds."""

    model: type[BoundModel]
    name: str

    def __repr__(self) -> str:
        candidates = [*self.model.declared_variables, *dir(self.model)]
        return f"{self.model.__name__} has no {self.name}{did_you_mean(self.name, candidates)}"


class ModelState(BoundModel):
    """Holds one state at a time. The interpreter loads a state, calls a rule, and dumps the successor."""

    _state: dict[str, Plain]
    _sent: list[Message]
    """The messages that the current step has sent."""

    def is_initial(self, state: State) -> bool:
        """Return whether ``state`` is initial, without enumerating the initial states."""
        values = self.initial_values.values()
        is_allowed = len(state) == len(values) and all(value in init for value, init in zip(state, values, strict=True))
        return is_allowed and self.may_start(state)

    def initial_states(self, by: Collection[str] | None = None) -> Iterator[State]:
        """Yield the initial states in order. Variables that are not in ``by`` (if given) take only one value."""
        values = [init if by is None or name in by else init.first_only for name, init in self.initial_values.items()]
        return filter(self.may_start, _candidates(self, values) if self.initial_names else _combinations(values))

    def may_start(self, state: State) -> bool:
        """Return whether all initial conditions hold in ``state``; raise ``ModelMistake`` if one raises."""
        if not self.initial_names:
            return True

        spend(INTERPRETED_STEP)
        check_deadlines()
        saved = self._state
        self.load(state)
        try:
            return False not in [getattr(self, name)() for name in self.initial_names]  # Any of them may raise.
        except Exception as error:
            values = ", ".join(f"{name} = {typ.show(self._state[name])}" for name, typ in self.variables.items())
            raise as_mistake(error, f"an initial condition, where {values},", None) from None
        finally:
            self.__dict__["_state"] = saved

    def load(self, state: State) -> None:
        """Make ``state`` the current one."""
        attributes = self.__dict__
        last, values = attributes.get("__loaded__", (None, None))
        if state is not last:  # Usually all steps of one state are tried in a row.
            values = dict(zip(attributes["variables"], state, strict=True))
            # Only a tuple can be recognized by its identity: a list may have changed by the next call.
            key = state if type(state) is tuple else None
            attributes["__loaded__"] = (key, values)
        attributes["_state"] = values.copy()

    @contextmanager
    def in_no_state(self) -> Iterator[None]:
        """Make reading a variable a ``UsageError`` within the block."""
        saved = self._state
        self.__dict__["_state"] = _NoState()
        try:
            yield
        finally:
            self.__dict__["_state"] = saved

    def dump(self) -> State:
        return tuple(self._state.values())


def _candidates(model: ModelState, values: Sequence[InitialValues]) -> Iterator[State]:
    """Yield the combinations in order, except for some that the initial conditions reject."""
    remaining = _combinations(values)
    first = dict.fromkeys(islice(remaining, FEW_COMBINATIONS))
    yield from first

    if len(first) == FEW_COMBINATIONS:
        for initial_filter in INITIAL_FILTERS:
            filtered = initial_filter(model, values)
            if filtered is not None:
                remaining = (state for state in filtered if state not in first)
    yield from remaining


def _combinations(values: Sequence[InitialValues]) -> Iterator[State]:
    """Yield the Cartesian product lazily, with the last variable changing fastest."""
    varying = [k for k, var in enumerate(values) if var.kind is not InitialKind.LISTED or len(var.listed) > 1]
    state = [var.listed[0] if var.kind is InitialKind.LISTED else None for var in values]

    def choose(depth: int) -> Iterator[State]:
        if depth == len(varying):
            yield tuple(state)
            return
        for value in values[varying[depth]]:
            state[varying[depth]] = value
            yield from choose(depth + 1)

    return choose(0)


class Namespace(ModelState):
    """Makes ``self.name`` read or write a variable of the current state, or return a declared type."""

    def read_domain(self, declaration: Domain[Any], name: str | None) -> Any:
        """Return the value of ``self.name`` for a declared type or variable."""
        attributes = self.__dict__
        if "variables" not in attributes:  # their types are being resolved, so this read is refused
            if name in self.declared_variables:
                return attributes["_state"][name]
        elif name is not None and name in attributes["variables"]:
            value_type = attributes["variables"][name]
            state = attributes["_state"]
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
            if name in self.declared_parameters:  # a built-in one, such as drift_rate, is no member of the class
                return self.parameters[name]
            raise AttributeError(_NoMember(type(self), name))

    def assign(self, name: str, value: Any) -> None:
        variables = self.__dict__.get("variables", {})
        if name in variables and name not in self.networks:
            self._state[name] = to_stored(variables[name], value)
            return
        if name in self.declared_parameters:
            raise ModelFault(f"self.{name} is a parameter and never changes")
        raise ModelFault(f"self.{name} is not a variable{did_you_mean(name, variables)}")


# A model's own attributes have underscores, to leave all other names to its author. Other packages ask here.


@contextmanager
def in_state(model: ModelState, state: State) -> Iterator[None]:
    """Make ``state`` the current one within the block, which may change it."""
    saved = model._state
    model.load(state)
    try:
        yield
    finally:
        vars(model)["_state"] = saved


def sent_messages(model: ModelState) -> list[Message]:
    """Return the list of the messages that the current step has sent."""
    return model._sent


def current_state(model: ModelState) -> dict[str, Plain]:
    return model._state


def plain_value(model: ModelState, variable: str) -> Plain:
    """Return the current value of a variable, without a view."""
    return model._state[variable]
