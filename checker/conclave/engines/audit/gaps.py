"""Holds random runs with the real numbers against their saturated forms. The other audits cover the steps as such."""

from random import Random

import numpy as np

from conclave.base.stopwatch import AUDIT, activity
from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.search.remembering_interpreter import RememberingInterpreter
from conclave.language.model import State
from conclave.language.rules import RuleKind
from conclave.language.timestamps import bare_links
from conclave.semantics.interpreter.gaps import Gaps
from conclave.semantics.interpreter.waiting import prolonged
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.native.kernels.load_kernels import load_kernels

_RUNS = 2
_STEPS_PER_RUN = 40
_FAULT_CHANCE = 0.1


@activity(AUDIT)
def audit_gaps(native: NativeSystem, gaps: Gaps) -> None:
    """Raise ``AuditError`` unless the same step from the saturated state can give the saturated result."""
    model = gaps.real
    interpreter = RememberingInterpreter(model)
    random = Random(0)
    holders = {slot.variable for numbers in gaps.classes_in(native.system.model) for slot in numbers.slots}
    for _ in range(_RUNS):
        state = next(model.initial_states())
        for _ in range(_STEPS_PER_RUN):
            image = gaps.saturated(state)
            rules = [rule for rule in model.rules if rule.kind is not RuleKind.FAULT or random.random() < _FAULT_CHANCE]
            pairs = [*zip(interpreter.steps(state, rules), interpreter.steps(image, rules), strict=True)]
            random.shuffle(pairs)
            for pair in pairs:
                step, twin = (prolonged(interpreter, state, one) for one in pair)
                real = interpreter.perform(state, step)
                saturated = real if image == state else interpreter.perform(image, twin)
                if real is None and saturated is None:
                    continue
                if real is not None and real.state is None:  # the search has dropped a message that fills its link
                    break
                result, after = (None if outcome is None else outcome.state for outcome in (real, saturated))
                if result is None or after is None or not _leads_to(native, gaps, holders, image, after, result):
                    raise AuditError(f"in {state}, {step} has another result with saturated gaps than without")
                state = result
                break


def _leads_to(native: NativeSystem, gaps: Gaps, holders: set[str], before: State, after: State, real: State) -> bool:
    """Return whether the kernel, given a step from ``before`` to ``after``, has the saturated form of ``real``."""
    assert native.gaps is not None
    system = native.system
    work = native.gaps.fields
    is_alike = after == real or gaps.saturated(after, 1) == gaps.saturated(real, 1)
    if not is_alike or system.ignored or system.horizon:  # the search need not have had room for this state
        return is_alike

    def packed(state: State) -> np.typing.NDArray[np.uint64]:
        values = dict(zip(gaps.real.variables, state, strict=True))
        values |= bare_links(system.model, values)
        own = (values[name] if name in holders else typ.first for name, typ in system.model.variables.items())
        return native.layout.pack(system.encode(tuple(own)) + (0,) * len(system.attached))

    out = np.tile(packed(after), (native.fanout, 1))
    labels = np.zeros(native.fanout, np.uint32)
    tables = np.zeros(2 * work.room, np.int32)
    count = load_kernels().saturate_successors(work, packed(before), out, labels, 1, tables)
    return bool((out[:count] == packed(gaps.saturated(real))).all(axis=1).any())
