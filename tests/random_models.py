"""Random models for tests: built from the whole language, with random predicates.

``random_models()`` is a Hypothesis strategy. Under ``seeded``, it gives the plainest model, ``model_of(0)``,
``model_of(1)`` and so on::

    @seeded(20)
    @given(random_models())
    def test_something(random: RandomModel) -> None:
        system = compile_model(random.model(), random.predicates)

Their state spaces may be large: look at the first states only. A model may be at fault (out of range, full, ...) in any
state, and some of its predicates too. ``random.model()`` is a fresh instance each time.
"""

from __future__ import annotations

import linecache
from dataclasses import dataclass
from functools import cached_property
from itertools import count
from random import Random
from typing import Any

from hypothesis import strategies as st

from conclave.language.model import Model
from conclave.language.properties import Property, Scope
from tests.generation.chooser import Chooser
from tests.generation.drawing import strategy_of
from tests.generation.models import write_model
from tests.generation.source import Source

_NUMBERS = count()


@dataclass(frozen=True, repr=False)
class RandomModel(Source):
    """A model class made of random source text. ``predicate_names``: the methods that are its properties."""

    predicate_names: tuple[str, ...]

    @cached_property
    def model_class(self) -> type[Model]:
        """The class of the model."""
        file = f"<random model {next(_NUMBERS)}>"
        linecache.cache[file] = (len(self.source), None, self.source.splitlines(keepends=True), file)
        scope: dict[str, Any] = {"__name__": "random_model"}
        exec(compile(self.source, file, "exec"), scope)
        made: type[Model] = scope["M"]
        return made

    def model(self) -> Model:
        """A fresh instance, with the parameters at their defaults."""
        return self.model_class()

    @cached_property
    def predicates(self) -> list[Property]:
        """Random properties of its states."""
        return [Property(name, Scope.ALWAYS, getattr(self.model_class, name)) for name in self.predicate_names]

    def with_source(self, source: str) -> RandomModel:
        return RandomModel(source, tuple(name for name in self.predicate_names if f"def {name}(" in source))

    def _repr_pretty_(self, printer: Any, is_cycle: bool) -> None:
        printer.text(repr(self))  # Hypothesis would print the fields of a dataclass


def random_model(random: Random, size: int = 2) -> RandomModel:
    """A random model. ``size``: how much of everything there is, from 1."""
    made = write_model(Chooser(random), size)
    return RandomModel(made.source, made.predicates)


def random_models(size: int = 2) -> st.SearchStrategy[RandomModel]:
    """Random models that shrink."""
    return strategy_of(random_model, size)


def model_of(seed: int, size: int = 2) -> RandomModel:
    """The random model with this number."""
    return random_model(Random(seed), size)
