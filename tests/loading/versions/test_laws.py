"""Upgrades of generated models agree with checks that know nothing of versions."""

import re
from random import Random

import pytest

from conclave import check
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
