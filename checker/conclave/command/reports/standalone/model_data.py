"""Collects the metadata of a model that the standalone page needs: types, names, texts and the state table.

``ModelData`` has the two halves of a model in the browser. ``functions`` is code: ``javascript.py`` compiles each step,
each property, and the views that a diagram needs, such as who leads. ``data`` is JSON: how to decode the cells of a
state into values, and the words for rules and steps. Its keys are read by the scripts of this package, those of types
by ``values.js``, so a new kind of type needs a case both there and in ``type_json``.
"""

from collections.abc import Callable, Sequence
from itertools import islice, product
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.command.reports.live.simulator import MAX_INITIAL_STATES, StepSimulator
from conclave.command.reports.run_words import lane_name
from conclave.command.reports.standalone.javascript import JavaScriptPrinter, cell_encodings
from conclave.command.reports.state_table import StateTable, TableRow
from conclave.language.classes.bound_rules import Rule
from conclave.language.data import types
from conclave.language.data.counters import counter_types
from conclave.language.data.data_types import ClassType, UnionType, WideSetType
from conclave.language.data.ever_sent import SentSetType
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.language.properties import Property, Scope, is_checked_if_enabled
from conclave.language.steps import Step
from conclave.language.timeouts.expansion import slow_link
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.parties import is_party_of, is_same_party, parties, party_types
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.executed_lines import method_source
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.shown_variables import WordedType, shown_content_type, shown_variables
from conclave.semantics.traces.trace_text import (
    doc_summary,
    format_position,
    node_name,
    partition_sides,
    printable,
    short_node_name,
)
from conclave.semantics.transitions.system import Predicate, TransitionSystem, inapplicable_properties

_ABSENT = "0"
"""Takes the place of a function that the model does not need or does not define."""


def type_json(typ: types.Type) -> dict[str, Any]:
    """Describe a type so that the page can decode and format its values."""
    if isinstance(typ, types.BoolType):
        return {"k": "bool"}
    if isinstance(typ, SentSetType):
        return {"k": "said", "of": packed_type_json(typ.domain), "packed": [typ.domain.pack(key) for key in typ.keys]}
    if isinstance(typ, types.OptionalType):
        return {"k": "maybe", "flat": typ.is_scalar, "of": type_json(typ.element_type)}
    if isinstance(typ, types.RecordType):
        fields = [[printable(name), type_json(field_type)] for name, field_type in typ.fields]
        return {"k": "record", "fields": fields, **_class_json(typ)}

    if isinstance(typ, types.MapType):
        keys = [printable(typ.domain.show(key)) for key in typ.keys]
        return {"k": "map", "keys": keys, "of": type_json(typ.element_type)}
    if isinstance(typ, types.SetType):
        keys = [printable(typ.element_type.show(member)) for member in typ.element_type.values()]
        return {"k": "wide" if isinstance(typ, WideSetType) else "set", "keys": keys}
    if isinstance(typ, types.BagType):
        return {"k": "bag", "most": typ.most, "of": packed_type_json(typ.element_type)}
    if isinstance(typ, types.FifoType):
        return {"k": "fifo", "of": packed_type_json(typ.element_type)}

    assert isinstance(typ, types.ScalarType)
    if isinstance(typ, types.CounterType):
        return {"k": "int", "low": typ.low, "size": typ.size, "endless": typ.name}
    if isinstance(typ, WordedType):
        return {"k": "worded", "texts": {str(value): text for value, text in typ.texts.items()}}
    if type(typ) is types.IntType:
        return {"k": "int", "low": typ.low, "size": typ.size}
    names = [printable(typ.show(value)) for value in typ.values()]
    return {"k": "name", "low": typ.low, "names": names, "enum": isinstance(typ, types.EnumType)}


def packed_type_json(value_type: types.Type) -> dict[str, Any]:
    """Describe a type whose values are packed into one number."""
    data = {**type_json(value_type), "leaves": [[leaf.low, leaf.bits] for leaf in value_type.scalar_leaves]}
    if value_type.holds_queue:
        data["queues"] = [getattr(leaf, "capacity", 0) for leaf in value_type.leaves]
    return data


def _class_json(record: types.RecordType) -> dict[str, Any]:
    """Describe the classes of a record's values: their names, and the index and name of each field."""
    if isinstance(record, UnionType):
        variants = list(zip(record.variants, record.field_indices, strict=True))
    elif isinstance(record, ClassType):
        variants = [(record, tuple(range(len(record.names))))]
    else:
        return {}
    return {
        "classes": [
            ["" if cls.cls is tuple else printable(str(cls)), list(zip(slots, map(printable, cls.names), strict=True))]
            for cls, slots in variants
        ]
    }


