"""Cuts off the steps that a copy of the model bars; see ``language/barring.py``."""

from conclave.language.barring import needs_effect, tag_of, uses_by_kind, variables_with_effect
from conclave.language.data.types import RecordType
from conclave.language.data.variant import variant_of
from conclave.language.model import Model, Rule
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.symbolic_values import Value
from conclave.semantics.compiler.timed_steps import differ
from conclave.semantics.compiler.typed_values import constant
from conclave.semantics.results.limits import BARRED


def bar_rule(model: Model, context: Context, rule: Rule) -> None:
    """Cut the step off if its rule is barred as a whole."""
    if variant_of(model).barred & uses_by_kind(model, rule).get(None, frozenset()):
        context.bound(context.terms.false, BARRED)


def bar_message(model: Model, context: Context, rule: Rule, message: Value) -> None:
    """Cut the step off if its rule is barred for this kind of message."""
    barred = variant_of(model).barred
    kinds = [kind for kind, uses in uses_by_kind(model, rule).items() if kind is not None and barred & uses]
    tag = tag_of(message.type)
    if tag is None or not kinds:
        return

    terms = context.terms
    leaf = message.leaf
    if isinstance(message.type, RecordType) and tag.field is not None:
        leaf = message.leaves[message.type.starts[tag.field]]
    is_barred = terms.or_(*(terms.eq(leaf, constant(terms, tag.type, kind).leaf) for kind in kinds))
    context.bound(terms.not_(is_barred), BARRED)


def disable_without_effect(model: Model, context: Context, rule: Rule) -> None:
    """At the end of a barred step, keep it from delaying timeouts that it would not delay in the original."""
    if BARRED not in context.result.horizon or not needs_effect(rule):
        return
    terms = context.terms
    cells = context.cells
    awaited = (sent for sent in context.result.sent if not model.networks[sent.network].is_monotonic)
    effects = [terms.and_(sent.guard, sent.arrives) for sent in awaited]
    variables = variables_with_effect(model)
    for cell, value in context.changes.items():
        if cells.cells[cell].variable in variables:
            effects.append(differ(terms, cells.read(cell, context.usage.assumed), value))
    context.result.horizon[BARRED] = terms.and_(context.result.horizon[BARRED], terms.or_(*effects))
