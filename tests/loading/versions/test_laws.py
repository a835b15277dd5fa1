"""Upgrades of generated models agree with checks that know nothing of versions."""

import re
from random import Random

import pytest

from conclave import Election, Map, check
from conclave.language.faults.upgrades import Release
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.breadth_first import search
from tests.loading.versions.pairs import pair
from tests.random_cases import middle
from tests.reductions.agreement import compare_verdicts
from tests.reductions.draft import Shape
from tests.reductions.features import draw

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

SEEDS = [0, *map(middle, range(1, 12))]


def draft(seed):
    rng = Random(seed)
    return draw(rng, Shape(n=2, is_timed=seed % 2 == 1, terms="ladder", invariants=4), "nothing_more")


def checked(folder, *texts, **parameters):
    for k, text in enumerate(texts):
        (folder / f"version{k}_of_{len(texts)}.py").write_text(text)
    name = " -> ".join(f"{folder}/version{k}_of_{len(texts)}.py" for k in range(len(texts)))
    return check(name, engine="explorer", bounded=True, options={"exhaustive": True}, **parameters)


def changed(text):
    """Return a version in which some steps and helpers do something else."""
    return text.replace("self.mode[i] = 0", "self.mode[i] = 1").replace("if j != i:", "if j > i:")


@pytest.mark.parametrize("seed", SEEDS)
def test_an_upgrade_to_itself_is_a_restart(tmp_path, seed):
    text = draft(seed)
    found = checked(tmp_path, text, text, upgrades=1)
    expected = checked(tmp_path, text, crashes=1, restarts=1)
    assert compare_verdicts(found.verdicts, expected.verdicts) > 4


@pytest.mark.parametrize("seed", SEEDS)
def test_without_upgrades_it_has_the_states_of_the_old_version(tmp_path, seed):
    text = draft(seed)
    found = checked(tmp_path, text, changed(text), upgrades=0)
    expected = checked(tmp_path, text)
    assert (found.figures.states, found.figures.transitions) == (expected.figures.states, expected.figures.transitions)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_renaming_changes_nothing(tmp_path, seed):
    text = draft(seed)
    renamed = re.sub(r"\b(tell|tell_all|on_beat|on_claim|stand|next_term)\b", r"\1_now", changed(text))
    (tmp_path / "renamed").mkdir()
    found = checked(tmp_path / "renamed", text, renamed)
    expected = checked(tmp_path, text, changed(text))
    assert compare_verdicts(found.verdicts, expected.verdicts) > 4
    assert found.figures.states == expected.figures.states


def sizes(result):
    return result.figures.states, result.figures.transitions


def written(folder, seed):
    for name, text in zip(("old", "new"), pair(seed), strict=True):
        (folder / f"{name}.py").write_text(text)
    return f"{folder}/old.py:Seats", f"{folder}/new.py:Seats"


WHOLE = {"engine": "explorer", "bounded": True, "options": {"exhaustive": True, "no_symmetry": True}}


def question(seed):
    """The default stall grows with the number of timeouts, of which a mix has more."""
    stall = {"longest_stall": 1} if "@timeout" in pair(seed)[0] else {}
    return {"properties": ["uniqueness", "validity"], **stall, **WHOLE}


@pytest.mark.parametrize("seed", SEEDS)
def test_two_versions_without_an_upgrade_are_the_old_one(tmp_path, seed):
    old, new = written(tmp_path, seed)
    found, expected = (
        check(f"{old} -> {new}", upgrades=0, crashes=1, restarts=1, **question(seed)),
        check(old, crashes=1, restarts=1, **question(seed)),
    )
    assert sizes(found) == sizes(expected)
    assert found.refuted.keys() == expected.refuted.keys()


@pytest.mark.parametrize("seed", SEEDS)
def test_two_versions_that_start_as_new_are_the_new_one(tmp_path, seed):
    old, new = written(tmp_path, seed)

    class AllNew(find_model(f"{old} -> {new}")):
        installed = Map(Election.Node, Release, initial="new")

    found, expected = (
        check(AllNew, upgrades=0, crashes=1, restarts=1, **question(seed)),
        check(new, crashes=1, restarts=1, **question(seed)),
    )
    assert sizes(found) == sizes(expected)
    assert found.refuted.keys() == expected.refuted.keys()


@pytest.mark.parametrize("seed", [*map(middle, (0, 1, 3, 4))])
def test_the_compiled_mix_has_the_states_of_the_interpreted_one(tmp_path, seed):
    """The interpreter compares its steps with each version alone."""
    old, new = written(tmp_path, seed)
    found = check(f"{old} -> {new}", upgrades=1, **question(seed))
    assert found.figures.states == search(Interpreter(found.model), [], 100_000).states
