"""An unknown has one reason, its strongest answer and evidence, and a command that can be pasted."""

import pickle
import shlex
from dataclasses import replace

import pytest

from conclave import check
from conclave.base.deadline import Cause
from conclave.base.text import Text
from conclave.command.main import build_parser, main
from conclave.command.show_unknown import reruns_in, unknown_command
from conclave.command.show_verdicts import verdicts_text
from conclave.loading.find_model import find_model
from conclave.questions.unknown import SMALLER, all_unknown, stop_with_remedy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import (
    ON_DISK,
    SEARCH_ON,
    WIDER,
    HowToBound,
    Preamble,
    Rerun,
    brief_reason,
    detail,
    with_remedies,
)
from conclave.semantics.results.verdict import USE_EXPLORER, Run, Stop, with_preamble
from conclave.semantics.results.weaker import Trial, TrialKind, WeakerAnswer

OUT_OF_TIME = stop_with_remedy(Cause.TIME, Text("out of time", detail(" after 7 zones")), SMALLER)
WITH_TWO_NODES = WeakerAnswer({"n": 2}, True, "")
WITHOUT_STALLS = WeakerAnswer({"slow_links": 0}, True, detail("up to term 3; and more", "up to term 3"))
VIOLATED_WITH_TWO = WeakerAnswer({"n": 2}, False, "")

CLIMBS = """
from conclave import Model, Var, always, eventually, rule, temporal, within

class Climbs(Model):
    term = Var(int)

    @rule
    def try_again(self):
        within(self.term < 3)
        self.term += 1

    def is_even(self):
        return self.term % 2 == 0

    @temporal
    def settles(self):
        return eventually(always(self.is_even))
"""


def unknown(stop: Stop = OUT_OF_TIME, **findings) -> Run:
    result = all_unknown(Request(find_model("bully")()), "explorer", stop)
    return replace(result, verdicts=tuple(verdict.revise_undecided(**findings) for verdict in result.verdicts))


def lines_of(result: Run, verbose: bool = False) -> list[str]:
    return [" ".join(line.split()) for line in verdicts_text(result, verbose=verbose).splitlines()]


def command_after(typed: str, result: Run) -> str:
    return unknown_command(build_parser("run")[0].parse_args(["run", "bully", *shlex.split(typed)]), result)


def test_the_reason_and_the_strongest_findings_are_said_once() -> None:
    tried = Trial(TrialKind.RUNS_WITHOUT_FAULT, 900), Trial(TrialKind.RUNS_WITH_STALL, 500)
    result = unknown(weaker=(WITH_TWO_NODES, WITHOUT_STALLS), tried=tried)
    found = "holds without stalls (up to term 3); holds with n=2; no violation in 500 random runs with a stall"
    assert lines_of(result) == [
        f"? uniqueness unknown, but {found}",
        "the rest is open: out of time",
        f"? termination unknown, but {found}",
        "the rest is open for the same reason",
        f"? recovery unknown, but {found}",
        "the rest is open for the same reason",
        "? 6 further checks are unknown, too",
    ]
    whole = " ".join(lines_of(result, verbose=True))
    assert all(words in whole for words in ("7 zones", SMALLER, "n=2", "and more", "900 random runs"))


def test_the_length_of_a_stall_has_its_unit() -> None:
    result = unknown(weaker=(WeakerAnswer({"longest_stall": 2}, True, ""),))
    assert lines_of(replace(result, model=find_model("raft-timed")()))[0].endswith("holds for stalls up to 2 ms")


def beside_violation(stop: Stop) -> Run:
    result = unknown(stop)
    (violation,) = check("bully", n=2, losses=1, properties="uniqueness").violated.values()
    return replace(result, verdicts=tuple(violation if v.property == "uniqueness" else v for v in result.verdicts))


def test_an_unknown_beside_a_violation_gets_a_command_for_itself() -> None:
    command = "for termination and recovery: conclave run bully n=2 --property termination --property recovery"
    assert command_after("n=2 --seconds 9", beside_violation(OUT_OF_TIME)) == f"{command} --seconds 90"
    assert command_after("n=2", beside_violation(Stop(Cause.NOT_NEEDED, "the search ended"))) == command


def test_a_search_for_model_errors_that_a_violation_has_ended_has_no_line() -> None:
    result = beside_violation(Stop(Cause.NOT_NEEDED, "the search ended"))
    kept = tuple(verdict for verdict in result.verdicts if verdict.property in ("uniqueness", "no model error"))
    result = replace(result, verdicts=kept)
    assert [line.split()[:2] for line in lines_of(result)] == [["✗", "uniqueness"]]
    assert any(line.startswith("? no model error") for line in lines_of(result, verbose=True))


def test_a_violation_in_an_easier_scope_is_the_strongest_answer() -> None:
    result = unknown(weaker=(WITHOUT_STALLS, VIOLATED_WITH_TWO))
    assert lines_of(result)[1] == "violated with n=2"
    command = command_after("n=4 crashes=1 --property 'no dead end'", result)
    assert command == "to see the violation: conclave run bully n=2 crashes=1 --property 'no dead end'"


