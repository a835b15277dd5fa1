"""Selects the lemmas that make a quantified query unsatisfiable for every number of nodes.

A solver either finds such a proof quickly or diverges, so many short attempts, with few lemmas first, do better than
one long attempt. A small instance suggests which lemmas to try.
"""

from collections.abc import Sequence
from contextlib import nullcontext
from functools import cache, cached_property, lru_cache
from itertools import product
from typing import NamedTuple

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.invariants.ground_terms import with_ground_terms
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.node_induction import claims_an_extreme, least_violation
from conclave.engines.every_n.invariants.small_instance import SmallInstance
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.smt.connectives import and_
from conclave.engines.smt.solvers import check, global_parameter, new_context

SEEDS = (0, 1, 2)

RESTART_SEEDS = range(3, 9)
"""Model-based instantiation may diverge with every second seed, so a query that is probably unsatisfiable gets more."""

EASY_RLIMIT = 200_000
"""Z3's resource limit for a query that is either easy or needs another strategy."""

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


class LemmaQuery(NamedTuple):
    """One query: the lemmas that it may use, and the settings of Z3.

    ``use_mbqi`` enables model-based quantifier instantiation besides pattern matching. With ``is_lazy``, a term that
    an instantiation has made leads to further ones only when all else is consistent. ``adds_terms``: see
    ``with_ground_terms``.
    """

    lemmas: Sequence[Lemma]
    use_mbqi: bool
    rlimit: int
    seed: int = SEEDS[0]
    is_lazy: bool = False
    adds_terms: bool = False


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
            core = self._first_core(formulas, [LemmaQuery(simple, use_mbqi=False, rlimit=EASY_RLIMIT)])
            if core is None:
                core = self._by_cases(formulas, lemmas, cases)
        if core is not None:
            return core

        first = [
            LemmaQuery(simple, use_mbqi=False, rlimit=FIRST_RLIMIT),
            LemmaQuery(lemmas, use_mbqi=False, rlimit=FIRST_RLIMIT),
            LemmaQuery(lemmas, use_mbqi=False, rlimit=FIRST_RLIMIT, is_lazy=True),
            LemmaQuery(lemmas, use_mbqi=True, rlimit=FIRST_RLIMIT),
            *_with_terms(LemmaQuery(lemmas, use_mbqi=False, rlimit=SHORT_RLIMIT)),
        ]
        core = self._first_core(formulas, first)
        if core is not None:
            return core

        is_small = sum(map(self._count_cases, lemmas)) <= MAX_CASES
        relevant = self._instance.refute(formulas, lemmas) if is_small else lemmas
        if relevant is None:
            return None

        short = [LemmaQuery(relevant, use_mbqi, SHORT_RLIMIT, seed) for seed, use_mbqi in product(SEEDS, (True, False))]
        long = [
            LemmaQuery(lemmas, use_mbqi=False, rlimit=LONG_RLIMIT),
            LemmaQuery(relevant, use_mbqi=True, rlimit=LONG_RLIMIT),
        ]
        # Short attempts are promising only if the small instance has ruled some lemmas out.
        attempts = [*short, *long] if len(relevant) < len(lemmas) else [*long, *short]
        if is_small:
            attempts += _restarts(relevant)
        return self._first_core(formulas, attempts)

    def refute_quickly(self, formulas: Sequence[Term], lemmas: Sequence[Lemma], effort: int = 1) -> LemmaCore:
        """Like ``refute``, with two short attempts, for lemmas that are already selected."""
        attempts = [
            LemmaQuery(lemmas, use_mbqi=False, rlimit=effort * EASY_RLIMIT, is_lazy=True),
            LemmaQuery(lemmas, use_mbqi=True, rlimit=effort * EASY_RLIMIT),
        ]
        return self._first_core(formulas, attempts)

    def refute_patiently(self, formulas: Sequence[Term], lemmas: Sequence[Lemma]) -> LemmaCore:
        """Like ``refute_quickly``, with each seed, for a query whose failure would cost a lemma.

        Z3's simplifier orders operands by the ids of terms, which depend on all that the process has done before. So
        one attempt may succeed in one run and diverge in the next.
        """
        attempts = [
            LemmaQuery(lemmas, use_mbqi, FIRST_RLIMIT, seed) for seed, use_mbqi in product(SEEDS, (False, True))
        ]
        core = self.refute_quickly(formulas, lemmas)
        return self._first_core(formulas, attempts) if core is None else core

    def refute_selected(self, formulas: Sequence[Term], lemmas: Sequence[Lemma], effort: int = 1) -> LemmaCore:
        """Like ``refute_quickly``, with further attempts that suit lemmas which claim that something exists."""
        plain = LemmaQuery(lemmas, use_mbqi=False, rlimit=effort * EASY_RLIMIT)
        core = self._first_core(formulas, [plain, *_with_terms(plain)])
        return self.refute_quickly(formulas, lemmas, effort) if core is None else core

    def refute_lazily(self, formulas: Sequence[Term], lemmas: Sequence[Lemma]) -> LemmaCore:
        """Like ``refute``, for formulas that name a further node for each node, which Z3 would follow too far."""
        lazy = [LemmaQuery(lemmas, False, SHORT_RLIMIT, seed, is_lazy=True) for seed in SEEDS[:2]]
        core = self._first_core(formulas, lazy)
        return self.refute(formulas, lemmas) if core is None else core

    def holds_in_any_state(self, lemma: Lemma) -> bool:
        """Return whether induction on the number of nodes proves ``lemma``."""
        if not claims_an_extreme(lemma.formula):
            return False
        attempts = [LemmaQuery((), use_mbqi, EASY_RLIMIT) for use_mbqi in (False, True)]
        if z3.is_quantifier(lemma.formula):  # the whole lemma is the claim
            attempts.append(LemmaQuery((), use_mbqi=False, rlimit=FIRST_RLIMIT, is_lazy=True))
        return self._first_core(least_violation(lemma.closed), attempts) is not None

    def _by_cases(self, formulas: Sequence[Term], lemmas: Sequence[Lemma], cases: Sequence[Term]) -> LemmaCore:
        used: set[Lemma] = set()
        attempts = [
            LemmaQuery(lemmas, use_mbqi=False, rlimit=FIRST_RLIMIT),
            LemmaQuery(lemmas, use_mbqi=False, rlimit=FIRST_RLIMIT, seed=SEEDS[-1]),
            LemmaQuery(lemmas, use_mbqi=False, rlimit=SHORT_RLIMIT, is_lazy=True),
        ]
        for case in cases:
            core = self._first_core([*formulas, case], attempts)
            if core is None:
                return None
            used.update(core)
        return [lemma for lemma in lemmas if lemma in used]

    @cached_property
    def _instance(self) -> SmallInstance:
        return SmallInstance(self._rules, max(NODES, self._rules.vocabulary.min_nodes))

    def _first_core(self, formulas: Sequence[Term], attempts: Sequence[LemmaQuery]) -> LemmaCore:
        for attempt in attempts:
            flags = {f"lemma {k}": lemma for k, lemma in enumerate(attempt.lemmas)}
            premises = (_premise(name, lemma) for name, lemma in flags.items())
            query = and_(*self._rules.axioms, *formulas, *premises)
            used = try_unsat_core(query, attempt, [*flags])
            if used is not None:
                return [flags[name] for name in used]
        return None


