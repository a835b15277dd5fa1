"""The page of the benchmarks has only tables that its command measures, and is of this version."""

import re

import pytest

from benchmarks import readme
from benchmarks.process import Failed
from conclave.base.version import VERSION, version_key

PAGE = readme.README.read_text(encoding="utf-8")


def test_the_figures_are_of_this_version():
    """Until a version is released, the page has the figures of the one before it, and says so."""
    (measured,) = re.findall(r"Conclave (\d\S*)", PAGE)
    major, minor, _ = version_key(VERSION)
    expected = f"{major}.{minor - 1}.0" if ".dev" in VERSION else VERSION
    assert measured == expected, "run python -m benchmarks.readme"


def test_measuring_replaces_every_table_and_keeps_the_prose():
    text = PAGE
    for name in readme.TABLES:
        text = readme.with_table(text, name, f"new {name}\n")
    assert re.findall(r"^new (.*)", text, re.MULTILINE) == [*readme.TABLES]
    assert "| ---" not in text
    assert re.findall("^#.*", text, re.MULTILINE) == re.findall("^#.*", PAGE, re.MULTILINE)


def test_a_table_without_a_place_is_not_lost_silently():
    with pytest.raises(Failed, match="no place for spin"):
        readme.with_table("# Benchmarks\n", "spin", "")