class _AccessPath:
    """A stand-in for a state that records the indices used to read from it."""

    def __init__(self, steps: tuple[int, ...] = ()) -> None:
        self.steps = steps

    def __getitem__(self, k: int) -> _AccessPath:
        return _AccessPath((*self.steps, k))


def follows(model: Any, node: Any, leader: Any) -> bool:
    return bool(model.leader_of(node) == leader)


def same_term(model: Any, a: Any, b: Any) -> bool:
    return bool(model.term_of(a) == model.term_of(b))


def is_up(model: Any, party: Any) -> bool:
    """Wrap ``is_up``: the compiler supports calls of this method, but not its body."""
    return bool(model.is_up(party))


class ModelData:
    """The generated functions and JSON data of one model."""

    def __init__(
        self, system: TransitionSystem, properties: Sequence[Property], title: str, verdicts: Sequence[Verdict]
    ) -> None:
        """``verdicts`` are precomputed results; the page checks the remaining properties itself."""
        self.system = system
        self.model = system.model
        self.title = title
        left_out = inapplicable_properties(properties, system)
        pairs = zip(properties, system.predicates, strict=True)
        self.checked = [(prop, predicate) for prop, predicate in pairs if prop.name not in left_out]
        self.printer = JavaScriptPrinter(system)
        self.parties = parties(self.model)
        self.networks = list(self.model.networks)
        self.verdicts = verdicts

    def functions(self) -> dict[str, list[str]]:
        printer = self.printer
        instances = self.system.instances

        singles = list(product(self.parties, repeat=1))
        pairs = list(product(self.parties, repeat=2))
        views = dict.fromkeys(("is_leader", "is_up", "is_alive", "is_paused"), singles)
        views |= dict.fromkeys(("follows", "same_term", "reaches"), pairs)
        return {
            "STEP": [printer.step_function(inst) for inst in instances],
            "CODE": [_ABSENT if inst.message_code is None else printer.value(inst.message_code) for inst in instances],
            "SENT": [printer.sent(inst, self.networks) if inst.sent else _ABSENT for inst in instances],
            "LOWER": [f"[{','.join(map(printer.value, inst.shifts))}]" for inst in instances],
            "FAILS": [printer.first_failed_check(inst) if inst.checks else _ABSENT for inst in instances],
            "PROPERTY": [printer.predicate(predicate) for _, predicate in self.checked],
            **{name: [self._view(name, *args) for args in arguments] for name, arguments in views.items()},
        }

    def _view(self, name: str, *args: Any) -> str:
        """Compile a predicate that the diagram needs, or return "0" if the model does not define it."""
        wrappers: dict[str, Callable[..., Any]] = {"follows": follows, "same_term": same_term, "is_up": is_up}
        function: Callable[..., Any] | None = wrappers.get(name) or getattr(type(self.model), name, None)
        method = {"follows": "leader_of", "same_term": "term_of"}.get(name, name)

        nodes = party_types(self.model)
        takes_only_nodes = name != "is_up" and nodes and nodes[0][0] == "node"
        is_misapplied = takes_only_nodes and not all(is_party_of(nodes[0][1], arg) for arg in args)
        if function is None or not hasattr(type(self.model), method) or is_misapplied:
            return _ABSENT

        try:
            predicate: Predicate = self.system.compile_predicate(name, function, list(args))
        except ConclaveError:
            return _ABSENT  # a view only decorates the diagram, so the page works without it
        return self.printer.predicate(predicate)

    def data(self) -> dict[str, Any]:
        model = self.model
        system = self.system
        table = StateTable(model)
        rows = self._process_rows(table) if Traits.of(self.model).has_timeline else table.rows
        simulator = StepSimulator(model)
        slots = self.printer.slots
        # One state beyond the limit shows whether there are more.
        initial = list(islice(system.initial_states(), MAX_INITIAL_STATES + 1))
        return {
            "title": self.title,
            "cells": cell_encodings(system),
            "large": any(getattr(system.cells[n].leaf, "high", 0) >= 1 << 31 for n in system.variable_cells),
            "whole": [slots[n] if n in slots else [self._constant(n)] for n in range(len(system.cells))],
            "variables": self._variables(),
            "columns": table.columns,
            "rows": [self._row(row, table) for row in rows],
            "parties": [[lane_name(model, party), short_node_name(model, party)] for party in self.parties],
            "networks": [self._network(name) for name in self.networks],
            "rules": [self._rule(rule) for rule in system.rules],
            "steps": [self._step(instance) for instance in system.instances],
            "horizon": [limit.text for limit in system.horizon],
            "endless": [kind.name for kind in counter_types(model)],
            "properties": [[prop.name, prop.scope.value, doc_summary(prop.doc)] for prop, _ in self.checked],
            "initial": [[cells[n] for n in system.variable_cells] for cells in initial[:MAX_INITIAL_STATES]],
            "initialWords": simulator.describe_initial_states(),
            "more": len(initial) > MAX_INITIAL_STATES,
            "verdicts": [simulator.verdict_json(verdict, verdict.scope) for verdict in self.verdicts],
        }

    def _variables(self) -> list[list[Any]]:
        """Return the label and type of each variable, and whether its changes are hidden."""
        variables = [[name, type_json(typ), True] for name, typ in self.model.variables.items()]
        for number, name, label, typ in shown_variables(self.model):
            variables[number] = [printable(label), type_json(typ), name in self.model.networks]
        return variables

    def _process_rows(self, table: StateTable) -> list[TableRow]:
        """Return a row for each process of a program, and none for the variables of its environment."""
        cells = (cell for row in table.rows if row.name == "actor" for cell in row.cells)
        names = (node_name(self.model, party) for party in self.parties)
        return [TableRow(name, (), (cell,), is_algorithm=True) for name, cell in zip(names, cells, strict=False)]

    def _rule(self, rule: Rule) -> dict[str, Any]:
        return {
            "name": printable(rule.name),
            "kind": rule.kind.value,
            "doc": "" if Traits.of(self.model).has_timeline else doc_summary(rule.doc),
            "action": rule.action.value,
            "stays": rule.is_delivery_optional,
            "time": timing_of(self.model).time_taken(rule),
            "beside": [is_checked_if_enabled(rule, scope) for scope in (Scope.QUIESCENT, Scope.STUCK)],
            "source": self._source(rule),
        }

    def _constant(self, number: int) -> list[int] | int:
        value = self.system.constants[number]
        return list(value) if isinstance(value, tuple) else int(value)

    def _row(self, row: Any, table: StateTable) -> dict[str, Any]:
        cells = [[list(cell.read(_AccessPath()).steps), type_json(cell.value_type), cell.path] for cell in row.cells]
        return table.row_data(row) | {"cells": cells}

    def _lane(self, party: Any) -> int | None:
        return next((k for k, candidate in enumerate(self.parties) if is_same_party(candidate, party)), None)

    def _network(self, name: str) -> dict[str, Any]:
        links = self.model.networks[name]
        shown = shown_content_type(self.model, name)
        return {
            "name": printable(name),
            "carries": packed_type_json(links.carries),
            **({} if shown is links.carries else {"shown": type_json(shown)}),
            "stays": links.is_monotonic,
            "ends": [self._lane(party) for party in links.node],
        }

    def _source(self, rule: Rule) -> dict[str, Any] | None:
        if not rule.function or not rule.position:
            return None
        method = method_source(rule.handler or rule.function)
        if not method or is_conclave_file(method.file):
            return None

        lines = [line.rstrip() for line in method.lines]
        return {"place": format_position(rule.position), "name": rule.name, "first": method.first, "lines": lines}

    def _step(self, instance: Any) -> dict[str, Any]:
        rule = self.system.rules[instance.rule]
        block = self.system.block_of(instance.label)
        texts = [printable(str(argument)) for argument in instance.arguments]
        values = [printable(a.type.show(a.value)) for a in instance.arguments]
        if rule.function is slow_link:
            values[0] = f"from {values[0]}"
        about = None if rule.subject is None else self._lane(instance.arguments[rule.subject].value)
        step = {"r": instance.rule, "a": texts, "v": values, "lane": about, "about": rule.subject}

        call = Step(rule.name, instance.arguments)
        if clause := Narrator.of(self.model).describe_step(rule, call):
            step["who"], step["words"] = map(printable, clause)
        elif sides := partition_sides(self.model, rule, call):
            step["words"] = f"partition {sides}"
        if rule.actor is not None:
            step["actor"] = True
        if checks := instance.checks:
            step["faults"] = [printable(f"{c.position}: {c.problem}" if c.position else c.problem) for c in checks]

        if rule.network is not None:
            links = self.model.networks[rule.network]
            step["net"] = self.networks.index(rule.network)
            step["to"], step["from"] = (self._lane(a.value) for a in instance.arguments[:2])
            step["m"] = printable(rule.message_names[2])
            if rule.is_delivery_optional:
                step["said"] = links.carries.pack(instance.arguments[2].value)
                del step["a"][2], step["v"][2]
            elif block.queue is not None:
                step["q"] = self.printer.slots[block.queue]
        return step
