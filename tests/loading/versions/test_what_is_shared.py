"""Nothing of the newest version reaches an old step unnoticed: the mix has two leaders, or it is refused."""

import subprocess

import pytest

from conclave import check, check_upgrade
from conclave.command.main import main
from conclave.errors import ModelMistake
from conclave.semantics.interpreter.interpreter import Interpreter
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


KEEPS_MODE = "    mode = Var(Mode)"
MODES = 'Mode = Enum("Mode", ["A", "B"][: SEAT + 1])'
RANK = 'Rank = NamedTuple("Rank", [("log", int), ("priority", int)][:: 1 - 2 * SEAT])'
LOCK = "class Key(Enum):\n    LOCK = SEAT"
OWN_VALUES = {
    "default": ("class Config(NamedTuple):\n    seat: int = SEAT\nCONFIG = Config()", "", "CONFIG.seat"),
    "number": ("class Key(IntEnum):\n    LOCK = SEAT", "", "int(Key.LOCK)"),
    "docstring": (f'{ASK}\n    """Version SEAT."""', KEEPS_ASK, "SEAT"),
    "stored default": (f"{ASK} = bool(SEAT)", KEEPS_ASK, "int(Ask().high)"),
    "stored method": (f"K = SEAT\n{ASK}\n    def seat(self):\n        return K", KEEPS_ASK, "self.last.seat()"),
    "its enum": (f"{LOCK}\n{ASK}\n    def seat(self):\n        return Key.LOCK.value", KEEPS_ASK, "self.last.seat()"),
    "inner class": ("", "    class Config:\n        seat = SEAT", "self.Config.seat"),
    "grown enum": (MODES, KEEPS_MODE, "len(Mode) - 1"),
    "grown table": (f"{MODES}\nLOW = ()\nLOW += (Mode.A,) * (1 - SEAT)", KEEPS_MODE, "int(self.mode not in LOW)"),
    "order of fields": (RANK, "", "int(Rank(log=0, priority=1) > Rank(log=1, priority=0))"),
    "static method": ("", "    k = SEAT\n    @staticmethod\n    def of(m):\n        return m.k", "Seats.of(self)"),
    "in a record": ("class View(NamedTuple):\n    m: Any", "    k = SEAT", "View(self).m.k"),
    "in a tuple": ("", "    k = SEAT", "(self, 0)[0].k"),
    "positional": ("", "    k = SEAT\n    def of(self, /):\n        return self.k", "self.of()"),
    "keyword": ("def of(*, m):\n    return m.k", "    k = SEAT", "of(m=self)"),
    "suspects": ("", "    k = SEAT\n    def suspects(self, i, j):\n        return self.k > 0", "SEAT"),
}


@pytest.mark.parametrize("case", OWN_VALUES)
def test_an_old_step_keeps_its_values(upgrade, case):
    name = upgrade(*seats(*OWN_VALUES[case]))
    assert (sign(name), sign(name, upgrades=0)) == ("✗", "✓")


FAULT = "    slips = Param(1)\n    @fault(i=Election.Node{})\n    def slip(self, i{}):\n        pass"


@pytest.mark.parametrize(
    ("top", "members", "words"),
    [
        (LOCK, "    key = Var(Key)", "LOCK is gone, or has another value"),
        ("", "    lease = [Timer(most=2), Var(Range(3))][SEAT]", "a Timer in only one"),
        ("", "    @rule\n    def free(self):\n        self.taken[SEAT] = False", "belongs to no node"),
        ("", "    k = SEAT\n    @rule\n    def free(self):\n        self.taken[self.k] = False", "belongs to no node"),
        ("K = SEAT", "    def reaches(self, i, j):\n        return i >= K", "reaches is a part of the environment"),
        ("", "    k = Param(SEAT)\n    def reaches(self, i, j):\n        return i >= self.k", "reaches is a part"),
        ("", "    if SEAT:\n        def term_of(self, i):\n            return i", "only one of them defines term_of"),
        (f"{ASK}\n    if SEAT:\n        low: bool", KEEPS_ASK, "gains the field low.*\n.*give low a default"),
        (f"{ASK}\n    if SEAT:\n        low: bool = True", "    asks = Set(Ask)", "a Set, Bag or Fifo holds it"),
    ],
)
def test_what_would_change_its_meaning_is_refused(upgrade, top, members, words):
    with pytest.raises(ModelMistake, match=words):
        check(upgrade(*seats(top, members, "0")))


def test_a_fault_that_gains_a_parameter_is_refused(upgrade):
    old, new = (seats("", FAULT.format(*more), "0")[0] for more in (("", ""), (", hard=bool", ", hard")))
    with pytest.raises(ModelMistake, match=r"slip has other parameters.*old\.py.*new\.py"):
        check(upgrade(old, new))


@pytest.mark.parametrize("values", ["Range(3 - SEAT)", 'Enum("By", {"A": 0, "C": 2} | [{}, {"B": 1}][SEAT])'])
def test_a_fault_strikes_a_node_with_the_values_of_its_version(upgrade, values):
    members = FAULT.format(f", by_how={values}", ", by_how") + "\n        self.net.send(i, i, Kind.HELLO)"
    result = check(upgrade(*seats("", members, "0")), options={"exhaustive": True})
    interpreter = Interpreter(result.model)
    state = next(interpreter.initial_states())
    place = [*result.model.variables].index("installed")
    state = (*state[:place], ("old", "new"), *state[place + 1 :])
    nodes = [one.step.arguments[0].value for one in interpreter.outcomes(state, ["slip"])]
    assert (nodes.count(0), nodes.count(1)) == ((3, 2) if "Range" in values else (2, 3))


def test_a_step_may_call_the_rule_of_another_node(upgrade):
    poke = "        self.greet(1 - i)\n        when(not self.taken"
    assert sign(upgrade(*(edited(text, "        when(not self.taken", poke) for text in seats("", "", "SEAT")))) == "✗"


def test_a_step_that_node_0_cannot_take_belongs_to_its_node(upgrade):
    take = "@rule(i=Election.Node)\n    def take"
    texts = (edited(text, take, '@rule(i=Range(1, 3), by="i")\n    def take') for text in seats("", "", "SEAT"))
    assert sign(upgrade(*(edited(text, "1 - i", "0") for text in texts)), n=3, upgrades=1) == "✗"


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
