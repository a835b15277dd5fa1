"""One statement says one thing, packages keep out of each other's private attributes, and tests can fail."""

import ast
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.editing import edited
from tests.layers import PACKAGE, PACKAGES

FOREIGN = {"_replace", "_fields", "_asdict", "_attributes", "_when", "_loop", "_selector", "_exit", "_path", "_for"}
"""Attributes of named tuples, of syntax trees, and of the objects of asyncio, selectors and importlib.metadata."""
FOREIGN |= {"_threads"}  # of a ThreadPoolExecutor
FOREIGN |= {"_bootstrap", "_resolve_name"}  # of importlib
FOREIGN |= {"_actions"}  # of argparse
INHERITED = {"systems/programs": {"_tables", "_runtime"}}
"""``Program`` and its model derive from those of actors. A descriptor and a ``lambda m`` read their own attributes."""

TESTS = Path(__file__).parent

pytestmark = pytest.mark.quick


def nodes_of(package: str, kinds: Any) -> Iterator[tuple[str, Any]]:
    for path in sorted((PACKAGE / package).rglob("*.py")):
        file = path.relative_to(PACKAGE)
        if package == "command" and file.is_relative_to("command/reports"):
            continue
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, kinds):
                yield f"{file}:{node.lineno}", node


def joins_unrelated_assignments(node: ast.AST) -> bool:
    """``a, b = x, y`` is fine only if it has to be simultaneous, as in a swap: a value reads an earlier target."""
    if not (isinstance(node, ast.Assign) and isinstance(node.value, ast.Tuple)):
        return False
    target = node.targets[0]
    if not isinstance(target, ast.Tuple) or any(isinstance(part, ast.Starred) for part in node.value.elts):
        return False
    for k, written in enumerate(target.elts):
        read_later = {ast.unparse(part) for value in node.value.elts[k + 1 :] for part in ast.walk(value)}
        if ast.unparse(written) in read_later:
            return False
    return True


def nests_conditional_expressions(node: ast.AST) -> bool:
    return isinstance(node, ast.IfExp) and any(isinstance(part, ast.IfExp) for part in ast.iter_child_nodes(node))


@pytest.mark.parametrize("package", PACKAGES)
def test_one_statement_says_one_thing(package: str) -> None:
    is_squeezed = lambda node: joins_unrelated_assignments(node) or nests_conditional_expressions(node)  # noqa: E731
    assert [place for place, node in nodes_of(package, ast.Assign | ast.IfExp) if is_squeezed(node)] == []


@pytest.mark.parametrize(
    ("source", "is_joined", "is_nested"),
    [
        ("a, b = x, y", True, False),
        ("a, b = b, a", False, False),
        ("a, b = pair", False, False),
        ("x if p else y if q else z", False, True),
        ("x if p else y", False, False),
    ],
)
def test_what_counts_as_squeezed(source: str, is_joined: bool, is_nested: bool) -> None:
    nodes = list(ast.walk(ast.parse(source)))
    assert any(map(joins_unrelated_assignments, nodes)) == is_joined
    assert any(map(nests_conditional_expressions, nodes)) == is_nested


def private_names_of(package: str) -> tuple[set[str], list[tuple[str, str]]]:
    """The names that a package defines, and the place and name of each attribute that it reads of other objects."""
    defined, read = set(), []
    for place, node in nodes_of(package, ast.Attribute | ast.Name | ast.FunctionDef):
        name = getattr(node, "attr", None) or getattr(node, "id", None) or node.name
        if not name.startswith("_") or name.endswith("_"):
            continue
        if isinstance(node, ast.FunctionDef) or isinstance(node.ctx, ast.Store):
            defined.add(name)
        elif isinstance(node, ast.Attribute) and ast.unparse(node.value) not in ("self", "cls", "super()"):
            read.append((place, name))
    return defined, read


def test_no_private_attribute_is_read_from_another_package() -> None:
    names = {package: private_names_of(package) for package in PACKAGES}
    ours = set().union(*(defined for defined, _ in names.values())) - FOREIGN
    reads = []
    for package, (defined, read) in names.items():
        forbidden = ours - defined - INHERITED.get(package, set())
        reads += [f"{place} {name}" for place, name in read if name in forbidden]
    assert reads == []


def assertions_in(node: ast.AST) -> set[ast.Assert]:
    return {part for part in ast.walk(node) if isinstance(part, ast.Assert)}


