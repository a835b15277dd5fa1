"""What a suite says is checked, or counted as skipped; and only an old suite is excused."""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.checking.adapters.every_n import small_instances
from conclave.loading.find_model import find_model, unload_edited
from conclave.regression.suites.bound_definitions import BoundFinder
from conclave.regression.suites.check_suites import SuiteOptions, check_one
from conclave.regression.suites.record import record
from conclave.regression.suites.suite import is_suite, read_suite
from conclave.semantics.frontend.source import Origin
from tests.editing import edited, with_reasons
from tests.random_cases import middle
from tests.regression.suites.commands import conclave
from tests.regression.suites.seats import BOUNDS, Seat

MODEL = Path("seat.py")
SUITE = Path("seat.toml")
SAFE = Seat(claims=("uniqueness",))


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def write(seat: Seat, *lines: str) -> None:
    seat.write(MODEL)
    SUITE.write_text("\n".join(['model = "seat.py"', "[[configuration]]", 'name = "one"', *lines, ""]))


def check(status: int, *words: str) -> str:
    found, output = conclave("check", str(SUITE), *words)
    assert found == status, output
    return output


def make_old() -> None:
    """Remove the keys that version 0.6.0 did not write."""
    SUITE.write_text(re.sub(r"(?m)^(recorded_with|limits).*\n", "", SUITE.read_text()))


def test_a_property_that_is_asked_for_and_left_out_fails() -> None:
    write(SAFE)
    assert "agreement: expected to be checked" in check(1, "--property", "agreement")
    write(SAFE, 'only = ["uniqueness", "agreement"]')
    assert "agreement: expected to be checked" in check(1)
    write(SAFE, 'only = ["uniqueness"]')
    check(2, "--property", "uniqueness", "--property", "termination")


def test_the_last_line_counts_what_is_skipped() -> None:
    others = '[[configuration]]\nname = "one more"\nlarge = true\n[[configuration]]\nname = "two"'
    write(Seat(), 'properties = ["uniqueness", "termination"]', others)
    last = check(0, "--only", "one", "--property", "uniqueness").splitlines()[-1]
    skipped = "1 large configuration (add --large), 1 other configuration, 1 verdict"
    assert last == f"all as expected; skipped: {skipped}; not recorded: 1 assumption"  # take reads other nodes


def test_sizes_that_no_search_has_counted_fail() -> None:
    expect = 'expect = { no_model_error = "model error", uniqueness = "unknown" }'
    write(replace(SAFE, has_error=True), expect)
    check(0)
    write(replace(SAFE, has_error=True), expect, "states = 5")
    assert "states: expected 5, found nothing, since the search is incomplete" in check(1)


@pytest.mark.parametrize("engine", ["explorer", middle("auto")])
def test_a_saved_run_of_a_dropped_claim_does_not_end_the_check(engine: str) -> None:
    replace(SAFE, guard="any time").write(MODEL)
    conclave("run", "seat.py", "--property", "uniqueness", "--save", "bug.json")
    write(Seat(), f'engine = "{engine}"', 'replay = ["bug.json"]')
    check(0, "--record")
    Seat(claims=("termination",), guard="any time", is_fair=False).write(MODEL)
    output = check(1)
    assert "differs: uniqueness" in output and "differs: termination" in output


@pytest.mark.parametrize("keys", ["", 'properties = ["uniqueness"]', "states = 12", 'recorded_with = "0.7.0"'])
def test_a_violation_fails_however_old_the_suite_looks(keys: str) -> None:
    write(Seat(claims=("uniqueness", "recovery"), is_fair=False), keys)
    output = check(1)
    assert "recovery: expected holds, found violated" in output and "check seat.toml --record" in output


def test_a_violation_of_a_property_that_only_the_command_names_fails() -> None:
    write(replace(SAFE, is_fair=False))
    check(0)
    assert "termination: expected holds, found violated" in check(1, "--property", "termination")


