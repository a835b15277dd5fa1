"""Compares the compiled model with the interpreter in one state."""

from collections.abc import Iterable, Mapping

from conclave.base.errors import Beyond, ModelFault
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.transitions.system import CellState, Predicate, TransitionSystem


class StateComparison:
    """Each method raises ``AuditError`` if the two sides differ."""

    def __init__(self, system: TransitionSystem) -> None:
        self.system = system
        self.interpreter = Interpreter(system.model)
        self._spans = [
            (value_type, slice(numbers[0], numbers[-1] + 1) if numbers else slice(0))
            for value_type, numbers in system.places.values()
        ]

    def check_steps(
        self, state: State, before: CellState, steps: Iterable[Step], compiled: Mapping[Step, CellState | None]
    ) -> list[StepOutcome]:
        """Compare some steps out of a state, and return the outcomes of those that Python enables.

        before: the cells of the state.
        steps: the steps that Python tries.
        compiled: those of them that the compiled model enables, with the cells after each; None for a model error.
        """
        attempts = (self.interpreter.perform(state, step) for step in steps)
        outcomes = {outcome.step: outcome for outcome in attempts if outcome is not None}

        # A step that only one side enables is a difference, too.
        for step in {**outcomes, **compiled}:
            outcome = outcomes.get(step)
            cells = compiled.get(step)
            after = None if cells is None else self._decode(cells, state, before)
            if outcome is None or step not in compiled or outcome.state != after:
                from conclave.engines.audit.discrepancy import step_discrepancy

                raise step_discrepancy(self.system, state, step, outcome, compiled)
        return list(outcomes.values())

    def check_not_at_horizon(self, state: State, disabled: Iterable[Step]) -> None:
        """Confirm that no bound cuts off these steps, which the compiled model disables."""
        for step in disabled:
            if isinstance(self.interpreter.obstacle(state, step), Beyond):
                from conclave.engines.audit.discrepancy import step_discrepancy

                raise step_discrepancy(self.system, state, step, outcome=None, compiled={})

    def check_at_horizon(self, state: State, cells: CellState, steps: Iterable[Step]) -> None:
        """Confirm that a bound cuts off one of these steps, as it does in the compiled model."""
        from conclave.engines.audit.discrepancy import horizon_discrepancy

        if not any(isinstance(self.interpreter.obstacle(state, step), Beyond) for step in steps):
            from conclave.semantics.transitions.evaluate_expr import evaluate

            cut_off = next(beyond for beyond in self.system.cut_off if evaluate([beyond.condition], cells)[0])
            raise horizon_discrepancy(self.system.model, state, self.system.rules[cut_off.block.rule])

    def check_predicate(self, state: State, predicate: Predicate, compiled: bool | None) -> None:
        """Compare the value of a predicate, which is None where evaluating it is a model error."""
        assert predicate.python is not None
        try:
            python: bool | ModelFault = bool(self.interpreter.evaluate(predicate.python, state))
        except ModelFault as error:
            python = error

        expected = None if isinstance(python, ModelFault) else python
        if expected is not compiled:
            from conclave.engines.audit.discrepancy import property_discrepancy

            result = "model error" if compiled is None else str(compiled)
            raise property_discrepancy(self.system.model, state, predicate.name, predicate.python, python, result)

    def _decode(self, cells: CellState, state: State, before: CellState) -> State:
        """Decode ``cells``, reusing the values of ``state`` for the variables whose cells are as in ``before``."""
        return tuple(
            value if cells[span] == before[span] else value_type.join(cells[span])
            for value, (value_type, span) in zip(state, self._spans, strict=True)
        )


def value_of(predicate: Predicate, cells: CellState) -> bool | None:
    """Return the compiled value of a predicate, or None on a model error."""
    from conclave.semantics.transitions.evaluate_expr import evaluate

    value, is_error = evaluate([predicate.value, predicate.error], cells)
    return None if is_error else bool(value)
