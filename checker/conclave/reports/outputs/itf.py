"""A trace as JSON in the Informal Trace Format, which other viewers read.

The format: Apalache, ADR 015, https://apalache-mc.org/docs/adr/015adr-trace.html. Whole numbers are written as
``#bigint``, sets as ``#set``, maps as ``#map``, messages on a link as a list, members of an enum by name, and an
optional value with the tag ``None`` or ``Some``. As Quint does, ``mbt::actionTaken`` names the step that led to a
state.

itf-py takes whatever has just the keys ``tag`` and ``value`` for a variant, and cannot read one whose tag is ``None``
or whose value is a number. With a third key, it reads a record.
"""

from __future__ import annotations

import json
from typing import Any

from conclave.language.data_types import ClassType, LiteralType, UnionType
from conclave.language.ever_sent import SaidType
from conclave.language.model import State
from conclave.language.sizes import SIZES
from conclave.language.types import (
    BagType,
    BoolType,
    CounterType,
    EnumType,
    FifoType,
    IntType,
    MapType,
    OptionalType,
    Plain,
    RecordType,
    SetType,
    Type,
)
from conclave.reports.output import Output
from conclave.runs.trace import Trace
from conclave.runs.verdict import Run

_FORMAT = "https://apalache-mc.org/docs/adr/015adr-trace.html"
_ACTION = "mbt::actionTaken"


def trace_itf(trace: Trace) -> str:
    """The trace as JSON text.

    ``loop`` is the number of the state to which the last one of a lasso leads back, which is not told twice. A model
    error that the run ends in is told in ``#meta``, since there is no state after it.
    """
    states = list(trace.states)
    actions = ["", *(str(step.step) for step in trace.steps if step.state is not None)]
    loop = trace.loop_start
    if loop is not None and loop < len(trace):
        del states[-1], actions[-1]
    meta: dict[str, Any] = {
        "format": "ITF",
        "format-description": _FORMAT,
        "source": type(trace.model).__name__,
        "description": " ".join(
            [type(trace.model).__name__, *(f"{k}={v}" for k, v in trace.model.parameters.items() if k != SIZES)]
        ),
    }
    if trace.fault is not None:
        meta["status"] = "violation"
        meta["error"] = f"{trace.steps[-1].step}: {trace.fault}"
    told = [
        {"#meta": {"index": k}, _ACTION: action, **_variables(trace, state)}
        for k, (state, action) in enumerate(zip(states, actions, strict=True))
    ]
    whole: dict[str, Any] = {"#meta": meta, "params": [], "vars": [_ACTION, *trace.model.variables], "states": told}
    if loop is not None:
        whole["loop"] = loop
    return json.dumps(whole, indent=1)


def _variables(trace: Trace, state: State) -> dict[str, Any]:
    return {name: itf_value(of, value) for (name, of), value in zip(trace.model.variables.items(), state, strict=True)}


def itf_value(of: Type, value: Plain) -> Any:
    """A value of a type as the format writes it."""
    match of:
        case BoolType():
            return bool(value)
        case IntType() | CounterType():
            return {"#bigint": str(value)}
        case EnumType() | LiteralType():
            return of.show(value)
        case OptionalType():
            if value is None:
                return {"tag": "None", "value": {"#tup": []}, "is_some": False}
            return {"tag": "Some", "value": itf_value(of.of, value), "is_some": True}
        case UnionType():
            variant, own = of.variant(value)
            return {"tag": str(variant), "value": itf_value(variant, own)}
        case ClassType() if of.cls is tuple:
            return {"#tup": [itf_value(part, held) for part, held in zip(of.types, value, strict=True)]}
        case RecordType():
            fields = {name: itf_value(part, held) for (name, part), held in zip(of.fields, value, strict=True)}
            return fields | ({"is_record": True} if fields.keys() == {"tag", "value"} else {})
        case SaidType():
            return {"#set": [itf_value(of.domain, message) for message in value]}
        case MapType():
            pairs = zip(of.keys, value, strict=True)
            return {"#map": [[itf_value(of.domain, key), itf_value(of.of, held)] for key, held in pairs]}
        case SetType():
            return {"#set": [itf_value(of.of, element) for element in sorted(value, key=of.of.index)]}
        case BagType() | FifoType():
            return [itf_value(of.of, element) for element in value]
    raise TypeError(f"no form for {of}")


def _first(run: Run) -> str | None:
    trace = next((verdict.trace for verdict in run.with_traces), None)
    return None if trace is None else trace_itf(trace)


OUTPUT = Output("itf", "write the first counterexample in the Informal Trace Format", "FILE.itf.json", _first)
