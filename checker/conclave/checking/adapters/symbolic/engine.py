"""The engines ``bmc``, ``pdr`` and ``induction``, in which a SAT or SMT solver decides: which methods each one tries.

An engine is a list of stages, which ``stages.py`` carries out. ``induction`` also has the proof from the model's
lemmas. Every command loads this module to list the engines, so it imports the solvers only when it checks a model.
"""

from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any, ClassVar

from conclave.base.cores import usable_cores
from conclave.base.outputs import FileKind
from conclave.checking.engine import Engine, PortfolioRole, timed_run
from conclave.engines.smt.effort import BOUNDED, INDUCTION, REACHABILITY, Effort, Stage
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.lemmas import has_dedicated_lemma, needs_history
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import SHORT_LATENCY
from conclave.questions.time_method import time_method
from conclave.semantics.requests.request import Option, Request
from conclave.semantics.results.verdict import Outcome, Run

DEPTH = Option(
    name="depth",
    default=20,
    help="bmc covers all runs of up to K steps, and some longer ones; induction tries k up to K (default: 20)",
    metavar="K",
    parse=int,
    least=0,
)
NO_LEMMAS = Option("no_lemmas", False, "prove by plain k-induction, or by the end of all runs")
TRY_PROOFS = Option("try_proofs", False, "also try the proofs of --engine induction")
CERTIFICATE = Option[Path | None](
    name="certificate",
    default=None,
    help="write the invariant that proves the property, for any solver (see conclave verify-certificate)",
    metavar="FILE.smt2",
    parse=Path,
    writes=FileKind.CERTIFICATE,
)
LEMMAS = Option[Path | None](
    name="lemmas",
    default=None,
    help="write the guessed lemmas and measures as a subclass of the model, which is proved without guessing",
    metavar="FILE.py",
    parse=Path,
)
"""For ``every-n``, which shares ``CERTIFICATE``. Each check imports both, and few the code that writes their files."""


FIRST_DEPTHS = (3, 6)
"""All properties are searched to these depths before any is searched deeper.

Without them, a shallow violation waits for the deep search of each property before it. Each further depth takes a share
of the time. They change only how soon an answer comes, and no test depends on the values.
"""


class SymbolicEngine(Engine):
    """Base class of the solver engines; ``name`` selects the method."""

    options: ClassVar[tuple[Option[Any], ...]] = (DEPTH, CERTIFICATE)
    is_cross_checker = True

    def supports(self, formula: Formula | None) -> bool:
        return formula is None

    def stages(self, request: Request, full: Effort) -> list[Stage]:
        """Return what is tried on each undecided property, in order. ``full`` is the effort that the user allows."""
        return [Stage(self.name, full)]

    def check(self, request: Request) -> Run:
        from conclave.checking.adapters.symbolic.stages import check_in_stages

        stages = self.stages(request, _full_effort(request))
        return check_in_stages(request, self, stages, request.option(CERTIFICATE))


def _full_effort(request: Request) -> Effort:
    from conclave.engines.smt.limits import z3_megabytes

    known = request.tactics.known_depth
    depth = request.option(DEPTH)
    return Effort(
        depth if known is None else max(known, depth),
        memory=z3_megabytes(request.memory),
        known_depth=known,
        use_lemmas=not request.option(NO_LEMMAS),
        wants_invariant=request.option(CERTIFICATE) is not None,
    )


class BoundedSearchEngine(SymbolicEngine):
    """Bounded model checking in rounds of steps. It finds deep violations, and proofs if all runs end."""

    name = BOUNDED
    summary = "bounded model checking up to --depth, with Z3 or CaDiCaL"
    options = (*SymbolicEngine.options, TRY_PROOFS)
    role = PortfolioRole(time_share=1, memory_share=0.25, options={TRY_PROOFS.name: True}, long_share=0.5, proves=False)

    def supports(self, formula: Formula | None) -> bool:
        return formula is None or not is_ctl(formula)

    def check(self, request: Request) -> Run:
        if not time_method(request, self.name).is_by_delays:
            return super().check(request)
        from conclave.checking.adapters.symbolic.delays import check_with_delays

        return check_with_delays(request, request.option(DEPTH), super().check, request.option(TRY_PROOFS))

    def stages(self, request: Request, full: Effort) -> list[Stage]:
        # A shallow stage could end the check with a proof that has no invariant for the certificate.
        depths = [] if full.wants_invariant else [depth for depth in FIRST_DEPTHS if depth < full.depth]
        searches = [Stage(BOUNDED, replace(full, depth=depth, rounds_only=True)) for depth in depths]
        searches.append(Stage(BOUNDED, full))
        if not request.option(TRY_PROOFS):
            return searches

        # A quick proof saves the deeper searches, which are slowest if there is nothing to find.
        first, *deeper = searches
        return [first, Stage(INDUCTION, replace(full, is_quick=True)), *deeper, Stage(INDUCTION, full)]


