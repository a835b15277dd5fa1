"""``induction`` and ``pdr`` prove models with real durations by an invariant of zones, which a certificate holds."""

import re
from pathlib import Path

import pytest
import z3

from conclave import check
from conclave.checking.verify_certificate import check_certificate
from conclave.command.main import main
from conclave.loading.find_model import find_model
from tests.editing import edited

FISCHER = """
from conclave import Election, Map, Optional, Param, Range, Var, invariant, rule, timeout, when

IDLE, WRITING, WAITING, INSIDE = range(4)


class Fischer(Election):
    write = Param(1000)
    wait = Param(1001)
    phase = Map(Election.Node, Range(0, 4))
    owner = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def ask(self, i):
        when(self.phase[i] == IDLE and self.owner is None)
        self.phase[i] = WRITING

    @timeout(i=Election.Node, after=(0, write))
    def claim(self, i):
        when(self.phase[i] == WRITING)
        self.owner = i
        self.phase[i] = WAITING

    @timeout(i=Election.Node, after=wait)
    def look(self, i):
        when(self.phase[i] == WAITING)
        self.phase[i] = INSIDE if self.owner == i else IDLE

    def is_leader(self, i):
        return self.phase[i] == INSIDE

    @invariant
    def owned(self):
        return all(self.owner == i for i in self.Node if self.is_leader(i))
"""

HEARTBEAT = """
from conclave import Election, Map, Network, receive, restart_timer, timeout, when


class Heartbeat(Election):
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: 301 + 250 * i)
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    @timeout(i=Election.Node, after=100)
    def beat(self, i):
        when(self.leads[i])
        self.net.send(i, 1 - i, None)

    @receive(net)
    def on_heartbeat(self, i, sender, message):
        restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leads[i]
"""

RACE = """
from conclave import Election, Map, Network, receive, restart_timer, timeout, when


class Race(Election):
    asks = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=(150, 300), random=True)
    def ask(self, i):
        when(not self.asks[i] and not any(self.leads[j] for j in self.Node))
        self.asks[i] = True
        self.net.send(i, 1 - i, None)

    @receive(net)
    def give_way(self, i, sender, message):
        self.asks[i] = False
        restart_timer(self.ask, i)

    @timeout(i=Election.Node, after=20)
    def win(self, i):
        when(self.asks[i] and not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""

BELLS = """
from conclave import Model, Range, Var, invariant, timeout, within


class Bells(Model):
    rung = Var(Range(0, 9))

    @timeout(after=1001)
    def ring(self):
        within(self.rung < 3)
        self.rung += 1

    @timeout(after=100)
    def hum(self):
        pass

    @invariant
    def modest(self):
        return self.rung < 5
"""

GAP = """
from conclave import Model, Range, Var, invariant, timeout, when


class Gap(Model):
    '''Stage 2 lasts for 100, from 1101 or from 1901. Only the hull of both has it at 1500.'''

    is_late = Var(bool)
    stage = Var(Range(0, 4))
    is_seen = Var(bool)
    has_looked = Var(bool)

    @timeout(after=100)
    def early(self):
        when(self.stage == 0 and not self.is_late)
        self.stage = 1

    @timeout(after=100)
    def hesitate(self):
        when(self.stage == 0 and not self.is_late)
        self.is_late = True

    @timeout(after=800)
    def late(self):
        when(self.is_late)
        self.is_late = False
        self.stage = 1

    @timeout(after=1001)
    def close(self):
        when(self.stage == 1)
        self.stage = 2

    @timeout(after=100)
    def lock(self):
        when(self.stage == 2)
        self.stage = 3

    @timeout(after=1500)
    def look(self):
        when(not self.has_looked)
        self.has_looked = True
        self.is_seen = self.stage == 2

    @invariant
    def unseen(self):
        return not self.is_seen
"""


class Certified:
    """A model in a folder, and the certificate that ``conclave run`` writes for it."""

    def __init__(self, folder: Path, source: str, arguments: str, engine: str = "induction") -> None:
        self.model = folder / "model.py"
        self.model.write_text(source)
        self.path = folder / "proof.smt2"
        options = ["--engine", engine, "--certificate", str(self.path)]
        self.status = main(["run", str(self.model), *arguments.split(), *options])

    def verify(self, solver: str = "z3"):
        return check_certificate(self.path, solver=solver)[1]

    def refusal(self, pattern: str, replacement: str, of_model: bool = False) -> str:
        """Return why the certificate is refused after a change to its text, or to the model's."""
        original = self.model if of_model else self.path
        text, count = re.subn(pattern, replacement, original.read_text())
        assert count
        changed = original.with_stem(f"changed_{len([*original.parent.iterdir()])}")
        changed.write_text(text)
        path, model = (self.path, changed) if of_model else (changed, self.model)
        result = check_certificate(path, str(model), solver="z3")[1]
        assert not result.accepted
        return result.reason


@pytest.fixture(scope="module")
def fischer(tmp_path_factory) -> Certified:
    return Certified(tmp_path_factory.mktemp("fischer"), FISCHER, "n=2 --property uniqueness")


@pytest.mark.parametrize("engine", ["induction", "pdr"])
def test_fischer_is_safe_exactly_if_it_waits_longer_than_a_write(fischer, engine) -> None:
    cls = find_model(str(fischer.model))
    names = ["uniqueness", "owned"]
    safe = check(cls(n=2), properties=names, engine=engine)
    unsafe = check(cls(n=2, write=1001), properties=names, engine=engine)
    for name in names:
        assert safe.verdict(name).is_proof
        assert safe.verdict(name).engine == engine
        assert "hulls from the explorer" in safe.verdict(name).scope
        assert unsafe.violated[name].trace is not None


