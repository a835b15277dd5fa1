"""Searches for a fair run that violates an LTL formula, and returns to the same state with other numbers.

Such a run has no cycle, since its terms grow. ``LoopSearch.attempt`` follows a repeating schedule that avoids the
formula's goals, and takes as a candidate each stretch whose ends have the same *outline*: the state without its
growing numbers and histories. ``examine`` tests that the candidate violates the formula and is fair, and asks
``induction.py`` to prove that it repeats forever. A proved loop is a counterexample. One that repeats many times
without a proof makes the verdict *unknown*.
"""

from contextlib import suppress
from dataclasses import dataclass, replace
from random import Random

from conclave.base import budgets
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.horizon.obligations import ProgressObligation, progress_obligations
from conclave.engines.liveness.ltl.lasso_check import ObservedRun, Position, evaluate
from conclave.language.formulas.formula import Formula, atoms_of, steps_of
from conclave.language.rules import Pace
from conclave.refuting.walks.deletion import Candidate, Shrinker
from conclave.refuting.walks.induction import Repetition, is_fair, prove_repetition
from conclave.refuting.walks.schedules import Scheduler
from conclave.refuting.walks.stepper import LOOK_UP, OutOfWork, Stepper, Vertex, Walk
from conclave.refuting.walks.wider_bounds import IsSpurious
from conclave.semantics.interpreter.growth import growth_between, loop_key, shape_of
from conclave.semantics.traces.absolute_counters import loop_growth
from conclave.semantics.traces.random_loops import chooses_at_random, drawn_timers

_MANY_ROUNDS = 40
"""A loop that repeats so often without a proof makes the verdict unknown."""
_MIN_ROUNDS = 4
"""So many rounds suffice if the numbers then leave the room of the lifted model."""
_MAX_PERIOD = 5
"""A loop whose rounds repeat with a longer period, as ``term % 6`` does, stays without a proof."""
_REPLAY_WORK = 20
"""What each step of a spurious loop costs. If it were free, a model with many such loops would replay hundreds."""
_PREFIX_LENGTHS = (0, 0, 3, 8, 20)
"""The random steps before a schedule. Without them, only loops near an initial state are found."""


@dataclass(frozen=True)
class Loop:
    """A walk whose steps from ``start`` on repeat.

    rounds: how often they did, if there is no proof.
    is_trapped: whether a search has shown that no outcome of its random choices forces the run out.
    """

    walk: Walk
    start: int
    rounds: int | None = None
    is_trapped: bool = False


