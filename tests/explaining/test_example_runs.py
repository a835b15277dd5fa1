"""``--picture`` and ``--report`` draw an example run if nothing is violated."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from conclave import Election, Model, Range, Var, check, rule, when
from conclave.base import budgets
from conclave.base.deadline import Deadline
from conclave.command.main import main
from conclave.command.reports.run_picture import result_picture
from conclave.explaining.example_runs import find_example
from conclave.language.parameter_text import instantiate, parse_parameters, shown_parameters
from conclave.loading.find_model import find_model, shipped_models
from conclave.semantics.results.example import Example
from conclave.semantics.results.verdict import Run

EXAMPLE = "An example, not a counterexample: "


def bound(configuration: str) -> Model:
    name, *parameters = configuration.split()
    model = find_model(name)
    return instantiate(model, parse_parameters(model, parameters))


def example_of(configuration: str) -> Example:
    example = find_example(bound(configuration))
    assert example is not None
    return example


def followed(example: Example) -> list[int | None]:
    trace = example.trace
    return [trace.view(trace.states[-1], "leader_of", node) for node in trace.nodes]


def title_in(svg: str) -> str | None:
    return ElementTree.fromstring(svg).findtext("{http://www.w3.org/2000/svg}title")


@pytest.mark.quick
def test_the_example_is_a_shortest_run_to_a_leader_whom_all_know() -> None:
    example = example_of("ring n=3")
    # ELECTION goes around once, and COORDINATOR reaches the two other nodes.
    assert [step.rule.name for step in example.trace] == ["notice", *["on_message"] * 5]
    assert followed(example) == [2, 2, 2]
    assert example.shows == "node 2 is elected"


@pytest.mark.parametrize("n", [2, 3, 4])
def test_a_node_that_could_lead_unasked_waits_for_an_election(n: int) -> None:
    example = example_of(f"bully n={n}")
    steps = " ".join(str(step.step) for step in example.trace)
    assert steps.startswith("notice(i=0)") and all(kind in steps for kind in ("ELECTION", "ANSWER", "COORDINATOR"))
    assert followed(example) == [n - 1] * n


@pytest.mark.parametrize("configuration", ["bully n=3 crashes=1", "bully n=3 crashes=1 beginning=leader restarts=1"])
def test_the_leader_crashes_and_is_replaced(configuration: str) -> None:
    example = example_of(configuration)
    (fault,) = [step for step in example.trace if step.is_fault_of_environment]
    assert str(fault.step) == "crash(i=2)"
    assert [example.trace.view(fault.before, "leader_of", node) for node in range(3)] == [2, 2, 2]
    assert followed(example)[:2] == [1, 1]
    assert example.shows == "leader 2 crashes, and node 1 replaces it"


class Deputy(Election):
    """The last node leads only while all nodes are up, so any crash deposes it."""

    def is_leader(self, i: int) -> bool:
        return i == (2 if all(self.is_alive(j) for j in self.Node) else 1)


def test_the_node_that_is_said_to_crash_does() -> None:
    example = find_example(Deputy(n=3, crashes=1))
    assert example is not None
    assert example.shows == "leader 2 crashes, and node 1 replaces it"
    assert [str(step.step) for step in example.trace] == ["crash(i=2)"]


def test_a_leader_that_cannot_be_replaced_does_not_crash() -> None:
    example = example_of("raft n=2 crashes=1")
    assert not any(step.is_fault_of_environment for step in example.trace)
    assert example.shows.endswith("is elected")


@pytest.mark.parametrize("configuration", ["bully n=7", "randomized n=4"])
def test_a_model_with_too_many_states_still_elects(configuration: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budgets, "EXAMPLE_WORK", 0.5)
    (leader,) = set(followed(example_of(configuration)))
    assert leader is not None


def test_the_worst_failover_is_drawn_up_to_the_next_leader() -> None:
    result = check("patroni-timed", n=2, crashes=1, properties="recovery")
    example = find_example(result.model, result)
    assert example is not None
    assert example.shows.endswith("is 50.1 s after the last fault"), "ttl + 2 * retry_timeout + promotion"
    assert any(example.trace.view(example.trace.states[-1], "is_leader", node) for node in range(2))


class Counting(Model):
    count = Var(Range(0, 5))

    @rule()
    def increase(self) -> None:
        when(self.count < 3)
        self.count += 1


def test_a_model_that_is_no_election_runs_to_its_end() -> None:
    example = find_example(Counting())
    assert example is not None
    assert example.trace.states == ((0,), (1,), (2,), (3,))


def test_a_fault_comes_first_if_nothing_happens_without_one() -> None:
    trace = example_of("sentinel").trace
    assert trace[0].is_fault_of_environment
    assert "promote" in [step.rule.name for step in trace]


def test_the_search_ends_with_the_time() -> None:
    deadline = Deadline(1e-9)
    assert find_example(bound("bully n=7"), deadline=deadline) is None


@pytest.mark.middle
@pytest.mark.parametrize("name", shipped_models())
def test_every_shipped_model_has_a_picture(name: str) -> None:
    model = bound(name)
    picture = result_picture(Run(model, name, shown_parameters(model), (), example=find_example(model)))
    assert picture is not None
    assert str(title_in(picture)).startswith(f"{name} n=")
    assert EXAMPLE in picture and 'class="box' in picture


def test_the_command_says_that_it_has_drawn_an_example(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    picture, page = tmp_path / "run.svg", tmp_path / "run.html"
    command = ["run", "bully", "n=2", "--property", "uniqueness", "--json"]
    assert main(command) == 0
    plain = json.loads(capsys.readouterr().out)

    assert main([*command, "--picture", str(picture), "--report", str(page)]) == 0
    output = capsys.readouterr()
    assert json.loads(output.out).keys() == plain.keys()
    assert f"{EXAMPLE}node 1 is elected" in output.err
    assert title_in(picture.read_text()) == f"bully n=2. {EXAMPLE}node 1 is elected"
    assert f"<h2>{EXAMPLE}node 1 is elected</h2>" in page.read_text()


def test_counting_messages_draws_a_run_with_the_most(tmp_path: Path) -> None:
    picture = tmp_path / "most.svg"
    assert main(["run", "chang-roberts", "n=3", "--count-messages", "--picture", str(picture)]) == 0
    assert "the most messages (6)" in str(title_in(picture.read_text())), "n (n + 1) / 2"


def test_a_violation_is_drawn_in_place_of_an_example(tmp_path: Path) -> None:
    picture = tmp_path / "two.svg"
    assert main(["run", "bully", "n=2", "crashes=1", "restarts=1", "--picture", str(picture)]) == 1
    assert title_in(picture.read_text()) == "bully n=2 crashes=1 restarts=1. A counterexample to uniqueness"


def test_the_title_names_the_nodes_of_the_run_if_the_check_names_none() -> None:
    model = bound("bully n=2")
    for_every_n = Run(model, "bully", {}, (), example=find_example(model))
    assert str(title_in(str(result_picture(for_every_n)))).startswith("bully n=2. ")


def test_no_example_is_sought_unasked(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("conclave.explaining.example_runs.find_example")
    assert main(["run", "bully", "n=2", "--property", "uniqueness"]) == 0
