"""The process that searches beside the explorer: which model it loads, and when it has nothing to say."""

from __future__ import annotations

import importlib
from pathlib import Path

from conclave import Model, Range, Var, invariant, rule
from conclave.base.subprocess_worker import SubprocessWorker
from conclave.checking.engines.auto.worker import WorkerJob, WorkerProcess, WorkerVerdict, make_job
from conclave.checking.loading.find_model import find_model
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome

MEMORY = 1 << 30
TEXT = """
from conclave import Model, Range, Var, invariant, rule, when

print("this is no answer")


class Clock(Model):
    time = Var(Range(5))

    @rule
    def tick(self):
        when(self.time < 4)
        self.time = self.time + 1

    @invariant
    def early(self):
        return self.time < 3
"""


def answers(question: WorkerJob) -> list[WorkerVerdict]:
    """All that a process says before it ends."""
    return list(SubprocessWorker(WorkerProcess).stream("answer", question))


def test_it_imports_the_model_from_the_working_directory(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "imported_clock.py").write_text(TEXT)
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    question = make_job(Request(importlib.import_module("imported_clock").Clock()), "bmc", MEMORY)
    assert ("early", Outcome.VIOLATED) in [(found.property, found.outcome) for found in answers(question)]


def test_it_loads_the_model_from_its_file(tmp_path: Path) -> None:
    file = tmp_path / "clock.py"
    file.write_text(TEXT)
    model = find_model(str(file))()
    question = make_job(Request(model), "bmc", MEMORY)
    assert question is not None
    found = {one.property: one.outcome for one in answers(question)}
    assert found == {"no model error": Outcome.HOLDS, "early": Outcome.VIOLATED}
    file.write_text(TEXT.replace("time < 3", "time < 9"))
    assert answers(question) == [], "what it would say is about another text"


def test_a_class_within_a_function_cannot_be_found() -> None:
    class Hidden(Model):
        time = Var(Range(5))

        @rule
        def tick(self) -> None:
            self.time = 0

        @invariant
        def early(self) -> bool:
            return self.time < 3

    assert make_job(Request(Hidden()), "bmc", MEMORY) is None


def test_a_run_of_another_engine_leaves_the_explorers_model_as_it_is() -> None:
    from conclave.checking.engines.auto.worker import decode
    from conclave.checking.serialization import to_bytes
    from conclave.language.data.counters import ignoring_dead_counters
    from conclave.runs.replay import replay
    from conclave.runs.verdict import Verdict

    mine, theirs = (find_model("paxos")(crashes=1) for _ in range(2))
    mine = ignoring_dead_counters(mine, ["round"])
    trace = replay(theirs, next(iter(theirs.initial_states())), [])
    data = to_bytes(Verdict("uniqueness", Outcome.VIOLATED, "", "bmc", trace=trace))
    assert decode(WorkerVerdict("uniqueness", Outcome.VIOLATED, data), mine) is not None
    assert [one.name for one in mine.counting if one.ignores_dead] == ["round"]
