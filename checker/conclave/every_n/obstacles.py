"""Lists everything that keeps a model from being translated, so that its author can rewrite it in one go."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.every_n.invariants.goals import translate_predicate
from conclave.every_n.translation.declarations import vocabulary_of
from conclave.every_n.translation.transitions import is_built_in, translate_or_refuse
from conclave.language.model import Model


def with_all_obstacles(first: ModelMistake, model: Model, predicates: Iterable[Callable[[Any], bool]]) -> ModelMistake:
    """Return a refusal that has ``first`` and the other obstacles in the rules and ``predicates``, in source order."""
    vocabulary, obstacles = vocabulary_of(model), [first]
    vocabulary.obstacles = obstacles
    attempts: list[Callable[[], Any]] = [partial(translate_or_refuse, vocabulary, rule, {}) for rule in model.rules]
    attempts += [partial(translate_predicate, vocabulary, function) for function in predicates]
    for attempt in attempts:
        try:
            attempt()
        except ModelMistake as mistake:
            obstacles.append(mistake)
    distinct = {str(mistake): mistake for mistake in obstacles if mistake is first or not is_built_in(mistake.position)}
    if len(distinct) == 1:
        return first
    head, *rest = sorted(distinct.values(), key=lambda m: (m.position.file, m.position.line) if m.position else ("", 0))
    return ModelMistake(head.problem, "\n".join([head.remedy, *map(str, rest)]), head.position)
