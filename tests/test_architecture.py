"""Imports point one way, from layer to layer and from package to package, and the map and the guides are true."""

from __future__ import annotations

import ast
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import cache
from pathlib import Path
from typing import NamedTuple

import networkx
import pytest

from tests.layers import CONTENT, LAYERS, PACKAGE, PACKAGES
from tests.trusted_core import CORE_FOR_SYSTEMS, DOORS, TOOL_ENTRIES, TOOLS, is_trusted, part_of

TOP = Path(__file__).parent.parent

WAY_TO_A_VERDICT = ("loading", "verdicts", "workers", "questions", "refuting", "hints", "checking", "explaining")
CHECKER = ("base", "language", "semantics", "engines", *WAY_TO_A_VERDICT)
"""The layers that check a model. They know nothing of real code, suites and commands."""


FRONT_DOORS = ("__init__", "__main__", "errors", "actors")
"""Public import paths, which only forward."""

CIRCLES_FOR_TYPES = {
    ("specs.proofs.", "models."): "A proof continues the class of its model, which loads it.",
    ("loading.versions.mix", "loading.versions.merging"): "A mix knows the merge that has derived its class.",
}
"""Imports that close a circle for type checkers alone: how the names of both modules begin, and the reason."""

MAP = (TOP / "ARCHITECTURE.md").read_text()

pytestmark = pytest.mark.quick


class Module(NamedTuple):
    file: str
    """Its path below the package."""
    text: str
    docstring: str
    imports: frozenset[str]
    """The dotted names that it may import, wherever in it, and in whatever way."""
    imports_at_run_time: frozenset[str]
    """Those that are not only for type checkers."""


