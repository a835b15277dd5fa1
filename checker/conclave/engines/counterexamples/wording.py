"""Explains in one sentence why a lasso, a bad prefix or a dead end violates a temporal property.

The input is a replayed trace and its formula. Start with ``explain_lasso``. Its sentence first says what repeats and
why fairness allows that, or why the run may end. It then says what the formula lacks: in the words of the property's
``ReportHints`` if it has any, and otherwise by matching the formula against common patterns (``describe_failure``).

These sentences only describe the run. Its causes are the subject of ``explaining/why/why_violated.py`` and
``explaining/why/blame.py``.
"""

from collections.abc import Sequence
from functools import partial

from conclave.engines.counterexamples.confirm import Observer, exit_after, goals_of, observe_atoms, reachability_goal
from conclave.engines.liveness.horizon.formulas import up_to_horizon
from conclave.engines.liveness.ltl.lasso_check import ObservedRun, evaluate
from conclave.language.data.counters import counter_minima
from conclave.language.data.lifted_bounds import is_lifted
from conclave.language.data.types import Plain
from conclave.language.election import identities_of
from conclave.language.formulas.formula import (
    Always,
    And,
    Atom,
    Constant,
    CtlFormula,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    Not,
    Or,
    StepAtom,
    is_propositional,
)
from conclave.language.properties import ReportHints
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import runs
from conclave.semantics.interpreter.interpreter import Message
from conclave.semantics.interpreter.parties import parties
from conclave.semantics.traces.absolute_counters import loop_growth, shift_step, with_absolute_counters
from conclave.semantics.traces.replay import steps_enabled_at_end
from conclave.semantics.traces.step_wording import BY_NUMBER, StepWording
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import format_content, join_with_and, node_name, short_node_name

MAX_NAMED_STEPS = 3


def explain_lasso(trace: Trace, run: ObservedRun, formula: Formula, wording: ReportHints, steps: StepWording) -> str:
    """Describe what repeats forever, how that violates the formula, and the states of the loop."""
    observer = Observer(trace.model, loop_growth(trace))
    denormalized = with_absolute_counters(trace)
    has_ended = trace.loop_start == len(trace)
    if has_ended:
        behavior = _describe_end(trace, steps)
    else:
        behavior = _describe_loop(trace, observer, denormalized, steps)

    problem = wording.problem(trace.model) or describe_failure(run, formula, steps, has_ended)
    if wording.told_by is None:
        return f"{behavior}, and {problem}"
    return f"{behavior}, and {problem}: {_describe_loop_states(denormalized, run, formula, wording, steps)}"


def _describe_loop_states(
    trace: Trace, run: ObservedRun, formula: Formula, wording: ReportHints, steps: StepWording
) -> str:
    """Describe the loop's state with the property's formatter or, if states differ, those that together refute it."""
    assert wording.told_by is not None and trace.loop_start is not None
    descriptions = []
    for state in trace.states[trace.loop_start :]:
        trace.model.load(state)
        descriptions.append(wording.told_by(trace.model))

    if len(set(descriptions)) == 1:
        return descriptions[0]

    first_step: dict[str, int] = {}
    for position in _refuting_positions(run, formula):
        first_step.setdefault(descriptions[position], trace.loop_start + position)

    clauses = []
    for text, number in first_step.items():
        when = steps.after(number) if number else "initially"
        clauses.append(f"{when}, {text}")
    return ", but ".join(clauses)


def _refuting_positions(run: ObservedRun, formula: Formula) -> list[int]:
    """Choose few loop positions such that each goal of the formula is false at one of them (greedy set cover)."""
    goals = [evaluate(run, goal)[run.loop_start :] for goal, _ in goals_of(formula)]
    chosen = []
    while goals:
        position = max(range(len(goals[0])), key=lambda k: sum(not goal[k] for goal in goals))
        uncovered = [goal for goal in goals if goal[position]]
        if len(uncovered) == len(goals):
            break
        chosen.append(position)
        goals = uncovered
    return sorted(chosen) or [0]


def _describe_end(trace: Trace, steps: StepWording) -> str:
    """Describe why the run may end in its last state."""
    rules = {rule.name: rule for rule in trace.model.rules}
    enabled = steps_enabled_at_end(trace)
    if not enabled:
        text = "no step is enabled" if len(trace) else "no step is ever enabled"
    elif all(rules[step.rule].kind is RuleKind.FAULT for step in enabled):
        text = "only faults are enabled, and faults are optional"
    else:
        text = f"only optional steps are enabled ({_abbreviated_list([str(s) for s in enabled])})"
    return f"{steps.after(len(trace))} {text}" if len(trace) else text


