"""Finds a run to draw if no verdict has one. Start with ``find_example``.

A check may have such a run already: the one whose messages it has counted, or that of the worst failover. An exercise
without crashes gets the textbook's run, even if no count was asked for. Otherwise the interpreter takes the model from
goal to goal: a leader whom all know, its crash if nodes may crash, and the next leader. No other fault happens. If
there are identities or initiators, all nodes that can start an election do so first, since the largest alone would show
no contest. For the same reason, if a node could lead without having received any message, another node starts. The way
to each goal is a shortest one, unless that search needs too much work.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from random import Random

from conclave.base import budgets
from conclave.base.deadline import Deadline, GaveUp, check_deadlines, time_limit, under_deadline
from conclave.base.errors import ModelFault
from conclave.base.numerals import plural
from conclave.base.work import Allowance, spending
from conclave.checking.quantitative.textbook_count import with_textbook_count
from conclave.checking.sizing import fit_sizes
from conclave.explaining.discarded_identities import discarded_identity
from conclave.explaining.lookahead import nearest_goal
from conclave.explaining.why.continuation import earliest_schedule
from conclave.explaining.why.rerun import RunExtension, RunPoint
from conclave.language.election import Election, has_leaders, identities_of
from conclave.language.model import Model, State
from conclave.language.parameter_text import shown_parameters
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.language.units import time_unit_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.waiting import prolonged
from conclave.semantics.results.example import Example
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.replayer import Replayer
from conclave.semantics.traces.trace import Trace, with_waits
from conclave.semantics.traces.trace_text import identity_name, join_with_and, node_name
from conclave.specs.election import agreed, elected, leads

_INITIAL_STATES = 8
"""The first may be one from which no leader can be elected, such as a network without links."""
_FIRST_STEPS = 20
"""The length of a run without a goal."""
_RANDOM_STEPS = 400
_MAX_DELIVERIES = 60
"""More would not fit into a picture."""
_EXERCISE = ("beginning", "identities", "initiators")
"""The parameters with which a user sets an exercise."""

Goal = Callable[[State], bool]


def find_example(model: Model, result: Run | None = None, deadline: Deadline | None = None) -> Example | None:
    """Return a run that shows the model at work, or None if the time ends first, or a program is too costly.

    result: a check of the model, if there is one.
    """
    if result is not None and (counted := _textbook_run(result) or _most_messages(result)):
        return counted

    found = None
    deadline = deadline or Deadline()
    with suppress(GaveUp), time_limit(deadline), under_deadline(deadline):
        found = None if result is None else _worst_failover(result) or _worst_live_run(result)
        if found is None and Rebinder.of(model).has_single_runs:
            model = Rebinder.of(model).for_single_runs(fit_sizes)
            with Replayer.of(model).speculation():
                # The quick run remains if the time ends during the search for a shortest one.
                found = _Walk(model, seeks_shortest=False).example()
                found = _exercise(model) or _Walk(model, seeks_shortest=True).example()
    return found


def _textbook_run(result: Run) -> Example | None:
    count = result.textbook
    if count is None or not count.most.trace or not count.most.value:
        return None
    if count.fewest.value == count.most.value:
        return _example(count.most.trace, f"the textbook run, with {plural(count.most.value, 'message')}")
    return _example(count.most.trace, f"the textbook run with the most messages ({count.most})")


def _exercise(model: Model) -> Example | None:
    """Return the textbook's run, if the user has set an exercise without crashes, and that run elects one leader."""
    given = shown_parameters(model)
    if not has_leaders(model) or "crashes" in given or given.keys().isdisjoint(_EXERCISE):
        return None
    count = with_textbook_count(Run(model, "", given, ())).textbook
    if count is None or not (trace := count.most.trace):
        return None
    leaders = Interpreter(trace.model).evaluate(_live_leaders, trace.states[-1])
    return _election(trace, leaders[0]) if len(leaders) == 1 else None


def _election(trace: Trace, winner: int) -> Example:
    return _example(trace, f"{node_name(trace.model, winner, trace.initial)} is elected{_discards(trace)}")


def _most_messages(result: Run) -> Example | None:
    cost = result.most_messages
    if cost is None or cost.most.trace is None:
        return None
    until = "" if cost.what == "all messages" else f" until {cost.until}"
    return _example(cost.most.trace, f"a run with the most messages ({cost.most}){until}")


