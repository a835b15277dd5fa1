"""Finds the numbers of a model whose gaps can be saturated. It asks a compiled copy with a wide ``int``.

Some numbers cannot be that wide: an exponent, the end of a ``range``, the sixth field of a message, or what a
term is increased by. Then each class
that is not like a term gets a size of its own, and stays as small as its values are.
"""

from collections.abc import Callable, Iterable, Set
from contextlib import suppress
from dataclasses import replace
from itertools import product
from typing import NamedTuple

from conclave.base.deadline import interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.engines.liveness.graph.labels import queues_with_unstable_head
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INT_SIZE,
    Size,
    open_sizes,
    own_int_name,
    own_int_sizes,
    resized,
    size_overrides,
)
from conclave.language.data.types import holds_instants
from conclave.language.data.variant import VARIANT, variant_of
from conclave.language.election import has_leaders
from conclave.language.formulas.formula import atoms_of, steps_of
from conclave.language.model import Model
from conclave.language.network import fifo_networks
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.rules import Fairness
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.questions.time_method import time_method
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.number_uses import LongRange, NumberUses, RecordingTerms, UndecidedTerms, Uses
from conclave.semantics.compiler.prepared import (
    current,
    ignores_link_contents,
    offer_compiler_hints,
    saturation_effects,
)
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
_ROOMY_LINK = 64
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
    """Follow some slots through the steps, and all that the request asks of a state. Raises ``ModelMistake``.

    The model of the result may have more own sizes.
    """
    width = max(WIDE_INT, size_overrides(request.model).get(INT_SIZE, 0))
    try:
        system = _compiled(request, width)
    except ModelMistake:
        if not (sizes := separate_sizes(request)):
            raise
        system = _compiled(request.about(resized(request.model, sizes)), width)
    else:
        if sizes := _sizes_of_addends(request.model, system):
            with suppress(ModelMistake):
                system = _compiled(request.about(resized(request.model, sizes)), width)
    return _analysis(system, is_number)


def has_shared_size(_: Slot, encoding: Encoding) -> bool:
    """Only these can be saturated. The analysis takes an ``int`` with its own size for a ``Range``."""
    return encoding.type.is_open and encoding.type.upper_size == INT_SIZE


def _analysis(system: TransitionSystem, is_number: Callable[[Slot, Encoding], bool]) -> Analysis:
    assert isinstance(system.terms, RecordingTerms)
    slots = {slot: encoding for slot, encoding in number_slots(system.model).items() if is_number(slot, encoding)}
    return Analysis(system, system.terms, NumberUses(system, slots))


def separate_sizes(request: Request) -> dict[str, int]:
    """Return a size for each class that is not like a term, and has none of its own yet. No answer depends on it."""
    for width, terms in product(_NARROW_INTS, (UndecidedTerms, RecordingTerms)):  # a loop may need a range to end
        with suppress(ModelMistake):
            narrow = _analysis(_compiled(request, width, terms), has_shared_size)
            return _own_sizes(request.model, narrow, width)
    return {}


def _sizes_of_addends(model: Model, wide: TransitionSystem) -> dict[str, int]:
    """Return own sizes if they make a class like a term, as one for ``stride`` does in ``term += stride``."""
    found = _analysis(wide, has_shared_size)
    computed = [uses for uses in found.uses.classes if uses.slots & found.uses.computed]
    if len(computed) > 1 and any(_is_like_term(wide, uses.slots) for uses in computed):
        return _own_sizes(model, found, _NARROW_INTS[0])
    return {}


def _own_sizes(model: Model, found: Analysis, roomy: int) -> dict[str, int]:
    """``roomy`` is the size for a class whose spare room costs nothing."""
    shared = open_sizes(model).get(Size(INT_SIZE), INITIAL_SIZE)
    classes = found.uses.classes
    taken = _names_in(uses for uses in classes if _is_like_term(found.system, uses.slots))
    sizes = {}
    for uses in classes:
        if names := _names_in([uses]) - taken:
            # Spare room would cost code, widen the gaps, or delay the overflow that shows a number to grow forever.
            is_costly = _is_enumerated(found.system, uses) or uses.is_opaque or uses.increase
            sizes[own_int_name(names)] = shared if is_costly else max(shared, roomy)
            taken |= names
    return sizes


def _is_like_term(system: TransitionSystem, slots: Set[Slot]) -> bool:
    """Guess whether a class can be saturated if it alone is wide."""
    alone = _analysis(system, lambda slot, _: slot in slots).uses
    is_increased = any(uses.increase for uses in alone.classes)
    return is_increased and not alone.computed and not any(_is_enumerated(system, uses) for uses in alone.classes)


def _is_enumerated(system: TransitionSystem, uses: Uses) -> bool:
    """Return whether a table or a loop seems to compare a number with values all over its range."""
    width = open_sizes(system.model)[Size(INT_SIZE)]
    in_range = [constant for constant in uses.constants if constant < width]
    return len(in_range) >= width // 4 and width // 2 <= max(in_range, default=0)


def _names_in(classes: Iterable[Uses]) -> set[str]:
    return {slot.name for uses in classes for slot in uses.slots}


