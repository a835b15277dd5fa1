"""Shows that the encoding simulates the model: by obligations for Z3, and by tests on random runs.

Each variable of the encoding, including inputs, is a function of the model's state. After substituting these functions,
each step of the encoding must equal the model's step, as long as no link overflows.
"""

import random
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.bdd.encoding import EncodedStep, Encoding
from conclave.engines.bdd.proof import Diagram
from conclave.engines.bdd.variables import EncodedVariable, Role
from conclave.engines.smt import numbers, queue_slots
from conclave.engines.smt.numbers import Number, Term
from conclave.engines.smt.queue_slots import SlotQueue
from conclave.engines.smt.script import Obligation
from conclave.engines.smt.smtlib import format_term, sort_of
from conclave.engines.smt.state_conditions import equals
from conclave.engines.smt.translate import Translator
from conclave.engines.smt.variables import state_vector
from conclave.language.model import RuleAction
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.transitions.expr import Expr, cells_in

RANDOM_STEPS = 120
"""Number of steps in all random runs together."""
LONGEST_RUN = 60
"""Number of steps in a single random run."""
MAX_STARTS = 100
"""Random runs begin in one of the first initial states, up to this many."""
SIMULATION_PREFIX = "the encoding has"
"""Name prefix of the simulation obligations."""


