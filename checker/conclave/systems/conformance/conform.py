"""Conformance testing: runs that cover every transition of the model and then random runs, or one given run.

``conform`` has two phases. ``TransitionCover`` visits the model's states breadth first, and starts a new system for
each run that covers further transitions. Then Hypothesis chooses long random runs, which find behavior that depends on
state that the model lacks. ``lockstep.py`` executes each run, and a failing one is shrunk by deleting steps. This is
testing, not proof: the result says how much of the model was covered.
"""

from collections import Counter, deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib.util import find_spec
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.base.shrinking import shrink_by_halving
from conclave.language.model import did_you_mean
from conclave.language.parameter_text import title_of
from conclave.language.steps import Step
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.systems.conformance.abstraction import denotes
from conclave.systems.conformance.lockstep import Difference, start_lockstep
from conclave.systems.conformance.setup import ConformanceSetup, GraphEdge, PackedState

MAX_RUN_LENGTH = 50


@dataclass(frozen=True)
class Conformance:
    """Coverage of a conformance test that found no difference.

    The covering runs reached ``states`` states and ``steps`` transitions, which are all if ``is_complete``. ``runs``
    random runs followed. ``never`` lists the rules of the algorithm that no step used.
    """

    title: str
    states: int
    steps: int
    is_complete: bool
    runs: int
    never: tuple[str, ...]

    def __repr__(self) -> str:
        extent = f"{plural(self.states, 'state')}, {plural(self.steps, 'step')}"
        if self.is_complete:
            extent = f"all {extent}"
        else:
            extent += " (not all)"
        never = f"; never {', '.join(self.never)}" if self.never else ""
        return f"<{self.title}: {extent}, {plural(self.runs, 'random run')}{never}>"


def conform(setup: ConformanceSetup, name: str, steps: int, runs: int) -> Conformance | Difference:
    """Test a system against the model called ``name``. Return the coverage, or a shrunk failing run."""
    if runs and find_spec("hypothesis") is None:
        raise UsageError("random runs take Hypothesis: pip install hypothesis. Or have none: runs=0")

    model = setup.model
    title = title_of(name, setup.model)
    cover = TransitionCover(setup, steps)
    cover.explore()
    difference = cover.difference
    if difference is None and runs:
        difference = check_random_runs(setup, runs, title)
    if difference is not None:
        return shrink(setup, difference)

    # Without a single comparison, a passed test would be vacuous.
    if not setup.compared:
        raise UsageError("view returns nothing about any node: return variables of the model by name")
    never = tuple(rule.name for rule in model.rules if not (cover.taken[rule.name] or belongs_to_environment(rule)))
    return Conformance(
        title,
        states=len(cover.uncovered),
        steps=sum(cover.taken.values()),
        is_complete=cover.is_complete,
        runs=runs,
        never=never,
    )


def shrink(setup: ConformanceSetup, difference: Difference) -> Difference:
    """Shrink a failing run by deleting ever smaller chunks of steps. The difference found may change."""
    if difference.is_timeout:
        return difference  # every replay that reproduces it would wait for the timeout

    def without(run: Difference, first: int, end: int) -> Difference | None:
        return replay_steps(setup, run.start, [*run.path[:first], *run.path[end:]])

    return shrink_by_halving(difference, without, lambda run: len(run.path))


def replay_steps(setup: ConformanceSetup, start: PackedState, steps: Sequence[Step]) -> Difference | None:
    """Run ``steps``, skipping those that are not enabled, and return the first difference."""
    try:
        with start_lockstep(setup, start) as run:
            for step in steps:
                edge = next((edge for edge in setup.graph.edges_from(run.packed) if edge.step == step), None)
                if edge is not None:
                    run.take(edge)
    except Difference as difference:
        return difference
    return None


