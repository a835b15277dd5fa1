"""Small rings with timeouts, as source and as a plain description whose states can be computed without Conclave."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import permutations

from hypothesis import strategies as st

PHASES = 3


@dataclass(frozen=True)
class Action:
    """In ``phase``, and if the next node is in ``neighbor``, go to ``then``, and perhaps send to the next node."""

    decorator: str
    phase: int
    neighbor: int | None
    then: int
    sends: bool

    @property
    def is_timeout(self) -> bool:
        return self.decorator.startswith("@timeout")


@dataclass(frozen=True)
class Ring:
    n: int
    crashes: int
    actions: tuple[Action, ...]
    on_message: tuple[int, ...]

    @property
    def source(self) -> str:
        lines = [
            "from conclave import *",
            "class Ring(Election):",
            "    claims = ('uniqueness', 'termination', 'recovery')",
            f"    phase = Map(Election.Node, Range({PHASES}))",
            "    net = Network(Election.Node, carries=bool, capacity=1)",
            "    def is_leader(self, i):",
            f"        return self.phase[i] == {PHASES - 1}",
            "    @receive(net)",
            "    def on_message(self, i, sender, message):",
            f"        self.phase[i] = {self.on_message}[self.phase[i]]",
        ]
        for k, action in enumerate(self.actions):
            lines += [f"    {action.decorator}", f"    def act_{k}(self, i):", "        j = (i + 1) % self.n"]
            lines.append(f"        when(self.phase[i] == {action.phase})")
            if action.neighbor is not None:
                lines.append(f"        when(self.phase[j] == {action.neighbor})")
            lines.append(f"        self.phase[i] = {action.then}")
            if action.sends:
                lines += ["        if self.net.count(i, j) == 0:", "            self.net.send(i, j, True)"]
        return "\n".join(lines) + "\n"

    def reachable(self, early_timeouts: int) -> set[tuple]:
        """The phases, the nodes that have a message coming, and the live nodes. A negative budget is unlimited."""
        start = ((0,) * self.n, frozenset(), frozenset(range(self.n))), early_timeouts
        seen = {start}
        waiting = [start]
        while waiting:
            state, left = waiting.pop()
            found = {(after, left) for after in self._without_early_timeouts(state)}
            if left:
                found |= {(after, max(left - 1, -1)) for i in range(self.n) for after in self._steps(state, i, True)}
            waiting += found - seen
            seen |= found
        return {state for state, _ in seen}

    def _without_early_timeouts(self, state: tuple) -> set[tuple]:
        phases, mail, live = state
        found = {after for i in live for after in self._steps(state, i, False)} - {state}
        for i in mail:
            found.add((_with(phases, i, self.on_message[phases[i]]), mail - {i}, live))

        if not found:  # a halt: any of the nodes that wait time out, in any order
            for order in permutations(i for i in live if self._steps(state, i, True)):
                reached = {state}
                for i in order:
                    reached = {after for before in reached for after in self._steps(before, i, True)}
                    found |= reached
        if self.n - len(live) < self.crashes:
            found |= {(phases, mail - {i}, live - {i}) for i in live}
        return found

    def _steps(self, state: tuple, i: int, of_timeouts: bool) -> set[tuple]:
        phases, mail, live = state
        j = (i + 1) % self.n
        return {
            (_with(phases, i, action.then), mail | ({j} & live if action.sends else set()), live)
            for action in self.actions
            if action.is_timeout == of_timeouts and i in live
            if phases[i] == action.phase and action.neighbor in (None, phases[j])
        }


def _with(phases: tuple[int, ...], i: int, phase: int) -> tuple[int, ...]:
    return (*phases[:i], phase, *phases[i + 1 :])


_phases = st.integers(0, PHASES - 1)
_TIMEOUTS = ["@timeout(i=Election.Node)", "@timeout(i=Election.Node, random=True)"]


_ANY = [*_TIMEOUTS, "@rule(i=Election.Node)", "@rule(i=Election.Node)"]


def _actions(decorators: list[str], phases: st.SearchStrategy[int], then: st.SearchStrategy[int]):
    return st.builds(Action, st.sampled_from(decorators), phases, st.none() | _phases, then, st.booleans())


@st.composite
def rings(draw: st.DrawFn) -> Ring:
    """The first two actions lead from the start to a leader, so that few rings stand still."""
    start = Action(draw(st.sampled_from(_TIMEOUTS)), 0, draw(st.sampled_from([None, 0])), 1, draw(st.booleans()))
    win = draw(_actions(_ANY, st.just(1), st.just(2)))
    others = draw(st.lists(_actions(_ANY, _phases, _phases), max_size=2))
    on_message = draw(st.tuples(*[_phases] * PHASES))
    return Ring(draw(st.integers(2, 3)), draw(st.integers(0, 1)), (start, win, *others), on_message)
