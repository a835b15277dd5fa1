"""Static analysis that finds the Python files which may define a model, without running them.

A file that is no model may be a real program, which must not run on the real disk and network. Each file is reduced to
an ``_Outline`` of names. ``model_files`` finds, among given files, those that build a class from a name of Conclave.
``may_define_model`` does so for one file, together with the files from which it imports its base classes and factories.
Names are not scoped, so the analysis errs towards taking a file that imports Conclave for a model.
"""

import ast
import builtins
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import lru_cache
from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from pathlib import Path
from warnings import catch_warnings

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.loading.sibling_modules import package_of

_CLASS_MAKERS = {"make_dataclass", "new_class"}
_DYNAMIC_IMPORTS = {"__import__", "import_module", "module_from_spec", "run_module", "run_path"}
_MISSING_BASE = (
    "install or correct what is imported; if the file is a model that finds this module at run time, add "
    "import conclave to it"
)


@dataclass(frozen=True)
class _Outline:
    """The imports and definitions of a file. Dotted names are split into their parts.

    derived: each name that the file defines, with the names from which it is built.
    bases: the names from which it builds classes at its top level.
    plain_bases: those base classes that are a single name.
    factories: its functions that make a class.
    calls: for each call at its top level, the names in the function and those in the whole call.
    sources: for each imported name, the level and the dotted name of the import. ``*`` may have several.
    """

    imports: set[str] = field(default_factory=set)
    from_conclave: set[str] = field(default_factory=set)
    derived: list[tuple[str, set[str]]] = field(default_factory=list)
    bases: set[str] = field(default_factory=set)
    plain_bases: set[str] = field(default_factory=set)
    factories: set[str] = field(default_factory=set)
    calls: list[tuple[set[str], set[str]]] = field(default_factory=list)
    sources: list[tuple[str, int, str]] = field(default_factory=list)


def may_define_model(path: Path) -> bool:
    """Return False if the sources of a file and of its imports show that none of its classes is a model.

    A file with a mistake counts as a model if it looks like one, so that loading it can name the mistake.
    Raise ``ModelMistake`` if only a missing module could tell.
    """
    outline = _outline(path.read_bytes())
    if outline is None or model_files([path]):
        return True

    bases = _with_parts(outline.bases, outline)
    known = _defined(outline)
    undefined = set() if "*" in known else outline.plain_bases - known - {*dir(builtins)}
    lacks_import = undefined if "conclave" in outline.imports else undefined & {*import_module("conclave").__all__}
    if lacks_import or bases & _DYNAMIC_IMPORTS:
        return True

    files, missing = _sources_of_classes(path, outline)
    if path in model_files(files) or (missing and "conclave" in outline.imports):  # it may change ``sys.path``
        return True
    if missing:
        problem = f"{path.name} is not run, since its base class comes from {missing[0]}, which is not found"
        raise ModelMistake(problem, remedy_for_misnamed_package(missing[0]) or _MISSING_BASE)
    return False


def names_from_conclave(path: Path) -> set[str]:
    """Return the names that a file may take from Conclave, itself or through the files from which its classes come.

    ``*`` stands for any name, if a base class comes from a module that only the running file finds.
    """
    outline = _outline(path.read_bytes()) or _Outline()
    files, missing = _sources_of_classes(path, outline)
    names = {"*"} if missing or _with_parts(outline.bases, outline) & _DYNAMIC_IMPORTS else set()
    for file in files:
        outline = _outline(file.read_bytes()) or _Outline()
        imported = {dotted.split(".")[-1] for _, _, dotted in outline.sources if dotted.startswith("conclave.")}
        free = outline.bases.union(*(parts for _, parts in outline.derived)) - _defined(outline)
        names |= (imported | free) - {"*"}
    return names


def _sources_of_classes(path: Path, outline: _Outline) -> tuple[list[Path], list[str]]:
    """Return a file with those from which its base classes and factories may come, and the missing modules."""
    bases = _with_parts(outline.bases, outline)
    called = {name for function, _ in outline.calls for name in function}
    found = [path, *_imported_files([path], outline, bases | _with_parts(called, outline), bases, set())]
    return [one for one in found if isinstance(one, Path)], [one for one in found if isinstance(one, str)]


def remedy_for_misnamed_package(module: str) -> str:
    """Return the remedy if a missing module seems to mean Conclave, or else ""."""
    is_meant = module.partition(".")[0] in ("checker", "Conclave")
    return "the package is called conclave: from conclave import ..." if is_meant else ""


