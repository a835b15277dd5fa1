"""The shipped models are meant to survive what they do survive."""

import pytest

from conclave import Election, check
from conclave.hints.faults.untried import untried_faults
from conclave.language.faults.survived import survived_faults
from conclave.loading.find_model import shipped_models
from conclave.semantics.results.election_properties import unclaimed_properties

DECLARING = {name: model for name, model in shipped_models().items() if survived_faults(model)}


@pytest.mark.parametrize("name", DECLARING)
def test_each_declared_fault_has_an_effect(name):
    model = DECLARING[name]
    untried = untried_faults(model())
    assert untried is None or not untried.is_faultless or untried.faults == survived_faults(model)


@pytest.mark.parametrize("name", DECLARING)
def test_the_declared_faults_break_no_invariant(name):
    model = DECLARING[name]
    claims_uniqueness = issubclass(model, Election) and "uniqueness" not in unclaimed_properties(model)
    invariants = ["uniqueness"] if claims_uniqueness else model.invariant_names
    assert check(model, properties=invariants, n=2, bounded=True, **survived_faults(model)).holds
