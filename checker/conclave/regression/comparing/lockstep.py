"""Runs two versions in lockstep in the interpreter, until they look different.

That alone proves nothing: the other version may show the same by other steps. So a run counts only if none of the other
version's runs has its observations, which the subset construction of ``trace_inclusion.py`` decides along that one run.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property, lru_cache, partial
from itertools import groupby, islice
from operator import ne
from random import Random
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault
from conclave.base.shrinking import shrink_by_halving
from conclave.language.data.sizes import Overflow
from conclave.language.model import State
from conclave.language.network import Order
from conclave.language.steps import Step
from conclave.regression.comparing.difference import DistinguishingRun, EnterTree
from conclave.regression.comparing.observations import StateObserver, describe_change
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome, instance_arguments
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import Trace

Label = tuple[str, ...]
"""A step in either version: the common name of its rule, and its arguments as text."""

_MAX_STEPS = 120
_MAX_MATCHES = 6000
"""A run that more states of the other version match is given up."""
_MAX_IDLE_RUNS = 8
"""The search ends after so many runs in a row without a new state."""
_CACHED = 50_000


class _Undecided(Exception):
    """It cannot be told whether the other version matches a run."""


class Path(NamedTuple):
    """A run. Only the last step may be a model error."""

    initial: State
    outcomes: Sequence[StepOutcome]

    @property
    def states(self) -> list[State]:
        return [self.initial, *(outcome.state for outcome in self.outcomes if outcome.state is not None)]

    @property
    def fault(self) -> ModelFault | None:
        return self.outcomes[-1].fault if self.outcomes else None

    def prefix(self, steps: int) -> Path:
        return Path(self.initial, self.outcomes[:steps])


class InterpretedVersion:
    """One version. The methods that execute it must be called inside ``entered``."""

    def __init__(self, observer: StateObserver, entered: EnterTree, renamed: Mapping[str, str]) -> None:
        self.model = observer.model
        self.observer = observer
        self.entered = entered
        self.interpreter = Interpreter(self.model)
        self.observe = lru_cache(_CACHED)(observer.observe)
        self.take = lru_cache(_CACHED)(self._take)
        self.outcomes = lru_cache(_MAX_MATCHES)(self.interpreter.outcomes)
        self.renamed = renamed
        """The names of rules in labels, if they differ. The parts of a split rule share one."""
        self._rules = {rule.name: rule for rule in self.model.rules}

    @property
    def rule_names(self) -> list[str]:
        return [self.renamed.get(name, name) for name in self._rules]

    def label(self, step: Step) -> Label:
        name = self.renamed.get(step.rule, step.rule)
        rule = self._rules[step.rule]
        # Without the head of a queue, a label stays valid when earlier steps are deleted.
        is_queue = rule.network is not None and self.model.networks[rule.network].order is Order.FIFO
        arguments = instance_arguments(rule, step) if is_queue else step.arguments
        return name, *(argument.type.show(argument.value) for argument in arguments)

    def labels(self, run: Path | Trace) -> list[Label]:
        return [self.label(taken.step) for taken in (run.outcomes if isinstance(run, Path) else run.steps)]

    def _step(self, state: State, label: Label) -> Step | None:
        """Return the step with this label, enabled or not. Of the parts of a split rule, prefer an enabled one."""
        rules = [rule for name, rule in self._rules.items() if self.renamed.get(name, name) == label[0]]
        steps = (step for step in self.interpreter.steps(state, rules) if self.label(step) == label)
        if len(rules) > 1:
            return max(list(steps), key=partial(self.interpreter.is_enabled, state), default=None)
        return next(steps, None)

    def _take(self, state: State, label: Label) -> StepOutcome | None:
        step = self._step(state, label)
        return None if step is None else self.interpreter.perform(state, step)

    def follow(self, initial: State, labels: Iterable[Label], skips: bool = False) -> Path:
        """Take steps up to the first that is disabled, or with ``skips`` all that are enabled."""
        outcomes = []
        state = initial
        for label in labels:
            check_deadlines()
            outcome = self.take(state, label)
            if outcome is None and skips:
                continue
            if outcome is not None:
                outcomes.append(outcome)
            if outcome is None or outcome.state is None:
                break
            state = outcome.state
        return Path(initial, outcomes)

    def extend(self, path: Path, random: Random, steps: int) -> Path:
        """Continue a run at random."""
        if path.fault is not None:
            return path
        run = random_run(self.interpreter, path.states[-1], random, self.interpreter.perform, may_wait=False)
        return Path(path.initial, [*path.outcomes, *(outcome for _, outcome in islice(run, steps) if outcome)])

    def values(self, state: State) -> dict[str, str]:
        return {name: typ.show(value) for (name, typ), value in zip(self.model.variables.items(), state, strict=True)}

    @cached_property
    def _initial(self) -> dict[State, dict[str, str]]:
        return {state: self.values(state) for state in islice(self.model.initial_states(), _MAX_MATCHES + 1)}

    def nearest_initial(self, values: Mapping[str, str]) -> State:
        """Return the initial state in which most variables have these values."""
        return max(self._initial, key=lambda state: len(self._initial[state].items() & values.items()))

    def first_unmatched(self, observations: Sequence[Mapping[str, int]], fails: bool) -> int | None:
        """Return the first position up to which no run looks like this, or None. With ``fails``, an error follows."""
        if len(self._initial) > _MAX_MATCHES:
            raise _Undecided

        candidates = list(self._initial)
        outcomes: list[StepOutcome] = []
        for wanted, positions in groupby(range(len(observations)), key=observations.__getitem__):
            matches = self._closure(candidates, wanted)
            if not matches:
                return next(positions)
            outcomes = [outcome for state in matches for outcome in self.outcomes(state)]
            if any(_needs_room(outcome.fault) for outcome in outcomes):
                raise _Undecided
            candidates = [outcome.state for outcome in outcomes if outcome.state is not None]
        return len(observations) if fails and not any(outcome.fault for outcome in outcomes) else None

    def _closure(self, candidates: Sequence[State], wanted: Mapping[str, int]) -> set[State]:
        """Return the candidates that look as wanted, and all states that they reach by invisible steps."""
        matches: set[State] = set()
        stack = list(candidates)
        while stack:
            check_deadlines()
            state = stack.pop()
            if state not in matches and self.observer.has_values(state, wanted) and self.observe(state) == wanted:
                matches.add(state)
                stack += [outcome.state for outcome in self.outcomes(state) if outcome.state is not None]
            if len(matches) > _MAX_MATCHES:
                raise _Undecided
        return matches


def _needs_room(fault: ModelFault | None) -> bool:
    return isinstance(fault, Overflow) and fault.size.is_open


class Lockstep:
    """Looks for a run of ``leader`` that ``follower`` cannot match. Methods raise ``GaveUp`` at a deadline.

    found: the shortest such run so far.
    has_model_error: whether a run of the leader has met one.
    """

    def __init__(self, leader: InterpretedVersion, follower: InterpretedVersion) -> None:
        self.leader = leader
        self.follower = follower
        self.found: DistinguishingRun | None = None
        self.has_model_error = False
        self._random = Random(0)

    def random_runs(self) -> Iterator[int]:
        """Try runs for as long as they reach new states, and yield the length of each."""
        reached: set[State] = set()
        idle = 0
        while idle < _MAX_IDLE_RUNS:
            with self.leader.entered():
                start = Path(random_initial_state(self.leader.model, self._random), ())
                path = self.leader.extend(start, self._random, _MAX_STEPS)
            idle = idle + 1 if reached.issuperset(path.states) else 0
            reached.update(path.states)
            self._try(path)
            yield len(path.states)

    def go_on_from(self, initial: Mapping[str, str], labels: Sequence[Label]) -> None:
        """Follow a run to a state in which the versions disagree, and try each step there that is not the same."""
        leader = self.leader
        with leader.entered():
            path = leader.follow(leader.nearest_initial(initial), labels)
            outcomes = [] if path.fault else leader.outcomes(path.states[-1])
        self._try(path)

        for outcome in outcomes:
            check_deadlines()
            longer = Path(path.initial, [*path.outcomes, outcome])
            if self.found is None and self._diverges(longer):
                with leader.entered():
                    longer = leader.extend(longer, self._random, _MAX_STEPS // 2)
                self._try(longer)

    def _echo(self, path: Path) -> Path:
        """Return the follower's run with the same steps, as far as they are enabled."""
        with self.follower.entered():
            initial = self.follower.nearest_initial(self.leader.values(path.initial))
            return self.follower.follow(initial, self.leader.labels(path))

    def _diverges(self, path: Path) -> bool:
        """Return whether the follower lacks a step, or a shared variable differs after one."""
        echo = self._echo(path)
        for own, other in zip(path.states, echo.states, strict=False):
            if own != other:
                values = self.follower.values(other)
                if any(values.get(name, text) != text for name, text in self.leader.values(own).items()):
                    return True
        return _lacks_step(path, echo)

    def _try(self, path: Path) -> None:
        if _needs_room(path.fault):
            path = path.prefix(-1)
        self.has_model_error |= path.fault is not None
        try:
            with suppress(_Undecided):
                if self._looks_different(path) and (unmatched := self._confirm(path)) is not None:
                    shrink_by_halving(unmatched, self._without, lambda run: len(run.outcomes))
        except ModelFault:  # of a predicate
            self.has_model_error = True

    def _looks_different(self, path: Path) -> bool:
        """Return whether the same steps look different in the follower."""
        echo = self._echo(path)
        if _lacks_step(path, echo):
            return True
        with self.leader.entered():
            observations = list(map(self.leader.observe, path.states))
        with self.follower.entered():
            return any(map(ne, observations, map(self.follower.observe, echo.states)))

    def _without(self, path: Path, first: int, end: int) -> Path | None:
        labels = self.leader.labels(path)
        with self.leader.entered():
            shorter = self.leader.follow(path.initial, labels[:first] + labels[end:], skips=True)
        # Comparing states is much cheaper than observing them.
        has_lost_cause = not self._diverges(shorter) and self._diverges(path)
        if has_lost_cause or _needs_room(shorter.fault) or not self._looks_different(shorter):
            return None
        return self._confirm(shorter)

    def _confirm(self, path: Path) -> Path | None:
        """Record and return the shortest prefix that the follower cannot match, if there is one."""
        leader = self.leader
        with leader.entered():
            observations = list(map(leader.observe, path.states))
        with self.follower.entered():
            position = self.follower.first_unmatched(observations, path.fault is not None)
            other_start = self.follower.observe(self.follower.nearest_initial(leader.values(path.initial)))
        if position is None:
            return None

        path = path.prefix(position)
        if path.fault is not None:
            effects = [f"there is a model error: {path.fault.problem}"]
        else:
            before = observations[position - 1] if position else other_start
            effects = describe_change(before, observations[position], leader.observer.table)
        with leader.entered():
            trace = replay(leader.model, path.initial, [outcome.step for outcome in path.outcomes])
        self.found = DistinguishingRun(trace, tuple(effects))
        return path


def _lacks_step(path: Path, echo: Path) -> bool:
    """Return whether a step is disabled in ``echo``, or fails in only one of the runs."""
    return len(path.outcomes) != len(echo.outcomes) or len(path.states) != len(echo.states)
