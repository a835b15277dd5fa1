"""``conclave failover`` as an engineer uses it. ``tests/explaining/failover/`` tests the figures."""

import json
import re
import shlex
from pathlib import Path

import pytest

from conclave.command.main import main
from conclave.explaining.failover import planning
from tests.explaining.failover import standby

STANDBY = f"{standby.__file__}:Standby"


def output(line, capsys, status=0):
    assert main(["failover", *line.split()]) == status
    captured = capsys.readouterr()
    return captured.out or captured.err


def figures(text, label):
    return [re.split(r"\s{2,}", line.strip())[1:] for line in text.splitlines() if line.strip().startswith(label)]


@pytest.mark.quick
def test_one_model_gives_its_figures_and_the_command_for_the_worst_case(capsys):
    text = output(f"{STANDBY} --runs 2000", capsys)
    ((mean, median, p99, p999),) = figures(text, "without a working leader (ms)")
    assert (float(mean), float(median), float(p99)) == pytest.approx((280, 280, 329), abs=3) and p999 == "–"
    assert "after the leader crashes, in 2 000 random runs" in text and re.search(r"23\d [▁-█]{24} 3[23]\d ms", text)

    command = shlex.split(text[text.rindex("conclave run") :])
    assert main(command[1:]) == 0
    assert "a leader again within 330 ms" in capsys.readouterr().out


def test_json_has_the_figures_and_a_seed_repeats_them(capsys):
    one, same, other = (json.loads(output(f"{STANDBY} --json --seed {seed}", capsys)) for seed in (3, 3, 4))
    assert one == same != other
    assert one["without_leader"]["mean"] == pytest.approx(280, abs=1) and one["without_leader"]["p99"] > 328
    assert one["messages_per_second"] == pytest.approx(10, abs=0.1) and one["messages"]["median"] == 0


def test_a_parameter_between_two_models_belongs_to_the_first(capsys):
    line = f"{STANDBY} silence=500 {STANDBY} raft-timed period=20..60:40 shortest=150 --runs 200 --json"
    rows = json.loads(output(line, capsys))
    assert [(row["parameters"].get("silence"), row["parameters"].get("shortest")) for row in rows] == [
        *[("500", None)] * 2,
        *[(None, None)] * 2,
        *[(None, "150")] * 2,
    ]
    assert [row["without_leader"]["mean"] for row in rows[:4]] == pytest.approx([490, 470, 320, 300], abs=4)


def test_a_row_that_fails_costs_no_other_and_the_page_has_the_curves(capsys, tmp_path):
    page = tmp_path / "failover.html"
    text = output(
        f"{STANDBY} crashes=0 restarts=1 {STANDBY} silence=240..390:150 --runs 300 --report {page}", capsys, 1
    )
    assert "restarts=1 silence=240: restarts cannot strike" in text
    assert [float(figures(text, f"silence={k}")[0][0]) for k in (240, 390)] == pytest.approx([190, 340], abs=6)
    html = Path(page).read_text()
    assert html.count('class="curve curve-1"') == 5  # four charts and the key
    # The failover takes at most 240 ms with the one setting, and at least 290 ms with the other.
    assert "<title>at most 260\nsilence=240: 100 % of the runs\nsilence=390: 0 % of the runs</title>" in html
    assert "<title>longer than 260\nsilence=240: 0 % of the runs\nsilence=390: 100 % of the runs</title>" in html


def test_the_table_says_that_no_run_had_two_leaders(capsys):
    assert figures(output(f"{STANDBY} --runs 50", capsys), "had two leaders") == [["0 of 50 runs"]]


def test_runs_that_never_recover_fail(capsys):
    text = output("raft-timed n=3 crashes=2 --runs 50", capsys, status=1)
    assert figures(text, "never recovered") == [["50 of 50 runs"]] and "can_elect is false" in text
    assert figures(text, "until all follow")[0][:2] == ["∞", "∞"]


def test_a_setting_with_two_leaders_is_marked_and_fails(capsys):
    text = output(f"{standby.__file__}:Yielding silence=500 {standby.__file__}:Yielding losses=3 --runs 50", capsys, 1)
    assert [line[-1] for line in figures(text, "silence=500")][::3] == ["–", "0 of 50 runs"]
    assert [line[-1] for line in figures(text, "defaults")][::3] == ["had two leaders", "50 of 50 runs"]
    assert "--property uniqueness" in text


@pytest.mark.parametrize(
    ("line", "key", "answer"),
    [
        (f"{standby.__file__}:Yielding losses=3 latency=7", "two_leaders", "uniqueness: still violated"),
        (f"{standby.__file__}:Jamming", "never_had_leader", "recovery: still violated"),
        (f"{standby.__file__}:Asleep", "never_recovered", "recovery: still violated"),
        ("client-go n=2 party_cuts=1 demotion=20s", "two_leaders", "uniqueness: still violated"),
    ],
)
def test_a_run_that_has_failed_is_saved_and_replayed(line, key, answer, capsys, tmp_path):
    file = tmp_path / "run.json"
    assert json.loads(output(f"{line} --runs 20 --json --save {file}", capsys, status=1))[key] > 0
    assert main(["replay", str(file)]) == 1
    assert answer in capsys.readouterr().out


def test_nothing_is_saved_if_all_runs_recover(capsys, tmp_path):
    assert main(["failover", STANDBY, "--runs", "20", "--save", str(tmp_path / "run.json")]) == 0
    assert "no run has failed" in capsys.readouterr().err and not [*tmp_path.iterdir()]


def test_rows_are_not_bound_after_the_time_limit(capsys, monkeypatch):
    bound = []
    plan = planning.plan_experiment
    monkeypatch.setattr(planning, "plan_experiment", lambda *arguments: bound.append(1) or plan(*arguments))
    rows = json.loads(output(f"{STANDBY} silence=200..400 --seconds 0.001 --json", capsys, status=1))
    assert len(bound) == 2 and len(rows) == 201 and all("out of time" in row["reason"] for row in rows)


def test_a_fault_that_cannot_strike_is_named(capsys):
    assert "in 50 runs, partitions could not strike as often" in output("raft-timed partitions=2 --runs 50", capsys)


def test_a_time_without_its_unit_gets_the_warning(capsys):
    assert "write election_timeout=5s" in output(
        "etcd election_timeout=5 heartbeat_interval=1 latency=0 --runs 9", capsys
    )


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("bully", "has no durations, so its failover takes no time: try bully-timed"),
        ("raft-timed crashes=0", "no fault strikes"),
        ("raft-timed losses=unlimited", "such as losses=1"),
        ("raft-timed latency=5 --least-latency 9", "give a time from 0 to 5"),
        ("client-go --least-latency 1", "have no latency"),
        ("client-go drift_rate=1%", "give drift_rate=0"),
        (f"{standby.__file__}:Resigning --fault resing", "did you mean resign?"),
        ("raft-timed etcd nodes=3", "has no parameter nodes"),
        ("raft-timed n = 5", "without spaces"),
        ("raft-timed --runs 0", "at least 1"),
        ("raft-timed partial_sends=true", "leave out partial_sends"),
    ],
)
def test_bad_input(line, words, capsys):
    assert words in output(line, capsys, status=2)
