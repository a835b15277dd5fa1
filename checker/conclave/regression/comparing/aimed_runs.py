"""Finds runs of the old version that are worth taking in lockstep, far faster than the interpreter could."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import cycle, islice
from random import Random

import numpy as np

from conclave.engines.search.random_walk import Walker
from conclave.engines.search.shrinking import replay_labels, shrink
from conclave.language.model import State
from conclave.language.properties import Property, Scope
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import Predicate, TransitionSystem

_AGREEMENT = Property("the versions agree", Scope.ALWAYS, bool)
"""It has only a compiled form."""
_MAX_RUNS = 50_000
_MAX_STEPS = 300


def random_disagreements(system: TransitionSystem, conditions: Sequence[Expr], effort: int) -> Iterator[Trace]:
    """Yield random runs of the machine code that meet a condition. ``effort`` scales their number and length."""
    terms = system.terms
    agrees = Predicate(_AGREEMENT.name, terms.not_(terms.or_(*conditions)), (), terms.false)
    system = replace(system, predicates=(agrees,))
    native = compile_native(system)
    walker = Walker(native, [_AGREEMENT], effort * _MAX_STEPS)
    random = Random(effort - 1)
    for _ in range(effort * _MAX_RUNS):
        initial = random_initial_state(system.model, random)
        start = native.layout.pack(system.encode(initial))
        walker.walk_randomly(start, random.getrandbits(64))
        end = int(walker.violations.first[0])
        if end >= 0:
            path = shrink(native, [_AGREEMENT], _AGREEMENT, start=start, path=walker.path(end))
            yield replay_labels(system, initial, path, False)
            walker.violations.clear()


def parting_runs(old: NativeSystem, new: NativeSystem, initial: Sequence[tuple[State, State]]) -> Iterator[Trace]:
    """Yield runs in which the same random numbers let the new version take other rules. Its rules have the same order.

    This finds a difference that stays hidden in variables for many steps, and it needs no miter.
    """
    natives = old, new
    walkers = [Walker(native, [], _MAX_STEPS) for native in natives]
    starts = [[n.layout.pack(n.system.encode(s)) for n, s in zip(natives, pair, strict=True)] for pair in initial]
    random = Random(0)
    for k in islice(cycle(range(len(initial))), _MAX_RUNS):
        seed = random.getrandbits(64)
        rules = np.zeros((2, _MAX_STEPS), np.int64)
        for row, native, walker, start in zip(rules, natives, walkers, starts[k], strict=True):
            walker.walk_randomly(start, seed)
            row[: walker.length] = np.searchsorted(native.system.rule_start, walker.path(walker.length), side="right")
        for position in np.flatnonzero(rules[0] != rules[1])[:1]:
            yield replay_labels(old.system, initial[k][0], walkers[0].path(position), False)
