"""A step belongs to the version of its node, and what cannot be mixed is refused."""

import subprocess

import pytest

from conclave import check, check_upgrade
from conclave.errors import ModelMistake, UsageError
from conclave.loading.find_model import find_model, shipped_models
from tests.editing import edited
from tests.loading.versions.seats import SEATS, sign

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]


@pytest.mark.parametrize(
    "change",
    [
        ("seat = Param(0)", "seat = Param(1)"),
        ("return seat_of(self)", "return 1 - seat_of(self)"),
        ("return model.seat", "return 1 - model.seat"),
    ],
    ids=["parameter", "helper", "function"],
)
def test_an_old_step_keeps_its_own_helpers(upgrade, change):
    name = upgrade(SEATS, edited(SEATS, *change))
    assert (sign(name), sign(name, upgrades=0), sign(name, rollout="all_stop_first")) == ("✗", "✓", "✓")


def test_each_version_says_who_leads(upgrade):
    assert sign(upgrade(edited(SEATS, "return self.leads[i]", "return True"), SEATS), upgrades=0) == "✗"


def test_variables_begin_as_in_the_old_version(upgrade):
    old = edited(SEATS, "leads = Map(Election.Node, bool)", "leads = Map(Election.Node, bool, initial=[True, False])")
    assert sign(upgrade(old, SEATS), upgrades=0) == "✗"


def test_only_a_rollback_reads_what_the_new_version_has_stored(upgrade):
    old = edited(
        SEATS, "    def forget(", "    def wake(self, i):\n        self.leads[i] = self.taken[1]\n\n    def forget("
    )
    new = edited(SEATS, "    def forget(", "    def wake(self, i):\n        self.taken[1] = True\n\n    def forget(")
    name = upgrade(old, new)
    assert (sign(name), sign(name, rollbacks=1)) == ("✓", "✗")


def test_a_message_that_no_handler_takes_is_dropped(upgrade):
    new = edited(edited(SEATS, '"HELLO"', '"HELLO HI"'), "1 - i, Kind.HELLO", "1 - i, Kind.HI")
    new = edited(new, "when(message == Kind.HELLO)", "pass")
    taken = {rule.name: rule.taken for rule in check(upgrade(SEATS, new), options={"exhaustive": True}).rules}
    assert taken["drop_unknown_net_in_old"] and taken["on_hello_in_old"] and taken["on_hello"]


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (("taken = Map(Range(2), bool)", "taken = Map(Range(2), Range(3))"), "taken has two types"),
        (('"HELLO"', '"HI"'), "HELLO is gone"),
        (("    n = ", '    time_unit = "s"\n    n = '), "time_unit differs"),
        (
            ("    def forget(", "    def reaches(self, i, j):\n        return i < j\n\n    def forget("),
            "reaches is a part",
        ),
    ],
)
def test_a_refusal_names_both_places(upgrade, change, words):
    with pytest.raises(ModelMistake, match=rf"{words}.*old\.py:\d+.* in the old version, and .*new\.py:\d+"):
        check(upgrade(SEATS, edited(SEATS, *change)))


def test_a_function_in_another_file_reads_the_members_of_its_version(upgrade, tmp_path):
    (tmp_path / "seating.py").write_text("def seat_of(model):\n    return model.seat\n")
    text = edited(SEATS, "def seat_of(model):\n    return model.seat", "from seating import seat_of")
    assert sign(upgrade(text, edited(text, "seat = Param(0)", "seat = Param(1)"))) == "✗"


def test_the_versions_share_their_environment(upgrade):
    names = upgrade(SEATS, edited(SEATS, "n = Param(2)", "n = Param(3)")).split(" -> ")
    with pytest.raises(UsageError, match="defaults are 2 and 3: give n="):
        check_upgrade(*names)
    with pytest.raises(UsageError, match="crashes belongs to the environment"):
        check_upgrade(names[0], old={"crashes": 1})


def test_a_revision_has_its_own_lines(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "seats.py").write_text(SEATS)
    for words in ("init", "add seats.py", "-c user.name=a -c user.email=a@example.org commit -m first"):
        subprocess.run(["git", *words.split()], check=True, capture_output=True)
    (tmp_path / "seats.py").write_text("\n" + edited(SEATS, "seat = Param(0)", "seat = Param(1)"))
    trace = check("HEAD:seats.py -> seats.py").violated["uniqueness"].trace
    places = {str(step.rule.position).rpartition(":")[0] for step in trace if step.rule.name.startswith("take")}
    line = SEATS.splitlines().index("    def take(self, i):")
    assert {place.rpartition(":")[0] for place in places} == {"HEAD:seats.py", "seats.py"}
    assert {int(place.rpartition(":")[2]) - line for place in places} <= {0, 1, 2}


@pytest.mark.middle
@pytest.mark.parametrize("name", sorted(shipped_models().keys() - {"raft-timeouts"}))
def test_each_shipped_election_can_be_mixed_with_itself(name):
    assert "upgrade" in {rule.name for rule in find_model(f"{name} -> {name}")().rules}
