"""The printed time is that of the whole command."""

import json
import time

import pytest

from conclave.command import run
from conclave.command.main import main


@pytest.mark.parametrize("engine", ["explorer", "bmc"])
def test_the_time_includes_what_follows_the_search(engine, monkeypatch, capsys):
    clock = time.perf_counter
    run_engine = run.run_engine

    def run_and_linger(*arguments):
        result = run_engine(*arguments)
        monkeypatch.setattr(time, "perf_counter", lambda: clock() + 5000)
        return result

    monkeypatch.setattr(run, "run_engine", run_and_linger)
    assert main(["run", "chang-roberts", "n=2", "--property", "uniqueness", "--engine", engine, "--json"]) == 0
    report = json.loads(capsys.readouterr().out)
    if engine == "explorer":
        assert report["seconds"]["total"] > 5000
    else:
        (note,) = (note for note in report["notes"] if note.endswith(" s in all"))
        assert float(note.split()[0]) > 5000
