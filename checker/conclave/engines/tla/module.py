"""Makes a module of TLA+ and its configurations for TLC from a check, whose verdicts TLC should repeat."""

import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from conclave.base.stack import on_large_stack
from conclave.base.version import VERSION
from conclave.engines.tla.actions import Actions
from conclave.engines.tla.expressions import Translator
from conclave.engines.tla.fairness import FairnessWriter
from conclave.engines.tla.formulas import Claim, PropertyWriter
from conclave.engines.tla.syntax import WIDTH, Inexpressible, Names, atom, comment, definition, listed
from conclave.engines.tla.values import OPERATORS
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.language.units import time_unit_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.property_selection import PropertySelection
from conclave.semantics.results.verdict import Outcome, Run

_SIGNATURE = f"\\* Written by conclave export, version {VERSION}"
_STANDARD_MODULES = "Bags FiniteSets Integers Naturals Randomization RealTime Reals Sequences TLC Toolbox"
_STANDARD_NAMES = """Nat Int Seq Len Append Head Tail SubSeq SelectSeq Cardinality IsFiniteSet Print PrintT Assert
JavaTime TLCGet TLCSet TLCEval Permutations SortSeq RandomElement Any ToString"""
"""What the modules after ``EXTENDS`` define. A test reads the modules and their names from the jar of TLC."""
_OWN_NAMES = "None Empty Outside Beyond Now Normalize Init Next Spec Fairness vars _k _m _x"

_TRUST = (
    "Conclave has translated the Python of the model into these actions. TLC checks them with its own search and its "
    "own algorithm for fair loops, but you still have to trust that translation, and the groups of steps in Fairness, "
    "which are those of Conclave's own engine. The numbers of nodes and faults, and the sizes of the queues, are fixed."
)
_LINKS = "In a network, [a][b] is the link from a to b. The name of a delivery has the receiver first."
_COUNTERS = "A counter without a bound is stored as its distance from the lowest one, so each step subtracts that."


class Configuration(NamedTuple):
    """One run of TLC, which stops at its first violation.

    finds_violation: whether it should report one. None if Conclave has no verdict.
    states: how many it should count, if it visits all.
    """

    file: str
    text: str
    properties: tuple[str, ...]
    finds_violation: bool | None
    states: int | None = None
    caveat: str = ""


@dataclass(frozen=True)
class Export:
    """left_out: why each other property is not in the module."""

    name: str
    text: str
    configurations: list[Configuration]
    left_out: dict[str, str]


@on_large_stack
def export(result: Run, selection: PropertySelection, scope: str) -> Export:
    """``result`` is that of a search of all single states. Raise ``Inexpressible`` if the steps cannot be written."""
    system = compile_model(result.model, [*selection.states])
    names = Names([*_STANDARD_NAMES.split(), *_OWN_NAMES.split(), *re.findall(r"^(\w+)\(", OPERATORS, re.MULTILINE)])
    translator = Translator(system, names)
    actions = Actions(system, translator, names)
    writer = PropertyWriter(actions)
    left_out = dict(result.left_out)
    fairness = []
    unfair = ""
    try:
        fairness = FairnessWriter(actions).definitions
    except Inexpressible as reason:
        unfair = str(reason)

    pairs = zip(selection.states, system.predicates, strict=True)
    writers = {NO_MODEL_ERROR.name: writer.no_model_error}
    writers |= {prop.name: partial(writer.state_property, prop, predicate) for prop, predicate in pairs}
    writers |= {prop.name: partial(writer.temporal_property, prop, one, unfair) for prop, one in selection.temporal}
    claims = {}
    for name in (name for name in writers if name not in left_out):
        try:
            claims[name] = writers[name]()
        except Inexpressible as reason:
            left_out[name] = str(reason)

    variables = [*map(atom, translator.variables.values())]
    spec = r"Init /\ [][Next]_vars" + (r" /\ Fairness" if fairness else "")
    body = [definition("vars", listed("<<", variables, ">>")), *actions.definitions, *fairness]
    body += [definition("Spec", atom(spec)), *writer.definitions]
    conversions = translator.conversions.definitions
    declaration = textwrap.fill(f"VARIABLES {', '.join(translator.variables.values())}", WIDTH, subsequent_indent="  ")
    parts = [*_operators_for("\n".join([*conversions, *body])), *conversions, declaration, *body]

    module = Names(_STANDARD_MODULES.split()).new(type(result.model).__name__)
    remarks = [f"{result.title}: {scope}", *_tick_remark(result.model), _TRUST]
    remarks += [_LINKS] * bool(result.model.networks) + [_COUNTERS] * bool(result.model.counting)
    remarks += (f"Left out, {name}: {why}" for name, why in left_out.items())
    head = [
        f"{_SIGNATURE}\n---- MODULE {module} ----",
        comment("\n\n".join(textwrap.fill(remark, WIDTH - 3) for remark in remarks)),
        "EXTENDS Integers, Sequences, FiniteSets, TLC\nCONSTANTS None, Empty, Outside",
    ]
    witnesses = {prop.name for prop in selection.states if prop.is_witness}
    configurations = [*_configurations(module, result, claims, witnesses)]
    return Export(module, "\n\n".join([*head, *parts, "====\n"]), configurations, left_out)