def test_a_different_answer_is_not_passed_off_as_the_same() -> None:
    result = unknown()
    verdicts = [
        v.revise_undecided(weaker=(WITH_TWO_NODES,)) if v.property == "uniqueness" else v for v in result.verdicts
    ]
    assert lines_of(replace(result, verdicts=tuple(verdicts)))[2] == "? termination unknown, for the same reason"


def test_the_same_reason_is_named_below_a_decided_property() -> None:
    result = unknown()
    proof = check("bully", n=2, properties="termination").verdict("termination")
    verdicts = tuple(proof if verdict.property == "termination" else verdict for verdict in result.verdicts)
    assert "? recovery unknown, for the same reason as uniqueness" in lines_of(replace(result, verdicts=verdicts))


def test_a_minor_property_is_named_for_what_no_other_line_says() -> None:
    result = unknown()
    validity = replace(result.verdict("validity"), reason="out of memory").revise_undecided(weaker=(VIOLATED_WITH_TWO,))
    verdicts = [validity if v.property == "validity" else v for v in result.verdicts]
    last = lines_of(replace(result, verdicts=tuple(verdicts)))[-1]
    assert last == "? 6 further checks are unknown; validity: out of memory; validity is violated with n=2"


def test_live_runs_are_the_evidence_of_a_program() -> None:
    result = unknown()
    verdicts = tuple(with_preamble(verdict, "no violation in 9 runs") for verdict in result.verdicts)
    assert lines_of(replace(result, verdicts=verdicts))[:2] == [
        "? uniqueness unknown: out of time",
        "no violation in 9 runs",
    ]


def inconclusive(*remedies: str) -> Stop:
    return Stop(Cause.INCONCLUSIVE, with_remedies("no answer", *remedies))


@pytest.mark.parametrize(
    ("stop", "typed", "expected"),
    [
        (OUT_OF_TIME, "n=4 --seconds 20 --threads 1 --no-symmetry", "n=4 --threads 1 --no-symmetry --seconds 200"),
        (OUT_OF_TIME, "--engine bmc --depth 0 --seconds 0.5", "--engine bmc --depth 0 --seconds 60"),
        (Stop(Cause.INTERRUPT, "interrupted"), "--wider 4 --seconds 90", "--seconds 90 --wider 4"),
        (Stop(Cause.MEMORY, "out of memory"), "--memory 2M", "--memory 8M"),
        (Stop(Cause.MEMORY, with_remedies("out of memory", ON_DISK)), "", "--disk conclave-states"),
        (inconclusive(SEARCH_ON), "--bounded", "--bounded --exhaustive"),
        (inconclusive(WIDER), "--wider 4", "--wider 16"),
        (inconclusive(USE_EXPLORER), "--engine bmc --depth 3", "--engine explorer"),
        (inconclusive(Rerun("give it", settings=("last_tick=9",))), "last_tick=3 n=2", "last_tick=9 n=2"),
        (Stop(Cause.INCONCLUSIVE, "no violation"), "n=2 --engine simulate --runs 5", "n=2"),
    ],
)
def test_the_command_keeps_what_the_user_has_typed(stop: Stop, typed: str, expected: str) -> None:
    assert command_after(typed, unknown(stop)) == f"conclave run bully {expected}"


def test_a_remedy_that_the_user_has_tried_is_no_command() -> None:
    result = unknown(inconclusive(SEARCH_ON))
    assert command_after("--exhaustive", result) == "for what to change: conclave run bully --exhaustive --verbose"
    assert command_after("--exhaustive --verbose", result) == "conclave help unknown.md"


def test_more_time_is_no_remedy_for_what_keeps_growing() -> None:
    result = unknown(Stop(Cause.TIME, Text("term keeps growing", HowToBound(". Bound it"))))
    assert command_after("", result) == "for how to bound it: conclave run bully --verbose"


def test_a_reason_keeps_its_parts_on_the_way_from_a_worker() -> None:
    reason = Text(Preamble("no violation"), with_remedies("out of memory", "add machines", ON_DISK))
    received = pickle.loads(pickle.dumps(reason))
    assert received == reason and received.parts == reason.parts and brief_reason(received) == "out of memory"
    assert [rerun.options for rerun in reruns_in(received)] == [ON_DISK.options]


def test_the_command_shows_the_run_that_ends_at_a_bound(tmp_path, capsys) -> None:
    path = tmp_path / "climbs.py"
    path.write_text(CLIMBS)
    main(["run", str(path), "--bounded", "--threads", "1"])
    output = capsys.readouterr().out
    assert "the bound (term < 3)" in " ".join(output.split()) and "try_again" not in output
    assert len(output.splitlines()) <= 14

    main(shlex.split(output.rpartition("conclave ")[2]))
    assert "try_again" in capsys.readouterr().out
