"""Models, actors and programs in the syntax of each Python, and the readers of bytecode, which differs among them."""

import sys
import textwrap
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation.operators import special_method
from conclave.engines.every_n.validation.sizes import _lines
from conclave.language.classes.bytecode import uses_in
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.systems.actors.line_tracer import lines_of, user_functions
from conclave.systems.actors.predicates import truth_of

pytestmark = pytest.mark.quick

HEAD = "from dataclasses import dataclass\nfrom typing import Annotated, Literal, NamedTuple\nfrom conclave import *\n"


def since(minor: int) -> Callable[[Any], Any]:
    """An older Python has no such test, since it lacks the syntax."""
    return lambda test: test if sys.version_info >= (3, minor) else None


def write(directory: Path, text: str) -> str:
    path = directory / "draft.py"
    path.write_text(HEAD + textwrap.dedent(text))
    return str(path)


def types_in(directory: Path, top: str, first: str, second: str) -> list[Any]:
    """Return the types of two variables in a model that also declares ``Node``."""
    body = f" Node = Range(3)\n a = Var({first})\n b = Var({second})\n @rule\n def go(self): self.a = self.a"
    model = find_model(write(directory, f"{top}\nclass M(Model):\n{body}"))()
    return list(model.variables.values())


def test_none_may_come_first_in_a_union(tmp_path):
    first, second = types_in(tmp_path, "", "None | Node", "Optional(Node)")
    assert first == second


@pytest.mark.parametrize(
    ("aliases", "aliased", "plain"),
    [
        ("type Id = Range(3)", "Id", "Range(3)"),
        ("type Id = Range(3)", "Annotated[int, Id] | None", "Optional(Range(3))"),
        ("type Kind = Literal['a', 'b']; type Other = Kind", "frozenset[Other]", "Set(Literal['a', 'b'])"),
        ("type Both = Ping | Pong | None", "Both | Ping | Bye", "Ping | Pong | Bye | None"),
        ("type Swapped[A, B] = tuple[B, A]", "Swapped[bool, Ping]", "tuple[Ping, bool]"),
        ("type Same[A] = A", "Same[Same[bool]]", "bool"),
    ],
)
def test_an_alias_is_the_type_that_it_names(tmp_path, aliases, aliased, plain):
    records = "".join(f"class {name}(NamedTuple):\n flag: bool\n" for name in ("Ping", "Pong", "Bye"))
    first, second = types_in(tmp_path, f"{aliases}\n{records}", aliased, plain)
    assert first == second


@pytest.mark.parametrize(
    ("alias", "problem"),
    [("tuple[bool, list[T]] | None", "T contains itself"), ("Missing", "define Missing above")],
)
def test_an_alias_without_a_meaning_is_refused(tmp_path, alias, problem):
    with pytest.raises(ModelMistake, match=problem):
        find_model(write(tmp_path, f"type T = {alias}\nclass M(Model):\n a = Var(T)"))


def test_a_generic_function_runs_in_the_replay(tmp_path):
    text = """
        def following[T](value: T) -> T:
            print(value)
            return value + 1
        class M(Model):
            k = Var(Range(3))
            @rule
            def go(self):
                when(self.k < 2)
                self.k = following(self.k)
            @invariant
            def small(self):
                return self.k < 2
    """
    assert list(check(write(tmp_path, text)).violated) == ["small"]


def test_fields_may_name_the_types_of_the_model(tmp_path):
    ping = "class Ping(NamedTuple):\n who: Annotated[int, Node]\n seen: frozenset[Node]"
    first, second = types_in(tmp_path, ping, "Ping", "Record(who=Node, seen=Set(Node))")
    assert first.types == second.types


def test_annotations_in_a_model_may_name_what_is_undefined(tmp_path):
    text = """
        class Ping(NamedTuple):
            k: Range(3)
            def following(self) -> Unknown:
                return Ping(self.k + 1)
        def below(bound):
            for limit in [bound]:
                def is_below(model: Unknown) -> Unknown:
                    return model.last.k < limit
                yield always(is_below)
        class M(Model):
            note: Unknown
            last = Var(Ping)
            @rule
            def go(self) -> Unknown:
                when(self.last.k < 2)
                self.last = self.last.following()
            @temporal
            def small(self) -> Unknown:
                return next(below(2))
    """
    assert list(check(write(tmp_path, text)).violated) == ["small"]


