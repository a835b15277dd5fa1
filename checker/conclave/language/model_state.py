"""The current state of a model, and its initial states."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager

from conclave.base.deadline import check_deadlines
from conclave.base.errors import UsageError
from conclave.language.binding import BoundModel
from conclave.language.initial_values import InitialKind, InitialValues
from conclave.language.source_positions import as_mistake
from conclave.language.steps import Message
from conclave.language.types import Plain

State = tuple[Plain, ...]
"""A value for every variable, in declaration order."""


class _NoState(dict[str, Plain]):
    def __missing__(self, name: str) -> Plain:
        raise UsageError(
            f"{name} has no value here: a formula is about all states. Name the predicate and do not call it: "
            "eventually(self.somebody_leads), or eventually(atom(self.leads, arguments=(0,)))"
        )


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
        return filter(self.may_start, _combinations(values))

    def may_start(self, state: State) -> bool:
        """Return whether all initial conditions hold in ``state``; raise ``ModelMistake`` if one raises."""
        if not self.initial_names:
            return True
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
            attributes["__loaded__"] = state if type(state) is tuple else None, values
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
