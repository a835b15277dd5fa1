"""Each artificial limit stays on a proof until evidence about that very limit removes it."""

from dataclasses import replace

import pytest

from conclave import Clocks, Election, Network, Param, Range, Var, check, invariant, receive, rule, timeout, when
from conclave.semantics.results.covering import covers, is_lifted, shared_cutoffs
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.results.limits import WITHOUT_FULL_LINKS, WITHOUT_MODEL_ERRORS, Limit, LimitKind
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import BoundedBy, Carries, ForAnyStall, RelatedAnswer, Widened

pytestmark = pytest.mark.soundness

ALL_CUTOFFS = tuple(Cutoff(kind, kind.value) for kind in CutoffKind)
BOUND = Limit(LimitKind.WITHIN, "term < 2")
OPEN_SIZE = Limit(LimitKind.OPEN_SIZE, "runs with at most 2 files")
OF_ENGINE = Limit(LimitKind.SPREAD, "counters are at most 3 apart", is_of_engine=True)


def proof(*limits, name="p", bounded_by=(), **fields) -> Verdict:
    verdict = Verdict(name, Outcome.HOLDS, "", "", extent=Extent(Method.SYMBOLIC, limits=limits), **fields)
    return verdict.revise_proof(bounded_by=bounded_by)


def revised(known: Verdict, *evidence) -> Verdict:
    return decide(Run(None, "", {}, (known,)), evidence).verdict("p")


def test_a_proof_keeps_all_limits_of_its_search():
    bounded = revised(proof(), BoundedBy("p", ALL_CUTOFFS), BoundedBy("q", ()))
    assert (bounded.sign, bounded.bounded_by) == ("◐", ALL_CUTOFFS)


@pytest.mark.parametrize("cutoff", ALL_CUTOFFS, ids=lambda cutoff: cutoff.text)
def test_a_proof_for_any_stall_removes_only_the_limit_of_stalls(cutoff):
    wider = revised(proof(BOUND, bounded_by=(cutoff,)), ForAnyStall(proof(), ()))
    assert wider.sign == ("✓" if cutoff.kind is CutoffKind.STALL else "◐")
    assert wider.limits == (BOUND,)


def test_a_wider_proof_keeps_its_own_limits():
    wider = revised(proof(bounded_by=ALL_CUTOFFS[:1]), Widened(proof(bounded_by=ALL_CUTOFFS[1:]), 4))
    assert (wider.bounded_by, wider.widening) == (ALL_CUTOFFS[1:], 4)


def test_proofs_share_only_the_lower_of_two_limits():
    near, far = (Cutoff(CutoffKind.STALL, f"for stalls up to {length}") for length in (10, 40))
    assert shared_cutoffs([proof(bounded_by=(far,)).revise_search(widening=4), proof(bounded_by=(near,))]) == (near,)


def test_a_variant_that_outgrows_its_sizes_tells_nothing():
    unknown = Verdict("p", Outcome.UNKNOWN, "", "")
    assert revised(unknown, RelatedAnswer(proof().revise_refutation(overflow="net"), ~Carries.NOTHING)) is unknown
    assert not covers(unknown)


@pytest.mark.parametrize(
    ("others", "expected"),
    [([BOUND], False), ([OF_ENGINE], False), ([OPEN_SIZE], False), ([WITHOUT_MODEL_ERRORS], False), ([], True)],
    ids=["fewer runs", "a limit of the engine", "a size", "errors left out", "the same runs"],
)
def test_a_size_is_lifted_only_by_a_proof_that_the_same_runs_have_no_error(others, expected):
    assert is_lifted(OPEN_SIZE, proof(OPEN_SIZE), [proof(*others, name="no model error")]) == expected
    assert not is_lifted(OPEN_SIZE, proof(OPEN_SIZE), [proof(*others, name="q")])


@pytest.mark.parametrize(
    "kind", sorted({*LimitKind} - {LimitKind.CAPACITY, LimitKind.OPEN_SIZE, LimitKind.MODEL_ERRORS}, key=str)
)
def test_the_absence_of_errors_lifts_no_limit_on_ordinary_runs(kind):
    limit = Limit(kind, "some runs")
    assert not is_lifted(limit, proof(limit), [proof(name="no model error")])


def test_a_known_error_withdraws_a_proof_that_leaves_out_full_links():
    error = replace(proof(name="no model error"), outcome=Outcome.MODEL_ERROR)
    assert covers(proof(WITHOUT_FULL_LINKS))
    assert not covers(proof(WITHOUT_FULL_LINKS), [error])


def limits_of(model, name: str, **arguments) -> tuple[str, set[CutoffKind]]:
    verdict = check(model, properties=name, threads=1, **arguments).verdict(name)
    return verdict.sign, {cutoff.kind for cutoff in verdict.bounded_by}


class Pair(Election):
    n = Param(2)
    claims = ()

    def is_leader(self, i):
        return i == 0


class Echo(Pair):
    """A message is heard twice if it is duplicated. A link with room for one message cannot show that."""

    room = Param(1)
    is_sent = Var(bool)
    heard = Var(Range(3))
    net = Network(Election.Node, carries=bool, capacity=room)

    @rule(by=None)
    def send(self):
        when(not self.is_sent)
        self.is_sent = True
        self.net.send(0, 1, True)

    @receive(net)
    def hear(self, i, sender, message):
        self.heard += 1

    @invariant
    def hears_once(self):
        return self.heard < 2


def test_a_link_without_room_for_a_duplicate_limits_the_proof():
    assert limits_of(Echo, "hears once", duplicates=1) == ("◐", {CutoffKind.SIZE})
    assert limits_of(Echo, "hears once", duplicates=1, room=2) == ("✗", set())


class Ticker(Pair):
    count = Var(Range(3))

    @timeout(i=Election.Node, after=20)
    def count_up(self, i):
        when(self.count < 2)
        self.count += 1

    @invariant
    def is_small(self):
        return self.count <= 2


def test_the_default_length_of_a_suspend_limits_the_proof():
    assert limits_of(Ticker, "is small", suspends=1) == ("◐", {CutoffKind.SUSPENDS})


def test_the_tick_that_conclave_chooses_limits_a_proof_with_steps_of_drift():
    class Drifting(Ticker, Clocks):
        pass

    assert limits_of(Drifting, "is small", drift=10, engine="bdd") == ("◐", {CutoffKind.RESOLUTION})
