"""Takes timed runs that end in a loop (``kernels_lassos.py``), and shrinks those that violate a formula."""

from collections.abc import Callable, Sequence
from random import Random
from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.kernels_lassos import MAX_WAITS, NO_LOOP, NOVELTY_BUCKETS, LassoRun
from conclave.engines.zones.kernels_runs import FAULT, STALL
from conclave.engines.zones.run_formulas import RunFormulas
from conclave.engines.zones.runs import REPAIR_PLAN, Find, Start, TimedWalker
from conclave.engines.zones.schedule import Schedule
from conclave.engines.zones.space import LeadIn
from conclave.language.formulas.formula import Formula
from conclave.language.rules import Fairness
from conclave.semantics.native.compiled import NativeSystem

_OMISSIONS = {Fairness.NONE: 5, Fairness.WEAK: 1, Fairness.STRONG: 0}
"""Of eight policies. A loop without a weakly fair step is fair only if it disables that step, which is rare."""
_MAX_STRIKES = 6
"""Of stalls, and of other faults, in one run. It matters if the model allows any number."""


class TimedLasso(NamedTuple):
    """A run with a loop.

    run: its ``violated`` has the bits of formulas.
    calm_start: the first event that the ``policy`` has chosen.
    """

    run: Find
    calm_start: int
    loop_start: int
    policy: int


