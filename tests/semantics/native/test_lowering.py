"""Steps that share one lowering do what the steps do that have it written out, as Z3 and the pages get them."""

import random
from dataclasses import replace

import numpy as np
import pytest

from conclave import ANY, Bool, Counter, Map, Model, Network, Optional, Range, Record, Var, receive, rule, when
from conclave.engines.search.memory.sleep_sets import LabelKinds
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native import step
from conclave.semantics.native.compiled import NativeSystem
from conclave.semantics.native.successors import successors
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Terms
from tests.random_cases import some

pytestmark = pytest.mark.soundness

MODELS = [
    ("lamport", {"n": 2, "crashes": 1, "spread": 3, "idle_ticks": 4}),
    ("paxos", {"n": 2, "crashes": 1, "wrong_suspicions": 2}),
    ("paxos", {"n": 2, "room": 7}),  # links of several words
    ("raft", {"n": 3, "crashes": 1}),
    ("two kinds", {}),
]


class TwoKinds(Model):
    """The lowest number of one kind is often on a link, and that of the other at times nowhere else."""

    Node = Range(2)
    Term, Ticket = Counter(3), Counter(2)
    term = Map(Node, Term)
    ticket = Var(Optional(Ticket), initial=0)
    Note = Record(term=Optional(Term), ticket=Optional(Ticket))
    notes = Network(Node, carries=Note, capacity=3)
    terms = Network(Node, carries=Term, capacity=2, order=ANY)

    @rule(i=Node)
    def advance(self, i):
        self.term[i] += 1

    @rule(i=Node, has_term=Bool)
    def send(self, i, has_term):
        when(self.notes.count(i, 1 - i) < 3 and self.terms.count(i, i) < 2)
        self.notes.send(i, 1 - i, self.Note(term=self.term[i] if has_term else None, ticket=self.ticket))
        self.terms.send(i, i, self.term[i])
        self.ticket = None

    @receive(notes)
    def on_note(self, i, sender, note):
        if note.ticket is not None:
            self.ticket = note.ticket + 1

    @receive(terms)
    def on_term(self, i, sender, term):
        self.term[1 - i] = max(self.term[1 - i], term)


@pytest.mark.costly
@pytest.mark.parametrize(("name", "parameters"), some(MODELS, 2))
def test_on_random_runs(name, parameters, monkeypatch):
    monkeypatch.setattr(step, "MAX_EAGER_DISJUNCTION", 0)  # and every disjunction is evaluated lazily
    system = compile_model(TwoKinds() if name == "two kinds" else find_model(name)(**parameters))
    shared = NativeSystem(system, optimized=False)
    raises = [one.advances or Terms().int(0) for one in system.instances]
    monkeypatch.undo()
    written_out = replace(system, instances=tuple(replace(one, raw_updates=None) for one in system.instances))
    plain, kinds = (
        NativeSystem(written_out, optimized=False),
        LabelKinds(np.array(system.rule_start, np.uint32)).by_label,
    )
    assert "@normalize" in shared.assembly and "@normalize" not in plain.assembly
    rng, raised = random.Random(name), 0
    for _ in range(10):
        state = shared.initial[0]
        for _ in range(25):
            found, labels = successors(shared.step, state, shared.fanout, kinds.ctypes.data)
            expected, its_labels = successors(plain.step, state, plain.fanout, kinds.ctypes.data)
            assert np.array_equal(found, expected) and np.array_equal(labels, its_labels)
            values = evaluate([*(one.guard for one in system.instances), *raises], shared.layout.unpack(state))
            wanted = [value for able, value in zip(values, values[len(raises) :], strict=False) if able]
            for native in (shared, plain):
                assert successors(native.advances, state, shared.fanout, kinds.ctypes.data)[1].tolist() == wanted
            raised += any(wanted)
            if not len(found):
                break
            state = rng.choice(list(found)).copy()
    assert raised
