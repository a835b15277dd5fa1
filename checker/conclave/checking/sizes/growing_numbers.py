"""Finds the numbers of a model whose gaps can be saturated. It asks a compiled copy with a wide ``int``.

Some numbers cannot be that wide: an exponent, the end of a ``range``, the sixth field of a message. Then each class
that is not like a term gets a size of its own, and stays as small as its values are.
"""

from collections.abc import Callable, Iterable, Set
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from conclave.base.deadline import interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.checking.time_method import time_method
from conclave.engines.liveness.graph.labels import queues_with_unstable_head
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.data.lifted_bounds import is_saturated
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INT_SIZE,
    Size,
    int_size_name,
    open_sizes,
    own_int_name,
    own_int_sizes,
    resized,
    size_overrides,
)
from conclave.language.data.variant import VARIANT, variant_of
from conclave.language.election import has_leaders
from conclave.language.formulas.formula import atoms_of, steps_of
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.rules import Fairness
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.number_uses import LongRange, NumberUses, RecordingTerms, Uses
from conclave.semantics.compiler.reuse import FINDINGS
from conclave.semantics.interpreter.clocked_steps import is_owed_a_leader
from conclave.semantics.interpreter.gaps import NumberClass
from conclave.semantics.interpreter.number_slots import Encoding, Slot, matching_slots, number_slots, slot_values
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.transitions.system import TransitionSystem

WIDE_INT = 1 << 10
"""Five such numbers fit into a message. A test that even this size decides makes its number opaque."""
MAX_ROOM = 1 << 16
"""Another ``int`` may hold a duration, such as a minute in milliseconds."""
_NARROW_INTS = (16, 8, INITIAL_SIZE)
"""The first of these that compiles shows which numbers flow into each other. ``10 ** 15`` still fits into a word."""
_MAX_ANCHOR = 256
_MAX_REACH = 32
"""A search counts up to these in full."""


class Analysis(NamedTuple):
    system: TransitionSystem
    terms: RecordingTerms
    uses: NumberUses


class GrowingNumbers(NamedTuple):
    """largest: the largest constant that any ``int`` meets.

    ceiling: a guess of how high an ``int`` gets that does not grow forever.
    blurs_fairness: whether fairness tells messages apart by such numbers, so that a saturated loop may seem unfair.
    has_other_counter: whether an ``int`` that cannot be saturated is increased, too.
    own_sizes: those that a search with these classes must have. The other fields are about the shared size.
    """

    classes: list[NumberClass]
    largest: int
    ceiling: int
    blurs_fairness: bool
    has_other_counter: bool
    own_sizes: dict[str, int]

    @property
    def names(self) -> list[str]:
        return sorted({name for numbers in self.classes for name in _names_of(numbers.slots)})


def _names_of(slots: Set[Slot]) -> set[str]:
    """Return those of the variables. The numbers in messages are mostly their copies."""
    return {slot.name for slot in slots if slot.field is None} or {min(slots).name}


def analyze(request: Request, is_number: Callable[[Slot, Encoding], bool]) -> Analysis:
    """Follow some slots through the steps, and all that the request asks of a state. Raises ``ModelMistake``."""
    try:
        system = _compiled(request, _wide_size(request.model))
    except ModelMistake:
        sizes = separate_sizes(request)
        if not sizes:
            raise
        system = _compiled(request.about(resized(request.model, sizes)), _wide_size(request.model))
    return _analysis(system, is_number)


def _wide_size(model: Model) -> int:
    return max(WIDE_INT, size_overrides(model).get(INT_SIZE, 0))


def _is_int(_: Slot, encoding: Encoding) -> bool:
    return encoding.type.is_open


def _analysis(system: TransitionSystem, is_number: Callable[[Slot, Encoding], bool]) -> Analysis:
    assert isinstance(system.terms, RecordingTerms)
    slots = {slot: encoding for slot, encoding in number_slots(system.model).items() if is_number(slot, encoding)}
    return Analysis(system, system.terms, NumberUses(system, slots))


def separate_sizes(request: Request) -> dict[str, int]:
    """Return a size for each class that is not like a term, and has none of its own yet. No answer depends on it."""
    for width in _NARROW_INTS:
        with suppress(ModelMistake):
            return _separate_sizes(request.model, _analysis(_compiled(request, width), _is_int))
    return {}


def _separate_sizes(model: Model, narrow: Analysis) -> dict[str, int]:
    width = open_sizes(narrow.system.model).get(Size(INT_SIZE), 0)

    shared = open_sizes(model).get(Size(INT_SIZE), INITIAL_SIZE)

    def is_enumerated(uses: Uses) -> bool:
        """A table or a loop compares the number with each of its values."""
        return width - 2 <= uses.anchor < width

    def is_like_term(uses: Uses) -> bool:
        return bool(uses.increase) and not is_enumerated(uses) and not uses.slots & narrow.uses.computed

    taken = _names_in(filter(is_like_term, narrow.uses.classes))
    sizes = {}
    for uses in narrow.uses.classes:
        if names := {name for name in _names_in([uses]) - taken if int_size_name(model, name) == INT_SIZE}:
            # Spare room would cost code, or delay the overflow that shows a number to grow forever.
            is_costly = is_enumerated(uses) or uses.increase
            sizes[own_int_name(names)] = shared if is_costly else max(shared, width)
            taken |= names
    return sizes


def _names_in(classes: Iterable[Uses]) -> set[str]:
    return {slot.name for uses in classes for slot in uses.slots}


