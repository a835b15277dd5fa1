"""``conclave explore`` speaks of a program as its timeline does."""

import json
import re
import subprocess
import sys
from random import Random
from urllib.request import ProxyHandler, build_opener

import pytest

from conclave.checking.sizing import fit_sizes
from conclave.command.reports.live import session as sessions
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from tests.systems.programs.program_files import TIMELINES

INTERNAL = re.compile(r"on_(start|message|segment|time)|tick|stopwatch|timer\[|actor\[|_left|\(i=|apart")


@pytest.mark.parametrize(
    ("name", "faults"),
    [("Heartbeat", "losses"), ("Heartbeat", "crashes restarts partitions"), ("Forgotten", "pauses losses")],
)
def test_each_step_of_a_random_walk_is_one_line_in_the_programs_terms(name, faults, monkeypatch):
    monkeypatch.setattr(sessions, "_HINT_SECONDS", 0)
    model = find_model(f"{TIMELINES}:{name}")(n=2, **dict.fromkeys(faults.split(), 1))
    session = sessions.ExplorerSession(Rebinder.of(model).for_single_runs(fit_sizes))
    random = Random(faults)
    steps = []
    while len(steps) < 20 and (enabled := session.handle("next", {"steps": steps})["possible"]):
        shown = [" ".join([step["words"], *step["effects"]]) for step in enabled]
        assert len(set(shown)) == len(shown) and not any(map(INTERNAL.search, shown))
        steps.append(random.choice(enabled)["name"])

    answer = session.handle("run", {"steps": steps})
    assert [entry["step"] for entry in answer["data"]["entries"]] == [*range(1, len(steps) + 1)]
    assert "timelines.py:" in answer["timeline"] and not INTERNAL.search(answer["timeline"])


@pytest.mark.middle
def test_the_command_answers_requests_from_many_connections():
    command = [sys.executable, "-m", "conclave", "explore", f"{TIMELINES}:Heartbeat", "n=2", "losses=1"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            address = server.stdout.readline().split()[-1]

            def ask(endpoint, **request):
                with build_opener(ProxyHandler({})).open(address + endpoint, json.dumps(request).encode()) as reply:
                    return json.load(reply)

            verdicts = {verdict["property"]: verdict for verdict in ask("check")["verdicts"]}
            assert "sends beat to node 1 (lost)" in verdicts["uniqueness"]["timeline"]
            steps = ask("search", what="predicate", name="uniqueness", value=False)["steps"]
            assert "leads, too" in ask("run", steps=steps)["timeline"]
        finally:
            server.kill()
