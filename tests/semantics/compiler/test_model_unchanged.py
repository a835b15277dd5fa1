"""Compiling leaves a model as it was."""

from __future__ import annotations

from copy import copy

import pytest

from conclave import Counter, Election, Map, Range, Var, check, invariant, rule, when
from conclave.language.data.counters import normal_form
from conclave.language.timeouts.timing import TIMING
from conclave.language.timeouts.waits import control_copy
from conclave.language.timers import has_instants
from conclave.loading.find_model import find_model, shipped_models
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter

QUICK = ("paxos", "raft", "raft-log", "lease", "bully")
CACHES = ("__loaded__", "_resolved", "__conclave_warnings__")


def attributes(model):
    """A timing compares by identity, so its attributes take its place."""
    values = {name: value for name, value in vars(model).items() if name not in CACHES}
    return {name: attributes(value) if name == TIMING else copy(value) for name, value in values.items()}


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if name in QUICK else pytest.mark.full) for name in shipped_models()]
)
def test_compiling_changes_no_attribute(name):
    cls = find_model(name)
    model = cls(**({"n": 2, "crashes": 1} if name in QUICK and issubclass(cls, Election) else {}))
    if has_instants(model):  # only this copy compiles
        model = control_copy(model)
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
        terms.append(normal_form(holder)[place])
    assert terms == [(1, 0), (0, 0)]


class Survivor(Election):
    """After a crash, the other node raises its term four times. That needs the crashed node's term ignored."""

    Term = Counter(spread=1)
    term = Map(Election.Node, Term)
    raised = Var(Range(5))

    @rule(i=Election.Node)
    def raise_term(self, i):
        when(self.raised < 4 and not all(self.alive[j] for j in self.Node))
        self.term[i] += 1
        self.raised += 1

    def is_leader(self, i):
        return i == 0

    def leader_of(self, i):
        return 0

    @invariant
    def few_terms(self):
        return self.raised < 4


@pytest.mark.parametrize("engine", ["explorer", "bmc", "bdd", "simulate", "pdr"])
def test_every_engine_replays_in_the_model_of_its_system(engine):
    model = Survivor(n=2, crashes=1)
    before = model.counting
    assert len(check(model, properties="few terms", engine=engine).violated["few terms"].trace) == 5
    assert model.counting == before
