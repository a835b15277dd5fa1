"""``start_within``: its borders, a late start that is written by hand, and the names that it must leave alone."""

import pytest

from conclave import check
from conclave.base.errors import UsageError
from conclave.command.main import main
from conclave.semantics.results.verdict import Outcome
from tests.editing import edited
from tests.language.snippets import load_class

HEAD = """
from conclave import *

class Case(Election):
    unit = Param(1)
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])

    def is_leader(self, i):
        return self.leads[i]
"""
# Node 0 leads for 2 units from its start, and node 1 from 5 units after its own. So a window of 3 gives two leaders.
TIMEOUT = """
    @timeout(i=Election.Node, after=lambda m, i: m.unit * (2 + 3 * i))
    def switch(self, i):
        when(self.leads[i] == (i == 0))
        self.leads[i] = i == 1
"""
TIMER = """
    left = Timer(Election.Node, most=5 * unit, initial=lambda m: [2 * m.unit, 5 * m.unit])

    @rule(i=Election.Node, prompt=True)
    def switch(self, i):
        when(self.leads[i] == (i == 0) and self.left[i] == 0)
        self.leads[i] = i == 1
"""
IDLE = """
    @timeout(i=Election.Node, after={})
    def idle(self, i):
        when(False)
"""
BODIES = {"timeout": TIMEOUT, "timer": TIMER, "both": TIMER + IDLE.format(1), "halts": TIMER + IDLE.format(None)}


def uniqueness(cls, engine="explorer", **parameters):
    return check(cls, n=2, properties="uniqueness", engine=engine, **parameters).verdict("uniqueness")


@pytest.mark.parametrize("body", BODIES.values(), ids=BODIES)
@pytest.mark.parametrize("engine", ["explorer", "bdd", "pdr"])
def test_the_border(body, engine):
    cls = load_class(HEAD + body)
    assert uniqueness(cls, engine, start_within=2).is_proof
    assert uniqueness(cls, engine, start_within=3).outcome is Outcome.VIOLATED


@pytest.mark.soundness
def test_a_window_is_not_rounded_down_to_the_ticks_of_a_timer():
    with pytest.raises(UsageError, match="whole number"):
        uniqueness(load_class(HEAD + TIMER), start_within=2.5)


@pytest.mark.parametrize("name", ["timeout", "timer", "both"])
def test_the_border_in_zones(name):
    cls = load_class(HEAD + BODIES[name])
    proof = uniqueness(cls, unit=1000, start_within=2999)
    assert proof.is_proof
    assert proof.extent.unit == "zone"
    assert uniqueness(cls, unit=1001, start_within=3003).outcome is Outcome.VIOLATED


@pytest.mark.parametrize(("window", "longest"), [(0, 3), (1, 4), (1.25, 4.25), (9, 5), (9001, 5)])
def test_the_time_without_a_leader_counts_from_the_last_start(window, longest):
    result = check(load_class(HEAD + TIMEOUT), n=2, start_within=window, properties="recovery", engine="explorer")
    assert result.failover.time == longest


BEATS = """
from conclave import *

class Beats(Election):
    late = Param(0)
    is_on = Map(Election.Node, bool, initial=lambda m: m.late == 0)
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=(0, late))
    def power_on(self, i):
        when(not self.is_on[i])
        self.is_on[i] = True

    @timeout(i=Election.Node, after=2)
    def beat(self, i):
        when(i == 0 and self.is_on[0])
        if self.is_on[1]:
            self.net.send(0, 1, None)

    @timeout(i=Election.Node, after=6)
    def take_over(self, i):
        when(self.is_on[i] and not self.leads[i])
        self.leads[i] = True

    @receive(net)
    def hear(self, i, sender, message):
        restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.is_on[i] and self.leads[i]
"""


@pytest.mark.parametrize("window", [2, 3, 7])
def test_it_has_the_states_of_a_start_that_is_written_by_hand(window):
    settings = {"n": 2, "latency": 1, "slow_links": 0, "engine": "explorer", "options": {"exhaustive": True}}
    built_in = check(load_class(BEATS), start_within=window, **settings)
    by_hand = check(load_class(BEATS), late=window, **settings)
    assert built_in.figures.states == by_hand.figures.states
    assert built_in.verdict("uniqueness").is_proof == by_hand.verdict("uniqueness").is_proof == (window < 3)


HOOKS = """
    def wake(self, i):
        assert False

    def forget(self, i):
        assert False

    @invariant
    def keeps_budget(self):
        return self.restarts_left == self.restarts and not any(self.never_returns(i) for i in self.Node)
"""
OWN_RESTART = """
    @override
    @fault(i=Election.Node)
    def restart(self, i):
        when(not self.alive[i])
        self.wake(i)
"""


@pytest.mark.parametrize(("own", "restarts"), [("", 0), ("", 1), (OWN_RESTART, 1)], ids=["none", "built in", "own"])
def test_a_start_is_no_restart(own, restarts):
    result = check(load_class(HEAD + TIMEOUT + HOOKS + own), n=2, start_within=2, restarts=restarts, engine="explorer")
    assert all(verdict.is_proof for verdict in result.verdicts)


