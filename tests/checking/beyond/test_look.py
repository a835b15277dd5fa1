"""Generated drafts with terms, whose verdicts beyond the horizon are known by construction."""

from itertools import product
from runpy import run_path

import pytest

from conclave.base.deadline import OutOfTime
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.refuting.walks import look
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.workers.serialization import from_bytes, to_bytes
from tests.checking.beyond.term_drafts import CLIMB, DEFAULTS, DUEL, HEAD
from tests.random_cases import some

HOLDS, VIOLATED, UNKNOWN = Outcome.HOLDS, Outcome.VIOLATED, Outcome.UNKNOWN


VOTE = """
    Message = Record(is_vote=bool, term=Term)
    term = Map(Election.Node, Term)
    net = Network(Election.Node, carries=Message, order={order})

    @rule(i=Election.Node)
    def time_out(self, i):
        when(not any(self.leads.values()))
        within(self.term[i] < {bound})
        self.term[i] += 1
        self.net.send(i, 1 - i, self.Message(is_vote=False, term=self.term[i]))

    @receive(net, fair={fair!r})
    def on_message(self, i, sender, message):
        if {wins} or (message.is_vote and message.term == self.term[i]):
            self.leads[i] = True
        elif message.term > self.term[i]:
            self.term[i] = message.term
            self.net.send(i, sender, self.Message(is_vote=True, term=message.term))
"""


WRAP = """
    Message = Record(is_vote=bool, term=Term)
    term = Map(Election.Node, Term)
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node)
    def time_out(self, i):
        when(not any(self.leads.values()))
        within(self.term[i] < 2)
        self.term[i] += 1
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.Message(is_vote=False, term=self.term[i]))

    @receive(net)
    def on_message(self, i, sender, message):
        if message.is_vote and message.term == self.term[i]:
            self.leads[i] = True
        elif message.term > self.term[i]:
            self.term[i] = message.term
            self.leads[i] = False
            self.net.send(i, sender, self.Message(is_vote=True, term=message.term))

    @invariant
    def claim(self):
        return not (self.leads[0] and self.leads[1]) or self.term[0] % {modulus} != self.term[1] % {modulus}
"""

TERMS = [("int", "3"), ("Range(4)", "3"), ("Range(lambda m: m.terms + 1)", "self.terms"), ("int", "self.terms")]


@pytest.fixture
def draft(tmp_path):
    def write(body, **blanks):
        path = tmp_path / "draft.py"
        path.write_text((HEAD + body).format(**DEFAULTS | blanks))
        return run_path(str(path))["Draft"]()

    return write


def verdict_of(model, name, engine="explorer", **request):
    """Return a verdict as a report gets it from another process."""
    run = run_engine(Request(model, properties=[name], **request), engine)
    return simplify_traces(from_bytes(to_bytes(run), lambda: model)).verdict(name)


@pytest.mark.parametrize(("term", "bound"), TERMS)
def test_a_duel_never_ends(draft, term, bound):
    model = draft(DUEL, term=term, bound=bound)
    verdict = verdict_of(model, "termination")
    assert (verdict.outcome, verdict.beyond) == (VIOLATED, "highest < 3")
    assert "Each time round, highest grows by 2" in verdict.trace.remark
    assert verdict_of(model, "termination", is_bounded=True).outcome is HOLDS


@pytest.mark.middle
@pytest.mark.parametrize(("terms", "order", "fair"), some(list(product(TERMS, ["FIFO", "ANY"], ["weak", "strong"])), 6))
def test_votes_may_be_split_forever(draft, terms, order, fair):
    model = draft(VOTE, term=terms[0], bound=terms[1], order=order, fair=fair)
    run = run_engine(Request(model, properties=["termination"]))
    assert run.verdict("termination").outcome is VIOLATED


ENDINGS = [
    (DUEL, {"wins": "self.highest > {}"}),
    (DUEL, {"wins": "self.ballot[i] == {}"}),
    (DUEL, {"appoints": "self.highest > {}"}),
    (DUEL, {"appoints": "self.highest > {} and self.ballot[0] is None", "fair": "strong"}),
    (VOTE, {"wins": "message.term >= {}", "order": "ANY"}),
]


@pytest.mark.parametrize(("ending", "last"), some(list(product(ENDINGS, [7, 300, 10**6])), 8))
def test_a_loop_that_ends_however_late_is_no_counterexample(draft, ending, last):
    body, blanks = ending
    model = draft(body, **{name: text.format(last) for name, text in blanks.items()})
    assert verdict_of(model, "termination").outcome is HOLDS


@pytest.mark.parametrize(
    "blanks",
    [
        {"appoints": "20 < self.highest < 500"},
        {"higher": "(self.highest // 2 + 1) * 2 + i", "bound": "6"},
        {"wins": "self.highest % 5 == 7"},
        {"bound": "70"},
    ],
)
def test_a_loop_is_proved_although_its_rounds_differ(draft, blanks):
    assert verdict_of(draft(DUEL, **blanks), "termination").outcome is VIOLATED


