"""Interleaves four proof attempts: views, links as lossy sets, links as sets, and the exact encoding.

None is best for all models. Sets suit algorithms that tolerate reordering and duplication. Losses make BDDs smaller,
but few algorithms tolerate them. Views forget, too, which messages are in transit together.

The exact encoding proves the most, and is the only one that can refute. An attempt is dropped as soon as its states
rule out a proof of every open property.
"""

import weakref
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import IntEnum, auto
from functools import reduce
from operator import or_
from typing import Any

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.base.deadline import GaveUp, check_deadlines, under_deadline
from conclave.base.waiting import iterate_in_thread
from conclave.base.work import DIAGRAM_NODE, Allowance, count_until_spent, spend, spending
from conclave.engines.bdd.diagrams import BYTES_PER_NODE
from conclave.engines.bdd.encoding import EncodedStep, Encoding
from conclave.engines.bdd.proof import Argument, Proof, Rank
from conclave.engines.bdd.properties import BadRuns, NegatedProperty, fairness_constraints
from conclave.engines.bdd.ranking import Ranking
from conclave.engines.bdd.reachable import ReachabilitySearch
from conclave.engines.bdd.subject import ProofSubject
from conclave.engines.bdd.variables import Role, Unsupported
from conclave.engines.bdd.views import ViewSearch
from conclave.language.model import State
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.steps import Step
from conclave.semantics.requests.memory_limit import fit_address_space, memory_remedy
from conclave.semantics.transitions.evaluate_expr import StepEvaluator
from conclave.semantics.transitions.expr import Expr, Sort
from conclave.semantics.transitions.system import CellState, TransitionSystem

HEAD_START = 1_000_000_000
"""Work (in visited nodes, about a minute) before the exact encoding starts. One exact step may take as long."""
NON_COMPACT_PENALTY = 8
"""Factor on the work of a set abstraction while its BDD is not compact."""
LOSSY_DELAY = 300_000_000
"""Work by which lossy sets fall behind plain sets once they can prove less."""
PROBE_WORK = 15_000_000
PROBE_NODES = 1 << 22
PROBE_ALLOWANCE = 3.0
"""Limits for the exact encoding when it only probes whether a link can be full. The last is in nominal seconds."""
EXACT_SHARE = 4
"""The set abstractions get this many times the work of the exact encoding."""
VIEWS_SHARE = 8
"""Views get this many times the work of another attempt. They are cheap, and most fail early."""
VIEWS_MEMORY_SHARE = 16
"""Views get the reciprocal of this as their share of the memory."""
FIRST_CHECK_WORK = 20_000
"""Work after which an attempt is first checked for obstacles. The check repeats whenever the work doubles."""
COMPACTNESS_CHECK_RATE = 8
"""Compactness is tested again whenever the work has grown by the reciprocal of this."""
MIN_NODES = 1 << 12
MAX_NODES = 1 << 30
"""The range of the node limit of one attempt, whatever the memory."""
TABLE_HEADROOM = 1.1
"""In a nearly full table, a thread of OxiDD frees nodes. An allowance has to be spent before that upsets the count."""

FULL_LINK = "no step goes wrong if links have no capacity; whether one can be full is not checked"


class NotProved(Exception):
    """The attempt cannot prove a property. The message gives the obstacle."""


class Abstraction(IntEnum):
    """What an attempt knows of the links. Each reaches at least the states of the one before, and proves no more."""

    EXACT = auto()
    SETS = auto()
    LOSSY_SETS = auto()
    VIEWS = auto()


_TITLES = {
    Abstraction.EXACT: "the exact encoding",
    Abstraction.SETS: "links as sets",
    Abstraction.LOSSY_SETS: "lossy sets",
    Abstraction.VIEWS: "views",
}


