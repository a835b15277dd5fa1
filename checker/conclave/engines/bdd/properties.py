"""Properties in negated form: bad states, and bad runs that match a few temporal patterns, under fairness.

Any part of the negation that does not fit a pattern is dropped. This makes more runs bad, so proofs remain sound but
may not be found.
"""

from collections import defaultdict
from collections.abc import Hashable, Mapping
from dataclasses import dataclass

from conclave.engines.bdd.encoding import EncodedStep, Encoding, spine
from conclave.engines.bdd.queues import contains
from conclave.engines.bdd.variables import Unsupported
from conclave.engines.liveness.graph.step_names import matches_step_name, parse_step_names
from conclave.language.formulas.final_conditions import reachability_parts
from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.formulas.patterns import MAX_CASES, Pattern, patterns_of
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.language.rules import Fairness
from conclave.language.timeouts.settling import tying_timeouts
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.traces.starved_timeouts import none_starves
from conclave.semantics.transitions.expr import Expr, Op, Terms, cell_of
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import LabelBlock, Predicate, TransitionSystem


@dataclass(frozen=True)
class BadRuns:
    """The fair runs that reach a ``trigger`` state, and satisfy ``within`` from then on.

    ``from_start``: the trigger state is the initial state.
    ``lasting``, ``recurring``: conditions that hold eventually always, and infinitely often.
    ``ceasing``: the names of the steps that are taken only finitely often.
    ``fair_only``: only fair steps are taken after the trigger.
    """

    from_start: bool = True
    trigger: tuple[Expr, ...] = ()
    within: tuple[Expr, ...] = ()
    lasting: tuple[Expr, ...] = ()
    recurring: tuple[Expr, ...] = ()
    ceasing: tuple[str, ...] = ()
    fair_only: bool = False

    def steps(self, encoding: Encoding) -> list[EncodedStep]:
        return [step for step in encoding.steps if step.is_fair or not self.fair_only]

    def loop_steps(self, encoding: Encoding) -> list[EncodedStep]:
        """Return the steps that such a run may take infinitely often."""
        model = encoding.system.model
        return [
            step
            for step in self.steps(encoding)
            if not any(matches_step_name(model, text, step.rule.name, step.block.arguments) for text in self.ceasing)
        ]

    def end(self, encoding: Encoding) -> list[Expr]:
        """Return the conditions on a state in which such a run may end."""
        parts = map(encoding.condition, (*self.within, *self.lasting, *self.recurring))
        return [*parts, *encoding.all_disabled(lambda step: step.is_fair)]


@dataclass(frozen=True)
class NegatedProperty:
    """A property that holds if no state in ``scope`` is ``bad`` and none of the ``runs`` exists."""

    name: str
    bad: Expr
    scope: Scope = Scope.ALWAYS
    runs: tuple[BadRuns, ...] = ()

    def in_scope(self, encoding: Encoding) -> list[Expr]:
        return encoding.all_disabled(lambda step: not is_checked_if_enabled(step.rule, self.scope))

    def bad_states(self, encoding: Encoding) -> list[Expr]:
        return [encoding.condition(self.bad), *self.in_scope(encoding)]


def negate_state_property(predicate: Predicate, scope: Scope) -> NegatedProperty:
    terms = Terms()
    return NegatedProperty(predicate.name, terms.or_(terms.not_(predicate.value), predicate.error), scope)


def negate_temporal_property(system: TransitionSystem, name: str, formula: Formula) -> NegatedProperty:
    """Negate a resolved temporal formula. Its bad states are those in which a predicate raises a model error."""
    formulas = StateFormulas(system)
    if is_ctl(formula):
        runs = [_negate_reachability(formula, formulas)]
    elif tying_timeouts(system.model.rules):
        raise Unsupported("only the explorer shows that the ties of random durations can stop")
    else:
        patterns = patterns_of(to_nnf(formula, positive=False))
        if patterns is None:
            raise Unsupported(f"the formula has more than {MAX_CASES} cases")
        runs = [_bad_runs(pattern, formulas) for pattern in patterns]

    # A starved timeout hides runs and states, so the proof has to rule that out, too.
    if timing_of(system.model).has_timeouts:
        starving = patterns_of(to_nnf(none_starves(system.model), positive=False)) or ()
        runs += [_bad_runs(pattern, formulas) for pattern in starving]
    return NegatedProperty(name, formulas.error, runs=tuple(runs))