def _describe_loop(trace: Trace, observer: Observer, denormalized: Trace, steps: StepWording) -> str:
    """Describe a nonempty loop. ``denormalized`` is the same trace with the actual counter values."""
    assert trace.loop_start is not None
    loop = trace.steps[trace.loop_start :]
    subject = steps.repetition(loop[0].number, loop[-1].number)

    starved = _describe_starved_steps(denormalized, loop, observer)
    faults = " and ".join(dict.fromkeys(step.rule.name for step in loop if step.is_fault_of_environment))
    repeated = f"each time with the fault {faults}" if faults else ""
    remarks = [text for text in (repeated, starved) if text]
    if not remarks:
        return f"{subject} forever"
    return f"{subject} forever ({'; '.join(remarks)})"


def is_zeno(trace: Trace, loop: Sequence[TraceStep]) -> bool:
    """Return whether a timer runs, but no time passes in a loop."""
    if any(step.rule.timing is Pace.TICK for step in loop):
        return False
    trace.model.load(loop[0].before)
    return bool(runs(trace.model))


def describe_random_choices(trace: Trace, loop: Sequence[TraceStep]) -> str:
    """Describe the loop's random choices, pointing out if all actors choose the same value."""
    picks: list[tuple[TraceStep, str, str]] = []
    for step in loop:
        names = {parameter.name for parameter in step.rule.parameters if parameter.is_random}
        for argument in step.step.arguments:
            if argument.name in names and argument.is_shown:
                picks.append((step, argument.name, argument.type.show(argument.value)))
    if not picks:
        return ""

    is_unanimous = len({(name, value) for _, name, value in picks}) == 1
    if is_unanimous and all(step.actor is not None for step, _, _ in picks):
        value = picks[0][2]
        actors = list(dict.fromkeys(step.actor for step, _, _ in picks))
        subject = describe_parties(trace, actors)
        predicate = "choose the same value" if len(actors) > 1 else "chooses the same value"
        return f"{subject} {predicate}, {value}, infinitely often"
    return f"the same random choices repeat: {_abbreviated_list([str(step.step) for step, _, _ in picks])}"


def describe_parties(trace: Trace, nodes: Sequence[Plain | None]) -> str:
    """Return text such as ``nodes 0 and 2``, or the full names if some parties are not nodes."""
    ordered = [party for party in parties(trace.model) if party in nodes]
    names = [node_name(trace.model, party, trace.initial) for party in ordered]
    if len(names) > 1 and all(party in trace.nodes for party in ordered):
        identities = identities_of(trace.model, trace.initial)
        short_names = [str(identities[i]) if identities else short_node_name(trace.model, i) for i in ordered]
        names = [f"{'ids' if identities else 'nodes'} {short_names[0]}", *short_names[1:]]
    return join_with_and(names)


def _describe_starved_steps(denormalized: Trace, loop: Sequence[TraceStep], observer: Observer) -> str:
    """Describe the weakly fair steps that the loop enables intermittently but never takes."""
    if is_lifted(observer.model):  # A message that arrives in the next round has another number, and is not starved.
        observer = Observer(observer.model, observer.growing, is_strong=True)
    taken = {observer.fairness_group(step.step) for step in loop}
    # The clock makes a timer expire, not fairness.
    timers = {rule.name for rule in observer.model.rules if timing_of(observer.model).has_timer(rule)}
    names = []
    for loop_step in loop:
        starved = [s for s in observer.enabled(loop_step.before) if observer.fairness_group(s) not in (-1, *taken)]
        starved = [step for step in starved if step.rule not in timers]
        if starved:
            # The observer's steps hold normalized counters; the reader is shown the actual values.
            observer.model.load(denormalized.steps[loop_step.number - 1].before)
            minimums = counter_minima(observer.model)
            names += [_describe_step(denormalized, shift_step(s, minimums)) for s in starved]

    names = list(dict.fromkeys(names))
    if not names:
        return ""
    verb, them = ("is", "it") if len(names) == 1 else ("are", "them")
    subject = _abbreviated_list(names)
    return f"{subject} {verb} enabled at times but not continuously, so weak fairness does not force {them}"


def _describe_step(trace: Trace, step: Step) -> str:
    network = next(rule.network for rule in trace.model.rules if rule.name == step.rule)
    if network is None:
        return str(step)
    target, source, content = (argument.value for argument in step.arguments[:3])
    model = trace.model
    text = format_content(model, Message(network, source, target, content))
    sender, receiver = (node_name(model, end, trace.initial) for end in (source, target))
    return f"the arrival of the message {text} from {sender} to {receiver}"


