"""``conclave upgrade``, on the shipped incidents and on small models that put its rows to the test."""

import json
import shutil
from pathlib import Path

import pytest

from conclave import check, check_upgrade
from conclave.command.main import main
from conclave.command.show_upgrade import row_text
from conclave.loading.corrections import former_defaults
from conclave.loading.find_model import find_model, unload_edited
from tests.editing import edited
from tests.page_reader import TOP

SKIPPING = ["locks.py:ConfigMapLock", "locks.py:LeaseLock", "n=2", "--property", "uniqueness"]


@pytest.fixture(autouse=True)
def incidents(tmp_path, monkeypatch):
    shutil.copytree(TOP / "examples" / "upgrades", tmp_path / "upgrades")
    monkeypatch.chdir(tmp_path / "upgrades")


def test_a_skipped_release_has_two_leaders_unless_all_stop_first(capsys, tmp_path, monkeypatch):
    assert main(["upgrade", *SKIPPING, "--json", "--save", "../run.json"]) == 1
    found = json.loads(capsys.readouterr().out)
    assert [row["mark"] for row in found["rows"]] == ["✓", "✓", "✗", "✗"]
    assert [row["mark"] for row in found["rollouts"]] == ["✓", "✗", "✗"]

    monkeypatch.chdir(tmp_path)
    assert main(["replay", "run.json"]) == 1
    assert "still violated" in capsys.readouterr().out


@pytest.mark.middle
def test_a_safe_upgrade_has_the_status_0_and_a_failover(capsys, tmp_path):
    report = tmp_path / "report.html"
    assert main(["upgrade", "locks.py:ConfigMapLock", "locks.py:MultiLock", "n=2", "--report", str(report)]) == 0
    assert " ".join(capsys.readouterr().out.split()).count("a leader again within") == 4
    assert "uniqueness" in report.read_text()


@pytest.mark.middle
def test_the_deadlock_of_prevote_needs_no_spread(capsys):
    question = ["prevote.py", "--new", "prevote=true", "n=3", "logs=2", "rollout=any_order", "--property", "recovery"]
    assert main(["upgrade", *question, "--json"]) == 1
    # Alone, each version has the restarts of the whole rollout, so a node that is down falls behind beyond the spread.
    assert [row["mark"] for row in json.loads(capsys.readouterr().out)["rows"]] == ["◐", "◐", "✗", "✗"]


@pytest.mark.parametrize(
    "large", [pytest.param([], marks=pytest.mark.middle), pytest.param(["--large"], marks=pytest.mark.full)]
)
def test_the_suites_of_the_incidents_pass(large):
    assert main(["check", ".", *large]) == 0


def test_one_version_is_too_few(capsys):
    assert main(["upgrade", "locks.py:MultiLock", "n=2"]) == 2
    assert "give two or more versions" in capsys.readouterr().err


@pytest.mark.middle
def test_a_diff_ends_with_the_command_for_the_upgrade(capsys):
    assert main(["diff", *SKIPPING[:3]]) == 1
    assert capsys.readouterr().out.endswith("conclave upgrade locks.py:ConfigMapLock locks.py:LeaseLock n=2\n")


SEAT = """
from conclave import Election, Map, Optional, Param, Range, rule, when


class Old(Election):
    claims = ("uniqueness",)
    n = Param(2)
    lock = 0
    holder = Map(Range(2), Optional(Election.Node))
    leads = Map(Election.Node, bool)
    has_woken = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def take(self, i):
        when(not self.leads[i] and self.is_free(i))
        self.holder[self.lock] = i
        self.leads[i] = True

    def is_free(self, i):
        return self.holder[self.lock] is None

    def forget(self, i):
        if self.leads[i]:
            self.holder[self.lock] = None
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]


class New(Old):
    pass
"""
NEVER_HEALTHY = """
    def leader_of(self, i):
        return None


class New(Old):"""
IGNORES_CUT_OFF = """
    def is_free(self, i):
        return all(not self.leads[j] or (not self.reaches(i, j) and not self.has_woken[j]) for j in self.Node)

    def wake(self, i):
        self.has_woken[i] = True

    @rule(i=Election.Node)
    def take(self, i):
        self.has_woken[i] = True
        super().take(i)
"""


def seats(new="    pass\n", text=SEAT):
    Path("seat.py").write_text(edited(text, "    pass\n", new))
    unload_edited()
    return "seat.py:Old", "seat.py:New"


def marks(rows):
    return "".join(row_text(row).split()[0] for row in rows)


@pytest.mark.middle
def test_a_bug_that_needs_two_restarts_is_not_blamed_on_the_mix():
    text = edited(SEAT, "is None\n", "is None or all(self.has_woken[j] for j in self.Node)\n")
    text = edited(text, "    def forget", "    def wake(self, i):\n        self.has_woken[i] = True\n\n    def forget")
    found = check_upgrade(*seats(text=text), rollbacks=0)
    assert marks(found.rows) == "✗✗✗" and not found.rollouts
    assert found.rows[0].result.model.parameters["restarts"] == 2


