"""Takes steps in a model with the interpreter, remembers their results, and counts the work.

A ``Stepper`` builds a state graph on demand: it has one ``Vertex`` for each state seen, and executes each edge once.
A step is named by a ``Move``, which gives the place of its message in the link and not its contents. The moves of a
``Walk`` can therefore be repeated from a state with other numbers, as in the next round of a loop.

Every operation is charged to a ``Work`` budget, and raises ``OutOfWork`` when that is spent. The searches beyond the
horizon, the shrinking of counterexamples and the replay of saved runs all use this in place of a clock.
"""

from collections.abc import Container, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import product
from random import Random
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import FailedComputation, ModelFault
from conclave.engines.counterexamples.confirm import Observer
from conclave.engines.search.remembering_interpreter import RememberingInterpreter
from conclave.language.data.types import Plain
from conclave.language.formulas.formula import Atom, Formula
from conclave.language.model import Model, Rule, State
from conclave.language.rules import RuleKind
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.waits import has_fine_ticks, has_phases, has_waits, tick_of, ticks_of, wait
from conclave.questions.lifted.lifting import check_room
from conclave.semantics.interpreter.growth import loop_key, outline_of, shape_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.waiting import possible_ticks, ticks_to_wait
from conclave.semantics.results.scope_text import is_switched_off
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.widened_model import embed_state

LOOK_UP = 0.03
"""The work of using a known result, in executed steps."""
_SUCCESSOR = 3
"""The further work of a step that is enabled."""


class OutOfWork(Exception):
    """The steps of a ``Work`` are used up."""


@dataclass
class Work:
    """The number of steps that may still be executed. It replaces a clock, so that verdicts can be repeated."""

    steps: float

    def spend(self, steps: float) -> None:
        self.steps -= steps
        if self.steps < 0:
            raise OutOfWork

    @contextmanager
    def separately(self, steps: float) -> Iterator[None]:
        """Give a block its own number of steps."""
        remaining = self.steps
        self.steps = steps
        try:
            yield
        finally:
            self.steps = remaining


@dataclass(frozen=True, eq=False)
class Action:
    """A step without its message, so that it can be repeated with other numbers. ``link``: its receiver and sender."""

    rule: Rule
    link: tuple[Plain, ...]
    choices: tuple[Argument, ...]

    @property
    def key(self) -> tuple[Plain, ...]:
        """What it shares with the same action of a copy of the model."""
        return self.rule.name, self.link, *(choice.value for choice in self.choices)


class Move(NamedTuple):
    """An action, and which of the deliverable messages it takes, or for how many ticks it waits."""

    action: Action
    rank: int
    ticks: int = 1


@dataclass(eq=False)
class Vertex:
    """A state, with what is known about it."""

    state: State
    edges: dict[Move, Edge | None] = field(default_factory=dict)
    deliveries: dict[str, dict[tuple[Plain, ...], list[tuple[Argument, ...]]]] = field(default_factory=dict)
    truth: dict[int, bool] = field(default_factory=dict)
    errors: dict[Move, tuple[Step, ModelFault]] = field(default_factory=dict)
    outline: State | None = None


class Edge(NamedTuple):
    move: Move
    step: Step
    target: Vertex


@dataclass
class Walk:
    """A finite run. ``edges[k]`` leads from ``vertices[k]`` to the next vertex."""

    vertices: list[Vertex]
    edges: list[Edge] = field(default_factory=list)

    @property
    def last(self) -> Vertex:
        return self.vertices[-1]

    @property
    def faults(self) -> list[int]:
        """The places of the faults among the edges."""
        return [k for k, edge in enumerate(self.edges) if edge.move.action.rule.kind is RuleKind.FAULT]

    @property
    def cost(self) -> tuple[int, int]:
        """Orders counterexamples: fewer faults come first, then fewer steps."""
        return len(self.faults), len(self.edges)

    def add(self, edge: Edge) -> None:
        self.edges.append(edge)
        self.vertices.append(edge.target)

    def prefix(self, length: int) -> Walk:
        return Walk(self.vertices[: length + 1], self.edges[:length])

    def moves(self, start: int = 0) -> list[Move]:
        return [edge.move for edge in self.edges[start:]]

    def steps(self) -> Iterator[tuple[State, Step]]:
        return ((vertex.state, edge.step) for vertex, edge in zip(self.vertices, self.edges, strict=False))

    def trace(self, model: Model, loop_start: int | None = None) -> Trace:
        return replay(model, self.vertices[0].state, [edge.step for edge in self.edges], loop_start)


