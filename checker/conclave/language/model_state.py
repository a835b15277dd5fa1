"""The state that a model holds at the moment, and the states in which it may start."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager

from conclave.base.deadline import keep_going
from conclave.base.errors import UsageError
from conclave.language.binding import BoundModel
from conclave.language.initial_values import InitialKind, InitialValues
from conclave.language.source_places import mistake_of
from conclave.language.types import Plain

State = tuple[Plain, ...]
"""A value for every variable, in the order of their declaration."""


class _NoState(dict[str, Plain]):
    def __missing__(self, name: str) -> Plain:
        raise UsageError(
            f"{name} has no value here: a formula is about all states. Name the predicate and do not call it: "
            "eventually(self.somebody_leads), or eventually(atom(self.leads, arguments=(0,)))"
        )


class ModelState(BoundModel):
    """Holds one state at a time. The interpreter loads a state, calls a rule, and dumps the successor."""

    _state: dict[str, Plain]
    _sent: list[tuple[str, Plain, Plain, Plain, bool]]
    """Messages sent since the list was last emptied: network, source, target, message, and whether it vanished."""

    def is_initial(self, state: State) -> bool:
        """Whether a state is an initial one; they need not be listed for that."""
        values = self.initial_values.values()
        is_allowed = len(state) == len(values) and all(value in of for value, of in zip(state, values, strict=True))
        return is_allowed and self.may_start(state)

    def initial_states(self, by: Collection[str] | None = None) -> Iterator[State]:
        """Every initial state, in order; or one for all that only differ in other variables than ``by``."""
        values = self.initial_values.items()
        return filter(self.may_start, _combinations([v if by is None or name in by else v.one for name, v in values]))

    def may_start(self, state: State) -> bool:
        """Whether every initial condition holds in a state; raises ``ModelMistake`` where one cannot be told."""
        if not self.initial_names:
            return True
        keep_going()
        before = self._state
        self.load(state)
        try:
            return False not in [getattr(self, name)() for name in self.initial_names]  # all: each may go wrong
        except Exception as problem:
            values = ", ".join(f"{name} = {of.show(self._state[name])}" for name, of in self.variables.items())
            raise mistake_of(problem, f"an initial condition, where {values},", None) from None
        finally:
            self.__dict__["_state"] = before

    def load(self, state: State) -> None:
        """Make ``state`` the current one."""
        own = self.__dict__
        last, values = own.get("__loaded__", (None, None))
        if state is not last:  # most often all steps of one state are tried
            values = dict(zip(own["variables"], state, strict=True))
            own["__loaded__"] = state if type(state) is tuple else None, values
        own["_state"] = values.copy()

    @contextmanager
    def in_no_state(self) -> Iterator[None]:
        """While the block runs, to read a variable is a ``UsageError``."""
        before = self._state
        self.__dict__["_state"] = _NoState()
        try:
            yield
        finally:
            self.__dict__["_state"] = before

    def dump(self) -> State:
        """The current state."""
        return tuple(self._state.values())


def _combinations(values: Sequence[InitialValues]) -> Iterator[State]:
    """Every choice of one value for each variable; the values of the last one change fastest."""
    several = [k for k, of in enumerate(values) if of.kind is not InitialKind.LISTED or len(of.listed) > 1]
    state = [of.listed[0] if of.kind is InitialKind.LISTED else None for of in values]

    def choose(at: int) -> Iterator[State]:
        if at == len(several):
            yield tuple(state)
            return
        for value in values[several[at]]:
            state[several[at]] = value
            yield from choose(at + 1)

    return choose(0)