@pytest.mark.parametrize(
    ("keys", "seat", "status"),
    [
        ('expect = { uniqueness = "unknown" }', SAFE, 0),
        ('expect = { uniqueness = "no violation found" }', SAFE, 0),
        ('vacuous = ["uniqueness"]', SAFE, 0),
        ('expect = { uniqueness = "violated" }', SAFE, 1),
        ('expect = { uniqueness = "unknown" }', replace(SAFE, guard="any time"), 1),
        ('expect = { uniqueness = "unknown" }', replace(SAFE, can_lead=False), 1),
    ],
)
def test_only_a_stronger_verdict_passes(keys: str, seat: Seat, status: int) -> None:
    write(seat, keys)
    assert ("all as expected; stronger than recorded: 1 result" in check(status)) == (status == 0)


@pytest.mark.parametrize(
    ("recorded", "status"),
    [("651", 0), ("unbounded", 0), ("at most 700", 0), ("649.5", 1), ("at least 700", 1), ("at least 600", 1)],
)
def test_a_shorter_time_without_a_leader_is_stronger(recorded: str, status: int) -> None:
    """The suite of a new project records 650."""
    assert conclave("new", "seat")[0] == 0
    SUITE.write_text(edited(SUITE.read_text(), 'without_leader = "650"', f'without_leader = "{recorded}"'))
    assert "found 650" in " ".join(check(status, "--only", "three nodes").split())


def test_a_property_that_the_engine_skips_fails_until_the_user_waives_it() -> None:
    write(Seat(is_fair=False), 'engine = "pdr"')
    assert 'write skipped = ["termination"] here' in " ".join(check(1).split())
    check(1, "--record")
    check(1)
    SUITE.write_text(SUITE.read_text() + 'skipped = ["termination"]\n')
    assert "skipped: 1 verdict" in check(0)


@pytest.mark.parametrize("engine", ["induction", *map(middle, ["pdr", "bmc", "bdd", "por", "every-n"])])
def test_no_engine_passes_a_model_without_a_leader(engine: str) -> None:
    for can_lead in (True, False):
        replace(SAFE, can_lead=can_lead).write(MODEL)
        status, output = conclave("run", "seat.py", "--property", "uniqueness", "--engine", engine)
        assert (status, "○ uniqueness" in output) == (int(not can_lead), not can_lead), output


@pytest.mark.parametrize(
    ("engine", "seat"),
    [
        ("explorer", replace(SAFE, can_lead=False)),
        middle("explorer", replace(SAFE, guard="late terms", bound="literal")),
        middle("explorer", replace(SAFE, guard="any time", bound="literal")),
        middle("every-n", replace(SAFE, can_lead=False)),
        middle("every-n", replace(SAFE, has_error=True)),
    ],
)
def test_a_change_fails_an_old_suite_too(engine: str, seat: Seat) -> None:
    write(replace(SAFE, bound=seat.bound), f'engine = "{engine}"')
    check(0, "--record")
    seat.write(MODEL)
    check(1)
    make_old()
    check(1)


@pytest.mark.parametrize("bound", BOUNDS)
def test_the_digest_of_a_bound_follows_its_meaning_and_not_its_layout(bound: str) -> None:
    def digest(top: int, spaces: str = " ") -> str:
        replace(SAFE, bound=bound, top=top).write(MODEL)
        MODEL.write_text(edited(MODEL.read_text(), "within(self.term ", f"within(self.term{spaces}"))
        unload_edited()
        finder = BoundFinder(find_model("seat.py")())
        (text,) = {
            Origin(call.args[0], source.file).simplified_text(finder.shown) for source, call in finder.calls("within")
        }
        return finder.define(text).digest

    assert digest(3) == digest(3, "   ") != digest(1)


@pytest.mark.quick
def test_the_digest_of_a_bound_is_the_same_in_every_python() -> None:
    """Suites keep it, so it must never change."""
    replace(SAFE, bound="imported").write(MODEL)
    bound = BoundFinder(find_model("seat.py")()).define("term < top()")
    assert (bound.digest, str(bound)) == ("63af5975", "term < top()")