def _with_parts(names: set[str], outline: _Outline) -> set[str]:
    """Add the names from which a file builds these."""
    names = set(names)
    while new := {part for name, parts in outline.derived if name in names for part in parts} - names:
        names |= new
    return names


def _imported_files(
    chain: list[Path], outline: _Outline, names: set[str], bases: set[str], seen: set[tuple[Path, frozenset[str]]]
) -> Iterator[Path | str]:
    """Yield the files from which names may come, and the dotted name of each missing source of ``bases``.

    chain: the files that import each other, up to that of the outline.
    """
    path = chain[-1]
    for name, level, dotted in outline.sources:
        parts = dotted.split(".")
        if name not in {*names, "*"} or (not level and parts[0] == "conclave"):
            continue
        spec = None if level else _installed(parts[0])
        folders = [*path.parents[level - 1 : level]] if level else _folders_with(spec, chain)
        stems = [folder.joinpath(*parts[:end]) for folder in folders for end in range(not level, len(parts) + 1)]
        stems += [stem / attribute for stem in stems if stem.is_dir() for attribute in names]
        files = [file for stem in stems for file in (Path(f"{stem}.py"), stem / "__init__.py") if file.is_file()]
        is_base = name in bases or (name == "*" and bool(bases))
        if is_base and not files and not is_stdlib(dotted) and not (spec and spec.origin):
            yield dotted

        for file in files:
            yield file
            inner = _outline(file.read_bytes()) or _Outline()
            wanted = _with_parts(
                {parts[-1], *(names if name == "*" or parts[-1] not in _defined(inner) else ())}, inner
            )
            if (file, frozenset(wanted)) not in seen:
                seen.add((file, frozenset(wanted)))
                is_on_own_path = name in bases and spec is None and any(_added_folders(path))
                yield from _imported_files([*chain, file], inner, wanted, wanted if is_on_own_path else set(), seen)


def _defined(outline: _Outline) -> set[str]:
    return {name for name, _ in outline.derived} | {name for name, _, _ in outline.sources}


def _installed(top: str) -> ModuleSpec | None:
    with suppress(ImportError, ValueError):
        return None if is_stdlib(top) else find_spec(top)  # this runs nothing, since the name has no dot
    return None


def _folders_with(spec: ModuleSpec | None, chain: list[Path]) -> list[Path]:
    """Return the folders in which a file finds its siblings, and those in which a module is installed."""
    importer = chain[-1]
    places = [] if spec is None else spec.submodule_search_locations or [spec.origin or ""]
    folders = [importer.parent, package_of(importer)[1], *(Path(place).parent for place in places)]
    return folders if spec else [*folders, *(folder for file in chain for folder in _added_folders(file))]


def _added_folders(importer: Path) -> Iterator[Path]:
    """Yield the folders that a file may add to ``sys.path``: those that it names there, near itself or from here."""
    for line in re.findall(r"\bsys\.path\b.*", importer.read_text("utf-8", errors="replace")):
        parts = re.findall(r"""["']([\w./-]+)["']""", line)
        yield from (root.joinpath(*parts) for root in (Path(), *importer.parents[:3]))


def model_files(files: Iterable[Path]) -> list[Path]:
    """Return the files that import Conclave and subclass one of its classes, directly, indirectly or by a function.

    Files that mention Conclave but have a syntax error are included.
    """
    texts = {path: path.read_bytes() for path in files}
    outlines: dict[Path, _Outline] = {}
    unreadable: list[Path] = []

    # First follow the imports backwards, from Conclave to the files that reach it. A search for the name
    # spares parsing most files.
    reached = {"conclave"}
    while reached:
        mention = re.compile(b"|".join(rb"\b%s\b" % re.escape(name.encode()) for name in sorted(reached)))
        wanted = reached
        reached = set()
        for path in [path for path, text in texts.items() if mention.search(text)]:
            outline = _outline(texts[path])
            if outline is None:
                unreadable.append(path)
            elif outline.imports & wanted:
                outlines[path] = outline
                reached.add(path.parent.name if path.stem == "__init__" else path.stem)
            else:
                continue
            del texts[path]

    # Then follow the definitions forwards, from Conclave's names to all that are built from them.
    model_names = {name for outline in outlines.values() for name in outline.from_conclave}
    derived = [pair for outline in outlines.values() for pair in outline.derived]
    model_names = _with_derived(model_names, derived)
    factories = _with_derived({name for outline in outlines.values() for name in outline.factories}, derived)

    def has_model(outline: _Outline) -> bool:
        made = (names for function, names in outline.calls if function & factories)
        return any(names & model_names for names in (outline.bases, *made))

    return sorted([*unreadable, *(path for path, outline in outlines.items() if has_model(outline))])