class LassoWalker(TimedWalker):
    """Also takes lassos, and evaluates resolved LTL formulas on them."""

    def __init__(
        self,
        automaton: Automaton,
        memory: int,
        max_steps: int,
        random: Random,
        on_pause: Callable[[], None],
        formulas: Sequence[Formula],
        native: NativeSystem | None = None,
        lead_in: LeadIn | None = None,
    ) -> None:
        super().__init__(automaton, memory, max_steps, random, on_pause, native, lead_in)
        self._formulas = RunFormulas(self.space, formulas)
        roles = self._arrays["role"]
        self._most_stalls = int(STALL in roles)
        self._most_faults = int(FAULT in roles)
        """The most that a run has had so far, which stands in for the model's budgets."""

        fault_plans = np.unique(self._arrays["plan"][roles == FAULT])
        self._taken_at = np.zeros_like(roles)
        self._tables = {
            "variables": np.array(self._variable_bits(), np.uint64),
            "is_tie": self.space.labels_of(lambda move: bool(move.rule.expiry and move.rule.expiry.is_tie)),
            "omissions": np.array([_OMISSIONS[move.rule.fairness] for move in automaton.moves]),
            "fault_plans": fault_plans,
            "seen": np.zeros(NOVELTY_BUCKETS, np.uint64),
            "taken_at": self._taken_at,
            "waits": np.zeros(MAX_WAITS, np.int64),
            "keys": np.zeros(MAX_WAITS, np.uint64),
        }
        self._lasso = LassoRun.new(
            run=self._run,
            latency=automaton.timing.latency,
            fault_rules=fault_plans.size,
            repair_plan=REPAIR_PLAN,
            **self._tables,
        )

    def walk_to_loop(self, wanted: int) -> TimedLasso | Find | None:
        """Like ``walk``, but return a lasso if the run finds nothing else and closes a loop."""
        stalls = self._draw_strikes(self._most_stalls, chance=7 / 8)  # searches are weakest at stalls
        faults = self._draw_strikes(self._most_faults, chance=2 / 3)
        found = self._walk_to_loop(wanted, self._max_steps, stalls, faults)
        self._most_stalls = max(self._most_stalls, self.stalls)
        self._most_faults = max(self._most_faults, self.faults - self.stalls)
        return found

    def shrink_lasso(self, lasso: TimedLasso, formula: int, events: int) -> list[TimedLasso]:
        """Return ever simpler lassos that violate the formula with this bit, from the given one on."""
        lassos = [lasso]
        end = self.work + events
        while self.work < end:
            best = lassos[-1]
            is_fresh = not best.calm_start or self._random.randrange(3) == 0
            other = self._fresh_rival(best) if is_fresh else self._mutant(best)
            if isinstance(other, TimedLasso) and other.run.violated & formula and other.run.cost < best.run.cost:
                lassos.append(other)
        return lassos

    def lasso_schedule(self, lasso: TimedLasso) -> Schedule:
        """Return the edges of a lasso, which are valid until the next run."""
        whole = self.schedule(lasso.run._replace(violated=0))
        loop_start = len(self.space.edges_to_start) + lasso.loop_start
        return whole._replace(prefix=whole.prefix[:loop_start], loop=whole.prefix[loop_start:])

    def _draw_strikes(self, most: int, chance: float) -> int:
        """Return how many faults of a kind a run gets. Now and then it tries one more than any before."""
        if not most or self._random.random() > chance:
            return 0
        return min(self._random.randint(1, most) + (self._random.randrange(16) == 0), _MAX_STRIKES)

    def _fresh_rival(self, lasso: TimedLasso) -> TimedLasso | Find | None:
        """Take a new run with the faults of a lasso and fewer steps, or with one fault less."""
        roles = self._arrays["role"][lasso.run.script[:, 1]].tolist()
        strikes = [role for role in roles if role in (STALL, FAULT)]
        max_steps = lasso.run.steps
        if strikes and self._random.randrange(2):
            strikes.remove(self._random.choice(strikes))
            max_steps = self._max_steps
        return self._walk_to_loop(0, max_steps, strikes.count(STALL), strikes.count(FAULT))

    def _mutant(self, lasso: TimedLasso) -> TimedLasso | Find | None:
        """Take a lasso again, with a simpler disturbance and perhaps another policy."""
        script = self._simplified(lasso.run.script[: lasso.calm_start])
        self._prepare()
        self._run.set(wanted=0, max_steps=min(2 * lasso.run.steps, self._max_steps))
        self.space.kernels.follow_script(self._run, *self._beginning(lasso.run.start), script, len(script))
        return self._calm(lasso.run.start, self._random.choice([lasso.policy, self._random.getrandbits(64)]))

    def _simplified(self, script: Int64Array) -> Int64Array:
        """Return a script without its end, without a fault, without some delays, or without some rounds of a move."""
        random = self._random
        first = random.randrange(len(script))
        labels = script[:, 1]
        faults = np.flatnonzero(np.isin(self._arrays["role"][labels], (STALL, FAULT))).tolist()
        match random.randrange(6):
            case 0:
                return script[:first]
            case 1 if faults:
                return np.delete(script, random.choice(faults), axis=0)
            case 2:
                hurried = script.copy()
                hurried[first : random.randint(first + 1, len(script)), 0] = 0
                return hurried
        rounds = np.flatnonzero(labels[first:] == labels[first]).tolist()
        return np.delete(script, slice(first, first + max(random.choice(rounds), 1)), axis=0)

    def _walk_to_loop(self, wanted: int, max_steps: int, stalls: int, faults: int) -> TimedLasso | Find | None:
        start = self._plan_run(wanted, max_steps, stalls + faults)
        self.space.kernels.disturb_run(self._lasso, *self._beginning(start), stalls, faults)
        return self._calm(start, self._random.getrandbits(64))

    def _calm(self, start: Start, policy: int) -> TimedLasso | Find | None:
        """Finish the run under way by a policy."""
        calm_start = self._run.length
        self._taken_at.fill(-1)
        self._lasso.set(policy=policy)
        loop_start = self.space.kernels.calm_run(self._lasso)
        find = self._finish(start)
        if loop_start == NO_LOOP:
            return find
        edges, delays = (self._arrays[name][: self._run.length] for name in ("edges", "delays"))
        violated = self._formulas.violated(edges, delays, loop_start)
        return TimedLasso(self._last_run(violated, start), calm_start, loop_start, policy)

    def _variable_bits(self) -> list[int]:
        system = self.space.system
        own = set(system.model.declared_variables) - set(system.model.networks)
        return self.space.native.layout.masks(k for k in system.variable_cells if system.cells[k].variable in own)
