"""Exports a trace in the Informal Trace Format (ITF).

The format is defined in Apalache's ADR 015, https://apalache-mc.org/docs/adr/015adr-trace.html. Integers become
``#bigint``, sets ``#set``, maps ``#map``, links lists, enum members their names, and optional values records tagged
``None`` or ``Some``. As in Quint, ``mbt::actionTaken`` names the step that led to a state.

Apalache needs the type of each variable in ``#meta.varTypes``. Its reader (``ItfJsonToTla``) takes records only in the
notation ``[field: Type]``, and no variants. So that an optional value has one record type, ``None`` has a dummy value.

itf-py parses any object with exactly the keys ``tag`` and ``value`` as a variant, and fails if the tag is ``None`` or
the value is a number. A third key makes it parse a record instead.
"""

import json
from typing import Any

from conclave.base.masking import masked
from conclave.base.outputs import FileKind
from conclave.base.version import VERSION
from conclave.command.reports.output import OutputFormat
from conclave.language.data import types
from conclave.language.data.data_types import ClassType, LiteralType, UnionType
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import Plain, Type
from conclave.language.data.variant import SIZES, VARIANT
from conclave.language.model import State
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.trace import Trace

_FORMAT_URL = "https://apalache-mc.org/docs/adr/015adr-trace.html"
_ACTION_KEY = "mbt::actionTaken"
_LONG_AGO = -(10**15)
"""The instant 0, which precedes every reading of a clock. The readings count from the start of the run."""


def trace_itf(trace: Trace, violated: str = "") -> str:
    """Return the trace as JSON text. ``violated`` is the name of the property that it refutes, if any.

    In a lasso, ``loop`` is the index of the state that follows the last one. A final model error has no successor
    state, so it is reported in ``#meta``.
    """
    states = list(trace.states)
    actions = ["", *(str(step.step) for step in trace.steps if step.state is not None)]
    loop = trace.loop_start
    if loop is not None and loop < len(trace):
        del states[-1], actions[-1]  # the last state repeats the one at which the loop begins

    name = type(trace.model).__name__
    parameters = trace.model.parameters
    assignments = [f"{k}={v}" for k, v in parameters.items() if k not in (SIZES, VARIANT)]
    meta: dict[str, Any] = {
        "format": "ITF",
        "format-description": _FORMAT_URL,
        "conclave-version": VERSION,
        "source": name,
        "description": masked(" ".join([name, *assignments])),
    }
    meta["varTypes"] = {_ACTION_KEY: "Str", **_variable_types(trace)}
    if violated:
        meta |= {"status": "violation", "property": violated}
    if trace.fault is not None:
        meta["status"] = "violation"
        meta["error"] = f"{trace.steps[-1].step}: {trace.fault}"

    rows: list[dict[str, Any]] = [
        {"#meta": {"index": k}, _ACTION_KEY: action, **_variables(trace, state)}
        for k, (state, action) in enumerate(zip(states, actions, strict=True))
    ]
    from conclave.explaining.time_axis import TimeAxis

    for row, time in zip(rows, TimeAxis(trace).times, strict=False):
        row["#meta"]["time"] = time

    names = [_ACTION_KEY, *_variables(trace, trace.initial)]
    doc: dict[str, Any] = {"#meta": meta, "params": [], "vars": names, "states": rows}
    if loop is not None:
        doc["loop"] = loop
    return json.dumps(doc, indent=1)


def _variables(trace: Trace, state: State) -> dict[str, Any]:
    variables = zip(trace.model.variables.items(), state, strict=True)
    hidden = hidden_names(trace.model)
    return {name: itf_value(typ, value) for (name, typ), value in variables if name not in hidden}


def _variable_types(trace: Trace) -> dict[str, str]:
    hidden = hidden_names(trace.model)
    return {name: itf_type(typ) for name, typ in trace.model.variables.items() if name not in hidden}


def itf_type(typ: Type) -> str:
    """Return the type of what ``itf_value`` writes, in Apalache's notation."""
    match typ:
        case types.BoolType():
            return "Bool"
        case types.IntType() | types.CounterType():
            return "Int"
        case types.EnumType() | LiteralType():
            return "Str"
        case types.OptionalType():
            return f"[tag: Str, value: {itf_type(typ.element_type)}, is_some: Bool]"
        case UnionType():
            return " | ".join(f"{variant}({itf_type(variant)})" for variant in typ.variants)
        case ClassType() if typ.cls is tuple:
            return f"<<{', '.join(map(itf_type, typ.types))}>>"
        case types.RecordType():
            fields = [f"{name}: {itf_type(field_type)}" for name, field_type in typ.fields]
            if _looks_like_variant(typ):
                fields.append("is_record: Bool")
            return f"[{', '.join(fields)}]"
        case SentSetType():
            return f"Set({itf_type(typ.domain)})"
        case types.MapType():
            return f"({itf_type(typ.domain)} -> {itf_type(typ.element_type)})"
        case types.SetType():
            return f"Set({itf_type(typ.element_type)})"
        case types.BagType() | types.FifoType():
            return f"Seq({itf_type(typ.element_type)})"
    raise TypeError(f"no form for {typ}")


def _looks_like_variant(record: types.RecordType) -> bool:
    return {name for name, _ in record.fields} == {"tag", "value"}


def itf_value(typ: Type, value: Plain) -> Any:
    match typ:
        case types.BoolType():
            return bool(value)
        case types.InstantType():
            from conclave.language.instants import is_reading

            return {"#bigint": typ.show(value) if is_reading(value) else str(_LONG_AGO + value)}
        case types.IntType() | types.CounterType():
            return {"#bigint": str(value)}
        case types.EnumType() | LiteralType():
            return typ.show(value)
        case types.OptionalType():
            if value is None:
                return {"tag": "None", "value": itf_value(typ.element_type, typ.element_type.first), "is_some": False}
            return {"tag": "Some", "value": itf_value(typ.element_type, value), "is_some": True}
        case UnionType():
            variant, payload = typ.variant(value)
            return {"tag": str(variant), "value": itf_value(variant, payload)}
        case ClassType() if typ.cls is tuple:
            return {"#tup": [itf_value(t, v) for t, v in zip(typ.types, value, strict=True)]}
        case types.RecordType():
            fields = {name: itf_value(t, v) for (name, t), v in zip(typ.fields, value, strict=True)}
            if _looks_like_variant(typ):
                fields["is_record"] = True
            return fields
        case SentSetType():
            return {"#set": [itf_value(typ.domain, message) for message in value]}
        case types.MapType():
            pairs = zip(typ.keys, value, strict=True)
            return {"#map": [[itf_value(typ.domain, key), itf_value(typ.element_type, v)] for key, v in pairs]}
        case types.SetType():
            return {"#set": [itf_value(typ.element_type, item) for item in sorted(value, key=typ.element_type.index)]}
        case types.BagType() | types.FifoType():
            return [itf_value(typ.element_type, element) for element in value]
    raise TypeError(f"no form for {typ}")


def _render_first_trace(run: Run) -> str | None:
    verdict = next(iter(run.with_traces), None)
    if verdict is None or verdict.trace is None:
        return None
    return trace_itf(verdict.trace, verdict.property if verdict.outcome is Outcome.VIOLATED else "")


OUTPUT = OutputFormat(
    "itf",
    "write the first counterexample in the Informal Trace Format",
    "FILE.itf.json",
    _render_first_trace,
    kind=FileKind.TRACE,
)
