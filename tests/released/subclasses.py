"""Users derive from shipped models. With a release installed, this writes such classes and what it finds of them:

    cd tests/released/VERSION && python ../subclasses.py

``shipped/`` gets the release's suites, copies of its mistakes, and ``overriding.py``: for each model a subclass that
overrides every method and calls it. ``results.json`` has the verdicts and sizes of all these classes.
"""

from __future__ import annotations

import importlib
import inspect
import json
import shutil
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import conclave

PACKAGE = Path(conclave.__file__).parent
MOST_STATES = 3000


def result_of(model: str, parameters: dict[str, Any], properties: list[str]) -> dict[str, Any]:
    """The verdicts; and the sizes, if all properties are asked."""
    run = conclave.check(model, **({"properties": properties} if properties else {}), **parameters)
    verdicts = {one.property: one.outcome.value for one in run.verdicts if not properties or one.property in properties}
    return {"verdicts": verdicts, "sizes": None if properties else [run.figures.states, run.figures.transitions]}


def _models_in(package: str) -> Iterator[tuple[Path, type]]:
    for file in sorted((PACKAGE / package.replace(".", "/")).glob("[a-z]*.py")):
        module = importlib.import_module(f"conclave.{package}.{file.stem}")
        for name, kind in vars(module).items():
            if inspect.isclass(kind) and issubclass(kind, conclave.Model) and kind.__module__ == module.__name__:
                yield from [] if name.startswith("_") else [(file, kind)]


def _overriding(kind: type) -> Iterator[str]:
    """The lines of a subclass."""
    own = [base for base in kind.__mro__ if base.__module__.startswith("conclave.models.")]
    asked = {name for what in ("invariant", "temporal", "lemma", "measure") for name in getattr(kind, f"{what}_names", ())}
    yield f"\n\nclass My{kind.__name__}({kind.__name__}):"
    for name in dict.fromkeys(name for base in own for name in vars(base)):
        method = inspect.getattr_static(kind, name)
        if inspect.isfunction(method) and not name.startswith("_") and name not in asked:
            signature = inspect.signature(method)
            given = list(signature.parameters.values())[1:]
            if all(one.default is one.empty and one.kind is one.POSITIONAL_OR_KEYWORD for one in given):
                names = [one.name for one in given]
                answer = "" if signature.return_annotation == "None" else "return "
                yield f"    def {name}({', '.join(['self', *names])}):\n        {answer}super().{name}({', '.join(names)})\n"


def main() -> None:
    folder = Path("shipped")
    folder.mkdir(exist_ok=True)
    sizes: dict[str, list[tuple[int, dict[str, Any]]]] = {}
    for file in sorted((PACKAGE / "specs").glob("*.toml")):
        suite = tomllib.loads(Path(shutil.copy(file, folder)).read_text())
        known = [(one["states"], one.get("parameters", {})) for one in suite["configuration"] if "states" in one]
        sizes.setdefault(suite["model"].replace("-", ""), []).extend(known)
    models = [kind for _, kind in _models_in("models") if kind.__name__.lower() in sizes]
    imports = [f"from {kind.__module__} import {kind.__name__}" for kind in models]
    (folder / "overriding.py").write_text("\n".join([*imports, *(line for kind in models for line in _overriding(kind))]))
    cases = {}
    for kind in models:
        known = sizes[kind.__name__.lower()]
        _, parameters = min(known, key=lambda one: (one[0] > MOST_STATES, abs(one[0] - MOST_STATES)))
        cases[f"overriding.py:My{kind.__name__}"] = (parameters, [])
    for file, kind in _models_in("models.mistakes"):
        shutil.copy(file, folder / f"wrong_{file.name}")
        cases[f"wrong_{file.name}:{kind.__name__}"] = (kind.where, [kind.shows])
    lines = [
        f"{json.dumps(name)}: {json.dumps([*asked, result_of(str(folder / name), *asked)])}" for name, asked in cases.items()
    ]
    (folder / "results.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")


if __name__ == "__main__":
    main()