@pytest.mark.parametrize(
    "blanks",
    [
        {"higher": "2 * self.highest + 1"},
        {"wins": "self.highest * self.highest > 90000"},
        {"declaration": "log = Fifo(Election.Node)", "statement": "self.log.append(i)"},
        {"term": "Range(4)", "declaration": "used = Set(Term)", "statement": "self.used.add(self.highest)"},
        {"term": "Range(4)", "declaration": "used = Map(Term, bool)", "statement": "self.used[self.highest] = True"},
    ],
)
def test_a_loop_without_a_proof_refutes_nothing(draft, blanks):
    verdict = verdict_of(draft(DUEL, **blanks), "termination")
    assert (verdict.sign, verdict.qualifier) == ("◐", " while highest < 3")


@pytest.mark.parametrize(("terms", "gap"), some(list(product(TERMS, [4, 6, 12])), 6))
def test_an_invariant_fails_beyond_the_bound(draft, terms, gap):
    claim = f"self.term[0] - self.term[1] < {gap}"
    verdict = verdict_of(draft(CLIMB, term=terms[0], condition=f"self.term[i] < {terms[1]}", claim=claim), "claim")
    assert (verdict.outcome, verdict.beyond) == (VIOLATED, "term[i] < 3")
    assert verdict.trace.names == ["climb(i=0)"] * gap


@pytest.mark.parametrize("engine", ["auto", "induction", "bdd"])
def test_every_engine_is_followed_by_the_look(draft, engine):
    verdict = verdict_of(draft(CLIMB, term="Range(4)", claim="self.term[0] < 5"), "claim", engine)
    assert (verdict.outcome, verdict.certificate) == (VIOLATED, None)


@pytest.mark.parametrize("is_late", [False, True])
def test_a_certificate_is_deleted_only_if_the_look_refutes_its_verdict(draft, tmp_path, monkeypatch, is_late):
    def give_up(*_):
        raise OutOfTime

    if is_late:
        monkeypatch.setattr(look, "look_beyond", give_up)
    path = tmp_path / "proof.smt2"
    model = draft(CLIMB, term="Range(4)", claim="self.term[0] < 5")
    result = run_engine(Request(model, properties=["claim"], options={"certificate": path}), "induction")
    verdict = result.verdict("claim")
    assert (verdict.outcome, verdict.certificate) == ((Outcome.HOLDS, path) if is_late else (VIOLATED, None))
    assert path.exists() == is_late


def test_an_invariant_fails_beyond_a_spread(draft):
    model = draft(CLIMB, term="Counter(spread=2)", condition="True", claim="self.term[0] - self.term[1] < 5")
    assert verdict_of(model, "claim").trace.names == ["climb(i=0)"] * 5


def test_a_range_of_keys_is_extended(draft):
    blanks = {"declaration": "seen = Map(Term, bool)", "statement": "self.seen[self.term[i]] = True"}
    model = draft(CLIMB, term="Range(4)", claim="sum(self.seen.values()) < 5", **blanks)
    assert len(verdict_of(model, "claim").trace) == 5


@pytest.mark.middle
@pytest.mark.parametrize(("term", "modulus"), list(product(["int", "Range(3)"], [3, 2])))
def test_terms_that_wrap_around_meet_in_a_rare_run(draft, term, modulus):
    verdict = verdict_of(draft(WRAP, n=3, term=term, modulus=modulus), "claim")
    assert (verdict.outcome, verdict.beyond) == (VIOLATED, "term[i] < 2")


def test_a_network_that_keeps_all_messages_is_lifted(draft):
    network = "net = Network(Election.Node, carries=Term, order=ANY, losses=UNLIMITED, duplicates=UNLIMITED)"
    receiver = "\n    @receive(net)\n    def on_term(self, i, sender, term):\n        self.leads[i] = term > 3\n"
    model = draft(CLIMB + receiver, declaration=network, statement="self.net.send(i, 1 - i, self.term[i])")
    verdict = verdict_of(model, "uniqueness")
    assert (verdict.outcome, verdict.beyond) == (VIOLATED, "term[i] < 3")


@pytest.mark.middle
@pytest.mark.parametrize("bound", [60, 45, 30])
def test_a_bound_that_few_runs_reach_is_passed(draft, bound):
    verdict = verdict_of(draft(DUEL, bound=bound, wins=f"self.highest > {bound}"), "uniqueness")
    assert (verdict.outcome, verdict.beyond) == (VIOLATED, f"highest < {bound}")


@pytest.mark.parametrize("statement", ["assert self.term[i] < 5", "self.leads[i] = 1 // (5 - self.term[i]) > 1"])
def test_a_computation_fails_beyond_the_bound(draft, statement):
    verdict = verdict_of(draft(CLIMB, statement=statement), "no model error")
    assert (verdict.outcome, len(verdict.trace)) == (Outcome.MODEL_ERROR, 5)


