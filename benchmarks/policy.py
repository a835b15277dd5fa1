"""Replays the policy of the default engine on recorded engines, and runs nothing: ``python -m benchmarks.policy``.

Change a share or a constant of the scheduler, and see at once what that does to the questions on two cores.
An engine that gets more time than was recorded goes on as it last reported, and decides nothing.
"""

import argparse
import math
from collections.abc import Mapping
from itertools import count

from benchmarks.default import Row, print_rows
from benchmarks.questions import HELD_OUT
from benchmarks.recording import Recording, load
from conclave.base.scheduler import Scheduler
from conclave.checking.adapters.auto.policy import Entrant, PortfolioPolicy
from conclave.checking.engine import engines
from conclave.engines.smt.effort import INDUCTION
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER

CORES = 2
SPEED_UP = 1.5
"""How much faster a search or a proof from lemmas is if it has both cores."""
START_SECONDS = 0.3
_TICK = 0.1
_MAX_TICKS = 2000


def _demand(engine: str, recording: Recording, work: float) -> float:
    """Return the cores that an engine would keep busy. The explorer compiles on one, and has no forecast until then."""
    is_searching = engine == EXPLORER and recording.estimate_at(work, 0.0) != 0
    return SPEED_UP if is_searching or engine in (EVERY_N, INDUCTION) else 1


def replay(recordings: Mapping[str, Recording], only: str = "") -> float:
    """Return the seconds until the question is decided, by all engines or by ``only`` one."""
    entrants = [
        Entrant(name, role=engine.role, decidable=frozenset(recordings[name].decidable))
        for name, engine in engines().items()
        if engine.role is not None and name in recordings
    ]
    policy = PortfolioPolicy(recordings[EXPLORER].decidable, entrants)
    scheduler = Scheduler(CORES, count(0, _TICK).__next__)
    work = dict.fromkeys(recordings, 0.0)

    for tick in range(_MAX_TICKS):
        if not policy.undecided:
            return START_SECONDS + tick * _TICK

        forecast = recordings[EXPLORER].estimate_at(work[EXPLORER], 0.0)
        expected = math.inf if forecast is None else forecast / SPEED_UP
        policy.take_forecast(expected, work[EXPLORER] / SPEED_UP, recordings[EXPLORER].concurrency)
        contenders = [policy.explorer, *policy.useful] if only else policy.contenders()
        running = scheduler.give_turns(contender for contender in contenders if only in ("", contender.name))
        demands = {
            contender: _demand(contender.name, recordings[contender.name], work[contender.name])
            for contender in running
        }
        for contender in running:
            recording = recordings[contender.name]
            work[contender.name] += _TICK * demands[contender] * min(1, CORES / sum(demands.values()))
            policy.undecided -= {name for name, at in recording.decided.items() if at <= work[contender.name]}
            if isinstance(contender, Entrant):
                contender.is_promising = recording.estimate_at(work[contender.name], None) is not None
                if recording.has_ended and work[contender.name] >= recording.seconds:
                    contender.ending = "it has no more answers"
    return math.inf


def row_of(question: str, recordings: Mapping[str, Recording]) -> Row:
    best, engine = min((replay(recordings, name), name) for name in recordings)
    return Row(question, replay(recordings), best, engine)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--held-out", action="store_true", help="the quarter of the questions that is not for tuning")
    is_held_out = parser.parse_args().held_out
    print_rows(row_of(question, engines) for question, engines in load() if (question in HELD_OUT) == is_held_out)


if __name__ == "__main__":
    main()