def test_annotations_in_an_actor_may_name_what_is_undefined(tmp_path):
    text = """
        @dataclass(frozen=True)
        class Hello:
            who: Unknown | None
        class A(Actor):
            claims = ()
            def on_start(self) -> Unknown:
                self.heard = False
                self.send(1 - self.me, Hello(self.me))
            def on_message(self, sender: Unknown, message: Hello | Unknown) -> None:
                self.heard = True
            @invariant
            def deaf(self) -> Unknown:
                return not self.heard
    """
    assert list(check(write(tmp_path, text), n=2).violated) == ["deaf"]


def test_an_actor_may_compute_with_paths(tmp_path):
    text = """
        import os.path, pathlib
        class A(Actor):
            claims = ()
            def on_start(self):
                self.send(self.me, pathlib.PurePath(os.path.normpath("/a/../b")).name)
            def on_message(self, sender, message):
                self.name = message
    """
    assert check(write(tmp_path, text), n=1).holds


def test_annotations_are_no_methods():
    class Plain:
        size: int

        def outer(self):
            def inner(
                value: int,
            ):
                return value

            return inner

    assert special_method(Plain) is None
    assert user_functions(Plain) == [Plain.outer]

    first = Plain.outer.__code__.co_firstlineno
    assert first + 2 not in lines_of(Plain.outer.__code__)


@since(15)
def test_a_model_may_import_lazily(tmp_path):
    (tmp_path / "lazy_limits.py").write_text("LIMIT = 2")
    text = """
        lazy from lazy_limits import LIMIT
        class M(Model):
            k = Var(Range(3))
            @rule
            def go(self):
                when(self.k < LIMIT)
                self.k += 1
    """
    assert check(write(tmp_path, text)).holds


@since(15)
def test_a_lazy_import_is_no_change_of_shared_data(tmp_path):
    text = """
        lazy import json
        class A(Actor):
            claims = ()
            def on_start(self):
                self.text = json.dumps(self.me)
                self.send(self.me, "hello")
            def on_message(self, sender, message):
                self.text = message
    """
    assert check(write(tmp_path, text), n=1).holds


def test_a_program_may_list_lazy_modules(tmp_path):
    text = """
        __lazy_modules__ = ["json"]
        import json, time
        class Node(Program):
            claims = ()
            def main(self):
                while True:
                    time.sleep(1)
    """
    assert check(write(tmp_path, text), n=1).holds


@pytest.mark.parametrize("iterator", ["cycle([0, 0, 0, 1])", "chain([0, 0], [0, 1])"])
def test_the_position_of_an_iterator_is_state_of_a_program(tmp_path, iterator):
    text = f"""
        import itertools, time
        class Node(Program):
            claims = ()
            value = 0
            def main(self):
                for self.value in itertools.{iterator}:
                    time.sleep(1)
            @invariant
            def zero(self):
                return self.value == 0
    """
    assert list(check(write(tmp_path, text), n=1).violated) == ["zero"]


@pytest.mark.filterwarnings("ignore:.*deprecated")
def test_a_warning_is_no_state_of_a_program(tmp_path):
    text = """
        import time
        class Node(Program):
            claims = ()
            def main(self):
                while True:
                    ~(self.me == 0)  # warns from Python 3.12 on
                    time.sleep(1)
    """
    path = write(tmp_path, text)
    behavior = Rebinder.of(find_model(path)(n=1)).for_search()._tables.behavior
    local = list(behavior.states.values())[-1]
    with warnings.catch_warnings():  # counts as a change of the filters
        assert behavior.key(behavior.replay(local)) == local.key


def test_a_comparison_with_any_constant_is_a_switch():
    def compare(self):
        return [self.a == -1, self.b == "", self.c == 7, self.d == 1000, self.e == self.f]

    assert [use.name for use in uses_in(compare) if use.is_switch] == ["a", "b", "c", "d"]


def test_a_predicate_that_forgets_return_is_refused():
    def forgetful(actor):
        actor.is_fine()

    with pytest.raises(ModelMistake, match="always returns None"):
        truth_of(None, forgetful)


def test_only_written_numbers_count_as_constants_beside_n():
    def rule(k, n):
        return k + n > 7 and all(flag for flag in k)

    tokens = [token for line in _lines(rule.__code__) for token in line]
    assert "n" in tokens
    assert [token for token in tokens if type(token) is int] == [7]
