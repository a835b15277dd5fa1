"""What a clone of a ``Context`` shares, and what ``discarding`` undoes."""

from copy import copy

import pytest

from conclave import Model, Var
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.context import READ, Cells, Context

pytestmark = pytest.mark.soundness

X, P, Q = range(3)


class Three(Model):
    x = Var(bool)
    p = Var(bool)
    q = Var(bool)


@pytest.fixture
def context() -> Context:
    system = compile_model(Three(), [])
    return Context(Cells(list(system.cells), {}, {}, system.terms), writable=True)


def containers_of(context: Context) -> dict:
    """Find each list, dictionary and set of a context and of its groups, so that a new attribute is tested, too."""
    groups = {name: value for name, value in vars(context).items() if type(value).__module__ == Context.__module__}
    groups["context"] = context
    del groups["cells"]
    return {
        f"{owner}.{name}": value
        for owner, group in groups.items()
        for name, value in vars(group).items()
        if isinstance(value, list | dict | set) and name != "heap"  # the heap is never mutated
    }


def test_a_branch_merges_its_writes(context):
    terms = context.terms
    x, p, q = map(context.current, (X, P, Q))
    context.guard(p)
    context.branch(q, lambda: context.put(X, terms.true), lambda: None)
    context.finish()
    assert context.result.enabled is p
    assert context.updates() == {X: terms.ite(q, terms.true, x)}


def test_a_clone_shares_no_container(context):
    original = containers_of(context)
    cloned = containers_of(context.clone())
    assert {"context.changes", "result.log", "usage.assumed"} <= original.keys()
    assert [name for name in original if cloned[name] is original[name]] == []


def test_discarding_undoes_all_but_the_usage(context):
    before = {name: copy(value) for name, value in containers_of(context).items()}
    with context.discarding():
        context.guard(context.current(P))
        for container in containers_of(context).values():
            if isinstance(container, list):
                container.append("added")
            else:
                container.update({"added": None})

    changed = {name for name, value in containers_of(context).items() if value != before[name]}
    assert changed == {"usage.assumed", "usage.reads", "usage.accesses"}
    assert context.result.enabled is context.terms.true


def test_discarded_code_adds_to_an_enclosing_footprint(context):
    with context.recorder.recording() as footprint, context.discarding():
        context.recorder.record(X, READ)
    assert footprint == {X: {READ}}
