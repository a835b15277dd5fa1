"""Consul 1.7 and Nomad 1.11: servers are killed, stopped, paused and started again. Votes leave no line."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles
from tests.editing import edited

LOGS = Path(__file__).parents[1]
FIELD = re.compile(r'([\w-]+)=("[^"]*"|\S*)')


def explained(folder: Path) -> Explanation:
    model, logs = find_model("raft"), LogFiles([str(path) for path in sorted(folder.glob("*.log"))]).read()
    return explain(model(**parameters_for(model, logs, {})), logs)


def changed(to: Path, system: str, file: str, old: str, new: str) -> Path:
    for path in (LOGS / system).glob("*.log"):
        text = path.read_text()
        assert path.stem != file or re.search(old, text)
        (to / path.name).write_text(re.sub(old, new, text, count=1) if path.stem == file else text)
    return to


@pytest.mark.parametrize(
    ("system", "leaders"),
    [("consul", [("n1", 2), ("n3", 3), ("n1", 10)]), ("nomad", [("n3", 2), ("n2", 3)])],
)
def test_real_servers_are_explained(system: str, leaders: list[tuple[str, int]]) -> None:
    found = explained(LOGS / system)
    assert found.is_explained and not found.doubts
    assert [(one.leader, one.term) for one in found.leads] == leaders


def test_logs_may_begin_in_the_middle(tmp_path: Path) -> None:
    for path in (LOGS / "consul").glob("*.log"):
        lines = path.read_text().splitlines(keepends=True)
        (tmp_path / path.name).write_text("".join(line for line in lines if line[10:19] > "T17:55:04"))
    assert explained(tmp_path).is_explained


@pytest.mark.parametrize("is_wrapped", [False, True])
def test_json_logs_do_not_name_their_writer(tmp_path: Path, is_wrapped: bool) -> None:
    for path in (LOGS / "consul").glob("*.log"):
        lines = map(as_json, path.read_text().splitlines())
        (tmp_path / path.name).write_text("".join(by_docker(line) if is_wrapped else line for line in lines))
    found = explained(tmp_path)
    assert found.is_explained and not found.doubts


def as_json(line: str) -> str:
    """The line as the servers write it with ``log_json``."""
    time, level, module, said = re.split(r" +", line, maxsplit=3)
    message, _, fields = said.partition(": ")
    told = {key: {} if "Node at" in value else peer(value.strip('"')) for key, value in FIELD.findall(fields)}
    start = {"@level": level, "@message": message, "@module": module.rstrip(":"), "@timestamp": time}
    return json.dumps(start | told) + "\n"


def by_docker(line: str) -> str:
    return json.dumps({"log": line, "stream": "stdout", "time": json.loads(line)["@timestamp"]}) + "\n"


def peer(value: str) -> object:
    found = re.fullmatch(r"\{Voter (\S+) (\S+)\}", value)
    return {"Suffrage": 0, "ID": found[1], "Address": found[2]} if found else value


@pytest.mark.parametrize(
    ("system", "file", "old", "new"),
    [
        ("nomad", "n3", "term=2 tally=2 refused", "term=2 tally=1 refused"),
        ("nomad", "n3", "won: term=2 tally=2", "won: term=2 tally=1"),
        ("nomad", "n3", r"\]\" term=2", ']" term=3'),
        ("nomad", "n2", r"(last-leader-addr=127.0.0.1:)\d+", r"\g<1>1"),
    ],
)
def test_a_false_line_is_found(tmp_path: Path, system: str, file: str, old: str, new: str) -> None:
    found = explained(changed(tmp_path, system, file, old, new))
    assert found.doubts or not found.is_explained


def test_two_leaders_in_one_term(tmp_path: Path) -> None:
    """n3 wins in term 2, and so does n1: nobody is left who could have voted for it."""
    texts = {name: (LOGS / "nomad" / f"{name}.log").read_text() for name in ("n1", "n2", "n3")}
    own, other = (re.search(r"Node at (\S+)", texts[name])[1] for name in ("n3", "n1"))
    won = texts["n3"].splitlines()[:7]
    (tmp_path / "n3.log").write_text("\n".join(won))
    (tmp_path / "n1.log").write_text(edited("\n".join(won), own, other))
    (tmp_path / "n2.log").write_text("\n".join(texts["n2"].splitlines()[:2]))
    found = explained(tmp_path)
    assert not found.is_explained and not found.doubts


def test_half_a_line_is_named(tmp_path: Path) -> None:
    logs = LogFiles(
        [str(path) for path in sorted(changed(tmp_path, "nomad", "n2", "(election won: ).*", r"\1").glob("*.log"))]
    ).read()
    assert [Path(line.file).stem for line in logs.unread] == ["n2"]
