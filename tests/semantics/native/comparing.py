"""Native steps and checks beside the model's own Python, state by state."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice

from conclave.base.errors import ModelFault
from conclave.language.model import State
from conclave.language.properties import Property
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.transitions.system import TransitionSystem
from tests.semantics.native.calling import native_mask, native_steps

STATES = 40
"""How many states of each model are looked at."""


def native_differs(system: TransitionSystem, interpreter: Interpreter, properties: Sequence[Property]) -> str:
    """What the native steps and checks differ in from the interpreter; empty for nothing."""
    native = compile_native(system)
    waiting = list(islice(interpreter.initial_states(), STATES))
    seen: set[State] = set()
    while waiting and len(seen) < STATES:
        state = waiting.pop(0)
        if state in seen:
            continue
        seen.add(state)
        named = dict(zip(interpreter.model.variables, state, strict=True))
        cells = system.encode(state)
        outcomes = interpreter.outcomes(state)
        waiting.extend(outcome.state for outcome in outcomes if outcome.state is not None)
        found = native_steps(native, cells)
        if any(outcome.fault for outcome in outcomes):
            if found is not None:
                return f"a fault in {named} is not seen"
        elif found is None:
            return f"a fault in {named} where there is none"
        else:
            own = [(str(system.step(label, cells)), system.decode(after)) for label, after in found]
            expected = [(str(outcome.step), outcome.state) for outcome in outcomes]
            if own != expected:
                return f"steps of {named}: interpreter {expected}, native {own}"
        mask = native_mask(native, native.check, cells)
        for bit, prop in enumerate(properties):
            try:
                holds, undefined = bool(interpreter.evaluate(prop.function, state)), False
            except ModelFault:
                holds, undefined = False, True
            if (mask >> bit & 1) == holds or (undefined and not mask >> 62 & 1):
                return f"{prop.name} in {named}: interpreter {holds}, native {mask:x}"
    return ""
