"""A report lets its reader leave a counterexample at any step and go another way."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from conclave.command.reports.run_page import run_report, suite_report
from conclave.command.reports.standalone import standalone_page
from tests.command.reports.browser import Browser
from tests.command.reports.examples import made_run, two_leaders
from tests.command.reports.suites import as_expected, differing, erring, mistaken


def test_a_counterexample_can_be_left_at_any_step(chromium: Browser, tmp_path: Path) -> None:
    (tmp_path / "report.html").write_text(run_report(made_run(two_leaders())))
    chromium.open(f"{(tmp_path / 'report.html').as_uri()}#uniqueness:2")
    chromium.click(".exit button")
    chromium.driver.switch_to.frame(0)
    wait = chromium.wait()
    wait.until(lambda driver: chromium.js("return document.documentElement.dataset.shown") == "2/4")
    assert chromium.js("return document.querySelector('.taken').dataset.name") == "ask(i=1)"
    chromium.js("document.querySelector('[data-name=\"ask(i=2)\"]').click()")
    wait.until(lambda driver: chromium.js("return document.documentElement.dataset.shown") == "3/3")
    chromium.driver.switch_to.default_content()
    chromium.click(".explorer > button")
    # The browser queues the dialog's close event, so the click returns first.
    wait.until(lambda driver: chromium.js("return document.querySelector('.explorer')") is None)
    assert chromium.text(".where") == "Step 2 of 4"
    assert chromium.errors() == []


def test_a_report_names_the_command_where_it_does_not_hold_the_model(monkeypatch: pytest.MonkeyPatch) -> None:
    assert 'id="explorer"' in run_report(made_run(two_leaders()))
    monkeypatch.setattr(standalone_page, "MAX_EMBEDDED_INSTANCES", 3)
    page = run_report(made_run(two_leaders()))
    assert 'id="explorer"' not in page
    assert "conclave explore hasty n=3" in page


def test_suite_page_embeds_the_models_with_unexpected_results() -> None:
    page = suite_report([as_expected(), differing(), mistaken(), erring()])
    assert re.findall(r'id="explorer-(\d)"', page) == ["2", "4"]
