"""That an encoding has all runs of its model: as obligations for Z3, and tried on random runs of the model's Python.

Each variable of the encoding, inputs included, is a function of a state of the model. With these functions put in, a
step of the encoding must be the step of the model, as long as no link overflows.
"""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

import z3

from conclave.base.deadline import keep_going
from conclave.bdd.encoding import Encoding, Step
from conclave.bdd.proof import Diagram
from conclave.bdd.variables import Role, Variable
from conclave.compiler.expr import Expr, cells_in
from conclave.language.model import Action
from conclave.language.rules import RuleKind
from conclave.runs.interpreter import Interpreter
from conclave.smt import numbers, queue_slots
from conclave.smt.numbers import Number, Term
from conclave.smt.queue_slots import Queue
from conclave.smt.script import Obligation
from conclave.smt.smtlib import sort_of, text_of
from conclave.smt.state_conditions import equals
from conclave.smt.translate import Translator
from conclave.smt.variables import state_vector

RANDOM_STEPS, LONGEST_RUN = 120, 60
"""Steps of all random runs together, and of one."""
SIMULATES = "the encoding has"
"""How the names of these obligations begin."""


class Simulation(dict[int, Any]):
    """By number of a variable, what it is in a state of the model; and the obligations that compare the two.

    Make it after all conditions have been translated: it compares those, too.
    """

    def __init__(self, encoding: Encoding) -> None:
        self._encoding, self._state = encoding, state_vector(encoding.system, " in the model")
        self._model, self._encoded = Translator(self._state.values), Translator(self)
        self._message = {cell: z3.BitVec(f"any message {cell}", self._bits(cell)) for cell in encoding.alphabets}
        self._definitions: list[str] = []
        self._functions: dict[str, Any] = {}
        self._typed: dict[int, str] = {}
        by_instance: dict[int, list[Step]] = defaultdict(list)
        for step in (*encoding.steps, *encoding.horizon):
            by_instance[id(step.instance)].append(step)
        self.questions = [self._of_start(), *map(self._of_instance, by_instance.values()), *self._of_conditions()]

    def preamble(self) -> list[str]:
        """The declarations and definitions that the questions need."""
        constants = [*self._state.terms, *self._message.values()]
        return [*(f"(declare-const {one.sexpr()} {sort_of(one)})" for one in constants), *self._definitions]

    # What variables mean.

    def __missing__(self, number: int) -> Any:
        self[number] = self._meaning(self._encoding.variables[number])
        return self[number]

    def _meaning(self, one: Variable) -> Any:
        held = self._state.values[one.cell]
        match one.role:
            case Role.SCALAR:
                return held
            case Role.USED:
                return held.used[one.index]
            case Role.ITEM:
                return queue_slots.item(held, numbers.constant(one.index))
            case Role.HAS:
                return self._holds(held, z3.BitVecVal(one.index, self._bits(one.cell)))
        assert one.about is not None
        if one.role is Role.PEEK:
            queue, index = self._model.values(one.about.args)
            is_there = z3.And(
                numbers.at_most(numbers.constant(0), index), numbers.less(index, queue_slots.length(queue))
            )
            seen = (queue_slots.item(queue, k) for k in (index, numbers.constant(0)))
            return numbers.choose(is_there, next(seen), next(seen), one.expr.low, one.expr.high)
        queue = self._model.value(one.about)
        if one.role is Role.STAYS:
            return self._holds(queue_slots.pop(queue), queue.items[0] if queue.items else z3.BitVecVal(0, 1))
        return queue_slots.length(queue) if one.role is Role.LENGTH else queue_slots.at_least(queue, one.index)

    def _slots(self, queue: Queue, messages: list[int]) -> Iterator[tuple[str, str]]:
        """For each slot, as text: that it is used, and that it holds one of some messages."""
        for k, used in enumerate(queue.used):
            item = queue.items[k].sexpr() if queue.bits else ""
            cases = (f"(= {item} (_ bv{m} {queue.bits}))" if item else "true" for m in messages)
            yield used.sexpr(), f"(or false {' '.join(cases)})"

    def _is_typed(self, cell: int) -> str:
        """That a cell holds a value of its type; a link that is a set, messages of its alphabet."""
        if cell not in self._typed:
            held, parts = self._state.values[cell], []
            if isinstance(held, Queue):
                ahead = "true"
                free, known = self._slots(held, [0]), self._slots(held, self._encoding.alphabets.get(cell, []))
                for (used, is_zero), (_, is_known) in zip(free, known, strict=True):
                    is_known = is_known if cell in self._encoding.alphabets else "true"
                    parts.append(f"(ite {used} (and {ahead} {is_known}) {is_zero})")
                    ahead = used
            elif isinstance(held, Number) and held.term is not None:
                parts.append(z3.ULE(held.term, held.high - held.low).sexpr())
            self._typed[cell] = f"typed{cell}"
            self._definitions.append(f"(define-fun typed{cell} () Bool (and true {' '.join(parts)}))")
        return self._typed[cell]

    def _bits(self, cell: int) -> int:
        return max(1, int(self._state.values[cell].bits))

    # Obligations.

    def _obligation(self, name: str, cells: frozenset[int], claim: Term) -> Obligation:
        keep_going()
        typed = [self._is_typed(cell) for cell in sorted(cells) if cell in self._state.values]
        return Obligation(f"{SIMULATES} {name}", (*typed, f"(not {text_of(claim)})"))

    def _of_start(self) -> Obligation:
        start, truth = self._encoding.system.start, self._model.truth
        held, given = self._state.values, [z3.Or(truth(start.value), truth(start.fault))] if start else []
        for ways in self._encoding.starts:
            given.append(z3.Or(False, *(z3.And(True, *(equals(held[c], v) for c, v in way.items())) for way in ways)))
        known = [z3.Bool(self._is_typed(cell)) for cell in self._state.values]
        claim = z3.Implies(
            z3.And(True, *given), z3.And([True, *known, *self._encoded.values(self._encoding.initial())])
        )
        return self._obligation("the initial states", frozenset(), claim)

    def _of_conditions(self) -> Iterator[Obligation]:
        for k, (expr, found) in enumerate(self._encoding.conditions.items()):
            claim = z3.Implies(self._model.truth(expr), self._encoded.truth(found))
            yield self._obligation(f"condition {k}", cells_in([expr]), claim)

    def _of_instance(self, steps: list[Step]) -> Obligation:
        encoding, model, encoded = self._encoding, self._model.truth, self._encoded.truth
        instance, link = steps[0].instance, steps[0].link
        guard, fault = model(instance.guard), model(instance.fault)
        tight = [check for check in instance.checks if encoding.is_about_capacity(check)]
        overflows = z3.Or([False] + [z3.And(model(c.path), model(c.guard), z3.Not(model(c.holds))) for c in tight])
        queue = None if link is None else self._state.values[link]
        claims = [] if queue is None else [z3.Or(queue.used[0], z3.Not(z3.Or(guard, fault)))]
        after = {cell: self._after(cell, expr, steps[0]) for cell, expr in instance.updates.items()}
        for step in steps:
            keep_going()
            effects = [part for cell, of in after.items() for part in self._effect(step, cell, of)]
            taken = z3.Implies(z3.And(guard, encoded(encoding.fits(step))), z3.And(True, *effects))
            goes_on = z3.And(encoded(step.guard) == guard, taken)
            same = z3.And(encoded(step.there), z3.Or(overflows, encoded(step.fault), z3.And(z3.Not(fault), goes_on)))
            is_case = (
                True if queue is None else z3.And(queue.used[0], queue.items[0] == step.head if queue.bits else True)
            )
            claims.append(z3.Implies(is_case, same))
        read = [instance.guard, instance.fault, *instance.updates.values()]
        cells = cells_in(read) | instance.updates.keys() | {link or 0}
        return self._obligation(steps[0].name.partition(" of message")[0], cells, z3.And(True, *claims))

    def _after(self, cell: int, expr: Expr, step: Step) -> Any:
        """A cell after a step. Of a set: whether any one message is on it, and whether that is so in a new place.

        A message keeps its place, but for a shift by one if the head is taken or doubled. So it is on the link no more
        often than it was, unless it is sent; and once less if it is taken.
        """
        value = self._model.value(expr)
        if cell not in self._encoding.alphabets:
            return value
        message, before = self._message[cell], self._state.values[cell]
        shift = 0 if step.link != cell else -1 if step.rule.action is Action.DUPLICATE else 1
        return self._holds(before, message), self._holds(value, message), self._holds(value, message, before, shift)

    def _holds(self, queue: Queue, message: Term, before: Queue | None = None, shift: int = 0) -> Term:
        """That a queue holds a message; if there was one ``before``, in a place that was not its own there.

        It is a function that is defined once: Z3's interface takes seconds to spell it out for each step.
        """
        queues = [queue] if before is None else [queue, before]
        name = f"holds{queue.bits}x{queue.capacity}" + ("" if before is None else f"anew{shift + 1}")
        if name not in self._functions:

            def at(q: int, k: int) -> str:
                if q == len(queues) or not 0 <= k < queue.capacity:
                    return "false"
                return f"(and u{q}_{k} (= i{q}_{k} m))" if queue.bits else f"(and u{q}_{k} (= m #b0))"

            named = [("m", message)]
            for q, one in enumerate(queues):
                named += [(f"u{q}_{k}", term) for k, term in enumerate(one.used)]
                named += [(f"i{q}_{k}", term) for k, term in enumerate(one.items)]
            parameters = " ".join(f"({word} {sort_of(term)})" for word, term in named)
            cases = " ".join(f"(and {at(0, k)} (not {at(1, k + shift)}))" for k in range(queue.capacity))
            self._definitions.append(f"(define-fun {name} ({parameters}) Bool (or false {cases}))")
            self._functions[name] = z3.Function(name, *(term.sort() for _, term in named), z3.BoolSort())
        return self._functions[name](message, *(term for one in queues for term in (*one.used, *one.items)))

    def _effect(self, step: Step, cell: int, after: Any) -> list[Term]:
        """That a step of the encoding leaves a cell as the model does."""
        encoding, value = self._encoding, self._encoded.value
        variables = encoding.variables_of(cell)
        if cell in encoding.alphabets:
            (was, there, is_new), message, width = after, self._message[cell], self._bits(cell)
            for one in variables:
                was = z3.If(message == one.index, value(step.updates[one]), was) if one in step.updates else was
            sent = [
                z3.And(value(when), message == numbers.rebase(value(m), 0, width))
                for when, m in step.sends.get(cell, ())
            ]
            return [there == was, z3.Implies(is_new, z3.Or(False, *sent))]
        found = []
        for one in variables:
            real, new = after, value(step.updates.get(one, one.expr))
            if isinstance(after, Queue):
                real = (
                    after.used[one.index] if one.role is Role.USED else Number(after.items[one.index], 0, one.expr.high)
                )
            found.append(numbers.equal(real, new) if isinstance(real, Number) else real == new)
        return found