class ProofAttempt:
    """A proof attempt with at most ``max_nodes`` BDD nodes. It calls ``on_progress`` regularly."""

    def __init__(self, encoding: Encoding, kind: Abstraction, max_nodes: int, on_progress: Callable[[], None]) -> None:
        self.encoding = encoding
        self.is_lossy = kind >= Abstraction.LOSSY_SETS
        self._on_progress = on_progress
        self.search: ReachabilitySearch
        if kind is Abstraction.VIEWS:
            self.search = ViewSearch(encoding, max_nodes)
        else:
            self.search = ReachabilitySearch(encoding, self.is_lossy, max_nodes)
        self._general_ranks: dict[tuple[frozenset[EncodedStep], bool], tuple[Rank, ...] | None] = {}

    def has_state(self, parts: Sequence[Expr], among: Bdd | None = None) -> bool:
        """Return whether some state found so far (or in ``among``) satisfies all conditions in ``parts``."""
        return self.search.diagrams.restrict(self.search.states if among is None else among, parts).satisfiable()

    def has_model_error(self) -> bool:
        return any(self.has_state([step.error, step.precondition]) for step in self.encoding.steps)

    def meets_horizon(self) -> bool:
        """Return whether a step from a state found so far exceeds a bound of the model."""
        return any(self.has_state([step.guard, step.precondition]) for step in self.encoding.horizon)

    def obstacle(self, prop: NegatedProperty) -> str:
        """Describe why the states found so far rule out a proof. The text is empty if they do not."""
        encoding = self.encoding
        if self.has_state(prop.bad_states(encoding)):
            return "a state may violate it"
        if prop.runs and self.meets_horizon():
            return "runs may reach the horizon"

        for shape in prop.runs:
            # Without losses, a region around the initial states may still exclude this end, so it is no obstacle yet.
            is_conclusive = not shape.from_start or not (shape.trigger or shape.within) or self.is_lossy
            trigger = () if shape.from_start else map(encoding.condition, shape.trigger)
            if is_conclusive and self.has_state([*trigger, *shape.end(encoding)]):
                return "a run may end without it"
        return ""

    def proof(self, arguments: dict[str, list[Argument]]) -> Proof:
        cells = self.encoding.system.cells
        alphabets = {cells[link].name: messages for link, messages in self.encoding.alphabets.items()}
        first, *others = map(self.search.diagrams.export_diagram, self.search.conjuncts())
        return Proof(alphabets, first, arguments, others)

    def refute_runs(self, shape: BadRuns) -> Argument:
        """Prove that no such run exists. The search must be complete. Raises ``NotProved``."""
        encoding = self.encoding
        diagrams = self.search.diagrams
        steps = shape.loop_steps(encoding)
        end = shape.end(encoding)

        # The region takes a fixpoint to compute, so it is left out if the argument works for all reachable states.
        region = None
        if self.has_state(end):
            region = self._region(shape)
            if self.has_state(end, region):
                raise NotProved("a run may end without it")
        if (general := self._termination_ranks(steps, is_quick=True)) is not None:
            return self._argument(region, general, is_general=True)

        states = self.search.states if region is None else region
        states = diagrams.restrict(states, map(encoding.condition, (*shape.within, *shape.lasting)))
        ranking = Ranking(self.search, states, steps, self._on_progress)
        fairness = fairness_constraints(encoding, shape)
        if ranking.prune_quickly(fairness):
            return self._argument(region, ranking.ranks, is_general=False)
        if (general := self._termination_ranks(steps, is_quick=False)) is not None:
            return self._argument(region, general, is_general=True)

        if region is None and (region := self._region(shape)) is not None:
            ranking.restrict(region)
        if not ranking.prune(fairness):
            rules = ", ".join(dict.fromkeys(step.rule.name for step in ranking.remaining))
            raise NotProved(f"a fair run may go on forever without it, by {rules}")
        return self._argument(region, ranking.ranks, is_general=False)

    def _argument(self, region: Bdd | None, ranks: Sequence[Rank], is_general: bool) -> Argument:
        exported = None if region is None else self.search.diagrams.export_diagram(region)
        return Argument(exported, tuple(ranks), is_general)

    def _termination_ranks(self, steps: list[EncodedStep], is_quick: bool) -> tuple[Rank, ...] | None:
        """Return ranks showing that all runs of ``steps`` are finite, or None. They are shared by all properties."""
        key = frozenset(steps)
        for (cached_steps, _), ranks in self._general_ranks.items():
            # Ranks for more steps also serve for fewer. A failure says nothing about fewer steps.
            if key <= cached_steps and ranks is not None:
                return ranks
        if (key, is_quick) not in self._general_ranks:
            ranking = Ranking(self.search, self.search.states, steps, self._on_progress)
            is_finite = ranking.prune_quickly({}) if is_quick else ranking.prune({})
            self._general_ranks[key, is_quick] = tuple(ranking.ranks) if is_finite else None
        return self._general_ranks[key, is_quick]

    def _region(self, shape: BadRuns) -> Bdd | None:
        """Compute the states of bad runs from their trigger on, as a fixpoint. None stands for all reachable states."""
        search = self.search
        diagrams = self.search.diagrams
        encoding = self.encoding
        start = search.initial() if shape.from_start else search.states
        states = diagrams.restrict(start, map(encoding.condition, shape.trigger)).exists(diagrams.inputs())
        constraints = [encoding.condition(expr) for expr in shape.within]
        if shape.from_start and not shape.trigger and not constraints:
            return None

        before = None
        steps = shape.steps(encoding)
        while states != before:
            before = states
            for step in steps:
                diagrams.collect_garbage()
                self._on_progress()
                states |= search.relation(step).image(diagrams.restrict(states, constraints).exists(diagrams.inputs()))
        return states


