"""Lowering understands each node and field of this Python's grammar, or refuses it with its line."""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterator
from types import NoneType
from typing import Any, get_args

import pytest

from conclave.base.errors import ModelMistake
from conclave.semantics.frontend import lowering
from conclave.semantics.frontend.grammar import FIELDS, is_understood
from conclave.semantics.frontend.source import source_of
from tests.semantics.frontend.beside_python import compare, load

pytestmark = pytest.mark.quick

OUTSIDE_OF_FUNCTIONS = {"Module", "Interactive", "Expression", "FunctionType", "TypeIgnore"}
REFUSED_BY_TEXT = {"AsyncFor", "AsyncWith", "TypeAlias", "TemplateStr"}
PARTS_OF_REFUSED = {"ExceptHandler", "alias", "withitem", "Interpolation"}
REFUSED_FIELDS = {("comprehension", "is_async")}


def node_classes(base: Any = ast.AST) -> Iterator[Any]:
    """The concrete nodes. The interpreter gives each the docstring ``Name(fields)``, or just its name."""
    for cls in base.__subclasses__():
        if cls.__module__ == "ast" and cls.__doc__.partition("(")[0] == cls.__name__:
            yield cls
        yield from node_classes(cls)


def test_each_node_is_listed_or_refused_on_purpose() -> None:
    refused = {cls.__name__ for cls in lowering.REFUSED} | REFUSED_BY_TEXT | PARTS_OF_REFUSED | OUTSIDE_OF_FUNCTIONS
    assert {cls.__name__ for cls in node_classes()} - refused == FIELDS.keys()


def test_each_field_is_listed_and_may_be_none_where_the_grammar_says_so() -> None:
    for cls in (cls for cls in node_classes() if cls.__name__ in FIELDS):
        listed = FIELDS[cls.__name__]
        assert {name for name in cls._fields if (cls.__name__, name) not in REFUSED_FIELDS} == listed.keys()
        optional = {name for name in listed if NoneType in get_args(cls._field_types[name])}
        assert all(listed[name] for name in optional), cls


def sample(xs):
    for x in xs:
        match [-y for y in x]:
            case [first]:
                return abs(first, key=1)
    return None


@pytest.mark.parametrize("kind", ["FunctionDef", "arg", "For", "comprehension", "MatchSequence", "keyword", "Name"])
def test_a_field_of_a_later_python_is_refused_with_its_line(kind: str, monkeypatch: pytest.MonkeyPatch) -> None:
    node = next(node for node in ast.walk(source_of(sample).tree) if type(node).__name__ == kind)
    before = {refusal.problem for refusal in lowering.lower.__wrapped__(sample).refusals}
    monkeypatch.setitem(vars(node), "_fields", (*node._fields, "is_novel"))
    monkeypatch.setitem(vars(node), "is_novel", True)

    (refusal,) = (one for one in lowering.lower.__wrapped__(sample).refusals if one.problem not in before)
    assert "is not part of the language" in refusal.problem
    assert refusal.position is not None and refusal.position.line == getattr(node, "target", node).lineno


def test_a_new_node_or_a_newly_optional_field_is_not_understood() -> None:
    class Novel(ast.operator):
        pass

    one = ast.Constant(1)
    omitted: Any = None
    assert is_understood(ast.BinOp(one, ast.Add(), one))
    assert not is_understood(ast.BinOp(one, Novel(), one))
    assert not is_understood(ast.IfExp(one, one, omitted))


OPTIONAL_PARTS = """
def bare(a): return
def full[T, *V, **P](a: T, /, b=1, *c, d, e=2) -> T: return a
def defaults[T: int = int, *V = *tuple[int], **P = [int]](): pass
declared: int
given: int = 1
assert self.x < 9
assert self.x < 9, "too large"
if self.x > 8: raise
if self.x > 8: raise ValueError from None
self.out = len(self.log[:] + self.log[0:2:1]) + full(1, d=0) + len({**COST, 1: 2})
print(f"{self.x} {self.x:2}", u"")
match [{1: None}]:
    case [{1: 0}, *_] | [{1: True}] if self.flag: pass
    case [{1: None as value, **rest}, *others]: self.x = len(rest) + len(others)
    case _: pass
"""


def test_each_optional_field_works_with_and_without_a_value() -> None:
    assert compare(OPTIONAL_PARTS, states=4).steps == 4

    nodes = [node for node in ast.walk(ast.parse(OPTIONAL_PARTS)) if type(node).__name__ in FIELDS]
    seen = {(type(node).__name__, name, value is None) for node in nodes for name, value in ast.iter_fields(node)}
    optional = [(kind, name) for kind in FIELDS for name in FIELDS[kind] if FIELDS[kind][name]]
    untested = {field for field in optional if not {(*field, True), (*field, False)} <= seen}
    # The compiler of Python drops type comments. The others are refused, or are tested below.
    assert {field for field in untested if field[1] != "type_comment"} == {
        ("arguments", "kwarg"),
        ("keyword", "arg"),
        ("DictComp", "value"),
    }


@pytest.mark.parametrize(
    "statement",
    [
        "self.out = sum(v async for v in self.log)",
        "type Number = int",
        'print(t"{self.x}")',
        "self.out = self.log[0:1, 2]",
        "self.out = clamp(**{'x': 1})",
        "def inner(**options): pass",
    ],
)
def test_other_syntax_is_refused_with_its_line(statement: str) -> None:
    step = load(statement)["Plain"].step
    (refusal,) = lowering.lower(step).refusals
    assert refusal.position is not None and refusal.position.line == step.__code__.co_firstlineno + 1


if sys.version_info >= (3, 15):

    @pytest.mark.soundness
    @pytest.mark.parametrize(
        "value",
        [
            "{**table for table in ({0: self.x}, {1: 2, 0: 3}, self.a)}[0]",
            "sum({**{j: v} for j, v in enumerate(self.log) if v}.values())",
            "[*row for row in (self.log, [1])][0]",
            "len({*votes for votes in (self.s, self.t, [1])})",
            "next(*[6 // v] for v in [1, *self.log])",
            "sum([*[*row for row in rows] for rows in ([self.log], [[1], [2]])])",
        ],
    )
    def test_a_comprehension_unpacks_as_in_python(value: str) -> None:
        assert compare(f"self.out = {value}", states=12).steps

    def test_only_a_mapping_is_unpacked_into_a_dict() -> None:
        with pytest.raises(ModelMistake, match=r"\*\* before a list"):
            compare("self.out = len({**pairs for pairs in ([(1, 2)],)})", states=1)
