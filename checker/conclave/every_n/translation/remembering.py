"""Rules that remember what nodes held in earlier states."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.changes import Write
from conclave.every_n.translation.execution import Execution
from conclave.every_n.translation.history import History, history_of
from conclave.every_n.translation.places import SELF
from conclave.every_n.translation.steps import Rules, Step
from conclave.every_n.translation.vocabulary import Variable


def remembering(rules: Rules) -> Rules:
    """The same rules, which remember what lemmas speak of; where none do, what elections rest on."""
    vocabulary = rules.vocabulary
    histories = [*vocabulary.histories.values()] or [*_in_terms(rules)]
    leaves = {**rules.leaves, **{one.leaf.name: one.leaf for one in histories}}

    def remember(step: Step, before: Mapping[str, tuple[Write, ...]]) -> Step:
        more = {one.leaf.name: one.writes(vocabulary, step.writes, step.is_first) for one in histories}
        writes = {name: (*before.get(name, ()), *made) for name, made in {**step.writes, **more}.items()}
        return replace(step, writes={name: made for name, made in writes.items() if made}, leaves=leaves)

    nothing = {one.leaf.name: (one.nothing(vocabulary),) for one in histories}
    steps = [remember(step, {}) for step in rules.steps]
    return replace(
        rules, leaves=leaves, steps=steps, initially=remember(rules.initially, nothing), histories=tuple(histories)
    )


def _in_terms(rules: Rules) -> Iterator[History]:
    """Each variable of the nodes that names a node, together with their terms; each record with a term in it.

    Only what survives a crash: this is what elections rest on.
    """
    vocabulary = rules.vocabulary
    node = vocabulary.kind_of_nodes
    crash, forget = Execution(vocabulary), vocabulary.attribute("forget")
    with suppress(ModelMistake):
        if forget is not None:
            crash.call(forget, [SELF, crash.fresh("i", node)])
    held = [one.leaves for one in vocabulary.variables.values() if isinstance(one, Variable)]
    kept = [one for one in held if one[0].name in rules.leaves and not any(leaf.name in crash.writes for leaf in one)]
    of_nodes = [one for one in kept if one[0].keys == (node,)]
    for of in of_nodes:
        if len(of) > 1 and any(leaf.value.bare in vocabulary.endless for leaf in of):
            yield history_of([of])
        elif of[0].value.bare is node:
            for (term,) in (one for one in of_nodes if one[0].value in vocabulary.endless):
                yield history_of([(term,), of], f"{of[0].variable} in {term.title}")
