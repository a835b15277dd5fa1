"""Random bodies for the rule of ``beside_python``, from a grammar of everyday Python.

In a form, ``<kind>`` stands for an expression of that kind or for a block, and ``$`` for a name of the form's own.
"""

from __future__ import annotations

import re
import textwrap
from itertools import count
from random import Random

from hypothesis import strategies as st

from tests.generation.drawing import strategy_of
from tests.generation.source import Source

LEAVES = {
    "small": ["self.x", "self.a[0]", "self.a[2]", "0", "1", "2", "3", "me.term", "self.peer[1].term"],
    "int": ["<small>", "k", "-1", "self.level"],
    "bool": ["self.flag", "self.x > 1", "self.maybe is None", 'self.role == "leader"'],
    "node": ["0", "1", "2", "self.x % 3", "self.a[1] % 3"],
    "list": ["xs", "ys", "list(self.log)", "[<small>, <small>]", "[]", "self.log.copy()"],
    "set": ["us", "self.s", "self.t", "{<small>, <small>}", "set()", "me.votes"],
    "dict": ["d", "dict(self.a)", "{<small>: <small>}"],
}

FORMS = {
    "small": [
        "(<int>) % 4", "self.a[<node>]", "(<small> if <bool> else <small>)", "(self.maybe or <small>)",
        "(<small> and <small>)", "max(<seq>, default=<small>)", "min(<set>, default=3)", "<list>[<int> % 3 - 1]",
        "next(($ for $ in <seq> if <bool>), <small>)", "<dict>.get(<small>, <small>)", "clamp(<int>, high=<small>)",
        "max(<seq>, key=lambda $: ($ * <small>) % 3, default=0)", "(lambda $: ($ + <small>) % 4)(<small>)",
    ],
    "int": [
        "<small>", "len(<list>)", "len(<set>)", "len(<dict>)", "(<int> + <small>)", "(<small> - <int>)", "sum(<seq>)",
        "sum($ * <small> for $ in <set>)", "sum($a * $b for $a, $b in enumerate(<seq>))", "<list>.count(<small>)",
        "sum($a * $b for $a, $b in zip(<list>, <list>))", "sum($a * $b for $a, $b in <dict>.items())",
        "int(<bool>)", "(k := <int>)", "sum($a < $b for $a, $b in combinations(<list>, 2))", "int(<small> / 2)",
    ],
    "bool": [
        "<int> < <int>", "<small> <= <int> < 3", "<small> in <list>", "<small> not in <set>", "<small> in <dict>",
        "(<bool> and <bool>)", "(<bool> or <bool>)", "(not <bool>)", "bool(<list>)", "(not <set>)", "<list> == <list>",
        "<list> < <list>", "<set> <= <set>", "<set> == <set>", "<dict> == <dict>", "any($ > <small> for $ in <seq>)",
        "<int> > <small> / 2", "isinstance(self.message, Vote)", "<set>.isdisjoint(<seq>)",
    ],
    "node": ["(<int>) % 3", "min(self.Node, key=lambda $: self.a[$])"],
    "list": [
        "[<small> for $ in <seq> if <bool>]", "[($ + 1) % 4 for $ in <seq> if $ != <small>]", "sorted(<set>)",
        "sorted(<seq>, key=lambda $: $ % 2, reverse=<bool>)", "<list>[<int>:]", "<list>[:<int>]", "<list>[<int>::-2]",
        "(<list> + <list>)[:3]", "list(<dict>.values())", "list(<dict>)", "(<list> if <bool> else <list>)",
        "(<list> or <list>)", "[<small>, *<list>][:3]",
    ],
    "seq": ["<list>", "self.log", "self.a.values()", "reversed(<list>)", "range(<small>)", "tuple(<list>)"],
    "set": [
        "(<set> | <set>)", "(<set> & <set>)", "(<set> - <set>)", "(<set> ^ <set>)", "set(<seq>)", "<set>.union(<seq>)",
        "{$ for $ in <seq> if $ != <small>}", "(<set> if <bool> else <set>)", "<set>.copy()",
    ],
    "dict": ["{$: <small> for $ in <seq>}", "dict(zip(<list>, <list>))", "(<dict> | <dict>)", "<dict>.copy()"],
    "block": [
        "k = <int>", "k += <small>", "self.out += <int>", "self.x = k = <small>", "self.a[<node>] = <small>",
        "xs = <list>", "ys = xs", "xs, ys = ys, <list>", "xs.append(<small>)", "ys.insert(<int>, <small>)", "xs.sort()",
        "if xs:\n    k = xs.pop()", "if ys:\n    ys[<int> % len(ys)] = <small>", "del xs[<int>:]", "xs[1:2] = <list>",
        "if <small> in ys:\n    ys.remove(ys[0])", "xs += [<small>]", "ys.reverse()", "k, *ys = [<small>, *xs]",
        "us = set(<set>)", "us.add(<small>)", "us.discard(<small>)", "us -= {<small>}", "us.update(<seq>)",
        "d[<small>] = <small>", "d.pop(<small>, None)", "d = <dict>", "d.setdefault(<small>, <small>)",
        "self.s = set(<set>)", "self.t.add(<small>)", "self.s.intersection_update(<set>)", "self.log = <list>[:3]",
        "self.log[<int>:] = []", "self.maybe = <small> if <bool> else None", "self.message = Vote(<small>, <bool>)",
        "self.message = Ship(tuple(<list>[:3]))", "me = self.peer[<node>]", "me.term = <small>",
        "me.votes.add(<small>)",
        "self.peer[<node>].term = <small>", "self.peer[<node>].votes.clear()", "when(<bool> or <bool>)",
        "if <bool> and <bool>:\n    raise ValueError", "if <bool> and <bool>:\n    return",
    ],
    "nested": [
        "if <bool>:\n<block>", "if <bool>:\n<block>\nelse:\n<block>", "for $ in list(<seq>):\n    k = $\n<block>",
        "for $ in list(<seq>):\n    if $ == <small>:\n        break\n<block>\nelse:\n<block>",
        "for $ in self.Node:\n    if <bool>:\n        continue\n<block>", "for $ in set(<set>):\n    self.out += $",
        "$ = <small> % 3\nwhile $ > 0:\n    $ -= 1\n<block>", "for $ in set(<set>):\n<block>",
        "match self.message:\n    case Ask(k) | Vote(k, False):\n        pass\n    case Ship([k, *ys]):\n        pass",
        "def $(xs, k=<int>):\n    xs.append(k % 4)\n    return <bool>\nif <bool> and $(ys):\n<block>",
    ],
}  # fmt: skip

