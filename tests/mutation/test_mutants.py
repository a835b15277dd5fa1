"""The script breaks one condition at a time, and its table names only code and tests that exist."""

import sys

import pytest

from tests.mutation import probe
from tests.mutation.areas import AREAS, TESTS
from tests.mutation.checkout import PACKAGE, ROOT
from tests.mutation.mutants import broken, drawn, mutants_in, with_probes

SOURCE = "def is_due(age, runs):\n    return runs and age >= 3"
MUTANTS = [*mutants_in(SOURCE, "phases", "due.py")]


@pytest.mark.quick
def test_the_table_has_followed_all_moves() -> None:
    patterns = (pattern.partition("::")[0] for area in AREAS.values() for pattern in area.sources)
    assert [pattern for pattern in patterns if not any((ROOT / PACKAGE).glob(pattern))] == []
    assert [path for path in TESTS if not (ROOT / path).exists()] == []


def test_each_mutant_breaks_one_condition() -> None:
    results = {broken(SOURCE, mutant).partition("return ")[2] for mutant in MUTANTS}
    assert results == {"True and age >= 3", "runs and True", "runs and age > 3"}


def test_a_draw_has_each_condition_once_and_ignores_other_lines() -> None:
    moved = mutants_in(f"LIMIT = 3\n{SOURCE}", "phases", "due.py")
    assert sorted(mutant.old for mutant in drawn(MUTANTS, 1)) == ["age >= 3", "runs"]
    assert [mutant.name for mutant in drawn(moved, 1)] == [mutant.name for mutant in drawn(MUTANTS, 1)]


def test_a_probe_leaves_out_a_mutant_that_has_the_same_value(monkeypatch) -> None:
    affected = set()
    monkeypatch.setitem(sys.modules, "mutation_probe", probe)
    monkeypatch.setattr(probe, "_record", lambda kind, test, name: affected.add(name))
    namespace = {}
    exec(with_probes(SOURCE, MUTANTS), namespace)
    assert namespace["is_due"](2, True) is False
    assert affected == {mutant.name for mutant in MUTANTS if mutant.old != "runs"}
