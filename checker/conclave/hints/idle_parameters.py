"""Finds the parameters that were given and can have no effect, so that no verdict seems to cover them.

An example is ``restarts=1`` without any crash. For a model of rules, the test is syntactic and errs on the side of
silence: any mention of a name in the model's files counts as a use. For actors, the ``Advisor`` knows after a
complete search which faults nothing would have noticed.
"""

import ast
import inspect
from collections.abc import Container, Iterator, Mapping
from dataclasses import replace
from functools import cached_property

from conclave.base.syntax import module_in
from conclave.language.classes.bytecode import is_environment_class, is_user_class
from conclave.language.classes.referenced_names import names_in_user_code
from conclave.language.diagnostics.warnings import NO_EFFECT, ModelWarning
from conclave.language.faults.crashes import Crashes
from conclave.language.faults.detector import FailureDetector
from conclave.language.faults.fault_bounds import budget_parameter
from conclave.language.faults.partial_sends import (
    NOTHING_TO_CUT,
    PARTIAL_SENDS,
    asks_for_partial_sends,
    last_sent_variables,
)
from conclave.language.faults.party_cuts import PARTY_CUTS, can_lose_store, has_party_cuts
from conclave.language.faults.store_faults import store_budget
from conclave.language.model import Model
from conclave.language.params import Parameter, named_links
from conclave.language.partitions import Partitions
from conclave.language.party import party_argument
from conclave.language.timeouts.budget import EarlyTimeouts
from conclave.language.timeouts.parameters import LONGEST_OUTAGE, SLOW_LINKS, TimeParameter
from conclave.language.timeouts.suspend_parameters import SuspendParameter, suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.verdict import Run

_LINK_FAULTS = ("partitions", "broken_links", "cut_links", "links")
_LINK_READERS = {"suspects", "reaches", "are_linked", "has_link", "can_hear", "majority_is_up", "break_link"}
_LINK_STATE = {"broken", "cut_for_good", "broken_for_good", "heal", "partition", "link_fails", "cut_link"}
_DETECTOR = {"suspects", "suspected", "suspect_wrongly", "trust_again"}
_NO_LINK_FAILS = "no explored state has a live leader for which it names a link"


def with_idle_parameters(result: Run) -> Run:
    """Add a warning for each such parameter about which ``result`` has none yet."""
    # A warning is enough: each such fault has its steps, and was checked, or cannot occur in any run. Any other idle
    # parameter gives the same runs with every value. A fault without its steps is refused when the model is bound.
    warned = {warning.parameter for warning in result.warnings if warning.kind == NO_EFFECT}
    return replace(result, warnings=(*result.warnings, *idle_warnings(result.model, idle_parameters(result), warned)))


def idle_warnings(model: Model, reasons: Mapping[str, str], left_out: Container[object]) -> Iterator[ModelWarning]:
    for name, reason in reasons.items():
        if name not in left_out:
            assignment = f"{name}={model.declared_parameters[name].show(model.parameters[name])}"
            problem = f"{assignment} has no effect on {type(model).__name__}: {reason}"
            yield ModelWarning(NO_EFFECT, problem, _remedy(model, name, reason), parameter=name)


def _remedy(model: Model, name: str, reason: str) -> str:
    if reason == _NO_LINK_FAILS:
        return "name other links"
    if name in _LINK_FAULTS and can_lose_store(type(model)) and not model.parameters[PARTY_CUTS]:
        return f"to cut a node off from its store, write {PARTY_CUTS}=1 in its place"
    return "leave it out"


def idle_parameters(result: Run) -> dict[str, str]:
    """Return the reason for each parameter that differs from its default in vain."""
    model = result.model
    unnoticed = Advisor.of(model).idle_faults() if result.is_complete and not Traits.of(model).has_live_runs else {}
    reasons = unnoticed | idle_in_model(model)
    return _idle_links(result) | {name: reasons[name] for name in _changed(model) if reasons.get(name)}


def _idle_links(result: Run) -> dict[str, str]:
    """Links such as ``leader-0`` need a leader to fail. Only a search that counts steps shows that they never do."""
    model = result.model
    if not named_links(model) or not result.is_complete or not result.rules:
        return {}
    struck = {budget_parameter(rule.name, model.declared_parameters) for rule in result.rules if rule.enabled}
    return {name: _NO_LINK_FAILS for name in named_links(model) if name not in struck}


def idle_in_model(model: Model) -> dict[str, str]:
    """Return those of the ``idle_parameters`` that need no search."""
    reasons = {}
    if Traits.of(model).has_editable_rules:
        source = _Source(type(model))
        reasons = {name: next(_reasons(model, name, source), "") for name in _changed(model)}
    elif not model.parameters["crashes"] and not model.parameters.get("sigterms") and not _has_party_crashes(model):
        reasons["restarts"] = "no process crashes without crashes="
    return {name: reasons[name] for name in _changed(model) if reasons.get(name)}


def _changed(model: Model) -> list[str]:
    declared = model.declared_parameters
    return [name for name in model.__given__ if name in declared and model.parameters[name] != declared[name].default]