def test_both_solvers_accept_the_certificate(fischer) -> None:
    pytest.importorskip("cvc5")
    result = fischer.verify("cvc5")
    assert result.accepted and "proved by Z3 and cvc5" in result.reason


def test_a_solver_can_run_the_file(fischer) -> None:
    context = z3.Context()
    output = z3.Z3_eval_smtlib2_string(context.ref(), fischer.path.read_text())
    assert set(output.splitlines()[1::2]) == {"unsat"}


@pytest.mark.soundness
@pytest.mark.parametrize(
    ("pattern", "replacement", "reason"),
    [
        (r"(\(<= x\d+_0) 1000\)", r"\1 999)", "refutes consecution"),
        (r"(?m)\) Bool .*\)$", ") Bool true)", "refutes consecution"),
        (r"(?m)\) Bool .*\)$", ") Bool false)", "refutes initiation"),
        (r"; location .*\n", "", "refutes initiation"),
        (r"; parameters: ", "; parameters: write=1001 ", "refutes consecution"),
        (r"; parameters: ", "; parameters: wait=999 ", "refutes consecution"),
        (r"n=2", "n=3", "variables of this model"),
        (r"\(define-fun zones1 .*\n", "", "zones1 is not defined"),
        (r"(?m)\) Bool .*\)$", ") Bool true) (assert false)", "cannot be read"),
        (r"(?m)\) Bool .*\)$", ") Bool (< delay 0))", "cannot be read"),
    ],
)
def test_a_spoiled_certificate_is_refused(fischer, pattern, replacement, reason) -> None:
    assert reason in fischer.refusal(pattern, replacement)


def test_each_location_is_needed(fischer) -> None:
    for line in re.findall(r"; location .*\n", fischer.path.read_text()):
        assert "Z3 refutes" in fischer.refusal(line, "")


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        (" and self.owner is None", "", "refutes consecution"),
        ("== INSIDE", ">= WAITING", "refutes safety"),
        ("self.owner = i", "assert self.owner is None; self.owner = i", "refutes safety"),
    ],
)
def test_a_changed_model_is_refused(fischer, old, new, reason) -> None:
    assert reason in fischer.refusal(old, new, of_model=True)


@pytest.mark.soundness
def test_the_limit_on_an_outage_is_sharp(tmp_path) -> None:
    """The last heartbeat takes 20, and then node 1 waits for 551."""
    question = "n=2 crashes=1 slow_links=0 latency=20 leader_within={} --property leader_within"
    too_short = Certified(tmp_path, HEARTBEAT, question.format(570))
    assert too_short.status == 1 and not too_short.path.exists()
    proved = Certified(tmp_path, HEARTBEAT, question.format(571))
    assert proved.verify().accepted
    assert "refutes safety" in proved.refusal("leader_within=571", "leader_within=570")


@pytest.mark.soundness
def test_a_full_link_is_not_assumed_away(tmp_path) -> None:
    proved = Certified(tmp_path, HEARTBEAT, "n=2 slow_links=0 latency=120 --property uniqueness")
    assert proved.verify().accepted
    burst = "for _ in range(9): self.net.send"
    assert "refutes safety" in proved.refusal("self.net.send", burst, of_model=True)


@pytest.mark.soundness
def test_a_bound_is_named_and_cannot_be_hidden(tmp_path, capsys) -> None:
    proved = Certified(tmp_path, BELLS, "--property modest --bounded")
    assert "◐ modest" in capsys.readouterr().out
    assert "up to the horizon" in proved.verify().reason
    assert "refutes safety" in proved.refusal("; a bound of .*\n", "")


def test_the_default_stall_is_named(tmp_path, capsys) -> None:
    source = edited(HEARTBEAT, "when(not self.leads[i])", "when(i == 0 and not self.leads[i])")
    proved = Certified(tmp_path, source, "n=2 latency=20 --property uniqueness")
    stalls = re.search(r"◐ uniqueness.*(for stalls up to \d+)", capsys.readouterr().out)
    assert stalls and stalls[1] in proved.verify().reason


def test_exact_zones_prove_what_hulls_cannot(tmp_path, capsys) -> None:
    proved = Certified(tmp_path, GAP, "--property unseen", "pdr")
    assert re.search(r"\d+ zones from the explorer", capsys.readouterr().out)
    assert proved.verify().accepted


def test_a_proof_covers_only_its_drift(tmp_path) -> None:
    proved = Certified(tmp_path, FISCHER, "n=2 wait=1101 drift_rate=1% --property uniqueness")
    assert proved.verify().accepted
    assert "Z3 refutes" in proved.refusal(r"drift_rate=\S+", "drift_rate=9%")


@pytest.mark.parametrize("drift", ["", "drift_rate=1%"])
def test_a_model_error_is_shown_in_place_of_a_proof(drift, tmp_path, capsys) -> None:
    source = edited(FISCHER, "Range(0, 4)", "Range(0, 3)")
    failed = Certified(tmp_path, source, f"n=2 wait=1101 {drift} --property uniqueness")
    assert "model error: 3 is outside" in capsys.readouterr().out
    assert not failed.path.exists()


def test_an_outage_with_a_tie_is_left_out_and_named(tmp_path) -> None:
    proved = Certified(tmp_path, RACE, "n=2 slow_links=0 latency=7 leader_within=1000 --property leader_within")
    result = proved.verify()
    assert result.accepted and "about leaderless periods without a tie" in result.reason
    assert "refutes safety" in proved.refusal("leader_within=1000", "leader_within=300")
