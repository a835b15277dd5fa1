"""Recording gives the same values in every layout of a suite, and loses no comment."""

import json
import re
import tomllib
from dataclasses import replace
from itertools import count
from random import Random

import pytest
import tomlkit

from conclave.errors import UsageError
from conclave.regression.suites.check_suites import SuiteOptions, check_one
from conclave.regression.suites.record import record
from conclave.regression.suites.suite import read_suite
from tests.random_cases import cases

STALE = {
    "parameters": {"n": 2},
    "properties": ["uniqueness", "no dead leader", "validity"],
    "expect": {"uniqueness": "violated", "validity": "violated"},
    "because": {"uniqueness": "a\n[[configuration]]\n# b", "validity": "c", "agreement": "d\n[[configuration]]\n# 'e"},
    "counterexamples": {"uniqueness": 3},
    "states": 1,
}


class Writer:
    """Writes TOML in the ways that its specification allows."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.numbers = count()

    def end(self) -> str:
        return self.random.choice(["\n", "\n", "\n\n", "  # note {}.\n", "\n# note {}.\n"]).format(next(self.numbers))

    def key(self, name: str) -> str:
        return self.random.choice(["{}", "{}", '"{}"', "'{}'", "  {} "]).format(name)

    def value(self, value) -> str:
        if isinstance(value, dict):
            return "{" + ", ".join(self.pairs(value)) + "}"
        if isinstance(value, list):
            comma = self.random.choice([", ", ",{}", "{}  , "])
            items = "".join(self.value(item) + comma.format(self.end()) for item in value[:-1])
            return f"[{items}{self.value(value[-1])}{self.random.choice(['', ',', self.end(), self.end() + ','])}]"
        return f'"""{value}"""' if isinstance(value, str) and self.random.random() < 0.4 else json.dumps(value)

    def pairs(self, table: dict) -> list[str]:
        pairs = []
        for name, value in table.items():
            if isinstance(value, dict) and self.random.random() < 0.4:
                pairs += [f"{self.key(name)}.{pair}" for pair in self.pairs(value)]
            else:
                pairs.append(f"{self.key(name)} = {self.value(value)}")
        return self.random.sample(pairs, len(pairs))

    def lines(self, table: dict) -> str:
        return "".join(pair + self.end() for pair in self.pairs(table))

    def suite(self, entries: list[dict]) -> str:
        text = self.lines({"model": "chang-roberts"})
        if self.random.random() < 0.2:
            return text + self.lines({"configuration": entries})
        for entry in entries:
            apart = [name for name, value in entry.items() if isinstance(value, dict) and self.random.random() < 0.3]
            text += f"[[{self.key('configuration')}]]{self.end()}"
            text += self.lines({name: value for name, value in entry.items() if name not in apart})
            text += "".join(f"[configuration.{self.key(name)}]{self.end()}{self.lines(entry[name])}" for name in apart)
        return text.rstrip() if self.random.random() < 0.3 else text


ENTRIES = [{"name": "first", **STALE}, {"name": "second", **STALE}]


@pytest.fixture(scope="module")
def plain(tmp_path_factory):
    """The results of the suite, and its recorded values in the usual layout."""
    path = tmp_path_factory.mktemp("plain") / "suite.toml"
    path.write_text(tomlkit.dumps({"model": "chang-roberts", "configuration": ENTRIES}))
    results = [check_one(one, SuiteOptions(memory=2**30)) for one in read_suite(path).configurations]
    record(results)
    for one in read_suite(path).configurations:
        (difference,) = check_one(one, SuiteOptions(memory=2**30)).differences
        assert (difference.subject, difference.expected) == ("dropped no dead leader", "a reason")
    return results, tomllib.loads(path.read_text())


def record_in(path, results) -> None:
    pairs = zip(results, read_suite(path).configurations, strict=True)
    record([replace(result, configuration=configuration) for result, configuration in pairs])


def test_any_layout_is_recorded(plain, tmp_path) -> None:
    results, expected = plain
    path = tmp_path / "suite.toml"
    for seed in range(max(60, cases(600))):
        text = Writer(seed).suite(ENTRIES)
        assert tomllib.loads(text)["configuration"] == ENTRIES
        path.write_text(text, "utf-8-sig" if seed % 5 == 0 else "utf-8", newline="\r\n" if seed % 3 == 0 else "\n")
        record_in(path, results)
        recorded = path.read_text("utf-8-sig")
        assert tomllib.loads(recorded) == expected, text
        assert sorted(re.findall(r"# note \d+", recorded)) == sorted(re.findall(r"# note \d+", text)), text


def test_the_file_stays_if_the_library_writes_other_values(plain, tmp_path, monkeypatch) -> None:
    path = tmp_path / "suite.toml"
    text = Writer(0).suite(ENTRIES)
    path.write_text(text)
    dumps = tomlkit.dumps
    monkeypatch.setattr(tomlkit, "dumps", lambda document: dumps(document).replace("second", "third"))
    with pytest.raises(UsageError, match="is unchanged"):
        record_in(path, plain[0])
    assert path.read_text() == text
