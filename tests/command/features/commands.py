"""What each command and Python function must say of a right or a wrong model: what ``conclave run`` says."""

import io
import json
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from contextlib import nullcontext, redirect_stderr, redirect_stdout
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

import conclave
from conclave.checking.engine import engines
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.errors import ModelMistake
from conclave.loading.find_model import find_model, unload_edited
from conclave.regression.comparing.mutants import Mutant, mutants_of
from conclave.regression.comparing.mutation_testing import MutantStatus, run_mutants
from tests.command.features.entries import Feature

NO_ERROR = "no model error"
FAILURES = ("violated", "model error")

_NO_UPGRADE = "is real code|is no election|has its own"

_ANSWERS: dict[tuple[str, bool], dict[str, Any]] = {}


class Refusal(Exception):
    """A command has ended with a message, and the status for a usage error."""


def command(*words: str) -> tuple[int, str]:
    """Return the exit status and the output of ``conclave WORDS``."""
    unload_edited()
    with redirect_stdout(io.StringIO()) as output, redirect_stderr(io.StringIO()) as errors:
        status = main(list(words))
    assert "Traceback" not in errors.getvalue(), errors.getvalue()
    if status == EXIT_USAGE:
        raise Refusal(errors.getvalue() or output.getvalue())
    assert status in (EXIT_OK, EXIT_FAILED), errors.getvalue()
    print(output.getvalue()[:4000])  # for the report of a failure
    return status, output.getvalue()


def outcomes_in(answer: dict[str, Any]) -> dict[str, str]:
    return {name: verdict["verdict"] for name, verdict in answer["properties"].items()}


def outcomes_of(result: Any) -> dict[str, str]:
    return {verdict.property: verdict.outcome.value for verdict in result.verdicts}


@dataclass(frozen=True)
class Version:
    """The right or the wrong model of a feature, in the working directory."""

    feature: Feature
    is_wrong: bool

    @property
    def file(self) -> Path:
        return Path("wrong.py" if self.is_wrong else "right.py")

    @property
    def model(self) -> str:
        return f"{self.file}:Case"

    @property
    def words(self) -> list[str]:
        return [self.model, *self.feature.assignments]

    @property
    def keywords(self) -> dict[str, Any]:
        return dict(word.split("=") for word in self.feature.assignments)

    @property
    def status(self) -> int:
        return EXIT_FAILED if self.is_wrong else EXIT_OK

    @property
    def answer(self) -> dict[str, Any]:
        """That of ``conclave run``, which must be what the entry says."""
        key = (self.feature.name, self.is_wrong)
        if key not in _ANSWERS:
            status, output = command("run", *self.words, "--json")
            assert outcomes_in(json.loads(output))[self.feature.breaks] in (FAILURES if self.is_wrong else ("holds",))
            assert status == self.status
            _ANSWERS[key] = json.loads(output)
        return _ANSWERS[key]

    @property
    def verdict(self) -> Any:
        return self.answer["properties"][self.feature.breaks]

    def agrees(self, outcomes: dict[str, str]) -> None:
        """A search may end at its first violation, so that the other verdicts are unknown."""
        assert outcomes[self.feature.breaks] == self.verdict["verdict"]
        self.allows(outcomes)

    def allows(self, outcomes: dict[str, str]) -> None:
        for name, expected in outcomes_in(self.answer).items():
            assert expected == "unknown" or outcomes.get(name, "unknown") in (expected, "unknown"), name


Test = Callable[[Version, Version], None]


def on_both(test: Callable[[Version], None]) -> Test:
    def both(right: Version, wrong: Version) -> None:
        test(right)
        test(wrong)

    return both


# Single checks


def run_with_reports(version: Version) -> None:
    status, _ = command("run", *version.words, "--all", "--diagram", "--report", "run.html", "--itf", "run.itf.json")
    assert status == version.status
    assert version.verdict["verdict"] in Path("run.html").read_text()


def run_with_engine(engine: str, version: Version) -> None:
    """An engine may leave a property undecided, or name itself in a refusal."""
    options = {"simulate": ["--runs", "200"], "bmc": ["--depth", "12"]}.get(engine, [])
    try:
        status, output = command("run", *version.words, "--engine", engine, "--seconds", "20", "--json", *options)
    except Refusal as refusal:
        assert re.search(f"{engine}|every n", str(refusal)), refusal
        return
    outcomes = outcomes_in(json.loads(output))
    if engine == "every-n" and not version.is_wrong:  # it also asks about other numbers of nodes
        return
    if engine == "every-n" and "self.leads[1]" in version.file.read_text():
        outcomes.pop("no model error", None)  # a single node has no such index
    version.allows(outcomes)
    assert status == EXIT_FAILED or not version.is_wrong or version.feature.breaks in json.loads(output)["not_checked"]