class MeteredInterpreter(Interpreter):
    def __init__(self, model: Model, work: Work) -> None:
        super().__init__(model)
        self._work = work
        self._versions = None  # a walk proves nothing, and the replay of its run has the audit

    def obstacle(self, state: State, step: Step) -> Exception | None:
        check_deadlines()
        obstacle = super().obstacle(state, step)
        self._work.spend(1 if obstacle else 1 + _SUCCESSOR)
        return obstacle

    def _is_enabled_on_clock(self, state: State, step: Step) -> bool:
        check_deadlines()
        is_enabled = super()._is_enabled_on_clock(state, step)
        self._work.spend(1 + _SUCCESSOR if is_enabled else 1)
        return is_enabled

    def candidates(self, vertex: Vertex, action: Action) -> Sequence[tuple[Argument, ...]]:
        """Return the receiver, the sender and the message of each step of an action, enabled or not."""
        rule = action.rule
        if rule.network is None:
            return [()]
        if rule.name not in vertex.deliveries:
            links = vertex.deliveries[rule.name] = {}
            for (target, source), messages in self._deliverable(rule, vertex.state):
                links[target.value, source.value] = [(target, source, message) for message in messages]
            self._work.spend(sum(map(len, links.values())) / 3)
        return vertex.deliveries[rule.name].get(action.link, ())

    def step_of(self, vertex: Vertex, move: Move) -> Step | None:
        if move.ticks > 1:
            return wait(self.model, move.ticks)
        heads = self.candidates(vertex, move.action)
        if move.rank >= len(heads):
            return None
        return Step(move.action.rule.name, (*heads[move.rank], *move.action.choices))


class _WalkingInterpreter(MeteredInterpreter, RememberingInterpreter):
    """A step that is looked up costs the same work, so the walks do not depend on what is remembered."""