def test_a_rollout_without_an_upgrade_is_vacuous_in_a_suite(capsys):
    seats(text=edited(SEAT, "\n\nclass New(Old):", NEVER_HEALTHY))
    Path("seat.toml").write_text(
        'model = "seat.py:New"\n[[configuration]]\nname = "waiting"\nupgrade_from = "seat.py:Old"\n'
        'parameters = { rollout = "waits_for_health" }\nonly = ["uniqueness"]\n'
    )
    assert main(["check", "seat.toml"]) == 1
    assert "no node is ever upgraded" in " ".join(capsys.readouterr().out.split())


@pytest.mark.middle
def test_a_rollout_without_an_upgrade_is_vacuous_everywhere():
    versions = seats("    lock = 1\n", edited(SEAT, "\n\nclass New(Old):", NEVER_HEALTHY))
    found = check_upgrade(*versions, rollout="waits_for_health", rollbacks=0)
    assert marks(found.rows) == "✓✓○" and not found.holds
    assert marks(check_upgrade(*versions, rollbacks=0).rollouts) == "✓✗○"
    proved = check(" -> ".join(versions), rollout="waits_for_health", properties="uniqueness", engine="pdr")
    assert proved.verdict("uniqueness").vacuous == "no node is ever upgraded"


@pytest.mark.middle
def test_a_rollout_that_gets_stuck_half_done_is_reported(capsys):
    """The new version does not follow, so the cluster is healthy only while that node leads."""
    follows = "\n    def leader_of(self, i):\n        return self.holder[0]\n\n\nclass New(Old):"
    text = edited(SEAT, "\n\nclass New(Old):", follows)
    question = ["rollout=waits_for_health", "rollbacks=0", "--property", "uniqueness"]
    assert main(["upgrade", *seats(text=text), *question, "crashes=1"]) == 0
    capsys.readouterr()
    new = "    def leader_of(self, i):\n        return i if self.leads[i] else None\n"
    assert main(["upgrade", *seats(new, text), *question]) == 1
    assert "no stuck rollout: the rollout is stuck half done" in " ".join(capsys.readouterr().out.split())


@pytest.mark.middle
def test_advice_covers_the_rollback():
    text = edited(
        SEAT, "    def forget", "    def wake(self, i):\n        self.leads[i] = self.has_woken[i]\n\n    def forget"
    )
    versions = seats("    lock = 1\n\n    def wake(self, i):\n        self.has_woken[i] = True\n", text)
    assert marks(check_upgrade(*versions, rollbacks=0).rollouts[:1]) == "✓"
    stopping = check_upgrade(*versions).rollouts[0]
    assert not stopping.holds and stopping.deciding_row == "upgrade and rollback"


@pytest.mark.middle
@pytest.mark.parametrize("is_in_suite", [False, True])
def test_declared_faults_are_tried(is_in_suite):
    text = SEAT if is_in_suite else edited(SEAT, "New(Old)", 'New(Old, survives="partitions=1")')
    versions = seats(IGNORES_CUT_OFF, text)
    if is_in_suite:
        Path("seat.toml").write_text(
            'model = "seat.py:New"\n[[configuration]]\nname = "cut"\nparameters = { partitions = 1 }\n'
            '[[configuration]]\nname = "large"\nparameters = { n = 9, pauses = 1 }\nlarge = true\n'
        )
    found = check_upgrade(*versions, rollbacks=0)
    assert marks(found.rows) == "✓✓✓✓✓✗" and found.rows[-1].declared == ("partitions=1",)
    assert marks(found.rollouts[:1]) == "✓"
    without = check_upgrade(*versions, rollbacks=0, partitions=0)
    assert marks(without.rows) == "✓✓✓" and len(without.not_tried) == is_in_suite


@pytest.mark.middle
def test_without_a_declared_fault_one_is_proposed(capsys):
    assert main(["upgrade", *seats(), "rollbacks=0", "--verbose"]) == 0
    assert "conclave upgrade seat.py:Old seat.py:New rollbacks=0 crashes=1" in capsys.readouterr().out


def test_another_number_of_nodes_needs_a_model_with_members(capsys):
    assert main(["upgrade", "locks.py:MultiLock", "--old", "n=3", "--new", "n=4"]) == 2
    assert "raft-members" in capsys.readouterr().err


@pytest.mark.middle
def test_a_ring_has_room_for_the_messages_of_each_start():
    assert not check("chang-roberts -> chang-roberts", n=2, properties="no model error").violated


def test_earlier_files_of_client_go_keep_the_own_lease():
    mix = find_model("client-go -> client-go")
    assert former_defaults(mix, {}, "0.16.0") == {"own_lease_in_old": True, "own_lease": True}
    assert former_defaults(mix, {}, "0.17.0") == former_defaults(find_model("client-go"), {}, "0.16.0") == {}


def test_a_message_with_an_instant_can_be_mixed():
    assert "upgrade" in {rule.name for rule in find_model("read-lease -> read-lease")().rules}
