"""Nothing of the newest version reaches an old step unnoticed: the mix has two leaders, or it is refused."""

import subprocess

import pytest

from conclave import check, check_upgrade
from conclave.command.main import main
from conclave.errors import ModelMistake
from tests.editing import edited
from tests.loading.versions.seats import SEATS, sign

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

IMPORTS = "from dataclasses import dataclass\nfrom enum import IntEnum\nfrom typing import Any, NamedTuple\n"
ASK = "@dataclass(frozen=True)\nclass Ask:\n    high: bool"
KEEPS_ASK = "    last = Var(Ask)"


def seats(top, members, seat):
    """Return two versions, in which SEAT is 0 and 1. So a node of each can lead."""
    text = edited(SEATS, "def seat_of(", f"{IMPORTS}{top}\n\n\ndef seat_of(")
    text = edited(edited(text, "    n = ", f"{members}\n    n = "), "return seat_of(self)", f"return {seat}")
    return text.replace("SEAT", "0"), text.replace("SEAT", "1")


@pytest.mark.parametrize(
    "parts",
    [
        ("class Config(NamedTuple):\n    seat: int = SEAT\nCONFIG = Config()", "", "CONFIG.seat"),
        ("class Key(IntEnum):\n    LOCK = SEAT", "", "int(Key.LOCK)"),
        (f'{ASK}\n    """Version SEAT."""', KEEPS_ASK, "SEAT"),
    ],
    ids=["default", "number", "docstring"],
)
def test_an_old_step_keeps_its_values(upgrade, parts):
    name = upgrade(*seats(*parts))
    assert (sign(name), sign(name, upgrades=0)) == ("✗", "✓")


@pytest.mark.parametrize(
    ("top", "members", "seat", "words"),
    [
        ("class Key(Enum):\n    LOCK = SEAT", "    key = Var(Key)", "self.key.value", "its LOCK is gone or differs"),
        (f"{ASK} = bool(SEAT)", KEEPS_ASK, "int(Ask().high)", "its high is"),
        (f"K = SEAT\n{ASK}\n    def seat(self):\n        return K", KEEPS_ASK, "self.last.seat()", "its seat is"),
        ("", "    class Config:\n        seat = SEAT", "self.Config.seat", "its seat is"),
        ('Mode = Enum("Mode", ["A", "B"][: SEAT + 1])', "    mode = Var(Mode)", "len(Mode) - 1", "Mode gains later"),
        ("", "    @staticmethod\n    def of(m):\n        return m.seat", "Seats.of(self)", "Seats.of is given the"),
        ("class View(NamedTuple):\n    m: Any", "", "View(self).m.seat", "View is given the model"),
        ("", "", "(self, 0)[0].seat", "this expression is given the model"),
        ("", "    @rule\n    def free(self):\n        self.taken[SEAT] = False", "0", "belongs to no node"),
        ("", "    def poke(self, j):\n        self.greet(1 - j)", "0", "poke uses the rule greet"),
    ],
)
def test_what_would_change_its_meaning_is_refused(upgrade, top, members, seat, words):
    with pytest.raises(ModelMistake, match=words):
        check(upgrade(*seats(top, members, seat)))


def test_a_step_may_call_a_rule_for_its_own_node(upgrade):
    texts = (
        edited(text, "        when(not self.taken", "        self.greet(i)\n        when(not self.taken")
        for text in seats("", "", "SEAT")
    )
    assert sign(upgrade(*texts)) == "✗"


@pytest.mark.parametrize(
    ("imports", "mode", "test"),
    [
        ("from modes import Mode, is_a", "Mode", "is_a(self.mode)"),
        ("import modes", "modes.Mode", "self.mode == modes.Mode.A"),
        ("from modes import FIRST, Mode, is_a", "Mode", "self.mode in FIRST"),
    ],
)
def test_the_other_files_of_a_revision_use_the_shared_types(tmp_path, monkeypatch, imports, mode, test):
    monkeypatch.chdir(tmp_path)
    modes = (
        'from enum import Enum\nMode = Enum("Mode", "A B")\nFIRST = (Mode.A,)\ndef is_a(x):\n    return x == Mode.A\n'
    )
    (tmp_path / "modes.py").write_text(modes)
    old, new = seats(imports, f"    mode = Var({mode})", f"SEAT if {test} else 1")
    (tmp_path / "seats.py").write_text(old)
    for words in ("init", "add .", "-c user.name=a -c user.email=a@example.org commit -m first"):
        subprocess.run(["git", *words.split()], check=True, capture_output=True)
    (tmp_path / "seats.py").write_text(new)
    assert sign("HEAD:seats.py -> seats.py") == "✗"


def test_a_known_message_that_only_the_other_version_takes_is_dropped(upgrade):
    old = edited(SEATS, '"HELLO"', '"HELLO HI"')
    new = edited(edited(old, "1 - i, Kind.HELLO", "1 - i, Kind.HI"), "message == Kind.HELLO", "message == Kind.HI")
    taken = {rule.name: rule.taken for rule in check(upgrade(old, new), options={"exhaustive": True}).rules}
    assert taken["drop_unknown_net_in_old"] and taken["drop_unknown_net_in_new"]


def test_the_claims_are_those_of_the_newest_version(upgrade):
    result = check(upgrade(SEATS, edited(SEATS, '    claims = ("uniqueness",)\n', "")))
    assert "termination" in {verdict.property for verdict in result.verdicts}


def test_all_nodes_can_go_back_if_all_stop_first(upgrade):
    wake = "    def wake(self, i):\n        {}\n\n    def forget("
    old = edited(SEATS, "    def forget(", wake.format("self.leads[i] = self.taken[1]"))
    new = edited(SEATS, "    def forget(", wake.format("self.taken[1] = True"))
    assert sign(upgrade(old, new), rollbacks=1, rollout="all_stop_first") == "✗"


def test_an_upgrade_can_cut_a_broadcast_short(upgrade):
    result = check(upgrade(SEATS, SEATS), partial_sends=True, options={"exhaustive": True})
    assert {rule.name: rule.taken for rule in result.rules}["unsent"]


def test_a_version_without_the_property_has_no_row(upgrade):
    new = f"{SEATS}\n    @invariant\n    def is_free(self):\n        return not self.taken[1]\n"
    rows = check_upgrade(*upgrade(SEATS, new).split(" -> "), properties="is_free").rows
    assert [row.title for row in rows if not row.is_mixed] == ["new alone, with restarts"]


def test_recording_keeps_a_parameter_with_its_version(tmp_path):
    (tmp_path / "seats.py").write_text(SEATS)
    suite = tmp_path / "seats.toml"
    expected = 'expect = { uniqueness = "violated" }\nbecause = { uniqueness = "two seats" }'
    suite.write_text(f'model = "seats.py"\n[[configuration]]\nname = "moved"\nnew = {{ seat = 1 }}\n{expected}\n')
    assert main(["check", str(suite), "--record"]) == main(["check", str(suite), "--all"]) == 0
