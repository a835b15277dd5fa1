"""A crash while sending, in expressions. ``semantics/interpreter/partial_sends.py`` is the reference."""

from collections.abc import Sequence
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.faults.partial_sends import crashing_node, last_sent_variables, network_cut_by
from conclave.language.model import Rule
from conclave.language.network import ANY, Links
from conclave.language.steps import Argument
from conclave.semantics.compiler.context import Context
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.packing import bag_remove, slot_content
from conclave.semantics.compiler.parts import element
from conclave.semantics.compiler.symbolic_values import Place, Value
from conclave.semantics.compiler.typed_values import first_value
from conclave.semantics.transitions.expr import Expr


def begin_step(evaluator: Evaluator, rule: Rule, arguments: Sequence[Argument]) -> None:
    model = evaluator.model
    context = evaluator.context
    if (network := network_cut_by(model, rule)) is not None:
        source, target, *slot = (argument.value for argument in arguments)
        link = _entry(evaluator, network, source, target)
        last_sent = _entry(evaluator, model.networks[network].last_sent, source, target)
        if model.networks[network].order is ANY:
            _take_from_bag(context, link, last_sent, *slot)
        else:
            _take_from_queue(context, model.networks[network], link, last_sent, *slot)
        return

    for name, network in last_sent_variables(model).items():
        for source in model.networks[network].node:
            if source != crashing_node(rule, arguments):
                row = _entry(evaluator, name, source)
                _put(context, row, first_value(evaluator.terms, row.type))


def check_crash(evaluator: Evaluator, rule: Rule, arguments: Sequence[Argument]) -> None:
    """Refuse a crash that has sent timestamps. A bare copy of the last step could not tell its messages from these."""
    for sent in evaluator.context.result.sent:
        links = evaluator.model.networks[sent.network]
        if links.last_sent and links.timestamps is not None and crashing_node(rule, arguments) is not None:
            problem = f"with partial_sends, a crash cannot send on {sent.network}, which carries an Instant"
            raise ModelMistake(problem, "send that message on a network without instants", rule.position)


def _take_from_bag(context: Context, link: Place, last_sent: Place, slot: int) -> None:
    terms = context.terms
    chosen = context.load(last_sent).leaves[slot]
    context.guard(terms.truth(chosen))
    for place in (link, last_sent):
        rest, is_found = bag_remove(terms, context.load(place), slot_content(terms, chosen))
        context.guard(is_found)
        _put(context, place, rest)


def _take_from_queue(context: Context, links: Links, link: Place, last_sent: Place, behind: int = 0) -> None:
    terms = context.terms
    sent = context.load(last_sent).leaf
    context.guard(terms.lt(terms.int(behind), terms.length(sent)) if behind else terms.truth(terms.length(sent)))
    end = terms.narrow(terms.sub(terms.length(sent), terms.int(behind + 1)), 0, terms.max_length(sent) - 1)

    queue = context.load(link).leaf
    if links.timestamps is None:
        place = _last_copy(context, queue, terms.item(sent, end))
    else:
        from conclave.semantics.compiler.timestamps import LinkTimestamps

        place = LinkTimestamps(context, links, link.rows[0][0]).take_back(behind)
    context.put(link.rows[0][0], terms.without(queue, place))
    context.put(last_sent.rows[0][0], terms.without(sent, end))


def _last_copy(context: Context, queue: Expr, message: Expr) -> Expr:
    """Return the last place of a message, or disable the step. The crash may have sent others after it."""
    terms = context.terms
    last = terms.int(0)
    is_found = terms.false
    for k in map(terms.int, range(terms.max_length(queue))):
        is_equal = terms.and_(terms.lt(k, terms.length(queue)), terms.eq(terms.item(queue, k), message))
        last = terms.ite(is_equal, k, last)
        is_found = terms.or_(is_found, is_equal)
    context.guard(is_found)
    return last


def _entry(evaluator: Evaluator, variable: str, *keys: Any) -> Place:
    place: Any = evaluator.context.cells.places[variable]
    for key in keys:
        place = element(evaluator, place, evaluator.terms.int(place.type.domain.index(key)))
    assert isinstance(place, Place)
    return place


def _put(context: Context, place: Place, value: Value) -> None:
    for cell, leaf in zip(place.rows[0], value.leaves, strict=True):
        context.put(cell, leaf)
