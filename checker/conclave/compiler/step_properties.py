"""A property of steps as a predicate of states: each step that is enabled there is allowed.

The method of the property is executed once for each step, with what the step leaves in the cells as the state after it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from conclave.base.deadline import keep_going
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.compiler.attributes import attribute
from conclave.compiler.context import Cells, Context
from conclave.compiler.execute import execute_function
from conclave.compiler.execution_log import ReachedCall
from conclave.compiler.expr import Expr, Kind, Terms
from conclave.compiler.rebuild import rebuilt
from conclave.compiler.symbolic_execution import SymbolicExecution
from conclave.compiler.symbolic_values import (
    NOTHING,
    Cases,
    Closure,
    Display,
    Frame,
    Method,
    NetworkReference,
    Place,
    SelfReference,
    Static,
    Stream,
    Value,
    constant,
    describe,
    first_value,
)
from conclave.compiler.system import Check, Instance, Predicate, TransitionSystem, count_initial
from conclave.frontend import core
from conclave.frontend.lowering import lower
from conclave.language import types
from conclave.language.model import Model, State
from conclave.runs.horizon import HORIZONS
from conclave.runs.step_properties import EveryStep, Refinement

MOST_INITIAL = 100_000
"""So many initial states are mapped to an abstract model, one by one."""

Changes = Mapping[int, Expr]


@dataclass(frozen=True)
class After:
    """The model, one of its networks or one of their methods, in the state after the step."""

    thing: Any


class TwoStates(SymbolicExecution):
    """Executes a property that has ``self`` for the state before a step, and ``After`` for the one after it."""

    changes: Changes

    def evaluate(self, node: core.Expression, frame: Frame) -> Any:
        if not isinstance(node, core.Attribute):
            return super().evaluate(node, frame)
        return self._attribute(self.evaluate(node.base, frame), node)

    def _attribute(self, base: Any, node: core.Attribute) -> Any:
        if isinstance(base, Cases):
            return self.each(base, lambda case: self._attribute(case, node), node)
        if isinstance(base, After):
            return self._afterwards(lambda: attribute(self, base.thing, node.name, node), node)
        return attribute(self, base, node.name, node)

    def apply(self, callee: Any, arguments: Sequence[Any], named: dict[str, Any], node: core.Node) -> Any:
        if not isinstance(callee, After):
            return super().apply(callee, arguments, named, node)
        plain = [self._settled_in(self.frozen(one, node), node) for one in arguments]
        keywords = {name: self._settled_in(self.frozen(one, node), node) for name, one in named.items()}
        return self._afterwards(lambda: self.apply(callee.thing, plain, keywords, node), node)

    def _afterwards(self, compute: Callable[[], Any], node: core.Node) -> Any:
        context = self.context
        before, context.changes = context.changes, dict(self.changes)
        try:
            found = self.frozen(compute(), node)
        finally:
            context.changes = before
        is_bound = isinstance(found, Method | NetworkReference | SelfReference)
        return After(found) if is_bound else self._settled_in(found, node)

    def _settled_in(self, thing: Any, node: core.Node) -> Any:
        """Something that passes from one state to the other must not read either of them later."""
        parts = thing.items if isinstance(thing, Display) else [one for one, _ in getattr(thing, "cases", ())]
        for part in parts:
            self._settled_in(part, node)
        if isinstance(thing, SelfReference | NetworkReference | Method | Closure | Stream | After):
            problem = f"{node.text} passes a model, a function or a generator between the two states"
            raise self.refuse(problem, "pass values only: compute a list, or write the comparison here", node)
        return thing


def step_predicate(
    name: str,
    function: EveryStep,
    model: Model,
    cells: Cells,
    steps: Sequence[Instance],
    compile_model: Callable[[Model], TransitionSystem],
) -> Predicate:
    """The predicate that all steps which are enabled in a state are allowed."""
    terms = cells.terms
    judge = _Refining(function, model, cells, compile_model) if isinstance(function, Refinement) else None
    parts = [judge.starts_well()] if judge is not None else []
    checks: list[Check] = [*judge.checks] if judge is not None else []
    log: list[ReachedCall] = []
    for step in steps:
        keep_going()
        changes = step.updates if step.unlowered is None else step.unlowered
        allowed, own = judge.allows(changes) if judge is not None else _allows(name, function, model, cells, changes)
        taken = terms.and_(step.guard, terms.not_(step.fault))
        parts.append(terms.or_(terms.not_(taken), allowed))
        checks += [replace(one, path=terms.and_(taken, one.path)) for one in own.checks]
        log.append(ReachedCall(own.log, taken, terms.true))
    fault = terms.or_(*(terms.and_(one.path, one.guard, terms.not_(one.holds)) for one in checks))
    return Predicate(name, terms.and_(*parts), tuple(checks), fault, function, log)


def _allows(name: str, function: EveryStep, model: Model, cells: Cells, changes: Changes) -> tuple[Expr, Context]:
    context = Context(cells, writable=False)
    run = TwoStates(model, context)
    run.changes = changes
    result = execute_function(run, function.method, [SelfReference(), After(SelfReference())], {}, None)
    context.finish()
    if result is NOTHING or context.fault() is cells.terms.true:
        return cells.terms.false, context
    if not isinstance(result, Value) or not isinstance(result.type, types.BoolType):
        problem = f"the property {name} returns {describe(result)}, not a truth value on every path"
        raise ModelMistake(problem, "return a comparison, any(...) or all(...)", lower(function.method).position)
    return result.leaf, context


class _Refining:
    """The steps of an abstract model, as conditions on the cells of the one that refines it."""

    def __init__(
        self, refinement: Refinement, model: Model, cells: Cells, compile_model: Callable[[Model], TransitionSystem]
    ) -> None:
        self._refinement, self._model, self._cells = refinement, model, cells
        self._start, context = self._image({})
        self.checks = context.checks
        self._abstract = list(self._abstract_steps(compile_model(refinement.abstract)))

    def _abstract_steps(self, system: TransitionSystem) -> Iterator[tuple[Expr, list[Expr]]]:
        """Each with where it is enabled, and what the abstract cells hold after it."""
        terms, known, start = self._cells.terms, dict[Expr, Expr](), dict(enumerate(self._start))
        for step in system.instances:
            keep_going()
            if system.rules[step.rule] not in HORIZONS:
                guard, fault = (rebuilt(terms, one, start, known) for one in (step.guard, step.fault))
                after = start | {cell: rebuilt(terms, one, start, known) for cell, one in step.updates.items()}
                yield terms.and_(guard, terms.not_(fault)), list(after.values())

    def allows(self, changes: Changes) -> tuple[Expr, Context]:
        """Whether a step is one of the abstract model or none; and the context that has the checks of the mapping."""
        terms = self._cells.terms
        end, context = self._image(changes)
        stays = _same(terms, self._start, end)
        if stays is terms.true:
            return stays, context
        return terms.or_(stays, *(terms.and_(on, _same(terms, after, end)) for on, after in self._abstract)), context

    def starts_well(self) -> Expr:
        """False in the first initial state, if any, that is not mapped to an initial one."""
        model, terms = self._model, self._cells.terms
        if count_initial(model) > MOST_INITIAL:
            raise UsageError("a refinement is checked for at most 100 000 initial states: choose smaller parameters")
        wrong = next(filter(self._starts_badly, model.initial_states()), None)
        if wrong is None:
            return terms.true
        context = Context(self._cells, writable=False)
        places = zip(self._cells.places.values(), wrong, strict=True)
        pairs = [(context.load(place).leaves, constant(terms, place.type, value).leaves) for place, value in places]
        return terms.not_(terms.and_(*(_same(terms, *pair) for pair in pairs)))

    def _starts_badly(self, state: State) -> bool:
        keep_going()
        try:
            return not self._refinement.may_start(self._model, state)
        except ModelFault:  # told when the state is replayed
            return True

    def _image(self, changes: Changes) -> tuple[list[Expr], Context]:
        """What the abstract cells hold after some changes."""
        context, node = Context(self._cells, writable=False), lower(self._refinement.method)
        context.changes = dict(changes)
        run = SymbolicExecution(self._model, context)
        result = run.frozen(execute_function(run, self._refinement.method, [SelfReference()], {}, None), node)
        found = [
            leaf for of in self._refinement.abstract.variables.values() for leaf in first_value(run.terms, of).leaves
        ]
        for one, when in result.cases if isinstance(result, Cases) else [(result, run.terms.true)]:
            leaves = run.where(when, lambda one=one: self._leaves(run, one, node))  # type: ignore[misc]
            if leaves is not NOTHING:
                found = [run.terms.ite(when, new, old) for new, old in zip(leaves, found, strict=True)]
        context.finish()
        return found, context

    def _leaves(self, run: SymbolicExecution, result: Any, node: core.Node) -> list[Expr]:
        refinement = self._refinement
        if not isinstance(result, Display) or result.kind != "dict" or result.there is not None:
            raise refinement.no_dict()
        if not all(isinstance(pair.items[0], Static) for pair in result.items):
            raise refinement.no_dict()
        given = {pair.items[0].value: pair.items[1] for pair in result.items}
        for name, source in refinement.sources(self._model, given).items():
            of = refinement.abstract.variables[name]
            given[name] = self._cells.places[source] if source else first_value(run.terms, of)
        variables = refinement.abstract.variables.items()
        return [leaf for name, of in variables for leaf in _converted(run, given[name], of, node)]


def _converted(run: SymbolicExecution, value: Any, of: types.Type, node: core.Node) -> tuple[Expr, ...]:
    """The leaves of a value as one of a type; a map may be one of other values."""
    value = run.context.load(value) if isinstance(value, Place) else value
    held = value.type if isinstance(value, Value) else None
    if not (isinstance(held, types.MapType) and isinstance(of, types.MapType) and held.keys == of.keys):
        return run.convert(value, of, node).leaves
    width = len(held.of.leaves)
    parts = (Value(held.of, value.leaves[k * width : (k + 1) * width]) for k in range(len(of.keys)))
    return tuple(leaf for part in parts for leaf in _converted(run, part, of.of, node))


def _same(terms: Terms, one: Sequence[Expr], other: Sequence[Expr]) -> Expr:
    """Whether two lists of cells hold the same."""
    same = []
    for a, b in zip(one, other, strict=True):
        if a is b:
            continue
        if a.kind is not Kind.FIFO:
            same.append(terms.eq(a, b) if a.kind is b.kind else terms.eq(terms.number(a), terms.number(b)))
            continue
        same.append(terms.eq(terms.length(a), terms.length(b)))
        for k in map(terms.int, range(terms.shape(a)[1])):
            same.append(terms.or_(terms.le(terms.length(a), k), terms.eq(terms.item(a, k), terms.item(b, k))))
    return terms.and_(*same)
