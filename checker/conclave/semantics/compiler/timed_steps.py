"""Adds the timing of ``@timeout`` to compiled steps.

``semantics/interpreter/timed_steps.py`` is the reference, and defines the terms. Whether a timeout may expire depends
on all other steps, so rules are first compiled without timing. ``TimedSteps`` derives from their guards the condition
that the model has *halted*. It then adds that to the guards of the timeouts, and the updates of the nodes that are
*due* to every step.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from conclave.language.classes.bound_rules import Expiry
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.model import Model, Rule
from conclave.language.steps import Argument
from conclave.language.timeouts.expansion import DUE
from conclave.semantics.compiler.context import Cells
from conclave.semantics.interpreter.timed_steps import taker_index
from conclave.semantics.transitions.expr import Expr, Sort, Terms
from conclave.semantics.transitions.system import Instance


class UntimedCutOff(NamedTuple):
    """A step, and the condition under which a bound cuts it off."""

    rule: int
    arguments: tuple[Argument, ...]
    condition: Expr


def sending(terms: Terms, model: Model, step: Instance) -> Expr:
    """Return the condition that a step sends a message for which timeouts wait."""
    awaited = [sent for sent in step.sent if not model.networks[sent.network].is_monotonic]
    return terms.or_(*(terms.and_(sent.guard, sent.arrives) for sent in awaited))


def differ(terms: Terms, old: Expr, new: Expr) -> Expr:
    """Return the condition that two values of a cell differ."""
    if old.kind is not Sort.FIFO:
        return terms.not_(terms.eq(old, new))

    length = terms.length(old)
    differences = [differ(terms, length, terms.length(new))]
    for k in map(terms.int, range(terms.max_length(old))):
        differences.append(terms.and_(terms.lt(k, length), differ(terms, terms.item(old, k), terms.item(new, k))))
    return terms.or_(*differences)


class TimedSteps:
    """The timing of one model. It is built from all ``instances`` as their methods define them."""

    def __init__(
        self, model: Model, cells: Cells, instances: Sequence[Instance], cut_off: Sequence[UntimedCutOff]
    ) -> None:
        self._model = model
        self._cells = cells
        self._terms = cells.terms
        self._due = [cell.number for cell in cells.cells if cell.variable == DUE]

        rules = model.rules
        self._running: list[tuple[Rule, int | None, Expr]] = []
        """For each timeout, its node and a condition under which it runs."""
        progress = []
        for step in instances:
            rule = rules[step.rule]
            if rule.delays_timeouts:
                progress.append(self._is_due(step, self._has_effect(step)))
            elif rule.expiry is Expiry.ON_TIME:
                self._note_running(rule, step.arguments, self._is_due(step, self._terms.true))
        for index, arguments, condition in cut_off:
            if rules[index].delays_timeouts:
                progress.append(condition)
            elif rules[index].expiry is Expiry.ON_TIME:
                self._note_running(rules[index], arguments, condition)
        self._has_halted = self._terms.not_(self._terms.or_(*progress))

    def _is_due(self, step: Instance, has_effect: Expr) -> Expr:
        """Return the condition that a step is enabled and has an effect, or is a model error.

        A link whose length the ``Terms`` leave unbounded is never full.
        """
        terms = self._terms
        checks = [check for check in step.checks if not self._is_unbounded(check.capacity_of)]
        if has_effect is terms.true:  # the guard then covers the errors that come after it
            checks = [check for check in checks if check.guard is not step.guard]
        failures = (terms.and_(check.path, check.guard, terms.not_(check.holds)) for check in checks)
        return terms.or_(*failures, terms.and_(step.guard, has_effect))

    def _is_unbounded(self, queue: Expr | None) -> bool:
        return queue is not None and self._terms.max_length(queue) > self._terms.shape(queue)[1]

    def _note_running(self, rule: Rule, arguments: Sequence[Argument], condition: Expr) -> None:
        self._running.append((rule, taker_index(self._model, rule, arguments), condition))

    def is_running(self, is_meant: Callable[[Rule], bool]) -> Expr:
        """Return the condition that one of the timeouts that are meant runs."""
        return self._terms.or_(*(condition for rule, _, condition in self._running if is_meant(rule)))

    def allows(self, index: int, arguments: Sequence[Argument]) -> Expr:
        """Return the condition that timing adds to a step of the rule with this index."""
        rule = self._model.rules[index]
        if rule.expiry is Expiry.ON_TIME:
            return self._has_halted
        if rule.expiry is not Expiry.TOGETHER:
            return self._terms.true
        taker = taker_index(self._model, rule, arguments)
        return self._terms.false if taker is None else self._read(self._due[taker])

    def instance(self, step: Instance) -> Instance:
        terms = self._terms
        is_allowed = self.allows(step.rule, step.arguments)
        due = self._due_after(step)
        waits = self._model.rules[step.rule].expiry in (Expiry.ON_TIME, Expiry.TOGETHER)
        return replace(
            step,
            guard=terms.and_(step.guard, is_allowed),
            error=terms.and_(step.error, is_allowed),
            checks=tuple(replace(check, guard=terms.and_(check.guard, is_allowed)) for check in step.checks),
            updates={**step.updates, **due},
            raw_updates=None if step.raw_updates is None else {**step.raw_updates, **due},
            untimed=step if waits else None,
        )

    def _due_after(self, step: Instance) -> dict[int, Expr]:
        rule = self._model.rules[step.rule]
        if rule.expiry is Expiry.TOGETHER:
            due = {}
        elif rule.expiry is Expiry.ON_TIME:
            due = dict(self._due_at_halt)
        else:
            return dict.fromkeys(self._due, self._terms.false)

        taker = taker_index(self._model, rule, step.arguments)
        if taker is not None:
            due[self._due[taker]] = self._terms.false
        return due

    @cached_property
    def _due_at_halt(self) -> dict[int, Expr]:
        return {
            cell: self._terms.or_(*(condition for _, node, condition in self._running if node == k))
            for k, cell in enumerate(self._due)
        }

    def _has_effect(self, step: Instance) -> Expr:
        terms = self._terms
        networks = {*self._model.networks, *last_sent_variables(self._model)}
        if self._model.rules[step.rule].network is not None:
            return terms.true

        effects = [sending(terms, self._model, step)]
        for cell, value in step.updates.items():
            if self._cells.cells[cell].variable not in networks:
                effects.append(differ(terms, self._read(cell), value))
        return terms.or_(*effects)

    def _read(self, cell: int) -> Expr:
        return self._cells.read(cell, set())
