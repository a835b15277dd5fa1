"""What depends on the order of a set is refused, or compiled as Python runs it."""

from random import Random

import pytest
from hypothesis import given

from conclave.base.errors import ModelMistake
from tests.generation.drawing import seeded, strategy_of
from tests.random_cases import cases
from tests.random_models import RandomModel
from tests.semantics.compiler.comparing import difference

USES = [
    "self.x = next(iter(S)) % 7",
    "self.x = next(j % 7 for j in S)",
    "self.x = next((j % 7 for j in S if j != K), 0)",
    "self.x = next((j % 7 for j in S if j != self.y), 0)",
    "self.x = next(j for _ in range(2) for j in S) % 7",
    "self.x = next(j for j in S for _ in range(2)) % 7",
    "self.x = next(k for k in (j for j in S)) % 7",
    "self.x = next(iter([j // 4 for j in S])) % 7",
    "self.x = next(iter({j: 0 for j in S})) % 7",
    "self.x = next(filter(None, S), 0) % 7",
    "self.x = next(map(abs, S)) % 7",
    "self.x = int(any(7 // (j - K) for j in S))",
    "self.x = int(all(7 // (j - K) > 9 for j in S))",
    "self.x = int(any(self.mark(j) for j in S))",
    "self.x = int(any(map(self.mark, S)))",
    "for j in S:\n    break\nself.x = j % 7",
    "for j in S:\n    if j != self.y:\n        break\nself.x = j % 7",
    "for j in S:\n    if j == K:\n        break\n    self.marks[j % 7] = True",
    "for j in S:\n    if j == K:\n        return\n    self.mark(j)",
    "for j in S:\n    self.x = j % 7",
    "text = ''\nfor j in S:\n    text += 'abcdefg'[j % 7]\nself.x = 'abcdefg'.index(text[0])",
    "text = ''\nfor j in S:\n    text = text + 'abcdefg'[j % 7]\nself.x = 'abcdefg'.index(text[0])",
    "t = ''\nfor j in S:\n    if j == K:\n        t += 'a'\n    else:\n        t += 'b'\nself.x = int(t[0] == 'a')",
    "for j in S:\n    if j == K:\n        return\n    k, self.marks[j % 7] = j, True",
    "for j in S:\n    if j == K or self.mark(j):\n        break",
    "for j in S:\n    if j == K or j == self.y:\n        break\nself.x = j % 7",
    "for j in S:\n    if j >= self.y:\n        break\nelse:\n    return\nself.x = j % 7",
    "for j in (k for k in S if k != self.y):\n    break\nelse:\n    return\nself.x = j % 7",
    "k = 0\nfor j in S:\n    if j == K:\n        break\n    k = j\nself.x = k % 7",
    "seen = []\nfor j in S:\n    if j == K:\n        break\n    seen.append(j)\nself.x = len(seen)",
    "for j in S:\n    if j == K:\n        break\n    when(False)",
    "for j in S:\n    if j == K:\n        break\n    assert self.y",
    "t = ''\nfor j in S:\n    t += 'abcdefg'[j % 7]\nfirst = lambda: t[0]\nself.x = 'abcdefg'.index(first())",
    "for j in S:\n    if j >= self.y:\n        break\nelse:\n    j = 0\nself.x = j % 7",
    "for j in S:\n    k = j % 7\n    if j >= self.y:\n        break\nelse:\n    k = 0\nself.x = k",
    "for j in S:\n    if 7 // (j - K) < 9:\n        break\nself.x = 1",
]
ORDER_FREE = [
    "self.x = int(any(j > K for j in S))",
    "self.x = int(all(j != K for j in S))",
    "for j in S:\n    self.marks[j % 7] = True",
    "found = False\nfor j in S:\n    if j == K:\n        found = True\n        break\nself.x = int(found)",
    "mode = 'no'\nfor j in S:\n    if j == K:\n        mode = 'yes'\nself.x = int(mode == 'yes')",
    "mode = 'a'\nfor j in S:\n    mode = max(mode, 'abcdefg'[j % 7])\nself.x = int(mode == 'd')",
    "tally = ''\nfor j in S:\n    tally += '|'\nself.x = len(tally)",
    "for j in S:\n    low, high = j - 1, j + 1\n    if low < K < high:\n        return\nself.x = 1",
    "self.x = int(any(z == word or self.y == 1 for z in {'a', 'b', 'c'}))",
    "self.x = int(all(word != z for z in {'a', 'b', 'c'}))",
    "for z in {'a', 'b', 'c'}:\n    assert z\n    if z == 'a' or z == word:\n        return",
    "self.x = next(self.y for j in S)",
    "self.x = next(abs(j) // 99 for j in S)",
    "for j in S:\n    if j == K:\n        break\nself.x = j % 7",
    "for j in S:\n    k = self.y\n    if j >= K:\n        break\nself.x = k",
    "for j in S:\n    if j == self.y:\n        break\nelse:\n    return\nself.x = j % 7",
    "for j in [k + 1 for k in S]:\n    if j == K + 1:\n        break\nself.x = j % 7",
    "for j in S:\n    assert j < 99\n    if j == K:\n        return\nself.x = 1",
    "for j in S:\n    when(j < 99)\n    if j == K:\n        break\nself.x = 1",
    "for j in S:\n    if j > 99:\n        self.mark(j)\n    if j == K:\n        break\nself.x = 1",
    "for j in S:\n    own = []\n    own.append(j)\n    if K in own:\n        return\nself.x = 1",
    "t = ''\nfor j in S:\n    if j == K:\n        t += 'abcdefg'[j % 7]\nself.x = 'abcdefg'.index(t)",
    "t = ''\nfor j in S:\n    t += 'abcdefg'[j % 7]\nself.x = len(t)",
    "for j in S:\n    when(word == 'a')\n    if j == K:\n        break\nself.x = 1",
    "for j in S:\n    if j == self.y:\n        break\nelse:\n    j = 0\nself.x = j % 7",
    "for j in S:\n    if j >= self.y:\n        k = 1\n        break\nelse:\n    k = self.y\nself.x = k",
    "for j in S:\n    if j >= self.y:\n        return\nelse:\n    j = 2\nself.x = j",
]
FORMS = ["{{{}}}", "set([{}])", "frozenset([{}])", "{{k for k in [{}]}}", "CONSTANT"]


