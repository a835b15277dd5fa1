"""Whether a timer runs, and how long, as expressions over the state before or after a step.

A guard may stand anywhere in a timeout or its helpers. So the whole method is executed in a context of its own, of
which only the condition is kept. Most steps leave most timers alone, and reuse the condition of the state before.
After any other step, the method is executed as far as the guards of that first execution went.
"""

from collections.abc import Callable
from contextlib import suppress
from fractions import Fraction
from math import inf
from typing import Any, NamedTuple

from conclave.base.errors import Disabled
from conclave.base.exact import as_fraction
from conclave.language.steps import Argument
from conclave.language.timeouts.clock import NO_DURATION, UNSTRETCHED, RuleTimer, Stretch
from conclave.language.timeouts.parameters import start_window
from conclave.language.timeouts.timing import Timing
from conclave.semantics.compiler.access_log import StepLog
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.environment import is_up
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.execute import execute_function
from conclave.semantics.compiler.iteration import to_list
from conclave.semantics.compiler.kinds import is_none, is_sequence
from conclave.semantics.compiler.loop_limits import while_sizes_in
from conclave.semantics.compiler.symbolic_values import Opaque, SelfReference, Static, Value
from conclave.semantics.compiler.typed_values import as_rule_value, constant, integer
from conclave.semantics.frontend.core import Block
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.transitions.execution_log import Reached
from conclave.semantics.transitions.expr import Expr, Terms, cells_in

_Question = Callable[[RuleTimer, Context], Expr]


class _Answer(NamedTuple):
    """An expression over the state before a step, the cells in it, and the constants on which it relies."""

    value: Expr
    cells: frozenset[int]
    used: set[int]


def passes_guards(context: Context) -> Expr:
    """Return the condition that no guard disables an unfinished step. Python stops at an error before a guard."""
    terms = context.terms
    errors = (check for check in context.result.checks if not check.is_assertion)
    before_a_guard = (check for check in errors if terms.and_(check.guard, context.result.enabled) is not check.guard)
    failures = (terms.and_(check.path, check.guard, terms.not_(check.holds)) for check in before_a_guard)
    return terms.or_(context.result.enabled, *failures)


def _guarding_statements(body: Block, context: Context) -> int | None:
    """Return after how many statements of an executed body no guard disables the step; None if it takes all."""
    entries = (entry for entry in context.result.log if isinstance(entry, Reached))
    unguarded = {entry.node for entry in entries if entry.enabled is context.result.enabled}
    return next((k for k, statement in enumerate(body) if statement in unguarded), None)