def _negate_reachability(formula: Formula, formulas: StateFormulas) -> BadRuns:
    """Negate ``AG(p -> EF q)``, which holds if fair steps alone lead from p to q on all fair runs."""
    parts = reachability_parts(formula)
    if parts is None:
        raise Unsupported("of branching time, only AG(p -> EF q) is proved")

    premise, goal = parts
    start = formulas.value(to_nnf(premise))
    away = formulas.value(to_nnf(goal, positive=False))
    return BadRuns(from_start=False, trigger=(start,), within=(away,), fair_only=True)


def _bad_runs(pattern: Pattern, formulas: StateFormulas) -> BadRuns:
    for name in pattern.finite_steps:
        parse_step_names(formulas.system.model, name)  # raises for an unknown name

    groups = pattern.first, pattern.trigger, pattern.invariant, pattern.persistent, pattern.recurring
    first, trigger, within, lasting, recurring = (tuple(map(formulas.value, parts)) for parts in groups)
    return BadRuns(
        from_start=not trigger,
        trigger=trigger or first,
        within=within,
        lasting=lasting,
        recurring=recurring,
        ceasing=pattern.finite_steps,
    )


@dataclass(frozen=True, eq=False)
class FairnessConstraint:
    """Infinitely often, a run visits an ``excused`` state or takes one of ``steps`` under its condition.

    ``is_strong``: unless it takes these steps infinitely often, it eventually visits only excused states.
    """

    excused: Expr
    steps: Mapping[EncodedStep, Expr]
    is_strong: bool = False


def fairness_constraints(encoding: Encoding, shape: BadRuns) -> dict[str, FairnessConstraint]:
    """Return the constraints by name. Random choices and reordering links get none."""
    terms = encoding.terms
    timing = timing_of(encoding.system.model)
    constraints = {"some step": FairnessConstraint(terms.false, dict.fromkeys(encoding.steps, terms.true))}
    for k, expr in enumerate(shape.recurring):
        constraints[f"recurring {k}"] = FairnessConstraint(encoding.condition(expr), {})

    for key, steps in _fairness_groups(encoding).items():
        name = steps[0].instance_name
        disabled = terms.and_(*encoding.all_disabled(frozenset(steps).__contains__))
        link = key.queue if isinstance(key, LabelBlock) else None
        # Fairness applies to the message at the head, which other steps may remove.
        moving = []
        if link is not None:
            moving = _steps_applying(encoding, link, Op.POP, Op.PREPEND, Op.FIFO_EMPTY)
        elif any(timing.is_fair_only_if_due(step.rule) for step in steps):
            moving = [step for step in encoding.steps if timing.ends_wait(step.rule)]
        is_strong = steps[0].rule.fairness is Fairness.STRONG
        constraints[name] = FairnessConstraint(disabled, dict.fromkeys([*steps, *moving], terms.true), is_strong)
        if link is not None and link in encoding.alphabets:
            constraints |= _message_constraints(encoding, name, link, disabled)
    return constraints


def _fairness_groups(encoding: Encoding) -> dict[Hashable, list[EncodedStep]]:
    """Return the sets of steps that are fair as a whole: those of a declared group, and else those of one block."""
    groups: dict[Hashable, list[EncodedStep]] = defaultdict(list)
    for step in encoding.steps:
        block = step.block
        group = step.rule.fairness_group(block.arguments)
        is_random = any(parameter.is_random for parameter in step.rule.parameters)
        is_plain = (block.message is None or block.queue is not None) and not is_random
        if step.is_fair and (group is not None or is_plain):
            groups[block if group is None else group].append(step)
    return groups


def _message_constraints(encoding: Encoding, name: str, link: int, disabled: Expr) -> dict[str, FairnessConstraint]:
    """A message that stays forever on a moving link is received, and therefore sent, infinitely often."""
    terms = encoding.terms
    constraints = {}
    disrupting = dict.fromkeys(_steps_applying(encoding, link, Op.PREPEND, Op.FIFO_EMPTY), terms.true)

    for has in encoding.variables_of(link):
        excused = terms.or_(terms.not_(has.expr), disabled)
        message = terms.int(has.index)
        takes = {step: terms.true for step in encoding.steps if (step.link, step.head) == (link, has.index)}
        sends = {step: contains(terms, step.sends[link], message) for step in encoding.steps if link in step.sends}
        constraints[f"{name} takes {has.index}"] = FairnessConstraint(excused, takes | disrupting)
        constraints[f"{name} is sent {has.index}"] = FairnessConstraint(excused, sends | disrupting)
    return constraints


def _steps_applying(encoding: Encoding, link: int, *operators: Op) -> list[EncodedStep]:
    """Return the steps that apply one of ``operators`` to a link, or fill it from another queue."""
    return [
        step
        for step in encoding.steps
        if link in step.instance.updates
        and any(e.op in operators or cell_of(e) not in (None, link) for e in spine(step.instance.updates[link]))
    ]
