"""Cuts a step off if a number reaches the bound that Conclave has chosen for it, as a ``within`` at its end would."""

from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.model import Model
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.packing import queue_elements, slot_content
from conclave.semantics.interpreter.number_slots import number_slots, slots_with_bounds
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.transitions.expr import Sort


def apply_chosen_bounds(model: Model, context: Context) -> None:
    terms = context.terms
    fails = context.error()
    for slot, bound in slots_with_bounds(model, chosen_bounds(model)).items():
        cell = context.cells.places[slot.variable].rows[0][slot.leaf]
        if cell not in context.changes:
            continue

        value = context.current(cell)
        entries = [(value, terms.true)]
        if value.kind is Sort.FIFO:
            entries = queue_elements(terms, value, terms.max_length(value))
        elif slot.field is not None:
            entries = [(slot_content(terms, value), terms.truth(value))]

        encoding = number_slots(model)[slot]
        limit = Limit(LimitKind.WITHIN, f"{slot.name} {'<' if bound > 0 else '>'} {bound}", chosen=(slot.name, bound))
        end = terms.int(bound + encoding.offset)
        none = terms.int(encoding.type.least - 1 + encoding.offset)
        for entry, is_present in entries:
            code = entry if slot.field is None else terms.extract(entry, encoding.shift, encoding.bits)
            is_within = terms.lt(code, end) if bound > 0 else terms.or_(terms.lt(end, code), terms.eq(code, none))
            context.bound(terms.or_(fails, terms.implies(is_present, is_within)), limit)