def leaves_invariant(encoding: Encoding, invariant: Diagram) -> str:
    """The step by which a random run of the model's own Python leaves an invariant; empty if none does."""
    system, chance = encoding.system, random.Random(0)
    interpreter, rules = Interpreter(system.model), {rule.name: rule for rule in system.model.rules}
    starts = [state for state, _ in zip(system.model.initial_states(), range(100), strict=False)]
    left = RANDOM_STEPS if starts else 0
    while left > 0:
        state, name = chance.choice(starts), "the start"
        for _ in range(LONGEST_RUN):
            keep_going()
            left -= 1
            if not _contains(encoding, invariant, system.encode(state)):
                return name
            steps = list(interpreter.steps(state))
            steps.sort(key=lambda step: chance.random() * (10 if rules[step.rule].kind is RuleKind.FAULT else 1))
            taken = next((one for step in steps if (one := interpreter.perform(state, step)) is not None), None)
            if taken is None or taken.state is None:
                break
            state, name = taken.state, str(taken.step)
    return ""


def _contains(encoding: Encoding, states: Diagram, cells: tuple[Any, ...]) -> bool:
    if any(not set(cells[link]) <= set(known) for link, known in encoding.alphabets.items()):
        return False
    held = (encoding.values(cell, cells[cell]).items() for cell in encoding.system.variable_cells)
    values = {one.name: value - one.expr.low for pairs in held for one, value in pairs}
    at = states.root
    while at > 1:
        name, k, high, low = states.nodes[at - 2]
        at = high if values[name] >> k & 1 else low
    return bool(at)
