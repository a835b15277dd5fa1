"""An interpreter for whole searches, which skips steps that are known to be disabled.

A step that is disabled stays so in every state that agrees on what it has read, and with all arguments that agree on
those that it has read. So the instances of a rule form a tree, which is split by a parameter when a step reads it, and
each group in that tree remembers which of its parts were not disabled.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import product
from operator import itemgetter
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Disabled, ModelMistake
from conclave.language.classes.model_state import sent_messages
from conclave.language.data.counters import counter_minima, counter_types, dead_indices, normal_form
from conclave.language.data.read_tracking import Location, TrackedVariables, tracked, untracked
from conclave.language.data.types import Plain
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Argument, Step
from conclave.semantics.interpreter.instrumented import Instrumentation
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.marks import Marks, TooMuchWork

MAX_ATTEMPTS = 300_000
"""Limit on the steps that are executed or returned, in all states together."""

_MAX_FOOTPRINTS = 16

Footprint = frozenset[Location]


class Effect(NamedTuple):
    """What a step does. It has no successor if it is disabled, beyond a bound, or a model error."""

    obstacle: type[Exception] | None
    reads: Footprint
    marks: tuple[int, ...]
    successor: State | None = None
    sends: int = 0
    advances: int = 0
    """See ``Instance.advances``."""


class _Codes(dict[Location, int]):
    """For the current state, a number for the value at each location. Equal values have equal numbers."""

    def __init__(self, values: dict[str, Any], numbers: dict[Any, int]) -> None:
        self._values = values
        self._numbers = numbers

    def __missing__(self, location: Location) -> int:
        value: Any = self._values
        for key in location:
            value = value[key]
        self[location] = self._numbers.setdefault(value, len(self._numbers))
        return self[location]


class _Memo[T]:
    """Results, each of which is valid in the states that agree on its footprint."""

    def __init__(self) -> None:
        self._tables: dict[Footprint, tuple[Callable[[_Codes], Any], dict[Any, T]]] = {}

    def recall(self, codes: _Codes) -> Iterator[tuple[Footprint, T]]:
        for footprint, (key, table) in self._tables.items():
            result = table.get(key(codes))
            if result is not None:
                yield footprint, result

    def remember(self, codes: _Codes, footprint: Footprint, result: T) -> None:
        if footprint not in self._tables:
            if len(self._tables) == _MAX_FOOTPRINTS:
                del self._tables[next(iter(self._tables))]
            self._tables[footprint] = (itemgetter(*footprint) if footprint else lambda _: ()), {}
        key, table = self._tables[footprint]
        table[key(codes)] = result


@dataclass(eq=False)
class _Group:
    """The instances of a rule with the values in ``chosen``: an index for each parameter, or None if it is free."""

    rule: Rule
    head: tuple[Argument, ...]
    """The receiver, the sender and the message, if the rule has them."""
    chosen: tuple[int | None, ...]
    parts: dict[int, list[_Group]] = field(default_factory=dict)
    survivors: _Memo[list[_Group]] = field(default_factory=_Memo)


class PruningInterpreter(Interpreter):
    """Use it while ``marks.code`` is applied: ``enter`` a state, then ask about it. It may raise ``TooMuchWork``.

    Timeouts are like other rules here: they wait for nothing.

    counter_users: the rules that have read or written a variable with counters, and None if a predicate has.
    """

    def __init__(self, model: Model, marks: Marks) -> None:
        super().__init__(model)
        self._skips_effects = False  # a shortened method would have no marks
        self._code = Instrumentation({})  # swapping the code for each step would be slow
        self.timing = None
        self._marks = marks
        self.counter_users: set[str | None] = set()

        self._arguments = {
            rule.name: [[Argument(p.name, p.type, value) for value in p.values()] for p in rule.parameters]
            for rule in model.rules
        }
        self._ranks = {
            name: [{argument.value: k for k, argument in enumerate(column)} for column in columns]
            for name, columns in self._arguments.items()
        }
        self._parameter_marks = {rule.name: marks.of_parameters(rule) for rule in model.rules}
        self._kinds = counter_types(model)
        self._roots: dict[tuple[Any, ...], _Group] = {}
        self._predicates: dict[Any, _Memo[tuple[bool | None]]] = {}
        self._numbers: dict[Any, int] = {}
        self._reads: set[Location] = set()
        self._accessed: set[str] = set()
        self._with_counters = {variable.name for variable in model.counting}
        self._attempts = 0
        self._has_repeated = False

    def enter(self, state: State) -> None:
        model = self.model
        model.load(state)
        self._marks.reset()
        self.dead = {(var.name, k) for var in model.counting for k in dead_indices(model, var)}
        """The locations of the counters that this state omits."""

        self._state = state
        self._codes = _Codes(dict(zip(model.variables, state, strict=True)), self._numbers)
        self._tracked: dict[str, Any] = {}

    def _load(self, state: State) -> None:
        if not self._tracked:  # in many states, all answers are remembered
            pairs = zip(self.model.variables.items(), self._state, strict=True)
            self._tracked = {name: tracked(typ, value, (name,), self._reads) for (name, typ), value in pairs}

        variables = TrackedVariables(self._tracked)
        variables.types = self.model.variables
        variables.reads = self._reads
        variables.accessed = self._accessed
        vars(self.model)["_state"] = variables

    def live_steps(self, rule: Rule) -> list[tuple[Step, Effect]]:
        """Return the steps of a rule that no guard disables, in the order of ``steps``. Urgency is ignored."""
        links: list[tuple[tuple[Argument, ...], list[tuple[Argument, ...]]]] = [((), [()])]
        if rule.network is not None:
            deliverable = self._deliverable(rule, self._state)
            links = [(ends, [(message,) for message in messages]) for ends, messages in deliverable]
        if rule.network in self._with_counters:  # the message is an argument
            self.counter_users.add(rule.name)

        steps = []
        for ends, messages in links:
            found: list[tuple[tuple[int, ...], Step, Effect]] = []
            for message in messages:
                head = (*ends, *message)
                key = (rule.name, *(argument.value for argument in head))
                if key not in self._roots:
                    self._roots[key] = _Group(rule, head, (None,) * len(rule.parameters))
                self._expand(self._roots[key], None, found)
            found.sort(key=lambda entry: entry[0])
            steps += [(step, effect) for _, step, effect in found]
        return steps

    def live_among(self, rule: Rule, choices: Iterable[Sequence[Plain]]) -> list[tuple[Step, Effect]]:
        """Like ``live_steps``, for a rule without a message that is disabled with all other arguments."""
        found: list[tuple[tuple[int, ...], Step, Effect]] = []
        for values in choices:
            key = (rule.name, *values)
            if key not in self._roots:
                chosen = (ranks[value] for ranks, value in zip(self._ranks[rule.name], values, strict=True))
                self._roots[key] = _Group(rule, (), tuple(chosen))
            self._expand(self._roots[key], None, found)
        return [(step, effect) for _, step, effect in sorted(found, key=itemgetter(0))]

    def _expand(self, group: _Group, first: Effect | None, found: list[Any]) -> Footprint | None:
        """Add the live steps of a group to ``found``. If there are none, return what that depends on.

        ``first`` is the effect of the group's first instance, if it is known.
        """
        known = None
        for entry in group.survivors.recall(self._codes):
            if not entry[1]:
                return entry[0]
            if known is None or len(entry[1]) < len(known[1]):
                known = entry
        if known is not None:
            reads, parts = known
            first = None
        else:
            first = first or self._effect(self._step(group, [k or 0 for k in group.chosen]))
            free = self._first_free_read(group, first)
            if free is None:
                return self._expand_alike(group, first, found)
            reads = frozenset()
            parts = self._split(group, free)

        reasons = [self._expand(part, first if k == 0 else None, found) for k, part in enumerate(parts)]
        if not any(reason is not None for reason in reasons):
            return None
        counts = Counter(reason for reason in reasons if reason is not None)

        # Most parts often fail at an early guard, whose small footprint recurs in more states than that of all parts.
        all_reads = reads.union(*counts)
        for footprint in {reads | max(counts, key=counts.__getitem__), all_reads}:
            pairs = zip(parts, reasons, strict=True)
            survivors = [part for part, reason in pairs if reason is None or not reason <= footprint]
            group.survivors.remember(self._codes, footprint, survivors)
        return None if None in reasons else all_reads

    def _expand_alike(self, group: _Group, effect: Effect, found: list[Any]) -> Footprint | None:
        """Like ``_expand``, for a group whose instances all have one effect."""
        if effect.obstacle is Disabled:
            group.survivors.remember(self._codes, effect.reads, [])
            return effect.reads

        choices = zip(group.chosen, self._arguments[group.rule.name], strict=True)
        for chosen in product(*(range(len(values)) if k is None else (k,) for k, values in choices)):
            self._count_attempt()
            found.append((chosen, self._step(group, chosen), effect))
        return None

    def _step(self, group: _Group, chosen: Any) -> Step:
        arguments = (values[k] for k, values in zip(chosen, self._arguments[group.rule.name], strict=True))
        return Step(group.rule.name, (*group.head, *arguments))

    def _first_free_read(self, group: _Group, effect: Effect) -> int | None:
        """Return the index of the first parameter that a step has read although its group leaves it free."""
        rule = group.rule
        read = []
        for k, mark in enumerate(self._parameter_marks[rule.name]):
            if group.chosen[k] is not None:
                continue
            if mark is None or len(group.head) + k == rule.actor:  # the interpreter asks whether the actor is up
                return k
            if mark in effect.marks:
                read.append((effect.marks.index(mark), k))
        return min(read)[1] if read else None

    def _split(self, group: _Group, free: int) -> list[_Group]:
        if free not in group.parts:
            count = len(self._arguments[group.rule.name][free])
            choices = ((*group.chosen[:free], k, *group.chosen[free + 1 :]) for k in range(count))
            group.parts[free] = [_Group(group.rule, group.head, chosen) for chosen in choices]
        return group.parts[free]

    def _count_attempt(self) -> None:
        check_deadlines()
        self._attempts += 1
        if self._attempts > MAX_ATTEMPTS:
            raise TooMuchWork

    def _effect(self, step: Step) -> Effect:
        self._count_attempt()
        self._marks.reset()
        self._reads.clear()
        self._accessed.clear()
        model = self.model
        obstacle = self.obstacle(self._state, step)
        if isinstance(obstacle, ModelMistake):
            raise obstacle
        self._note_counter_use(step.rule)
        if obstacle is not None:
            # After a failed assertion, the step has run again in code without marks, which may read all arguments.
            unseen = [mark for mark in self._parameter_marks[step.rule] if mark is not None and self._has_repeated]
            reads = frozenset(self._reads)
            self._has_repeated = False
            return Effect(type(obstacle), reads, (*self._marks.passed, *unseen))

        after = zip(self._state, self._tracked.values(), dict.values(vars(model)["_state"]), strict=True)
        raw = tuple(old if value is unchanged else untracked(value) for old, unchanged, value in after)

        model.load(raw)
        minima = counter_minima(model) if self._kinds else {}
        advances = sum(1 << k for k, kind in enumerate(self._kinds) if minima.get(kind))
        successor = normal_form(model)
        return Effect(None, frozenset(), tuple(self._marks.passed), successor, len(sent_messages(model)), advances)

    def _is_disabled_later(self, state: State, step: Step, failed: AssertionError) -> bool:
        self._has_repeated = True
        return super()._is_disabled_later(state, step, failed)

    def _note_counter_use(self, user: str | None) -> None:
        if not self._accessed.isdisjoint(self._with_counters):
            self.counter_users.add(user)

    def holds(self, predicate: Callable[[Any], Any], passed: set[int]) -> bool | None:
        """Return the value of a predicate, or None if it is a model error. Its marks are added to ``passed``."""
        memo = self._predicates.setdefault(predicate, _Memo())
        for _, (known,) in memo.recall(self._codes):
            return known

        check_deadlines()
        self._marks.reset()
        self._reads.clear()
        self._accessed.clear()
        self._load(self._state)
        try:
            value: bool | None = bool(predicate(self.model))
        except ModelMistake:
            raise
        except Exception:
            value = None

        passed.update(self._marks.passed)
        self._note_counter_use(None)
        memo.remember(self._codes, frozenset(self._reads), (value,))
        return value