def is_dynamic_import(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and ast.unparse(node.func) in ("import_module", "importlib.import_module")


def only_compared(nodes: list[ast.AST]) -> set[ast.AST | None]:
    """Return the operands of comparisons, and the keys of dictionaries if the module imports nothing by name."""
    operands = {one for node in nodes if isinstance(node, ast.Compare) for one in (node.left, *node.comparators)}
    if any(map(is_dynamic_import, nodes)):
        return {*operands}
    return {*operands, *(key for node in nodes if isinstance(node, ast.Dict) for key in node.keys)}


def only_for_types(nodes: list[ast.AST]) -> set[ast.AST]:
    blocks = (
        node.body for node in nodes if isinstance(node, ast.If) and getattr(node.test, "id", "") == "TYPE_CHECKING"
    )
    return {statement for block in blocks for statement in block}


def imported_names(nodes: list[ast.AST], own: str) -> Iterator[str]:
    """A string that is a name of ours counts as an import, unless it ends with a dot and so is only a prefix."""
    for node in nodes:
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, "imports are absolute"
            yield from (f"{node.module}.{alias.name}" for alias in node.names)
        elif isinstance(node, ast.Constant) and re.fullmatch(r"conclave(\.\w+)+", str(node.value)):
            yield str(node.value)
        elif isinstance(node, ast.Call) and is_dynamic_import(node):
            yield from (computed_name(name, own) for name in node.args if isinstance(name, ast.JoinedStr))


def computed_name(name: ast.JoinedStr, own: str) -> str:
    """An f-string as a pattern, in which ``*`` stands for a computed name."""
    known = {"__package__": own.rpartition(".")[0], "__name__": own}
    parts = (
        known.get(ast.unparse(part.value), "*") if isinstance(part, ast.FormattedValue) else ast.literal_eval(part)
        for part in name.values
    )
    return "".join(parts)


def module_of(file: str, text: str) -> tuple[str, Module]:
    name = ".".join(["conclave", *file.removesuffix(".py").split("/")]).removesuffix(".__init__")
    tree = ast.parse(text)
    nodes = list(ast.walk(tree))
    for_types = only_for_types(nodes)
    at_run_time = frozenset(imported_names([*{*nodes} - only_compared(nodes) - for_types], name))
    imports = at_run_time.union(imported_names([*for_types], name))
    return name, Module(file, text, ast.get_docstring(tree) or "", imports, at_run_time)


@cache
def modules() -> dict[str, Module]:
    folders = (PACKAGE, *(PACKAGE / name for name in CONTENT))  # glob does not follow symbolic links
    paths = sorted(path for folder in folders for path in folder.glob("**/*.py"))
    return dict(module_of(str(path.relative_to(PACKAGE)), path.read_text()) for path in paths)


def graph_of(known: dict[str, Module]) -> networkx.DiGraph:
    graph = networkx.DiGraph()
    graph.add_nodes_from(known)
    for importer, module in known.items():
        for name in module.imports:
            above = name.rpartition(".")[0]
            if name.endswith(".*"):
                targets = [one for one in known if one.rpartition(".")[0] == above]
            else:
                targets = [name if name in known else above]
            graph.add_edges_from((importer, one) for one in targets if one in known and one != importer)
    return graph


@cache
def import_graph() -> networkx.DiGraph:
    return graph_of(modules())


def circles_in(graph: networkx.DiGraph) -> list[list[str]]:
    return [sorted(part) for part in networkx.strongly_connected_components(graph) if len(part) > 1]


def rank_of(name: str) -> int | None:
    """The place of a module's package in the order."""
    file = modules()[name].file
    return next((k for k, package in enumerate(PACKAGES) if file.startswith(f"{package}/")), None)


def files_below(*folders: str) -> list[Module]:
    found = [one for one in modules().values() if one.file.startswith(tuple(f"{folder}/" for folder in folders))]
    assert found
    return found


def test_every_module_has_a_place_in_the_order() -> None:
    placeless = {modules()[name].file for name in modules() if rank_of(name) is None}
    placeless -= {f"{layer}/__init__.py" for layer in LAYERS}
    assert {file for file in placeless if re.split("[/.]", file)[0] not in (*CONTENT, *FRONT_DOORS)} == set()


def test_imports_point_one_way() -> None:
    ranks = {name: rank for name in modules() if (rank := rank_of(name)) is not None}
    edges = [(low, high) for low, high in import_graph().edges if low in ranks and high in ranks]
    assert [f"{low} imports {high}" for low, high in edges if ranks[high] > ranks[low]] == []


def names_imported(by: Callable[[str], bool], parts: Iterable[str]) -> dict[str, set[str]]:
    """Return for each file of these parts the names in it that are imported ``by`` some file."""
    wanted = {*parts}
    found = defaultdict(set)
    for importer, imported in import_graph().edges:
        if by(modules()[importer].file) and part_of(file := modules()[imported].file) in wanted:
            names = (name.rpartition(".") for name in modules()[importer].imports)
            found[file] |= {name for module, _, name in names if module == imported}
    return found


def test_every_module_of_the_checker_is_in_the_core_or_a_tool_or_untrusted() -> None:
    assert [one.file for one in files_below(*CHECKER) if part_of(one.file) is None] == ["engines/__init__.py"]


def test_trusted_code_reaches_untrusted_code_only_through_the_doors() -> None:
    imported = names_imported(lambda file: is_trusted(file) and not file.startswith("systems/"), ["untrusted"])
    assert imported == {file: {*door.names.split()} for file, door in DOORS.items()}


def test_the_core_enters_the_tools_only_at_the_listed_modules() -> None:
    assert names_imported(lambda file: part_of(file) == "core", TOOLS).keys() == {*TOOL_ENTRIES}


def test_systems_imports_only_the_listed_modules_of_the_checker() -> None:
    """If this fails since an import has gone, shorten the list."""
    imported = names_imported(lambda file: file.startswith("systems/"), ["core", "untrusted", *TOOLS])
    listed = {f"{folder}/{name}.py" for folder, names in CORE_FOR_SYSTEMS.items() for name in names.split()}
    assert {file for file in imported if file.startswith(CHECKER)} == listed


def lines_of(part: str) -> int:
    return sum(one.text.count("\n") for one in modules().values() if part_of(one.file) == part)


@pytest.mark.parametrize("part", ["core", *TOOLS, "untrusted"])
def test_the_map_gives_the_lines_of_the_core_and_of_each_tool(part: str) -> None:
    (size,) = re.findall(rf"^\| \*\*{part}\*\* \| (\d[\d ]*) \|", MAP, re.M)
    assert int(size.replace(" ", "")) == pytest.approx(lines_of(part), rel=0.03)


def test_the_core_stays_small() -> None:
    """Move what only explains or proposes out of the core, and do not raise this limit for it."""
    assert lines_of("core") < 70_000


PARTS = {
    "verdicts": "evidence decision claims offsets suspend_lengths cutoffs knowledge timing violations",
    "questions": (
        "time_method tie_tick follow_up ahead fault_kinds simplest unknown ledger backstops extras spurious search "
        "search_sequence sizes lifted"
    ),
    "checking": (
        "engine tick_features race_limit settled_start sizing answers dispatch quantitative beyond further "
        "scopes plan agenda drift timed_cluster zone_checkpoint run_engine isolated_failover adapters settings "
        "verify_certificate"
    ),
}


def test_the_parts_of_the_layers_of_a_check_import_one_way() -> None:
    """The exception is the registry, which finds the engines: they ask each other by name."""
    upward = set()
    for layer, listed in PARTS.items():
        order = listed.split()
        edges = (edge for edge in import_graph().edges if all(name.startswith(f"conclave.{layer}.") for name in edge))
        parts = {(importer.split(".")[2], imported.split(".")[2]) for importer, imported in edges}
        upward |= {(low, high) for low, high in parts if order.index(low) < order.index(high)}
    assert upward == {("engine", "adapters")}


MAKERS_OF_ANSWERS = (
    "verdicts/violations.py",
    "checking/adapters/",
    "checking/answers/",
    "checking/sizing.py",
    "questions/sizes/saturation.py",
    "questions/spurious.py",
    "questions/unknown.py",
    "questions/ahead.py",
    "checking/beyond/unbounded_search.py",
    "refuting/walks/findings.py",
    "refuting/saved/replaying.py",
)
"""They put together the answer to a single question, which is evidence for ``decision.py``."""


def edits_verdicts(text: str) -> bool:
    return bool(re.search(r"\b(as_unknown|withheld|with_assumptions|withdraw_uncovered)\(|\b(verdicts|outcome)=", text))


def test_only_the_decision_revises_the_answer_of_an_engine() -> None:
    """Afterwards, a counterexample may only be exchanged for a simpler one, or get others beside it."""
    files = files_below(*WAY_TO_A_VERDICT)
    with_verdicts = (one for one in files if not one.file.startswith("explaining/why/"))  # its outcomes are of steps
    editors = {one.file for one in with_verdicts if edits_verdicts(one.text)}
    others = {file for file in editors if not file.startswith(MAKERS_OF_ANSWERS)}
    assert others == {"verdicts/decision.py", "explaining/shrinking/simplification.py", "explaining/several/listing.py"}


def functions_that_call(is_wanted: Callable[[ast.Call], bool], word: str) -> set[str]:
    """Return each function of the source that has such a call, as "file::name". The call contains ``word``."""
    files = (path for path in PACKAGE.rglob("*.py") if word in path.read_text())
    return {
        f"{path.relative_to(PACKAGE)}::{function.name}"
        for path in files
        for function in ast.walk(ast.parse(path.read_text()))
        if isinstance(function, ast.FunctionDef)
        and any(isinstance(node, ast.Call) and is_wanted(node) for node in ast.walk(function))
    }


def test_one_function_changes_the_limits_of_a_proof() -> None:
    def sets_limits(call: ast.Call) -> bool:
        may_make_verdict = ast.unparse(call.func).endswith(("replace", "Verdict", "revise_proof", "ProofDetails"))
        return may_make_verdict and any(keyword.arg in ("bounded_by", "proof") for keyword in call.keywords)

    assert functions_that_call(sets_limits, "bounded_by") == {
        "semantics/results/verdict.py::revise_proof",  # only as its callers say
        "verdicts/decision.py::revise_limits",
        "semantics/results/verdict.py::as_unknown",  # what remains is no proof
        # These copy the limits of proofs into a summary: of several proofs, or of a time without a leader.
        "checking/settings/answer.py::_add_formula",
        "regression/faults/rows.py::_weakest",
        "regression/faults/job.py::_with_proofs",
        "checking/isolated_failover.py::_measured",
        "command/show_verdicts.py::_isolated_failover_line",
    }


def test_only_the_decision_exchanges_a_proof_for_a_wider_one() -> None:
    def exchanges_proof(call: ast.Call) -> bool:
        return ast.unparse(call.func).endswith(".with_proof") and "revise_limits(" not in ast.unparse(call)

    assert functions_that_call(exchanges_proof, "with_proof") == {
        "verdicts/decision.py::_with_evidence",
        "semantics/results/verdict.py::within_first_limits",  # it goes back to the narrower proof
    }


def test_the_decision_asks_no_engine_and_no_clock() -> None:
    allowed = (
        "__future__.",
        "collections.",
        "dataclasses.",
        "functools.",
        "typing.",
        "conclave.verdicts.evidence.",
        "conclave.semantics.results.",
    )
    imports = modules()["conclave.verdicts.decision"].imports
    assert {name for name in imports if not name.startswith(allowed)} == {"conclave.language.properties.NO_MODEL_ERROR"}


def test_no_verdict_depends_on_the_number_of_a_version() -> None:
    files = files_below(*WAY_TO_A_VERDICT)
    deciding = (one for one in files if not one.file.startswith("loading/"))
    assert [one.file for one in deciding if re.search(r'"0\.\d+\.\d+"|version_key', one.text)] == []


def circles_without(known: dict[str, Module], excused: Iterable[tuple[str, str]]) -> list[list[str]]:
    """Return the circles that remain without the ``excused`` imports for types."""
    known = dict(known)
    for importer, imported in excused:
        for name, module in known.items():
            if name.startswith(f"conclave.{importer}"):
                others = {one for one in module.imports if not one.startswith(f"conclave.{imported}")}
                known[name] = module._replace(imports=module.imports_at_run_time | others)

    known.pop("conclave", None)  # models import their names from it, and it loads nothing until it is asked
    return circles_in(graph_of(known))


def test_no_modules_import_each_other_in_a_circle() -> None:
    assert circles_without(modules(), CIRCLES_FOR_TYPES) == []


@pytest.mark.parametrize("circle", CIRCLES_FOR_TYPES, ids=" to ".join)
def test_a_listed_circle_for_types_still_exists(circle: tuple[str, str]) -> None:
    assert circles_without(modules(), CIRCLES_FOR_TYPES.keys() - {circle}) != []


@pytest.mark.parametrize(
    ("closing", "is_circle"),
    [
        ("if TYPE_CHECKING:\n    import conclave.layer.high", False),
        ("if TYPE_CHECKING:\n    import conclave.layer.high\nelse:\n    import conclave.layer.high", True),
        ("def later():\n    import conclave.layer.high", True),
    ],
)
def test_a_circle_for_types_excuses_no_import_at_run_time(closing: str, is_circle: bool) -> None:
    known = dict([module_of("layer/high.py", "from conclave.layer import low"), module_of("layer/low.py", closing)])
    assert bool(circles_without(known, [("layer.low", "layer.high")])) == is_circle


@pytest.mark.parametrize("text", ["'conclave.layer.high' in sys.modules", "GAINED = {'conclave.layer.high': 1}"])
def test_a_name_that_is_only_compared_is_no_import(text: str) -> None:
    assert module_of("layer/low.py", text)[1].imports == set()


@pytest.mark.parametrize(
    "closing",
    [
        "def later():\n    from conclave.layer.high import name",
        "if TYPE_CHECKING:\n    import conclave.layer.high",
        "import_module('conclave.layer.high').name",
        "HIGH = 'conclave.layer.high'",
        "for name in {'conclave.layer.high': 1}:\n    import_module(name)",
        "import_module(f'{__package__}.high')",
        "import_module(f'conclave.layer.{name}')",
    ],
)
def test_a_circle_is_seen_however_it_is_closed(closing: str) -> None:
    high = module_of("layer/high.py", "from conclave.layer import low")
    assert circles_in(graph_of(dict([high, module_of("layer/low.py", "")]))) == []
    assert circles_in(graph_of(dict([high, module_of("layer/low.py", closing)]))) != []


def test_the_checker_does_not_name_the_layers_above_it() -> None:
    above = "|".join(layer for layer in LAYERS if layer not in CHECKER)
    assert [one.file for one in files_below(*CHECKER) if re.search(rf"conclave\.({above})\b", one.text)] == []


def test_a_prefix_of_module_names_fits_a_module() -> None:
    """Code that compares ``__module__`` with a string would change silently if the module moved."""
    for module in modules().values():
        for prefix in re.findall(r'"(conclave\.[a-z_]+\.[a-z_.]*)"', module.text):
            assert any(f"{name}.".startswith(prefix) for name in modules()), module.file


def test_the_compiler_and_the_proofs_for_every_n_read_the_core_language_alone() -> None:
    for module in files_below("semantics/compiler", "engines/every_n"):
        assert not re.search(r"^\s*(import ast\b|from ast )|\.syntax\b|\.tree\b", module.text, re.M), module.file


def test_the_stages_of_a_proof_import_one_way() -> None:
    stages = ("translation", "invariants", "validation", "guessing", "termination")
    for k, stage in enumerate(stages):
        later = tuple(f"conclave.engines.every_n.{one}." for one in stages[k + 1 :])
        for module in files_below(f"engines/every_n/{stage}"):
            assert [name for name in module.imports if name.startswith(later)] == [], module.file


def test_annotations_are_read_in_one_place() -> None:
    reads = r"__annotat|annotationlib\.|get_annotations|get_type_hints|inspect\.signature|getfullargspec"
    reads += r"|^\s*from inspect import .*\bsignature\b"
    assert [one.file for one in modules().values() if re.search(reads, one.text, re.M)] == ["base/annotations.py"]


def test_the_map_has_the_layers_in_their_order() -> None:
    assert re.findall(r"^\| \[`(\w+)/`\]", MAP, re.M) == list(LAYERS)


def test_the_sizes_on_the_map_are_about_right() -> None:
    """A cell with a number gives the lines of the folders in the cell before it."""
    sized = set()
    for cell, size in re.findall(r"\| ([^|\n]+) \| (\d[\d ]*) \|", MAP):
        if not (folders := re.findall(r"`([\w/]+)/`", cell)):
            continue
        lines = sum(module.text.count("\n") for module in files_below(*folders))
        assert int(size.replace(" ", "")) == pytest.approx(lines, rel=0.1), folders
        sized.update(folders)
    assert sized >= set(LAYERS)


def missing_paths(text: str, folder: Path) -> list[str]:
    """A text names a path from its own folder, from a folder above that, or from the top of the checkout."""
    roots = [TOP, PACKAGE, *(one for one in (folder, *folder.parents) if one.is_relative_to(PACKAGE))]
    paths = re.findall(r"`((?:[a-z_]\w*/)+(?:\w+\.\w+)?|[a-z_]\w*\.(?:py|js|css))`", text)
    return [path for path in paths if not any((root / path).exists() for root in roots)]


@pytest.mark.parametrize("page", ["ARCHITECTURE.md", "CONTRIBUTING.md"])
def test_every_path_on_the_map_exists(page: str) -> None:
    assert missing_paths((TOP / page).read_text(), TOP) == []


def guides() -> dict[Path, Module]:
    """The docstring of a package is its guide."""
    packages = (one for one in files_below(*LAYERS) if one.file.endswith("/__init__.py"))
    return {(PACKAGE / one.file).parent: one for one in packages}


def test_every_path_in_a_guide_exists() -> None:
    missing = {guide.file: missing_paths(guide.docstring, folder) for folder, guide in guides().items()}
    assert {file: paths for file, paths in missing.items() if paths} == {}


def test_a_guide_names_each_package_in_its_folder() -> None:
    packages = guides()
    parts = (folder for folder in packages if folder.parent in packages)
    assert [str(part) for part in parts if f"``{part.name}/" not in packages[part.parent].docstring] == []


def test_a_long_module_says_what_it_is_for_and_how_it_works() -> None:
    long_modules = (one for one in modules().values() if one.text.count("\n") >= 200)
    assert [one.file for one in long_modules if len(one.docstring.partition("\n\n")[2].split()) < 15] == []


VAGUE_CLASS_NAMES = ("Answer", "Answers", "Entry", "Finding", "Question", "Race", "Sample")
"""Each would fit several classes, so a class says which one it is, as ``WhyQuestion`` does."""
UNIQUE_CLASS_NAMES = r"\w+(Answers?|Question)|Attempt|Contest|Portfolio|Relation|Rerun|Runner|StandIn\w*|Task|Trial"


def test_the_name_of_a_central_class_has_one_meaning() -> None:
    files = defaultdict(list)
    for module in files_below(*LAYERS):
        for name in re.findall(r"^class ([A-Z]\w*)", module.text, re.MULTILINE):
            files[name].append(module.file)
    assert {name: files[name] for name in VAGUE_CLASS_NAMES if name in files} == {}
    counts = {name: len(found) for name, found in files.items() if re.fullmatch(UNIQUE_CLASS_NAMES, name)}
    assert max(counts.values()) == 1, {name: files[name] for name in counts if counts[name] > 1}
