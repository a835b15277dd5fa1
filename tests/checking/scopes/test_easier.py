"""The shorter stalls answer beside a long search, and nothing that was found is lost."""

import itertools
import os
import signal
from unittest.mock import patch

import pytest

from conclave.base import budgets
from conclave.base.deadline import Deadline
from conclave.checking.run_engine import run_engine
from conclave.command.show_verdicts import verdicts_text
from conclave.questions.unknown import NO_STALLS, SMALLER
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.verdict import Outcome
from conclave.workers.runner import Runner
from tests.checking.scopes.heartbeats import DOES_NOT_FOLD, FOLDS, SOURCE
from tests.checking.scopes.slow_machine import checked
from tests.editing import edited
from tests.language.own_names import define

CAN_BE_TWO = "@temporal\n    def two(self): return EF(self.both)"


@pytest.fixture(autouse=True)
def brief_widening(monkeypatch):
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")


def signs(result) -> str:
    return "".join(result.verdict(name).sign for name in ("uniqueness", "termination", "recovery"))


def test_a_violation_and_folded_links_end_the_check() -> None:
    result, lines = checked(FOLDS(crashes=1), longest=551)
    assert signs(result) == "✗✓✓" and str(result.failover) == "557"
    holds = "uniqueness, termination and recovery hold; longest time without a leader: 557 after the last fault"
    assert lines[0] == f"without stalls: {holds}"
    assert any(line.startswith("for stalls up to 551: uniqueness is violated") for line in lines)


def test_one_thread_gets_the_same_answers_without_a_fork(monkeypatch) -> None:
    monkeypatch.delattr(os, "fork")
    result, lines = checked(FOLDS(crashes=1), longest=551, threads=1)
    assert signs(result) == "✗✓✓" and lines[0].startswith("without stalls: uniqueness, termination and recovery hold")


def test_without_memory_for_a_worker_the_answers_come_afterwards(monkeypatch) -> None:
    monkeypatch.delattr(os, "fork")
    result, _ = checked(FOLDS(crashes=1), longest=0, is_endless=False, gauge=lambda: 1 << 50)
    assert "unknown, but holds without stalls the rest is open: out of memory" in " ".join(
        verdicts_text(result).split()
    )


def test_a_stall_that_outlasts_the_longest_timeout_is_enough() -> None:
    result, _ = checked(DOES_NOT_FOLD(crashes=1), longest=551)
    assert signs(result) == "✗◐◐" and result.verdict("recovery").qualifier == " for stalls up to 551"
    assert any("give longest_stall=651" in note for note in result.notes)


@pytest.mark.parametrize("longest", [0, 550])
def test_a_proof_without_stalls_only_accompanies_an_unknown(longest: int) -> None:
    result, _ = checked(DOES_NOT_FOLD(crashes=1), longest, is_endless=False)
    lines = verdicts_text(result).splitlines()
    assert signs(result) == "???" and not result.holds
    assert lines[0].split(maxsplit=2) == ["?", "uniqueness", "unknown, but holds without stalls"]
    assert lines[1].strip() == "the rest is open: out of memory"
    assert "holds without stalls" in verdicts_text(result, verbose=True)
    assert lines[-1] == "  ? 6 further checks are unknown, too"


@pytest.mark.parametrize("claim", ["@reachable\n    def two(self): return self.both()", CAN_BE_TWO])
def test_what_a_short_stall_cannot_reach_is_not_refuted(claim: str) -> None:
    """A stall of more than 450 makes node 1 take over beside node 0."""
    both = "def both(self): return self.is_leader(0) and self.is_leader(1)"
    model = define(f"{SOURCE.format(guard='message or i == 0')}\n    {both}\n    {claim}\n")["Beats"]
    result, _ = checked(model(), longest=101, is_endless=False)
    assert result.verdict("two").outcome is Outcome.UNKNOWN


def test_a_given_stall_gets_exactly_its_question() -> None:
    result, lines = checked(FOLDS(crashes=1, longest_stall=700), longest=600, is_endless=False)
    assert signs(result) == "???" and [line.partition(":")[0] for line in lines] == ["without stalls"]


def test_a_suite_gets_exactly_its_question() -> None:
    assert signs(run_engine(Request(FOLDS(crashes=1)), "explorer")) == "✗◐◐"


def out_of_memory(deadline):
    raise MemoryError


def second_ctrl_c(deadline):
    raise KeyboardInterrupt


ENDINGS = {
    "time": lambda deadline: setattr(deadline, "seconds", 0.0),
    "ctrl-c": lambda deadline: os.kill(os.getpid(), signal.SIGINT),
    "second ctrl-c": second_ctrl_c,
    "memory": out_of_memory,
}


