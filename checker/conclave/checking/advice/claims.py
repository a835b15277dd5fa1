"""Suggestions on what a model claims, and under which fairness."""

from collections.abc import Iterator
from itertools import chain

from conclave.checking.advice.suggestion import Price, Suggestion
from conclave.checking.advice.views import (
    faultless_run,
    lasting_states,
    leaders_in,
    misses_majority,
    most_lasting_leaders,
    view,
)
from conclave.checking.shrinking.changes import Change
from conclave.engines.counterexamples.confirm import rules_owed_by_strong_fairness
from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.election import AllBut, AlmostSure, Election, takes_turns
from conclave.language.model import Model, Rule
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.election_properties import (
    MAY_BE_ALMOST_SURE,
    normalize_property_name,
    unclaimed_properties,
)
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.random_loops import random_rules_in_loop
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and

PROGRESS = ("agreement", "no stuck state", "termination", "recovery", "no dead end")
"""The properties that demand nothing while ``can_elect`` is false."""


def ignore_bad_luck(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    cls = type(result.model)
    rules = random_rules_in_loop(trace)
    if (
        not issubclass(cls, Election)
        or verdict.property not in MAY_BE_ALMOST_SURE
        or verdict.is_almost_sure
        or not rules
    ):
        return

    omitted = set(unclaimed_properties(cls)) - result.violated.keys()
    arguments = [f'"{name}"' for name in MAY_BE_ALMOST_SURE if name not in omitted]
    change = Change(definition=f"claims = with_probability_1({', '.join(arguments)})")
    if isinstance(cls.claims, AllBut | tuple | list) and cls.claims != AllBut(()):
        arguments.append("besides=<the present claims>")
    luck = f"a loop in which {join_with_and(rules)} always has the same outcomes, such as ties, has probability 0"
    claim = f"claims = with_probability_1({', '.join(arguments)})"
    yield Suggestion(
        f"{luck}; to ignore such runs, write {claim}",
        change if Traits.of(result.model).has_editable_rules else None,
        otherwise=f"{luck}, but that alone does not make the property hold; {claim} shows why",
    )


def name_repeated_draw(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """The scheduler picks the random numbers of a program, and may pick the same ones forever."""
    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    if any(map(Advisor.of(trace.model).picks_random_number, loop)):
        yield Suggestion(
            "the loop draws the same random numbers forever, which has probability 0. It shows a bug only if other "
            "numbers would not end it"
        )


def assume_strong_fairness(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if suggestion := _with_strong_fairness((), trace):
        yield suggestion


def _reads_network(model: Model, rule: Rule) -> bool:
    names = reachable_names(type(model), {rule.method})
    return bool(names & {"count", "between"} and names & model.networks.keys())


def _with_strong_fairness(strong: tuple[str, ...], trace: Trace | None) -> Suggestion | None:
    """Add the rules that the loop of a run starves to those that are ``strong`` already."""
    if trace is None:
        return None
    own = (rule for rule in rules_owed_by_strong_fairness(trace) if not belongs_to_environment(rule))
    starved = [rule for rule in own if not timing_of(trace.model).has_timer(rule)]  # the clock makes it expire
    names = tuple(dict.fromkeys([*strong, *(rule.name for rule in starved)]))
    if names == strong:
        return None

    remedy = f'fair="strong" on {join_with_and(names)} assumes that this never happens'
    if all(rule.network is None and _reads_network(trace.model, rule) for rule in starved):
        remedy = f"for a timeout, write @timeout in place of its guard on the network. Otherwise, {remedy}"
    return Suggestion(
        f"weak fairness lets the loop starve a step; {remedy}",
        Change(strong=names),
        price=Price.ASSUMPTION,
        retry=lambda found: _with_strong_fairness(names, found.trace),
    )


def need_majority(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if verdict.property not in PROGRESS or getattr(type(result.model), "can_elect", None) is not Election.can_elect:
        return
    if not misses_majority(trace):
        return

    problem = "the run ends without a live and connected majority"
    if len(trace.nodes) == 2:  # the declaration would also excuse an algorithm that cannot handle any crash
        problem += ". With two nodes, one crash is enough for that, so check n=3 too"
    definition = "def can_elect(self): return self.majority_is_up()"
    text = f"{problem}. If the algorithm needs one, write {definition}; that stops checking progress without it"
    yield Suggestion(text, Change(definition=definition), price=Price.WEAKER_PROPERTY)


def lead_silently(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find a lasting leader that no node ever follows, not even in a run without faults."""
    model = result.model
    if not isinstance(model, Election) or type(model).leader_of is Election.leader_of or not model.announces():
        return
    if verdict.property not in PROGRESS or most_lasting_leaders(trace) != 1:
        return

    states = chain(trace.states, (state for _, _, state in faultless_run(trace, trace.initial)))
    if all(view(trace, state, "leader_of", i) in (i, None) for state in states for i in trace.nodes):
        text = (
            "no node follows another one in this run: leader_of(i) is only i or None. If leaders do not announce "
            "themselves, let announces() return False; that stops checking that the other nodes learn of the leader"
        )
        yield Suggestion(text, Change(definition="def announces(self): return False"), price=Price.WEAKER_PROPERTY)


def take_turns(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    model = result.model
    if not isinstance(model, Election) or not _may_excuse_recovery(result, verdict, trace) or takes_turns(model):
        return
    if len({tuple(leaders_in(trace, state)) for state in lasting_states(trace)}) > 1:
        text = (
            "if leaders are meant to come and go, as the holders of a lock do, let takes_turns() return True; that "
            "stops checking that one leader stays"
        )
        yield Suggestion(text, Change(definition="def takes_turns(self): return True"), price=Price.WEAKER_PROPERTY)


def disclaim_recovery(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    model = result.model
    if isinstance(model, Election) and is_user_class(type(model)) and _may_excuse_recovery(result, verdict, trace):
        text = f"if the algorithm is not meant to recover, {_how_to_disclaim(model)}; that stops checking recovery"
        yield Suggestion(text, price=Price.DROPPED_PROPERTY)


def _may_excuse_recovery(result: Run, verdict: Verdict, trace: Trace) -> bool:
    """No advice accepts a lasting split brain, or the mere consequence of another violation."""
    if verdict.property != "recovery" or verdict.outcome is not Outcome.VIOLATED:
        return False
    if {"uniqueness", "termination"} & result.violated.keys() or "recovery" in unclaimed_properties(type(result.model)):
        return False
    return most_lasting_leaders(trace) < 2


def _how_to_disclaim(model: Election) -> str:
    if isinstance(model.claims, AlmostSure):
        return 'leave "recovery" out of with_probability_1, and write besides=all_but("recovery")'
    if not isinstance(model.claims, AllBut):
        return 'take "recovery" out of claims'
    names = [*map(normalize_property_name, model.claims.names), "recovery"]
    listed = ", ".join(f'"{name}"' for name in names)
    return f"write claims = all_but({listed})"