class TimerConditions:
    """Each method adds the constants on which its result relies to those of ``step``."""

    def __init__(self, clock: Timing, evaluator: Callable[[Context], Evaluator]) -> None:
        self._clock = clock
        self._evaluator = evaluator
        self._answers: dict[tuple[_Question, RuleTimer], _Answer] = {}
        self._guarding: dict[tuple[RuleTimer, tuple[Argument, ...]], int | None] = {}
        """The statements that decide whether a timer runs. Each count relies on the same constants as its answer."""
        self.duration_logs: dict[RuleTimer, StepLog] = {}

    def runs_before(self, timer: RuleTimer, step: Context) -> Expr:
        return self._before(self._runs, timer, step).value

    def runs_after(self, timer: RuleTimer, step: Context) -> Expr:
        return self._after(self._runs, timer, step)

    def fresh_code_before(self, timer: RuleTimer, step: Context) -> Expr:
        return self._before(self._fresh_code, timer, step).value

    def fresh_code_after(self, timer: RuleTimer, step: Context) -> Expr:
        return self._after(self._fresh_code, timer, step)

    def _before(self, question: _Question, timer: RuleTimer, step: Context) -> _Answer:
        answer = self._answers.get((question, timer))
        if answer is None or not answer.used <= step.cells.constants.keys():
            state = Context(step.cells, writable=False)
            value = question(timer, state)
            answer = self._answers[question, timer] = _Answer(value, cells_in([value]), state.usage.assumed)
        step.usage.assumed |= answer.used
        return answer

    def _after(self, question: _Question, timer: RuleTimer, step: Context) -> Expr:
        # If the step changes a constant that the answer uses, the compiler drops it, and asks again.
        answer = self._before(question, timer, step)
        return answer.value if answer.cells.isdisjoint(step.changes) else question(timer, step)

    def _beside(self, state: Context, writable: bool) -> Evaluator:
        """Return an evaluator that starts from a state, and leaves it unchanged."""
        context = Context(state.cells, writable, defer_range_checks=True)
        context.changes = dict(state.changes)
        context.usage.assumed = state.usage.assumed
        return self._evaluator(context)

    def _runs(self, timer: RuleTimer, state: Context) -> Expr:
        terms = state.terms
        rule = timer.timeout.rule
        conditions = []
        for arguments in timer.draws:
            evaluator = self._beside(state, writable=True)
            values = [constant(terms, argument.type, argument.value) for argument in arguments]
            evaluator.loop_limits.while_sizes = while_sizes_in(evaluator.model, rule)
            statements = self._guarding[timer, arguments] if state.changes else None
            with suppress(Disabled):
                if rule.actor is not None:
                    evaluator.context.guard(is_up(evaluator, values[rule.actor]))
                passed = [as_rule_value(terms, value) for value in values]
                execute_function(evaluator, rule.function, [SelfReference(), *passed], {}, rule.position, statements)
                if statements is None and start_window(evaluator.model):
                    from conclave.semantics.compiler.late_starts import check_late_starts

                    check_late_starts(evaluator, rule, passed)
            if not state.changes:
                self._guarding[timer, arguments] = _guarding_statements(lower(rule.function).body, evaluator.context)
            conditions.append(passes_guards(evaluator.context))
        return terms.or_(*conditions)

    def _fresh_code(self, timer: RuleTimer, state: Context) -> Expr:
        terms = state.terms
        timeout = timer.timeout
        function = timeout.function
        assert function is not None
        node = lower(function)
        evaluator = self._beside(state, writable=False)
        length, unit = as_fraction(self._clock.resolution).as_integer_ratio()

        def whole(end: Any) -> Value:
            """Count a time in so many parts of its unit that a tick is whole. An invalid time gets negative."""
            if is_none(end):
                return integer(terms.int(-1))
            if isinstance(end, Static | Opaque) and isinstance(end.value, float | Fraction):
                parts = as_fraction(end.value) * unit if 0 <= end.value < inf else -1
                return integer(terms.int(-1 if parts % 1 or parts > timeout.most * length else int(parts)))
            return integer(terms.mul(evaluator.number(end, node), terms.int(unit)))

        def encode(duration: Any) -> Value:
            ends = to_list(evaluator, duration, node).items if is_sequence(duration) else (duration, duration)
            if len(ends) != 2:
                raise node.refuse("this is no duration", "return a number, or the shortest and the longest")
            shortest, longest = (evaluator.number(evaluator.map_cases(end, whole, node), node) for end in ends)

            tick = terms.int(length)
            grain = terms.int(length * timer.stretch.grain)
            is_valid = terms.and_(
                terms.le(terms.int(0), shortest),
                terms.le(shortest, longest),
                terms.le(longest, terms.int(timeout.most * length)),
                *(terms.eq(terms.mod(end, grain), terms.int(0)) for end in (shortest, longest)),
            )
            ticks = [terms.narrow(terms.floordiv(end, tick), 0, timeout.most) for end in (shortest, longest)]
            if timer.stretch != UNSTRETCHED:
                shortest, longest = stretched(terms, timer.stretch, *ticks)
                is_valid = terms.and_(is_valid, terms.le(longest, terms.int(timeout.most)))
                ticks = [terms.narrow(end, 0, timeout.most) for end in (shortest, longest)]
            code = terms.concat([(terms.int(1), 1), *((end, timeout.bits) for end in ticks)])
            return integer(terms.ite(is_valid, code, terms.int(NO_DURATION)))

        def compute() -> Any:
            keys = [as_rule_value(terms, constant(terms, key.type, key.value)) for key in timer.arguments]
            result = execute_function(evaluator, function, [SelfReference(), *keys], {}, timeout.rule.position)
            return evaluator.snapshot(result, node)

        if self._clock.is_open:
            from conclave.semantics.compiler.open_durations import open_code

            code = open_code(evaluator, timeout, compute, node)
        else:
            code = evaluator.number(evaluator.map_cases(compute(), encode, node), node)
        if not state.changes:
            self.duration_logs[timer] = StepLog(
                timeout.rule, timer.process, evaluator.context.usage.accesses, [code], {}
            )
        return terms.ite(evaluator.context.error(), terms.int(NO_DURATION), code)


def is_wider(terms: Terms, stretch: Stretch, shortest: Expr, longest: Expr, ticks: Expr) -> Expr:
    """Return ``Stretch.is_wider`` as an expression."""
    if not stretch.margin:
        return terms.lt(ticks, terms.sub(longest, shortest))
    least, most = map(terms.int, (stretch.least / stretch.most).as_integer_ratio())
    margin = terms.int(stretch.margin)
    earliest = terms.add(shortest, terms.add(margin, ticks))
    latest = terms.sub(longest, margin)
    return terms.lt(terms.mul(earliest, most), terms.mul(latest, least))


def stretched(terms: Terms, stretch: Stretch, shortest: Expr, longest: Expr) -> tuple[Expr, Expr]:
    """Return ``Stretch.of`` as expressions."""

    def scaled(ticks: Expr, factor: Fraction, rounding: int) -> Expr:
        product = terms.mul(ticks, terms.int(factor.numerator))
        return terms.floordiv(terms.add(product, terms.int(rounding)), terms.int(factor.denominator))

    slack = terms.int(stretch.slack)
    earliest = terms.sub(scaled(shortest, stretch.least, 0), slack)
    latest = terms.add(scaled(longest, stretch.most, stretch.most.denominator - 1), slack)
    return terms.ite(terms.lt(earliest, terms.int(0)), terms.int(0), earliest), latest
