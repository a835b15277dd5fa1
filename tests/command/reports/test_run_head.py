"""The head of a report has the verdicts of the terminal, and their common scope once."""

import html
import re
from pathlib import Path

import pytest

from conclave import check
from conclave.command import show_head
from conclave.command.main import main
from conclave.command.reports.run_page import run_report
from conclave.semantics.results.verdict import Run
from tests.command.reports.browser import Browser
from tests.command.reports.run_pages import Terms, opened
from tests.random_cases import middle


def report(result: Run, asked: tuple[str, ...] = ()) -> str:
    return run_report(result, show_head.head_of(result, asked))


def head_of(page: str) -> str:
    return re.split("<section", page.partition("<main>")[2])[0]


def words_in(markup: str) -> str:
    return " ".join(html.unescape(re.sub("<[^>]*>", " ", markup)).split())


@pytest.mark.parametrize(
    "command",
    [
        "bully n=2 crashes=1",
        "bully n=2 losses=1",
        "bully n=2 --property validity",
        middle("bully n=2 crashes=1 --property uniqueness --property agreement"),
        middle("chang-roberts n=2 crashes=1"),
        middle("client-go n=2 crashes=1"),
    ],
)
def test_the_head_has_the_lines_of_the_terminal(command: str, tmp_path: Path, capsys) -> None:
    main(["run", *command.split(), "--report", str(tmp_path / "report.html")])
    terminal = capsys.readouterr().out
    head = head_of((tmp_path / "report.html").read_text())

    lines = re.findall(r"^  ([✓◐○✗?]) (.+?)(?:  +|: )(.*)", terminal.split("\n\n")[1], re.MULTILINE)
    marked = [f"{sign} {name}" for sign, names, _ in lines for name in names.split(", ")]
    assert marked and re.findall(r">([✓◐○✗?] [^<]*)</a>", head) == marked
    assert all(words in words_in(head) for *_, words in lines)
    for block in re.findall(r"^(?:covered|assumed)  .*", terminal, re.MULTILINE):
        assert words_in(head).count(words_in(block.partition(" (")[0])) == 1


def test_a_common_limit_stands_once() -> None:
    asked = ("uniqueness", "validity")
    result = check(Terms, bounded=True, properties=asked)
    head = words_in(head_of(report(result, asked)))
    assert "◐ uniqueness" in head and "○ validity" in head and "vacuously" in head
    assert head.count("term < 2") == 1


def test_the_colors_of_a_terminal_stay_out(monkeypatch: pytest.MonkeyPatch) -> None:
    result = check("bully", n=2, losses=1)
    plain = head_of(report(result))
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.delenv("NO_COLOR", raising=False)
    assert head_of(report(result)) == plain


def test_the_other_verdicts_are_a_click_away(chromium: Browser, tmp_path: Path) -> None:
    chromium.size(390, 844)
    opened(chromium, report(check("bully", n=2, crashes=1)), tmp_path)
    assert chromium.js("return document.documentElement.scrollWidth") <= 390
    chromium.click('.head a[href="#all_verdicts"]')
    chromium.click('.verdicts th a[href="#validity"]')
    assert chromium.text(".evidence:not([hidden]) h2").startswith("validity")
    assert chromium.errors() == []