@pytest.mark.parametrize(
    ("bound", "recorded", "is_complete"),
    [
        ("derived", "term < last", False),
        middle("constant", "term < TOP, where TOP = 3", True),
        middle("parameter", "term < 3", True),
        middle("type", "term < len(Term)", False),
    ],
)
def test_the_limits_of_version_0_7_open(bound: str, recorded: str, is_complete: bool) -> None:
    lines = ['engine = "auto"', 'only = ["uniqueness"]', 'properties = ["uniqueness"]']
    write(replace(SAFE, bound=bound), *lines, f'limits = {{ uniqueness = ["{recorded}"] }}')
    check(0)
    replace(SAFE, bound=bound, top=1).write(MODEL)
    assert ("a weaker one" in check(int(is_complete))) == is_complete  # as in that version


@pytest.mark.parametrize("engine", ["induction", *map(middle, ["every-n", "bdd", "por", "simulate"])])
def test_an_empty_proof_fails(engine: str) -> None:
    write(replace(SAFE, crashes=1), f'engine = "{engine}"', 'only = ["uniqueness"]')
    check(0, "--record")
    replace(SAFE, crashes=1, can_lead=False).write(MODEL)
    assert "holds only vacuously" in check(1)
    replace(SAFE, crashes=1, has_error=True).write(MODEL)
    assert "found model error" in check(1)
    SAFE.write(MODEL)
    assert "the default of crashes: expected 1, found 0" in check(1)


ACTOR = """
from conclave import Actor
TOP = 3
class Node(Actor):
    claims = ("uniqueness",)
    def on_start(self):
        self.count = 0
        if self.me == 0:
            self.leader = self.me
            self.send(1, "ping")
    def on_message(self, sender, message):
        self.count += 1
        self.send(sender, "ping")
    def is_within(self):
        return self.count < TOP
"""
PROGRAM = """
import time
from conclave import Program
class Node(Program):
    claims = ("uniqueness",)
    def main(self):
        if self.me == 0:
            self.leader = self.me
        time.sleep(1)
"""


@pytest.mark.parametrize(
    ("source", "engine", "old", "new", "words"),
    [
        (ACTOR, "auto", "TOP = 3", "TOP = 2", "limited to: is_within, TOP = 2\n"),
        middle(ACTOR, "por", "self.leader = self.me", "pass", "only vacuously"),
        middle(PROGRAM, "simulate", "self.leader = self.me", "pass", "only vacuously"),
    ],
    ids=["bound", "actor", "program"],
)
def test_actors_and_programs_are_guarded_too(source: str, engine: str, old: str, new: str, words: str) -> None:
    write(SAFE, "parameters = { n = 2 }", f'engine = "{engine}"')
    MODEL.write_text(source)
    check(0, "--record")
    MODEL.write_text(edited(source, old, new))
    assert words in check(1)


def test_a_claim_with_probability_1_is_weaker() -> None:
    source = "from conclave import *\nfrom conclave.models.chang_roberts import ChangRoberts\nclass M(ChangRoberts):\n"
    write(SAFE, "parameters = { n = 2 }", 'only = ["termination"]')
    MODEL.write_text(f"{source}    pass\n")
    check(0, "--record")
    MODEL.write_text(f"{source}    claims = with_probability_1('termination')\n")
    assert "limited to: probability 1" in check(1)
    assert "assumes_probability_1" in check(1, "--record")
    SUITE.write_text(with_reasons(SUITE.read_text()))
    check(0)