@dataclass(frozen=True)
class Proved:
    """The properties of ``proof`` hold; only up to the horizon if ``meets_horizon``."""

    subject: ProofSubject
    kind: Abstraction
    proof: Proof
    meets_horizon: bool
    vacuous: frozenset[str]
    """The properties whose scope contains no reachable state."""


@dataclass(frozen=True)
class Refuted:
    """A run that violates a property or ends in a model error. It has not been replayed yet."""

    name: str
    initial: State
    steps: list[Step]


@dataclass
class _ScheduledAttempt:
    """An attempt and its scheduling state. The attempt is created in its first time slice."""

    subject: ProofSubject
    kind: Abstraction
    delay: int = 0
    attempt: ProofAttempt | None = None
    search: Iterator[None] | None = None
    accepted_steps: list[EncodedStep] | None = None
    next_check: int = FIRST_CHECK_WORK
    next_compactness_check: int = 0
    is_compact: bool = False
    ruled_out: set[str] = field(default_factory=set)

    @property
    def has_sets(self) -> bool:
        return self.subject.has_sets

    @property
    def is_lossy(self) -> bool:
        return self.kind >= Abstraction.LOSSY_SETS

    @property
    def title(self) -> str:
        return _TITLES[self.kind]

    @property
    def work(self) -> int:
        return 0 if self.attempt is None else self.attempt.search.work


