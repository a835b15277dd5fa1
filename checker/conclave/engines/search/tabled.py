"""Presents a ``StateTable`` as a compiled model, so that the search and all verdicts are those of any other.

A packed state is its number in the table, and the machine code copies rows of arrays. What an expression would compute,
such as a predicate, is a *column*: a cell beyond those of the model, whose value is listed for each state.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import ModelFault, ModelMistake
from conclave.engines.search.state_table import StateTable
from conclave.language.data.counters import ignoring_dead_counters
from conclave.language.model import Model
from conclave.language.properties import Property, Scope, is_checked_if_enabled
from conclave.language.steps import Argument
from conclave.semantics.compiler.candidates import Candidate
from conclave.semantics.compiler.checks import check_some_node_is_up
from conclave.semantics.compiler.survey import Survey
from conclave.semantics.frontend import core
from conclave.semantics.interpreter.horizon import at_horizon
from conclave.semantics.interpreter.interpreter import instance_arguments
from conclave.semantics.interpreter.marks import Marks, TooMuchWork
from conclave.semantics.native.compiled import MAX_LABELS, NativeSystem
from conclave.semantics.native.jit import JitModule
from conclave.semantics.native.kernels.structs import PER_CHECK
from conclave.semantics.native.layout import StateLayout
from conclave.semantics.native.predicates import ERROR_BIT
from conclave.semantics.traces.starved_timeouts import timeout_runs
from conclave.semantics.transitions.evaluate_expr import value_of
from conclave.semantics.transitions.expr import Expr, Op, Sort
from conclave.semantics.transitions.system import (
    CellState,
    CutOffStep,
    Instance,
    LabelBlock,
    Predicate,
    TransitionSystem,
)

_STEP = """
declare void @llvm.memcpy.p0.p0.i64(ptr, ptr, i64, i1)
define i64 @entry(ptr %state, ptr %out, ptr %labels, i64 %skip, ptr %kinds) {{
  %number = load i64, ptr %state
  %at_start = getelementptr i64, ptr inttoptr (i64 {0} to ptr), i64 %number
  %at_count = getelementptr i64, ptr inttoptr (i64 {1} to ptr), i64 %number
  %start = load i64, ptr %at_start
  %count = load i64, ptr %at_count
  %fails = icmp slt i64 %count, 0
  %rows = select i1 %fails, i64 0, i64 %count
  %targets = getelementptr i64, ptr inttoptr (i64 {2} to ptr), i64 %start
  %target_bytes = mul i64 %rows, 8
  call void @llvm.memcpy.p0.p0.i64(ptr %out, ptr %targets, i64 %target_bytes, i1 false)
  %values = getelementptr i32, ptr inttoptr (i64 {3} to ptr), i64 %start
  %value_bytes = mul i64 %rows, 4
  call void @llvm.memcpy.p0.p0.i64(ptr %labels, ptr %values, i64 %value_bytes, i1 false)
  ret i64 %count
}}"""

_CHECK = """
define i64 @entry(ptr %state, i64 %part) {{
  %number = load i64, ptr %state
  %at = getelementptr [{states} x i64], ptr inttoptr (i64 {0} to ptr), i64 %part, i64 %number
  %mask = load i64, ptr %at
  ret i64 %mask
}}"""


class NeedsCompiler(Exception):
    """The model may have a mistake, or is unusual in another way: only compiling it can tell."""


class Tabulation:
    """Explores a model with its own Python, in turns. Raises ``TooMuchWork`` or ``NeedsCompiler``."""

    def __init__(self, model: Model, properties: Sequence[Property]) -> None:
        if model.counting and any(prop.is_about_steps for prop in properties):
            raise NeedsCompiler  # how these use counters shows only with all instances

        self._model = model
        self._properties = properties
        self._marks = Marks(model)
        self._ignored = {variable.name for variable in model.counting if variable.is_per_node}
        self.table = self._new_table()

    def _new_table(self) -> StateTable:
        own = object.__new__(type(self._model))  # the user's model is not to know the table
        vars(own).update(vars(ignoring_dead_counters(self._model, self._ignored)))
        return StateTable(own, self._marks)

    def advance(self, max_forecast: float) -> TabledSystem | None:
        """Go on until all states are found; return None as soon as more than ``max_forecast`` are to be expected."""
        try:
            while self.table.advance(max_forecast):
                if (system := self._finish()) is not None:
                    return system
                self.table = self._new_table()
        except (ModelMistake, ModelFault):
            raise NeedsCompiler from None
        return None

    def _finish(self) -> TabledSystem | None:
        """Return None if the model reads counters that the table omits. The next table has them."""
        table = self.table
        properties = self._properties
        results = [table.evaluate(prop.function, prop.function) for prop in properties]
        for prop, (_, nodes) in zip(properties, results, strict=True):
            table.observed.nodes |= set() if prop.is_about_steps else nodes

        survey = Survey(self._model, table.observed)
        sketch = survey.sketch(properties)
        check_some_node_is_up(sketch)
        needed = {variable.name for variable in sketch.model.counting if not variable.ignores_dead}
        if self._ignored.isdisjoint(needed):
            return TabledSystem(table, survey, sketch, properties, [values for values, _ in results])
        self._ignored -= needed
        return None


class _NumberLayout(StateLayout):
    """Unpacks the number of a state. Its ``bits`` are those that the compiled model would take, or fewer."""

    def __init__(self, sketch: TransitionSystem, table: StateTable) -> None:
        super().__init__(sketch)
        self.cells_of = cache(lambda number: sketch.encode(table.states[number]))

    def unpack(self, words: NDArray[np.uint64]) -> CellState:
        return self.cells_of(int(words[0]))


class TabledSystem(NativeSystem):
    """A table as machine code. Its ``system`` has an instance for each label that occurs, without guard or updates."""

    def __init__(
        self,
        table: StateTable,
        survey: Survey,
        sketch: TransitionSystem,
        properties: Sequence[Property],
        values: Sequence[Sequence[bool | None]],
    ) -> None:
        self._table = table
        self._survey = survey
        self._terms = sketch.terms
        self._first_column = len(sketch.cells)
        self._columns: list[Mapping[int, int]] = []
        self._computed: dict[Expr, NDArray[np.int64]] = {}
        self._kept: list[object] = []
        self._edges: list[list[tuple[int, int, int]]] = [[] for _ in table.states]
        """By state, the label, the target and the ``advances`` of each transition."""

        self.sketch = sketch
        self.reached: set[core.Node | None] = {*table.marks.nodes(table.passed), *table.marks.unmarked}
        """The statements that a transition or a state property has run."""
        self._layout = self.layout = _NumberLayout(sketch, table)
        self.words = 1
        self.is_optimized = True
        self.gaps = None

        predicates = [self._predicate(prop.name, column) for prop, column in zip(properties, values, strict=True)]
        for k, prop in enumerate(properties):
            may_be_empty = prop.lacking is not None and sketch.predicates[k].is_always_true and all(values[k])
            if may_be_empty and survey.is_always_true(prop):
                predicates[k] = sketch.predicates[k]
        self.system = self._system(tuple(predicates))

        self.fanout = max([1, *map(len, self._edges)])
        self.initial = np.arange(table.initial, dtype=np.uint64).reshape(-1, 1)
        self._functions = {
            "step": self._step_function(lambda state, edge: edge[0]),
            "advances": self._step_function(lambda state, edge: edge[2]),
            "check": self._check_function(predicates, polarity=False),
        }

    # The system.

    def _system(self, predicates: tuple[Predicate, ...]) -> TransitionSystem:
        sketch = self.sketch
        blocks, rule_start = self._blocks()
        sends: defaultdict[int, dict[int, int]] = defaultdict(dict)
        cut: defaultdict[tuple[LabelBlock, int], dict[int, int]] = defaultdict(dict)

        for number, steps in enumerate(self._table.steps):
            edges = self._edges[number]
            horizons = set()
            for r, step, effect in steps:
                block = blocks[r, _values(instance_arguments(sketch.rules[r], step))]
                has_code = block.message is not None and block.queue is None
                code = step.arguments[2].type.pack(step.arguments[2].value) if has_code else 0
                if effect.successor is None:
                    cut[block, code][number] = 1
                    horizons.add(int(is_checked_if_enabled(sketch.rules[r], Scope.QUIESCENT)))
                else:
                    edges.append((block.first + code, self._table.numbers[effect.successor], effect.advances))
                    sends[block.first + code][number] = effect.sends

            if horizons and not sketch.horizon:
                raise NeedsCompiler
            if horizons:
                edges.append((blocks[len(sketch.model.rules) + min(horizons), ()].first, number, 0))
            edges.sort()

        cut_off = []
        for (block, code), states in sorted(cut.items(), key=lambda item: (item[0][0].first, item[0][1])):
            message_code = self._terms.int(code) if block.message is not None and block.queue is None else None
            cut_off.append(CutOffStep(replace(block, first=0), self._column(states, Sort.BOOL), message_code))
        self._at_horizon = {number: 1 for states in cut.values() for number in states}

        system = replace(
            sketch,
            model=self._table.model,
            blocks=tuple(blocks.values()),
            rule_start=rule_start,
            predicates=predicates,
            compile_predicate=self._later_predicate,
            cut_off=tuple(cut_off),
        )
        labels = sorted({*sends, *(block.first for block in system.blocks if block.rule in self._possible_rules)})
        changed = self._replaced_heads(system)
        instances = (self._instance(system.block_of(k), k, sends[k], changed[k]) for k in labels)
        return replace(system, instances=tuple(instances))

    def _blocks(self) -> tuple[dict[tuple[int, tuple[Any, ...]], LabelBlock], tuple[int, ...]]:
        """Label the instances that occur in the table or in the sketch, in the compiler's order."""
        rules = self.sketch.rules
        found: list[dict[tuple[Any, ...], tuple[Argument, ...]]] = [{} for _ in rules]
        for instance in self.sketch.instances:
            found[instance.rule][_values(instance.arguments)] = instance.arguments
        self._possible_rules = {instance.rule for instance in self.sketch.instances}
        for r, step, _ in (entry for steps in self._table.steps for entry in steps):
            arguments = instance_arguments(rules[r], step)
            found[r][_values(arguments)] = arguments

        blocks = {}
        rule_start = [0]
        for r, rule in enumerate(rules):
            total = rule_start[-1]
            ranks = [{value: k for k, value in enumerate(parameter.values())} for parameter in rule.parameters]
            for values, arguments in sorted(found[r].items(), key=lambda item: _order(item[1], ranks)):
                block = LabelBlock(total, 1, r, ())
                if r < len(self.sketch.model.rules):
                    block = self._survey.block(total, Candidate(r, arguments))
                blocks[r, values] = block
                total += block.count
            rule_start.append(total)

        if rule_start[-1] > MAX_LABELS:
            raise NeedsCompiler
        return blocks, tuple(rule_start)

    def _replaced_heads(self, system: TransitionSystem) -> defaultdict[int, set[int]]:
        """Return, by label, the FIFO links whose first message it replaces, and the loss budgets that it raises."""
        replaced: defaultdict[int, set[int]] = defaultdict(set)
        queues = {block.queue for block in system.blocks if block.queue is not None}
        budgets = [cell.number for cell in system.cells if cell.variable.endswith("_losses_left")]
        for number, edges in enumerate(self._edges if queues else ()):
            before = self._layout.cells_of(number)
            filled = [queue for queue in queues if before[queue]]
            for label, target, _ in edges:
                after = self._layout.cells_of(target)
                replaced[label].update(q for q in filled if after[q] and after[q][: len(before[q])] != before[q])
                replaced[label].update(cell for cell in budgets if after[cell] > before[cell])
        return replaced

    def _instance(self, block: LabelBlock, label: int, sends: Mapping[int, int], replaced: set[int]) -> Instance:
        terms = self._terms
        updates = dict.fromkeys(replaced, terms.false)  # all that ``queues_with_unstable_head`` needs
        return Instance(block.rule, label, block.arguments, terms.true, (), terms.false, updates, self._column(sends))

    def _column(self, values: Mapping[int, int], kind: Sort = Sort.INT) -> Expr:
        """Return an expression with these values by state, and 0 in other states."""
        self._columns.append(values)
        return self._terms.cell(self._first_column + len(self._columns) - 1, 0, max([1, *values.values()]), kind)

    def _predicate(self, name: str, values: Sequence[bool | None]) -> Predicate:
        holds = self._column({k: 1 for k, value in enumerate(values) if value}, Sort.BOOL)
        fails = self._column({k: 1 for k, value in enumerate(values) if value is None}, Sort.BOOL)
        return Predicate(name, holds, (), fails)

    def _later_predicate(self, name: str, function: Callable[..., Any], arguments: Sequence[Any] = ()) -> Predicate:
        if function is at_horizon:
            return Predicate(name, self._column(self._at_horizon, Sort.BOOL), (), self._terms.false)
        if function is timeout_runs:
            running = self._column(dict.fromkeys(self._table.with_timeout, 1), Sort.BOOL)
            return Predicate(name, running, (), self._terms.false)

        plain = getattr(function, "__func__", function)
        try:
            values, nodes = self._table.evaluate(lambda model: plain(model, *arguments), plain)
            self._survey.later_predicate(name, function, arguments, nodes)
        except (ModelMistake, TooMuchWork):
            raise NeedsCompiler from None
        return self._predicate(name, values)

    def _evaluate(self, expr: Expr) -> NDArray[np.int64]:
        """Return the value of an expression in each state."""
        count = len(self._table.states)
        if expr.is_const:
            return np.full(count, expr.data, np.int64)
        if expr.op is Op.CELL and expr.data >= self._first_column:
            column = self._columns[expr.data - self._first_column]
            values = np.zeros(count, np.int64)
            values[list(column)] = list(column.values())
            return values

        if expr not in self._computed:
            self._computed[expr] = np.array([self._value(expr, number) for number in range(count)], np.int64)
        return self._computed[expr]

    def _value(self, expr: Expr, state: int) -> Any:
        if expr.op is Op.CELL and expr.data >= self._first_column:
            return self._columns[expr.data - self._first_column].get(state, 0)
        return value_of(expr, [self._value(part, state) for part in expr.args], self._layout.cells_of(state))

    # The machine code.

    def _load(self, assembly: str, *arrays: NDArray[Any]) -> int:
        addresses = (array.ctypes.data for array in arrays)
        code = JitModule(assembly.format(*addresses, states=len(self._table.states)), optimized=False)
        self._kept.append((code, arrays))
        return code.address("entry")

    def _step_function(self, label_of: Callable[[int, tuple[int, int, int]], int]) -> int:
        counts = np.array([len(edges) for edges in self._edges], np.int64)
        starts = np.cumsum(counts) - counts
        counts[[*self._table.failing, *range(len(self._table.steps), counts.size)]] = -1
        targets = np.array([edge[1] for edges in self._edges for edge in edges], np.uint64)
        labels = np.array([label_of(k, edge) for k, edges in enumerate(self._edges) for edge in edges], np.uint32)
        return self._load(_STEP, starts, counts, targets, labels)

    def _check_function(self, predicates: Sequence[Predicate], polarity: bool) -> int:
        masks = np.zeros((len(predicates) // PER_CHECK + 1, len(self._table.states)), np.uint64)
        for k, predicate in enumerate(predicates):
            fails = self._evaluate(predicate.error) != 0
            holds = (self._evaluate(predicate.value) != 0) & ~fails
            masks[k // PER_CHECK] |= (holds == polarity).astype(np.uint64) << np.uint64(k % PER_CHECK)
            masks[k // PER_CHECK] |= fails.astype(np.uint64) << np.uint64(ERROR_BIT)
        return self._load(_CHECK, masks)

    def address(self, function: str) -> int:
        return self._functions[function]

    @property
    def is_being_compiled(self) -> bool:
        return False

    def relevant_bits(self, selected: int) -> list[int]:
        return [(1 << 64) - 1]

    def predicates_address(self, predicates: Sequence[Predicate]) -> int:
        return self._check_function(predicates, polarity=True)

    def weights_address(self, values: Sequence[Expr]) -> int:
        by_label = {instance.label: value for instance, value in zip(self.system.instances, values, strict=True)}
        return self._step_function(lambda state, edge: self._value(by_label[edge[0]], state))

    def samples(self, remote_records: Sequence[bytes] = (), only_later: bool = False) -> Iterator[Any]:
        return iter(())


def _values(arguments: Sequence[Argument]) -> tuple[Any, ...]:
    return tuple(argument.value for argument in arguments)


def _order(arguments: Sequence[Argument], ranks: Sequence[Mapping[Any, int]]) -> tuple[int, ...]:
    """Return the sort key of an instance: its receiver and sender, its parameters, and then its message."""
    head = [argument.type.pack(argument.value) for argument in arguments[: len(arguments) - len(ranks)]]
    chosen = [rank[argument.value] for rank, argument in zip(ranks, arguments[len(head) :], strict=True)]
    return (*head[:2], *chosen, *head[2:])
