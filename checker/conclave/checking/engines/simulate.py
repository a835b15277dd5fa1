"""The engine ``simulate``: random runs, for models too large for the other engines. It can only find violations.

The walk is native code (``search/random_walk.py``). A violating run is cut at its first bad state, shrunk, and replayed
by the reference interpreter before it is reported.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from functools import lru_cache
from random import Random
from typing import TYPE_CHECKING

from conclave.base.deadline import GaveUp, keep_going, until
from conclave.base.errors import UsageError
from conclave.base.numerals import grouped, plural
from conclave.checking.engine import Engine
from conclave.checking.state_verdicts import left_out_of
from conclave.checking.unknown_verdicts import not_compiled
from conclave.language.parameter_words import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property
from conclave.language.steps import Step
from conclave.runs.environment import belongs_to_environment, scope_in_words
from conclave.runs.interpreter import Interpreter
from conclave.runs.progress import Progress, Rate
from conclave.runs.random_states import random_initial_state
from conclave.runs.refutation import refuted
from conclave.runs.replay import ReplayError, replay
from conclave.runs.request import Option, Request
from conclave.runs.trace import Trace
from conclave.runs.verdict import Judge, Outcome, Run, Verdict
from conclave.search.random_walk import Walker

if TYPE_CHECKING:
    from conclave.language.model import State
    from conclave.native.compiled import Native
    from conclave.search.random_walk import Labels

ENOUGH = 10_000
RUNS = Option[int | None](
    "runs", None, f"how many random runs ({ENOUGH}; with --seconds, as many as there is time for)", "K", int, 0
)
STEPS = Option("steps", 200, "maximum length of a random run (default: 200)", "K", int, 0)
SEED = Option("seed", 0, "seed of the random runs (default: 0)", "K", int)

_PAUSE = 0.1
_BYTES = 16
_EFFORT = 1_000_000
_THOROUGH = 100
"""Shrinking a run may take about ``_SHRINK_STEPS + _SHRINK_FACTOR * length`` steps."""


class Simulation:
    """Performs random runs of a model and collects the violations."""

    def __init__(self, request: Request, native: Native) -> None:
        self.request, self.native, self.properties = request, native, request.chosen.states
        self.found: dict[Property, Verdict] = {}
        self.left_out = left_out_of(self.properties, native.system)
        self.runs = self.longest = 0
        steps, seed = request.option(STEPS), request.option(SEED)
        self._kind = f"random run{{}} of up to {plural(steps, 'step')}"
        scope = scope_in_words(request.model).replace("all interleavings", self._kind.format("s"), 1)
        self._judge = Judge(SimulateEngine.name, f"{scope}, seed {seed}", finds_shortest=False)
        self._random, self._walker = Random(seed), Walker(native, self.properties, steps, self._pause)
        self._words = lru_cache(lambda state: native.layout.pack(native.system.encode(state)))
        self._reported = time.perf_counter()
        self._rate = Rate(self._reported)

    def go(self, runs: int | None) -> None:
        """Perform ``runs`` runs (None: no limit), or fewer if all requested properties are decided."""
        requested = {prop for prop in self.properties if prop.name not in self.left_out}
        if self.request.chosen.errors or not requested:
            requested.add(NO_MODEL_ERROR)
        while self.runs != runs and requested - self.found.keys():
            self._run()

    def verdicts(self) -> Iterator[Verdict]:
        reason = f"no violation in {grouped(self.runs)} {self._kind.format('' if self.runs == 1 else 's')}"
        for prop in (NO_MODEL_ERROR, *self.properties):
            if prop.name not in self.left_out:
                yield self.found.get(prop, self._judge.says(prop, Outcome.UNKNOWN, reason))

    def notes(self) -> Iterator[str]:
        rules = self.request.model.rules
        taken = self._walker.taken[: len(rules)]  # the remaining labels cross the horizon
        seconds = f"{self.request.deadline.elapsed:.2f} s in all"
        yield f"{plural(self.runs, 'random run')}, {plural(sum(taken), 'step')}, {seconds}"
        if any(taken):
            counts = [f"{rule.name} {grouped(count)}" for rule, count in zip(rules, taken, strict=False) if count]
            yield f"steps by rule: {', '.join(counts)}"
        instantiated = {instance.rule for instance in self.native.system.instances}
        for number, rule in enumerate(rules):
            if not taken[number] and (number in instantiated or not belongs_to_environment(rule)):
                yield f"{rule.name} was never taken: nothing was checked about it"

    def _run(self) -> None:
        start, walker = random_initial_state(self.request.model, self._random), self._walker
        failed = walker.at_random(self._words(start), self._random.getrandbits(64))
        self.runs += 1
        self.longest = max(self.longest, walker.length)
        ends = dict(zip(self.properties, walker.seen.first.tolist(), strict=False))
        if failed:
            ends[NO_MODEL_ERROR] = walker.length
        for prop, end in ends.items():
            if end >= 0 and prop not in self.found:
                self._refute(prop, start, walker.path(end))

    def _refute(self, prop: Property, start: State, path: Labels) -> None:
        trace = self._trace(start, self._shortened(prop, start, path), prop is NO_MODEL_ERROR)
        if trace.fault is None:
            verdict = refuted(self._judge, prop, trace)
        else:
            verdict = self._judge.failed(prop, trace.fault, trace)
        self.found[prop] = verdict
        if self.request.tell is not None:
            self.request.tell(verdict)

    def _shortened(self, prop: Property, start: State, path: Labels) -> Labels:
        """Shrink a counterexample by deleting chunks of steps of decreasing size, as in delta debugging."""
        import numpy as np

        walker, words = Walker(self.native, self.properties, len(path)), self._words(start)
        budget, size = _EFFORT + _THOROUGH * len(path), len(path) // 2
        while size and budget > 0:
            old_length, first = len(path), 0
            while first < len(path) and budget > 0:
                budget -= len(path)
                try:
                    failed = walker.along(words, np.delete(path, slice(first, first + size)))
                except GaveUp:
                    return path
                if prop is NO_MODEL_ERROR:
                    end = walker.length if failed else -1
                else:
                    end = int(walker.seen.first[self.properties.index(prop)])
                if end >= 0:
                    path = walker.path(end)
                else:
                    first += size
            size = 1 if size == 1 and len(path) < old_length else size // 2
        return path

    def _trace(self, start: State, path: Labels, fails: bool) -> Trace:
        """Replay ``path`` in the interpreter. If ``fails`` is set, append a step that causes a model error."""
        model, system = self.native.system.model, self.native.system
        interpreter, state, steps = Interpreter(model), start, list[Step]()
        for label in path.tolist():
            steps.append(system.step(label, system.encode(state)))
            outcome = interpreter.perform(state, steps[-1])
            if outcome is None or outcome.state is None:
                raise ReplayError(f"step {len(steps)} of a random run, {steps[-1]}, is not possible")
            state = outcome.state
        if fails:
            failing = [outcome.step for outcome in interpreter.outcomes(state) if outcome.fault is not None]
            if not failing:
                raise ReplayError("a random run ends in a model error where the interpreter finds none")
            steps.append(failing[0])
        return replay(model, start, steps)

    def _pause(self) -> None:
        keep_going()
        now, request = time.perf_counter(), self.request
        if request.watcher is None or now - self._reported < _PAUSE:
            return
        self._reported, steps = now, sum(self._walker.taken)
        request.watcher(
            Progress(
                f"{request.title}, random run {grouped(self.runs + 1)}",
                states=steps + self.runs,
                transitions=steps,
                depth=self.longest,
                frontier=0,
                memory=0,
                limit=request.memory,
                rate=self._rate.at(now, steps),
                seconds=request.deadline.elapsed,
                violated=tuple(prop.name for prop in self.found if not prop.is_witness),
            )
        )


class SimulateEngine(Engine):
    """Finds real violations, and never reports that a property holds."""

    name = "simulate"
    does = "random runs, for models that are too large for the others: finds violations, proves nothing"
    options = (RUNS, STEPS, SEED)

    def answer(self, request: Request) -> Run:
        from conclave.compiler.compile import compile_model
        from conclave.native.compiled import compile_native

        model, chosen, steps = request.model, request.chosen, request.option(STEPS)
        if _BYTES * steps > request.memory:
            raise UsageError(f"runs of {grouped(steps)} steps take more memory than there is: choose fewer --steps")
        try:
            with until(request.deadline):
                system = compile_model(model, list(chosen.states))
                native = compile_native(system)
                simulation = Simulation(request, native)
        except GaveUp as problem:
            return not_compiled(request, self.name, problem)
        runs = request.option(RUNS)
        if runs is None and request.deadline.seconds is None:
            runs = ENOUGH
        interrupted = False
        try:
            with until(request.deadline):
                simulation.go(runs)
        except (GaveUp, KeyboardInterrupt):
            interrupted = request.deadline.left != 0
        return Run(
            system.model,
            request.name,
            shown_parameters(model),
            tuple(simulation.verdicts()),
            notes=tuple(simulation.notes()),
            interrupted=interrupted,
            left_out={**chosen.left_out, **simulation.left_out},
        )