class ProvingEngine(SymbolicEngine):
    """An engine that looks for an inductive invariant. With real durations, zones supply that."""

    def check(self, request: Request) -> Run:
        method = time_method(request, self.name)
        if not method.is_by_zones:
            return super().check(request)
        from conclave.checking.adapters.symbolic.stages import check_in_stages
        from conclave.checking.adapters.symbolic.turns import prove_in_turns
        from conclave.checking.adapters.symbolic.zone_proofs import prove_with_zones

        certificate = request.option(CERTIFICATE)
        by_zones = partial(prove_with_zones, engine=self.name, certificate=certificate, check_with_ticks=super().check)
        if not method.has_fallback:
            return by_zones(request)
        stages = [Stage(self.name, replace(_full_effort(request), is_quick=True))]
        by_short_proofs = partial(check_in_stages, engine=self, stages=stages, certificate=certificate)
        return prove_in_turns(request, by_zones, by_short_proofs)


class PdrEngine(ProvingEngine):
    """Property-directed reachability, alternating with other methods (``engines/smt/portfolio.py``)."""

    name = REACHABILITY
    summary = "IC3/PDR with Z3's Spacer: an invariant, or a violation"


class InductionEngine(ProvingEngine):
    """k-induction, in turns with others (``engines/smt/portfolio.py``); for LTL, a proof that all runs end."""

    name = INDUCTION
    summary = "k-induction with the model's lemmas; liveness if all runs end"
    options = (*SymbolicEngine.options, NO_LEMMAS)
    role = PortfolioRole(time_share=2, memory_share=0.25)

    def decidable(self, request: Request) -> frozenset[str]:
        return request.selection.names - {NO_MODEL_ERROR.name}

    def check(self, request: Request) -> Run:
        from conclave.base.shared_work import sharing_work
        from conclave.checking.adapters.symbolic.lemma_verdicts import provable_formulas
        from conclave.checking.adapters.symbolic.lemmas_first import check_lemmas_first
        from conclave.checking.adapters.symbolic.turns import with_quick_liveness

        with sharing_work(cores_for_proofs(request)):
            if request.question.is_beside_explorer:
                return self._prove_from_lemmas(request)
            if request.option(NO_LEMMAS) or not provable_formulas(request.selection):
                return super().check(request)
            method = time_method(request, self.name)
            if method.is_by_zones and not method.has_fallback:
                return super().check(request)
            certificate = request.option(CERTIFICATE)
            has_invariants = bool(request.selection.states) and certificate is None
            if not method.is_by_zones or not has_invariants or has_fitting_lemmas(request):
                return check_lemmas_first(request, certificate, partial(self._check_states, request))

            # The proof from lemmas counts single ticks, and could use up the time that zones need.
            names = [prop.name for prop in (NO_MODEL_ERROR, *request.selection.states)]
            by_zones = self._check_states(request, names)
            if by_zones.interrupted or any(verdict.overflow for verdict in by_zones.verdicts):
                return by_zones
            by_lemmas = partial(check_lemmas_first, certificate=None, fallback=lambda _: by_zones)
            if _may_count_ticks(request):
                return by_lemmas(request)
            return with_quick_liveness(request, by_zones, by_lemmas)

    def _prove_from_lemmas(self, request: Request) -> Run:
        """Try only the proof from lemmas: ``bmc --try-proofs`` has the other methods."""
        from conclave.checking.adapters.symbolic.lemma_verdicts import LemmaCheck
        from conclave.engines.smt.lemmas.prover import OpenErrors

        request.report_activity("a proof from lemmas", is_promising=has_fitting_lemmas(request))
        verdicts = []
        for verdict in LemmaCheck(request).verdicts(request.deadline.remaining, OpenErrors.FULL_LINK):
            verdicts.append(verdict)
            if verdict.outcome is Outcome.HOLDS and request.listener.on_verdict is not None:
                request.listener.on_verdict(verdict)
        return timed_run(request, request.model, verdicts, ())

    def _check_states(self, request: Request, names: list[str]) -> Run:
        """Check these state properties. A certificate, if one is wanted, is about the temporal property."""
        options = {name: value for name, value in request.options.items() if name != CERTIFICATE.name}
        return super().check(request.for_properties(names).with_options(options))


def _may_count_ticks(request: Request) -> bool:
    """Return whether liveness gets any amount of work. If ticks are slow to compile, the user has to ask for that."""
    model = request.model
    is_wanted = bool(request.properties or model.lemma_names) or not request.question.is_single
    return is_wanted or timing_of(model).latency <= SHORT_LATENCY


def cores_for_proofs(request: Request) -> int:
    if request.resources.has_company:
        return 1
    return request.threads or usable_cores()


def has_fitting_lemmas(request: Request) -> bool:
    """Return whether the model's lemmas are likely to prove the request for this one size. It affects only speed."""
    model = request.model
    if not model.lemma_names:
        return False
    if any(needs_history(model, name) for name in model.lemma_names):  # only ``every-n`` keeps a history
        return False
    if not request.selection.temporal:
        return True

    # Lemmas for safety rarely prove liveness, and those that come with measures are meant for ``every-n``.
    has_liveness_lemma = any(has_dedicated_lemma(model, prop.name) for prop, _ in request.selection.temporal)
    return has_liveness_lemma and not marked_names(type(model), MEASURE)
