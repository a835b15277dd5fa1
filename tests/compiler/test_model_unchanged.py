"""Compiling leaves a model as it was."""

from __future__ import annotations

from copy import copy

import pytest

from conclave import Election
from conclave.checking.find_model import find_model, shipped
from conclave.compiler.compile import compile_model
from conclave.language.counters import lowest_form
from conclave.runs.interpreter import Interpreter

QUICK = ("paxos", "raft", "raft-log", "lease", "bully")
CACHES = ("__loaded__", "_resolved", "__conclave_warnings__")


def attributes(model):
    return {name: copy(value) for name, value in vars(model).items() if name not in CACHES}


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name in QUICK else pytest.mark.full) for name in shipped()]
)
def test_compiling_changes_no_attribute(name):
    cls = find_model(name)
    model = cls(**({"n": 2, "crashes": 1} if name in QUICK and issubclass(cls, Election) else {}))
    outcomes = Interpreter(model).outcomes(model.dump())
    model.load(next((outcome.state for outcome in outcomes if outcome.state), model.dump()))
    before = attributes(model)
    compile_model(model)
    assert attributes(model) == before


def test_only_the_model_of_the_system_ignores_the_terms_of_crashed_nodes():
    model = find_model("raft")(n=2, crashes=1)
    system, place = compile_model(model), list(model.variables).index("term")
    terms = []
    for holder in (model, system.model):
        holder.term[0] = 1
        holder.alive[1] = False
        terms.append(lowest_form(holder)[place])
    assert terms == [(1, 0), (0, 0)]
