"""Mutants: where mistakes are made, and where they are not."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

from conclave import Model, Var, rule
from conclave.base.errors import UsageError
from conclave.loading.find_model import find_model
from conclave.models.bully import Bully
from conclave.regression.comparing.mutants import mutants_of, mutations_in

SOURCE = '''"""Ä model."""

from conclave import Model, Range, Var, invariant, rule, when


def most(m):
    return 2 + 1


class Counter(Model):
    x = Var(Range(9), initial=lambda m: most(m) - 3)

    @rule
    def count(self):
        when(self.may_count() and "ä" != "b")
        self.x += 1

    def may_count(self):
        return self.x < most(self)

    def nobody_calls_this(self):
        self.x = 0

    @invariant
    def small(self):
        return self.is_small()

    def is_small(self):
        return self.x < 4
'''
VARIANT = """from counter import Counter


class Variant(Counter):
    def may_count(self):
        return self.x == 2

    def is_small(self):
        return self.x == 3
"""


@pytest.fixture
def counter(tmp_path: Path) -> type[Model]:
    file = tmp_path / "counter.py"
    file.write_text(SOURCE)
    return find_model(str(file))


@pytest.mark.quick
def test_only_rules_are_mutated(counter: type[Model]) -> None:
    found = [(one.position.line, one.kind, one.lines[1]) for one in mutants_of(counter)]
    assert found == [
        (15, "a guard is dropped", "pass"),
        (15, "and is or", "when(self.may_count() or 'ä' != 'b')"),
        (15, "a condition is dropped", "when('ä' != 'b')"),
        (15, "a condition is dropped", "when(self.may_count())"),
        (15, "a comparison is turned", "when(self.may_count() and 'ä' == 'b')"),
        (16, "a variable is not set", "pass"),
        (19, "a comparison is turned", "return self.x > most(self)"),
        (19, "a comparison is off by one", "return self.x <= most(self)"),
    ]


def test_a_variant_in_another_file(counter: type[Model], tmp_path: Path) -> None:
    variant = tmp_path / "variant.py"
    variant.write_text(VARIANT)
    found = mutants_of(find_model(str(variant)))
    assert [(one.position.line, one.lines[1]) for one in found] == [(6, "return self.x != 2")]
    assert found[0].load().rule_names == ("count",)


def test_a_mutant_is_a_model_of_its_own(counter: type[Model]) -> None:
    stays = next(one for one in mutants_of(counter) if one.position.line == 16).load()
    assert stays is not counter
    for kind, expected in ((counter, 1), (stays, 0)):
        model = kind()
        model.count()  # type: ignore[attr-defined]
        assert model.x == expected  # type: ignore[attr-defined]


def test_crash_effects_are_mutated_but_properties_are_not() -> None:
    changed = {(str(one.file), one.position.line) for one in mutants_of(Bully)}
    bodies = {}
    for name in ("forget", "is_leader", "leader_of", "room", "tell"):
        code = getattr(Bully, name).__code__
        bodies[name] = any((code.co_filename, line) in changed for _, _, line in code.co_lines())
    assert bodies == {"forget": True, "is_leader": False, "leader_of": False, "room": False, "tell": True}


def test_a_model_without_a_file() -> None:
    class Here(Model):
        x = Var(bool)

        @rule
        def step(self) -> None:
            self.x = True

    Here.__module__ = "nowhere"
    with pytest.raises(UsageError, match="Here is not defined in a file"):
        mutants_of(Here)


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("when(self.idle)", {"a guard is dropped: pass"}),
        ("if a < 2: pass", {"a comparison is turned: a > 2", "a comparison is off by one: a <= 2"}),
        ("if not a: pass", {"not is dropped: a"}),
        (
            "if a and b and c: pass",
            {
                "and is or: a or b or c",
                "a condition is dropped: b and c",
                "a condition is dropped: a and c",
                "a condition is dropped: a and b",
            },
        ),
        ("if (a or b) and c: pass", {
            "and is or: (a or b) or c",
            "a condition is dropped: c",
            "a condition is dropped: a or b",
            "or is and: (a and b)",
            "a condition is dropped: b",
            "a condition is dropped: a",
        }),
        (
            "self.net.send(i, j, 5)",
            {
                "a message is not sent: pass",
                "a message is sent twice: self.net.send(i, j, 5); self.net.send(i, j, 5)",
                "the wrong peer: self.net.send(j, i, 5)",
            },
        ),
        ("self.start(i)", {"a call is dropped: pass"}),
        ("self.x[i] = min(a, b)", {"a variable is not set: pass", "min is max: max(a, b)"}),
        ("self.x += 1", {"a variable is not set: pass"}),
        ("return (i + 1) % n", {"plus and minus are mixed up: (i - 1)"}),
        ("x = -(a + b)", {"plus and minus are mixed up: (a - b)"}),
        ("x = a < 2 and b", {
            "a comparison is turned: a > 2",
            "a comparison is off by one: a <= 2",
            "and is or: a < 2 or b",
            "a condition is dropped: b",
            "a condition is dropped: a < 2",
        }),
        ("local = 5", set()),
        ('"""Words."""', set()),
    ],
)  # fmt: skip
def test_mistakes(code: str, expected: set[str]) -> None:
    function = ast.parse(f"def f():\n    {code}").body[0]
    assert isinstance(function, ast.FunctionDef)
    assert {f"{kind}: {text}" for _, kind, text in mutations_in(function)} == expected
