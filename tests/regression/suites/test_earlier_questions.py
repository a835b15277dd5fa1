"""An older suite passes if and only if the question of its version has the recorded answer."""

from dataclasses import replace
from itertools import product
from pathlib import Path

import pytest

from conclave.base.deadline import Cause
from conclave.regression.suites.check_suites import SuiteOptions, check_one, judge
from conclave.regression.suites.suite import read_suite
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Outcome, Stop
from tests.random_cases import middle
from tests.regression.suites.test_false_passes import conclave

SOURCE = """
from conclave import *
class Handover(Election):
    claims = ("recovery",)
    is_done = Var(bool)
    @rule(fair={fair!r})
    def hand_over(self):
        when(not self.is_done)
        self.is_done = True
    def is_leader(self, i):
        return self.is_done and (i == 1 or {has_rival})
    def leader_of(self, i):
        return 1 if self.is_done else None
"""
SPLIT = """
from conclave import *
class Split(Election):
    leader = Map(Election.Node, Optional(Election.Node), initial=0)
    @rule(i=Election.Node)
    def give_up(self, i):
        when({gives_up} and i == 1 and not self.reaches(0, 1) and self.leader[i] == 0)
        self.leader[i] = None
    def is_leader(self, i):
        return self.leader[i] == i
    def leader_of(self, i):
        return self.leader[i]
"""
BALLOTS = """
from conclave import *
class Ballots(Election):
    round = Var(Range(4))
    owner = Var(Optional(Election.Node))
    @rule(owner=Optional(Election.Node), by=None)
    def hand_over(self, owner):
        within(self.round < 2)
        self.round += 1
        self.owner = owner
    def is_leader(self, i):
        return self.owner == i
"""


def check(folder: Path, source: str, name: str, version: str, keys: str) -> tuple[int, str]:
    (folder / "mine.py").write_text(source)
    lines = ['model = "mine.py"', "[[configuration]]", f'only = ["{name}"]', f'properties = ["{name}"]', keys]
    if version >= "0.8.0":
        lines.append(f'recorded_with = "{version}"')
    (folder / "mine.toml").write_text("\n".join(lines))
    return conclave("check", str(folder / "mine.toml"))


@pytest.mark.parametrize(
    ("version", "engine"),
    [
        ("0.8.0", "explorer"),
        middle("0.7.0", "explorer"),
        middle("0.9.0", "explorer"),
        middle("0.8.0", "auto"),
    ],
)
def test_a_rival_counts_only_from_version_0_9_on(version: str, engine: str, tmp_path: Path) -> None:
    for is_fair, has_rival, held in product((True, False), repeat=3):
        source = SOURCE.format(fair="weak" if is_fair else None, has_rival=has_rival)
        keys = f'engine = "{engine}"\n' + ("" if held else 'expect = { recovery = "violated" }')
        status, output = check(tmp_path, source, "recovery", version, keys)

        holds_today = is_fair and not has_rival
        holds_then = holds_today if version == "0.9.0" else is_fair
        assert status == (held != holds_then), output
        assert ("then record them: conclave check" in output) == (held == holds_then != holds_today), output


@pytest.mark.parametrize("name", ["agreement", *map(middle, ["no stuck state", "recovery", "no dead end"])])
def test_a_node_that_is_cut_off_had_to_agree_before_version_0_8(name: str, tmp_path: Path) -> None:
    for gives_up, version in product((True, False), ("0.7.0", "0.8.0")):
        keys = f'parameters = {{ n = 3, cut_links = 1 }}\nexpect = {{ "{name}" = "violated" }}\n'
        keys += "" if gives_up else 'never = ["give_up"]'
        status, output = check(tmp_path, SPLIT.format(gives_up=gives_up), name, version, keys)
        assert status == (0 if gives_up and version == "0.7.0" else 1), output


def test_a_later_doubt_is_excused_only_if_it_takes_back_the_recorded_answer(tmp_path: Path) -> None:
    check(tmp_path, SOURCE.format(fair="weak", has_rival=False), "recovery", "0.8.0", "")
    options = SuiteOptions(1 << 28)
    (config,) = read_suite(tmp_path / "mine.toml").configurations
    run = check_one(config, options).run
    answers = (Outcome.HOLDS, Outcome.VIOLATED)
    for recorded, found, test in product(answers, answers, (None, Safeguard.FLAPPING, Safeguard.STARVATION)):
        doubted = replace(run.verdict("recovery"), outcome=found).as_unknown(Stop(Cause.HORIZON, "in doubt", test))
        checked = judge(replace(config, expect={"recovery": recorded}), replace(run, verdicts=(doubted,)), options)
        assert checked.as_expected == (recorded is found and test is Safeguard.STARVATION)


def test_a_lack_of_ballots_does_not_excuse_an_invariant_that_has_come_to_hold(tmp_path: Path) -> None:
    status, output = check(tmp_path, BALLOTS, "uniqueness", "0.8.0", 'expect = { uniqueness = "violated" }')
    assert status == 1, output