class BddProver:
    """Proves or refutes the ``open`` properties. The caller removes those it accepts; ``reasons`` explains the rest.

    ``memory``: the limit in bytes.
    ``notify``: receives whether sets are still tried, whether some BDD is compact, and the total node count.
    """

    def __init__(
        self,
        subjects: Sequence[ProofSubject],
        names: Sequence[str],
        memory: int,
        notify: Callable[[bool, bool, int], None],
    ):
        self.open = list(names)
        self.reasons = dict[str, str]()
        self._on_progress = notify
        sets = [subject for subject in subjects if subject.has_sets]
        exact = [subject for subject in subjects if not subject.has_sets]
        exact_delay = HEAD_START if sets else 0
        self._tasks: list[_ScheduledAttempt] = []
        for subject in sets:
            kinds = [Abstraction.SETS, Abstraction.LOSSY_SETS]
            if subject.counter_limit is None:  # what a counter means depends on those in other messages
                kinds.insert(0, Abstraction.VIEWS)
            self._tasks += [_ScheduledAttempt(subject, kind) for kind in kinds]
        for subject in exact:
            self._tasks.append(_ScheduledAttempt(subject, Abstraction.EXACT, exact_delay))

        for task in self._tasks:
            for name, reason in task.subject.refused.items():
                self._rule_out(task, [name], reason)

        memory = fit_address_space(memory)  # OxiDD reserves all nodes at once, and aborts if that fails
        nodes = memory // BYTES_PER_NODE
        views = sum(task.kind is Abstraction.VIEWS for task in self._tasks)
        self._view_nodes = nodes // VIEWS_MEMORY_SHARE
        self._other_nodes = (nodes - views * self._view_nodes) // (len(self._tasks) - views)

    def findings(self) -> Iterator[Proved | Refuted]:
        while tasks := [task for task in self._tasks if self._undecided(task)]:
            task = min(tasks, key=self._virtual_time)
            try:
                if self._is_probe(task):
                    yield from self._probe(task)
                else:
                    yield from iterate_in_thread(self._run_slice(task))
            except Unsupported as error:
                self._rule_out(task, self._undecided(task), f"not with {task.title}: {error}")
            except MemoryError:
                spend(DIAGRAM_NODE, self._max_nodes(task))
                self._rule_out(task, self._undecided(task), f"out of memory with {task.title}; {memory_remedy()}")

            # Free the diagrams of the attempts that have nothing left to decide.
            for peer in self._tasks:
                if not self._undecided(peer):
                    peer.attempt = peer.search = None

    @property
    def nodes(self) -> int:
        """The number of BDD nodes in all attempts."""
        attempts = [task.attempt for task in self._tasks if task.attempt is not None]
        return sum(attempt.search.diagrams.node_count for attempt in attempts)

    def attempt_of(self, proved: Proved) -> ProofAttempt:
        """Return the attempt behind the latest finding. Its diagrams are freed when the next finding is asked for."""
        tasks = (task for task in self._tasks if task.subject is proved.subject and task.kind is proved.kind)
        return next(task.attempt for task in tasks if task.attempt is not None)

    def given_up(self) -> list[str]:
        """Return the open properties that no attempt works on, or that lack only the check for full links."""
        wanted = {name for task in self._tasks for name in self._undecided(task)}
        return [name for name in self.open if name not in wanted or self.reasons.get(name) == FULL_LINK]

    def stop(self, reason: str) -> None:
        self.reasons = dict.fromkeys(self.open, reason)
        self._tasks = []

    def _undecided(self, task: _ScheduledAttempt) -> list[str]:
        """Return the properties that an attempt may still decide."""
        names = [name for name in self.open if name not in task.ruled_out]
        if names == [NO_MODEL_ERROR.name] and self.reasons.get(names[0]) == FULL_LINK:
            return [] if task.has_sets or task.work > PROBE_WORK else names
        return names

    def _virtual_time(self, task: _ScheduledAttempt) -> int:
        """Return the weighted work of an attempt. The attempt with the least runs next."""
        if task.delay:
            return task.delay + task.work * EXACT_SHARE
        sets = (peer for peer in self._tasks if peer.subject is task.subject and not peer.is_lossy)
        proves_less = task.is_lossy and any(len(self._undecided(peer)) > len(self._undecided(task)) for peer in sets)
        penalty = 1 if task.is_compact else NON_COMPACT_PENALTY
        delay = LOSSY_DELAY if proves_less else 0
        share = VIEWS_SHARE if task.kind is Abstraction.VIEWS else 1
        return task.work * penalty // share + delay

    def _max_nodes(self, task: _ScheduledAttempt) -> int:
        nodes = self._view_nodes if task.kind is Abstraction.VIEWS else self._other_nodes
        if (affordable := count_until_spent(DIAGRAM_NODE)) is not None:  # only a full table ends a single operation
            nodes = min(nodes, int(TABLE_HEADROOM * affordable))
        return min(max(nodes, MIN_NODES), PROBE_NODES if self._is_probe(task) else MAX_NODES)

    def _rule_out(self, task: _ScheduledAttempt, names: Sequence[str], reason: str) -> None:
        task.ruled_out.update(names)
        for name in names:
            if not task.is_lossy and self.reasons.get(name) != FULL_LINK:
                self.reasons[name] = reason

    def _is_probe(self, task: _ScheduledAttempt) -> bool:
        """Return whether all that is left for an attempt is to find out whether a link can be full."""
        return all(self.reasons.get(name) == FULL_LINK for name in self._undecided(task))

    def _probe(self, task: _ScheduledAttempt) -> list[Proved | Refuted]:
        """Run an attempt within an allowance, since its own ``work`` grows between steps, and one may take minutes."""
        results: list[Proved | Refuted] = []
        allowance = Allowance(PROBE_ALLOWANCE, "the search for a full link")
        try:
            with spending(allowance) as deadline, under_deadline(deadline):
                while not results and self._undecided(task):
                    results += iterate_in_thread(self._run_slice(task))
        except GaveUp:
            check_deadlines()  # re-raises unless only the probe's deadline expired
        task.ruled_out.update(self.open)
        return results

    def _run_slice(self, task: _ScheduledAttempt) -> Iterator[Proved | Refuted]:
        # The attempt keeps ``report``. In a cycle, its diagrams would wait for the collector, which ignores their size.
        prover = weakref.proxy(self)

        def report() -> None:
            started = [peer for peer in prover._tasks if peer.attempt is not None]
            has_sets = any(peer.has_sets for peer in started)
            prover._on_progress(has_sets, any(peer.is_compact for peer in started), prover.nodes)

        if task.attempt is None or task.search is None:
            encoding = Encoding(task.subject.system, task.has_sets)
            task.attempt = ProofAttempt(encoding, task.kind, self._max_nodes(task), report)
            task.search = task.attempt.search.search()
        if task.attempt.encoding.steps is not task.accepted_steps:  # one that counts messages may take minutes
            task.subject.require_capacity_independence(task.attempt.encoding)
            task.accepted_steps = task.attempt.encoding.steps
        is_complete = next(task.search, True)

        if task.work > task.next_compactness_check:
            task.next_compactness_check = task.work + task.work // COMPACTNESS_CHECK_RATE
            task.is_compact = task.attempt.search.is_compact()

        vtime = self._virtual_time(task)
        report()
        if is_complete or task.work > task.next_check:
            task.next_check = 2 * task.work
            yield from self._check_obstacles(task, task.attempt, report)

        # If the obstacles have set the attempt back, a better one comes first.
        if is_complete and self._undecided(task) and self._virtual_time(task) <= vtime:
            yield from self._conclude(task, task.attempt)

    def _check_obstacles(
        self, task: _ScheduledAttempt, attempt: ProofAttempt, on_progress: Callable[[], None]
    ) -> Iterator[Refuted]:
        """Rule out the properties that the states found so far prevent, and refute them if the encoding is exact."""
        subject = task.subject
        refutes = not task.has_sets and subject.counter_limit is None
        if attempt.has_model_error():
            if refutes:
                yield shortest_refutation(attempt.search, NO_MODEL_ERROR.name, None, on_progress)
            self._rule_out(task, self.open, f"with {task.title}, a step may be a model error")
        elif subject.counter_limit is not None and attempt.meets_horizon():
            self._rule_out(task, self.open, f"with {task.title}, a counter may pass {subject.counter_limit} or a bound")

        for name in self._undecided(task):
            prop = subject.properties.get(name)
            if prop is None:
                continue
            obstacle = attempt.obstacle(prop)
            if obstacle:
                bad = prop.bad_states(attempt.encoding)
                if refutes and not prop.runs and attempt.has_state(bad):
                    yield shortest_refutation(attempt.search, name, bad, on_progress)
                self._rule_out(task, [name], f"with {task.title}, {obstacle}")

    def _conclude(self, task: _ScheduledAttempt, attempt: ProofAttempt) -> Iterator[Proved]:
        """Prove the remaining properties from the complete set of reachable states."""
        props = task.subject.properties
        arguments = dict[str, list[Argument]]()
        names = [name for name in self._undecided(task) if name in props]
        for name in names:
            try:
                arguments[name] = [attempt.refute_runs(shape) for shape in props[name].runs]
            except NotProved as error:
                self._rule_out(task, [name], f"with {task.title}, {error}")

        task.subject.require_capacity_independence(attempt.encoding)
        if task.subject.may_overflow:
            self.reasons[NO_MODEL_ERROR.name] = FULL_LINK
        if arguments or (not task.subject.may_overflow and NO_MODEL_ERROR.name in self.open):
            vacuous = (name for name in arguments if not attempt.has_state(props[name].in_scope(attempt.encoding)))
            yield Proved(task.subject, task.kind, attempt.proof(arguments), attempt.meets_horizon(), frozenset(vacuous))

        for peer in self._tasks:
            if peer.subject is task.subject and peer.kind >= task.kind:
                peer.ruled_out.update(self.open)


