"""The schema of ``--json`` has the keys that the commands write, and no others.

``conftest.py`` holds the output of every other test against the schema, too.
"""

import ast
import inspect
import json
import pkgutil
import textwrap
from collections.abc import Iterator
from dataclasses import fields
from pathlib import Path
from typing import Any

import pytest

from conclave.base.deadline import Cause
from conclave.command.main import build_parser, main
from conclave.command.manual.json_keys import key_text, keys_text
from conclave.command.manual.pages import anchor, sections_of
from conclave.regression.suites.comparison_files import ComparisonSide
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.passing import Status
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Others, Outcome
from conclave.semantics.results.weaker import TrialKind, WeakerAnswer
from tests.command.sample_models import BOX, FISCHER
from tests.strict_schema import problems, published, schema_for

jsonschema = pytest.importorskip("jsonschema")

OBJECTS = published()["$defs"]
LOGS = Path(__file__).parents[1] / "systems" / "logs"

WRITERS = {
    "run rule lines durations": "as_json:run_as_dict as_json:_statistics_as_dict ask_why:replies_as_dict",
    "property extent limit assumption trial": (
        "as_json:verdict_as_dict as_json:_clocks_as_dict semantics.results.weaker:Trial.as_dict"
    ),
    "cutoff": "as_json:cutoffs_as_list",
    "position": "as_json:position_as_dict",
    "warning": "as_json:warning_as_dict",
    "untried_faults": "hints.faults.untried:UntriedFaults.as_dict",
    "failover": "semantics.results.outage:Failover.as_dict",
    "isolated_failover": "as_json:isolated_failover_as_dict semantics.results.outage:Failover.as_dict",
    "program_failover": "semantics.results.outage:Outage.as_dict",
    "shown_error": "as_json:_shown_as_dict",
    "fact": "as_json:_finding_as_dict",
    "deciding_line": "as_json:_line_as_dict",
    "reading": "as_json:_reading_as_dict",
    "false_part": "as_json:_condition_as_dict",
    "answer answer_section": "as_json:answer_as_dict",
    "counterexamples counterexample": "as_json:_counterexamples_as_dict",
    "failed_proof": "as_json:_failed_proof_as_dict",
    "cost": "as_json:cost_as_dict",
    "extreme": "as_json:bound_as_dict",
    "textbook": "as_json:_textbook_as_dict",
    "average": "as_json:_average_as_dict",
    "chances distribution mark": "as_json:chances_as_dict",
    "cell": "run_grid:cell_as_dict",
    "configuration": "show_suites:result_as_dict",
    "expectation": "show_suites:_entry_as_dict",
    "opinion": "show_suites:_cross_check_as_dict",
    "comparison side": "show_suites:comparison_as_dict",
    "faults": "faults:table_as_dict",
    "row violation limit": "faults:_row_as_dict",
    "settings clause failover_formula own_setting": "show_settings:settings_as_dict",
    "inequality": "show_settings:_inequalities",
    "region": "show_settings:_bug_as_dict",
    "sampled": "show_settings:_samples_as_dict",
    "sample": "show_settings:_sample_as_dict",
    "sampled_side sampled_value": "show_settings:_side_as_dict",
    "replay": "replay:_replay ask_why:replies_as_dict",
    "explain line_counts broken_rule explained_step": "show_explanation:explanation_as_dict",
    "leadership leadership_bounds": "show_explanation:_lead_as_dict",
    "failed_election": "show_explanation:_failure_as_dict",
    "log_line": "show_explanation:_lines_as_dicts",
    "unexplained": "show_explanation:_unexplained_as_dicts",
    "model parameter": "command.manual.gallery_facts:describe",
    "failover_times": "explaining.failover.result:FailoverTimes.as_dict command.reports.failover_tables:Row.as_dict",
    "sampled_quantity": "explaining.failover.distribution:Distribution.as_dict",
    "upgrade upgrade_row": "show_upgrade:upgrade_as_dict",
    "weaker_answer": "",
}
"""The functions that write the objects of the schema. A module without a package is one of ``command/``."""

NOT_IN_DICTIONARIES = {
    "cost": {"fewest", "most", "fewest_in_vain", "most_in_vain"},
    "row violation limit": {"steps", "reason", "command"},
    "comparison side": {field.name for field in fields(ComparisonSide)},
    "sampled_quantity": {"mean", "median", "p99", "p999"},
    "weaker_answer": set(WeakerAnswer._fields),
}
"""Keys that come from the names of attributes."""


def written_keys(writer: str) -> Iterator[str]:
    """Yield the keys in the source of a function, which include those that few results have."""
    package = "conclave" if "." in writer.partition(":")[0] else "conclave.command"
    source = inspect.getsource(pkgutil.resolve_name(f"{package}.{writer}"))
    for node in ast.walk(ast.parse(textwrap.dedent(source))):
        if isinstance(node, ast.Dict):
            yield from (key.value for key in node.keys if isinstance(key, ast.Constant))
        elif isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Store):
            yield node.slice.value


@pytest.mark.parametrize("objects", WRITERS)
def test_the_keys_are_those_in_the_source(objects: str) -> None:
    written = {key for writer in WRITERS[objects].split() for key in written_keys(writer)}
    described = {key for name in objects.split() for key in OBJECTS[name]["properties"]}
    assert described == written | NOT_IN_DICTIONARIES.get(objects, set())