@pytest.mark.parametrize("ending", ENDINGS)
@pytest.mark.parametrize("resolution", [0, 50])
def test_a_violation_survives_an_end_in_any_phase(ending: str, resolution: int) -> None:
    """Each phase polls its deadline, so the check is ended at polls that are spread over all that follows the find."""
    usual = Deadline.check_time

    def ended_at(last: float) -> int:
        found = []
        polls = itertools.count()
        deadline = Deadline(1000)

        def check_time(active):
            if found and next(polls) == last:
                ENDINGS[ending](deadline)
            usual(active)

        model = FOLDS(crashes=1, latency=50 if resolution else 7, resolution=resolution)
        request = Request(model, deadline=deadline, is_single=True, on_verdict=found.append, widening_seconds=0.2)
        with patch.object(Deadline, "check_time", check_time), Runner(request, clock=lambda: 0).in_charge():
            assert run_engine(request, "auto").verdict("uniqueness").outcome is Outcome.VIOLATED
        return next(polls)

    polls = ended_at(-1)
    for last in {0, 1, *(polls >> k for k in range(1, 8, 2))}:
        ended_at(last)


def test_shorter_pauses_are_not_called_stalls() -> None:
    result, lines = checked(FOLDS(pauses=1, slow_links=0), longest=551, is_endless=False)
    text = verdicts_text(result)
    assert lines[0].startswith("for pauses up to 551: ")
    assert "holds for pauses up to 551" in text and "stalls" not in text


def test_a_remedy_names_a_parameter_once() -> None:
    result, _ = checked(FOLDS(), longest=0, is_endless=False, remedies=(NO_STALLS, SMALLER))
    assert result.verdict("recovery").reason == "out of memory; give slow_links=0, which has an answer"


def test_a_short_stall_is_no_remedy() -> None:
    result, _ = checked(DOES_NOT_FOLD(), longest=101, is_endless=False)
    assert "longest_stall" not in result.verdict("uniqueness").reason


@pytest.mark.parametrize("threads", [1, 2])
def test_a_random_run_refutes_what_no_search_reaches(threads: int) -> None:
    result, lines = checked(DOES_NOT_FOLD(), longest=0, is_endless=False, has_runs=True, threads=threads)
    assert signs(result) == "✗??" and "in a random run: ✗ uniqueness is violated" in lines


def test_a_violation_with_fewer_nodes_and_the_stall_leads_the_line() -> None:
    """The run of two nodes is none of three, since these send other heartbeats."""
    to_all = "for j in range(i + 1, self.n): self.net.send(i, j, self.n == 2)"
    source = edited(SOURCE.format(guard="True"), "self.net.send(i, 1 - i, True)", to_all)
    model = define(edited(source, "250 * i", "250 * i * (m.n - 1)"))["Beats"](n=3)
    result, _ = checked(model, longest=0, is_endless=False, fits=lambda model: model.n == 2)
    assert verdicts_text(result).splitlines()[1].strip() == "violated with n=2"
    assert "violated with n=2; holds without stalls" in verdicts_text(result, verbose=True)
    assert result.verdict("uniqueness").reason.endswith("give n=2, which has a counterexample")


def test_a_folded_proof_does_not_speak_for_what_only_a_shorter_stall_was_asked() -> None:
    """Without ``leader_of``, a note says if leaders may take turns. The figures are those of the folded links."""
    source = edited(SOURCE.format(guard="True"), "def leader_of(", "def followed(")
    result, _ = checked(define(source)["Beats"](crashes=1), longest=1, is_endless=False)
    assert result.verdict("recovery").sign == "✓"
    assert any("whether one leader stays is unknown" in note for note in result.notes)
    assert f"{result.figures.states} zones" in result.verdict("recovery").scope


def test_a_failover_time_that_is_slow_to_find_costs_no_verdict(monkeypatch) -> None:
    def recovery(is_single: bool):
        request = Request(FOLDS(crashes=1, slow_links=0), threads=1, is_single=is_single)
        return run_engine(request, "auto").verdict("recovery")

    assert str(recovery(is_single=True).failover) == "557"
    monkeypatch.setattr(budgets, "FAILOVER_WORK", 0.0)
    monkeypatch.setattr(budgets, "FAILOVER_WORK_PER_ZONE", 0.0)
    hurried = recovery(is_single=True)
    assert hurried.sign == "✓" and hurried.failover is None
    assert str(recovery(is_single=False).failover) == "557"
