"""What ``is_leader`` and its kin read of other nodes is assumed, as it is for a step."""

import re

import pytest

from conclave.command.main import main
from conclave.verdicts.knowledge.assumptions import assumed_knowledge
from tests.editing import edited
from tests.language.own_names import define

SOURCE = """
from conclave import *

class Base(Election):
    flag = Map(Election.Node, bool)
    rank = Map(Election.Node, bool, initial=Anything)
    claims = ("uniqueness",)

    @rule(i=Election.Node)
    def claim(self, i):
        self.flag[i] = True

    def flag_of(self, j):
        return self.flag[j]

    def {other}(self, i):
        return i == 0

    def {observer}(self, i):
        j = (i + 1) % self.n
        ignored = self.flag[j]
        seen = {read}
        return {result}
"""
RESULTS = {"is_leader": "seen and i == 0", "leader_of": "i if seen else None", "term_of": "int(seen)"}
READS = {
    "self.flag[j]": ["flag in"],
    "self.flag_of(j)": ["flag in"],
    "all(self.flag.values())": ["flag in"],
    "self.is_alive(j)": ["alive in"],
    "self.suspects(i, j)": ["in"],
    "self.flag_of(i) and self.is_alive(i)": [],
    "self.rank[j]": [],
}


def source(observer, read):
    other = "is_rightful" if observer == "is_leader" else "is_leader"
    return SOURCE.format(observer=observer, other=other, read=read, result=RESULTS[observer])


@pytest.mark.parametrize("read", READS)
@pytest.mark.parametrize("observer", RESULTS)
def test_only_a_read_of_another_node_is_assumed(observer, read):
    found = assumed_knowledge(define(source(observer, read))["Base"](crashes=1))
    assert [one.subject for one in found] == [f"{subject} {observer}" for subject in READS[read]]


def test_a_new_read_fails_a_suite_unless_that_is_older(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "own.py").write_text(source("is_leader", "self.flag[i]"))
    (tmp_path / "other.py").write_text(source("is_leader", "self.flag[j]"))
    suite = tmp_path / "suite.toml"
    suite.write_text('model = "own.py"\n[[configuration]]\nname = "a"\nparameters = { n = 2 }\n')
    assert main(["check", "suite.toml", "--record"]) == 0

    recorded = edited(suite.read_text(), "own.py", "other.py")
    for version, status in (("0.9.0", 0), ("0.10.0", 1)):
        suite.write_text(re.sub('recorded_with = ".*"', f'recorded_with = "{version}"', recorded))
        assert main(["check", "suite.toml"]) == status
        assert "is_leader may read flag of other nodes" in " ".join(capsys.readouterr().out.split())
