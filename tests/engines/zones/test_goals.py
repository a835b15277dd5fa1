"""A search that ends at the goal agrees with the search of whole runs."""

from collections import Counter
from contextlib import suppress
from random import Random

import pytest

from conclave import atom, eventually, temporal
from conclave.base.errors import ModelMistake
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.until_goal import answer_of
from conclave.language.data.variant import copy_model
from conclave.questions.time_method import time_method
from conclave.regression.comparing.mutants import mutants_of
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.property_selection import existing_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.zones import generated_instants, generated_timers
from tests.engines.zones.against_ticks import generated_election
from tests.generation.examples import batches
from tests.witnesses.models import until_goal

pytestmark = pytest.mark.soundness


def compare(model, seed, name="termination") -> Counter:
    """With an odd seed, the search up to the goal uses symmetry and hulls, and drops obsolete messages."""
    question = until_goal(model, name).with_tactics(max_states=20_000)
    if not existing_properties(model, [name]) or not time_method(question).is_by_zones:
        return Counter()
    whole = run_engine(question.with_policy(ends_at_goal=False).with_tactics(history=SearchHistory()))
    with pytest.MonkeyPatch.context() as patch:
        if seed % 2:
            patch.setenv(LOW_THRESHOLDS, "1")
        found = answer_of(question, run_engine(question.with_policy(may_use_hulls=seed % 2 == 1)))

    expected = whole.verdict(name)
    if found is None or expected.outcome is Outcome.UNKNOWN:
        return Counter(open=expected.outcome is not Outcome.UNKNOWN)
    assert (found.outcome, bool(found.vacuous)) == (expected.outcome, bool(expected.vacuous)), seed
    if found.limits == expected.limits:  # a bound that only runs after the goal reach needs no assumption
        assert {one.kind for one in found.assumptions} == {one.kind for one in expected.assumptions}, seed
    return Counter(agreed=1)


def with_goal(model, seed):
    """Claim that one of the invariants, which compare times, is eventually false."""
    own = [prop for prop in Request(model).selection.states if prop.function.__name__ in vars(type(model))]
    predicate = Random(seed).choice(own).function

    class WithGoal(type(model)):
        @temporal
        def arrives(self):
            return eventually(~atom(predicate))

    return copy_model(model, cls=WithGoal)


@batches(1, middle=4, full=300)
def test_elections_and_their_mutants(seeds: range, tmp_path) -> None:
    counts = Counter()
    for seed in seeds:
        model, _ = generated_election(seed, tmp_path)
        counts += compare(model, seed)
        mutant = Random(seed).choice(mutants_of(type(model)))
        with suppress(ModelMistake):
            counts += compare(mutant.load()(**model.parameters), seed)
    assert counts["agreed"] > counts["open"]


@batches(1, middle=2, full=60)
def test_goals_that_read_timers_and_instants(seeds: range, tmp_path) -> None:
    counts = Counter()
    for seed in seeds:
        for generated in (generated_timers.generated, generated_instants.generated):
            counts += compare(with_goal(generated(seed, tmp_path), seed), seed, "arrives")
    assert counts["agreed"] > counts["open"]
