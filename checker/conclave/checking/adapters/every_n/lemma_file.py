"""``--lemmas``: writes the guessed lemmas and measures of a proof to a file, as a subclass of the model.

Users edit such files, so each carries a checksum, and only an unedited one is replaced.
"""

import keyword
import os
import sys
from collections.abc import Iterable, Iterator
from itertools import groupby
from pathlib import Path
from typing import TYPE_CHECKING

from conclave.base.checksum import is_intact, with_checksum
from conclave.base.errors import UsageError
from conclave.base.outputs import FileKind, check_output, defer, try_output

if TYPE_CHECKING:
    from conclave.engines.every_n.invariants.lemma_source import LemmaSource


def check_lemma_file(path: Path, model: type) -> None:
    """Refuse a file that cannot be run, or whose loss would hurt."""
    if path.suffix != ".py":
        raise UsageError(f"--lemmas writes Python, so the name must end in .py: {path}")
    if any(_file_of(cls.__module__) == path.resolve() for cls in model.__mro__):
        raise UsageError(f"--lemmas would replace the model in {path}: name another file")
    check_output(path, FileKind.LEMMAS, "--lemmas")
    if is_intact(_read(path)) is False:
        raise UsageError(f"--lemmas would replace {path}, which has been edited: name another file, or remove this one")
    if (file := _file_of(model.__module__)) and file.name == path.name and not _is_shipped(model.__module__):
        raise UsageError(f"{path} could not import the model, whose file has the same name: try {path.stem}_proof.py")


def write_lemma_file(path: Path, property_name: str, source: LemmaSource, guessed: Iterator[list[str]]) -> str:
    """Write the file with the ``guessed`` methods, which come from ``source``. Return a note for the user."""
    from conclave.engines.every_n.invariants.lemma_source import NotPython

    model = source.vocabulary.cls
    try:
        methods = ["\n".join(f"    {line}" for line in method) for method in guessed]
        if not methods:
            return f"no lemmas are written: the proof of {property_name} has guessed none"
        head = f"class Proved{model.__name__}({source.class_name(model)}):"
    except NotPython as problem:
        return f"no lemmas are written: {problem}"

    title = f'"""Lemmas that Conclave has found for the proof of {property_name}."""'
    body = "\n".join(["", *_imports(source.imports, path.resolve().parent), "", "", head, "\n\n".join(methods), ""])
    text = f"{title}\n{body}"

    # Files of earlier releases have no checksum, so they are known to be unedited only if they have this very text.
    if (old := _read(path)) not in ("", text) and not is_intact(old):
        remedy = "name another file, or remove this one"
        defer(UsageError(f"--lemmas has kept {path}, which may have been edited: {remedy}"), path)
        return f"no lemmas are written: {path} has other ones"
    if not try_output(path, with_checksum(text, "# --lemmas"), FileKind.LEMMAS):
        return f"no lemmas are written: {path} cannot be written"
    return f"the lemmas are in {path}: run that file with the same parameters, or copy its methods into the model"


def _read(path: Path) -> str:
    return path.read_text("utf-8", "replace") if path.is_file() else ""


def _file_of(module: str) -> Path | None:
    file = getattr(sys.modules.get(module), "__file__", None)
    return None if file is None else Path(file).resolve()


def _is_shipped(module: str) -> bool:
    return module.partition(".")[0] == "conclave"


def _imports(names: Iterable[tuple[str, str]], folder: Path) -> list[str]:
    """Return the lines that import ``names`` into a file in ``folder``. A user's module is found by its file."""
    standard: set[str] = set()
    paths: set[str] = set()
    lines = []
    for module, pairs in groupby(sorted(names), key=lambda pair: pair[0]):
        wanted = [name for _, name in pairs]
        if not _is_shipped(module) and (file := _file_of(module)):
            *packages, _ = module.split(".")
            module = ".".join([*packages, file.stem])
            if file.parent != folder:
                standard |= {"import sys", "from pathlib import Path"}
                home = os.path.relpath(file.parents[len(packages)], folder)
                paths.add(f"sys.path.insert(0, str((Path(__file__).parent / {home!r}).resolve()))")
        if all(part.isidentifier() and not keyword.iskeyword(part) for part in module.split(".")):
            lines.append(f"from {module} import {', '.join(wanted)}")
        else:
            standard.add("from importlib import import_module")
            lines += [f"{name} = import_module({module!r}).{name}" for name in wanted]
    return [*sorted(standard, reverse=True), *sorted(paths), *lines]
