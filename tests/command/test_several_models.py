"""``conclave run`` and ``conclave chance`` with several models, as a student compares algorithms."""

import json
import re
from pathlib import Path

import pytest

from conclave.command.main import main
from tests.editing import edited

CROWNING = """
from conclave import *

class Crowning(Election):
    claims = ("uniqueness", "termination")
    kings = Param(1)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def crown(self, i):
        when(i < self.kings and not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.fixture
def conclave(tmp_path, monkeypatch, capsys):
    for folder, text in (("good", CROWNING), ("bad", edited(CROWNING, "Param(1)", "Param(2)"))):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "crowning.py").write_text(text)
    monkeypatch.chdir(tmp_path)

    def call(line):
        status = main([*line.split(), "--threads", "1"] if line.startswith("run") else line.split())
        return status, "".join(capsys.readouterr())

    return call


def rows(text):
    return [" ".join(line.split()) for line in text.splitlines()]


def test_one_table_has_the_marks_and_the_counts_and_its_page_plots_them(conclave):
    status, output = conclave("run chang-roberts randomized n=2..3 --count-messages --report table.html")
    assert status == 1
    assert rows(output)[2:7] == [
        "uniqueness termination recovery textbook any order mean",
        "chang-roberts n=2 ✓ ✓ ✓ 3 2 to 3 -",
        "n=3 ✓ ✓ ✓ 5 to 6 3 to 6 -",
        "randomized n=2 ✓ ✗ ✗ - 2 to unbounded 4",
        "n=3 ✓ ✗ ✗ - 6 to unbounded 16",
    ]
    assert re.search(r"despite the ✗, .* probability 1 \(randomized\)", output)
    assert "a counterexample: conclave run randomized n=2 --property termination" in output

    page = Path("table.html").read_text()
    points = re.findall(r"<title>(\S+ n=\d: \d+)</title>", page)
    fewest = ["chang-roberts n=2: 2", "chang-roberts n=3: 3", "randomized n=2: 2", "randomized n=3: 6"]
    assert points[:6] == [*fewest, "chang-roberts n=2: 3", "chang-roberts n=3: 6"]
    assert "unbounded, and not drawn: randomized" in page


def test_two_files_with_one_name_stay_apart(conclave):
    status, output = conclave("run good/crowning.py bad/crowning.py n=2")
    assert status == 1 and {"good/crowning.py ✓ ✓", "bad/crowning.py ✗ ✓"} <= {*rows(output)}

    cells = json.loads(conclave("run good/crowning.py bad/crowning.py n=2 --json")[1])
    outcomes = [(cell["compared"], cell["outcome"]) for cell in cells]
    assert outcomes == [("good/crowning.py", "holds"), ("bad/crowning.py", "violated")]


def test_a_parameter_is_for_the_models_that_have_it(conclave):
    status, output = conclave("run good/crowning.py chang-roberts n=2 kings=1..2")
    assert {"good/crowning.py kings=1 ✓ ✓ -", "kings=2 ✗ ✓ -", "chang-roberts ✓ ✓ ✓"} <= {*rows(output)}
    assert status == 1 and "kings is no parameter of chang-roberts" in output
    assert "- for a property: the model does not have it" in output


def test_a_parameter_between_two_models_is_the_first_ones(conclave):
    status, output = conclave("run bad/crowning.py kings=1 n=2 good/crowning.py")
    assert status == 0 and {"bad/crowning.py kings=1 n=2 ✓ ✓", "good/crowning.py ✓ ✓"} <= {*rows(output)}
    assert "n=3 by default (good/crowning.py)" in output


def test_a_row_that_is_refused_costs_no_other(conclave):
    status, output = conclave("run good/crowning.py chang-roberts n=2 --property uniqueness identities=1,2,3")
    assert status == 1 and {"good/crowning.py ✓", "chang-roberts ?"} <= {*rows(output)}
    assert re.search(r"\? .*identities.* \(chang-roberts\)", " ".join(output.split()))


def test_a_minor_property_that_alone_fails_has_a_column(conclave):
    usurping = CROWNING + "\n    def is_rightful(self, i):\n        return i == 1\n"
    Path("usurping.py").write_text(edited(usurping, '"termination")', '"termination", "validity")'))
    _, output = conclave("run good/crowning.py usurping.py n=2")
    assert {"uniqueness termination validity", "usurping.py ✓ ✓ ✗"} <= {*rows(output)}


def test_no_remark_says_that_a_row_holds_if_it_shows_only_a_violation(conclave):
    """The hidden property ``no model error`` holds there, for stalls up to some length."""
    heartbeat = Path(__file__).parents[2] / "benchmarks" / "drafts" / "heartbeat.py"
    Path("beat.py").write_text(heartbeat.read_text())
    _, output = conclave("run good/crowning.py beat.py n=2 slow_links=1 --property uniqueness")
    assert "beat.py ✗" in rows(output) and "◐" not in output
    assert "covered: no faults (good/crowning.py)" in output


def test_models_with_durations_have_their_failover_times(conclave):
    _, output = conclave("run bully-timed lamport-timed n=2 crashes=1 slow_links=0 --property recovery --json")
    _, table = conclave("run bully-timed lamport-timed n=2 crashes=1 slow_links=0 --property recovery")
    assert "recovery failover" in rows(table)
    for cell in json.loads(output):
        assert re.search(rf"{cell['compared']} +[✓◐] +\d+ ms", table)


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("run bully ring lamprot n=3", "there is no model lamprot; did you mean lamport?"),
        ("run bully ring crashs=1", "did you mean crashes"),
        ("run bully ring bully n=3", "bully is named twice"),
        ("run bully ring --save run.json", "--save is about one configuration: name one model\n"),
        ("run bully ring n=2..3 --all", "name one model, and give a value in place of each range"),
        ("run bully ring n=1..600", "the table has 1200 rows"),
        ("run bully n 3", "write n=VALUE, without spaces"),
        ("run bully n:3", "n:3 is not of the form name=value"),
        ("chance randomized n=2..3 --umb states.umb", "--umb is about one configuration"),
    ],
)
def test_a_mistake_is_named_before_any_check(conclave, line, message):
    status, output = conclave(line)
    assert status == 2 and message in output


def test_chance_has_a_row_for_each_n(conclave):
    """A round has n (n - 1) messages, and exactly one of n coins shows heads with probability n / 2 ** n."""
    status, output = conclave("chance randomized n=2..3")
    assert status == 0
    assert rows(output)[2:5] == ["probability rounds messages", "n=2 1 2 4", "n=3 1 2.667 (8/3) 16"]


def test_chance_keeps_the_other_rows_if_one_is_too_large(conclave):
    status, output = conclave("chance randomized n=2..5:3 --memory 16M")
    assert status == 1 and {"n=2 1 2 4", "n=5 ? ? ?"} <= {*rows(output)}
    assert "out of memory" in output


def test_chance_does_not_blame_its_time_limit_for_an_error_of_the_model(conclave):
    Path("faulty.py").write_text(edited(CROWNING, "self.leads[i] = True", "self.leads[i] = 1 // (self.n - 2) > 0"))
    status, output = conclave("chance faulty.py n=2..3")
    assert status == 1 and "n=2 ?" in rows(output)[3]
    assert "--seconds" not in output and "conclave chance faulty.py n=2" in output
