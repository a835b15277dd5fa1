"""The reference semantics: a model's own Python methods, run on one state at a time.

Slow and obviously right. Every other back end is tested against it, and every trace is replayed through it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import product
from types import FunctionType
from typing import Any

from conclave.base.errors import Beyond, Disabled, ModelFault, ModelMistake
from conclave.language.beyond import Passed
from conclave.language.counters import lowest_form
from conclave.language.model import Action, Model, Rule, State
from conclave.language.network import Order
from conclave.language.rules import Timing
from conclave.language.source_places import is_tool, place_in
from conclave.language.steps import Argument, Step
from conclave.language.types import Plain
from conclave.language.values import lift
from conclave.runs.instrumented import Instrumentation, function_that_failed, instrumentation


@dataclass(frozen=True)
class Message:
    """A message that a step sent: on which network, by whom, to whom, and what; ``vanished`` if the target was down."""

    network: str
    source: Plain
    target: Plain
    content: Plain
    vanished: bool = False


@dataclass(frozen=True)
class StepOutcome:
    """What became of a step: the next state, or the fault of the model that it ran into."""

    step: Step
    state: State | None
    fault: ModelFault | None
    sent: tuple[Message, ...] = ()


class Interpreter:
    """Runs the rules of a model whose parameters are bound. It changes the model's current state as it goes."""

    def __init__(self, model: Model, keeps_frames: bool = False) -> None:
        """keeps_frames: the obstacle of a disabled step has its traceback, which costs time."""
        self.model, self._keeps_frames = model, keeps_frames
        self._code = instrumentation(type(model))
        self._rules = {rule.name: rule for rule in model.rules}
        self._choices: dict[str, list[Step]] = {}
        """By rule, a step for each choice of its own parameters."""

    def initial_states(self) -> Iterator[State]:
        """Every initial state, in order."""
        return self.model.initial_states()

    def steps(self, state: State, rules: Sequence[Rule] | None = None) -> Iterator[Step]:
        """Every step that might be possible in ``state``, in the order of their labels; or only those of some rules.

        Rules come as declared; then receiver, sender, parameters and message ascend, in this order.
        """
        for rule in self.model.rules if rules is None else rules:
            choices = self._choices.get(rule.name)
            if choices is None:
                ranges = [[Argument(p.name, p.type, v) for v in p.values()] for p in rule.parameters]
                choices = self._choices[rule.name] = [Step(rule.name, chosen) for chosen in product(*ranges)]
            if rule.network is None:
                yield from choices
                continue
            for ends, messages in self._arriving(rule, state):
                for chosen in choices:
                    for message in messages:
                        yield Step(rule.name, (*ends, message, *chosen.arguments))

    def outcomes(self, state: State) -> list[StepOutcome]:
        """The outcome of every step that is enabled in ``state``, in the order of ``steps``."""
        found = (self.perform(state, step) for step in self.steps(state))
        return [outcome for outcome in found if outcome is not None]

    def perform(self, state: State, step: Step) -> StepOutcome | None:
        """The outcome of ``step``, or None where it is not enabled. Raises ``KeyError`` for an unknown rule."""
        rule = self._rules[step.rule]
        model = self.model
        if rule.timing is Timing.TICK and self._holds_time(state):
            return None
        obstacle = self.obstacle(state, step)
        if isinstance(obstacle, Disabled):
            return None
        if obstacle is not None:
            return StepOutcome(step, None, fault_of(obstacle))
        return StepOutcome(step, lowest_form(model), None, tuple(Message(*message) for message in model._sent))

    def possible(self, state: State) -> list[Step]:
        """Every step that is possible in ``state``, be it one that goes wrong or beyond the horizon."""
        return [step for step in self.steps(state) if self._is_possible(state, step)]

    def _is_possible(self, state: State, step: Step) -> bool:
        if self._rules[step.rule].timing is Timing.TICK and self._holds_time(state):
            return False
        return type(self.obstacle(state, step)) is not Disabled

    def beyond(self, state: State) -> list[Step]:
        """Every step that leads out of ``state`` to where the model does not go (see ``within``)."""
        return [step for step in self.steps(state) if isinstance(self.obstacle(state, step), Beyond)]

    def is_at_horizon(self, state: State) -> bool:
        """Whether some step leads out of ``state`` to where the model does not go (see ``within``)."""
        return any(isinstance(self.obstacle(state, step), Beyond) for step in self.steps(state))

    def _holds_time(self, state: State) -> bool:
        """Whether a step is possible that time does not overtake, be it one that goes wrong or beyond the horizon."""
        prompt = [rule for rule in self.model.rules if rule.timing is Timing.PROMPT]
        return any(type(self.obstacle(state, step)) is not Disabled for step in self.steps(state, prompt))

    def obstacle(self, state: State, step: Step) -> Exception | None:
        """Why a step cannot be taken: a condition, the horizon, or a fault; the model is left as it is after the step.

        Conditions count wherever they stand: also behind a bound that the step passes, or an assertion that fails.
        """
        found, end = self._attempt(state, step, self._code)
        if isinstance(end, AssertionError) and self._is_disabled_later(state, step, end):
            return Disabled()
        return end if isinstance(end, Disabled) else found

    def _attempt(self, state: State, step: Step, code: Instrumentation) -> tuple[Exception | None, Exception | None]:
        """The first thing that is wrong with a step, and what it ends in."""
        self.model.load(state)
        self.model._sent.clear()
        end: Exception | None = None
        with Passed() as passed, code.applied():
            try:
                self._execute(self._rules[step.rule], step)
            except Disabled as obstacle:  # as most are: with its frames, each would be left to the garbage collector
                end = obstacle if self._keeps_frames else obstacle.with_traceback(None)
            except Exception as obstacle:
                end = obstacle
            return passed.fault or (Beyond() if passed.is_beyond else end), end

    def _is_disabled_later(self, state: State, step: Step, failed: AssertionError) -> bool:
        """Whether a condition disables a step behind assertions that fail."""
        found: Exception | None = failed
        without: list[FunctionType] = []
        while isinstance(found, AssertionError):
            function = function_that_failed(found, type(self.model))
            if function is None or function in without:
                return False
            without.append(function)
            _, found = self._attempt(state, step, self._code.without_assertions(without))
        return isinstance(found, Disabled)

    def evaluate(self, predicate: Callable[[Any], Any], state: State) -> Any:
        """The value of a predicate over the model in ``state``; raises ``ModelFault`` where it cannot be told."""
        self.model.load(state)
        code = self._code
        if isinstance(predicate, FunctionType) and not is_tool(predicate.__code__.co_filename):
            code = instrumentation(type(self.model), predicate)
        try:
            with code.applied():
                return predicate(self.model)
        except Exception as problem:
            raise fault_of(problem) from None

    def _arriving(self, rule: Rule, state: State) -> Iterator[tuple[tuple[Argument, Argument], list[Argument]]]:
        """For each link that holds something: its ends, and the messages that may arrive next."""
        assert rule.network is not None
        links = self.model.networks[rule.network]
        values = state[list(self.model.variables).index(rule.network)]
        target_name, source_name, message_name = rule.message_names
        nodes = links.type.keys
        for t, target in enumerate(nodes):
            if rule.receivers is not None and target not in rule.receivers:
                continue
            for s, source in enumerate(nodes):
                if queue := values[s][t]:
                    arriving = queue[:1] if links.order is Order.FIFO else sorted(set(queue), key=links.carries.pack)
                    ends = (Argument(target_name, links.node, target), Argument(source_name, links.node, source))
                    yield ends, [Argument(message_name, links.carries, message) for message in arriving]

    def _execute(self, rule: Rule, step: Step) -> None:
        model = self.model
        arguments = [argument.value for argument in step.arguments]
        if rule.network is not None:
            target, source, message = arguments[:3]
            links = model.networks[rule.network]
            view = getattr(model, rule.network).queue(source, target)
            if not view or message not in view.plain:
                raise Disabled
            if rule.action is Action.METHOD:
                if not model.is_up(target) or (rule.receivers is not None and target not in rule.receivers):
                    raise Disabled
                if not links.forgets_nothing:
                    _take(view, links, message)
            else:
                self._disturb(rule, view, links, message)
                return
        elif rule.acts and rule.actor is not None and not model.is_up(arguments[rule.actor]):
            raise Disabled
        if rule.acts and rule.actor is not None and _stands_still(model, arguments[rule.actor], rule.may_hang):
            raise Disabled
        assert rule.function is not None
        lifted = [lift(argument.type, argument.value) for argument in step.arguments]
        if rule.counter is None:
            rule.function(model, *lifted)
            return
        left = getattr(model, rule.counter)
        if left == 0:
            raise Disabled
        rule.function(model, *lifted)
        setattr(model, rule.counter, min(getattr(model, rule.counter), left - 1))

    def _disturb(self, rule: Rule, view: Any, links: Any, message: Plain) -> None:
        """A link loses or doubles a message by itself."""
        most, left = (links.losses, "losses") if rule.action is Action.LOSE else (links.duplicates, "duplicates")
        if most > 0:
            name = f"{rule.network}_{left}_left"
            remaining = getattr(self.model, name)
            if remaining == 0:
                raise Disabled
            setattr(self.model, name, remaining - 1)
        if rule.action is Action.LOSE:
            _take(view, links, message)
            return
        if len(view) >= links.capacity:
            raise links.link.overflow(len(view) + 1) if links.is_open else Disabled
        if links.order is Order.FIFO:
            view.place().write((message, *view.plain))
        else:
            view.place().write(view.type.canonical((*view.plain, message)))


