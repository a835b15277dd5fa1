"""The horizon: the states in which a model bound cuts off a step that the algorithm could take.

The compiled model has an extra self-loop rule there, ``HORIZON``. Such states are thus neither quiescent nor terminal,
and are counted like those of any rule. If only faults are cut off, the state remains quiescent, and the rule is
``HORIZON_BY_FAULT``. Reported runs never contain these steps.
"""

from dataclasses import replace
from typing import Any

from conclave.language.classes.bound_rules import Rule
from conclave.language.rules import Fairness, RuleKind
from conclave.semantics.interpreter.interpreter import Interpreter

HORIZON = Rule(
    name="go beyond the horizon",
    kind=RuleKind.RULE,
    fairness=Fairness.WEAK,
    parameters=(),
    doc="A bound of the model cuts the run short.",
)
HORIZON_BY_FAULT = replace(HORIZON, name=f"{HORIZON.name} by a fault", kind=RuleKind.FAULT, fairness=Fairness.NONE)

HORIZONS = (HORIZON, HORIZON_BY_FAULT)


def at_horizon(model: Any) -> bool:
    # The interpreter overwrites the model's state, which the caller still reads.
    state = model.dump()
    is_cut_off = Interpreter(model).is_at_horizon(state)
    model.load(state)
    return is_cut_off
