"""The diagram of a run that people click together, drawn by the page itself."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest

from conclave import UNLIMITED, Model
from conclave.command.reports.standalone.standalone_page import standalone_page
from conclave.models.lease import Lease
from conclave.semantics.results.verdict import Run
from tests.command.reports.browser import Browser
from tests.command.reports.examples import Hasty, busy_run


def opened_at(browser: Browser, path: Path, model: Model, *steps: str) -> None:
    """Open the page of a model at the end of a run; no properties of runs are checked."""
    standalone_page("model", model, lambda: Run(model, "model", {}, ())).save(path)
    browser.open(f"{path.as_uri()}#{len(steps)}/0/{'/'.join(quote(step, safe='') for step in steps)}")


def texts(browser: Browser, selector: str) -> list[Any]:
    found: list[Any] = browser.js(
        "return [...document.querySelectorAll(arguments[0])].map(one => one.lastChild.textContent)", selector
    )
    return found


TOUCHING = """
const found = [...document.querySelectorAll('.lanes .message, .lanes .box rect')];
const boxes = found.map(one => [one, one.getBoundingClientRect()]);
return boxes.flatMap(([one, a], k) => boxes.slice(k + 1)
    .filter(([, b]) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 4 && b.top < a.bottom - 4)
    .map(([other]) => `${one.textContent} / ${other.textContent}`))
"""


@pytest.mark.parametrize(("width", "n"), [(1280, 4), (390, 3)])
def test_labels_do_not_overlap_in_a_crowded_run(chromium: Browser, tmp_path: Path, width: int, n: int) -> None:
    trace = busy_run(n, seed=1, steps=30)
    chromium.size(width, 900)
    opened_at(chromium, tmp_path / "page.html", trace.model, *trace.names)
    assert len(texts(chromium, ".lanes .message")) > 10
    assert chromium.js(TOUCHING) == []
    assert chromium.js("const it = document.querySelector('.diagram'); return it.scrollWidth - it.clientWidth") <= 0
    assert chromium.errors() == []


def test_a_run_that_is_back_in_an_earlier_state_is_a_loop(chromium: Browser, tmp_path: Path) -> None:
    model = Hasty(n=2, crashes=UNLIMITED, restarts=UNLIMITED)
    opened_at(chromium, tmp_path / "page.html", model, "ask(i=0)", "crash(i=1)", "restart(i=1)", "crash(i=1)")
    assert texts(chromium, ".loop-words") == ["again"]
    assert "steps 3 to 4 can repeat forever" in " ".join(texts(chromium, ".ending"))


def test_violation_is_reported_under_its_step(chromium: Browser, tmp_path: Path) -> None:
    opened_at(chromium, tmp_path / "page.html", Hasty(n=2), "ask(i=0)", "win(i=0)", "ask(i=1)", "win(i=1)")
    assert texts(chromium, ".ending.bad") == ["✗ uniqueness violated here"]


def test_partitions_and_pauses(chromium: Browser, tmp_path: Path) -> None:
    opened_at(chromium, tmp_path / "page.html", Hasty(n=3, partitions=1), "partition(apart=1)", "ask(i=0)")
    assert texts(chromium, "text.cut-words") == ["cut off", "0 | 1, 2"]
    opened_at(chromium, tmp_path / "page.html", Lease(n=2, pauses=1), "pause(i=0)")
    assert chromium.js("return document.querySelectorAll('.lane-paused').length") == 1
    assert texts(chromium, ".foot-words") == ["paused"]