# Shortest counterexamples of the exact encoding: breadth-first search, then backward through its layers.


def shortest_refutation(
    search: ReachabilitySearch, name: str, bad: Sequence[Expr] | None, on_progress: Callable[[], None]
) -> Refuted:
    """Return a shortest run to a ``bad`` state of the property ``name``, or to a model error.

    One of the two must be reachable. A run to a model error ends with the failing step.
    """
    diagrams = search.diagrams
    encoding = search.encoding
    system = encoding.system
    relations = [search.relation(step) for step in encoding.steps if step.updates]
    seen = search.initial()
    layers = [seen]

    # Forward: each layer holds the states that are first reached after that many steps.
    while True:
        violating = diagrams.false if bad is None else diagrams.restrict(layers[-1], bad)
        errors = (diagrams.restrict(layers[-1], [step.error]) for step in encoding.steps)
        failing = next((states for states in errors if states.satisfiable()), None)
        if violating.satisfiable() or failing is not None:
            break
        image = diagrams.false
        for relation in relations:
            diagrams.collect_garbage()
            on_progress()
            image |= relation.image(layers[-1])
        layers.append(image & ~seen)
        assert layers[-1].satisfiable()
        seen |= image

    # Backward: pick one predecessor in each earlier layer.
    run = [_pick_state(search, violating if failing is None else failing)]
    for layer in reversed(layers[:-1]):
        diagrams.collect_garbage()
        _, later = run[-1]
        predecessors = reduce(or_, (layer & relation.preimage(later) for relation in relations))
        run.append(_pick_state(search, predecessors))

    states = [cells for cells, _ in reversed(run)]
    steps = _steps_through(system, states, ends_in_error=failing is not None)
    refuted = name if failing is None else NO_MODEL_ERROR.name
    return Refuted(refuted, system.decode(states[0]), steps)