def _abbreviated_list(names: Sequence[str]) -> str:
    names = list(dict.fromkeys(names))
    if len(names) <= MAX_NAMED_STEPS:
        return ", ".join(names)
    return f"{', '.join(names[:MAX_NAMED_STEPS])} and {len(names) - MAX_NAMED_STEPS} more"


def explain_dead_end(trace: Trace, formula: Formula, wording: ReportHints, steps: StepWording = BY_NUMBER) -> str:
    goal = reachability_goal(formula)
    when = steps.after(len(trace)) if len(trace) else "from the start"
    details = ""
    if wording.told_by is not None:
        denormalized = with_absolute_counters(trace)
        denormalized.model.load(denormalized.states[-1])
        details = f": {wording.told_by(denormalized.model)}"

    if goal is not None:
        problem = wording.problem(trace.model) or f"there is no way left to a state where {describe_true(goal)}"
        if not len(trace):  # The goal was never reachable.
            problem = problem.replace("no longer", "not")
        return f"{when} {problem}{details}"

    match formula:
        case CtlFormula(path="A", operator="G", operands=(invariant,)):
            return f"{when} {describe_false(invariant)}{details}"
    return f"'{formula}' fails in the initial state of this run{details}"


def explain_bad_prefix(trace: Trace, formula: Formula, wording: ReportHints, steps: StepWording) -> str:
    run = exit_after(observe_atoms(trace, formula), len(trace))
    return f"{wording.problem(trace.model) or describe_failure(run, formula, steps)}, whatever happens next"


def describe_failure(
    run: ObservedRun, formula: Formula, steps: StepWording = BY_NUMBER, has_ended: bool = False
) -> str:
    """Describe the violation by matching the formula against common patterns.

    has_ended: whether the loop only repeats the last state, and so has no step to name.
    """
    describe = partial(describe_failure, run, steps=steps, has_ended=has_ended)
    match formula:
        case And(left, right):
            may_hold = evaluate(run, up_to_horizon(left))[0]  # what follows a bad prefix refutes nothing
            return describe(right if may_hold else left)
        case Implies(_, right):
            return describe(right)
        case Or(left, right) if not is_propositional(formula):
            return f"{describe(left)}, nor otherwise: {describe(right)}"
        case Eventually(Always(p)) if is_propositional(p):
            if any(evaluate(run, p)[run.loop_start :]):
                return f"infinitely often, {describe_false(p)}"
            return _never_from_loop_on(run, p, steps, has_ended)
        case Eventually(p) if is_propositional(p):
            return f"at no moment {describe_true(p)}"
        case Always(Eventually(p)) if is_propositional(p):
            return _never_from_loop_on(run, p, steps, has_ended)
        case LeadsTo(p, q) | Always(Implies(p, Eventually(q))) if is_propositional(p) and is_propositional(q):
            unanswered = zip(evaluate(run, p), evaluate(run, Eventually(q)), strict=True)
            position = next(k for k, (requested, answered) in enumerate(unanswered) if requested and not answered)
            when = _describe_position(position, steps)
            return f"{when} {describe_true(p)}, but from then on at no moment {describe_true(q)}"
        case Always(p) if is_propositional(p):
            return f"{_describe_position(evaluate(run, p).index(False), steps)} {describe_false(p)}"
    return f"'{formula}' does not hold of this run"


def _never_from_loop_on(run: ObservedRun, p: Formula, steps: StepWording, has_ended: bool) -> str:
    if not run.loop_start:
        return f"at no moment {describe_true(p)}"
    when = "at the end" if has_ended else f"from {steps.name(run.loop_start + 1)} on"
    return f"{when}, {describe_false(p)}"


def describe_true(formula: Formula) -> str:
    """Return a clause saying that a propositional formula holds."""
    match formula:
        case Atom(name=name):
            return f"'{name}' holds"
        case StepAtom(name=name):
            return f"the step {name} is taken"
        case Not(operand):
            return describe_false(operand)
        case And(left, right):
            return f"{describe_true(left)} and {describe_true(right)}"
        case Or(left, right):
            return f"{describe_true(left)} or {describe_true(right)}"
        case Constant(value):
            return "anything holds" if value else "the impossible holds"
    return f"'{formula}' holds"


def describe_false(formula: Formula) -> str:
    """Return a clause saying that a propositional formula does not hold."""
    match formula:
        case Atom(name=name, otherwise=negated_text):
            return negated_text or f"'{name}' does not hold"
        case StepAtom(name=name):
            return f"the step {name} is not taken"
        case Not(operand):
            return describe_true(operand)
        case Or(left, right):
            return f"{describe_false(left)} and {describe_false(right)}"
    return f"'{formula}' does not hold"


def _describe_position(position: int, steps: StepWording) -> str:
    return steps.after(position) if position else "at first"
