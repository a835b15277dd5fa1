"""The steps out of some states, as each back end computes them."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import z3

from conclave.command.reports.standalone import javascript
from conclave.engines.smt.encoding import Encoding, Substitution
from conclave.language.model import State
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.system import CellState, Instance, TransitionSystem
from tests.engines.smt.states import assignment
from tests.semantics.native.calling import native_steps

Steps = dict[str, State | None]
"""The enabled steps by name, each with the state after it; None for a model error."""

NODE = shutil.which("node")


def differences(system: TransitionSystem, states: Sequence[State]) -> Iterator[str]:
    """Where machine code, Z3 or JavaScript differs from the interpreter. JavaScript needs Node.js."""
    interpreter = Interpreter(system.model)
    expected = [{str(one.step): one.state for one in interpreter.outcomes(state)} for state in states]
    cells = [system.encode(state) for state in states]
    for name, reading in {"machine code": _native, "Z3": _z3, **({"JavaScript": _javascript} if NODE else {})}.items():
        for state, own, wanted in zip(states, reading(system, cells), expected, strict=True):
            if own != wanted and not (own is None and None in wanted.values()):
                yield f"{name} in {dict(zip(system.model.variables, state, strict=True))}: {own}, not {wanted}"


def _name(system: TransitionSystem, instance: Instance, cells: CellState) -> str:
    code = 0 if instance.message_code is None else evaluate([instance.message_code], cells)[0]
    return str(system.step(instance.label + code, cells))


def _native(system: TransitionSystem, states: Sequence[CellState]) -> Iterator[Steps | None]:
    """None where any step is a model error."""
    native = compile_native(system)
    for cells in states:
        found = native_steps(native, cells)
        yield (
            found if found is None else {str(system.step(label, cells)): system.decode(after) for label, after in found}
        )


def _z3(system: TransitionSystem, states: Sequence[CellState]) -> Iterator[Steps]:
    encoding = Encoding(system)
    for cells in states:
        put, steps = Substitution(*zip(*assignment(encoding.now, cells), strict=True)), Steps()
        for one in encoding.instances:
            if z3.is_true(z3.simplify(put(one.error))):
                steps[_name(system, one.instance, cells)] = None
            elif z3.is_true(z3.simplify(put(one.enabled))):
                numbers = encoding.now.numbers(cells)
                for index, term in one.updates.items():
                    value = z3.simplify(put(term))
                    numbers[index] = int(z3.is_true(value)) if z3.is_bool(value) else value.as_long()
                steps[_name(system, one.instance, cells)] = system.decode(encoding.now.cells(numbers))
        yield steps


def _javascript(system: TransitionSystem, states: Sequence[CellState]) -> Iterator[Steps]:
    printer, places = javascript.JavaScriptPrinter(system), system.variable_cells
    functions = [printer.step_function(one) for one in system.instances]
    script = [
        (Path(javascript.__file__).parent / "machine.js").read_text(),
        f"const about = {{cells: {json.dumps(javascript.cell_encodings(system))}}};",
        *(f"const {name} = {text};" for text, name in printer.tables.items()),
        f"const functions = [{','.join(functions)}];",
        f"const given = {json.dumps([[cells[number] for number in places] for cells in states])};",
        "const taken = (s, f) => { const o = s.slice(), r = f(s, o); return [r, r == 1 && decode(o)]; };",
        "console.log(JSON.stringify(given.map(c => functions.map(f => taken(Float64Array.from(encode(c)), f)))));",
    ]
    assert NODE is not None
    done = subprocess.run([NODE], input="\n".join(script), capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    for cells, answers in zip(states, json.loads(done.stdout), strict=True):
        steps = Steps()
        for instance, (answer, values) in zip(system.instances, answers, strict=True):
            after: list[Any] = list(cells)
            for number, value in zip(places, values or (), strict=False):
                after[number] = tuple(value) if isinstance(value, list) else value
            if answer:
                steps[_name(system, instance, cells)] = system.decode(after) if answer == 1 else None
        yield steps
