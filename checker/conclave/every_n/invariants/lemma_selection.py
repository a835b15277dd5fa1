"""Selects the lemmas that make a quantified query unsatisfiable for every number of nodes.

A solver either finds such a proof quickly or diverges, so many short attempts, with few lemmas first, do better than
one long attempt. A small instance suggests which lemmas to try.
"""

from collections.abc import Sequence
from functools import cache, cached_property
from itertools import product
from typing import NamedTuple

import z3

from conclave.base.deadline import check_deadlines
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.small_instance import SmallInstance
from conclave.every_n.translation.signature import Term
from conclave.every_n.translation.transitions import TranslatedRules
from conclave.smt.solvers import check, new_context

SEEDS = (0, 1, 2)

UNSPLIT_RLIMIT = 200_000
"""Z3's resource limit for a query that may be split into cases instead."""

FIRST_RLIMIT = 1_000_000
"""Z3's resource limit for the first attempts."""

SHORT_RLIMIT = 3_000_000
"""Resource limit for attempts with few lemmas (about a second)."""

LONG_RLIMIT = 5 * SHORT_RLIMIT
"""Resource limit for one attempt per set of lemmas, if the short attempts fail."""

NODES = 3
MAX_CASES = 20_000
"""The small instance has ``NODES`` nodes. It is skipped as too slow if the lemmas expand to more cases than this."""

LemmaCore = Sequence[Lemma] | None


class _Attempt(NamedTuple):
    """One query: the lemmas that it may use, and the settings of Z3 (see ``try_unsat_core``)."""

    lemmas: Sequence[Lemma]
    use_mbqi: bool
    rlimit: int
    seed: int = SEEDS[0]


class LemmaSelector:
    """Finds the lemmas that refute queries about one model."""

    def __init__(self, rules: TranslatedRules) -> None:
        self._rules = rules
        self._count_cases = cache(lambda lemma: self._instance.count_cases(lemma.closed))

    def refute(
        self, formulas: Sequence[Term], lemmas: Sequence[Lemma], target: Lemma | None = None, cases: Sequence[Term] = ()
    ) -> LemmaCore:
        """Return lemmas that contradict ``formulas`` for every number of nodes, or None if none are found.

        Lemmas with few instantiations and ``target`` are tried first, then each of the exhaustive ``cases`` by itself,
        then the lemmas that suffice in the small instance. If the small instance satisfies the formulas and all lemmas,
        no refutation exists.
        """
        simple = [lemma for lemma in lemmas if lemma is target or lemma.is_simple]
        core = None
        if cases:
            core = self._first_core(formulas, [_Attempt(simple, use_mbqi=False, rlimit=UNSPLIT_RLIMIT)])
            if core is None:
                core = self._by_cases(formulas, lemmas, cases)
        if core is not None:
            return core

        first = [
            _Attempt(simple, use_mbqi=False, rlimit=FIRST_RLIMIT),
            _Attempt(lemmas, use_mbqi=False, rlimit=FIRST_RLIMIT),
            _Attempt(lemmas, use_mbqi=True, rlimit=FIRST_RLIMIT),
        ]
        core = self._first_core(formulas, first)
        if core is not None:
            return core

        is_small = sum(map(self._count_cases, lemmas)) <= MAX_CASES
        relevant = self._instance.refute(formulas, lemmas) if is_small else lemmas
        if relevant is None:
            return None

        short = [_Attempt(relevant, use_mbqi, SHORT_RLIMIT, seed) for seed, use_mbqi in product(SEEDS, (True, False))]
        long = [
            _Attempt(lemmas, use_mbqi=False, rlimit=LONG_RLIMIT),
            _Attempt(relevant, use_mbqi=True, rlimit=LONG_RLIMIT),
        ]
        # Short attempts are promising only if the small instance has ruled some lemmas out.
        if len(relevant) < len(lemmas):
            return self._first_core(formulas, [*short, *long])
        return self._first_core(formulas, [*long, *short])

    def _by_cases(self, formulas: Sequence[Term], lemmas: Sequence[Lemma], cases: Sequence[Term]) -> LemmaCore:
        used: set[Lemma] = set()
        for case in cases:
            core = self._first_core([*formulas, case], [_Attempt(lemmas, use_mbqi=False, rlimit=SHORT_RLIMIT)])
            if core is None:
                return None
            used.update(core)
        return [lemma for lemma in lemmas if lemma in used]

    @cached_property
    def _instance(self) -> SmallInstance:
        return SmallInstance(self._rules, max(NODES, self._rules.vocabulary.min_nodes))

    def _first_core(self, formulas: Sequence[Term], attempts: Sequence[_Attempt]) -> LemmaCore:
        for lemmas, use_mbqi, rlimit, seed in attempts:
            flags = {f"lemma {k}": lemma for k, lemma in enumerate(lemmas)}
            solver = z3.Solver()
            solver.add(*self._rules.axioms, *formulas)
            solver.add(*(z3.Implies(z3.Bool(name), lemma.closed) for name, lemma in flags.items()))
            used = try_unsat_core(solver.to_smt2(), use_mbqi, rlimit, seed, [*flags])
            if used is not None:
                return [flags[name] for name in used]
        return None


def find_unsat_core(text: str, names: Sequence[str] = ()) -> Sequence[str] | None:
    """Return a subset of the flags ``names`` that contradicts the script ``text``, or None if Z3 finds none."""
    short = [(use_mbqi, SHORT_RLIMIT, seed) for seed, use_mbqi in product(SEEDS, (False, True))]
    for strategy in [*short[:2], (False, LONG_RLIMIT, SEEDS[0]), *short[2:]]:
        if (core := try_unsat_core(text, *strategy, names)) is not None:
            return core
    return None


def try_unsat_core(text: str, use_mbqi: bool, rlimit: int, seed: int, names: Sequence[str]) -> Sequence[str] | None:
    """Make one attempt of ``find_unsat_core``, in a fresh context so that earlier attempts have no influence.

    ``use_mbqi`` enables model-based quantifier instantiation besides pattern matching.
    """
    check_deadlines()

    _keep_freed_memory()
    context = new_context()
    solver = z3.SimpleSolver(ctx=context)
    solver.set("smt.random_seed", seed)
    solver.set("smt.mbqi", use_mbqi)
    solver.set("smt.phase_selection", 0)  # a lemma counts as false until it is needed
    solver.set("rlimit", rlimit)
    solver.from_string(text)

    if check(solver, *(z3.Bool(name, context) for name in names)) != z3.unsat:
        return None
    core = {flag.decl().name() for flag in solver.unsat_core()}
    return [name for name in names if name in core]


@cache
def _keep_freed_memory() -> None:
    """Let each context reuse the pages of the last one. New pages take longer than an easy query.

    glibc keeps free memory of up to twice the size of the largest block that it has unmapped, if that is below 32 MiB.
    """
    bytes(30 * 2**20)
