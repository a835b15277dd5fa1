"""Forces each reduction on, and compares it with the exact search. Each function returns whether it was at work.

In a check of so small a model, the exact search would answer first.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from random import Random

import pytest

from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.check import ZoneCheck
from conclave.checking.adapters.explorer.zones.eager import EagerFindings
from conclave.checking.adapters.explorer.zones.findings import ZoneFindings
from conclave.checking.adapters.explorer.zones.hulls import HullFindings
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.any_stall import any_stall
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.zones.audit import random_walk
from conclave.engines.zones.search import ZoneSearch
from conclave.language.data.lifted_bounds import is_saturated
from conclave.language.timeouts.waits import has_instants
from conclave.questions.ahead import JobsAhead
from conclave.questions.search import FoldedSearch
from conclave.semantics.requests.questions import longest_stall, with_longer_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.results.scope_text import SKIPS_IGNORED
from conclave.semantics.results.verdict import Run
from conclave.verdicts.evidence import ForAnyStall
from tests.editing import edited
from tests.language.snippets import load_class
from tests.reductions.agreement import compare_quiet_moments, compare_verdicts
from tests.reductions.draft import Shape
from tests.reductions.features import draw

_MAX_STATES = 20_000
_MAX_WORK = 2.0
"""Of a search of hulls, in nominal seconds."""


def check_alone(model, engine: str = "explorer", *, is_symmetric: bool = False, **fields) -> Run:
    """Check a model without any reduction but those that the arguments allow."""
    options = {"reduced_only": True} if engine == "por" else {"exhaustive": True, "no_symmetry": not is_symmetric}
    fields = {"zones_may_drop_messages": False, "prefers_zones": True, "is_bounded": True, **fields}
    request = Request(model, memory=512 << 20, threads=1, has_company=True, max_states=_MAX_STATES, **fields)
    return run_engine(request.with_options(options), engine)


@contextmanager
def low_thresholds(are_low: bool = True) -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(LOW_THRESHOLDS, str(int(are_low)))
        yield


def _checks_of_zones(model, **fields) -> tuple[Run, list[ZoneCheck]]:
    """Check a model, and also return the complete searches of zones behind the result, such as those for drift."""
    checks = []
    run = ZoneCheck.run
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ZoneCheck, "run", lambda check: checks.append(check) or run(check))
        result = check_alone(model, **fields)
    return result, [check for check in checks if check.exact.runs is not None or check.exact.search.has_failed]


def _to_its_end(hulls: HullFindings, check: ZoneCheck) -> bool:
    """Finish a search beside an exact one, and compare their verdicts. Return whether it has proved something."""
    walks = PiecesAhead("audit", partial(random_walk, hulls.search, check._model))
    try:
        while not hulls.is_over and hulls.search.seconds < _MAX_WORK:
            hulls.advance(walks, JobsAhead())
    except FullLink:
        assert check.exact.runs is None
    has_proof = any(verdict.is_proof for verdict in hulls.verdicts.values())
    assert not (has_proof and check.exact.runs is None), "the model error is lost"
    exact = (verdict for name, verdict in check.exact.verdicts.items() if name not in check.exact.undecided)
    compare_verdicts(hulls.verdicts.values(), exact)
    return has_proof


def _arguments_of_hulls(check: ZoneCheck) -> tuple:
    """Hulls take over what the exact search has found, so they get one that has yet to begin."""
    check.exact.search.abandon()  # its model error would stop them, too
    arguments = check._request.silent(), check._model, check._conditions
    return *arguments, ZoneFindings(*arguments, ZoneSearch(check._space))


def hulls(source: str, rng: Random, shape: Shape) -> bool:
    has_merged = False
    with low_thresholds(shape.is_symmetric):
        for check in _checks_of_zones(load_class(source)(), is_symmetric=shape.is_symmetric)[1]:
            found = HullFindings(*_arguments_of_hulls(check))
            has_merged |= _to_its_end(found, check) and found.search.fields.stored < check.exact.search.fields.stored
    return has_merged


def eager_steps(source: str, rng: Random, shape: Shape) -> bool:
    has_reordered = False
    with low_thresholds(shape.is_symmetric):
        for check in _checks_of_zones(load_class(source)(), is_symmetric=shape.is_symmetric)[1]:
            for has_hulls in (True, False) if check._locality else ():
                eager = EagerFindings(*_arguments_of_hulls(check), check._locality)
                if not has_hulls:
                    eager.begin_without_hulls()
                has_reordered |= _to_its_end(eager, check) and eager.search.fields.eager_zones > 0
                if eager.runs is not None and eager.runs.zones.search is eager.search:
                    compare_quiet_moments(eager, check.exact, check._locality, shape.is_symmetric)
    return has_reordered


def refreshing_deliveries(source: str, rng: Random, shape: Shape) -> bool:
    has_reordered = False
    with low_thresholds(shape.is_symmetric):
        for check in _checks_of_zones(load_class(source)(), is_symmetric=shape.is_symmetric)[1]:
            eager = check._locality and EagerFindings(*_arguments_of_hulls(check), check._locality)
            if eager and eager.begin_with_refreshing():
                has_reordered |= _to_its_end(eager, check) and eager.search.fields.eager_zones > 0
                if eager.runs is not None and eager.runs.zones.search is eager.search:
                    compare_quiet_moments(eager, check.exact, check._locality, shape.is_symmetric)
    return has_reordered


def dead_variables(source: str, rng: Random, shape: Shape) -> bool:
    model = load_class(source)()
    drops_messages = rng.random() < 0.5
    with low_thresholds():
        reduced, checks = _checks_of_zones(model, is_symmetric=True, zones_may_drop_messages=drops_messages)
    compared = compare_verdicts(reduced.verdicts, check_alone(model).verdicts)
    return bool(compared) and any(check._automaton.resets for check in checks)


def _may_take_ticks(model, rng: Random) -> dict[str, bool]:
    return {"prefers_zones": has_instants(model) or rng.random() < 0.7}


def symmetry(source: str, rng: Random, shape: Shape) -> bool:
    model = load_class(source)()
    method = _may_take_ticks(model, rng)
    with low_thresholds():
        reduced, checks = _checks_of_zones(model, is_symmetric=True, **method)
    compared = compare_verdicts(reduced.verdicts, check_alone(model, **method).verdicts)
    has_representatives = reduced.figures is not None and reduced.figures.representatives is not None
    return bool(compared) and (has_representatives or any(len(check._renamings or ()) > 1 for check in checks))


def ignored_messages(source: str, rng: Random, shape: Shape) -> bool:
    model = load_class(source)()
    method = _may_take_ticks(model, rng)
    allowed = {"may_drop_messages": True, "zones_may_drop_messages": True, "is_symmetric": shape.is_symmetric}
    with low_thresholds():
        reduced = check_alone(model, **allowed, **method)
    compared = compare_verdicts(reduced.verdicts, check_alone(model, **method).verdicts)
    return bool(compared) and any(SKIPS_IGNORED in verdict.scope for verdict in reduced.verdicts)


def folded_links(source: str, rng: Random, shape: Shape) -> bool:
    """The proofs for a very short stall are many, so folding has many to refuse."""
    model = load_class(source)()
    stall = longest_stall(model)
    short = check_alone(with_longer_stall(model, 1 - stall))
    request = Request(short.model, memory=512 << 20, threads=1, is_single=True, widening_seconds=1e-9)
    evidence = any_stall(request, short, FoldedSearch(), _MAX_STATES)
    proofs = [one.folded for one in evidence if isinstance(one, ForAnyStall)]
    return bool(
        proofs and compare_verdicts(proofs, check_alone(with_longer_stall(model, stall)).verdicts, covers_more=True)
    )


def saturated_gaps(source: str, rng: Random, shape: Shape) -> bool:
    """The exact search has a bound on the terms."""
    model = load_class(source)()
    method = _may_take_ticks(model, rng)
    reduced = check_alone(model, **method)
    if not is_saturated(reduced.model):
        return False
    bounded = edited(source, "self.term[i] += 1", "within(self.term[i] < 5); self.term[i] += 1")
    return bool(
        compare_verdicts(reduced.verdicts, check_alone(load_class(bounded)(), **method).verdicts, covers_more=True)
    )


def por(source: str, rng: Random, shape: Shape) -> bool:
    model = load_class(source)()
    if has_instants(model):  # the engine refuses it
        return False
    reduced = check_alone(model, "por", prefers_zones=False)
    if reduced.figures is None:
        return False
    exact = check_alone(model, prefers_zones=False)
    compared = compare_verdicts(reduced.verdicts, exact.verdicts)
    return bool(compared) and exact.is_complete and reduced.figures.states < exact.figures.states


@dataclass(frozen=True)
class Reduction:
    """shapes: those of the drafts on which it can work."""

    compare: Callable[[str, Random, Shape], bool]
    shapes: tuple[Shape, ...]

    def meets(self, features: Sequence[str], seed: int) -> bool:
        """Compare on one draft, and return whether the reduction was at work."""
        rng = Random(f"{self.compare.__name__} {' '.join(features)} {seed}")
        shape = rng.choice(self.shapes)
        source = draw(rng, shape, *features)
        try:
            return self.compare(source, rng, shape)
        except Exception as failure:
            failure.add_note(source)
            raise


_TRIO = Shape()
_PAIR = Shape(n=2, terms="ladder")
_SLOW_PAIR = Shape(n=2, latencies=(2, 3))
_TALLY = replace(_PAIR, has_tally=True)
_UNTIMED = Shape(is_timed=False, terms="ladder", invariants=1)


def _symmetric(*shapes: Shape) -> tuple[Shape, ...]:
    return tuple(replace(shape, is_symmetric=True) for shape in shapes)


REDUCTIONS = {
    one.compare.__name__: one
    for one in (
        Reduction(eager_steps, (_TRIO, _TRIO, _TRIO, *_symmetric(_TRIO))),
        Reduction(refreshing_deliveries, (replace(_TRIO, latencies=(0,), has_detector=True),)),
        Reduction(
            dead_variables, (_TALLY, replace(_TALLY, terms="int"), replace(_TALLY, slow_links=1), *_symmetric(_TALLY))
        ),
        Reduction(hulls, (_SLOW_PAIR, replace(_SLOW_PAIR, slow_links=1), *_symmetric(_SLOW_PAIR))),
        Reduction(folded_links, (Shape(n=2, slow_links=1),)),
        Reduction(ignored_messages, (_PAIR, replace(_PAIR, slow_links=1), *_symmetric(_PAIR))),
        Reduction(symmetry, _symmetric(_PAIR, _TRIO, replace(_UNTIMED, n=2, invariants=12))),
        Reduction(saturated_gaps, (replace(_PAIR, terms="int"), *_symmetric(replace(_PAIR, terms="int")))),
        Reduction(por, (_UNTIMED, replace(_UNTIMED, n=2))),
    )
}