START = "k, xs, ys, us, d, me = 0, [self.x], self.above(1), {self.a[0]}, {}, self.peer[0]"
END = """\
me.term += 0
for value in (k % 7, *xs, 9, *ys, 9, *sorted(us), *d, *d.values()):
    self.out = (3 * self.out + value) % 997"""


def program(chance: Random) -> Source:
    """A body that ends by folding its local names into the state."""
    numbers = count()

    def written(kind: str, depth: int) -> str:
        is_leaf = kind in LEAVES and (depth <= 0 or chance.random() >= 0.7)
        form = chance.choice(LEAVES[kind] if is_leaf else FORMS[kind]).replace("$", f"v{next(numbers)}")
        if "lambda" in form or " for " in form:  # where := is not allowed, or would assign another name
            return re.sub(r"<(\w+)>", lambda found: part(found[1], depth).replace("k := ", ""), form)
        return re.sub(r"<(\w+)>", lambda found: part(found[1], depth), form)

    def part(kind: str, depth: int) -> str:
        return (
            textwrap.indent(block(chance.randint(1, 2), depth - 1), "    ")
            if kind == "block"
            else written(kind, depth - 1)
        )

    def block(length: int, depth: int) -> str:
        kinds = ("nested" if depth > 0 and chance.random() < 0.4 else "block" for _ in range(length))
        return "\n".join(written(kind, max(depth, 1) + (kind == "block")) for kind in kinds)

    return Source("\n".join([START, block(chance.randint(2, 4), 2), END]))


def programs() -> st.SearchStrategy[Source]:
    return strategy_of(program)
