"""A saved counterexample is one again in the same model, and never in a model whose property holds."""

import json
from itertools import product
from pathlib import Path
from runpy import run_path

import pytest
from hypothesis import note

from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import has_counterexample, read_saved_run, save
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.checking.beyond.term_drafts import CLIMB, DEFAULTS, DUEL, HEAD
from tests.generation.drawing import randoms
from tests.generation.examples import batches, map_examples
from tests.random_cases import large, middle

EXAMPLES = Path(__file__).parents[3] / "examples"


def bound(words):
    name, *parameters = words.split()
    cls = find_model(str(EXAMPLES / name) if ".py" in name else name)
    return instantiate(cls, parse_parameters(cls, parameters))


def saved_runs(result, folder):
    for verdict in filter(has_counterexample, simplify_traces(result, explain=()).verdicts):
        file = folder / "run.json"
        file.write_text(save(result, verdict).text(folder))
        yield read_saved_run(file)


def draft(folder, text):
    file = folder / f"draft{len(list(folder.iterdir()))}.py"
    file.write_text(text)
    return run_path(str(file))["Draft"]()


@pytest.mark.parametrize(
    "words",
    [
        "chang-roberts n=3 crashes=1",
        middle("lamport n=2 losses=unlimited"),
        middle("classics.py:Bully n=2 crashes=1 restarts=1"),
        large("classics.py:ChangRoberts n=3 losses=1"),
        large("lamport-literal n=3 crashes=1"),
        large("ring n=2 crashes=1"),
        large("randomized n=2 numbers=1"),
        large("lease n=2 drift=1"),
    ],
)
def test_each_counterexample_is_one_again(words, tmp_path):
    runs = list(saved_runs(run_engine(Request(bound(words), threads=1)), tmp_path))
    assert runs
    for saved in runs:
        replayed = replay_saved(bound(words), saved)
        if saved.property != "no dead end" or not replayed.is_unknown:
            assert replayed.verdict is not None, (saved.property, replayed.reason)
            assert replayed.verdict.property == saved.property


GRAPH = """
from conclave import *

class Draft(Model):
    x = Var(Range(4), initial=0)

    def is_home(self):
        return self.x == {home}

    @invariant
    def safe(self):
        return self.x != {bad}

    @temporal
    def returns(self):
        return always_eventually(self.is_home)

    @temporal
    def can_return(self):
        return recoverable(self.is_home)
"""
EDGE = """
    @rule(fair={!r})
    def step{}(self):
        when(self.x == {})
        self.x = {}
"""


def replay_in_edited_versions(random, tmp_path):
    """Whether any version of a random graph has a run to save."""

    def edge(k):
        return EDGE.format(random.choice(["weak", "strong", None]), k, k % 3, random.randrange(4))

    edges = [edge(k) for k in range(5)]
    versions = []
    for _ in range(4):
        head = GRAPH.format(home=random.randrange(4), bad=random.randrange(1, 4))
        note(head + "".join(edges))
        result = run_engine(Request(draft(tmp_path, head + "".join(edges)), threads=1))
        versions.append((result, list(saved_runs(result, tmp_path))))
        k = random.randrange(5)
        edges[k] = edge(k)

    for (old, runs), (new, _) in product(versions, repeat=2):
        for saved in runs:
            if replay_saved(new.model, saved).verdict is None:
                assert old is not new
            else:
                assert new.verdict(saved.property).outcome is Outcome.VIOLATED
    return any(runs for _, runs in versions)


@batches(1, middle=3, full=12)
def test_a_replay_never_contradicts_the_explorer(seeds, tmp_path_factory):
    def compare(random):
        return replay_in_edited_versions(random, tmp_path_factory.mktemp("versions"))

    assert all(map_examples(compare, randoms(), seeds=seeds))


@pytest.mark.parametrize("term", ["int", middle("Range(4)")])
@pytest.mark.parametrize(
    ("body", "name", "wrong", "right"),
    [
        (CLIMB, "claim", {"claim": "self.term[0] < 6"}, {"claim": "self.term[0] >= 0"}),
        (DUEL, "termination", {}, {"wins": "self.highest > 50"}),
    ],
    ids=["state", "loop"],
)
def test_a_run_beyond_the_horizon(body, name, wrong, right, term, tmp_path):
    def version(blanks):
        return draft(tmp_path, (HEAD + body).format(**{**DEFAULTS, "term": term, **blanks}))

    (saved,) = saved_runs(run_engine(Request(version(wrong), properties=[name], threads=1)), tmp_path)
    again = replay_saved(version(wrong), saved)
    assert again.verdict is not None, again.reason
    assert again.verdict.beyond == saved.beyond != ""
    assert replay_saved(version(wrong), saved, is_bounded=True).verdict is None
    fixed = replay_saved(version(right), saved)
    assert fixed.verdict is None
    assert not fixed.is_unknown


PROGRAM = """
import time
from conclave import Program

class Turns(Program):
    claims = ("uniqueness",)

    def main(self):
        time.sleep({start} * self.me + 1)
        self.leader = self.me
        time.sleep({term})
        self.leader = None
"""


@pytest.mark.parametrize("engine", ["simulate", middle("explorer")])
def test_a_run_of_a_program(engine, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    for name, start, term in [("wrong", 1, 3), ("finer", 1, 2.5), ("right", 4, 3)]:
        Path(f"{name}.py").write_text(PROGRAM.format(start=start, term=term))
    main(["run", "wrong.py", "n=2", "--engine", engine, "--property", "uniqueness", "--save", "bug.json"])
    for name in ("wrong.py", "finer.py"):
        assert main(["replay", "bug.json", name]) == 1
        assert "uniqueness: still violated" in capsys.readouterr().out
    assert main(["replay", "bug.json", "right.py"]) == 2
    assert "its timeout has not expired" in capsys.readouterr().out


def test_the_first_impossible_step_and_damaged_files(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    head = GRAPH.format(home=0, bad=2) + EDGE.format("weak", 0, 0, 1)
    Path("old.py").write_text(head + EDGE.format("weak", 1, 1, 2))
    Path("new.py").write_text(head + EDGE.format("weak", 1, 3, 2))
    main(["run", "old.py", "--property", "safe", "--save", "bug.json"])
    assert main(["replay", "bug.json", "new.py"]) == 2
    expected = "step 2 of 2, step1(), is no longer possible: the guard at new.py:29:9 is false: when(self.x == 3)"
    assert expected in capsys.readouterr().out

    data = json.loads(Path("bug.json").read_text())
    for key, value in product(data, [-1, [1], 2.5]):
        Path("bad.json").write_text(json.dumps({**data, key: value}))
        assert main(["replay", "bad.json"]) == 2
        assert "is not a saved run" in capsys.readouterr().err