def _compiled(request: Request, width: int, terms: type[RecordingTerms] = RecordingTerms) -> TransitionSystem:
    """Return a copy with so many values of an ``int``, which mostly serves the later sizes of its links, too.

    Whatever flows through a short link flows through a longer one, unless the model looks into it.
    """
    model = resized(request.model, {INT_SIZE: width})
    if (system := _prepared(request, model, terms)) is not None:
        return system
    if links := _roomy_links(request, model):
        with suppress(ModelMistake):
            roomy = resized(model, links)
            system = _prepared(request, roomy, terms) or _compiled_anew(request, roomy, terms)
            if not system.inspected_networks:
                return system
    return _compiled_anew(request, model, terms)


def _roomy_links(request: Request, model: Model) -> dict[str, int]:
    """Return a capacity for each network whose spare room is known to cost the compiler nothing."""
    if not ignores_link_contents(_as_searched(request, model)) or any(rule.at_head for rule in model.rules):
        return {}
    queues = {name for name in fifo_networks(model) if not holds_instants(model.networks[name].carries)}
    return {size.name: max(value, _ROOMY_LINK) for size, value in open_sizes(model).items() if size.name in queues}


def _as_searched(request: Request, model: Model) -> Model:
    return control_copy(model) if time_method(request).is_by_zones else model


def _question(model: Model, terms: type[RecordingTerms]) -> object:
    """Leave out what the analysis does not read."""
    variant = replace(variant_of(model), gap_limit=None, has_lasting_faults=False, asks_only_untied=False)
    return type(model), {**model.parameters, VARIANT: variant}, saturation_effects(model), terms


def _subjects(request: Request, model: Model) -> set[object]:
    """Return the properties and the rules that an analysis has to follow."""
    names = request.selection.names - {NO_MODEL_ERROR.name, NO_STARVED_TIMEOUT.name}
    return {*names, *(("rule", rule.name) for rule in model.rules)}


def _prepared(request: Request, model: Model, terms: type[RecordingTerms]) -> TransitionSystem | None:
    """Return the system of an earlier question of the check that has asked at least as much."""
    earlier = current().answers_to(_question(model, terms))
    return next((system for subjects, system in earlier if _subjects(request, model) <= subjects), None)


def _compiled_anew(request: Request, model: Model, terms: type[RecordingTerms]) -> TransitionSystem:
    try:
        system = _with_predicates(request, model, terms())
    except LongRange:
        raise ModelMistake("a range() ends at an int", "declare that number as a Range") from None
    current().answers.append((_question(model, terms), (_subjects(request, model), system)))
    offer_compiler_hints(system)
    return system


def _with_predicates(request: Request, model: Model, terms: RecordingTerms) -> TransitionSystem:
    with interruptible(request.deadline):
        compiled = _as_searched(request, model)
        # It takes no hint on cells that vary: the terms also record what they meet while some are still constant.
        system = compile_model(compiled, list(request.selection.states), terms, lists_mistakes=False)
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
        system, terms, found = analyze(request, has_shared_size)
        _anchor_initial_values(system, found)
        _hide_named_messages(request, found)
        growing = [uses for uses in found.classes if uses.increase and can_saturate(uses)]
        classes = [NumberClass(frozenset(uses.slots), uses.anchor, uses.increase, uses.reach) for uses in growing]
        if classes:
            blurs_fairness = _blurs_fairness(system, classes)
            classes = [one._replace(slots=matching_slots(one.slots, system.model, request.model)) for one in classes]
            largest = max(uses.anchor for uses in found.classes if uses.anchor <= _MAX_ANCHOR)
            constants = terms.constants if len(growing) < len(found.classes) else ()
            ceiling = max((constant for constant in constants if constant < MAX_ROOM), default=0)
            has_other_counter = any(uses.increase and not can_saturate(uses) for uses in found.classes)
            own_sizes = own_int_sizes(system.model)
            return GrowingNumbers(classes, largest, ceiling, blurs_fairness, has_other_counter, own_sizes)
    return None


def numbers_in_the_way(request: Request, bounded: Set[str]) -> list[str]:
    """Return the names of the numbers to blame if these have got a bound; none if that is not known."""
    with suppress(ModelMistake):
        system, _, found = analyze(request, lambda _, encoding: encoding.type.is_open)
        narrow = {slot for slot, encoding in number_slots(system.model).items() if not has_shared_size(slot, encoding)}
        rising = [uses for uses in found.classes if uses.increase and (uses.slots & narrow or not can_saturate(uses))]
        suspects = [uses for uses in rising if _names_in([uses]) & bounded] or rising
        return sorted({name for uses in suspects for name in _names_of(uses.slots & found.computed or uses.slots)})
    return []


def _anchor_initial_values(system: TransitionSystem, found: NumberUses) -> None:
    """So each initial state is saturated."""
    model = system.model
    first = next(model.initial_states())
    for place, name in enumerate(model.variables):
        if any(slot.variable == name for slot in found.of):
            for value in model.initial_values[name]:
                for slot, number in slot_values(model, (*first[:place], value, *first[place + 1 :])):
                    if number > 0 and slot in found.of:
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