class Stepper:
    """The part of a model's state graph that walks have seen. ``extensible``: see ``TypeTooSmall``."""

    def __init__(self, model: Model, work: Work, extensible: Container[str]) -> None:
        self.model = model
        self.work = work
        self.extensible = extensible
        self.interpreter = MeteredInterpreter(model, work)
        if has_phases(model):  # a proof must see every comparison
            self.interpreter.stretches.remembers = False
        self._walking = _WalkingInterpreter(model, work)
        # Fairness and quiescence are still judged by all rules.
        rules = [rule for rule in model.rules if not is_switched_off(model, rule)]
        self.actions = [action for rule in rules for action in self._actions_of(rule)]
        self._is_fine = has_fine_ticks(model)
        self.tick = tick_of(model) if has_waits(model) else None
        """The rule whose moves may be waits."""
        self._observer = Observer(model)
        self._vertices: dict[State, Vertex] = {}

    def _actions_of(self, rule: Rule) -> Iterator[Action]:
        links: list[tuple[Plain, ...]] = [()]
        if rule.network is not None:
            links = list(product(self.model.networks[rule.network].type.keys, repeat=2))
        ranges = [[Argument(p.name, p.type, value) for value in p.values()] for p in rule.parameters]
        for choices in product(*ranges):
            self.work.spend(LOOK_UP * len(links))
            yield from (Action(rule, link, choices) for link in links)

    @property
    def loop_iterations(self) -> dict[str, int]:
        """The most that each ``while`` loop has taken in a step of a walk, by the name of its size."""
        return self._walking.loop_counts.needed

    def vertex(self, state: State) -> Vertex:
        return self._vertices.setdefault(state, Vertex(state))

    def outline(self, vertex: Vertex) -> State:
        if vertex.outline is None:
            self.work.spend(2)
            vertex.outline = loop_key(self.model, outline_of(self.model, vertex.state))
        return vertex.outline

    def moves(self, vertex: Vertex, action: Action, random: Random | None = None) -> list[Move]:
        self.work.spend(LOOK_UP)
        if action.rule is self.tick and self._is_fine:
            return [Move(action, 0, ticks_to_wait(self._walking, vertex.state, random))]
        return [Move(action, rank) for rank in range(len(self.interpreter.candidates(vertex, action)))]

    def longest_wait(self, vertex: Vertex, action: Action) -> Move:
        return Move(action, 0, self._walking.next_deadline(vertex.state) or 1)

    def moves_of(self, vertex: Vertex, step: Step) -> list[Move]:
        """Return the move that takes a step of this model or of a copy, if there is one."""
        actions = (action for action in self.actions if action.rule.name == step.rule)
        moves = (move._replace(ticks=ticks_of(step)) for action in actions for move in self.moves(vertex, action))
        return [move for move in moves if _values(self.interpreter.step_of(vertex, move)) == _values(step)][:1]

    def fitted(self, vertex: Vertex, move: Move) -> Move:
        """Shorten a wait if a step is due before its end."""
        if move.ticks == 1 or self.take(vertex, move):
            return move
        return move._replace(ticks=possible_ticks(self._walking, vertex.state, move.ticks) or 1)

    def take(self, vertex: Vertex, move: Move) -> Edge | None:
        """Return the edge of a move; None if it is disabled or ends in a model error."""
        self.work.spend(LOOK_UP)
        if move not in vertex.edges:
            vertex.edges[move] = self._execute(vertex, move)
        return vertex.edges[move]

    def _execute(self, vertex: Vertex, move: Move) -> Edge | None:
        step = self.interpreter.step_of(vertex, move)
        outcome = None if step is None else self._walking.perform(vertex.state, step)
        if outcome is None:
            return None
        if outcome.state is not None:
            return Edge(move, outcome.step, self.vertex(outcome.state))

        error = outcome.fault
        assert error is not None
        check_room(error, self.extensible)
        vertex.errors[move] = outcome.step, error
        return None

    def follow(self, walk: Walk, moves: Sequence[Move]) -> bool:
        """Extend a walk by ``moves``, and return whether all of them were enabled."""
        for move in moves:
            edge = self.take(walk.last, move)
            if edge is None:
                return False
            walk.add(edge)
        return True

    def repeat(self, trace: Trace) -> Walk:
        """Return a run of a copy with narrower types as a walk, up to the first step that is not possible here."""
        walk = Walk([self.vertex(embed_state(trace.model, self.model, trace.initial))])
        for taken in trace:
            same = self.moves_of(walk.last, taken.step)
            if not same or not self.follow(walk, same):
                break
        return walk

    def imitate(self, trace: Trace) -> Walk:
        """Like ``repeat``, for a copy that does not shift its counters: steps take the message at the same place."""
        copy = Stepper(trace.model, self.work, ())
        actions = {action.key: action for action in self.actions}
        original = copy.repeat(trace)
        walk = Walk([self.vertex(self._initial_like(embed_state(trace.model, self.model, trace.initial)))])
        moves = [*original.moves(), *original.last.errors]
        self.follow(walk, [move._replace(action=actions[move.action.key]) for move in moves])
        return walk

    def _initial_like(self, state: State) -> State:
        """Return an initial state that differs at most in its numbers."""
        model = self.model
        if model.is_initial(state):
            return state
        shape = shape_of(model, state)
        similar = (initial for initial in model.initial_states() if shape_of(model, initial) == shape)
        return next(similar, next(model.initial_states()))

    def starves_an_action(self, walk: Walk, start: int) -> bool:
        """A quick test for the usual reason why a loop is unfair: a step is always enabled, and its rule idle."""
        taken = {move.action.rule.name for move in walk.moves(start)}
        for move, edge in list(walk.last.edges.items()):
            rule = move.action.rule
            if edge is None or not rule.is_fair or rule.name in taken or rule.fairness_group(edge.step.arguments):
                continue
            if all(self.take(vertex, move) for vertex in walk.vertices[start:]):
                return True
        return False

    def holds(self, formula: Formula, vertex: Vertex) -> bool:
        """Evaluate a propositional formula, which must outlive the stepper. May raise ``ModelFault``."""
        self.work.spend(LOOK_UP)
        if id(formula) not in vertex.truth:
            self.work.spend(1 if isinstance(formula, Atom) else 2)
            vertex.truth[id(formula)] = self._observer.holds(formula, vertex.state)
        return vertex.truth[id(formula)]


def _values(step: Step | None) -> list[Plain] | None:
    return None if step is None else [argument.value for argument in step.arguments]


def failing_step(vertex: Vertex) -> Step | None:
    """Return a step whose computation fails. Other model errors may only show that a type ends at the bound."""
    return next((step for step, error in vertex.errors.values() if isinstance(error, FailedComputation)), None)
