"""A version of a model: a shipped name, a file, or a file as it was in a commit (``main:models/ring.py``)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError
from conclave.checking.comparing.old_tree import OldTree, old_tree
from conclave.checking.find_model import find_model
from conclave.language.model import Model
from conclave.language.parameter_words import bind, parameters_of_table, parse_parameters


@dataclass(frozen=True)
class Version:
    """name: as it is asked for. tree: the commit that it is loaded from, if it is."""

    name: str
    model: type[Model]
    tree: OldTree | None = None

    def entered(self) -> AbstractContextManager[None]:
        """The context for all that evaluates the model: its code may read files and import modules at any time."""
        return nullcontext() if self.tree is None else self.tree.entered()

    def bound(self, parameters: Sequence[str] | Mapping[str, Any]) -> Model:
        """The model with its parameters, as words or as in a suite; raises ``UsageError`` if it lacks them."""
        try:
            with self.entered():
                if isinstance(parameters, Mapping):
                    return bind(self.model, parameters_of_table(self.model, parameters))
                return bind(self.model, parse_parameters(self.model, parameters))
        except UsageError as mistake:
            raise UsageError(f"{self.name}: {mistake}") from None


@contextmanager
def version(name: str) -> Iterator[Version]:
    """The version that a name stands for, which can be used while the block runs.

    Raises ``UsageError`` where there is none such, ``ModelMistake`` where its file cannot be loaded.
    """
    revision, colon, path = name.partition(":")
    file, _, title = path.partition(":")
    if not colon or Path(revision).suffix == ".py" or not file.endswith(".py"):
        yield Version(name, find_model(name))
        return
    with old_tree(revision) as tree:
        old = tree.place_of(file)
        if old is None or not old.is_file():
            raise UsageError(f"there is no {file} in {revision}")
        with tree.entered():
            model = find_model(f"{old}{f':{title}' if title else ''}")
        yield Version(name, model, tree)
