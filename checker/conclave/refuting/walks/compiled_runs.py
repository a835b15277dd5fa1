"""Random runs beyond the bounds in machine code, for violations that are too rare for the interpreter's walks.

They only suggest runs. The interpreter repeats each one, and judges it like a walk of its own.
"""

from collections.abc import Collection, Iterator, Mapping
from functools import cache
from random import Random

from conclave.base import budgets
from conclave.base.errors import ModelMistake
from conclave.engines.search.random_walk import Walker
from conclave.engines.search.shrinking import replay_labels, shrink
from conclave.language.data.initial_values import InitialKind
from conclave.language.model import Model
from conclave.questions.ahead import Job, key_of
from conclave.questions.lifted.lifting import lift_by
from conclave.refuting.walks.stepper import OutOfWork
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.meter import WORK_PER_SECOND, Meter
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.native.compiled import FEW_LABELS, compile_native
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.widened_model import embed_state
from conclave.workers.log import logged

_ENGINE = "compiled random runs"
_ROOM = 8
"""How far numbers may grow. Wider types take longer to compile."""
_COMPILER_WORK = WORK_PER_SECOND // 2
"""A model that is harder to compile gets no such runs."""
_STEPS_PER_RUN = 120
"""Longer runs mostly end anyway, when a number has used up ``_ROOM``."""
_START_STEPS = 30
"""Starting a run takes as long as this many steps."""


def compiled_runs(model: Model, ranges: Mapping[str, int], names: Collection[str]) -> Job[dict[str, Trace]]:
    """Return the job that looks for a violation of each named state property. ``ranges``: see ``lift``."""

    def work() -> dict[str, Trace]:
        lifted = lift_by(model, ranges, room=_ROOM, extra_capacity=0)
        if lifted is None:
            return {}
        with logged(_ENGINE, model) as entry:
            found = dict(_violating_runs(model, lifted, names))
        entry.answer = "a violation" if found else "no violation"
        return found

    return Job(key_of(_ENGINE, model, frozenset(ranges.items()), frozenset(names)), model, work)


def _violating_runs(model: Model, lifted: Model, names: Collection[str]) -> Iterator[tuple[str, Trace]]:
    """Yield the named state properties that a run of ``lifted`` violates, each with that run."""
    properties = list(select_properties(lifted, list(names)).states)
    try:
        system = compile_model(lifted, properties, meter=Meter(_COMPILER_WORK, _give_up))
    except OutOfWork, ModelMistake:  # the wider types may be more than the compiler takes
        return
    if system.labels > FEW_LABELS:
        return

    native = compile_native(system, optimized=False)
    walker = Walker(native, properties, _STEPS_PER_RUN)
    embed = cache(lambda state: embed_state(model, lifted, state))
    pack = cache(lambda state: native.layout.pack(system.encode(state)))
    random = Random(0)
    only_start = embed(random_initial_state(model, random)) if _has_one_start(model) else None
    steps = 0
    undecided = set(properties)
    while undecided and steps < budgets.COMPILED_WALK_STEPS:
        start = only_start or embed(random_initial_state(model, random))
        walker.walk_randomly(pack(start), random.getrandbits(64))
        steps += _START_STEPS + walker.length
        for prop, end in zip(properties, walker.violations.first.tolist(), strict=False):
            if end >= 0 and prop in undecided:
                undecided.remove(prop)
                path = shrink(native, properties, prop, pack(start), walker.path(end))
                yield prop.name, replay_labels(system, start, path, fails=False)


def _has_one_start(model: Model) -> bool:
    """Drawing an initial state takes longer than a run."""
    return all(v.kind is InitialKind.LISTED and len(v.listed) == 1 for v in model.initial_values.values())


def _give_up() -> None:
    raise OutOfWork