@pytest.mark.middle
def test_a_leader_is_looked_for_if_the_states_are_too_many(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(small_instances, "MAX_STATES", 1)
    many = replace(SAFE, nodes=12, crashes=12)
    write(many, 'engine = "simulate"', 'only = ["uniqueness"]', "options = { runs = 10 }")
    check(0, "--record")
    replace(many, can_lead=False).write(MODEL)
    assert "no node leads in 100 random runs" in check(1)


@pytest.mark.parametrize(
    ("text", "is_meant"),
    [
        ('model = "bully"\n[[configurations]]', True),
        ('modle = "bully"\n[[configuration]]', True),
        ('model = "bully"\n[configuration]', True),
        ("model = bully", True),
        ('model = "a.py"', True),
        ('model = "bully"\n[[case]]\nparameters = { n = 2 }', True),
        ('[[configuration]]\nname = "two"\nstates = 3', True),
        ('model = "gpt"\n[training]\nsteps = 3', False),
        ('[project]\nname = "x"\n[tool.conclave]\nsuites = ["a.toml"]\n[[tool.mypy.overrides]]\nseconds = 1', False),
    ],
)
def test_a_file_that_is_meant_as_a_suite_is_not_passed_over(text: str, is_meant: bool) -> None:
    SUITE.write_text(text, "utf-8-sig", newline="\r\n")
    assert is_suite(SUITE) == is_meant
    SUITE.write_text(text, "utf-16")
    status, output = conclave("check", ".")
    assert status == 2 and "seat.toml is not text in UTF-8" in output


def test_recording_keeps_every_comment() -> None:
    SAFE.write(MODEL)
    lines = """model = "seat.py"
vacuous = [
  "uniqueness",
]
[[configuration]]
name = "a # in a name"
never = [
  "take",
]
states = 1
properties = [
  "uniqueness",
  "termination",
]
[configuration.expect]
uniqueness = "violated"
[configuration.because]
uniqueness = "it's fixed"
[configuration.counterexamples]
uniqueness = 2
[[configuration]]
name = "next"
[configuration.expect]
uniqueness = "violated"
""".splitlines()
    SUITE.write_text("\n".join(lines))
    results = [check_one(config, SuiteOptions(1 << 28)) for config in read_suite(SUITE).configurations]
    record(results)
    expected = tomllib.loads(SUITE.read_text())

    @settings(max_examples=40, derandomize=True, database=None)
    @given(st.lists(st.sampled_from(["", "  # {}", "\n# {}", "\n\n# {}\n"]), min_size=len(lines), max_size=len(lines)))
    def keeps(forms: list[str]) -> None:
        text = "\n".join(line + form.format(f"<{k}>") for k, (line, form) in enumerate(zip(lines, forms, strict=True)))
        SUITE.write_text(text)
        record(results)
        assert tomllib.loads(SUITE.read_text()) == expected
        for old, new in zip(text.split("[[conf"), SUITE.read_text().split("[[conf"), strict=True):
            assert sorted(re.findall(r"# <\d+>", new)) == sorted(re.findall(r"# <\d+>", old))

    keeps()


@pytest.mark.parametrize("module", ["limit", middle("shared.limit")])
def test_a_model_gets_its_own_neighbor_whatever_else_is_imported(module: str) -> None:
    for folder, top in (("a", 1), ("b", 3)):
        Path(folder, "shared").mkdir(parents=True)
        Path(folder, *module.split(".")).with_suffix(".py").write_text(f"TOP = {top}\n")
    source = f"from conclave import *\nfrom {module} import TOP\nclass M(Model):\n    top = TOP\n"
    Path("b/m.py").write_text(source + "    @rule\n    def step(self): pass\n")
    script = f"""
import sys
sys.path.insert(0, "a")
import {module} as first
from conclave.loading.find_model import find_model
assert find_model("b/m.py").top == 3 and sys.modules["{module}"] is first
"""
    subprocess.run([sys.executable, "-c", script], check=True)


@pytest.mark.middle
def test_a_certificate_finds_its_model(monkeypatch: pytest.MonkeyPatch) -> None:
    Path("kept").mkdir()
    SAFE.write(Path("kept/seat.py"))
    replace(SAFE, guard="any time").write(MODEL)
    words = ["--engine", "induction", "--property", "uniqueness", "--certificate"]
    conclave("run", "kept/seat.py", *words, "kept/outside.smt2")
    monkeypatch.chdir("kept")
    conclave("run", "seat.py", *words, "inside.smt2")
    assert conclave("verify-certificate", "outside.smt2")[0] == 0
    monkeypatch.chdir("..")
    assert conclave("verify-certificate", "kept/inside.smt2")[0] == 0
