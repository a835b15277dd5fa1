"""State and temporal properties, as definitions of TLA+."""

from typing import NamedTuple

from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.horizon.formulas import may_have_bad_prefix
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.tla.actions import Actions
from conclave.engines.tla.fairness import idles
from conclave.engines.tla.syntax import (
    TRUE,
    Inexpressible,
    Term,
    atom,
    call,
    conjunction,
    definition,
    disjunction,
    negation,
    prefixed,
)
from conclave.language.formulas import formula as logic
from conclave.language.formulas.formula import Formula, is_ctl, is_propositional, steps_of
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty, is_checked_if_enabled
from conclave.language.rules import RuleKind
from conclave.semantics.traces.step_properties import Refinement
from conclave.semantics.transitions.system import Predicate


class Claim(NamedTuple):
    """The definitions that TLC checks for one of our properties."""

    invariants: tuple[str, ...]
    properties: tuple[str, ...] = ()
    caveat: str = ""
    """Why TLC may find a violation that is none."""


class PropertyWriter:
    """Each method adds to ``definitions``, or raises ``Inexpressible``."""

    def __init__(self, actions: Actions) -> None:
        self._actions = actions
        self._system = actions.system
        self._atoms: dict[logic.Atom, Term] = {}
        self._predicates: dict[logic.Atom, Predicate] = {}
        self._scopes: dict[Scope, Term] = {Scope.ALWAYS: TRUE}
        self._caveat = ""
        remark = "The same as _x. Without it, TLC may take a condition on the state for a constant."
        self.definitions = [definition("Now(_x)", atom("_x = (vars = vars)"), remark)]

    def _define(self, name: str, body: Term, remark: str = "") -> str:
        own = self._actions.names.new(name)
        body = call("Now", body) if body.is_literal else body
        self.definitions.append(definition(own, body, remark.partition("\n\n")[0]))
        return own

    def no_model_error(self) -> Claim:
        works = conjunction(*map(negation, self._actions.failures))
        return Claim((self._define(NO_MODEL_ERROR.name, works, NO_MODEL_ERROR.doc),))

    def state_property(self, prop: Property, predicate: Predicate) -> Claim:
        if isinstance(prop.function, Refinement):
            raise Inexpressible("a refinement needs the other model, too")
        terms = self._system.terms
        holds = self._actions.condition(terms.and_(terms.not_(predicate.error), predicate.value))
        name = f"not {prop.name}" if prop.is_witness else prop.name
        return Claim((self._define(name, disjunction(negation(self._scope(prop.scope)), holds), prop.doc),))

    def _scope(self, scope: Scope) -> Term:
        if scope not in self._scopes:
            system = self._system
            busy = (one.guard for one in system.instances if not is_checked_if_enabled(system.rules[one.rule], scope))
            remark = "No step is enabled" + (", except for faults." if scope is Scope.QUIESCENT else ".")
            at_rest = self._actions.condition(system.terms.not_(system.terms.or_(*busy)))
            self._scopes[scope] = atom(self._define(f"is_{scope.value}", at_rest, remark))
        return self._scopes[scope]

    def temporal_property(self, prop: TemporalProperty, formula: Formula, no_fairness: str) -> Claim:
        """no_fairness: why the module lacks the fairness, if it does."""
        if prop.is_almost_sure:
            raise Inexpressible("TLA+ has no probabilities")
        if is_ctl(formula):
            raise Inexpressible("TLA+ has no CTL")
        if no_fairness:
            raise Inexpressible(no_fairness)
        is_invariant = isinstance(formula, logic.Always) and is_propositional(formula.operand)
        if self._system.cut_off and may_have_bad_prefix(formula) and not is_invariant:
            raise Inexpressible("TLC would overlook a violation in a run that a bound cuts off")

        resolved = resolve_atoms(self._system.model, formula)
        self._caveat = ""
        body = self._formula(resolved, is_positive=True)
        name = self._define(prop.name, body, "\n".join(filter(None, [self._caveat, prop.doc])))
        used = (part for part in resolved.walk() if isinstance(part, logic.Atom))
        terms = self._system.terms
        works = terms.not_(terms.or_(*(self._predicate(part).error for part in dict.fromkeys(used))))
        guards = () if works is terms.true else (self._define(f"{name} is defined", self._actions.condition(works)),)
        return Claim(guards, (name,), self._caveat)

    def _predicate(self, part: logic.Atom) -> Predicate:
        if part not in self._predicates:
            self._predicates[part] = self._system.compile_predicate(part.name, part.predicate, part.arguments)
        return self._predicates[part]

    def _formula(self, formula: Formula, is_positive: bool) -> Term:
        match formula:
            case logic.Constant(value):
                return self._formula(logic.Atom(f"is {value}", _ALWAYS[value]), is_positive)
            case logic.Atom():
                if formula not in self._atoms:
                    body = call("Now", self._actions.condition(self._predicate(formula).value))
                    self._atoms[formula] = atom(self._define(formula.name, body))
                return self._atoms[formula]
            case logic.Eventually(logic.Always(logic.Not(logic.StepAtom(name)))):
                return self._steps_stop(name, is_positive)
            case logic.Always(logic.Eventually(logic.StepAtom(name))):
                return prefixed("~", self._steps_stop(name, not is_positive))
            case logic.Not(operand):
                return prefixed("~", self._formula(operand, not is_positive))
            case logic.And(left, right) | logic.Or(left, right):
                join = conjunction if isinstance(formula, logic.And) else disjunction
                return join(self._formula(left, is_positive), self._formula(right, is_positive))
            case logic.Implies(left, right):
                return self._formula(~left | right, is_positive)
            case logic.LeadsTo(left, right):
                return self._formula(logic.Always(~left | logic.Eventually(right)), is_positive)
            case logic.Always(operand) | logic.Eventually(operand) if not steps_of(operand):
                return prefixed(
                    "[]" if isinstance(formula, logic.Always) else "<>", self._formula(operand, is_positive)
                )
            case logic.Always() | logic.Eventually() | logic.StepAtom():
                raise Inexpressible("TLC can only be asked whether a step stops, or happens infinitely often")
        raise Inexpressible(f"TLA+ has no operator like {str(formula).partition('(')[0]}")

    def _steps_stop(self, text: str, is_positive: bool) -> Term:
        """Two steps with one effect are the same in TLA+. Such a step counts against the property."""
        system = self._system
        named: dict[bool, list[Term]] = {True: [], False: []}
        patterns = parse_step_names(system.model, text)
        for instance, action in self._actions.steps:
            rule = system.rules[instance.rule]
            own = [pattern for pattern in patterns if pattern.rule == rule.name]
            if not {name for one in own for name, _ in one.required} <= {one.name for one in instance.arguments}:
                raise Inexpressible(f"step({text}) names a message")
            is_named = any(pattern.matches(rule.name, instance.arguments) for pattern in own)
            named[is_named].append(action)
            if is_named and rule.kind is not RuleKind.FAULT and not rule.is_clocked_tie:
                self._caveat = f"TLA+ cannot see a step of {text} that changes nothing, or does what another one does"
        if not is_positive:
            others = self._define("other_steps", disjunction(*named[False]), f"All steps but {text}")
            return atom(f"<>[][{others}]_vars")
        steps = atom(self._define("these_steps", disjunction(*named[True]), text))
        return conjunction(atom("<>[][~", steps, "]_vars"), prefixed("<>[]", negation(idles(steps))))


def _true(model: object) -> bool:
    return True


def _false(model: object) -> bool:
    return False


_ALWAYS = {True: _true, False: _false}
