"""The summary in Markdown: the sentence, the differences with their runs, the tables."""

from __future__ import annotations

from dataclasses import replace
from itertools import combinations
from xml.etree import ElementTree

import cmarkgfm
import pytest

from conclave.command.reports.outputs.summary import summary_markdown
from tests.command.reports.suites import as_expected, differing, erring, mistaken


def test_all_as_expected() -> None:
    text = summary_markdown([as_expected()])
    assert text.startswith("## ✅ 1 configuration, 3 verdicts: all as expected\n")
    assert "| no faults (n=3) | ✓ holds | ✗ violated in 4 | ? unknown |" in text
    assert "<details>" not in text


def test_differences_come_first_with_their_runs() -> None:
    text = summary_markdown([as_expected(), differing(), mistaken(), erring()])
    assert text.startswith("## ❌ 4 configurations, 8 verdicts: 3 differ from what is expected")
    assert text.index("**uniqueness: expected holds, found violated**") < text.index("| configuration |")
    assert "`tests/command/reports/examples.py:" in text
    assert "4  win(i=1)" in text
    assert "- states: expected 150, found 151" in text
    assert "**≠ ✗ violated in 4**" in text
    assert "a while loop" in text


def test_names_break_neither_tables_nor_blocks() -> None:
    text = summary_markdown([differing("`|<b>*x*\n\n# head")])
    assert r"\`\|&lt;b&gt;\*x\* \# head" in text
    rows = [line for line in text.splitlines() if line.startswith("| one")]
    assert len(rows) == 1
    assert rows[0].count(" | ") == 3


@pytest.mark.parametrize(
    "name", ["plain", "a | b", "a \\| b", "a\\", "`a | b`", "<td>", "- a\n---", "[a](b) &amp;", "|"]
)
def test_github_reads_a_table_for_each_model(name: str) -> None:
    rows = [replace(row, name=name, environment="") for row in (as_expected(), differing(name), mistaken(), erring())]
    for chosen in (some for size in (1, 2, 4) for some in combinations(rows, size)):
        page = cmarkgfm.github_flavored_markdown_to_html(summary_markdown(chosen))
        tables = ElementTree.fromstring(f"<body>{page}</body>").findall("table")
        assert len(tables) == len({row.model for row in chosen})
        names = ["".join(line[0].itertext()) for table in tables for line in table.iterfind("tbody/tr")]
        assert names == [" ".join(name.split())] * len(chosen)


def test_a_long_run_is_cut() -> None:
    from tests.command.reports.examples import busy_run, made_run

    row = differing()
    long = type(row)("m", "c", "", {}, made_run(busy_run(5, 7, 200)), row.differences)
    assert len(summary_markdown([long])) < 60_000
