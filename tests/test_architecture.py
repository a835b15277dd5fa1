"""The packages are in layers: each imports only from those below it."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from graphlib import TopologicalSorter
from pathlib import Path

import pytest

import conclave

PACKAGE = Path(conclave.__file__).parent
LAYERS = (
    "base", "language", "frontend", "runs", "transitions", "compiler", "native", "smt", "search", "audit", "liveness",
    "bdd", "confluence", "every_n", "probability", "counterexamples", "actors", "programs", "checking", "suites",
    "tolerance", "comparing", "reports", "systems", "command",
)  # fmt: skip
"""From the lowest up, as in ARCHITECTURE.md."""

CONTENT = ("models", "specs")
"""What the tool is about; it knows of the language alone."""

MAP = (Path(__file__).parent.parent / "ARCHITECTURE.md").read_text()


def layer_of(module: str) -> str | None:
    """The layer that a module below ``conclave`` is in."""
    layer = module.partition(".")[0]
    return layer if layer in LAYERS else None


def imports_of(path: Path) -> Iterator[tuple[int, str]]:
    """Line and name, below ``conclave``, of everything that a file imports, wherever in it."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.ImportFrom) and (node.module or "").partition(".")[0] == "conclave":
            above = (node.module or "").partition(".")[2]
            for alias in node.names:
                yield node.lineno, f"{above}.{alias.name}".lstrip(".")


def test_every_layer_is_in_the_order() -> None:
    modules = {path.relative_to(PACKAGE).with_suffix("") for path in PACKAGE.glob("**/*.py")}
    names = {".".join(module.parts) for module in modules} - {"__init__", "__main__", "errors"}
    assert {name for name in names if layer_of(name) is None and name.partition(".")[0] not in CONTENT} == set()


@pytest.mark.quick
def test_imports_point_one_way() -> None:
    upward = []
    for path in sorted(PACKAGE.glob("**/*.py")):
        own = layer_of(".".join(path.relative_to(PACKAGE).with_suffix("").parts))
        for line, name in imports_of(path) if own is not None else ():
            other = layer_of(name)
            if other is not None and LAYERS.index(other) > LAYERS.index(own):
                upward.append(f"{path.relative_to(PACKAGE)}:{line} imports {name}")
    assert upward == []


def test_the_compiler_reads_the_core_language_alone() -> None:
    for path in sorted(PACKAGE.glob("compiler/*.py")):
        assert not re.search(r"^\s*(import ast\b|from ast )|\.syntax\b|\.tree\b", path.read_text(), re.M), path.name


def run_time_imports(node: ast.AST) -> Iterator[str]:
    """The dotted names that are imported below a node, also inside functions, but not for type checking alone."""
    if isinstance(node, ast.Import):
        yield from (alias.name for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        assert node.level == 0, "imports are absolute"
        yield from (f"{node.module}.{alias.name}" for alias in node.names)
    elif isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING":
        for statement in node.orelse:
            yield from run_time_imports(statement)
    elif not isinstance(node, ast.expr):
        for child in ast.iter_child_nodes(node):
            yield from run_time_imports(child)


def test_no_modules_import_each_other_in_a_cycle_at_run_time() -> None:
    paths = {
        ".".join(path.relative_to(PACKAGE.parent).with_suffix("").parts).removesuffix(".__init__"): path
        for folder in (PACKAGE, *(PACKAGE / name for name in CONTENT))  # glob does not follow symbolic links
        for path in folder.glob("**/*.py")
    }
    imported = {
        module: {name if name in paths else name.rpartition(".")[0] for name in run_time_imports(ast.parse(text))}
        for module, path in paths.items()
        if (text := path.read_text())
    }
    assert "conclave.checking.sizes.sizing" in imported["conclave.checking.run_engine"]  # an import inside a function
    TopologicalSorter(imported).prepare()


def test_the_front_end_and_the_compiler_have_no_circles_of_imports() -> None:
    paths = [*PACKAGE.glob("frontend/*.py"), *PACKAGE.glob("compiler/*.py")]
    needs = {
        f"{path.parent.name}.{path.stem}": [".".join(name.split(".")[:2]) for _, name in imports_of(path)]
        for path in paths
    }
    TopologicalSorter(needs).prepare()


def test_actors_and_programs_have_no_circles_of_imports_even_for_types() -> None:
    needs = {}
    for path in (*PACKAGE.glob("actors/*.py"), *PACKAGE.glob("programs/**/*.py")):
        module = ".".join(path.relative_to(PACKAGE).with_suffix("").parts)
        needs[module] = {one for _, name in imports_of(path) for one in (name, name.rpartition(".")[0])}
    TopologicalSorter(needs).prepare()


def test_proofs_for_every_n_read_the_core_language_alone() -> None:
    for path in sorted(PACKAGE.glob("every_n/**/*.py")):
        assert not re.search(r"^\s*(import ast\b|from ast )|\.syntax\b|\.tree\b", path.read_text(), re.M), path.name


def test_the_stages_of_a_proof_import_one_way() -> None:
    stages = ("translation", "invariants", "validation", "guessing", "termination")
    for k, stage in enumerate(stages):
        later = tuple(f"every_n.{one}." for one in stages[k + 1 :])
        for path in sorted(PACKAGE.glob(f"every_n/{stage}/*.py")):
            assert [name for _, name in imports_of(path) if name.startswith(later)] == [], path.name


def test_annotations_are_read_in_one_place() -> None:
    reads = re.compile(r"__annotat|annotationlib\.|get_annotations|get_type_hints|inspect\.signature|getfullargspec")
    readers = []
    for folder in (PACKAGE, *(PACKAGE / name for name in CONTENT)):
        for path in folder.glob("**/*.py"):
            text = path.read_text()
            if reads.search(text) or re.search(r"^\s*from inspect import .*\bsignature\b", text, re.M):
                readers.append(str(path.relative_to(PACKAGE)))
    assert readers == ["base/annotations.py"]


def test_the_map_has_the_layers_in_their_order() -> None:
    table = MAP.partition("## Packages")[2].partition("\n## ")[0]
    rows = re.findall(r"^\| `([^`]+)`", table, re.M)
    assert [row.removesuffix(".py").strip("/").replace("/", ".") for row in rows] == list(LAYERS)


def test_every_path_on_the_map_exists() -> None:
    paths = re.findall(r"`([\w/-]+(?:/|\.\w+))`", MAP)
    top = Path(__file__).parent.parent
    assert len(paths) > 50
    assert [path for path in paths if not (top / path).exists() and not (PACKAGE / path).exists()] == []