def _worst_failover(result: Run) -> Example | None:
    """Return the run with the longest time without a leader, if a leader crashes in it, up to the next leader."""
    failover = result.failover
    if failover is None or failover.trace is None or failover.time is None or failover.trace.loop_start is not None:
        return None
    walk = _Walk(failover.trace.model, seeks_shortest=True)
    crashes = (step for step in failover.trace if step.rule.name == "crash")
    if not any(step.actor in walk.leaders(step.before) for step in crashes):
        return None

    trace = walk.until_leader(failover.trace)
    if trace is None:
        return None
    length = failover.text_in(time_unit_of(type(result.model)))
    return _example(trace, f"the leader crashes; the longest time without a leader is {length}")


def _worst_live_run(result: Run) -> Example | None:
    trace = None if result.outage is None else result.outage.trace()
    if trace is None or result.outage is None:
        return None
    return Example(trace, f"the live run with the longest time without a leader ({result.outage.text})")


def _example(trace: Trace, shows: str) -> Example:
    return Example(with_absolute_counters(with_waits(trace)), shows)


def _discards(trace: Trace) -> str:
    """Return text such as ", and the identities 3 and 7 are discarded"; empty if none is."""
    discarded = sorted({c for step in trace if (c := discarded_identity(trace.model, step)) is not None})
    if len(discarded) == 1:
        return f", and the identity {discarded[0]} is discarded"
    return f", and the identities {join_with_and(discarded)} are discarded" if discarded else ""