class LoopSearch:
    """The search for one formula. ``found`` is the best loop so far.

    is_almost_sure: the formula is claimed with probability 1, so a loop with a random choice does not refute it.
    """

    def __init__(
        self,
        stepper: Stepper,
        formula: Formula,
        random: Random,
        is_almost_sure: bool = False,
        is_spurious: IsSpurious | None = None,
    ) -> None:
        self._is_spurious = is_spurious
        self._is_almost_sure = is_almost_sure
        self._stepper = stepper
        self._formula = formula
        self._random = random
        self._atoms = atoms_of(formula)
        self._step_names = {name: list(parse_step_names(stepper.model, name)) for name in steps_of(formula)}
        self._obligations = progress_obligations(formula) or [ProgressObligation()]
        self._attempts = 0
        self._bonus = budgets.LOOP_PROOF_STEPS
        self._fair_loop_work: float = budgets.FAIR_LOOP_STEPS
        self.found: Loop | None = None

    @property
    def is_done(self) -> bool:
        return self.found is not None and self.found.rounds is None

    def attempt(self, walk: Walk) -> None:
        """Extend a walk that avoids the formula's goals, and examine its loops."""
        stepper = self._stepper
        random = self._random
        obligation = random.choice(self._obligations)
        never = () if obligation.is_anywhere else _about_states(obligation.met)
        avoided = random.choice((never, _about_states((*obligation.met, *obligation.goals))))
        is_lockstep = self._attempts % 4 == 0
        self._attempts += 1
        if self._attempts > 1:
            Scheduler(stepper, random, never).wander(walk, random.choice(_PREFIX_LENGTHS))

        ends = [len(walk.edges)]
        repetitions = 0
        for end in Scheduler(stepper, random, avoided).rounds(walk, is_lockstep):
            outline = stepper.outline(walk.last)
            starts = [start for start in reversed(ends) if stepper.outline(walk.vertices[start]) == outline]
            repetitions += bool(starts)
            if any(self.examine(walk, start) for start in starts) or repetitions > 4:
                return
            if not self._would_improve(walk):
                return
            ends.append(end)

    def delete_steps(self) -> None:
        """Delete faults and other steps from a proved loop. Each smaller loop gets a proof of its own."""
        if self.found is not None and self.is_done:
            run = Candidate(self.found.walk, self.found.start)
            Shrinker(self._stepper, run, self._confirm, self._stepper.outline).shrink()

    def _confirm(self, run: Candidate) -> Candidate | None:
        assert run.loop_start is not None
        return run if self.examine(run.walk, run.loop_start) else None

    def _would_improve(self, walk: Walk) -> bool:
        return self.found is None or not self.is_done or walk.cost < self.found.walk.cost

    def examine(self, walk: Walk, start: int) -> bool:
        """Note the loop from ``start`` to the end of the walk if it is a better one. Return whether it is proved."""
        if self._is_almost_sure and self._may_need_luck(walk, start):
            return False
        return self._examine(walk, start)

    def _may_need_luck(self, walk: Walk, start: int) -> bool:
        rules = [move.action.rule for move in walk.moves(start)]
        is_timed = any(rule.timing is Pace.TICK or rule.expiry is not None for rule in rules)
        return any(map(chooses_at_random, rules)) or (is_timed and bool(drawn_timers(self._stepper.model)))

    def examine_fair(self, walk: Walk, start: int) -> None:
        """Like ``examine``, for a loop of a fair schedule. That is rarely a false alarm, so it gets more work."""
        if self.is_done or not self._violates(walk, start):
            return
        work = self._stepper.work
        with work.separately(self._fair_loop_work):
            with suppress(OutOfWork):
                self.examine(walk, start)
            self._fair_loop_work = work.steps

    def examine_trapped(self, walk: Walk, start: int) -> None:
        """Like ``examine``, for a loop that no outcome of its random choices has to leave."""
        if self._examine(walk, start) and self.found is not None:
            self.found = replace(self.found, is_trapped=True)

    def _examine(self, walk: Walk, start: int) -> bool:
        stepper = self._stepper
        length = len(walk.edges)
        if not self._would_improve(walk):
            return False
        if stepper.starves_an_action(walk, start) or not self._violates(walk, start):
            return False

        if start == length:
            fair = {rule.name for rule in stepper.model.rules if rule.is_fair}
            if any(step.rule in fair for step in stepper.interpreter.enabled_steps(walk.last.state)):
                return False
            return self._note(Loop(walk.prefix(length), start))

        if self._count_rounds(walk, start, 2) < 2:
            return False
        growing = {}
        if stepper.model.counting:
            stepper.work.spend(20 * length)
            growing = loop_growth(walk.trace(stepper.model, start))
        if not is_fair(stepper, list(walk.steps())[start:], self._formula, growing):
            return False

        stepper.work.steps += self._bonus
        self._bonus = 0
        repetition = self._prove(walk, start, growing)
        if repetition is Repetition.UNDECIDED and self.found is None and self._prove_multiple(walk, start, growing):
            return True
        if repetition is Repetition.FOREVER:
            return self._note(Loop(walk.prefix(length), start))
        if repetition is Repetition.UNDECIDED and self.found is None:
            unproved = self._unproved(walk.prefix(length), start, growing)
            if unproved is not None:
                self._note(unproved)
        return False

    def _note(self, loop: Loop) -> bool:
        """Keep a loop, unless it is spurious: that one would end the search for a real one."""
        if self._is_spurious is not None and self._is_spurious(loop.walk, loop.start):
            self._stepper.work.spend(_REPLAY_WORK * len(loop.walk.edges))
            return False
        self.found = loop
        return True

    def _prove(self, walk: Walk, start: int, growing: dict[str, int]) -> Repetition:
        model = self._stepper.model
        entry = walk.vertices[start].state
        first_shape, last_shape = (loop_key(model, shape_of(model, state)) for state in (entry, walk.last.state))
        if first_shape != last_shape:  # A history grows.
            return Repetition.UNDECIDED
        growth = growth_between(model, entry, walk.last.state)
        moves = walk.moves(start)
        return prove_repetition(self._stepper, entry, moves, growth=growth, formula=self._formula, growing=growing)

    def _prove_multiple(self, walk: Walk, start: int, growing: dict[str, int]) -> bool:
        """Take several rounds as one loop, after which a remainder such as ``term % n`` may be the same again."""
        longer = walk.prefix(len(walk.edges))
        for _ in range(self._count_rounds(walk, start, _MAX_PERIOD - 1)):
            self._stepper.follow(longer, walk.moves(start))
            if self._prove(longer, start, growing) is Repetition.FOREVER:
                return self._note(Loop(longer, start))
        return False

    def _unproved(self, walk: Walk, start: int, growing: dict[str, int]) -> Loop | None:
        """Return the loop if it repeats many times, and its last round does not show that it will end."""
        stepper = self._stepper
        moves = walk.moves(start)
        rounds = self._count_rounds(walk, start, _MANY_ROUNDS)
        ahead = Walk([walk.last])
        stepper.follow(ahead, moves * (rounds + 1))
        lacks_room = moves[len(ahead.edges) % len(moves)] in ahead.last.errors
        if rounds < (_MIN_ROUNDS if lacks_room else _MANY_ROUNDS):
            return None

        end = rounds * len(moves)
        last_round = list(ahead.steps())[end - len(moves) : end]
        repetition = self._prove(ahead.prefix(end), end - len(moves), growing)
        if repetition is Repetition.ENDS or not is_fair(stepper, last_round, self._formula, growing):
            return None
        return Loop(walk, start, rounds)

    def _count_rounds(self, walk: Walk, start: int, limit: int) -> int:
        """Return how often, up to ``limit``, the loop repeats with the same outline and the same atoms."""
        stepper = self._stepper
        atoms = list(map(self._true_atoms, walk.vertices[start:]))
        vertex = walk.last
        for rounds in range(limit):
            again = Walk([vertex])
            if not stepper.follow(again, walk.moves(start)) or stepper.outline(again.last) != stepper.outline(vertex):
                return rounds
            if list(map(self._true_atoms, again.vertices)) != atoms:
                return rounds
            vertex = again.last
        return limit

    def _violates(self, walk: Walk, start: int) -> bool:
        self._stepper.work.spend(LOOK_UP * len(walk.vertices) * (10 + len(walk.vertices) / 4))
        names = [
            frozenset(
                name
                for name, patterns in self._step_names.items()
                if any(pattern.matches(edge.step.rule, edge.step.arguments) for pattern in patterns)
            )
            for edge in walk.edges
        ]
        if start == len(walk.edges):
            names.append(frozenset())
        pairs = zip(walk.vertices, names, strict=False)
        positions = [Position(None, self._true_atoms(vertex), step, frozenset(), frozenset()) for vertex, step in pairs]
        return not evaluate(ObservedRun(tuple(positions), start, None), self._formula)[0]

    def _true_atoms(self, vertex: Vertex) -> frozenset[str]:
        return frozenset(name for name, atom in self._atoms.items() if self._stepper.holds(atom, vertex))


def _about_states(goals: tuple[Formula, ...]) -> tuple[Formula, ...]:
    return tuple(goal for goal in dict.fromkeys(goals) if not steps_of(goal))
