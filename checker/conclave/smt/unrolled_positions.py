"""The atoms and fairness groups of an LTL query, at each position of an unrolling.

A position is a state and the step taken from it. Each fact about a position gets one cached Boolean constant.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from itertools import count

import z3

from conclave.base.deadline import check_deadlines
from conclave.compiler.system import Instance, Predicate
from conclave.language.formula import Atom
from conclave.language.rules import Fairness, FairnessGroup
from conclave.language.steps import Argument
from conclave.smt import queue_slots
from conclave.smt.encoding import EncodedInstance, Encoding
from conclave.smt.numbers import Number, Term, constant, equal
from conclave.smt.unrolling import Unrolling

StepMatcher = Callable[[str, str, Sequence[Argument]], bool]
"""Returns whether a step name in a formula matches a step of this rule with these arguments."""


@dataclass(frozen=True)
class FairInstances:
    """Rule instances that fairness distinguishes only by the message that they take.

    members: the indices of the instances.
    codes: each member's message, as a number over ``now``. All are equal if the rule takes no message or is fair as a
        group.
    """

    is_strong: bool
    members: tuple[int, ...]
    codes: tuple[Number, ...]


def fair_instances(encoding: Encoding) -> list[FairInstances]:
    """Group the instances of all fair rules, ignoring their random parameters."""
    system = encoding.system
    by_key: dict[Hashable, list[int]] = {}
    for index, encoded in enumerate(encoding.instances):
        rule = system.rules[encoded.instance.rule]
        if not rule.is_fair:
            continue
        random_names = {parameter.name for parameter in rule.parameters if parameter.is_random}
        chosen = tuple(a for a in encoded.instance.arguments if a.name not in random_names)
        key = rule.fairness_group(encoded.instance.arguments) or (encoded.instance.rule, chosen)
        by_key.setdefault(key, []).append(index)
    groups = []
    for members in by_key.values():
        check_deadlines()
        rule = system.rules[encoding.instances[members[0]].instance.rule]
        by_message = rule.per is FairnessGroup.STEP
        codes = tuple(_message_code(encoding, encoding.instances[k]) if by_message else constant(0) for k in members)
        groups.append(FairInstances(rule.fairness is Fairness.STRONG, tuple(members), codes))
    return groups


def _message_code(encoding: Encoding, encoded: EncodedInstance) -> Number:
    instance = encoded.instance
    if instance.message_code is not None:
        code = encoding.translator.value(instance.message_code)
        assert isinstance(code, Number)
        return code
    queue = encoding.system.block_of(instance.label).queue
    if queue is None:
        return constant(0)
    return queue_slots.item(encoding.now.values[queue], constant(0))


class UnrolledPositions:
    """The positions of an unrolling. ``matches`` interprets step names."""

    def __init__(self, unrolling: Unrolling, matches: StepMatcher) -> None:
        self.unrolling = unrolling
        self.fair_groups = fair_instances(unrolling.encoding)
        self._matches = matches
        self._fresh = count()
        self._flags: dict[Hashable, Term] = {}
        self._predicates: dict[Atom, Predicate] = {}
        self._match_cache: dict[tuple[str, int], bool | list[int]] = {}

    def flag(self, name: str) -> Term:
        """Create a fresh Boolean constant."""
        return z3.Bool(f"{name} #{next(self._fresh)}")

    def enabled(self, instance: int, frame: int) -> Term:
        """Return the flag for ``instance`` being enabled in ``frame``."""
        guard = self.unrolling.encoding.instances[instance].enabled
        return self._cached_flag(("enabled", instance, frame), guard, frame)

    def same_message(self, group: FairInstances, a: int, frame: int, b: int, other_frame: int) -> Term:
        """Return the condition that member ``a`` in ``frame`` takes the same message as ``b`` in ``other_frame``."""
        first, second = (self._code(group.codes[k], f) for k, f in ((a, frame), (b, other_frame)))
        return equal(first, second)

    def holds(self, atom: Atom, frame: int) -> Term:
        """Return the flag for ``atom`` in ``frame``, which is meaningful only without a model error."""
        value = self.unrolling.encoding.translator.truth(self.predicate(atom).value)
        return self._cached_flag(("atom", atom, frame), value, frame)

    def predicate(self, atom: Atom) -> Predicate:
        if atom not in self._predicates:
            compile_predicate = self.unrolling.encoding.system.compile_predicate
            self._predicates[atom] = compile_predicate(atom.name, atom.predicate, atom.arguments)
        return self._predicates[atom]

    def taken(self, text: str, frame: int) -> Term:
        """Return the flag for the step from ``frame`` matching the name ``text``."""
        key = ("step", text, frame)
        if key not in self._flags:
            selectors = self.unrolling.selectors[frame]
            cases = [z3.And(s, self._matches_at(text, k, frame)) for k, s in enumerate(selectors)]
            self._flags[key] = self.flag(text)
            self.unrolling.solver.add(self._flags[key] == z3.Or(cases))
        return self._flags[key]

    def _matches_at(self, text: str, index: int, frame: int) -> Term:
        """Return the condition that instance ``index`` matches the name ``text`` in ``frame``."""
        check_deadlines()
        system = self.unrolling.encoding.system
        instance = self.unrolling.encoding.instances[index].instance
        if (text, index) not in self._match_cache:
            self._match_cache[text, index] = self._matching_messages(text, system.rules[instance.rule].name, instance)
        matching = self._match_cache[text, index]
        if isinstance(matching, bool):
            return z3.BoolVal(matching)
        assert instance.message_code is not None
        code = self._code(self.unrolling.encoding.translator.value(instance.message_code), frame)
        return z3.Or([equal(code, constant(packed)) for packed in matching])

    def _matching_messages(self, text: str, rule: str, instance: Instance) -> bool | list[int]:
        """Return whether a name matches ``instance``, or, if that depends on the message, the matching codes."""
        arguments, block = instance.arguments, self.unrolling.encoding.system.block_of(instance.label)
        is_match = self._matches(text, rule, arguments)
        if is_match or instance.message_code is None or block.message is None:
            return is_match
        name, carried = block.message
        return [
            carried.pack(value)
            for value in carried.values()
            if self._matches(text, rule, (*arguments[:2], Argument(name, carried, value), *arguments[2:]))
        ]

    def _code(self, code: Number, frame: int) -> Number:
        return code if code.term is None else Number(self.unrolling.at(code.term, frame), code.low, code.high)

    def _cached_flag(self, key: Hashable, term: Term, frame: int) -> Term:
        if key not in self._flags:
            self._flags[key] = self.flag("fact")
            self.unrolling.solver.add(self._flags[key] == self.unrolling.at(term, frame))
        return self._flags[key]