def verify_certificate(version: Version) -> None:
    """A certificate of the wrong model is about fewer runs than those that refute it, and has to say so."""
    file = version.file.with_suffix(".smt2")
    options = ("--property", version.feature.breaks, "--seconds", "20", "--certificate", str(file))
    try:
        command("run", *version.words, *options, "--engine", "pdr")
    except Refusal as refusal:
        if "try --engine bdd" not in str(refusal):  # pdr certifies no temporal property
            raise
        command("run", *version.words, *options, "--engine", "bdd")
    if file.exists():
        status, output = command("verify-certificate", str(file), "--solver", "z3")
        assert status == EXIT_OK
        assert not version.is_wrong or re.search("at most 1 early timeout|up to the horizon", output)


def check_function(version: Version) -> None:
    version.agrees(outcomes_of(conclave.check(version.model, **version.keywords)))


def assert_holds_function(version: Version) -> None:
    with pytest.raises(AssertionError, match=version.feature.breaks) if version.is_wrong else nullcontext():
        conclave.assert_holds(version.model, **version.keywords)


def list_model(version: Version) -> None:
    status, output = command("list", version.model)
    assert status == EXIT_OK
    assert all(name in output for name in version.keywords)


def export(version: Version) -> None:
    """TLC gets the first question only, so a wrong model may hold within the limits that the output names."""
    try:
        _, output = command("export", *version.words, "--output", "tla")
    except Refusal as refusal:
        assert re.search("real code|Instant|ticks|32 bits|finitely many states|drift", str(refusal)), refusal
        return
    words = " ".join(output.split())
    is_violated = f"a violation of {version.feature.breaks}" in words or f"a violation of {NO_ERROR}" in words
    is_limited = re.search(f"early.timeout|horizon|stall|{version.feature.breaks}: ", words.partition("covered")[2])
    assert is_violated == version.is_wrong or (version.is_wrong and is_limited)


def upgrade(version: Version) -> None:
    """While no node is upgraded, the mixed cluster is the old version."""
    words = [version.model, *version.words, "upgrades=0", "rollbacks=0", "--property", version.feature.breaks]
    try:
        _, output = command("upgrade", *words, "--json")
    except Refusal as refusal:
        assert re.search(_NO_UPGRADE, str(refusal)), refusal
        return
    version.agrees(outcomes_in(json.loads(output)["rows"][2]["result"]))


def check_upgrade_function(version: Version) -> None:
    keywords = {**version.keywords, "upgrades": 0, "rollbacks": 0}
    try:
        result = conclave.check_upgrade(version.model, version.model, properties=version.feature.breaks, **keywords)
    except ModelMistake as refusal:
        assert re.search(_NO_UPGRADE, str(refusal)), refusal
        return
    version.agrees(outcomes_of(result.rows[2].result))


# Tables of faults


def _other_faults_off(version: Version) -> list[str]:
    """The rows that have nothing to do with the feature would only take time."""
    faults = (
        "crashes restarts pauses losses partitions wrong_suspicions delays duplicates broken_links cut_links "
        "party_cuts hangs preemptions late_starts start_within drift drift_rate skew suspends"
    )
    declared = find_model(version.model).declared_parameters
    others = [name for name in faults.split() if name in declared and name not in version.keywords]
    return [*version.feature.parameters.split(), *(f"{name}=0" for name in others)]


def faults(version: Version) -> None:
    status, output = command("faults", version.model, *_other_faults_off(version), "--json")
    rows = json.loads(output)["rows"]
    assert any(version.feature.breaks in row["violated"] for row in rows) == version.is_wrong
    assert status == version.status
    for row in rows:
        assignments = (f"{name}={value}" for name, value in row["parameters"].items())
        outcomes = outcomes_in(json.loads(command("run", version.model, *assignments, "--json")[1]))
        assert all(outcomes[name] == "holds" for name in row["holds"]), row["fault"]
        assert all(outcomes[name] in FAILURES for name in row["violated"]), row["fault"]


def check_faults_function(version: Version) -> None:
    keywords: dict[str, Any] = dict(word.split("=") for word in _other_faults_off(version))
    table = conclave.check_faults(version.model, **keywords)
    assert table.holds != version.is_wrong
    assert any(version.feature.breaks in row.violated for row in table.rows) == version.is_wrong


# Safe settings


