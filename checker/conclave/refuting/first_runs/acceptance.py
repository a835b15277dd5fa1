"""Asks the compiler whether it accepts a model, before a run is shown or ends a check that has not compiled it.

The interpreter also runs what the compiler refuses, and a check compiles its temporal properties only after the search.
"""

import time
from collections.abc import Sequence

from conclave.base.errors import ModelMistake, UsageError
from conclave.base.work import unmetered
from conclave.language.diagnostics.warnings import with_own_warnings
from conclave.language.formulas.formula import atoms_of
from conclave.language.model import Model
from conclave.language.timeouts.waits import control_copy, has_drifting_timers, without_fine_ticks
from conclave.semantics.compiler.meter import WORK_PER_SECOND, Meter, metered
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties

_FIRST_WORK = 5 * WORK_PER_SECOND
_SHARE_OF_TIME = 0.2
"""A larger model waits until its compilation takes only so much of the time that the check has had."""


class _TooEarly(Exception):
    """The compilation needs more work than it may have by now."""


def _postpone() -> None:
    raise _TooEarly


class Acceptance:
    """Whether a model is known to compile, with the named properties or else its default ones."""

    def __init__(self, model: Model, properties: Sequence[str]) -> None:
        self._model = model
        self._properties = properties
        self._started = time.perf_counter()
        self._too_little_work = 0.0
        self._answer = None if Traits.of(model).has_editable_rules else True

    def is_certain(self) -> bool:
        """Compile the model if that is due. The check itself reports a refusal."""
        work = max(_FIRST_WORK, _SHARE_OF_TIME * WORK_PER_SECOND * (time.perf_counter() - self._started))
        if self._answer is None and work >= 2 * self._too_little_work:
            try:
                with unmetered(), metered(Meter(work, _postpone)):
                    self._compile()
                self._answer = True
            except ModelMistake, UsageError:
                self._answer = False
            except _TooEarly:
                self._too_little_work = work
        return bool(self._answer)

    def is_refused(self) -> bool:
        """Like ``is_certain``. A model that is too large to tell is not refused."""
        return not self.is_certain() and self._answer is not None

    def _compile(self) -> None:
        from conclave.engines.liveness.resolve import resolve_atoms
        from conclave.semantics.compiler.access_log import ON_COMPILED
        from conclave.semantics.compiler.compile import compile_model

        model = with_own_warnings(self._model)
        model = control_copy(model) if has_drifting_timers(model) else without_fine_ticks(model)
        selection = select_properties(model, self._properties)
        with ON_COMPILED.set(lambda _: None):  # the check must not take this compilation for its own
            system = compile_model(model, list(selection.states), for_search=True, lists_mistakes=False)
        for _, formula in selection.temporal:
            for atom in atoms_of(resolve_atoms(model, formula)).values():
                system.compile_predicate(atom.name, atom.predicate, atom.arguments)
