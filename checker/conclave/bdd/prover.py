"""The attempts take turns: links as sets, the same with losses, and the exact encoding.

None is best for all models. Sets suit algorithms that stand reordering and duplicates; losses make diagrams smaller,
but few algorithms stand them; the exact encoding proves most, and is the only one that refutes. An attempt is dropped
as soon as the states that it has found rule out all that is open.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import reduce
from itertools import pairwise
from operator import or_
from typing import Any

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.base.deadline import Deadline, GaveUp, keep_going, within
from conclave.base.waiting import aside
from conclave.bdd.attempt import Attempt, NotProved
from conclave.bdd.encoding import Encoding
from conclave.bdd.proof import Argument, Proof
from conclave.bdd.reachable import Reachable
from conclave.bdd.subject import Subject
from conclave.bdd.variables import Role, Unsupported
from conclave.compiler.evaluate_expr import Evaluation
from conclave.compiler.expr import Expr, Kind
from conclave.compiler.system import CellState
from conclave.language.model import State
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.steps import Step

BYTES_PER_NODE = 40
"""Of OxiDD: a node, and its share of the tables."""
HEAD_START = 1_000_000_000
"""Work, in nodes visited, that compact sets do alone: about a minute. One exact step may take as long."""
BULKY = 8
"""The work of sets counts so many times while their diagram is not compact."""
POSTPONED = 300_000_000
"""Work that sets may do before lossy sets, which prove less, go on."""
GLANCE, GLANCE_NODES, GLANCE_SECONDS = 15_000_000, 1 << 22, 8.0
"""The work, the nodes, and the time for the exact encoding, if it is only to tell whether a link can be full."""
EXACT_SHARE = 4
"""Beside sets, the exact encoding gets one part in so many of their work."""
FIRST_LOOK = 20_000
"""Work after which an attempt is first asked whether it can still prove anything; then whenever that has doubled."""
WEIGHINGS = 8
"""Whether its diagram is compact is asked whenever its work has grown by one part in so many."""

FULL_LINK = "no step goes wrong if links have no capacity; whether one can be full is not checked"


@dataclass(frozen=True)
class Proved:
    """The properties of a proof hold. meets_horizon: up to the horizon."""

    subject: Subject
    proof: Proof
    meets_horizon: bool
    vacuous: frozenset[str]
    """Properties that are asked in no state."""


@dataclass(frozen=True)
class Refuted:
    """A run that violates a property, or ends in a model error. It is yet to be replayed."""

    name: str
    initial: State
    steps: list[Step]


@dataclass
class _Turn:
    """An attempt, which is made when its turn has come."""

    subject: Subject
    is_lossy: bool
    waits: int
    attempt: Attempt | None = None
    search: Iterator[None] | None = None
    look_at: int = FIRST_LOOK
    weigh_at: int = 0
    is_compact: bool = False
    ruled_out: set[str] = field(default_factory=set)

    @property
    def has_sets(self) -> bool:
        return self.subject.has_sets

    @property
    def title(self) -> str:
        return "lossy sets" if self.is_lossy else "links as sets" if self.has_sets else "the exact encoding"

    @property
    def work(self) -> int:
        return 0 if self.attempt is None else self.attempt.search.work


class Prover:
    """Proves or refutes what is ``open``. The caller takes from there what it accepts; ``why`` tells of the rest.

    memory: bytes. tell: is told whether sets are still tried, whether the diagram at hand is
    compact, and the nodes of all.
    """

    def __init__(
        self, subjects: Sequence[Subject], names: Sequence[str], memory: int, tell: Callable[[bool, bool, int], None]
    ):
        self.open, self.why = list(names), dict[str, str]()
        self._tell = tell
        sets = [one for one in subjects if one.has_sets]
        self._turns = [_Turn(one, is_lossy, 0) for one in sets for is_lossy in (False, True)]
        self._turns += [_Turn(one, False, HEAD_START if sets else 0) for one in subjects if not one.has_sets]
        for turn in self._turns:
            for name, why in turn.subject.refused.items():
                self._rule_out(turn, [name], why)
        self._nodes = min(max(memory // BYTES_PER_NODE // len(self._turns), 1 << 12), 1 << 30)

    def findings(self) -> Iterator[Proved | Refuted]:
        """What is found, as it is found."""
        while turns := [turn for turn in self._turns if self._wanted(turn)]:
            turn = min(turns, key=self._due)
            try:
                yield from self._glance(turn) if self._is_glance(turn) else aside(self._take(turn))
            except Unsupported as problem:
                self._rule_out(turn, self._wanted(turn), f"not with {turn.title}: {problem}")
            except MemoryError:
                self._rule_out(turn, self._wanted(turn), f"out of memory with {turn.title}; give more with --memory")
            for one in self._turns:
                if not self._wanted(one):
                    one.attempt = one.search = None

    def given_up(self) -> list[str]:
        """What is open, and no attempt works on; or only beyond what sets have shown."""
        wanted = {name for turn in self._turns for name in self._wanted(turn)}
        return [name for name in self.open if name not in wanted or self.why.get(name) == FULL_LINK]

    def stop(self, why: str) -> None:
        """Give up all that is open."""
        self.why = dict.fromkeys(self.open, why)
        self._turns = []

    def _wanted(self, turn: _Turn) -> list[str]:
        """What an attempt may still decide."""
        names = [name for name in self.open if name not in turn.ruled_out]
        if names == [NO_MODEL_ERROR.name] and self.why.get(names[0]) == FULL_LINK:
            return [] if turn.has_sets or turn.work > GLANCE else names
        return names

    def _due(self, turn: _Turn) -> int:
        """After how much work of the others it is the turn of an attempt."""
        if turn.waits:
            return turn.waits + turn.work * EXACT_SHARE
        sets = (one for one in self._turns if one.subject is turn.subject and not one.is_lossy)
        proves_less = turn.is_lossy and any(len(self._wanted(one)) > len(self._wanted(turn)) for one in sets)
        return turn.work * (1 if turn.is_compact else BULKY) + (POSTPONED if proves_less else 0)

    def _rule_out(self, turn: _Turn, names: Sequence[str], why: str) -> None:
        turn.ruled_out.update(names)
        for name in names:
            if not turn.is_lossy and self.why.get(name) != FULL_LINK:
                self.why[name] = why

    def _is_glance(self, turn: _Turn) -> bool:
        return all(self.why.get(name) == FULL_LINK for name in self._wanted(turn))

    def _glance(self, turn: _Turn) -> list[Proved | Refuted]:
        """What is found soon. Work is counted between steps, and a single one may take minutes."""
        found: list[Proved | Refuted] = []
        try:
            with within(Deadline(GLANCE_SECONDS)):
                while not found and self._wanted(turn):
                    found += aside(self._take(turn))
        except GaveUp:
            keep_going()  # raises again unless it was the time of the glance
        turn.ruled_out.update(self.open)
        return found

    def _take(self, turn: _Turn) -> Iterator[Proved | Refuted]:
        def tell() -> None:
            begun = [(one, one.attempt.search.diagrams.manager) for one in self._turns if one.attempt is not None]
            has_sets = any(one.has_sets for one, _ in begun)
            self._tell(has_sets, turn.is_compact, sum(manager.approx_num_inner_nodes() for _, manager in begun))

        if turn.attempt is None or turn.search is None:
            nodes = min(self._nodes, GLANCE_NODES) if self._is_glance(turn) else self._nodes
            turn.attempt = Attempt(Encoding(turn.subject.system, turn.has_sets), turn.is_lossy, nodes, tell)
            turn.search = turn.attempt.search.search()
        is_complete = next(turn.search, True)
        if turn.work > turn.weigh_at:
            turn.weigh_at, turn.is_compact = turn.work + turn.work // WEIGHINGS, turn.attempt.search.is_compact()
        due = self._due(turn)
        tell()
        if is_complete or turn.work > turn.look_at:
            turn.look_at = 2 * turn.work
            yield from self._look(turn, turn.attempt, tell)
        if is_complete and self._wanted(turn) and self._due(turn) <= due:  # otherwise a better attempt comes first
            yield from self._conclude(turn, turn.attempt)

    def _look(self, turn: _Turn, attempt: Attempt, tell: Callable[[], None]) -> Iterator[Refuted]:
        """Rule out what the states found so far are in the way of."""
        subject = turn.subject
        refutes = not turn.has_sets and subject.room is None
        if attempt.goes_wrong():
            if refutes:
                yield Refuted(NO_MODEL_ERROR.name, *shortest_run(attempt.search, None, tell)[:2])
            self._rule_out(turn, self.open, f"with {turn.title}, a step may be a model error")
        elif subject.room is not None and attempt.meets_horizon():
            self._rule_out(turn, self.open, f"with {turn.title}, a counter may pass {subject.room} or a bound")
        for name in self._wanted(turn):
            claim = subject.claims.get(name)
            obstacle = "" if claim is None else attempt.obstacle(claim)
            if claim is not None and obstacle:
                bad = claim.bad_states(attempt.encoding)
                if refutes and not claim.runs and attempt.has_state(bad):
                    initial, steps, goes_wrong = shortest_run(attempt.search, bad, tell)
                    yield Refuted(NO_MODEL_ERROR.name if goes_wrong else name, initial, steps)
                self._rule_out(turn, [name], f"with {turn.title}, {obstacle}")

    def _conclude(self, turn: _Turn, attempt: Attempt) -> Iterator[Proved]:
        """Prove what the reachable states admit."""
        claims, arguments = turn.subject.claims, dict[str, list[Argument]]()
        names = [name for name in self._wanted(turn) if name in claims]
        for name in names:
            try:
                arguments[name] = attempt.arguments(claims[name])
            except NotProved as problem:
                self._rule_out(turn, [name], f"with {turn.title}, {problem}")
        turn.subject.demand_any_capacity(attempt.encoding)
        if turn.subject.may_overflow:
            self.why[NO_MODEL_ERROR.name] = FULL_LINK
        if arguments or (not turn.subject.may_overflow and NO_MODEL_ERROR.name in self.open):
            asked = (name for name in arguments if not attempt.has_state(claims[name].asked(attempt.encoding)))
            yield Proved(turn.subject, attempt.proof(arguments), attempt.meets_horizon(), frozenset(asked))
        for other in self._turns:  # lossy sets have all states of sets, and prove no more
            if other is turn or (other.is_lossy and turn.has_sets):
                other.ruled_out.update(self.open)


# A shortest counterexample of an exact encoding: a breadth-first search, then back through its layers.


def shortest_run(
    search: Reachable, bad: Sequence[Expr] | None, tell: Callable[[], None]
) -> tuple[State, list[Step], bool]:
    """An initial state and steps to a state that is bad, or that has a model error: there must be one.

    The run ends with the step that goes wrong if that comes first; the third result says so.
    """
    diagrams, encoding, system = search.diagrams, search.encoding, search.encoding.system
    relations = [search.relation(step) for step in encoding.steps if step.updates]
    layers = [seen := search.initial()]
    while True:
        found = diagrams.false if bad is None else diagrams.where(layers[-1], bad)
        faults = (diagrams.where(layers[-1], [step.fault]) for step in encoding.steps)
        wrong = next((states for states in faults if states.satisfiable()), None)
        if found.satisfiable() or wrong is not None:
            break
        following = diagrams.false
        for relation in relations:
            diagrams.tidy()
            tell()
            following |= relation.image(layers[-1])
        layers.append(following & ~seen)
        assert layers[-1].satisfiable()
        seen |= following
    run = [_one_of(search, found if wrong is None else wrong)]
    for layer in layers[-2::-1]:
        diagrams.tidy()
        run.append(_one_of(search, reduce(or_, (layer & relation.leads_into(run[-1][1]) for relation in relations))))
    states, successors = [cells for cells, _ in reversed(run)], Evaluation(system).successors
    moves: list[tuple[CellState, CellState | None]] = [
        *pairwise(states),
        *([] if wrong is None else [(states[-1], None)]),
    ]
    steps = [system.step(next(k for _, k, to in successors(before) if to == after), before) for before, after in moves]
    return system.decode(states[0]), steps, wrong is not None


def _one_of(search: Reachable, states: Bdd) -> tuple[CellState, Bdd]:
    """One state of a set: its cells, and the set of it alone."""
    diagrams, encoding, system = search.diagrams, search.encoding, search.encoding.system
    bits = states.pick_cube()
    assert bits is not None
    values = {
        one: one.expr.low + sum(bool(bits[bit]) << k for k, bit in enumerate(diagrams.bits[one]))
        for one in encoding.state
    }
    cells: dict[int, Any] = dict(system.constants)
    for cell in system.variable_cells:
        own = encoding.variables_of(cell)
        items = {one.index: values[one] for one in own if one.role is Role.ITEM}
        queue = tuple(items.get(one.index, 0) for one in own if one.role is Role.USED and values[one])
        cells[cell] = queue if system.cells[cell].kind is Kind.FIFO else values[own[0]]
    alone = diagrams.where(diagrams.true, [encoding.equals(*pair) for pair in values.items()])
    return tuple(cells[cell.number] for cell in system.cells), alone