def _stands_still(model: Any, node: Plain, may_hang: bool) -> bool:
    """Whether a node takes no step though it is up: ``is_paused`` and ``is_hung`` where the model says who does."""
    if hasattr(type(model), "is_paused") and model.is_paused(node):
        return True
    return may_hang and hasattr(type(model), "is_hung") and bool(model.is_hung(node))


def _take(view: Any, links: Any, message: Plain) -> None:
    k = view.plain.index(message)
    if links.order is Order.FIFO and k != 0:
        raise Disabled
    view.place().write(view.plain[:k] + view.plain[k + 1 :])


def fault_of(problem: Exception) -> ModelFault:
    """The fault of the model that an exception out of its own code amounts to, with the author's line.

    A ``ModelMistake`` is raised anew: it is no finding about a run.
    """
    if isinstance(problem, ModelMistake):
        raise problem
    if isinstance(problem, ModelFault) and problem.position is not None:
        return problem
    place = place_in(problem)
    if isinstance(problem, ModelFault):
        return problem.at(place)
    if isinstance(problem, AssertionError):
        words = str(problem).partition("\n")[0]  # pytest adds lines of its own
        return ModelFault(f"an assertion fails: {words}" if words else "an assertion fails", place)
    words = {
        ZeroDivisionError: "division by zero",
        RecursionError: "endless recursion",
    }.get(type(problem), f"{type(problem).__name__}: {problem}")
    return ModelFault(words, place)