def _check_own_setting(version: Version, own_outcome: Callable[[], tuple[str, bool]]) -> None:
    """A refusal has to point to ``conclave run``. Unlike a sample, a formula is about the model within its bounds."""
    try:
        outcome, is_sampled = own_outcome()
    except (Refusal, conclave.errors.UsageError) as refusal:
        assert "conclave run" in str(refusal)
        return
    options = ("--property", version.feature.breaks, *([] if is_sampled else ["--bounded"]), "--json")
    assert outcome == outcomes_in(json.loads(command("run", *version.words, *options)[1]))[version.feature.breaks]


def settings(version: Version) -> None:
    words = ("settings", *version.words, "--property", version.feature.breaks, "--json", "--report", "settings.html")

    def own_outcome() -> tuple[str, bool]:
        answer = json.loads(command(*words)[1])
        return answer["own"]["verdict"], answer["sampled"] is not None

    _check_own_setting(version, own_outcome)


def find_settings_function(version: Version) -> None:
    def own_outcome() -> tuple[str, bool]:
        safe = conclave.find_settings(version.model, properties=version.feature.breaks, **version.keywords)
        return safe.outcome_at().value, hasattr(safe, "samples")

    _check_own_setting(version, own_outcome)


# Suites and versions


def _record(right: Version) -> None:
    parameters = ", ".join(f'{name} = "{value}"' for name, value in right.keywords.items())
    suite = f'model = "{right.model}"\n[[configuration]]\nname = "one"\nparameters = {{ {parameters} }}\n'
    Path("suite.toml").write_text(suite)
    assert command("check", "suite.toml", "--record")[0] == EXIT_OK


def check(right: Version, wrong: Version) -> None:
    difference = f"{right.feature.breaks}: expected holds, found {wrong.verdict['verdict']}"
    _record(right)
    assert command("check", "suite.toml")[0] == EXIT_OK
    shutil.copy(wrong.file, right.file)
    status, output = command("check", "suite.toml")
    assert status == EXIT_FAILED
    assert difference in output


def pytest_plugin(right: Version, wrong: Version) -> None:
    _record(right)
    for version in (right, wrong):
        right.file.write_text(version.file.read_text())
        done = subprocess.run([sys.executable, "-m", "pytest", "suite.toml"], capture_output=True, text=True)
        assert done.returncode == version.status, done.stdout
    assert f"{right.feature.breaks}: expected holds" in done.stdout


def diff(right: Version, wrong: Version) -> None:
    status, output = command("diff", right.model, *wrong.words)
    assert status == EXIT_FAILED
    assert re.search(f"{right.feature.breaks}: .* → {wrong.verdict['verdict']}", output)

    shutil.copy(right.file, "again.py")
    status, output = command("diff", "again.py:Case", *right.words)
    assert status == EXIT_OK
    assert not right.verdict["extent"]["horizon"] or "up to the horizon" in output


def mutate(right: Version, wrong: Version) -> None:
    """The only mutant is the wrong model."""
    before, old, new, _ = right.feature.pieces
    mutant = Mutant(right.file.resolve(), "Case", "the bug", len(before), len(before + old), new)
    with patch("conclave.regression.comparing.mutants.mutants_of", return_value=[mutant]):
        status, output = command("mutate", *right.words)
    assert status == EXIT_OK
    assert "1 of 1 mutant is caught\n  by a property" in output


def all_mutants(right: Version, wrong: Version) -> None:
    """What is called equivalent has the verdicts of the original, and what is caught has others."""
    mutate(right, wrong)
    expected = outcomes_in(right.answer)
    for result in list(run_mutants(right.model, mutants_of(find_model(right.model)), [], right.keywords, 60)):
        if result.status in (MutantStatus.EQUIVALENT, MutantStatus.SURVIVED):
            outcomes = outcomes_of(conclave.check(result.mutant.load(), seconds=10, **right.keywords))
            assert not set(FAILURES) & set(outcomes.values()), result.mutant.lines
            assert outcomes == expected or result.status is MutantStatus.SURVIVED, result.mutant.lines


def replay(right: Version, wrong: Version) -> None:
    command("run", *wrong.words, "--property", wrong.feature.breaks, "--save", "saved.json")
    assert Path("saved.json").exists() == (wrong.verdict["trace"] is not None)
    if wrong.verdict["trace"] is None:
        return

    # A suite replays the run with its own parameters.
    saved = json.loads(Path("saved.json").read_text())
    Path("listed.json").write_text(json.dumps(saved | {"parameters": wrong.keywords}))
    for file in ("saved.json", "listed.json"):
        assert command("replay", file)[0] == EXIT_FAILED
        answer = json.loads(command("replay", file, right.model, "--json")[1])
        assert answer["result"] in ("not violated by this run", "does not fit the model", "unknown")


