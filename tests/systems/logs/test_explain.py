"""Runs of models, told as logs, are explained; what no run does is refused at the very line."""

from __future__ import annotations

import re
import threading
from pathlib import Path
from random import Random
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.base.errors import UsageError
from conclave.command import progress
from conclave.command.main import main
from conclave.loading.find_model import find_model
from conclave.systems.logs.event import Event, Logs
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles
from tests.random_cases import cases
from tests.systems.logs.told_runs import told_run

MODELS: dict[str, tuple[dict[str, Any], tuple[str, ...]]] = {
    "chang-roberts": ({"n": 3}, ("status",)),
    "bully": ({"n": 3, "crashes": 1, "restarts": 1}, ("leader",)),
    "raft": ({"n": 3, "crashes": 1, "restarts": 1, "early_timeouts": 2, "room": 4}, ("term", "role", "voted_for")),
}


def explained(name: str, logs: Logs) -> Explanation:
    model, parameters = find_model(name), MODELS[name][0]
    known = {key: value for key, value in parameters.items() if not model.declared_parameters[key].unlimited}
    return explain(model(**parameters_for(model, logs, known)), logs)


@pytest.mark.parametrize("name", MODELS)
@given(seed=st.integers(0, 10_000), steps=st.integers(1, 30))
@settings(max_examples=8)
def test_runs_of_a_model_are_explained(name: str, seed: int, steps: int) -> None:
    parameters, variables = MODELS[name]
    logs = told_run(find_model(name)(**parameters), Random(seed), steps, variables)
    found = explained(name, logs)
    assert found.is_explained
    assert {id(event) for event in found.events if event} == {id(event) for log in logs.nodes.values() for event in log}


@pytest.mark.parametrize("seed", range(cases(8)))
def test_a_wrong_value_is_refused_at_its_line(seed: int) -> None:
    """Hardly ever another line is blamed: where later steps rest on the wrong one."""
    random = Random(seed)
    parameters, variables = MODELS["raft"]
    logs = told_run(find_model("raft")(**parameters), random, 15, variables)
    for log in logs.nodes.values():
        if log:
            log[0].had["term"] = 0  # else all terms may be higher
    event = random.choice([event for log in logs.nodes.values() for event in log])
    event.has["term"] += 10
    found = explained("raft", logs)
    assert not found.is_explained
    assert event in [stuck.event for stuck in found.stuck if not stuck.obstacle.awaits_message]


def test_awaiting_a_message_is_distinguished_from_a_contradiction() -> None:
    vote = {"kind": "VOTE", "term": 1}
    a = [Event("a", "timeout", has={"term": 1})]
    b = [Event("b", sender="a", message=vote, has={"voted_for": "c"})]
    c = [Event("c", sender="b", message=vote)]
    first, second = explained("raft", Logs({"a": a, "b": b, "c": c})).stuck
    assert (first.event, first.obstacle.awaits_message) == (b[0], False)
    assert "voted_for[b] = a, not c" in first.obstacle.reason
    assert any(step.startswith("on_request(i=b, sender=a") for step in first.possible)
    assert (second.event, second.obstacle.awaits_message) == (c[0], True)


def test_a_log_without_times_is_put_in_order() -> None:
    """Node 2 crashes before it hears of the candidate, though its log comes last."""
    logs = Logs(
        {
            0: [Event(0, "early_timeout", has={"term": 1})],
            1: [],
            2: [Event(2, "crash"), Event(2, "restart"), Event(2, sender=0, message={"kind": "VOTE"}, has={"term": 1})],
        }
    )
    assert explained("raft", logs).is_explained


@pytest.mark.parametrize(
    ("event", "words"),
    [
        (Event("a", "vote"), "no step vote; it has"),
        (Event("a", has={"colour": 1}), "no variable colour"),
        (Event("a", sender="z"), "no log of node z, only of a, b, c"),
        (Event("a", message={"sort": "VOTE"}), "no field of messages sort; it has kind, log, term"),
        (Event("a", given={"log": 7}), "no value for log 7"),
        (Event("a", has={"tell_all": 1}), "no variable tell_all"),
    ],
)
def test_names_that_the_model_lacks_are_usage_errors(event: Event, words: str) -> None:
    with pytest.raises(UsageError, match=words):
        explained("raft", Logs({"a": [event], "b": [], "c": []}))


@pytest.mark.parametrize("options", [[], ["--json"]])
def test_a_long_reading_shows_progress_unless_json_is_asked_for(options, monkeypatch, capsys):
    reported = threading.Event()
    line_of = progress.progress_line
    read = LogFiles.read

    def read_slowly(files):
        logs = read(files)
        reported.clear()
        reported.wait(0.5 if options else 60)
        return logs

    monkeypatch.setattr(progress, "_PLAIN_SECONDS", 0)
    monkeypatch.setattr(progress, "progress_line", lambda report: reported.set() or line_of(report))
    monkeypatch.setattr(LogFiles, "read", read_slowly)
    assert main(["explain", "raft", str(Path(__file__).parent / "etcd"), *options]) == 0
    shown = re.search(r"^raft: [1-9]\d+ lines about elections, \d+ s$", capsys.readouterr().err, re.M)
    assert bool(shown) == (not options)
