"""Random runs, for models whose states are too many for every other engine: they find mistakes, and prove nothing.

The walk is native code (``search/random_walk.py``). A run that violates a property is cut at the first state
that does, made shorter, and replayed by the reference interpreter before anybody hears of it.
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
"""Seconds between two reports of progress."""
_BYTES = 16
"""Of memory for each step of a run, about."""
_EFFORT = 1_000_000
_THOROUGH = 100
"""A run is made shorter with about so many steps, and with so many times its own."""


class Simulation:
    """Random runs of a model, and what they tell of its properties."""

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
        """Make so many runs, or any number, unless all that was asked is decided before."""
        asked = {one for one in self.properties if one.name not in self.left_out}
        if self.request.chosen.errors or not asked:
            asked.add(NO_MODEL_ERROR)
        while self.runs != runs and asked - self.found.keys():
            self._run()

    def verdicts(self) -> Iterator[Verdict]:
        """What is known of each property: a violation, or nothing."""
        nothing = f"no violation in {grouped(self.runs)} {self._kind.format('' if self.runs == 1 else 's')}"
        for one in (NO_MODEL_ERROR, *self.properties):
            if one.name not in self.left_out:
                yield self.found.get(one, self._judge.says(one, Outcome.UNKNOWN, nothing))

    def notes(self) -> Iterator[str]:
        """How much was done, and how often each rule was taken."""
        rules = self.request.model.rules
        taken = self._walker.taken[: len(rules)]  # the others lead beyond the horizon
        seconds = f"{self.request.deadline.elapsed:.2f} s in all"
        yield f"{plural(self.runs, 'random run')}, {plural(sum(taken), 'step')}, {seconds}"
        if any(taken):
            counts = [f"{rule.name} {grouped(count)}" for rule, count in zip(rules, taken, strict=False) if count]
            yield f"steps by rule: {', '.join(counts)}"
        possible = {instance.rule for instance in self.native.system.instances}
        for number, rule in enumerate(rules):
            if not taken[number] and (number in possible or not belongs_to_environment(rule)):
                yield f"{rule.name} was never taken: nothing was checked about it"

    def _run(self) -> None:
        start, walker = random_initial_state(self.request.model, self._random), self._walker
        failed = walker.at_random(self._words(start), self._random.getrandbits(64))
        self.runs += 1
        self.longest = max(self.longest, walker.length)
        ends = dict(zip(self.properties, walker.seen.first.tolist(), strict=False))
        if failed:
            ends[NO_MODEL_ERROR] = walker.length
        for one, end in ends.items():
            if end >= 0 and one not in self.found:
                self._refute(one, start, walker.path(end))

    def _refute(self, one: Property, start: State, path: Labels) -> None:
        """Keep and tell what a run says of a property, once the interpreter has seen it, too."""
        trace = self._trace(start, self._shortened(one, start, path), one is NO_MODEL_ERROR)
        if trace.fault is None:
            verdict = refuted(self._judge, one, trace)
        else:
            verdict = self._judge.failed(one, trace.fault, trace)
        self.found[one] = verdict
        if self.request.tell is not None:
            self.request.tell(verdict)

    def _shortened(self, one: Property, start: State, path: Labels) -> Labels:
        """The path without steps that it does not take to refute a property: first large parts, at last single ones."""
        import numpy as np

        walker, words = Walker(self.native, self.properties, len(path)), self._words(start)
        effort, size = _EFFORT + _THOROUGH * len(path), len(path) // 2
        while size and effort > 0:
            before, first = len(path), 0
            while first < len(path) and effort > 0:
                effort -= len(path)
                try:
                    failed = walker.along(words, np.delete(path, slice(first, first + size)))
                except GaveUp:
                    return path
                if one is NO_MODEL_ERROR:
                    end = walker.length if failed else -1
                else:
                    end = int(walker.seen.first[self.properties.index(one)])
                if end >= 0:
                    path = walker.path(end)
                else:
                    first += size
            size = 1 if size == 1 and len(path) < before else size // 2
        return path

    def _trace(self, start: State, path: Labels, fails: bool) -> Trace:
        """The run as the interpreter makes it, with a step at its end that goes wrong if there is to be one."""
        model, system = self.native.system.model, self.native.system
        interpreter, state, steps = Interpreter(model), start, list[Step]()
        for label in path.tolist():
            steps.append(system.step(label, system.encode(state)))
            outcome = interpreter.perform(state, steps[-1])
            if outcome is None or outcome.state is None:
                raise ReplayError(f"step {len(steps)} of a random run, {steps[-1]}, is not possible")
            state = outcome.state
        if fails:
            wrong = [outcome.step for outcome in interpreter.outcomes(state) if outcome.fault is not None]
            if not wrong:
                raise ReplayError("a random run ends in a model error where the interpreter finds none")
            steps.append(wrong[0])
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
                violated=tuple(one.name for one in self.found if not one.is_witness),
            )
        )


class SimulateEngine(Engine):
    """Violations are real ones; that there are none is never said."""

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
