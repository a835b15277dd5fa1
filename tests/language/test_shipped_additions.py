"""A subclass of a shipped model may use a name that the model has gained, although its text has no guards."""

from __future__ import annotations

import importlib
import re
from pathlib import Path
from random import Random

import pytest

import conclave.models
from conclave import check
from conclave.language.compatibility.shipped_additions import GAINED, GUARDED_TREE
from conclave.language.data.sizes import with_large_sizes
from conclave.models.client_go import ClientGo
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.language.own_names import NEUTRAL, ROLES, compiled_size, define, derive
from tests.random_cases import some

CASES = [
    ("bully", "Bully", "cut_links", {"n": 2, "crashes": 1}),
    ("ring", "Ring", "cut_links", {"n": 2}),
    ("ring", "Ring", "identities", {"n": 2}),
    ("chang_roberts", "ChangRoberts", "initiates", {"n": 3, "initiators": (1,)}),
    ("chang_roberts_tolerant", "ChangRobertsTolerant", "initiates", {"n": 3, "initiators": (1,), "crashes": 1}),
    ("echo", "Echo", "initiates", {"n": 3, "initiators": (1,)}),
    ("franklin", "Franklin", "initiates", {"n": 3, "initiators": (1,)}),
    ("hirschberg_sinclair", "HirschbergSinclair", "initiates", {"n": 3, "initiators": (1,)}),
    ("peterson", "Peterson", "initiates", {"n": 3, "initiators": (1,)}),
    ("raft", "Raft", "was_wished", {"n": 2, "take_overs": 2, "has_leader": True}),
    ("raft_members", "RaftMembers", "removed_stand", {"n": 3, "members": 1, "learners": True, "entries": 1}),
    ("zookeeper", "Zookeeper", "joins_this_round", {"n": 2, "crashes": 1, "restarts": 1}),
    ("zookeeper", "Zookeeper", "names", {"n": 2, "crashes": 1, "restarts": 1}),
]
OF_IDENTITIES = [
    ("chang_roberts", "ChangRoberts", "initiates", {"n": 2}),
    ("chang_roberts", "ChangRoberts", "initiators", {"n": 2}),
]
"""That module has only parts of models, so a model that is made of them stands for it."""
OF_CLIENT_GO = ["has_acquired", "has_polled", "observed_holder", "poll_at_once", "stop_sooner", "response", "demotion"]
"""That model has instants, so only a search of zones can compare its subclasses."""
DELAYS = {("patroni_timed", "overrun"), ("patroni_timed", "takeover_delay"), ("read_lease", "takeover_delay")}
"""``tests/models/test_unbounded_delays.py`` has their cases."""


def random_runs(model, name=NEUTRAL):
    """For each state of some seeded runs, the steps that are enabled and the leaders."""
    model = with_large_sizes(model)  # the interpreter does not enlarge a link
    interpreter, random, seen = Interpreter(model), Random(0), []
    for _ in range(3):
        state = next(model.initial_states())
        for _ in range(25):
            outcomes = interpreter.outcomes(state)
            assert [outcome.fault for outcome in outcomes if outcome.fault] == []
            model.load(state)
            seen.append([str(outcome.step).replace(name, NEUTRAL, outcome.step.rule == name) for outcome in outcomes])
            seen.append([model.is_leader(i) for i in model.Node])
            state = random.choice(outcomes).state if outcomes else state
    return seen


def test_no_shipped_model_has_guards_in_its_text():
    files = list(Path(conclave.models.__file__).parent.rglob("*.py"))
    assert len(files) > 20
    assert [file.name for file in files if re.search(r"__has_|\badded\(", file.read_text())] == []


def test_every_gained_name_has_a_case():
    listed = {(module.rpartition(".")[2], name) for module, names in GAINED.items() for name in names}
    of_client_go = {("client_go", name) for name in OF_CLIENT_GO}
    of_identities = {("identities", name) for _, _, name, _ in OF_IDENTITIES}
    assert {(module, name) for module, _, name, _ in CASES} | of_identities | of_client_go | DELAYS == listed


@pytest.mark.parametrize("name", some(OF_CLIENT_GO, 1))
def test_a_subclass_of_client_go_keeps_its_own_name(name):
    for role in ("variable", "parameter"):
        run = check(derive(ClientGo, ROLES[role], name), properties=["uniqueness", "recovery"], n=2, crashes=1)
        assert {verdict.outcome.value for verdict in run.verdicts} == {"holds"}, role
        assert run.failover.time == 15000 + 2 * 4400 - 1, role


@pytest.mark.parametrize(("module", "class_name", "name", "parameters"), some(CASES + OF_IDENTITIES, 3))
def test_a_subclass_keeps_its_own_name(module, class_name, name, parameters):
    base = getattr(importlib.import_module(f"conclave.models.{module}"), class_name)
    for role in ("variable", "rule", "parameter"):
        neutral = derive(base, ROLES[role])(**parameters)
        expected = random_runs(neutral)
        own = derive(base, ROLES[role], name)(**parameters)
        assert random_runs(own, name) == expected, role
        assert own.networks.keys() == neutral.networks.keys()
        assert [own.variables[net].size for net in own.networks] == [
            neutral.variables[net].size for net in own.networks
        ]
    assert compiled_size(own)[0] == compiled_size(neutral)[0]


@pytest.mark.parametrize(("module", "class_name", "name", "parameters"), some(CASES, 3))
@pytest.mark.middle
def test_the_guards_change_nothing_in_the_shipped_model(module, class_name, name, parameters):
    shipped = importlib.import_module(f"conclave.models.{module}")
    base = getattr(shipped, class_name)
    derive(base, ROLES["scalar"], name)
    assert any(hasattr(value, GUARDED_TREE) for holder in (base, shipped) for value in vars(holder).values())
    unguarded = define(Path(shipped.__file__).read_text())
    copy = unguarded[class_name](**parameters)
    assert random_runs(base(**parameters)) == random_runs(copy)
    assert compile_model(base(**parameters)).constants == compile_model(copy).constants
