"""A table of faults as a suite, so that ``conclave check`` notices if a row changes."""

import os
from pathlib import Path
from typing import Any

import tomlkit

from conclave.regression.faults.job import RECORD, FaultTableQuestion
from conclave.regression.faults.rows import FaultRow, FaultTable
from conclave.regression.suites.toml_editing import KeyPath, set_value
from conclave.semantics.results.engine_names import AUTO, SIMULATE


def unrecorded(table: FaultTable) -> list[str]:
    """Return the faults whose search has not ended. Their configurations name another engine."""
    return [row.fault for row in table.rows if row.rendered.get(RECORD) is None]


def suite_text(table: FaultTable, question: FaultTableQuestion, path: Path) -> str:
    """Return the suite for the file ``path``, which names the model's file relative to itself."""
    numbers = {name for name, parameter in question.cls.declared_parameters.items() if type(parameter.default) is int}
    model = question.name
    file, _, class_name = model.rpartition(".py")
    if file:
        model = f"{os.path.relpath(file + '.py', path.parent)}{class_name}"

    document = tomlkit.document()
    document["model"] = model
    entries = tomlkit.aot()
    for row in table.rows:
        entries.append(_entry(row, numbers, question))
    document["configuration"] = entries
    return tomlkit.dumps(document)


def _entry(row: FaultRow, numbers: set[str], question: FaultTableQuestion) -> Any:
    """Parameters are written as on the command line, and the whole ``numbers`` without quotes."""
    entry = tomlkit.table()
    entry["name"] = row.fault
    for text in dict.fromkeys(limit.text for limits in row.limits.values() for limit in limits):
        entry.add(tomlkit.comment(f'"holds" is limited to: {" ".join(text.split())}'))
    entry["parameters"] = tomlkit.inline_table()
    for name, text in row.parameters.items():
        entry["parameters"][name] = int(text) if name in numbers and text.isdecimal() else text
    if question.properties:
        entry["only"] = list(question.properties)
    if question.wider > 1:
        entry["wider"] = question.wider
    for path, value in (row.rendered.get(RECORD) or _without_sizes(row)).items():
        set_value(entry, path, value)
    return entry


def _without_sizes(row: FaultRow) -> dict[KeyPath, Any]:
    """Return the keys that guard what an unfinished row has decided; if that is nothing, they ask for random runs."""
    decided = [*(violation.property for violation in row.violations), *row.holding]
    if not decided:
        return {("engine",): SIMULATE}

    values: dict[KeyPath, Any] = {("engine",): AUTO, ("only",): decided, ("vacuous",): list(row.vacuous) or None}
    for violation in row.violations:
        values["expect", violation.property] = violation.outcome.value
        values["because", violation.property] = f"found by conclave faults: {row.fault}"
    return values
