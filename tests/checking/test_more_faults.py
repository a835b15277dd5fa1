"""More faults never give fewer states, unless a bound that the verdict names cuts them off.

Numbers of states cannot show this, since ``unlimited`` needs no variable for the faults that are left. So the model
with more faults must repeat each step of the one with fewer.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from itertools import pairwise
from random import Random

import pytest

from conclave import UNLIMITED
from conclave.base.errors import UsageError
from conclave.checking.run_engine import run_engine
from conclave.language.data.sizes import with_large_sizes
from conclave.language.model import Model, RuleAction
from conclave.language.parameter_text import instantiate
from conclave.loading.find_model import find_model, shipped_models
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import ROOM_FOR_DUPLICATES
from tests.generation.borders import BORDERS, border_case
from tests.random_cases import cases, large, some
from tests.random_models import RandomModel

AMOUNTS = (1, 4, UNLIMITED)
RUN_LENGTH = 30


@cache
def names_full_links(model: Model) -> bool:
    run = run_engine(Request(model, properties=["no model error"], threads=1, max_states=100, is_bounded=True))
    return all(ROOM_FOR_DUPLICATES in v.limits and ROOM_FOR_DUPLICATES.text in v.scope for v in run.verdicts)


def lost_run(fewer: Model, more: Model, rng: Random) -> list[str]:
    """Take a random run of ``fewer``. Return it if ``more`` lacks its last step, and no bound is the reason."""
    leader, follower = Interpreter(fewer), Interpreter(more)
    state, twin = next(fewer.initial_states()), next(more.initial_states())
    # Links fill up only in runs that neglect some steps.
    weights: dict[str, float] = {}
    run: list[str] = []
    for _ in range(RUN_LENGTH):
        outcomes = {str(outcome.step): outcome for outcome in leader.outcomes(state) if outcome.fault is None}
        if not outcomes:
            break
        (name,) = rng.choices([*outcomes], [weights.setdefault(one, 1000 ** rng.random()) for one in outcomes])
        run.append(name)

        rules = [rule for rule in more.rules if rule.name == outcomes[name].step.rule]
        step = next((step for step in follower.steps(twin, rules) if str(step) == name), None)
        repeated = None if step is None else follower.perform(twin, step)
        if repeated is None:
            is_duplicate = step is not None and rules[0].action is RuleAction.DUPLICATE
            is_named = step in follower.cut_off_steps(twin) or (is_duplicate and names_full_links(more))
            return [] if is_named else run
        if repeated.fault is not None:  # a model error has a verdict of its own
            break
        state, twin = outcomes[name].state, repeated.state
    return []


def with_more_and_more(cls: type[Model]) -> Iterator[tuple[str, list[Model]]]:
    """For each fault, the smallest instances with those of the ``AMOUNTS`` that the model accepts."""
    for fault, parameter in cls.declared_parameters.items():
        if not parameter.unlimited:
            continue
        names = ["crashes", "restarts"] if fault == "restarts" else [fault]
        # An amount of time decides the length of a tick, and steps compare only if that is the same.
        is_time = fault in ("drift", "longest_outage")
        same_ticks = {"resolution": 1} if is_time and "resolution" in cls.declared_parameters else {}
        for size in ({"n": 2}, {}):
            models = []
            for amount in AMOUNTS:
                with suppress(UsageError):
                    models.append(with_large_sizes(instantiate(cls, size | same_ticks | dict.fromkeys(names, amount))))
            if models:
                yield fault, models
                break


def assert_no_run_is_lost(cls: type[Model]) -> None:
    pairs = [(fault, *pair) for fault, models in with_more_and_more(cls) for pair in pairwise(models)]
    assert pairs, "the model accepts no two amounts of a fault"
    lost = {}
    for fault, fewer, more in pairs:
        for seed in range(cases(24)):
            if run := lost_run(fewer, more, Random(seed)):
                lost[fault, fewer.parameters[fault]] = " ".join(run)
    assert not lost, "\n".join(map(str, lost.items()))


def has_faults(cls: type[Model]) -> bool:
    return any(parameter.unlimited for parameter in cls.declared_parameters.values())


WITH_LIMITED_LINKS = ("bully", "lamport", "ring")
SHIPPED = [name for name, cls in shipped_models().items() if has_faults(cls)]


@pytest.mark.middle
@pytest.mark.parametrize("name", [name if name in WITH_LIMITED_LINKS else large(name) for name in SHIPPED])
def test_shipped_models(name: str) -> None:
    assert_no_run_is_lost(find_model(name))


@pytest.mark.parametrize("kind", some([*BORDERS], 2))
def test_models_at_the_borders(kind: str) -> None:
    assert_no_run_is_lost(RandomModel(border_case(kind, 1).source, ()).model_class)