def _with_terms(attempt: LemmaQuery) -> list[LemmaQuery]:
    """Return the attempt with further terms if a lemma names a node, such as the highest, and otherwise none."""
    names_a_node = any(not lemma.variables and claims_an_extreme(lemma.formula) for lemma in attempt.lemmas)
    return [attempt._replace(adds_terms=True)] if names_a_node else []


def _restarts(lemmas: Sequence[Lemma]) -> list[LemmaQuery]:
    return [LemmaQuery(lemmas, use_mbqi=True, rlimit=FIRST_RLIMIT, seed=seed, is_lazy=True) for seed in RESTART_SEEDS]


@lru_cache(maxsize=1024)
def _premise(flag: str, lemma: Lemma) -> Term:
    return z3.Implies(z3.Bool(flag), lemma.closed)


def find_unsat_core(text: str, names: Sequence[str] = ()) -> Sequence[str] | None:
    """Return a subset of the flags ``names`` that contradicts the script ``text``, or None if Z3 finds none."""
    easy = LemmaQuery((), use_mbqi=False, rlimit=EASY_RLIMIT)
    short = [LemmaQuery((), use_mbqi, SHORT_RLIMIT, seed) for seed, use_mbqi in product(SEEDS, (False, True))]
    lazy = [LemmaQuery((), False, SHORT_RLIMIT, seed, is_lazy=True) for seed in SEEDS]
    with_terms = LemmaQuery((), use_mbqi=False, rlimit=SHORT_RLIMIT, adds_terms=True)
    long = LemmaQuery((), use_mbqi=False, rlimit=LONG_RLIMIT)
    attempts = [easy, lazy[0], with_terms, *short[:2], *lazy[1:], long, *short[2:], *_restarts(())]
    return next((core for attempt in attempts if (core := try_unsat_core(text, attempt, names)) is not None), None)


def try_unsat_core(query: str | Term, attempt: LemmaQuery, names: Sequence[str] = ()) -> Sequence[str] | None:
    """Make one attempt of ``find_unsat_core``, in a fresh context so that earlier attempts have no influence."""
    check_deadlines()

    _keep_freed_memory()
    # A solver ignores its own option of that name.
    with global_parameter("smt.qi.eager_threshold", 1.0) if attempt.is_lazy else nullcontext():
        context = new_context()
        solver = z3.SimpleSolver(ctx=context)
        solver.set("smt.random_seed", attempt.seed)
        solver.set("smt.mbqi", attempt.use_mbqi)
        solver.set("smt.phase_selection", 0)  # a lemma counts as false until it is needed
        solver.set("rlimit", attempt.rlimit)
        if attempt.adds_terms:
            parts = z3.parse_smt2_string(query, ctx=context) if isinstance(query, str) else [query.translate(context)]
            solver.add(with_ground_terms(z3.And(*parts, context)))
        elif isinstance(query, str):
            solver.from_string(query)
        else:  # not by way of text, whose form depends on what else refers to the terms
            solver.add(query.translate(context))
        result = check(solver, *(z3.Bool(name, context) for name in names))

    if result != z3.unsat:
        return None
    core = {flag.decl().name() for flag in solver.unsat_core()}
    return [name for name in names if name in core]


@cache
def _keep_freed_memory() -> None:
    """Let each context reuse the pages of the last one. New pages take longer than an easy query.

    glibc keeps free memory of up to twice the size of the largest block that it has unmapped, if that is below 32 MiB.
    """
    bytes(30 * 2**20)
