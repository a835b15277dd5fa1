"""A ◐ is the same in grids, tables of faults, suites, ``diff`` and pages, and none compares what a budget reaches."""

import json
import shutil
from pathlib import Path

import pytest

from conclave import check, check_faults
from conclave.checking.scopes import wider_limits
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.command.since_last import summarize
from conclave.regression.comparing import versions
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.covering import shared_cutoffs
from conclave.semantics.results.verdict import Run
from tests.checking.scopes.small_models import GAPS
from tests.editing import edited
from tests.released.stored_suites import edit

MODEL = "missed_beats.py"
"""Its first stall is 200, and a stall of 400 gives it two leaders."""
FIRST = "for stalls up to 200"
NO_OTHER_FAULT = (
    "crashes wrong_suspicions duplicates losses pauses partitions cut_links broken_links drift early_timeouts"
    " start_within drift_rate suspends"
)

SHORT_COUNT = """
from conclave import Model, Var, invariant, rule, when, within


class Count(Model):
    x = Var(int)

    @rule()
    def step(self):
        when(self.x < 5)
        within(self.x < 3)
        self.x += 1

    @invariant
    def small(self):
        return self.x < 100
"""


class Command:
    def __init__(self, capsys: pytest.CaptureFixture[str]) -> None:
        self._capsys = capsys

    def __call__(self, line: str, status: int = EXIT_OK) -> str:
        """Return the output, without its line breaks."""
        actual = main(line.split())
        output = self._capsys.readouterr()
        assert actual == status, output.out + output.err
        return " ".join((output.out or output.err).split())