def difference_of(use: str, numbers: list[int], form: str, key: int) -> str:
    elements = ", ".join(map(str, numbers))
    body = use.replace("K", str(key)).replace("S", form.format(elements)).replace("\n", "\n        ")
    source = f"""from typing import Literal
from conclave import *
CONSTANT = frozenset([{elements}])
class M(Model):
    x = Var(Range(7))
    y = Var(Range(3), initial=Anything)
    marks = Map(Range(7), bool)
    def mark(self, j):
        self.marks[j % 7] = True
        return True
    @rule(word=Literal["a", "b"])
    def go(self, word):
        {body}
"""
    found, _ = difference(RandomModel(source, ()).model(), [], most=3)
    return found and f"{found}\n{source}"


def set_and_element(random: Random) -> tuple[list[int], str, int]:
    """The numbers of a set, how it is written, and one of them."""
    numbers = random.sample(random.choice([range(8), range(18), range(-2, 12)]), random.randint(2, 4))
    return numbers, random.choice(FORMS), random.choice(numbers)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("use", USES)
def test_a_use_is_refused_or_agrees_with_python(use: str) -> None:
    first = 48 * USES.index(use)

    @seeded(range(first, first + cases(48)))
    @given(strategy_of(set_and_element))
    def agree(case: tuple[list[int], str, int]) -> None:
        try:
            found = difference_of(use, *case)
        except ModelMistake as mistake:
            assert "sorted(" in mistake.remedy or "min(" in mistake.remedy
        else:
            assert not found

    agree()


@pytest.mark.parametrize("use", ORDER_FREE)
def test_a_use_in_which_order_does_not_matter_is_accepted(use: str) -> None:
    assert not difference_of(use, [9, 3, 1], FORMS[0], 1)
    random = Random(use)
    for _ in range(cases(16)):
        assert not difference_of(use, *set_and_element(random))


@pytest.mark.parametrize("numbers", [[2, 0, 1], [*range(11, 0, -1)]])
def test_small_numbers_come_in_ascending_order(numbers: list[int]) -> None:
    assert not difference_of(USES[0], numbers, FORMS[0], 0)
