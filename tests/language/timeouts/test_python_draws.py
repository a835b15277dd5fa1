"""A duration that Python draws is refused, at the line that is marked "# here"."""

import pytest

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.warnings import warnings_of
from conclave.loading.find_model import find_model

MODEL = """\
import os, random, secrets
from conclave import *
{module}

class Waiting(Election):
    leads = Map(Election.Node, bool)
    {member}

    @timeout(
        i=Election.Node,
        after={after}
    )
    def wait(self, i):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""
REMEDY = "after=(150, 300), random=True"
HELPER = "def pick():\n    low = 150\n    return random.randint(low, 300)  # here"
DEFAULT = "delay = Param(random.randint(150, 300))  # here"


def load(folder, after, module="", member=""):
    file = folder / "waiting.py"
    file.write_text(MODEL.format(after=after, module=module, member=member))
    return find_model(str(file))


def is_marked(position):
    with open(position.file) as file:
        return file.readlines()[position.line - 1].endswith("# here\n")


@pytest.mark.parametrize(
    "parts",
    [
        ("lambda m, i: random.randint(150, 300)  # here",),
        ("lambda m, i: (150, random.uniform(150, 300))  # here",),
        ("lambda m, i: 150 if random.random() < 0.99 else 300  # here",),
        ("lambda m, i: 150 + secrets.randbelow(150) if m.leads[i] else 150  # here",),
        ("lambda m, i: rng.randint(150, 300)  # here", "rng = random.Random(1)"),
        ("lambda m, i: int(np.random.randint(150, 300))  # here", "import numpy as np"),
        ("lambda m, i: pick()", HELPER),
        ("lambda m, i: m.pick()", "from random import choice as one", "def pick(self): return one([1, 2])  # here"),
    ],
)
def test_a_function_that_draws_is_refused(tmp_path, parts):
    with pytest.raises(ModelMistake) as caught:
        load(tmp_path, *parts)()
    assert REMEDY in caught.value.remedy and is_marked(caught.value.position)


def test_a_draw_between_parameters_is_refused(tmp_path):
    with pytest.raises(ModelMistake) as caught:
        load(tmp_path, "random.randint(low, 2 * low)  # here", "", "low = Param(150)")
    assert REMEDY in caught.value.remedy and is_marked(caught.value.position)


def test_a_function_that_changes_without_a_draw_is_refused(tmp_path):
    with pytest.raises(ModelMistake, match="changes from call to call"):
        load(tmp_path, "lambda m, i: next(numbers)", "numbers = iter(range(1000))")()


@pytest.mark.parametrize(
    "parts",
    [
        ("random.randint(150, 300)  # here",),
        ("(150, 150 + os.urandom(1)[0])  # here",),
        ("randint(150, 300)  # here", "from random import *"),
        ("pick()", HELPER),
        ("DELAY", f"{HELPER}\nDELAY = 2 * pick()"),
        ("2 * delay", "", DEFAULT),
        ("lambda m, i: m.delay + i", "", DEFAULT),
        ("int(rng.integers(150, 300))  # here", "from numpy.random import default_rng\nrng = default_rng()"),
        ("lambda m, i: ALL[i]", "ALL = [random.randint(1, 9) for _ in range(9)]  # here"),
        ("lambda m, i: ALL[i]", "ALL = []\nfor _ in range(9):\n    ALL.append(random.randint(1, 9))  # here"),
        ("lambda m, i: ALL[i]", "ALL = [1, 2, 3, 4]\nrandom.shuffle(ALL)  # here"),
        ("lambda m, i: random.Random(i).randint(150, 300)  # here",),
        ("Settings.delay", "class Settings:\n    delay = random.randint(1, 9)  # here"),
        ("rng.randint(150, 300)  # here", "rng = random.Random(42)"),
        ("DELAY", "from drawn_settings import DELAY"),
        ("drawn_settings.pick()", "import drawn_settings"),
    ],
)
def test_a_single_draw_is_refused(tmp_path, parts):
    (tmp_path / "drawn_settings.py").write_text(f"import random\n{HELPER}\nDELAY = pick()\n")
    with pytest.raises(ModelMistake) as caught:
        load(tmp_path, *parts)()
    assert REMEDY in caught.value.remedy and is_marked(caught.value.position)


@pytest.mark.parametrize(
    "parts",
    [
        ("(150, 300), random=True", HELPER),
        ("lambda m, i: 150 + i", "i = random.randint(1, 9)"),
        ("Settings.delay", "class Settings:\n    delay = 5\n    port = random.randint(1, 9)"),
    ],
)
def test_other_draws_are_accepted(tmp_path, parts):
    assert not warnings_of(load(tmp_path, *parts)())


def test_a_given_parameter_is_not_drawn(tmp_path):
    assert not warnings_of(load(tmp_path, "delay", "", DEFAULT)(delay=100))