def _steps_through(system: TransitionSystem, states: list[CellState], ends_in_error: bool) -> list[Step]:
    """Return the steps that lead from each of ``states`` to the next, and then the failing step, if there is one."""
    successors = StepEvaluator(system).successors
    targets: list[CellState | None] = [*states[1:]]
    if ends_in_error:
        targets.append(None)  # a step that fails has no successor

    steps = []
    for before, after in zip(states, targets, strict=False):
        instance = next(k for _, k, target in successors(before) if target == after)
        steps.append(system.step(instance, before))
    return steps


def _pick_state(search: ReachabilitySearch, states: Bdd) -> tuple[CellState, Bdd]:
    """Return the cells of one state in ``states``, and the BDD of that state alone."""
    diagrams = search.diagrams
    encoding = search.encoding
    system = search.encoding.system
    bits = states.pick_cube()
    assert bits is not None
    values = {
        var: var.expr.low + sum(bool(bits[bit]) << k for k, bit in enumerate(diagrams.bits[var]))
        for var in encoding.state
    }

    cells: dict[int, Any] = dict(system.constants)
    for cell in system.variable_cells:
        variables = encoding.variables_of(cell)
        items = {var.index: values[var] for var in variables if var.role is Role.ITEM}
        queue = tuple(items.get(var.index, 0) for var in variables if var.role is Role.USED and values[var])
        cells[cell] = queue if system.cells[cell].kind is Sort.FIFO else values[variables[0]]

    singleton = diagrams.restrict(diagrams.true, [encoding.equals(*pair) for pair in values.items()])
    return tuple(cells[cell.number] for cell in system.cells), singleton
