"""Iterators are consumed as lazily as CPython consumes them, by the compiled step and by the interpreter."""

from __future__ import annotations

from collections import Counter

import pytest

from conclave.base.errors import ModelMistake
from tests.generation.examples import choices, map_examples
from tests.generation.iterators import CONSUMERS, END, START, programs
from tests.generation.source import Source
from tests.random_cases import cases
from tests.semantics.frontend.beside_python import compare

pytestmark = pytest.mark.soundness


def compare_program(body: Source, seed: int) -> Counter[str]:
    try:
        comparison = compare(body.source, states=8, seed=seed)
    except ModelMistake as mistake:
        assert "zip(" in mistake.problem, mistake
        return Counter()
    return Counter(accepted=int(not comparison.warnings), steps=comparison.steps)


@pytest.mark.middle
def test_random_consumers_of_random_iterators_do_what_they_do_in_python() -> None:
    seeds = range(cases(8) * len(CONSUMERS))
    results = []
    for k, consumer in enumerate(CONSUMERS):
        results += map_examples(compare_program, programs(*consumer), choices(), seeds=seeds[k :: len(CONSUMERS)])

    total = sum(results, Counter[str]())
    assert total["accepted"] > 0.9 * len(seeds) and total["steps"] > 4 * len(seeds), total


@pytest.mark.parametrize(
    "body",
    [
        "us.update(v for v in set(self.log) if v not in us)",
        "us.update((v + 1) % 4 for w in (self.x, 2) for v in {w, self.a[1]})",
        "self.s.difference_update(v for v in set(self.log) if v in self.s)",
        "self.t.update(v for v in set(self.log))",
        "xs.extend(v for v in set(self.log) if v not in xs)\nxs.sort()",
        "d.update((v, d.get(v, 0) + 1) for v in set(self.log))\nd = dict(sorted(d.items()))",
        "d.update((v, 0) for v in set(self.log) if v not in d)\nd = dict(sorted(d.items()))",
        "d.update((key, value + 1) for key, value in d.items())",
        "self.a.update((j, (value + 1) % 4) for j, value in self.a.items())",
        "self.a.update((j, self.a[(j + 2) % 3]) for j in self.Node)",
        "self.peer[1].votes.update(j for j in self.Node if 0 not in self.peer[j].votes)",
        "k = int(1 in (ys[v] for v in set(self.log) if v < 3))",
        "for v in set(self.log):\n    us.update(w for w in self.Node if w < v)",
        "for key, value in zip(list(d), d.values()):\n    d[2] = value + key",
        "for j, (p, q) in enumerate(pairwise(ys)):\n    ys[2] = p + q + j",
        "k = int(any(p == q for p, q in zip(ys, self.log, strict=True)))",
        "maps = []\nfor f in (noted, abs):\n    maps.append(map(f, ys))\nk = sum(maps[0])",
        "g = (v for v in us)\nus.add(self.x)\nk = sum(g)",
        "g = iter(d)\nd[self.x] = 1\nk = sum(g)",
    ],
)
def test_an_iterator_beside_a_change_is_accepted_if_the_result_is_determined(body: str) -> None:
    comparison = compare(f"{START}\n{body}\n{END}", states=30)
    assert comparison.steps and not comparison.warnings


@pytest.mark.parametrize(
    ("body", "words"),
    [
        ("us.update(v for v in set(self.log) if len(us) < 3)", "reads the collection that it fills"),
        ("us.update(v for v in set(self.log) if v + 1 not in us)", "reads the collection that it fills"),
        ("self.log.extend(v for v in set(ys))", "no fixed order"),
        ("xs.extend(v for v in set(self.log))\nk = xs[1]", "order of a set"),
        ("d.update((0, v) for v in set(self.log))", "order of a set"),
        ("xs.extend(v + 1 for v in xs if v < 2)", "grows or shrinks"),
        ("k = len(us.union(us.add(v) for v in ys))", "changes the set"),
        ("xs.extend(q for p, q in zip(iter(ys), (v for v in ys if v not in xs)))", "changes meanwhile"),
        ("for p, q in zip(iter(ys), (v + k for v in ys)):\n    k += q", "changes meanwhile"),
        ("g = reversed(xs)\nxs.append(1)\nk = sum(g)", "grows or shrinks"),
    ],
)
def test_other_cases_are_refused(body: str, words: str) -> None:
    with pytest.raises(ModelMistake, match=words):
        compare(f"{START}\n{body}\n{END}", states=1)