class _Walk:
    """Extends runs of one model by steps that are no faults."""

    def __init__(self, model: Model, seeks_shortest: bool) -> None:
        self._model = model
        self._interpreter = Interpreter(model)
        self._rules = [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]
        self._seeks_shortest = seeks_shortest

    def example(self) -> Example:
        starts = [Trace(self._model, state, ()) for state in islice(self._model.initial_states(), _INITIAL_STATES)]
        if has_leaders(self._model):
            for start in starts:
                contest = self._with_candidates(start)
                election = self.until_leader(contest)
                if election is None and len(contest):
                    election = self.until_leader(start)
                if election is None:
                    continue
                if not len(contest):
                    election = self._started_by_loser(start, election) or election
                first = self.leaders(election.states[-1])[0]
                crashed = self._with_crash(election, first)
                if crashed is not None and (failover := self.until_leader(crashed)) is not None:
                    second = self.leaders(failover.states[-1])[0]
                    old = identity_name(self._model, first, start.initial) or first
                    new = node_name(self._model, second, start.initial)
                    return _example(failover, f"leader {old} crashes, and {new} replaces it")
                if len(election):
                    return _election(election, first)
                break

        return self._beginning(starts[0])

    def _with_candidates(self, trace: Trace) -> Trace:
        """If there are identities or initiators, let each node that can take a first step that sends a message."""
        if not (identities_of(self._model, trace.initial) or self._model.parameters.get("initiators")):
            return trace
        started = set()
        for step in self._own_steps(trace.initial):
            outcome = self._interpreter.perform(trace.states[-1], step)
            if outcome is not None and outcome.state is not None and outcome.sent:
                longer = self._extended(trace, [outcome.step])
                if longer[-1].actor not in started:
                    started.add(longer[-1].actor)
                    trace = longer
        return trace

    def _own_steps(self, state: State) -> list[Step]:
        """Return the steps that nodes may take by themselves."""
        rules = [rule for rule in self._rules if rule.network is None and rule.actor is not None]
        return list(self._interpreter.steps(state, rules))

    def _started_by_loser(self, start: Trace, election: Trace) -> Trace | None:
        """If the winner of an election has received nothing, return one that another node starts with a message."""
        winner = self.leaders(election.states[-1])[0]
        if not len(election) or any(step.rule.network and step.actor == winner for step in election):
            return None
        for step in self._own_steps(start.initial):
            outcome = self._interpreter.perform(start.initial, step)
            if outcome is not None and outcome.state is not None and outcome.sent:
                started = self._extended(start, [outcome.step])
                if started[-1].actor != winner:
                    return self.until_leader(self._with_deliveries(started))
        return None

    def _with_deliveries(self, trace: Trace) -> Trace:
        """Deliver the messages in transit and the replies to them, as far as that ends soon."""
        handlers = {rule.name for rule in self._rules if rule.network is not None}
        state = trace.states[-1]
        steps: list[Step] = []
        for _ in range(_MAX_DELIVERIES):
            outcome = next((one for one in self._interpreter.outcomes(state, handlers) if one.state is not None), None)
            if outcome is None or outcome.state is None:
                return self._extended(trace, steps)
            state = outcome.state
            steps.append(outcome.step)
        return trace

    def _beginning(self, start: Trace) -> Example:
        """Return the first steps of a run. If nothing happens by itself, a fault comes first."""
        if steps := self._first_steps(start.initial):
            return _example(self._extended(start, steps), "the beginning of a run without faults")

        faults = self._interpreter.outcomes(start.initial)
        runs = [[fault.step, *self._first_steps(fault.state)] for fault in faults if fault.state is not None]
        if not runs:
            return _example(start, "the initial state, in which no step is enabled")
        steps = max(runs, key=len)
        return _example(self._extended(start, steps), f"what follows the fault {steps[0]}")

    def _first_steps(self, state: State) -> list[Step]:
        steps = [step for step, _ in islice(self._earliest_run(state), _FIRST_STEPS)]
        return steps or [step for step, _ in islice(self._random_run(state), _FIRST_STEPS)]

    def leaders(self, state: State) -> list[int]:
        leaders: list[int] = self._interpreter.evaluate(_live_leaders, state)
        return leaders

    def until_leader(self, trace: Trace) -> Trace | None:
        """Extend a run until all live nodes follow one leader or, if they never do, until a node leads."""
        has_followers = getattr(type(self._model), "leader_of", None) is not Election.leader_of
        for predicate in (agreed, elected) if has_followers else (elected,):
            steps = self._path(trace.states[-1], self._as_goal(predicate))
            if steps is not None:
                return self._extended(trace, steps)
        return None

    def _as_goal(self, predicate: Callable[[Election], bool]) -> Goal:
        def is_goal(state: State) -> bool:
            with suppress(ModelFault):
                return bool(self._interpreter.evaluate(predicate, state))
            return False

        return is_goal

    def _with_crash(self, trace: Trace, node: int) -> Trace | None:
        for outcome in self._interpreter.outcomes(trace.states[-1], {"crash"}):
            if outcome.state is not None and node not in self.leaders(outcome.state):
                crashed = self._extended(trace, [outcome.step])
                if crashed[-1].actor == node:  # the crash of another node may depose it, too
                    return crashed
        return None

    def _extended(self, trace: Trace, steps: Sequence[Step]) -> Trace:
        longer = replay(self._model, trace.initial, [*(step.step for step in trace), *steps])
        return replace(longer, remark=trace.remark)

    def _path(self, start: State, is_goal: Goal) -> list[Step] | None:
        if is_goal(start):
            return []
        if self._seeks_shortest:
            allowance = Allowance(budgets.EXAMPLE_WORK, "the search for an example")
            with spending(allowance):
                nearest = nearest_goal(start, self._successors, is_goal, lambda _: allowance.is_spent())
            if nearest.steps is not None or nearest.is_exhaustive:
                return nearest.steps

        # The earliest schedule always makes the same choice, and so repeats a tie forever.
        for run in (self._earliest_run(start), self._random_run(start)):
            steps = []
            allowance = Allowance(budgets.EXAMPLE_WORK, "the search for an example")
            with spending(allowance):
                for step, state in run:
                    steps.append(step)
                    if is_goal(state):
                        return steps
                    if allowance.is_spent():
                        break
        return None

    def _successors(self, state: State, random: Random | None = None) -> Iterator[tuple[Step, State]]:
        check_deadlines()
        interpreter = self._interpreter
        steps = list(interpreter.steps(state, self._rules))
        if random is not None:
            random.shuffle(steps)
        for step in steps:
            outcome = interpreter.perform(state, prolonged(interpreter, state, step))
            if outcome is not None and outcome.state is not None:
                yield outcome.step, outcome.state

    def _earliest_run(self, start: State) -> Iterator[tuple[Step, State]]:
        run = RunExtension(self._interpreter, [RunPoint(start)], lambda state: state)
        take_round = earliest_schedule(self._model)
        seen = set()
        with suppress(ReplayError):  # the run does not end
            while run.state not in seen:
                seen.add(run.state)
                for _ in take_round(run):
                    check_deadlines()
                    step = run.points[-1].step
                    assert step is not None
                    yield step, run.state

    def _random_run(self, state: State) -> Iterator[tuple[Step, State]]:
        random = Random(0)
        for _ in range(_RANDOM_STEPS):
            successor = next(self._successors(state, random), None)
            if successor is None:
                return
            yield successor
            _, state = successor


def _live_leaders(m: Election) -> list[int]:
    return [int(i) for i in m.Node if leads(m, i)]
