"""The *uses* of a step, by which counterexamples differ, and copies of a model in which some uses are *barred*.

A step uses its rule. A ``@receive`` counts as one rule for each kind of message, and an early timeout or a tie also
uses that way to expire. The passing of time is no use.

A barred step is cut off, as by a ``within`` in its first line. It stays enabled, so time, timeouts and fairness still
wait for it, and the runs of the copy are those runs of the original that take no barred step. Removing the rule would
add runs. Timeouts wait for any step that is cut off, but for no step without an effect. So an awaited step that is
barred is disabled unless it surely has an effect. That can only add runs.
"""

from dataclasses import replace
from typing import NamedTuple

from conclave.language.classes.bound_rules import Expiry, Rule
from conclave.language.data.data_types import LiteralType, UnionType
from conclave.language.data.types import EnumType, Plain, RecordType, Type
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.model import Model
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.expansion import DUE

Uses = frozenset[str]

EARLY_TIMEOUT = "an early timeout"
TIE = "a tie"


class Tag(NamedTuple):
    """The part of a message that tells its kind. ``field`` is None if that is the whole message."""

    type: Type
    field: int | None


def tag_of(message: Type) -> Tag | None:
    """The kind of a message is its class in a union, or else its first enum or ``Literal``, which may be all of it."""
    if isinstance(message, EnumType | LiteralType):
        return Tag(message, None)
    if isinstance(message, UnionType):
        return Tag(message.types[0], 0)
    fields = message.types if isinstance(message, RecordType) else ()
    return next((Tag(typ, k) for k, typ in enumerate(fields) if isinstance(typ, EnumType | LiteralType)), None)


def uses_by_kind(model: Model, rule: Rule) -> dict[Plain, Uses]:
    """Return the uses of a rule's steps for each kind of message. A rule without kinds has the key None."""
    tag = _received_tag(model, rule)
    if tag is not None:
        return {kind: frozenset([f"{rule.name}({tag.type.show(kind)})"]) for kind in tag.type.values()}
    if rule.timing is Pace.TICK:
        return {None: frozenset()}

    uses = {(rule.at_head or rule).method}
    if rule.expiry is Expiry.EARLY:
        uses.add(EARLY_TIMEOUT)
    elif rule.expiry is not None and rule.expiry.is_tie:
        uses.add(TIE)
    return {None: frozenset(uses)}


def uses_of(model: Model, rule: Rule, step: Step) -> Uses:
    tag = _received_tag(model, rule)
    kind = None
    if tag is not None:
        message = step.arguments[2].value
        kind = message if tag.field is None else message[tag.field]
    return uses_by_kind(model, rule)[kind]


def all_uses(model: Model) -> list[str]:
    """Return the uses of all rules, in the order of their declarations."""
    groups = (uses for rule in model.rules for uses in uses_by_kind(model, rule).values())
    return list(dict.fromkeys(use for uses in groups for use in sorted(uses)))


def barring(model: Model, uses: Uses) -> Model:
    """Return a copy in which exactly these uses are barred."""
    return copy_model(model, variant=replace(variant_of(model), barred=uses))


def needs_effect(rule: Rule) -> bool:
    """Return whether timeouts wait for a step of the rule only if it has an effect."""
    return rule.delays_timeouts and rule.network is None


def variables_with_effect(model: Model) -> set[str]:
    """Return the variables whose change surely is an effect. Normalizing may undo that of a counter."""
    counters = (variable.name for variable in model.counting)
    return set(model.variables).difference([DUE], model.networks, last_sent_variables(model), counters)


def _received_tag(model: Model, rule: Rule) -> Tag | None:
    if rule.kind is not RuleKind.RECEIVE or rule.network is None:
        return None
    return tag_of(model.networks[rule.network].message)