def _with_derived(names: set[str], derived: list[tuple[str, set[str]]]) -> set[str]:
    while new := {name for name, parts in derived if name not in names and parts & names}:
        names = names | new
    return names


@lru_cache(64)
def _outline(text: bytes) -> _Outline | None:
    try:
        with catch_warnings(action="ignore"):  # loading the file shows them
            tree = ast.parse(text)
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return None

    outline = _Outline()
    for node in _statements(tree.body):
        if isinstance(node, ast.Import | ast.ImportFrom):
            _add_import(outline, node)
        elif isinstance(node, ast.ClassDef):
            outline.derived.append((node.name, _bases_of(node)))

    for node in _statements(tree.body, is_top_level=True):
        if isinstance(node, ast.ClassDef):
            outline.bases.update(_bases_of(node))
            outline.plain_bases.update(base.id for base in node.bases if isinstance(base, ast.Name))
        elif isinstance(node, ast.FunctionDef):
            parts = [*ast.walk(node)]
            results: list[ast.AST] = [part for part in parts if isinstance(part, ast.Return)]
            if any(map(_makes_class, parts)):
                outline.factories.add(node.name)
                results = [node]
            outline.derived.append((node.name, identifiers_in(results)))
        elif isinstance(node, ast.For):
            outline.derived.extend((name, identifiers_in([node.iter])) for name in identifiers_in([node.target]))
        elif isinstance(node, ast.Assign | ast.AnnAssign | ast.Expr) and node.value is not None:
            targets = getattr(node, "targets", None) or [getattr(node, "target", ast.Pass())]
            outline.derived.extend((name, identifiers_in([node.value])) for name in identifiers_in(targets))
            calls = [part for part in ast.walk(node.value) if isinstance(part, ast.Call)]
            outline.bases.update(identifiers_in(filter(_makes_class, calls)))
            outline.calls.extend((identifiers_in([call.func]), identifiers_in([call])) for call in calls)

    public = {*import_module("conclave").__all__}
    own = {name for name, parts in outline.derived if name not in parts} | {name for name, _, _ in outline.sources}
    unlisted = outline.bases | public if "*" in outline.from_conclave else outline.plain_bases & public
    outline.from_conclave.update(unlisted - own)
    return outline


def _add_import(outline: _Outline, node: ast.Import | ast.ImportFrom) -> None:
    module = getattr(node, "module", None) or ""
    for alias in node.names:
        dotted = f"{module}.{alias.name}".lstrip(".")
        name = alias.asname or alias.name.partition(".")[0]
        outline.imports.update(dotted.split("."))
        outline.sources.append((name, getattr(node, "level", 0), dotted))
        if alias.asname:
            outline.derived.append((name, {alias.name}))
        if dotted.partition(".")[0] == "conclave":
            outline.from_conclave.add(name)
    if isinstance(node, ast.ImportFrom) and not module:  # from . import *
        outline.imports.add("__init__")


def _bases_of(node: ast.ClassDef) -> set[str]:
    """A class with rules that lacks its base class is a model with a mistake."""
    marks = [mark for member in node.body for mark in getattr(member, "decorator_list", ())]
    return identifiers_in([*(node.bases or marks), *node.decorator_list])


def _makes_class(node: ast.AST) -> bool:
    if not isinstance(node, ast.Call):
        return isinstance(node, ast.ClassDef)
    names = identifiers_in([node.func])
    return bool(names & _CLASS_MAKERS) or ("type" in names and len(node.args) == 3)


def _statements(nodes: Iterable[ast.AST], is_top_level: bool = False) -> Iterator[ast.AST]:
    pending = [*nodes][::-1]  # each elif is a level, so recursion could exhaust the stack
    while pending:
        node = pending.pop()
        if not isinstance(node, ast.expr):
            yield node
            if not (is_top_level and isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef)):
                pending += [*ast.iter_child_nodes(node)][::-1]


def identifiers_in(nodes: Iterable[ast.AST]) -> set[str]:
    """Return the identifiers and attribute names that occur in the syntax trees."""
    parts = [part for node in nodes for part in ast.walk(node)]
    names = {part.id for part in parts if isinstance(part, ast.Name)}
    return names | {part.attr for part in parts if isinstance(part, ast.Attribute)}
