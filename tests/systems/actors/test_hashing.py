"""Real processes hash strings differently, so an actor that depends on a hash or on the order of a set is refused."""

import linecache
import textwrap

import pytest

from conclave import check
from conclave.errors import ModelMistake
from tests.random_cases import middle

ACTOR = """\
import zlib
from dataclasses import dataclass
from enum import Enum
from conclave import Actor

NAMES = {{"a", "b"}}
Color = Enum("Color", "RED GREEN")
{module}

@dataclass(frozen=True)
class Key:
    part: object

def first(members):
    return list(members)[0]  # there

class Node(Actor):
    claims = ("uniqueness",)

    def on_start(self):
        self.set_timer("elect", 1)

    def on_timeout(self, timer):
{body}
"""


def checked(folder, body, module=""):
    file = folder / "node.py"
    file.write_text(ACTOR.format(body=textwrap.indent(body, " " * 8), module=module))
    return check(file, n=2)


@pytest.mark.soundness
@pytest.mark.parametrize(
    ("body", "module"),
    [
        ("self.leader = hash('scheduler') % self.n  # there", ""),
        ("self.leader = min(range(self.n), key=lambda i: hash(('job', i)))  # there", ""),
        ("self.leader = hash(Key(timer)) % self.n  # there", ""),
        ("self.leader = hash(Color.RED) % self.n  # there", ""),
        ("self.leader = SLOT % self.n", "SLOT = hash('scheduler')  # there"),
        ("self.leader = int(next(iter(NAMES)) == 'a')  # there", ""),
        ("for name in {f'node{i}' for i in range(self.n)}:  # there\n    self.leader = int(name[-1])", ""),
        ("self.leader = int(set(NAMES).pop() == 'a')  # there", ""),
        ("self.leader = int(max(NAMES, key=len) == 'a')  # there", ""),
        ("self.leader = int(first(set('abcdefg')) == 'd')", ""),
        ("self.leader = next(iter({name: k for name in NAMES for k in [name == 'a']}.values())) + 0  # there", ""),
        ("self.leader = first(set(Color)).value - 1", ""),
        ("self.leader = int(Counter(NAMES).most_common(1)[0][0] == 'a')  # there", "from collections import Counter"),
        middle("names = []\nnames += NAMES  # there\nself.leader = int(names[0] == 'a')", ""),
        middle("self.leader = int(f'{NAMES}' < \"{'b\")  # there", ""),
        middle("self.leader = int(str(PEERS).index('x') < str(PEERS).index('y'))  # there", "PEERS = [[{'x', 'y'}]]"),
        middle("self.leader = int([*map(list, map(set, ['ab']))][0][0] == 'a')  # there", ""),
        middle("self.leader = int(set.pop({'a': 1, 'b': 2}.keys() - []) == 'a')  # there", ""),
        middle("self.leader = int(first(Peers('ab')) == 'a')", "class Peers(set): pass"),
        middle("self.leader = int(first(NAMES) == 'a' and first({'c', 'd'}) == 'd')", ""),
        ("self.leader = int(ORDER[0] == 'a')", "ORDER = list(NAMES)  # there"),
        ("self.leader = int(ORDER[0] == 'a')", "import os\nORDER = list(set(os.getenv('NO_PEERS', 'ab')))  # there"),
        ("self.leader = int(best() == 'a')", "import functools\nbest = functools.cache(lambda: first(NAMES))"),
        middle("self.leader = RANKS['a']", "RANKS = {}\nfor k, x in enumerate(NAMES):  # there\n    RANKS[x] = k"),
        middle("self.leader = int(Settings.best == 'a')", "class Settings:\n    best, _ = NAMES  # there"),
    ],
)
def test_a_step_that_depends_on_the_hash_seed_is_refused(tmp_path, body, module):
    with pytest.raises(ModelMistake, match=r"hash\(|order of a set") as caught:
        checked(tmp_path, body, module)
    position = caught.value.position
    assert linecache.getline(position.file, position.line).endswith("# there\n")


@pytest.mark.parametrize(
    "body",
    [
        "self.leader = zlib.crc32(timer.encode()) % self.n",
        "self.leader = hash((1, 2)) % self.n + hash(Key(3)) * 0",
        "self.leader = int(sorted(NAMES)[0] == 'a')",
        "self.leader = sum(len(name) for name in NAMES) % self.n",
        "self.seen = set()\nfor name in NAMES:\n    self.seen.add(Key(name))\nself.leader = first({0, 1})",
        "self.counts = {name: 0 for name in NAMES}\nself.leader = 0",
        "self.names = NAMES\nself.leader = int(type(NAMES) is set and len(f'{NAMES}') == 10)",
    ],
)
def test_a_step_that_does_not_is_accepted(tmp_path, body):
    assert checked(tmp_path, body).holds


def test_a_constant_may_have_an_order_on_which_no_step_depends(tmp_path, capfd):
    module = "ORDER = list(NAMES)\nprint('imported')"
    assert checked(tmp_path, "self.leader = int('a' in ORDER)", module).holds
    assert "".join(capfd.readouterr()).count("imported") == 1