SUPERVISORS = {
    "timeout": "@timeout(i=Election.Node, after=1, by=None)\n    def reboot(self, i):",
    "prompt": "@rule(i=Election.Node, prompt=True, by=None)\n    def reboot(self, i):",
    "peer": "@rule(j=Election.Node, i=Election.Node, prompt=True)\n    def reboot(self, j, i):",
    "override": "@override\n    @timeout(i=Election.Node, after=1, by=None)\n    def restart(self, i):",
}
REBOOT = """
    reboots = Var(bool)

    {}
        when(not self.alive[i])
        self.alive[i] = True
        self.reboots = True

    @invariant
    def calm(self):
        return not self.reboots
"""


@pytest.mark.parametrize("unit", [1, 1000])
@pytest.mark.parametrize("supervisor", SUPERVISORS.values(), ids=SUPERVISORS)
def test_a_supervisor_does_not_shorten_the_window(supervisor, unit):
    cls = load_class(HEAD + TIMEOUT + REBOOT.format(supervisor))
    assert uniqueness(cls, unit=unit, start_within=3 * unit).outcome is Outcome.VIOLATED
    for crashes, expected in enumerate([Outcome.HOLDS, Outcome.VIOLATED]):
        result = check(cls, n=2, unit=unit, start_within=unit, crashes=crashes, properties="calm", engine="explorer")
        assert result.verdict("calm").outcome is expected


@pytest.mark.parametrize("decorator", ["@rule(prompt=True)", "@timeout(after=1)"])
def test_a_step_that_brings_up_other_nodes_early_is_an_error(decorator):
    source = f"""
    {decorator}
    def reboot_all(self):
        when(not all(self.alive[i] for i in self.Node))
        for i in self.Node:
            self.alive[i] = True
"""
    result = check(load_class(HEAD + TIMEOUT + source), n=2, start_within=3, engine="explorer")
    assert not result.verdict("uniqueness").is_proof
    assert "before its start" in result.verdict("no model error").reason


def test_a_client_loses_no_connection_before_it_starts():
    source = """
from conclave import *

class Clients(Coordination):
    @invariant
    def is_untouched(self):
        return all(self.is_alive(i) or self.is_connected[i] for i in self.Node)
"""
    result = check(load_class(source), n=2, party_cuts=1, start_within=2, properties="is_untouched", engine="explorer")
    assert all(verdict.is_proof for verdict in result.verdicts)


def test_stability_counts_from_the_last_start():
    """A higher node that starts late takes over, but that deposes no leader whom all have followed."""
    result = check("bully-timed", n=2, start_within=2000, properties="stability", engine="explorer")
    assert result.verdict("stability").is_proof


def test_a_default_in_the_class_is_in_the_scope():
    cls = load_class(HEAD + TIMEOUT + "    start_within = Param(2)\n")
    proof = uniqueness(cls)
    assert "starts up to 2 apart" in proof.scope
    assert not any("same instant" in one.text for one in proof.assumptions)
    assert uniqueness(cls, start_within=3).outcome is Outcome.VIOLATED


DEFAULTS = [
    "start_within = 3",
    "start_within = Param(3); steps = Var(Range(start_within))",
    "start_within = Param(3); x = Var(Range(9), initial=lambda m: read(m))\ndef read(m): return m.start_within",
    "start_within = Param(3); x = Var(Range(lambda m: read(m)))\ndef read(m): return m.start_within",
    "start_within = Param(3); twice = 2 * start_within",
    "start_within = Param(3)\n    def is_rightful(self, i): return self.start_within > 0",
    "start_within = Param(3)" + IDLE.format("(0, start_within)"),
    "start_within = Param(3)" + IDLE.format("lambda m, i: m.start_within"),
]


@pytest.mark.parametrize("member", DEFAULTS)
def test_a_default_lets_nodes_start_late_even_if_it_is_read(member):
    model = load_class(f"{HEAD}{TIMEOUT}    {member}\n")(n=2)
    assert not model.is_alive(0)


@pytest.mark.parametrize("member", ["start_within = Var(bool)", "def start_within(self): return 3"])
def test_a_model_keeps_its_own_start_within(member):
    model = load_class(f"{HEAD}{TIMEOUT}    {member}\n")(n=2)
    assert model.is_alive(0)


def test_a_model_keeps_its_own_starts():
    cls = load_class(HEAD + edited(TIMEOUT, "switch", "starts"))
    assert uniqueness(cls, start_within=2).is_proof
    assert uniqueness(cls, start_within=3).outcome is Outcome.VIOLATED


def test_an_is_alive_that_ignores_the_start_is_refused():
    with pytest.raises(UsageError, match="is_alive"):
        load_class(HEAD + TIMEOUT + "    def is_alive(self, i): return True\n")(start_within=1)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("bully start_within=5", "it needs an Election with time"),
        ("bully-timed start_within=-1", "a number of at least 0"),
        ("bully-timed start_within=soon", "a number of at least 0"),
        ("lease start_within=0.5", "whole number"),
        ("lease start_within=1 --engine every-n", "use --engine explorer"),
    ],
)
def test_refusals(arguments, message, capsys):
    assert main(["run", *arguments.split()]) != 0
    assert message in "".join(capsys.readouterr())


@pytest.mark.parametrize("body", [TIMEOUT, TIMER], ids=["timeout", "timer"])
def test_the_row_of_faults_lasts_as_long_as_the_longest_timer(body, tmp_path, capsys):
    file = tmp_path / "case.py"
    file.write_text(HEAD + body)
    main(["faults", str(file), "n=2", "--property", "uniqueness"])
    (row,) = (line for line in capsys.readouterr().out.splitlines() if "✗ staggered start " in line)
    assert "start_within=5 " in row
