"""Each way to read a set of strings has the results that it has in real processes, with their different hashes."""

import json
import os
import subprocess
import sys

import pytest

from conclave.systems.programs import departures
from tests.systems.programs.one_process import Cases, functions

LIBRARY = """
import collections
NAMES = {"a", "b"}
def first(names): return next(iter(names))
def distinct(names): return list(set(names.strip()))
def grouped(names):
    groups = collections.defaultdict(set)
    for name in names: groups[0].add(name)
    return [*groups[0]]
class Ring(set): pass
def ring(names): return [*Ring(names)]
def changed(old, new): return [*(new.keys() - old.keys())]
def lowered(names): return sorted(frozenset(name.lower() for name in names))
def made(names, make=set): return list(make(names))
def rows(texts): return [[*row] for row in map(set, texts)]
def taken(other): return type(other)("ab").pop()
def merged():
    groups = collections.defaultdict(set)
    groups[0] |= {"a", "b"}
    return ",".join(groups[0])
"""
TOP = """
import ast, collections, copy, dataclasses, functools, heapq, itertools, json, marshal, operator, pickle, sys
sys.path.append({libraries!r})
import library
CONSTANT = frozenset("ab")
class Peers(set):
    def take(self): return super().pop()
class Walked(set):
    def __iter__(self): return set.__iter__(self)
@dataclasses.dataclass(frozen=True)
class Candidate:
    name: str
    rank: int
    def __lt__(self, other): return self.rank < other.rank
class Store:
    def __init__(self): self.keys = []
    def get(self, key): self.keys.append(key)
@dataclasses.dataclass
class Box:
    names: set = dataclasses.field(default_factory=set)
"""
ORDERED = [
    "names = []; names += {'a', 'b'}; return names",
    "return [*collections.Counter({'a', 'b'})]",
    "return [*collections.OrderedDict.fromkeys(CONSTANT)]",
    "import builtins; return [*getattr(builtins, 'frozendict', dict).fromkeys({'a', 'b'})]",
    "return heapq.nlargest(1, {'a', 'b'}, key=len)",
    "return [*itertools.batched({'a', 'b'}, 1)]",
    "return [*itertools.chain.from_iterable([{'a', 'b'}])]",
    "return [*map(tuple, map(set, ['ab']))]",
    "read = list; return read({'a', 'b'})",
    "return functools.partial(dict.fromkeys, {'a', 'b'})()",
    "return functools.reduce(operator.iadd, [{'a', 'b'}], [])",
    "names = [1]; names[:] = {'a', 'b'}; return names",
    "for x, y in [{'a', 'b'}]: return x",
    "return sum({('a',), ('b',)}, ())",
    "table = {}; table |= {('a', 1), ('b', 2)}; return table",
    "return sorted(min({frozenset('a'), frozenset('b')}))",
    "seen = []; {seen.append(name) for name in {'a', 'b'}}; return seen",
    "return min({Candidate('a', 1), Candidate('b', 1)})",
    "return sorted({(0, Candidate('a', 1)), (0, Candidate('b', 1))})",
    "store = Store(); {store.get(name) for name in CONSTANT}; return store.keys",
    "stores = [Store()]; {stores[0].get(name) for name in CONSTANT}; return stores[0].keys",
    "counts = collections.defaultdict(int); {counts[name] for name in CONSTANT}; return [*counts]",
    "free = iter([1]); return {(name, slot) for name in CONSTANT for slot in free}",
    # Texts and bytes
    "return f'{CONSTANT}'",
    "return '%s' % {'a', 'b'}",
    "return str({'peers': [Box({'a', 'b'})]})",
    "return json.dumps({'peers': {'a', 'b'}}, default=list)",
    "data = pickle.dumps({'x', 'y'}); return data.index(b'x') < data.index(b'y')",
    "return {'a', 'b'}.__reduce__()[1]",
    # Methods
    "return set.pop({'a', 'b'})",
    "take = {'a', 'b'}.pop; return take()",
    "return operator.methodcaller('pop')({'a', 'b'})",
    "return next(frozenset.__iter__(CONSTANT))",
    "return Peers('ab').take()",
    "return repr(Peers('ab'))",
    "return [*Walked('ab')]",
    # Where sets come from
    "return repr([{'a': 1, 'b': 2}.keys() - []])",
    "names = dict.fromkeys('abc').keys(); names -= {'c'}; return repr(names)",
    "return repr([functools.reduce(operator.or_, [{'a'}, {'b'}])])",
    "groups = collections.defaultdict(set); groups[0].update('ab'); return repr([*groups.values()])",
    "box = Box(); box.names.update('ab'); return repr(box)",
    "return repr(copy.deepcopy(Box({'a', 'b'})))",
    "return repr(pickle.loads(pickle.dumps([[{'a', 'b'}]], 2)))",
    "return repr(marshal.loads(marshal.dumps([{'a', 'b'}])))",
    "return repr(ast.literal_eval(\"[{'a', 'b'}]\"))",
    "return eval(\"list({'a', 'b'})\")",
    "scope = {}; exec(\"first, _ = set('ab')\", scope); return scope['first']",
    # Libraries
    "return library.first({'a', 'b'})",
    "return library.first(library.NAMES)",
    "return library.distinct('aba')",
    "return library.changed({}, {'a': 1, 'b': 2})",
    "return library.grouped('ab')",
    "return library.ring('ab')",
    "return library.made('ab')",
    "return library.rows(['ab'])",
    "return library.taken({1})",
    "return library.merged()",
    "import ordering; return ordering.ORDER",
]
BLIND = [
    "s = {'a', 'b'}; return len(s), 'a' in s, sorted(s), sorted(s, reverse=True), min(s), max(s, default=0), any(s)",
    "s = {'a', 'b'}; return s == {'b', 'a'}, s <= CONSTANT, s.issuperset(CONSTANT), s.isdisjoint(CONSTANT)",
    "s = {'a', 'b'}; s |= CONSTANT; s &= set(s); s.update(s.union(s) ^ s); return sorted(s.intersection(CONSTANT))",
    "s = {'a', 'b'}; keys = dict.fromkeys('abc').keys(); return keys - s, len(keys & s), keys >= s, s <= keys",
    "return sorted({name.upper() for name in CONSTANT}), library.lowered(CONSTANT)",
    "s = {'a', 'b'}; return copy.copy(s) == copy.deepcopy(s), {frozenset(s): 1}[CONSTANT]",
    "s = {'a', 'b'}; return type(s) is set, s.__class__, type(CONSTANT), isinstance(s, set), type(Peers(s) | s)",
    "return type(copy.copy(Peers('ab'))).__name__, set(), frozenset(), Peers(), {'a'}, list({8, 0})",
    "s = {Candidate('a', 2), Candidate('b', 1)}; return min(s), max(s), sorted(s)",
    "terms = {'a': 1, 'b': 1}; return {terms[name] + terms.get(name[0]) for name in CONSTANT}",
    "from marshal import dumps, loads; return loads(dumps({1}))",
    "print({'a', 'b'}, f'{CONSTANT}', end='')",
    "import logging; logging.warning('%s, %r', {'a', 'b'}, CONSTANT)",
    "try: CONSTANT[0]\nexcept TypeError as error: return str(error)",
]
LIMITED = {
    "return pickle.dumps(set('abcde'))": departures.LARGE_SETS_IN_LIBRARIES.format(count=4),
    "import large; return large.ORDER": departures.LARGE_SETS_IN_LIBRARIES.format(count=4),
    "return len(library.ring([object(), object()]))": departures.SETS_OF_OBJECTS,
    "import hashing; return hashing.SLOT": departures.LIBRARY_HASHES,
}
BODIES = [*ORDERED, *BLIND, *LIMITED]
REAL = f"""
import contextlib, io, json, cases
with contextlib.redirect_stdout(io.StringIO()):
    results = [repr(getattr(cases, f"case_{{k + 1}}")()) for k in range({len(ORDERED) + len(BLIND)})]
print(json.dumps(results))
"""


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    return tmp_path_factory.mktemp("sets")


