"""A law: if ``run`` tells two versions of a model apart, so do ``diff``, ``check`` and pytest."""

import re
import subprocess
import sys
from pathlib import Path
from random import Random

import pytest

from conclave import check
from conclave.command.main import main
from tests import random_cases

pytestmark = pytest.mark.soundness

SOURCE = """\
from conclave import *

class Standby(Election):
    period = Param({period})
    silence = Param({silence})
    latency = Param({latency})
    crashes = Param(1)
    slow_links = Param(0)
    leader_within = Param(2000)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: m.silence + i * 200)
    def rise(self, i):
        when(not self.leads[i])
        self.leads[i] = True
        self.net.send(i, 1 - i, None)

    @timeout(i=Election.Node, after=period)
    def pulse(self, i):
        when(self.leads[i] and not self.suspects(i, 1 - i))
        self.net.send(i, 1 - i, None)

    @receive(net)
    def hear(self, i, sender, message):
        restart_timer(self.rise, i)

    @fault(i=Election.Node)
    def hurry(self, i):
        when(self.leads[i] and self.net.count(i, 1 - i) == 0)
        self.net.send(i, 1 - i, None)

    def is_leader(self, i):
        return self.leads[i]
"""

WORSE = {
    "no own fault": (r"    @fault.*\n(.+\n)+", ""),
    "lax limit": (r"Param\(2000\)", "Param(20000)"),
    "no limit": (r"    leader_within.*\n", ""),
    "own terms": (r"\Z", "    def term_of(self, i):\n        return i\n"),
    "own ballots": (r"\Z", "    def term_of(self, i):\n        return i + (2 if self.leads[i] else 0)\n"),
    "slower": (r"i \* 200", "i * 300"),
    "deaf": (r"restart_timer\(self.rise, i\)", "pass"),
    "no latency": (r"latency = .*", "latency = Param(0)"),
    "no crash": (r"crashes = .*", "crashes = Param(0)"),
    "peeks": (r"when\(not self.leads\[i\]", r"\g<0> and not (self.leads[1 - i] and self.is_alive(1 - i))"),
    "claims less": (r"    period =", '    claims = ("termination",)\n\\g<0>'),
    "owes nothing": (r"\Z", "    def can_elect(self):\n        return False\n"),
    "never leads": (r"return self.leads\[i\]", "return False"),
}
SAME = {
    "comments": (r":\n", ":  # a comment\n\n"),
    # A suite cannot tell a new name in one of its assumptions from a new assumption, so `pulse` keeps its name.
    "names": (r"\b(leads|rise|period|sender)\b", r"\1_of_node"),
}
KINDS = ("ticks", "zones", "auto")
DEFAULT = {("lax limit", "ticks"), ("own terms", "zones"), ("no own fault", "auto"), ("names", "zones")}
CASES = [(name, kind) for name in WORSE | SAME for kind in KINDS if random_cases.is_full or (name, kind) in DEFAULT]


def told_by_run():
    result = check("./standby.py", n=2)
    verdicts = {
        v.property: (v.outcome, bool(v.vacuous), {(one.kind, one.covered) for one in v.assumptions})
        for v in result.verdicts
    }
    return (
        verdicts,
        "the fault " in result.verdicts[0].scope,
        str(result.failover),
        result.model.parameters["leader_within"],
    )


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize(("name", "kind"), CASES)
@pytest.mark.middle
def test_all_commands_tell_apart_what_run_does(name, kind, tmp_path, monkeypatch, capsys) -> None:
    random = Random(name + kind)
    unit = 1 if kind == "zones" else 100
    source = SOURCE.format(period=100, silence=random.randrange(300, 600, unit), latency=7 if unit == 1 else 100)
    monkeypatch.chdir(tmp_path)
    Path("standby.py").write_text(source)
    engine = 'engine = "auto"\n' if kind == "auto" else ""
    Path("standby.toml").write_text(f'model = "standby.py"\n[[configuration]]\nname = "a"\nparameters.n = 2\n{engine}')
    assert main(["check", "standby.toml", "--record"]) == 0
    for words in ("init -q", "add .", "-c user.name=t -c user.email=t@example.invalid commit -qm first"):
        subprocess.run(["git", *words.split()], check=True)

    before = told_by_run()
    Path("standby.py").write_text(re.sub(*(WORSE | SAME)[name], source))
    differs = told_by_run() != before
    assert differs == (name in WORSE)

    for command in ("diff HEAD:standby.py standby.py n=2", "diff --since HEAD", "check standby.toml"):
        capsys.readouterr()
        assert bool(main(command.split())) == differs, f"{command}\n{capsys.readouterr().out}"
    tests = subprocess.run([sys.executable, "-m", "pytest", "-q", "standby.toml"], capture_output=True, text=True)
    assert tests.returncode == differs, tests.stdout


ROUNDS = """\
from conclave import *

class Rounds(Election):
    claims = ("uniqueness",)
    round = Var(int)
    leads = Map(Election.Node, bool)

    @rule
    def next_round(self):
        within(self.round < {last})
        self.round += 1

    @rule(i=Election.Node)
    def take(self, i):
        when(not any(self.leads.values()) or self.round > {last})
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.costly
@pytest.mark.parametrize(
    ("last", "keys"), [*enumerate(["", 'properties = ["uniqueness"]', 'recorded_with = "0.8.0"'], 1)]
)
def test_two_leaders_fail_a_suite_of_any_age(last, keys, tmp_path, capsys) -> None:
    (tmp_path / "rounds.py").write_text(ROUNDS.format(last=last))
    suite = tmp_path / "rounds.toml"
    entry = f'name = "a"\nparameters.n = 2\nstates = {3 * (last + 1)}\n{keys}'
    suite.write_text(f'model = "rounds.py"\n[[configuration]]\n{entry}\n')
    assert main(["check", str(suite)]) == 1
    assert "uniqueness: expected holds, found violated" in capsys.readouterr().out