def replay_function(right: Version, wrong: Version) -> None:
    trace = conclave.check(wrong.model, **wrong.keywords).verdict(wrong.feature.breaks).trace
    if wrong.feature.is_code:
        assert trace is not None
        assert len(conclave.replay(trace)) == 2
    elif trace is not None:
        with pytest.raises(conclave.errors.UsageError, match="Actor"):
            conclave.replay(trace)


# Pages, graphs and probabilities


def _check_chips(version: Version, chips: list[dict[str, Any]]) -> None:
    version.agrees({NO_ERROR: "holds"} | {chip["property"]: chip["outcome"] for chip in chips})
    for chip in chips:
        verdict = version.answer["properties"][chip["property"]]
        if chip["outcome"] == "holds" and verdict["extent"]["limits"]:
            assert chip.get("qualifiers"), chip
        if chip["outcome"] in FAILURES and verdict["trace"]:
            assert chip.get("steps") or chip.get("timeline"), chip


def _check_page(version: Version) -> None:
    if shutil.which("node") is None:
        pytest.skip("needs Node.js")
    script = re.findall(r"<script>(.*?)</script>", Path("page.html").read_text(), re.S)[0]
    Path("page.js").write_text(f"{script}\nconsole.log(JSON.stringify(work.check({{ms: 60000}})));")
    _check_chips(version, json.loads(subprocess.check_output(["node", "page.js"]))["verdicts"])


def explore_into_file(version: Version) -> None:
    command("explore", *version.words, "--output", "page.html")
    _check_page(version)


def explore_function(version: Version) -> None:
    conclave.explore(version.model, **version.keywords).save("page.html")
    _check_page(version)


def explore(version: Version) -> None:
    with patch("conclave.command.reports.live.server.serve") as serve:
        command("explore", *version.words)
    session = serve.call_args.args[0]
    chips = session.handle("check", {})["verdicts"]
    _check_chips(version, chips)
    for chip in chips:
        assert "problem" not in session.handle("run", chip)
    assert "problem" not in session.handle("next", {})


def graph(version: Version) -> None:
    """The graph shows two leaders or a model error if there is such a run, or else names its limit."""
    status, output = command("graph", *version.words, "--output", "graph.dot")
    assert status == EXIT_OK
    assert version.feature.limit in output
    assert ("model error" in output) == (version.verdict["verdict"] == "model error")
    if version.feature.breaks == "uniqueness" and not version.feature.limit:
        assert bool(re.search(r'group="[^"]* lead"', Path("graph.dot").read_text())) == version.is_wrong
    if not version.is_wrong and not version.feature.is_code:
        assert f": {version.answer['states']} node" in output


def chance(version: Version) -> None:
    """A leader is certain if termination holds in all runs. A model that is no election has no goal."""
    try:
        status, output = command("chance", *version.words, "--until", "elected")
    except Refusal as refusal:
        if "chance" in version.feature.refusals:
            raise
        assert not hasattr(find_model(version.model), "is_leader")
        assert re.search("--until|is_leader", str(refusal))
        return
    assert version.feature.limit in output
    if version.feature.breaks == "termination":
        assert status == version.status or (status == EXIT_FAILED and "no probability" in output)


TESTS: dict[str, Test] = {
    "run": on_both(run_with_reports),
    **{f"run --engine {name}": on_both(partial(run_with_engine, name)) for name in engines() if name != "auto"},
    "verify-certificate": on_both(verify_certificate),
    "list": on_both(list_model),
    "faults": on_both(faults),
    "check": check,
    "pytest": pytest_plugin,
    "diff": diff,
    "mutate": mutate,
    "mutate all": all_mutants,
    "replay": replay,
    "explore": on_both(explore),
    "explore --output": on_both(explore_into_file),
    "graph": on_both(graph),
    "chance": on_both(chance),
    "check()": on_both(check_function),
    "assert_holds()": on_both(assert_holds_function),
    "check_faults()": on_both(check_faults_function),
    "explore()": on_both(explore_function),
    "replay()": replay_function,
    "settings": on_both(settings),
    "find_settings()": on_both(find_settings_function),
    "export": on_both(export),
    "upgrade": on_both(upgrade),
    "check_upgrade()": on_both(check_upgrade_function),
}

WITHOUT_VERDICTS = {
    "new": "takes no model",
    "help": "takes no model",
    "completion": "takes no model",
    "serve": "runs an actor on a network",
    "explain": "judges logs",
    "failover": "measures times",
    "measure_failover()": "measures times",
    "conformance()": "judges an implementation",
}
"""The commands and functions that say nothing about the properties of a model."""

REFUSALS_OF_CODE = {
    "mutate": "an Actor has none",
    "mutate all": "an Actor has none",
    "verify-certificate": "--engine pdr does not work",
}
"""By command, the words with which it refuses all actors and programs."""
