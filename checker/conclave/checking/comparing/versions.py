"""Resolves a version of a model: a shipped name, a file, or a file at a Git revision (``main:models/ring.py``)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError
from conclave.checking.comparing.old_tree import OldTree, old_tree
from conclave.checking.loading.find_model import find_model
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_table, parse_parameters


@dataclass(frozen=True)
class ModelVersion:
    """A model class under the name that the user gave. ``tree`` is set if it comes from an old revision."""

    name: str
    model: type[Model]
    tree: OldTree | None = None

    def entered(self) -> AbstractContextManager[None]:
        """Return the context in which to evaluate the model, whose code may read files or import at any time."""
        return nullcontext() if self.tree is None else self.tree.entered()

    def instantiate(self, parameters: Sequence[str] | Mapping[str, Any]) -> Model:
        """Bind parameters from the command line or from a suite. Raise ``UsageError`` if this version lacks one."""
        try:
            with self.entered():
                if isinstance(parameters, Mapping):
                    return instantiate(self.model, parameters_from_table(self.model, parameters))
                return instantiate(self.model, parse_parameters(self.model, parameters))
        except UsageError as mistake:
            raise UsageError(f"{self.name}: {mistake}") from None


@contextmanager
def load_version(name: str) -> Iterator[ModelVersion]:
    """Load the version ``name`` for the duration of the block.

    Raise ``UsageError`` if it does not exist, and ``ModelMistake`` if its file cannot be loaded.
    """
    revision, colon, path = name.partition(":")
    file, _, class_name = path.partition(":")
    if not colon or Path(revision).suffix == ".py" or not file.endswith(".py"):
        yield ModelVersion(name, find_model(name))
        return
    with old_tree(revision) as tree:
        old = tree.old_path(file)
        if old is None or not old.is_file():
            raise UsageError(f"there is no {file} in {revision}")
        with tree.entered():
            model = find_model(f"{old}{f':{class_name}' if class_name else ''}")
        yield ModelVersion(name, model, tree)