def _compiled(request: Request, width: int) -> TransitionSystem:
    """Compile once for all questions of a check that ask less, or differ only in what the analysis does not read."""
    model = resized(request.model, {INT_SIZE: width})
    variant = replace(variant_of(model), gap_limit=None, has_lasting_faults=False, asks_only_untied=False)
    identity = type(model), {**model.parameters, VARIANT: variant}, is_saturated(model)
    names = request.selection.names - {NO_MODEL_ERROR.name, NO_STARVED_TIMEOUT.name}
    kept: list[tuple[object, Set[str], TransitionSystem]] = FINDINGS.get([])
    for other, asked, system in kept:
        if other == identity and names <= asked:
            return system

    try:
        system = _compiled_anew(request, model)
    except LongRange:
        raise ModelMistake("a range() ends at an int", "declare that number as a Range") from None
    kept.append((identity, names, system))
    return system


def _compiled_anew(request: Request, model: Model) -> TransitionSystem:
    with interruptible(request.deadline):
        compiled = control_copy(model) if time_method(request).is_by_zones else model
        system = compile_model(compiled, list(request.selection.states), RecordingTerms(), lists_mistakes=False)
        for prop, formula in request.selection.temporal:
            parts = []
            with suppress(UsageError):  # the search reports it
                parts = [resolve_atoms(model, part) for part in (formula, prop.witness(model)) if part is not None]
            for atom in (atom for part in parts for atom in atoms_of(part).values()):
                system.compile_predicate(atom.name, atom.predicate, atom.arguments)
        if has_leaders(model) and timing_of(model).has_durations:
            system.later_predicates.append(system.compile_predicate("a leader is owed", is_owed_a_leader))
    return system


def can_saturate(uses: Uses) -> bool:
    return not uses.is_opaque and uses.anchor <= _MAX_ANCHOR and uses.reach <= _MAX_REACH


def growing_numbers(request: Request) -> GrowingNumbers | None:
    """Return None if there are none."""
    with suppress(ModelMistake):  # a loop or a table may have an entry for each value of an ``int``
        system, terms, found = analyze(request, _is_int)
        _anchor_initial_values(system, found)
        _hide_named_messages(request, found)
        growing = [uses for uses in found.classes if uses.increase and can_saturate(uses)]
        classes = [NumberClass(frozenset(uses.slots), uses.anchor, uses.increase, uses.reach) for uses in growing]
        if classes:
            blurs_fairness = _blurs_fairness(system, classes)
            classes = [one._replace(slots=matching_slots(one.slots, system.model, request.model)) for one in classes]
            sharing = [uses for uses in found.classes if _has_shared_size(system.model, uses)]
            largest = max(uses.anchor for uses in sharing if uses.anchor <= _MAX_ANCHOR)
            constants = terms.constants if len(growing) < len(sharing) else ()
            ceiling = max((constant for constant in constants if constant < MAX_ROOM), default=0)
            has_other_counter = any(uses.increase and not can_saturate(uses) for uses in sharing)
            own_sizes = own_int_sizes(system.model)
            return GrowingNumbers(classes, largest, ceiling, blurs_fairness, has_other_counter, own_sizes)
    return None


def numbers_in_the_way(request: Request, bounded: Set[str]) -> list[str]:
    """Return the names of the numbers to blame if these have got a bound; none if that is not known."""
    with suppress(ModelMistake):
        found = analyze(request, _is_int).uses
        rising = [uses for uses in found.classes if uses.increase and not can_saturate(uses)]
        suspects = [uses for uses in rising if _names_in([uses]) & bounded] or rising
        return sorted({name for uses in suspects for name in _names_of(uses.slots & found.computed or uses.slots)})
    return []


def _has_shared_size(model: Model, uses: Uses) -> bool:
    return any(number_slots(model)[slot].type.upper_size == INT_SIZE for slot in uses.slots)


def _anchor_initial_values(system: TransitionSystem, found: NumberUses) -> None:
    """So each initial state is saturated."""
    model = system.model
    first = next(model.initial_states())
    for place, name in enumerate(model.variables):
        for value in model.initial_values[name] if any(slot.variable == name for slot in found.of) else ():
            for slot, number in slot_values(model, (*first[:place], value, *first[place + 1 :])):
                if number > 0:
                    found.of[slot].anchor = max(found.of[slot].anchor, number)


def _hide_named_messages(request: Request, found: NumberUses) -> None:
    """A formula with ``step("hear(term=12)")`` reads a number from a label, which no expression shows."""
    rules = {rule.name: rule for rule in request.model.rules}
    for text in (text for _, formula in request.selection.temporal for text in steps_of(formula) if "=" in text):
        with suppress(UsageError):  # the search reports it
            for name in parse_step_names(request.model, text):
                rule = rules[name.rule]
                if dict(name.required).keys() & rule.message_names[2:]:
                    for slot, uses in found.of.items():
                        uses.is_opaque |= slot.variable == rule.network


def _blurs_fairness(system: TransitionSystem, classes: list[NumberClass]) -> bool:
    numbered = {slot.variable for numbers in classes for slot in numbers.slots}
    unstable = {None, *queues_with_unstable_head(system)}
    for block in system.blocks:
        rule = system.rules[block.rule]
        if rule.network in numbered and rule.is_fair and not rule.fairness_group(block.arguments):
            needs_fairness = not timing_of(system.model).is_urgent(rule)
            if rule.fairness is Fairness.STRONG or (needs_fairness and block.queue in unstable):
                return True
    return False