def _tick_remark(model: Model) -> Iterator[str]:
    timing = timing_of(model)
    if timing.has_durations:
        unit = time_unit_of(type(model)) or "in the model's unit of time"
        yield f"A tick is {timing.resolution} {unit}. The action tick lets one pass, and all timers count ticks."


def _operators_for(text: str) -> list[str]:
    needed: list[str] = []
    for operator in reversed(re.findall(r"^(?:RECURSIVE.*\n)?\w+\(.*(?:\n .*)*", OPERATORS, re.MULTILINE)):
        name = operator.removeprefix("RECURSIVE ").partition("(")[0]
        if any(f"{name}(" in other for other in (text, *needed)) or (name == "ClassOf" and "class |->" in text):
            needed.insert(0, operator)
    return ["\n".join(needed)] if needed else []


def _configurations(module: str, result: Run, claims: dict[str, Claim], witnesses: set[str]) -> Iterator[Configuration]:
    """Yield one for all properties that hold, and one for each other."""
    expected: dict[str, bool | None] = dict.fromkeys(claims)
    for verdict in (one for one in result.verdicts if one.property in claims and one.outcome is not Outcome.UNKNOWN):
        if verdict.outcome is not Outcome.MODEL_ERROR or verdict.property == NO_MODEL_ERROR.name:
            expected[verdict.property] = (verdict.outcome is Outcome.HOLDS) == (verdict.property in witnesses)
    plain = (name for name, claim in claims.items() if name not in witnesses and not claim.caveat)
    if holding := tuple(name for name in plain if expected[name] is False):
        figures = result.figures
        states = figures.states if figures is not None and figures.complete else None
        yield Configuration(f"{module}.cfg", _text([claims[name] for name in holding]), holding, False, states)
    for name, claim in claims.items():
        if name not in holding:
            own = (*claim.properties, *claim.invariants)[0]
            # A step that fails is disabled, which could make an undecided property hold.
            checked = [claim] if expected[name] is not None else [claims[NO_MODEL_ERROR.name], claim]
            yield Configuration(f"{module}_{own}.cfg", _text(checked), (name,), expected[name], caveat=claim.caveat)


def _text(claims: Sequence[Claim]) -> str:
    lines = [_SIGNATURE, "SPECIFICATION Spec", "CONSTANTS None = None Empty = Empty Outside = Outside"]
    lines += (f"INVARIANT {name}" for claim in claims for name in claim.invariants)
    lines += (f"PROPERTY {name}" for claim in claims for name in claim.properties)
    return "\n".join(lines) + "\n"