@pytest.fixture
def conclave(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Command:
    shutil.copy(Path(__file__).parent.parent / "released" / "ad17e7e6" / MODEL, tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(wider_limits, "FACTORS", (4,))
    return Command(capsys)


def write_suite(*keys: str, model: str = MODEL) -> None:
    Path("s.toml").write_text("\n".join([f'model = "{model}"', "[[configuration]]", *keys, ""]))


def test_a_grid_marks_each_cell(conclave: Command) -> None:
    grid = f"run {MODEL} slow_links=0..1 --property uniqueness --threads 1"
    output = conclave(f"{grid} --report grid.html")
    assert "slow_links=0 ✓ slow_links=1 ◐" in output and f"◐ holds {FIRST} (slow_links=1)" in output
    assert 'href="#cell-2">◐ holds<' in Path("grid.html").read_text()

    cells = json.loads(conclave(f"{grid} --json --require-proof", EXIT_FAILED))
    assert [cell["bounded_by"] for cell in cells] == [[], [{"kind": "stall", "text": FIRST}]]
    assert "--wider 4" in conclave(f"{grid} --wider 4", EXIT_FAILED)


def test_a_table_of_faults_marks_each_row(conclave: Command) -> None:
    off = " ".join(f"{name}=0" for name in NO_OTHER_FAULT.split())
    table = f"faults {MODEL} limit=9 order=fifo {off} --property uniqueness --threads 1"
    output = conclave(f"{table} --require-proof --report table.html", EXIT_FAILED)
    assert "✓ no fault" in output and f"◐ slow link slow_links=1 holds {FIRST}" in output
    assert "no proof without limits for slow link" in output
    assert 'slow-link">◐ holds<' in Path("table.html").read_text()

    rows = json.loads(conclave(f"{table} --json --wider 2 --suite s.toml"))["rows"]
    assert [row["bounded_by"] for row in rows] == [[], [{"kind": "stall", "text": "for stalls up to 400"}]]
    assert "◐ 1 holds for stalls up to 400" in conclave("check s.toml --processes 1")
    assert "--wider takes" in conclave(f"{table} --wider 0", EXIT_USAGE)


def test_a_table_from_python_takes_wider(conclave: Command) -> None:
    off = dict.fromkeys(NO_OTHER_FAULT.split(), 0)
    table = check_faults(MODEL, properties="uniqueness", limit=9, slow_links=1, order="fifo", wider=2, **off)  # type: ignore[arg-type]
    assert table.holds and table.bounded == [table.rows[0].fault]
    assert "◐" in repr(table) and "holds for stalls up to 400" in repr(table)


def test_a_suite_can_require_proofs(conclave: Command) -> None:
    write_suite('only = ["uniqueness"]')
    assert f"◐ 1 holds {FIRST}" in conclave("check s.toml")
    assert f"found that it holds {FIRST}" in conclave("check s.toml --require-proof", EXIT_FAILED)

    write_suite('only = ["uniqueness"]', "require_proof = true", "wider = 2")
    assert "found that it holds for stalls up to 400" in conclave("check s.toml --record", EXIT_FAILED)
    assert "require_proof = true\nwider = 2\n" in Path("s.toml").read_text()


def test_a_required_proof_does_not_depend_on_the_budget(conclave: Command, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(WIDENING_SECONDS, "60")
    Path("gaps.py").write_text(edited(GAPS, "self.ahead - self.behind", "(self.ahead - self.behind) % 100"))
    write_suite("require_proof = true", model="gaps.py")
    assert "for the proof, write wider = 4" in conclave("check s.toml", EXIT_FAILED)
    edit("s.toml", "require_proof", "wider = 4\nrequire_proof")
    assert "✓ 1" in conclave("check s.toml")


@pytest.mark.parametrize(
    ("keys", "words"),
    [
        (["wider = 0"], "write a whole number from 1"),
        (["wider = true"], "write a whole number from 1"),
        (["wider = 4", "bounds = {}"], "wider does not work with bounds"),
        (["require_proof = 1"], "require_proof is true or false"),
    ],
)
def test_an_invalid_key_is_refused_with_its_line(keys: list[str], words: str, conclave: Command) -> None:
    write_suite(*keys)
    output = conclave("check s.toml", EXIT_USAGE)
    assert "s.toml:3" in output and words in output


def test_a_recording_does_not_depend_on_the_budget(conclave: Command, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copy(Path(__file__).parent.parent / "released" / "ad17e7e6" / "numbered_beats.py", ".")
    edit("numbered_beats.py", "message > self.seq[i]", "(message - self.seq[i]) % 100 > 0")  # so the spread stays
    keys = ("parameters = { partitions = 1, wait = 2000 }", 'only = ["uniqueness"]', 'engine = "auto"')
    write_suite(*keys, 'decided_by = { uniqueness = "explorer" }', model="numbered_beats.py")
    assert "at most 2 ahead" in conclave("check s.toml --record")
    recorded = Path("s.toml").read_text()

    monkeypatch.setenv(WIDENING_SECONDS, "60")
    assert "at most 8 ahead" in conclave("check s.toml --record")
    assert Path("s.toml").read_text() == recorded
    conclave("check s.toml")


def test_a_recorded_violation_drives_the_widening(conclave: Command, monkeypatch: pytest.MonkeyPatch) -> None:
    write_suite('only = ["uniqueness"]')
    conclave("check s.toml")  # the cache has a ◐
    write_suite('only = ["uniqueness"]', 'expect = { uniqueness = "violated" }', 'because = { uniqueness = "a stall" }')
    assert "✗ as expected" in conclave("check s.toml --record")
    assert '"violated"' in Path("s.toml").read_text() and "counterexamples" not in Path("s.toml").read_text()

    monkeypatch.setattr("conclave.base.budgets.EXPECTED_VIOLATION_WORK", 0.5)
    Path("fixed.py").write_text(edited(Path(MODEL).read_text(), "self.missed[i] >= self.limit", "False"))
    edit("s.toml", MODEL, "fixed.py")
    output = conclave("check s.toml", EXIT_FAILED)
    assert f"expected violated, found holds {FIRST}" in output and "a longer widening has not refuted" in output


@pytest.mark.parametrize("limit", [5, 6])
def test_diff_gives_both_versions_the_same_widening(
    limit: int, conclave: Command, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only the old version has the time. With a higher limit, its run is too short for the new one."""
    run_engine = versions.run_engine  # type: ignore[attr-defined]

    def unevenly(request: Request, engine: str) -> Run:
        return run_engine(request.with_tactics(widening_seconds=60 if request.name == "old.py" else 0), engine)

    monkeypatch.setattr(versions, "run_engine", unevenly)
    source = edited(Path(MODEL).read_text(), "n = Param(2)", 'n = Param(2)\n    claims = ("uniqueness",)')
    Path("old.py").write_text(source)
    Path("new.py").write_text(edited(source, "Param(5)", f"Param({limit})"))
    assert "same" in conclave("diff old.py new.py n=2")  # unasked, diff would add a crash, which shows the limit


def test_a_mutant_that_does_the_same_names_the_limit(conclave: Command) -> None:
    Path("count.py").write_text(SHORT_COUNT)
    assert "equivalent to the original: 2; while x < 3" in conclave("mutate count.py", EXIT_FAILED)


def test_a_watch_and_a_row_state_the_first_limits(conclave: Command, monkeypatch: pytest.MonkeyPatch) -> None:
    first = check(MODEL, properties="termination", slow_links=2)  # with one, folding proves it for any stall
    monkeypatch.setenv(WIDENING_SECONDS, "60")
    wider = check(MODEL, properties="termination", slow_links=2)
    assert wider.verdict("termination").widening > 1 and summarize(wider) == summarize(first)
    assert [cutoff.text for cutoff in shared_cutoffs([*wider.verdicts, *first.verdicts])] == [FIRST]