class Simulation(dict[int, Any]):
    """Maps each variable's number to its value in a state of the model, and builds the simulation obligations.

    Create it after all conditions have been translated, because it checks these too.
    """

    def __init__(self, encoding: Encoding) -> None:
        self._encoding = encoding
        self._state = state_vector(encoding.system, " in the model")
        self._model = Translator(self._state.values)
        self._encoded = Translator(self)
        self._message = {cell: z3.BitVec(f"any message {cell}", self._bits(cell)) for cell in encoding.alphabets}
        self._definitions: list[str] = []
        self._functions: dict[str, Any] = {}
        self._typed: dict[int, str] = {}

        by_instance: dict[int, list[EncodedStep]] = defaultdict(list)
        for step in (*encoding.steps, *encoding.horizon):
            by_instance[id(step.instance)].append(step)
        step_obligations = map(self._step_obligation, by_instance.values())
        self.obligations = [self._initial_obligation(), *step_obligations, *self._condition_obligations()]

    def preamble(self) -> list[str]:
        constants = [*self._state.terms, *self._message.values()]
        return [*(f"(declare-const {term.sexpr()} {sort_of(term)})" for term in constants), *self._definitions]

    # The abstraction function.

    def __missing__(self, number: int) -> Any:
        self[number] = self._meaning(self._encoding.variables[number])
        return self[number]

    def _meaning(self, var: EncodedVariable) -> Any:
        value = self._state.values[var.cell]
        match var.role:
            case Role.SCALAR:
                return value
            case Role.USED:
                return value.used[var.index]
            case Role.ITEM:
                return queue_slots.item(value, numbers.constant(var.index))
            case Role.HAS:
                return self._holds(value, z3.BitVecVal(var.index, self._bits(var.cell)))

        assert var.source is not None
        if var.role is Role.PEEK:
            queue, index = self._model.values(var.source.args)
            is_not_negative = numbers.at_most(numbers.constant(0), index)
            is_there = z3.And(is_not_negative, numbers.less(index, queue_slots.length(queue)))
            seen = (queue_slots.item(queue, k) for k in (index, numbers.constant(0)))
            return numbers.choose(is_there, next(seen), next(seen), var.expr.low, var.expr.high)
        queue = self._model.value(var.source)
        if var.role is Role.STAYS:
            return self._holds(queue_slots.pop(queue), queue.items[0] if queue.items else z3.BitVecVal(0, 1))
        if var.role is Role.LENGTH:
            return queue_slots.length(queue)
        return queue_slots.at_least(queue, var.index)

    def _slots(self, queue: SlotQueue, messages: list[int]) -> Iterator[tuple[str, str]]:
        """For each slot, yield SMT-LIB text stating that it is used, and that it holds one of ``messages``."""
        for k, used in enumerate(queue.used):
            item = queue.items[k].sexpr() if queue.bits else ""
            cases = (f"(= {item} (_ bv{m} {queue.bits}))" if item else "true" for m in messages)
            yield used.sexpr(), f"(or false {' '.join(cases)})"

    def _is_typed(self, cell: int) -> str:
        """State that a cell is well typed. An abstracted link must hold only messages of its alphabet."""
        if cell not in self._typed:
            value = self._state.values[cell]
            parts = []
            if isinstance(value, SlotQueue):
                # Used slots come first, and a free slot holds 0.
                ahead = "true"
                free = self._slots(value, [0])
                known = self._slots(value, self._encoding.alphabets.get(cell, []))
                for (used, is_zero), (_, is_known) in zip(free, known, strict=True):
                    if cell not in self._encoding.alphabets:
                        is_known = "true"
                    parts.append(f"(ite {used} (and {ahead} {is_known}) {is_zero})")
                    ahead = used
            elif isinstance(value, Number) and value.term is not None:
                parts.append(z3.ULE(value.term, value.high - value.low).sexpr())
            self._typed[cell] = f"typed{cell}"
            self._definitions.append(f"(define-fun typed{cell} () Bool (and true {' '.join(parts)}))")
        return self._typed[cell]

    def _bits(self, cell: int) -> int:
        return max(1, int(self._state.values[cell].bits))

    # Obligations.

    def _obligation(self, name: str, cells: frozenset[int], formula: Term) -> Obligation:
        check_deadlines()
        typed = [self._is_typed(cell) for cell in sorted(cells) if cell in self._state.values]
        return Obligation(f"{SIMULATION_PREFIX} {name}", (*typed, f"(not {format_term(formula)})"))

    def _initial_obligation(self) -> Obligation:
        start = self._encoding.system.start
        truth = self._model.truth
        values = self._state.values
        given = [z3.Or(truth(start.value), truth(start.error))] if start else []
        for opts in self._encoding.starts:
            given.append(z3.Or(False, *(z3.And(True, *(equals(values[c], v) for c, v in opt.items())) for opt in opts)))

        typed = [z3.Bool(self._is_typed(cell)) for cell in self._state.values]
        formula = z3.Implies(
            z3.And(True, *given), z3.And([True, *typed, *self._encoded.values(self._encoding.initial())])
        )
        return self._obligation("the initial states", frozenset(), formula)

    def _condition_obligations(self) -> Iterator[Obligation]:
        for k, (expr, encoded) in enumerate(self._encoding.conditions.items()):
            formula = z3.Implies(self._model.truth(expr), self._encoded.truth(encoded))
            yield self._obligation(f"condition {k}", cells_in([expr]), formula)

    def _step_obligation(self, steps: list[EncodedStep]) -> Obligation:
        encoding = self._encoding
        model = self._model.truth
        encoded = self._encoded.truth
        instance = steps[0].instance
        link = steps[0].link
        guard = model(instance.guard)
        error = model(instance.error)
        checks = [check for check in instance.checks if encoding.is_capacity_check(check)]
        overflows = z3.Or([False] + [z3.And(model(c.path), model(c.guard), z3.Not(model(c.holds))) for c in checks])

        queue = None if link is None else self._state.values[link]
        conjuncts = [] if queue is None else [z3.Or(queue.used[0], z3.Not(z3.Or(guard, error)))]
        after = {cell: self._after(cell, expr, steps[0]) for cell, expr in instance.updates.items()}

        for step in steps:
            check_deadlines()
            effects = [part for cell, value in after.items() for part in self._effect(step, cell, value)]
            taken = z3.Implies(z3.And(guard, encoded(encoding.fits(step))), z3.And(True, *effects))
            # Unless a link overflows or the encoding reports an error, guards and effects must agree.
            agrees = z3.And(encoded(step.guard) == guard, taken)
            same = z3.And(
                encoded(step.precondition), z3.Or(overflows, encoded(step.error), z3.And(z3.Not(error), agrees))
            )
            # A step that receives from a set has one case for each message at the head of the link.
            if queue is None:
                is_case = True
            else:
                is_case = z3.And(queue.used[0], queue.items[0] == step.head if queue.bits else True)
            conjuncts.append(z3.Implies(is_case, same))

        read = [instance.guard, instance.error, *instance.updates.values()]
        cells = cells_in(read) | instance.updates.keys() | {link or 0}
        return self._obligation(steps[0].instance_name, cells, z3.And(True, *conjuncts))

    def _after(self, cell: int, expr: Expr, step: EncodedStep) -> Any:
        """Return a cell after a step. For a set: whether any one message was on it, is on it, and is in a new slot.

        A message keeps its slot, except for a shift by one if the head is received or duplicated. So it has no more
        copies than before unless it is sent, and one fewer if it is received.
        """
        value = self._model.value(expr)
        if cell not in self._encoding.alphabets:
            return value

        message = self._message[cell]
        before = self._state.values[cell]
        if step.link != cell:
            shift = 0
        elif step.rule.action is RuleAction.DUPLICATE:
            shift = -1
        else:
            shift = 1
        return self._holds(before, message), self._holds(value, message), self._holds(value, message, before, shift)

    def _holds(self, queue: SlotQueue, message: Term, before: SlotQueue | None = None, shift: int = 0) -> Term:
        """State that ``queue`` holds ``message``; if ``before`` is given, in a slot that did not hold it there.

        The formula is defined once as an SMT function, because building it for each step takes seconds in Z3's API.
        """
        queues = [queue] if before is None else [queue, before]
        name = f"holds{queue.bits}x{queue.capacity}"
        if before is not None:
            name += f"anew{shift + 1}"

        if name not in self._functions:

            def at(q: int, k: int) -> str:
                if q == len(queues) or not 0 <= k < queue.capacity:
                    return "false"
                return f"(and u{q}_{k} (= i{q}_{k} m))" if queue.bits else f"(and u{q}_{k} (= m #b0))"

            named = [("m", message)]
            for q, fifo in enumerate(queues):
                named += [(f"u{q}_{k}", term) for k, term in enumerate(fifo.used)]
                named += [(f"i{q}_{k}", term) for k, term in enumerate(fifo.items)]
            parameters = " ".join(f"({param} {sort_of(term)})" for param, term in named)
            cases = " ".join(f"(and {at(0, k)} (not {at(1, k + shift)}))" for k in range(queue.capacity))
            self._definitions.append(f"(define-fun {name} ({parameters}) Bool (or false {cases}))")
            self._functions[name] = z3.Function(name, *(term.sort() for _, term in named), z3.BoolSort())
        return self._functions[name](message, *(term for fifo in queues for term in (*fifo.used, *fifo.items)))

    def _effect(self, step: EncodedStep, cell: int, after: Any) -> list[Term]:
        """State that the encoded step updates ``cell`` as the model does."""
        encoding = self._encoding
        value = self._encoded.value
        variables = encoding.variables_of(cell)
        if cell in encoding.alphabets:
            was, is_present, is_new = after
            message = self._message[cell]
            width = self._bits(cell)
            for var in variables:
                if var in step.updates:
                    was = z3.If(message == var.index, value(step.updates[var]), was)
            sends = step.sends.get(cell, ())
            sent = [z3.And(value(when), message == numbers.rebase(value(m), 0, width)) for when, m in sends]
            return [is_present == was, z3.Implies(is_new, z3.Or(False, *sent))]

        equalities = []
        for var in variables:
            real = after
            new = value(step.updates.get(var, var.expr))
            if isinstance(after, SlotQueue):
                is_flag = var.role is Role.USED
                real = after.used[var.index] if is_flag else Number(after.items[var.index], 0, var.expr.high)
            equalities.append(numbers.equal(real, new) if isinstance(real, Number) else real == new)
        return equalities


