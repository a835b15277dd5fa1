"""Has solvers prove that an invariant of zones is inductive in the encoding, and has no bad state.

The obligations are split by location, so each is a small formula of linear arithmetic that must be unsatisfiable:

* Initiation: an initial state is outside the invariant. Z3 finds the initial locations itself.
* Consecution: a move or a delay leads from the invariant to a state outside it, such as one of an unlisted location.
* Safety: a state of the invariant violates a property or has a model error. The overflow of a size is such an error.

Locations that differ only in data often have the same formulas, which are proved once.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from itertools import islice

import z3

from conclave.base.deadline import GaveUp, check_deadlines
from conclave.base.thresholds import threshold
from conclave.base.work import SOLVER_QUERY, spend
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.script import Obligation, ProofScript, Refused
from conclave.engines.smt.solvers import new_context, stoppable
from conclave.engines.timed_smt.encoding import TimedEncoding
from conclave.engines.timed_smt.invariant import ZoneInvariant, all_of, any_of, sort_name
from conclave.engines.timed_smt.locations import DELAY, LocationEvaluator

LOGIC = "(set-logic QF_LIA)"
FORMULA_NAME = re.compile(r"zones\d+")
_BATCH = 200
"""The obligations that a solver gets in one script."""


class ZoneProof:
    """The obligations which show that no state with a ``violation`` is reachable.

    ``obligations`` has those that Z3 has proved.
    """

    def __init__(self, encoding: TimedEncoding, violation: Term, invariant: ZoneInvariant) -> None:
        bad = z3.Or(violation, encoding.error)
        if not invariant.reaches_horizon:
            bad = z3.Or(bad, encoding.is_cut_off)
        self.encoding = encoding
        self.invariant = invariant
        self.obligations: list[Obligation] = []
        self.visited = 0
        """The number of locations whose obligations are derived."""
        self._evaluator = LocationEvaluator(encoding, bad)

    def prove(self, limits: Limits, on_progress: Callable[[], None] = lambda: None) -> None:
        """Have Z3 prove all obligations. Raise ``Refused`` if one fails, and ``GaveUp`` at a deadline."""
        context = new_context()
        _z3_output(context, LOGIC)
        for batch in _batches(self._derived(limits)):
            output = _z3_output(context, f"(push 1)\n{self._script(batch)}(pop 1)")
            _require_unsat("Z3", batch, output)
            self.obligations += batch
            on_progress()

    def confirm(self, solver: str, output_of: Callable[[str], str]) -> None:
        """Have another solver prove the same obligations. Raises like ``prove``."""
        for batch in _batches(self.obligations):
            _require_unsat(solver, batch, output_of(f"{LOGIC}\n{self._script(batch)}"))

    def preamble(self, names: Iterable[str]) -> list[str]:
        """Return the definitions of some formulas. The constants come after them, so that no formula can read one."""
        definitions = [self.invariant.formulas[name].definition(name) for name in names]
        constants = [*self._evaluator.variables, DELAY]
        return [*definitions, *(f"(declare-const {name} {sort_name(name)})" for name in constants)]

    def _script(self, batch: Sequence[Obligation]) -> str:
        names = FORMULA_NAME.findall(" ".join(part for obligation in batch for part in obligation.parts))
        return ProofScript(self.preamble(dict.fromkeys(names)), batch).text()

    def _derived(self, limits: Limits) -> Iterator[Obligation]:
        invariant = self.invariant
        for location in self._evaluator.initial_locations(limits):
            initial = self._evaluator.formulas_in(location).initial
            outside = f"(not {invariant.applied(location, {})})"
            yield Obligation(f"initiation in location {location:x}", (initial, outside))

        spend(SOLVER_QUERY, len(invariant.locations))  # in advance, since a part of a proof is useless
        known: set[tuple[str, str]] = set()
        for location in invariant.locations:
            check_deadlines()
            formulas = self._evaluator.formulas_in(location)
            inside = invariant.applied(location, {})
            if formulas.bad != "false":
                yield Obligation(f"safety in location {location:x}", (inside, formulas.bad))

            escapes = []
            for guard, target, updates in formulas.successors:
                escape = all_of([guard, f"(not {invariant.applied(target, updates)})"])
                if (inside, escape) not in known:
                    known.add((inside, escape))
                    escapes.append(escape)
            if escapes:
                yield Obligation(f"consecution in location {location:x}", (inside, any_of(escapes)))
            self.visited += 1


def _batches(obligations: Iterable[Obligation]) -> Iterator[list[Obligation]]:
    remaining = iter(obligations)
    while batch := list(islice(remaining, threshold(_BATCH, low=3))):
        yield batch


def _z3_output(context: z3.Context, script: str) -> str:
    return str(stoppable(partial(z3.Z3_eval_smtlib2_string, context.ref(), script), context.interrupt))


def _require_unsat(solver: str, batch: Sequence[Obligation], output: str) -> None:
    """Raise unless the output has ``unsat`` after the name of each obligation."""
    answers = output.splitlines()[1::2]
    if len(answers) != len(batch):
        raise Refused(f"{solver} answers {output[:200]}")
    for obligation, answer in zip(batch, answers, strict=True):
        if answer == "sat":
            raise Refused(f"{solver} refutes {obligation.name}")
        if answer != "unsat":
            raise GaveUp(f"{solver} answers {answer} to {obligation.name}")