class _Source:
    """What the files of a model's classes mention. If one cannot be read, it may mention anything."""

    def __init__(self, cls: type[Model]) -> None:
        self._cls = cls

    @cached_property
    def _nodes(self) -> list[ast.AST] | None:
        modules = {inspect.getmodule(base) for base in self._cls.__mro__[:-1] if not is_environment_class(base)}
        trees = [module_in(getattr(module, "__file__", None) or "") for module in modules]
        return [node for tree in trees for node in ast.walk(tree)] if all(tree.body for tree in trees) else None

    def mentions(self, *names: str) -> bool:
        """Return whether a name is read, or defined as a method, or occurs as a string."""
        if self._nodes is None or not names_in_user_code(self._cls).isdisjoint(names):
            return True
        return any(_mentioned_name(node) in names for node in self._nodes)

    def may_stop_nodes(self) -> bool:
        return self._nodes is None or any(map(_stops_a_node, self._nodes))


def _mentioned_name(node: ast.AST) -> object:
    match node:
        case ast.Name(id=name, ctx=ast.Load()) | ast.Attribute(attr=name) | ast.FunctionDef(name=name):
            return name
        case ast.Constant(value=value):
            return value
    return None


def _stops_a_node(node: ast.AST) -> bool:
    match node:
        case ast.Subscript(value=ast.Attribute(attr="alive"), ctx=ast.Store()):
            return True
        case ast.Attribute(attr="alive", ctx=ast.Store()) | ast.Attribute(attr="crash"):
            return True
        case ast.FunctionDef(name="crash" | "restart"):
            return True
    return False


def _reasons(model: Model, name: str, source: _Source) -> Iterator[str]:
    parameter = model.declared_parameters[name]
    if name == store_budget(type(model)):
        return
    owners = [base for base in type(model).__mro__ if name in vars(base)]
    if isinstance(parameter, TimeParameter):
        if name == SLOW_LINKS and model.parameters[name] and not model.networks:
            yield "it has no network"
        if name == LONGEST_OUTAGE and not timing_of(model).outages:
            cuts = "the cut from a Party" if model.__has_own_cuts__ else "party_cuts="
            yield f"it limits only partitions=, broken_links=, {cuts} and the crash of a Party that restarts"
    elif isinstance(parameter, SuspendParameter):
        if not suspends_of(model):
            yield "no host is suspended without suspends="
    elif parameter.is_rate or parameter.is_of_wall_clocks:
        return
    elif all(map(is_user_class, owners)):
        yield from _reasons_for_own(model, parameter, source)
    elif name == "restarts" and isinstance(model, Crashes):
        starts_whole = all(all(alive) for alive in model.initial_values["alive"])
        if not model.crashes and starts_whole and not _has_party_crashes(model) and not source.may_stop_nodes():
            yield "no node goes down without crashes="
    elif name == PARTIAL_SENDS and asks_for_partial_sends(model) and not last_sent_variables(model):
        yield NOTHING_TO_CUT if model.parameters.get("crashes") else "no node goes down without crashes="
    elif name == "wrong_suspicions" and isinstance(model, FailureDetector):
        if not source.mentions(*_DETECTOR, f"{name}_left"):
            yield "it never asks suspects(i, j)"
    elif name == PARTY_CUTS and has_party_cuts(model):
        is_linked = any(party in links.node for links in model.networks.values() for party in model.party_type or ())
        if not is_linked and not source.mentions("reaches"):
            yield "no network links a server outside the nodes, and no step asks reaches()"
    elif name in _LINK_FAULTS and isinstance(model, Partitions) and Partitions in owners:
        yield from _reasons_for_links(model, source)


def _reasons_for_own(model: Model, parameter: Parameter, source: _Source) -> Iterator[str]:
    parties = model.declared_parties.values()
    restarting = [party for party in parties if party.restarts is parameter and party.crashes is not parameter]
    is_only_for_restarts = parameter.name not in names_in_user_code(type(model))
    if restarting and is_only_for_restarts and not any(party_argument(one, "crashes", model) for one in restarting):
        yield f"{restarting[0].title} never crashes"

    is_budget = any(rule.bound == parameter.name for rule in model.rules)
    is_budget = is_budget or isinstance(parameter, EarlyTimeouts)  # with 0, it has no rule
    if not is_budget and not source.mentions(parameter.name, "parameters", "getattr"):
        yield "nothing reads it"


def _reasons_for_links(model: Partitions, source: _Source) -> Iterator[str]:
    if model.n == 1:
        yield "there is only one node"
    if source.mentions(*_LINK_READERS, *_LINK_STATE):
        return
    if not model.networks:
        yield "it has no network, and never asks reaches(i, j) or suspects(i, j)"
    elif not any(links.has_link(i, j) for links in model.networks.values() for i in model.Node for j in model.Node):
        yield "its links all end at a server, and only links between nodes fail"


def _has_party_crashes(model: Model) -> bool:
    return any(party_argument(party, "crashes", model) for party in model.declared_parties.values())
