"""The detailed translation: it counts copies of messages, keeps their history, and knows more kinds of quorums.

Its formulas are larger, so it is used only if lemmas are guessed from the rules, or if stated ones need it.
"""

from collections.abc import Iterator
from dataclasses import replace

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation.formulas import symbols_in
from conclave.engines.every_n.translation.history import link_history
from conclave.engines.every_n.translation.initial_sets import with_initial_sets
from conclave.engines.every_n.translation.quorums import intervals_in, symbols_of
from conclave.engines.every_n.translation.signature import Leaf, N, as_bool
from conclave.engines.every_n.translation.tallies import Tally, TallyUpdate, strides
from conclave.engines.every_n.translation.term_views import ORDERS, subviews
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules, translate_rules
from conclave.engines.every_n.translation.vocabulary import Detail
from conclave.language.model import Model

_COMPARISONS = (*ORDERS, z3.Z3_OP_EQ)


def translate_in_detail(model: Model, plain: TranslatedRules) -> TranslatedRules:
    """Translate the rules again, given their ``plain`` translation. Ghost variables are declared, but not yet added."""
    written = {name for step in plain.steps for name in step.writes}
    intervals = intervals_in(plain.vocabulary, [step.mentioned for step in (plain.initially, *plain.steps)])
    detail = Detail(frozenset(plain.vocabulary.leaves.keys() - written), intervals)
    try:
        rules = translate_rules(model, counts_messages=True, detail=detail)
    except ModelMistake:  # the rounds of a loop may send the same message
        rules = translate_rules(model, detail=detail)

    vocabulary = rules.vocabulary
    histories = [link_history(leaf) for leaf in rules.leaves.values() if leaf.is_network]
    vocabulary.histories |= {history.leaf.name: history for history in histories}
    vocabulary.tallies |= {tally.number.name: tally for tally in _tallies(rules)}
    return with_initial_sets(rules)


def _tallies(rules: TranslatedRules) -> Iterator[Tally]:
    """Yield the numbers that steps between two nodes move by one, and that are otherwise only reset and compared."""
    node = rules.vocabulary.node_kind
    if as_bool(z3.And(node.low == 0, node.high == N)) is not True:
        return

    for leaf in rules.leaves.values():
        if leaf.keys != (node,) or leaf.value.low is None or leaf.value.optional:
            continue
        moves = set()
        resets = []
        for step in rules.steps:
            writes = step.writes.get(leaf.name, ())
            for write, stride in zip(writes, strides(leaf, writes), strict=True):
                if stride is None:
                    resets.append(write.value)
                elif len(step.arguments) > 1:
                    moves.add(stride)
        is_only_reset = all(symbols_of(value) <= {str(N)} for value in resets)
        if moves in ({1}, {-1}) and is_only_reset and _has_threshold(rules, leaf):
            yield Tally(leaf, *moves)


def _has_threshold(rules: TranslatedRules, number: Leaf) -> bool:
    """Return whether a rule compares the number with a limit, or else never uses it in a message or as a key."""
    writes = [write for step in rules.steps for group in step.writes.values() for write in group]
    if not any(number.name in symbols_in(key) for write in writes for key in write.keys):
        return True
    comparisons = (view for step in rules.steps for view in subviews(step.mentioned) if view.operator in _COMPARISONS)
    return any({number.name, str(N)} <= symbols_of(view.term) for view in comparisons)


def with_tallies(rules: TranslatedRules) -> TranslatedRules:
    """Add the ghost variables of the tallies. The guards get the facts about them."""
    vocabulary = rules.vocabulary
    tallies = vocabulary.tallies.values()
    if not tallies:
        return rules
    vocabulary.has_majorities = True
    leaves = {**rules.leaves, **{leaf.name: leaf for tally in tallies for leaf in (tally.members, tally.size)}}

    def instrument(step: GuardedTransition) -> GuardedTransition:
        nodes = [part for part in step.parameters if vocabulary.kinds[str(part)] is vocabulary.node_kind]
        tests = [test for test in vocabulary.voter_tests if symbols_of(test.outcome) <= symbols_of(step.mentioned)]
        for tally in tallies:
            own_tests = [test for test in tests if tally.number.name in symbols_of(test.condition)]
            update = TallyUpdate(vocabulary, tally, own_tests)
            if step.is_first:
                update.clear_all()
            elif nodes and (own_tests or tally.number.name in symbols_in(step.mentioned)):
                update.state_facts(nodes[0])
            update.follow(step.writes.get(tally.number.name, ()), nodes)

            step = replace(step, guard=z3.And(step.guard, *update.facts, *update.outcomes), leaves=leaves)
            # Sampled runs draw the result of such a comparison at random, and have to discard an impossible one.
            step = replace(step, requirements=[*step.requirements, *((fact, None) for fact in update.outcomes)])
            if update.sizes:
                ghosts = {tally.members.name: tuple(update.members), tally.size.name: tuple(update.sizes)}
                step = replace(step, writes={**step.writes, **ghosts})
        return step

    return replace(rules, leaves=leaves, steps=[*map(instrument, rules.steps)], initially=instrument(rules.initially))
