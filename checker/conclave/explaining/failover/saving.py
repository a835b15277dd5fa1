"""Turns a run that has failed into a ``SavedRun``, for ``conclave replay``.

A run that violates an invariant is a counterexample as it is. One without a leader has only been given up, so it needs
a loop or a last state in which nothing happens. Times that are drawn finely rarely repeat, and some are no times of the
model. So if the sampled runs yield no counterexample, runs with the model's own ticks are taken. The replay judges
each.
"""

from collections import defaultdict
from collections.abc import Generator, Hashable, Iterator
from contextlib import closing
from dataclasses import replace
from itertools import islice
from math import ceil
from random import Random
from typing import NamedTuple

import numpy as np

from conclave.base.deadline import interruptible
from conclave.engines.zones.failovers import Waits
from conclave.explaining.failover.failures import NEVER_LED, NEVER_RECOVERED, Failure
from conclave.explaining.failover.result import FailoverTimes
from conclave.explaining.failover.sampler import Sampler
from conclave.explaining.failover.subject import Failovers
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.parameters import RESOLUTION
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import SavedRun, save
from conclave.semantics.interpreter.growth import loop_key
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import REPLAY
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace import Trace

_TRIES = 2
"""Of each kind of run. The interpreter takes up to seconds for one."""
_BATCHES = 10


class FailedRun(NamedTuple):
    """is_counterexample: whether its replay violates the property. If not, it merely ends without a lasting leader."""

    failure: Failure
    saved: SavedRun
    is_counterexample: bool


def failed_run(request: Request, times: FailoverTimes) -> FailedRun | None:
    """Return a run with the worst failure; None if there is none that the interpreter can take."""
    failure = next(iter(times.violated or times.failures), None)
    if failure is None:
        return None

    model = times.experiment.model
    name = (times.claims_against(failure) or failure.properties)[0]
    fallback = None
    with interruptible(request.deadline), closing(_traces(request, times, failure)) as traces:
        for trace in traces:
            whole = _saved(request, trace, name)
            fallback = fallback or FailedRun(failure, whole, is_counterexample=False)
            loops = _loops(trace) if failure in (NEVER_LED, NEVER_RECOVERED) else ()
            lassos = (replace(whole, steps=whole.steps[:end], loop_start=start) for start, end in loops)
            for saved in (*lassos, whole):
                if replay_saved(model, saved).verdict is not None:
                    return FailedRun(failure, saved, is_counterexample=True)
    return fallback


def _traces(request: Request, times: FailoverTimes, failure: Failure) -> Generator[Trace]:
    """Yield the first sampled run with a failure, and then such runs with the model's own ticks."""
    subject = Failovers.of(times.experiment.model)
    with closing(subject.sampler(request, times.experiment)) as sampler:
        tick = sampler.tick
        if (trace := sampler.trace(times.failed_seeds[failure], times.waits, failure.events)) is not None:
            yield trace

    with closing(subject.sampler(request, times.experiment, is_replayable=True)) as sampler:
        waits = Waits(*(ceil(time * tick / sampler.tick) for time in times.waits))
        for seed in islice(_failing_seeds(sampler, waits, failure, times), _TRIES):
            if (trace := sampler.trace(seed, waits, failure.events)) is not None:
                yield trace


def _failing_seeds(sampler: Sampler, waits: Waits, failure: Failure, times: FailoverTimes) -> Iterator[int]:
    random = Random(times.seed)
    for _ in range(_BATCHES):
        seeds = [random.getrandbits(64) for _ in range(sampler.batch)]
        has_failed = failure.mask(sampler.table(seeds, waits, times.experiment.deadline))
        yield from (seeds[k] for k in np.flatnonzero(has_failed))


def _saved(request: Request, trace: Trace, name: str) -> SavedRun:
    """The replay finds the tick from the times of the steps, so the file does not name that of the runs."""
    verdict = Verdict(name, Outcome.VIOLATED, "", REPLAY, trace=trace)
    saved = save(Run(trace.model, request.name, {}, ()), verdict)
    return replace(saved, parameters={key: text for key, text in saved.parameters.items() if key != RESOLUTION})


def _loops(trace: Trace) -> list[tuple[int, int]]:
    """Return where loops after the last fault may begin and end: a short one, and a long one that is likelier fair."""
    if Traits.of(trace.model).has_live_runs:
        return []
    places = defaultdict[Hashable, list[int]](list)
    states = trace.states
    for step in trace:
        if step.rule.kind is RuleKind.FAULT and not step.rule.is_clocked_tie:
            places.clear()
        elif step.rule.timing is Pace.TICK:
            places[loop_key(trace.model, states[step.number])].append(step.number)

    visits = max(places.values(), key=len, default=[])
    if len(visits) < 2:
        return []
    return [*dict.fromkeys([(visits[0], visits[1]), (visits[(len(visits) - 1) // 2], visits[-1])])]