def test_no_test_has_all_its_assertions_inside_suppress() -> None:
    """Such a test passes if its subject refuses everything."""
    texts = (path.read_text() for path in TESTS.rglob("test_*.py"))
    for function in (node for text in texts if "suppress(" in text for node in ast.parse(text).body):
        blocks = (node for node in ast.walk(function) if isinstance(node, ast.With))
        suppressing = [block for block in blocks if any("suppress(" in ast.unparse(item) for item in block.items)]
        inside = set().union(*map(assertions_in, suppressing))
        assert not inside or inside < assertions_in(function), function.name


def places_of(is_wrong: Callable[[ast.AST], bool], pattern: str, *folders: Path) -> list[str]:
    """Find nodes in the files that match a pattern, except for those that earlier releases stored."""
    texts = {path: path.read_text() for folder in folders for path in sorted(folder.rglob("*.py"))}
    return [
        f"{path.relative_to(TESTS.parent)}:{node.lineno}"
        for path, text in texts.items()
        if TESTS / "released" not in path.parents[1:] and re.search(pattern, text)
        for node in ast.walk(ast.parse(text))
        if is_wrong(node)
    ]


def imports_a_test_file(node: ast.AST) -> bool:
    if not isinstance(node, ast.Import | ast.ImportFrom):
        return False
    names = [getattr(node, "module", None) or "", *(alias.name for alias in node.names)]
    return any(part.startswith("test_") for name in names for part in name.split("."))


def test_nothing_imports_a_test_file() -> None:
    """What tests share belongs in a plain module beside them."""
    assert places_of(imports_a_test_file, r"[ .(]test_\w+(?![\w(])", TESTS, TESTS.with_name("benchmarks")) == []


def edits_unchecked(node: ast.AST) -> bool:
    """Whether it calls ``replace`` on a constant, on a formatted constant, or on the text of a file."""
    if not (isinstance(node, ast.Attribute) and node.attr == "replace"):
        return False
    return bool(re.fullmatch(r"[A-Z_]{2,}(\.format\(.*\))?|.*\.read_text\(.*\)", ast.unparse(node.value)))


def test_an_edit_of_a_text_fails_if_it_matches_nothing() -> None:
    """Write ``edited(text, old, new)``, from ``tests/editing.py``."""
    assert places_of(edits_unchecked, r"\.replace\(", TESTS) == []
    assert edited("a a a", "a", "b") == "b b b"
    assert edited("a a a", "a", "b", 2) == "b b a"
    with pytest.raises(AssertionError, match="matches nothing: 'c'"):
        edited("a a a", "c", "b")


def builds_a_command(node: ast.AST) -> bool:
    """Whether it puts a value into a command of ours, or joins the words of one."""
    if isinstance(node, ast.List):
        return ast.unparse(node).startswith(("['conclave', '", "['conclave', s"))
    commands = "run|check|replay|faults|diff|upgrade|settings|failover|mutate|export|explore|explain|graph|chance|serve"
    return isinstance(node, ast.JoinedStr) and bool(re.search(rf"conclave ({commands})( -\S+)* {{", ast.unparse(node)))


def test_one_function_writes_each_command() -> None:
    """Call ``command_line``, which quotes. The gallery has only the names of shipped models."""
    places = places_of(builds_a_command, r"conclave[ '\"]", PACKAGE)
    assert [place for place in places if "manual/gallery.py" not in place] == []


@pytest.mark.parametrize(
    ("source", "rule", "is_wrong"),
    [
        ("f'try conclave check --record {suite}'", builds_a_command, True),
        ("shlex.join(['conclave', 'run', name])", builds_a_command, True),
        ("f'{problem}: use conclave run'", builds_a_command, False),
        ("from tests.laws.test_cases import VERDICTS", imports_a_test_file, True),
        ("from tests.laws import question, test_cases", imports_a_test_file, True),
        ("from .test_cases import VERDICTS", imports_a_test_file, True),
        ("import tests.laws.test_cases", imports_a_test_file, True),
        ("from tests.laws.question import latest_case", imports_a_test_file, False),
        ("MODEL.replace('a', 'b')", edits_unchecked, True),
        ("MODEL.format(n=2).replace('a', 'b')", edits_unchecked, True),
        ("Path(file).read_text().replace('a', 'b')", edits_unchecked, True),
        ("output.replace('a', 'b')", edits_unchecked, False),
    ],
)
def test_what_tests_may_not_write(source: str, rule: Callable[[ast.AST], bool], is_wrong: bool) -> None:
    assert any(map(rule, ast.walk(ast.parse(source)))) == is_wrong
