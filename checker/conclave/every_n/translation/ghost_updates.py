"""Adds history variables and their updates to the translated rules."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.history import History, history_of
from conclave.every_n.translation.symbolic_values import SELF
from conclave.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.every_n.translation.translator import RuleTranslator
from conclave.every_n.translation.vocabulary import StateVariable
from conclave.every_n.translation.writes import Write


def with_histories(rules: TranslatedRules) -> TranslatedRules:
    """Add the histories that lemmas mention or, if there are none, those that election proofs usually need."""
    vocabulary = rules.vocabulary
    histories = [*vocabulary.histories.values()] or [*_default_histories(rules)]
    leaves = {**rules.leaves, **{history.leaf.name: history.leaf for history in histories}}

    def instrument(step: GuardedTransition, before: Mapping[str, tuple[Write, ...]]) -> GuardedTransition:
        updates = {history.leaf.name: history.writes(vocabulary, step.writes, step.is_first) for history in histories}
        writes = {name: (*before.get(name, ()), *new) for name, new in {**step.writes, **updates}.items()}
        return replace(step, writes={name: new for name, new in writes.items() if new}, leaves=leaves)

    empty = {history.leaf.name: (history.empty_write(vocabulary),) for history in histories}
    steps = [instrument(step, {}) for step in rules.steps]
    initially = instrument(rules.initially, empty)
    return replace(rules, leaves=leaves, steps=steps, initially=initially, histories=tuple(histories))


def _default_histories(rules: TranslatedRules) -> Iterator[History]:
    """Yield a history for each per-node record with a term, and for each node-valued variable paired with a term.

    Only variables that survive a crash are tracked, since the safety of elections depends on these.
    """
    vocabulary = rules.vocabulary
    node = vocabulary.node_kind
    crash, forget = RuleTranslator(vocabulary), vocabulary.attribute("forget")
    with suppress(ModelMistake):
        if forget is not None:
            crash.call(forget, [SELF, crash.fresh("i", node)])
    variables = [parts.leaves for parts in vocabulary.variables.values() if isinstance(parts, StateVariable)]
    stable = [parts for parts in variables if not any(leaf.name in crash.writes for leaf in parts)]
    per_node = [parts for parts in stable if parts[0].name in rules.leaves and parts[0].keys == (node,)]
    for leaves in per_node:
        if len(leaves) > 1 and any(leaf.value.bare in vocabulary.unbounded for leaf in leaves):
            yield history_of([leaves])
        elif leaves[0].value.bare is node:
            for (term,) in (parts for parts in per_node if parts[0].value in vocabulary.unbounded):
                yield history_of([(term,), leaves], f"{leaves[0].variable} in {term.title}")