@pytest.fixture(scope="module")
def cases(directory):
    libraries = directory / "site-packages"
    libraries.mkdir()
    (libraries / "library.py").write_text(LIBRARY)
    (libraries / "ordering.py").write_text("ORDER = list({'a', 'b'})")
    (libraries / "large.py").write_text("ORDER = list(set('abcde'))")
    (libraries / "hashing.py").write_text("SLOT = hash('a') % 2")
    return Cases(directory, TOP.format(libraries=str(libraries)) + functions(BODIES))


@pytest.fixture(scope="module")
def real(cases, directory):
    """The results of each body in processes with different hashes."""
    environments = ({**os.environ, "PYTHONHASHSEED": str(seed)} for seed in range(10))
    command = [sys.executable, "-S", "-c", REAL]
    runs = [json.loads(subprocess.check_output(command, cwd=directory, env=one)) for one in environments]
    return {body: set(results) for body, results in zip(BODIES, zip(*runs, strict=True), strict=False)}


@pytest.mark.soundness
@pytest.mark.parametrize("body", ORDERED)
def test_a_read_has_the_orders_of_real_processes(cases, real, body):
    assert len(real[body]) == 2
    assert cases.outcomes(BODIES.index(body) + 1) == real[body]


@pytest.mark.parametrize("body", BLIND)
def test_a_use_that_ignores_the_order_is_no_choice(cases, real, body, monkeypatch):
    monkeypatch.setattr("conclave.systems.programs.machine.set_order._arrange", lambda *_: pytest.fail("a choice"))
    assert cases.outcomes(BODIES.index(body) + 1) == real[body]


@pytest.mark.soundness
@pytest.mark.parametrize("body", LIMITED)
def test_orders_that_are_not_tried_are_a_limit(cases, body):
    cases.outcomes(BODIES.index(body) + 1)
    assert LIMITED[body] in cases.world.assumptions and LIMITED[body].limit
