"""Each function and method of the library takes the arguments that it takes in this Python."""

from __future__ import annotations

import inspect
from collections import Counter, defaultdict, deque
from collections.abc import Callable
from functools import reduce
from itertools import combinations
from typing import Any

import pytest

from conclave import when, within
from conclave.base.annotations import signature_of
from conclave.semantics.compiler.methods import methods_of
from conclave.semantics.compiler.symbolic_values import Aggregate
from conclave.semantics.frontend import library
from tests.semantics.frontend.beside_python import compare

pytestmark = pytest.mark.quick

DOCUMENTED: dict[Any, Callable[..., None]] = {
    min: lambda *values, key=None, default=None: None,
    max: lambda *values, key=None, default=None: None,
    next: lambda iterator, default=None, /: None,
    iter: lambda iterable, sentinel=None, /: None,
    int: lambda number=0, /, base=10: None,
    range: lambda start, stop=None, step=None, /: None,
    type: lambda value, /, *bases_and_body: None,
    dict: lambda iterable=(), /, **keywords: None,
    deque: lambda iterable=(), maxlen=None: None,
    defaultdict: lambda factory=None, iterable=(), /, **keywords: None,
    reduce: lambda function, iterable, /, initial=None: None,
    dict.update: lambda self, other=(), /, **keywords: None,
    dict.pop: lambda self, key, default=None, /: None,
    deque.index: lambda self, value, start=0, stop=0, /: None,
}
"""Stand-ins with the signatures of Python's manual, for the functions that ``inspect`` has none of."""


def real_signature(function: Any) -> inspect.Signature:
    """The signature without private parameters, such as ``_nil`` of ``deepcopy``."""
    try:
        real = signature_of(function)
    except ValueError:
        return signature_of(DOCUMENTED[function])
    return real.replace(parameters=[one for one in real.parameters.values() if not one.name.startswith("_")])


def accepts(signature: inspect.Signature, count: int, names: tuple[str, ...]) -> bool:
    try:
        signature.bind(*range(count), **dict.fromkeys(names))
    except TypeError:
        return False
    return True


def differences(ours: Callable[..., Any], extra: int, real: inspect.Signature) -> list[tuple[int, tuple[str, ...]]]:
    """The calls that only one side accepts, if ``ours`` has ``extra`` more parameters in front."""
    own = signature_of(ours)
    names = {*real.parameters, *list(own.parameters)[extra + 1 :], "other_name"}
    calls = [(count, some) for count in range(5) for size in range(3) for some in combinations(sorted(names), size)]
    return [(count, some) for count, some in calls if accepts(own, count + extra, some) != accepts(real, count, some)]


def test_functions_have_their_real_signatures() -> None:
    lowerings = {function: ours for function, ours in library._LOWERINGS.items() if function not in (when, within)}
    found = {function: differences(ours, 1, real_signature(function)) for function, ours in lowerings.items()}
    assert {function: calls for function, calls in found.items() if calls} == {}


@pytest.mark.parametrize("cls", [tuple, list, deque, set, dict, Counter])
def test_methods_have_their_real_signatures(cls: type) -> None:
    methods = methods_of(Aggregate((), "dict", cls=cls) if cls is Counter else Aggregate((), cls.__name__))
    for name, ours in methods.items():
        real = real_signature(getattr(cls, name))
        without_self = real.replace(parameters=list(real.parameters.values())[1:])
        assert not differences(ours, 3, without_self), name


DEFINITIONS = "import operator\nfrom collections import deque\n"


@pytest.mark.parametrize(
    "body",
    [
        "self.out = sum(map(max, self.log, [0, 3], strict=self.flag)) + sum(map(abs, self.log, strict=True))",
        "self.out = sum(map(max, *[[1, self.x], [3, 0]]))",
        "self.out = reduce(operator.add, self.log, initial=2) + copy.copy(x=self.x)",
        "self.out = copy.replace(Ask(1), term=self.x).term + int('11', base=self.x + 2)",
        "self.out = Counter(a=self.x).most_common(n=1)[0][1] + defaultdict(int, {1: 2})[self.x]",
        "self.out = len(Counter(self.entry)) + len(Counter(self.s if self.flag else None)) + len(Counter(None))",
        "self.out = len(deque(self.log, maxlen=None)) + (self.role.split(sep='e')[0] == 'l')",
        "self.out = [0, 1, 2, 3, 0, 1, 2].index(self.x, self.a[0] - 1, -1)",
        "self.log = [1, 2, 1]\nself.out = self.log.index(1, self.x)",
        "table = {'a': 0}\ntable.update({'b': 1}, a=self.x)\nself.a.update()\nself.out = table['a'] + table['b']",
        "self.out = sum(map(operator.ne, self.log, sorted(self.s))) + max(self.Node, key=operator.neg)",
    ],
    ids=lambda body: body[11:50],
)
def test_optional_arguments_mean_what_they_mean_in_python(body: str) -> None:
    assert compare(body, states=12, definitions=DEFINITIONS).steps
