"""The elections that readers of the docs can play with are those of today: ``python -m`` this module writes them."""

from __future__ import annotations

import base64
import hashlib
import json
import re
import tempfile
import time
from pathlib import Path

import pytest

from conclave import explore
from conclave.checking.loading.find_model import find_model
from conclave.language.parameter_text import parse_parameters
from tests.command.reports.browser import browser
from tests.random_cases import some

DOCS = Path(__file__).parents[4] / "docs"

AGAIN = "write the pages again: python -m tests.command.reports.standalone.test_play_pages"

ELECTIONS = {
    "bully": "bully n=3 crashes=1 restarts=1",
    "ring": "chang-roberts n=3 crashes=1",
    "ties": "randomized n=2",
    "lease": "lease n=2 fencing=False pauses=1",
    "raft": "raft n=3 crashes=1",
}
"""By the name of the file: what one explores in it."""

PICTURED = {"bully": ("uniqueness", 720), "lease": ("no late write", 1080)}
"""The pages that models.md has a picture of, each with the verdict that is clicked and the height of the window."""


def written(name: str) -> str:
    """The page of an election."""
    model, *parameters = ELECTIONS[name].split()
    return explore(model, **parse_parameters(find_model(model), parameters)).html


def told(page: str) -> list[object]:
    """What a page says of its model: the rules as their author wrote them, and the verdicts about runs."""
    line = next(line for line in page.splitlines() if line.startswith("const about = "))
    about = json.loads(line.removeprefix("const about = ").removesuffix(";"))
    rules = [(rule["name"], (rule["source"] or {}).get("lines")) for rule in about["rules"]]
    return [rules, [(one["property"], one["outcome"], one.get("steps")) for one in about["verdicts"]]]


@pytest.mark.parametrize("name", some([*ELECTIONS], 2))
def test_page_reports_the_verdicts_of_the_model(name: str) -> None:
    stored = (DOCS / "play" / f"{name}.html").read_text()
    assert told(stored) == told(written(name)), AGAIN


@pytest.mark.parametrize("name", ELECTIONS)
def test_browsers_run_the_scripts_of_the_stored_page(name: str) -> None:
    """The page's policy names each script by its hash, so that any edit by hand disables it."""
    stored = (DOCS / "play" / f"{name}.html").read_text()
    scripts = re.findall(r"<script>(.*?)</script>", stored, re.S)
    hashes = [base64.b64encode(hashlib.sha256(script.encode()).digest()).decode() for script in scripts]
    assert hashes and [one for one in hashes if f"sha256-{one}" not in stored] == [], AGAIN


def test_the_docs_list_every_page_with_its_command() -> None:
    text = (DOCS / "models.md").read_text()
    assert [name for name, told in ELECTIONS.items() if f"(play/{name}.html)" not in text or told not in text] == []


def take_pictures() -> None:
    """Write the pictures of models.md, as Chromium shows the stored pages."""
    with tempfile.TemporaryDirectory() as profile, browser(Path(profile)) as window:
        window.dark(False)
        for name, (violated, height) in PICTURED.items():
            window.size(1280, height)
            window.open((DOCS / "play" / f"{name}.html").as_uri())
            time.sleep(4)  # the page searches for three seconds
            window.driver.find_element("xpath", f"//button[contains(., '{violated}')]").click()
            time.sleep(1)
            window.driver.save_screenshot(str(DOCS / "play" / f"{name}.png"))


if __name__ == "__main__":
    for one in ELECTIONS:
        (DOCS / "play" / f"{one}.html").write_text(written(one))
    take_pictures()
