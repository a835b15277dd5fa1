"""The scheduler on recorded and generated histories, without a clock or a process."""

from __future__ import annotations

from dataclasses import replace
from random import Random

import numpy as np
import pytest

from conclave.checking.engine import PortfolioRole, engines
from conclave.checking.engines.auto.scheduler import EngineStatus, Schedule, advanced, schedule
from conclave.runs.forecast import SLOWDOWN, Forecast
from conclave.runs.progress import Progress

TICK, MEMORY = 0.1, 16 << 30
ALL_ROLES = {name: engine.role for name, engine in engines().items() if engine.role}
ROLES = {name: role for name, role in ALL_ROLES.items() if not role.uses_lemmas}
"""The proofs from lemmas are in ``test_provers.py``."""

# Thousands of states and of frontier states, recorded from the explorer, which finds two million states a second.
BULLY = [(38, 19), (146, 58), (301, 115), (559, 197), (810, 261), (1129, 332), (1489, 401), (2022, 480), (2594, 534),
         (3260, 543), (4099, 606), (5183, 563), (6510, 371), (7485, 1)]  # fmt: skip
BULLY_WITH_A_CRASH = [(40, 22), (153, 72), (335, 145), (615, 241), (1063, 392), (1804, 602), (2942, 900), (3777, 1077),
                      (4750, 1269), (5944, 1496), (7483, 1745), (9375, 2009), (11797, 2298), (14033, 2500)]  # fmt: skip


def recorded(history, needs_graph):
    """The reports of a search, as a function of the time for which it has worked."""
    forecast, (states, frontiers) = Forecast(0.4, needs_graph), np.array(history).T * 1000

    def report(seconds):
        found = int(min(states[-1], 2e6 * seconds))
        progress = Progress("", found, 0, 0, int(np.interp(found, states, frontiers)), 10 * found, MEMORY, 0, 0)
        return forecast.added_to(progress, seconds)

    return report


def steady(expected_seconds, will_fit=True, memory=0):
    return lambda _: Progress(
        "", 1, 0, 0, 0, memory, MEMORY, 0, 0, expected_seconds=expected_seconds, will_fit=will_fit
    )


def play(report, work_seconds, promising=lambda name, worked: False, proves_after=None, roles=ROLES):
    """Return who works in each tick, until the explorer has worked so long, or ``bdd`` for ``proves_after`` seconds."""
    statuses = {name: EngineStatus(role) for name, role in roles.items()}
    worked, last, ticks = dict.fromkeys(["explorer", *roles], 0.0), Schedule(), []
    while worked["explorer"] < work_seconds and (proves_after is None or worked["bdd"] < proves_after):
        last = schedule(replace(report(worked["explorer"]), seconds=TICK * len(ticks)), statuses, last, TICK)
        ticks.append(last.running | (set() if last.explorer_waits else {"explorer"}))
        worked["explorer"] += 0 if last.explorer_waits else TICK / (1 + SLOWDOWN * len(last.running))
        for name, status in statuses.items():
            worked[name] += TICK * (name in last.running)
            status = advanced(status, name in last.running, TICK)
            is_promising = worked[name] > 0 and promising(name, worked[name])
            statuses[name] = replace(status, is_promising=is_promising, has_reported=worked[name] > 0)
    return ticks


def test_nobody_disturbs_a_search_that_is_about_to_end():
    assert set().union(*play(recorded(BULLY, needs_graph=False), 3.7)) == {"explorer"}


def test_bdds_get_to_prove_bully_with_a_crash_long_before_the_explorer():
    ticks = play(recorded(BULLY_WITH_A_CRASH, True), 33, lambda name, worked: name == "bdd" and worked > 1, 5)
    assert TICK * len(ticks) < 9
    assert ticks[-1] - {"por", "bmc"} == {"bdd"} and len(ticks[-1]) <= 2


def test_the_reduction_gets_to_the_end_of_its_proof_while_bdds_show_progress():
    ticks = play(steady(1000), 5, lambda name, worked: name == "bdd" and 1 < worked < 40)
    waiting = [tick for tick in ticks if "explorer" not in tick]
    assert (waiting[0], waiting[-1]) == ({"bdd", "por"}, {"bdd"})


@pytest.mark.parametrize("seed", range(40))
def test_speculation_costs_at_most_three_tenths_and_only_progress_makes_the_explorer_wait(seed):
    random = Random(seed)
    seconds, begin = random.uniform(2, 60), random.uniform(0, 8)
    end = begin + random.choice([0, 1, 3])
    ticks = play(steady(seconds), seconds, lambda name, worked: name == "bdd" and begin < worked < end)
    assert TICK * len(ticks) <= 1.3 * seconds + TICK
    assert TICK * sum("explorer" not in tick for tick in ticks) <= end - begin + 2 * TICK


def test_a_promise_that_is_never_kept_does_not_hold_up_the_explorer_for_long():
    ticks = play(steady(40), 40, lambda name, worked: name == "bdd")
    assert TICK * sum("explorer" not in tick for tick in ticks) < 0.26 * 40


def test_an_engine_without_progress_pauses_after_its_trial_and_gets_a_tenth_later():
    ticks = play(steady(1000), 100)
    assert "bdd" in ticks[40] and "bdd" not in ticks[150]
    assert TICK * sum("bdd" in tick for tick in ticks) == pytest.approx(10 + 0.1 * TICK * len(ticks), abs=1.5)


def test_all_work_if_the_states_will_not_fit():
    ticks = play(steady(1e6, will_fit=False), 30)
    assert (ticks[10], ticks[110]) == ({"explorer"}, {"explorer", "por", "bmc", "bdd", "simulate"})
    assert ticks[-1] == {"explorer", "por", "bmc", "bdd"}


def test_an_engine_ends_when_the_explorer_needs_its_memory():
    assert set().union(*play(steady(1e6, will_fit=False, memory=0.6 * MEMORY), 5)) == {"explorer", "por", "bmc"}


def test_a_new_engine_needs_only_a_role():
    assert "new" in play(steady(100), 5, roles={"new": PortfolioRole(5, 0.1, start_seconds=1)})[15]


def test_slow_steps_do_not_inflate_the_forecast_of_the_graph():
    progress = Progress("", 100_000, 0, 0, 0, 1 << 20, MEMORY, 0, 0)
    with_graph, without = (Forecast(0, flag).added_to(progress, 10).expected_seconds for flag in (True, False))
    assert without < with_graph < 1.1 * without


@pytest.mark.parametrize("will_fit", [True, False])
def test_an_engine_that_cannot_finish_works_only_if_the_explorer_cannot_either(will_fit):
    explorer = replace(steady(1000, will_fit)(0), seconds=10)
    statuses = {"por": EngineStatus(ROLES["por"], can_finish=False), "bmc": EngineStatus(ROLES["bmc"])}
    assert schedule(explorer, statuses, Schedule(), TICK).running == ({"bmc"} if will_fit else {"bmc", "por"})
