"""Compiles a step property to the state predicate "every enabled step is allowed".

The property's method is executed once per rule instance, with the instance's updates as the next state.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.language.data import types
from conclave.language.model import Model, State
from conclave.semantics.compiler.attributes import attribute
from conclave.semantics.compiler.context import Cells, Context
from conclave.semantics.compiler.execute import execute_function
from conclave.semantics.compiler.kinds import cases_of, describe
from conclave.semantics.compiler.symbolic_execution import SymbolicExecution
from conclave.semantics.compiler.symbolic_values import (
    NOTHING,
    Aggregate,
    Cases,
    Closure,
    Frame,
    Method,
    NetworkReference,
    Place,
    SelfReference,
    Static,
    Stream,
    Value,
)
from conclave.semantics.compiler.typed_values import constant, first_value, map_values
from conclave.semantics.frontend import core
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.traces.step_properties import EveryStep, Refinement
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.execution_log import ReachedCall
from conclave.semantics.transitions.expr import Expr, Sort, Terms, cells_in
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import Check, Instance, Predicate, TransitionSystem, count_initial

MAX_MAPPED_INITIAL = 100_000
"""Limit on the initial states of a refinement, which are mapped to the abstract model one at a time."""

Changes = Mapping[int, Expr]


@dataclass(frozen=True)
class Primed:
    """The model, a network or a bound method, evaluated in the next state."""

    wrapped: Any


class TwoStateEvaluator(SymbolicExecution):
    """Executes a step property, in which ``self`` is the current state and a ``Primed`` is the next state."""

    changes: Changes

    def evaluate(self, node: core.Expression, frame: Frame) -> Any:
        if not isinstance(node, core.Attribute):
            return super().evaluate(node, frame)
        return self._attribute(self.evaluate(node.base, frame), node)

    def _attribute(self, base: Any, node: core.Attribute) -> Any:
        if isinstance(base, Cases):
            return self.map_cases(base, lambda case: self._attribute(case, node), node)
        if isinstance(base, Primed):
            return self._in_next_state(lambda: attribute(self, base.wrapped, node.name, node), node)
        return attribute(self, base, node.name, node)

    def apply(self, callee: Any, arguments: Sequence[Any], keywords: dict[str, Any], node: core.Node) -> Any:
        if not isinstance(callee, Primed):
            return super().apply(callee, arguments, keywords, node)
        args = [self._require_closed(self.snapshot(arg, node), node) for arg in arguments]
        keyword_values = {name: self._require_closed(self.snapshot(arg, node), node) for name, arg in keywords.items()}
        return self._in_next_state(lambda: self.apply(callee.wrapped, args, keyword_values, node), node)

    def _in_next_state(self, compute: Callable[[], Any], node: core.Node) -> Any:
        context = self.context
        before = context.changes
        context.changes = dict(self.changes)
        try:
            result = self.snapshot(compute(), node)
        finally:
            context.changes = before

        is_bound = isinstance(result, Method | NetworkReference | SelfReference)
        return Primed(result) if is_bound else self._require_closed(result, node)

    def _require_closed(self, obj: Any, node: core.Node) -> Any:
        """Reject an object that would read a state later, after it was passed from one state to the other."""
        parts = obj.items if isinstance(obj, Aggregate) else [case for case, _ in getattr(obj, "cases", ())]
        for part in parts:
            self._require_closed(part, node)
        if isinstance(obj, SelfReference | NetworkReference | Method | Closure | Stream | Primed):
            problem = f"{node.text} passes a model, a function or a generator between the two states"
            raise node.refuse(problem, "pass values only: compute a list, or write the comparison here")
        return obj


def step_predicate(
    name: str,
    function: EveryStep,
    model: Model,
    cells: Cells,
    steps: Sequence[Instance],
    compile_model: Callable[..., TransitionSystem],
) -> Predicate:
    """Return the predicate that every step enabled in a state satisfies the property."""
    terms = cells.terms
    parts: list[Expr] = []
    checks: list[Check] = []
    refinement = None
    if isinstance(function, Refinement):
        refinement = _RefinementCheck(function, model, cells, compile_model)
        parts.append(refinement.initial_condition())
        checks += refinement.checks

    log: list[ReachedCall] = []
    for step in steps:
        check_deadlines()
        # The property compares counters of both states, so it must see the next state before they are shifted.
        changes = step.own_updates
        if refinement is None:
            allowed, context = _allows(name, function, model, cells, changes)
        else:
            allowed, context = refinement.allows(changes)

        taken = terms.and_(step.guard, terms.not_(step.error))
        parts.append(terms.or_(terms.not_(taken), allowed))
        checks += [replace(check, path=terms.and_(taken, check.path)) for check in context.result.checks]
        log.append(ReachedCall(context.result.log, taken, terms.true))

    error = terms.or_(*(terms.and_(check.path, check.guard, terms.not_(check.holds)) for check in checks))
    return Predicate(name, terms.and_(*parts), tuple(checks), error, function, log)


def _allows(name: str, function: EveryStep, model: Model, cells: Cells, changes: Changes) -> tuple[Expr, Context]:
    context = Context(cells, writable=False)
    evaluator = TwoStateEvaluator(model, context)
    evaluator.changes = changes
    result = execute_function(evaluator, function.method, [SelfReference(), Primed(SelfReference())], {}, None)
    context.finish()

    if result is NOTHING or context.error() is cells.terms.true:
        return cells.terms.false, context
    if not isinstance(result, Value) or not isinstance(result.type, types.BoolType):
        problem = f"the property {name} returns {describe(result)}, not a truth value on every path"
        raise ModelMistake(problem, "return a comparison, any(...) or all(...)", lower(function.method).position)
    return result.leaf, context


class _RefinementCheck:
    """Expresses the steps of an abstract model as conditions on the cells of the model that refines it."""

    def __init__(
        self, refinement: Refinement, model: Model, cells: Cells, compile_model: Callable[..., TransitionSystem]
    ) -> None:
        self._refinement = refinement
        self._model = model
        self._cells = cells
        self._start, context = self._image({})
        self.checks = context.result.checks

        # After a forbidden step, the image may differ even in a cell that the abstract model never changes.
        fixed = {cell: evaluate([leaf], ())[0] for cell, leaf in enumerate(self._start) if not cells_in([leaf])}
        self._abstract = list(self._abstract_steps(compile_model(refinement.abstract, fixed=fixed)))

    def _abstract_steps(self, system: TransitionSystem) -> Iterator[tuple[Expr, list[Expr]]]:
        """Yield the enabling condition of each abstract step, and the abstract cells after it."""
        terms = self._cells.terms
        cache = dict[Expr, Expr]()
        start = dict(enumerate(self._start))
        for step in system.instances:
            check_deadlines()
            if system.rules[step.rule] not in HORIZONS:
                guard, error = (substitute(terms, expr, start, cache) for expr in (step.guard, step.error))
                after = start | {cell: substitute(terms, expr, start, cache) for cell, expr in step.updates.items()}
                yield terms.and_(guard, terms.not_(error)), list(after.values())

    def allows(self, changes: Changes) -> tuple[Expr, Context]:
        """Return the condition that a step stutters or is an abstract step, and the context with the mapping's
        checks.
        """
        terms = self._cells.terms
        end, context = self._image(changes)
        stutters = _cells_equal(terms, self._start, end)
        if stutters is terms.true:
            return stutters, context
        matches = (terms.and_(enabled, _cells_equal(terms, after, end)) for enabled, after in self._abstract)
        return terms.or_(stutters, *matches), context

    def initial_condition(self) -> Expr:
        """Return a condition that is false in the first initial state whose image is not initial, if there is one."""
        model = self._model
        terms = self._cells.terms
        if count_initial(model) > MAX_MAPPED_INITIAL:
            raise UsageError("a refinement is checked for at most 100 000 initial states: choose smaller parameters")

        bad_state = next(filter(self._has_bad_image, model.initial_states()), None)
        if bad_state is None:
            return terms.true
        context = Context(self._cells, writable=False)
        places = zip(self._cells.places.values(), bad_state, strict=True)
        pairs = [(context.load(place).leaves, constant(terms, place.type, value).leaves) for place, value in places]
        return terms.not_(terms.and_(*(_cells_equal(terms, *pair) for pair in pairs)))

    def _has_bad_image(self, state: State) -> bool:
        check_deadlines()
        try:
            return not self._refinement.may_start(self._model, state)
        except ModelFault:  # reported when the state is replayed
            return True

    def _image(self, changes: Changes) -> tuple[list[Expr], Context]:
        """Apply the refinement mapping to the state after ``changes``, and return the abstract cells."""
        context = Context(self._cells, writable=False)
        node = lower(self._refinement.method)
        context.changes = dict(changes)
        evaluator = SymbolicExecution(self._model, context)
        returned = execute_function(evaluator, self._refinement.method, [SelfReference()], {}, None)
        result = evaluator.snapshot(returned, node)

        declared = self._refinement.abstract.variables.values()
        image = [leaf for value_type in declared for leaf in first_value(evaluator.terms, value_type).leaves]
        for case, guard in cases_of(evaluator.terms, result):
            leaves = evaluator.eval_under(guard, lambda case=case: self._leaves(evaluator, case, node))  # type: ignore[misc]
            if leaves is not NOTHING:
                image = [evaluator.terms.ite(guard, new, old) for new, old in zip(leaves, image, strict=True)]
        context.finish()
        return image, context

    def _leaves(self, evaluator: SymbolicExecution, result: Any, node: core.Node) -> list[Expr]:
        refinement = self._refinement
        if not isinstance(result, Aggregate) or result.kind != "dict" or result.presence is not None:
            raise refinement.not_a_dict_mistake()
        if not all(isinstance(pair.items[0], Static) for pair in result.items):
            raise refinement.not_a_dict_mistake()

        values = {pair.items[0].value: pair.items[1] for pair in result.items}
        for name, source in refinement.implicit_sources(self._model, values).items():
            value_type = refinement.abstract.variables[name]
            values[name] = self._cells.places[source] if source else first_value(evaluator.terms, value_type)

        variables = refinement.abstract.variables.items()
        return [leaf for name, kind in variables for leaf in _convert_leaves(evaluator, values[name], kind, node)]


def _convert_leaves(
    evaluator: SymbolicExecution, value: Any, value_type: types.Type, node: core.Node
) -> tuple[Expr, ...]:
    """Convert a value to a type and return its leaves. Maps are converted element by element."""
    if isinstance(value, Place):
        value = evaluator.context.load(value)

    is_map = isinstance(value, Value) and isinstance(value.type, types.MapType)
    if not (is_map and isinstance(value_type, types.MapType) and value.type.keys == value_type.keys):
        return evaluator.convert(value, value_type, node).leaves
    parts = map_values(value)
    return tuple(leaf for part in parts for leaf in _convert_leaves(evaluator, part, value_type.element_type, node))


def _cells_equal(terms: Terms, lhs: Sequence[Expr], rhs: Sequence[Expr]) -> Expr:
    same = []
    for a, b in zip(lhs, rhs, strict=True):
        if a is b:
            continue
        if a.kind is not Sort.FIFO:
            same.append(terms.eq(a, b) if a.kind is b.kind else terms.eq(terms.number(a), terms.number(b)))
            continue

        # Slots beyond the length of a queue are unspecified, and must not be compared.
        same.append(terms.eq(terms.length(a), terms.length(b)))
        for k in map(terms.int, range(terms.shape(a)[1])):
            same.append(terms.or_(terms.le(terms.length(a), k), terms.eq(terms.item(a, k), terms.item(b, k))))
    return terms.and_(*same)