class TransitionCover:
    """Tests uncovered transitions until none is left or ``max_steps`` steps have been taken.

    Each run takes a shortest path to an uncovered transition and continues greedily, preferring rarely used rules.
    After a difference only shorter runs are tried, so the last difference has a shortest run, provided that the
    system's behavior depends only on the model's state.
    """

    def __init__(self, setup: ConformanceSetup, max_steps: int) -> None:
        self.setup = setup
        self._max_steps = max_steps
        self._step_limit = setup.steps + max_steps
        self.difference: Difference | None = None
        self.taken: Counter[str] = Counter()
        """Number of covered transitions per rule."""
        self.is_complete = False
        self.uncovered: dict[PackedState, list[GraphEdge]] = {}
        self._parents: dict[PackedState, tuple[PackedState, GraphEdge] | None] = dict.fromkeys(setup.graph.initial)

    def explore(self) -> None:
        queue = deque((state, 0) for state in self._parents)
        while queue:
            state, depth = queue.popleft()
            if self._should_stop(depth):
                return

            for edge in self.setup.graph.edges_from(state):
                if edge.target not in self._parents:
                    self._parents[edge.target] = state, edge
                    queue.append((edge.target, depth + 1))

            # An initial state is tested even if it has no transition.
            if self._parents[state] is None:
                self._run_from(state)
            while self._uncovered_at(state):
                if self._should_stop(depth):
                    return
                self._run_from(state)

        self.is_complete = self.difference is None

    def _should_stop(self, depth: int) -> bool:
        difference = self.difference
        is_enough = difference is not None and (difference.is_timeout or depth >= len(difference.path) - 1)
        return is_enough or self.setup.steps >= self._step_limit

    def _uncovered_at(self, state: PackedState) -> list[GraphEdge]:
        if state not in self.uncovered:
            self.uncovered[state] = list(self.setup.graph.edges_from(state))
        return self.uncovered[state]

    def _run_from(self, state: PackedState) -> None:
        start = state
        path = list[GraphEdge]()
        while (parent := self._parents[start]) is not None:
            start, edge = parent
            path.insert(0, edge)
        try:
            with start_lockstep(self.setup, start) as run:
                for edge in path:
                    run.take(edge)
                while (uncovered := self._uncovered_at(run.packed)) and not self._should_stop(len(run.path)):
                    edge = min(uncovered, key=lambda edge: self.taken[edge.step.rule])
                    uncovered.remove(edge)
                    self.taken[edge.step.rule] += 1
                    run.take(edge)
        except Difference as difference:
            self.difference = difference

            # The search for a shorter failing run gets a budget of its own.
            self._step_limit = self.setup.steps + self._max_steps
            if len(difference.path) <= len(path):  # the system fails before it reaches this state
                self.uncovered[state] = []


def check_random_runs(setup: ConformanceSetup, runs: int, title: str) -> Difference | None:
    """Test ``runs`` runs chosen by Hypothesis, which stores a failing run under ``title`` and retries it first.

    Long random runs find behavior that depends on state that the model does not have.
    Hypothesis's shrinking is turned off: ``shrink`` knows which steps are enabled, and is much faster.
    """
    from hypothesis import HealthCheck, Phase, given, settings
    from hypothesis import strategies as st
    from hypothesis.errors import Flaky

    differences: list[Difference] = []

    def follow(data: Any) -> None:
        initial_states = setup.graph.initial
        start = initial_states[data.draw(st.integers(0, len(initial_states) - 1))]
        try:
            with start_lockstep(setup, start) as run:
                for _ in range(MAX_RUN_LENGTH):
                    edges = setup.graph.edges_from(run.packed)
                    if not edges:
                        break
                    run.take(edges[data.draw(st.integers(0, len(edges) - 1))])
        except Difference as difference:
            differences.append(difference)
            raise

    # Hypothesis stores failing examples by function. The digest keeps different tests apart, as it does under pytest.
    test_key = f"{title} {getattr(setup.start, '__qualname__', '')}"
    follow._hypothesis_internal_add_digest = test_key.encode()  # type: ignore[attr-defined]

    phases = [Phase.reuse, Phase.generate]
    every = list(HealthCheck)
    configure = settings(max_examples=runs, phases=phases, deadline=None, suppress_health_check=every, print_blob=False)
    try:
        configure(given(st.data())(follow))()
    except Difference as difference:
        return difference
    except Flaky:  # a difference that does not recur is still a difference
        return differences[0]
    return None


def run_script(setup: ConformanceSetup, start: Mapping[str, Any], run: Sequence[str]) -> Difference | None:
    """Run the named steps and return the first difference. Raise ``UsageError`` if the model has no such run."""
    try:
        with start_lockstep(setup, _find_initial_state(setup, start)) as lockstep:
            for number, name in enumerate(run, start=1):
                enabled = setup.graph.edges_from(lockstep.packed)
                edges = {str(setup.denormalize(lockstep.state, edge.step)): edge for edge in enabled}
                if name not in edges:
                    raise UsageError(
                        f"step {number} of the run, {name}, is not possible{did_you_mean(name, edges)}\n"
                        f"    possible there: {', '.join(edges) or 'nothing'}"
                    )
                lockstep.take(edges[name])
    except Difference as difference:
        return difference
    return None


def _find_initial_state(setup: ConformanceSetup, start: Mapping[str, Any]) -> PackedState:
    names = list(setup.model.variables)
    for name in start:
        if name not in names:
            raise UsageError(f"start names {name}, which is no variable of the model{did_you_mean(name, names)}")

    for packed in setup.graph.initial:
        state = setup.graph.state(packed)
        if all(denotes(setup.model.variables[name], value, state[names.index(name)]) for name, value in start.items()):
            return packed
    raise UsageError(f"the model does not start with {dict(start)}")