def find_escaping_step(encoding: Encoding, invariant: Sequence[Diagram]) -> str:
    """Name a step by which a random run of the interpreter leaves a part of the invariant, or return an empty text."""
    system = encoding.system
    rng = random.Random(0)
    interpreter = Interpreter(system.model)
    starts = list(islice(system.model.initial_states(), MAX_STARTS))

    budget = RANDOM_STEPS if starts else 0
    while budget > 0:
        run = random_run(interpreter, rng.choice(starts), rng, interpreter.perform)
        name = "the start"
        for state, taken in islice(run, LONGEST_RUN):
            check_deadlines()
            budget -= 1
            if not _contains(encoding, invariant, system.encode(state)):
                return name
            if taken is not None:
                name = str(taken.step)
    return ""


def _contains(encoding: Encoding, parts: Sequence[Diagram], cells: tuple[Any, ...]) -> bool:
    if any(not set(cells[link]) <= set(alphabet) for link, alphabet in encoding.alphabets.items()):
        return False
    assignments = (encoding.values(cell, cells[cell]).items() for cell in encoding.system.variable_cells)
    values = {var.name: value - var.expr.low for pairs in assignments for var, value in pairs}
    return all(_accepts(part, values) for part in parts)


def _accepts(states: Diagram, values: dict[str, int]) -> bool:
    # The numbers 0 and 1 are the leaves false and true; the inner nodes follow.
    node = states.root
    while node > 1:
        name, k, high, low = states.nodes[node - 2]
        node = high if values[name] >> k & 1 else low
    return bool(node)