@pytest.mark.middle
@pytest.mark.parametrize(
    "claim",
    [
        "self.term[0] <= self.terms",
        "any(self.term[0] == t for t in range(self.terms + 1))",
        "self.term[0] in self.Term",
    ],
)
def test_a_claim_that_grows_with_the_bound_holds(draft, claim):
    model = draft(CLIMB, term=TERMS[2][0], condition="self.term[i] < self.terms", claim=claim)
    assert verdict_of(model, "claim").outcome is HOLDS


@pytest.mark.middle
@pytest.mark.parametrize(
    ("body", "blanks", "name"),
    [
        (VOTE, {"term": "Range(4)", "order": "ANY"}, "termination"),
        (CLIMB, {"term": "Range(4)", "claim": "self.term[0] < 5"}, "claim"),
    ],
    ids=["loop", "state"],
)
def test_all_reports_show_the_run(draft, tmp_path, monkeypatch, capsys, body, blanks, name):
    draft(body, **blanks)
    monkeypatch.chdir(tmp_path)
    command = ["run", "./draft.py", "--property", name]
    for options in (["--json"], ["--all", "--report", "r.html", "--itf", "r.itf.json", "--picture", "r.svg"]):
        assert main([*command, *options]) == 1
        assert "passes the bound term[i] < 3" in capsys.readouterr().out
    assert "passes the bound" in (tmp_path / "r.html").read_text()
    assert "term" in (tmp_path / "r.itf.json").read_text()
    assert ("climb" if name == "claim" else "time_out") in (tmp_path / "r.svg").read_text()


CHOICE = """
    highest = Var(Term)

    @rule(ballot=Range({choices}), by=None)
    def prepare(self, ballot):
        when(ballot > self.highest and not self.leads[0])
        within(ballot < 3)
        self.highest = ballot

    @rule
    def win(self):
        when(self.highest != {choices} - 1 and not self.leads[0])
        self.leads[0] = True

    def leader_of(self, i):
        return 0 if self.leads[0] else None
"""


@pytest.mark.parametrize(("term", "choices"), [("int", 4), ("Range(6)", 6)])
@pytest.mark.parametrize("name", ["termination", "no stuck state"])
def test_a_run_is_not_stuck_because_the_range_of_a_parameter_ends(draft, term, choices, name):
    assert verdict_of(draft(CHOICE, term=term, choices=choices), name).outcome is HOLDS


BALLOTS = """
    round = Var(int)

    @rule(fair={fair!r})
    def time_out(self):
        when(self.round < {last} and not self.leads[0])
        within(self.round < 2)
        self.round += 1

    @rule(ballot=Range(30), other=Range(3), by=None, fair="weak per rule")
    def win(self, ballot, other):
        when({wins} and not self.leads[0])
        self.leads[0] = True
"""


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    ("wins", "last", "fair"),
    [
        ("ballot == 10 * self.round + 9", 4, None),
        ("ballot == 10 * self.round and other == self.round", 4, None),
        ("ballot == 7 * self.round + 1 and self.round > 200", "self.round + 1", "weak"),
    ],
)
def test_no_step_is_missed_because_its_ballot_is_far_beyond_the_range(draft, wins, last, fair):
    """With enough ballots, ``win`` is permanently enabled in every late round."""
    model = draft(BALLOTS, wins=wins, last=last, fair=fair)
    assert verdict_of(model, "termination").outcome is not VIOLATED


TABLE = "table = Map(Range(20), bool, initial=[k in (15, 16) for k in range(20)])"


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    ("declaration", "wins"),
    [
        (TABLE, "self.table[min(self.highest, 19)]"),
        (TABLE, "self.table.get(min(self.highest, 19))"),
        ("table = Set(Range(20), initial={15, 16})", "min(self.highest, 19) in self.table"),
    ],
)
def test_a_table_is_read_in_every_round_of_a_loop(draft, declaration, wins):
    model = draft(DUEL, declaration=declaration, wins=wins)
    assert verdict_of(model, "termination").outcome is not VIOLATED


def test_a_loop_is_proved_although_it_reads_a_table(draft):
    model = draft(DUEL, declaration="table = Map(Range(9), bool)", appoints="self.table[min(self.highest, 8)]")
    assert verdict_of(model, "termination").outcome is VIOLATED


@pytest.mark.middle
def test_walks_get_to_a_distant_bound(draft):
    model = draft(CLIMB, condition="sum(self.term.values()) < 150", claim="sum(self.term.values()) <= 150")
    assert len(run_engine(Request(model, properties=["claim"])).verdict("claim").trace) == 151


@pytest.mark.middle
def test_a_declared_capacity_is_extended(draft):
    blanks = {"declaration": "log = Fifo(bool, capacity=2)", "statement": "self.log.append(True)"}
    model = draft(CLIMB, condition="len(self.log) < 2", claim="len(self.log) < 4", **blanks)
    assert verdict_of(model, "claim").beyond == "len(log) < 2"
