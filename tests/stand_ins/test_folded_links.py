"""A ✓ for a stall of any length is true of a long one, and a ◐ of the stall that it names."""

from collections import Counter

import pytest

from conclave.checking.adapters.explorer.zones.check import check_folded
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.any_stall import FOLDED_LINKS
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.cutoffs import CutoffKind
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, limit_just_missed, named_limit, proofs_by
from tests.stand_ins.models import backlog, first_suitable
from tests.stand_ins.questions import usual_claims
from tests.stand_ins.runs import all_runs

pytestmark = pytest.mark.soundness

LONG_STALL = 28


def draw(rng):
    source = backlog(rng)
    runs = all_runs(source, 3000, longest_stall=LONG_STALL)
    return source, Case(source, usual_claims(rng, runs), limit_just_missed(runs)), runs


@batches(1, middle=5, full=60)
def test_backlogs(seeds: range, answers, monkeypatch) -> None:
    monkeypatch.setenv(WIDENING_SECONDS, "1e-9")  # enough to fold the links, but not to try a longer stall
    compared = Counter()
    for seed in seeds:
        source, case, long_runs = first_suitable(seed, draw)
        case.compare_proofs(check_folded(case.request()).verdicts, long_runs)
        verdicts = run_engine(case.request(is_single=True)).verdicts
        for stall in {named_limit(verdict, CutoffKind.STALL) for verdict in verdicts}:
            runs = long_runs if stall is None else all_runs(source, 10_000, longest_stall=stall)
            case.compare_proofs((one for one in verdicts if named_limit(one, CutoffKind.STALL) == stall), runs)
        compared += case.compared
    assert proofs_by(FOLDED_LINKS, answers) and compared["✓"] and compared["◐"], compared