def test_the_schema_is_complete() -> None:
    schema = published()
    jsonschema.Draft202012Validator.check_schema(schema)
    assert set(" ".join(WRITERS).split()) == OBJECTS.keys()
    assert all(value["description"] for one in OBJECTS.values() for value in one["properties"].values())
    assert all(set(one["required"]) <= one["properties"].keys() for one in OBJECTS.values())

    with_json = {name for name, command in build_parser()[1].items() if "--json" in command._option_string_actions}
    assert {output["title"].split("`")[1].split()[1] for output in schema["anyOf"]} == with_json
    assert {line.split()[0] for line in COMMANDS} == with_json


@pytest.mark.parametrize(
    ("name", "key", "values"),
    [
        ("property", "verdict", [one.value for one in Outcome]),
        ("property", "cause", [one.value for one in Cause]),
        ("settings", "cause", [one.value for one in Cause]),
        ("extent", "method", [one.value for one in Method]),
        ("limit", "kind", [one.value for one in LimitKind]),
        ("cutoff", "kind", [one.value for one in CutoffKind]),
        ("trial", "kind", [one.name.lower() for one in TrialKind]),
        ("counterexamples", "others", [one.value for one in Others]),
        ("expectation", "status", [one.value for one in Status]),
    ],
)
def test_all_values_of_a_key_are_listed(name: str, key: str, values: list[str]) -> None:
    described = OBJECTS[name]["properties"][key]
    assert sorted(described.get("enum") or described["examples"]) == sorted(values)


SUITE = """\
model = "bully"

[[configuration]]
name = "calm"
parameters = { n = 2 }
expect = { uniqueness = "holds" }
"""

COMMANDS = {
    "failover raft-timed n=2..3 --runs 50": "never_recovered",
    "run bully n=2 wrong_suspicions=1 --counterexamples 2 --why leader --show 1//is_leader(0)": "error",
    "run bully n=2 --count-messages": "fewest_in_vain",
    "run bully n=1..2 --count-messages": "textbook",
    "run randomized n=2 --count-messages": "mean_messages",
    "run bully n=1..2 --property uniqueness": "cell",
    "run row-lease n=2 pauses=1 skew=501 --property uniqueness": "clock_offsets",
    "run bully-timed n=2 crashes=1 --property recovery": "without_leader",
    "run row-lease n=2 pauses=1 --property recovery": "without_working_leader",
    "run bully ring n=2 --property uniqueness": "compared",
    "chance randomized n=1..2": "cell",
    "chance itai-rodeh n=2": "quantile",
    "check suite.toml --engines bmc": "opinions",
    "faults chang-roberts n=2 --property uniqueness": "never_enabled",
    f"settings {FISCHER} {' '.join(BOX)}": "all_of",
    "replay saved.json --why leader": "answers",
    f"explain raft {LOGS / 'etcd'}": "nobody before",
    f"explain raft {LOGS / 'consul'}": "candidate",
    "upgrade lock lock n=2 rollbacks=0 --property uniqueness": "rollouts",
    "list": "takes",
}
"""Each with a key that shows that it has got to its subject."""


def output_of(line: str, capsys: pytest.CaptureFixture[str]) -> Any:
    main([*line.split(), "--json"])
    captured = capsys.readouterr()
    assert captured.out, captured.err
    return json.loads(captured.out)


@pytest.mark.parametrize("line", COMMANDS, ids=COMMANDS.values())
def test_the_output_of_a_command(
    line: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("suite.toml").write_text(SUITE)
    command = line.split()[0]
    if command == "replay":
        output_of("run bully n=2 wrong_suspicions=1 --property uniqueness --save saved.json", capsys)

    output = output_of(line, capsys)
    assert f'"{COMMANDS[line]}":' in json.dumps(output)
    assert problems(command, output) == []

    first = output[0] if isinstance(output, list) else output
    first["of a later version"] = 1
    assert any("of a later version" in problem for problem in problems(command, output))
    jsonschema.Draft202012Validator(schema_for(command, published())).validate(output)


def test_the_published_schema_closes_no_object() -> None:
    assert "false" not in [json.dumps(one.get("additionalProperties")) for one in OBJECTS.values()]
    assert "unevaluatedProperties" not in json.dumps(OBJECTS)


def test_any_test_fails_on_a_key_that_the_schema_lacks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("conclave.command.as_json.position_as_dict", lambda position: {"row": position.line})
    with pytest.raises(pytest.fail.Exception, match="'row' was unexpected"):
        main(["run", "bully", "n=2", "wrong_suspicions=1", "--property", "uniqueness", "--json"])


def test_help_prints_the_schema(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help", "schema"]) == 0
    assert json.loads(capsys.readouterr().out) == published()


@pytest.mark.parametrize(
    ("topic", "meaning"),
    [
        ("resumed_at", "- of a run: The number of states loaded from a checkpoint"),
        ("cause", "Such as: `time`, `memory`"),
        ("nobody before", "- of a leader in the logs: An upper bound"),
        ("verdict", "- of a sample: The result; `rejected`"),
        ("without_leader", "Its keys: `time`, `exact`, `upper_bound`, `at_most`, `without_ties`; or `seconds`"),
        ("json keys", "- `trace` (list of string or null): Null, or the steps"),
        ("json", "conclave help schema"),
    ],
)
def test_help_explains_a_key(topic: str, meaning: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help", *topic.split()]) == 0
    assert meaning in capsys.readouterr().out


def test_the_page_has_every_key() -> None:
    tables = {section.heading: section.text for section in sections_of("json", keys_text()) if section.level == 2}
    assert len(set(map(anchor, tables))) == len(OBJECTS)
    for one in OBJECTS.values():
        for key, value in one["properties"].items():
            assert f"\n- `{key}` (" in tables[one["title"]] and value["description"] in key_text(key)
    assert key_text("bully") is None
