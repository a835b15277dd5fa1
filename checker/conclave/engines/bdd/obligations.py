"""The proof obligations, as SMT-LIB queries that must all be ``unsat``.

They do not depend on the BDD library: steps are translated as for the other SMT engines, and a set of states is a
formula. The invariant holds initially, is inductive and excludes the bad states. Each step that a bad run may take
infinitely often decreases some rank and increases no earlier one.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import reduce
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.base.numerals import plural
from conclave.engines.bdd.encoding import EncodedStep, Encoding
from conclave.engines.bdd.proof import Argument, Diagram, Proof, Rank, RankKind
from conclave.engines.bdd.properties import BadRuns, FairnessConstraint, NegatedProperty, fairness_constraints
from conclave.engines.bdd.queues import contains
from conclave.engines.bdd.variables import EncodedVariable
from conclave.engines.smt.numbers import Number, rebase
from conclave.engines.smt.script import Obligation
from conclave.engines.smt.smtlib import symbol
from conclave.engines.smt.translate import Translator
from conclave.semantics.transitions.expr import Expr, Sort

CONSECUTION_PREFIX = "consecution of"
"""Name prefix of the obligations stating that a set is closed under a step."""


class _LazyConstants(dict[int, Any]):
    """The Z3 constants for the variables of an encoding, created on first use."""

    def __init__(self, encoding: Encoding) -> None:
        self._variables = encoding.variables

    def __missing__(self, number: int) -> Any:
        var = self._variables[number]
        if var.expr.kind is Sort.BOOL:
            self[number] = z3.Bool(f"v{number}")
        else:
            bits = z3.BitVec(f"v{number}", var.width) if var.width else None
            self[number] = Number(bits, var.expr.low, var.expr.high)
        return self[number]


class Obligations:
    """The obligations of a proof about an encoding. Raises ``LookupError`` if the proof names unknown things.

    ``needs_no_horizon``: the encoding is faithful only as long as no step exceeds its bounds.
    ``of_states``, ``of_runs``: the obligations that all properties need, and the further ones of temporal properties.
    """

    def __init__(
        self, encoding: Encoding, proof: Proof, props: Sequence[NegatedProperty], needs_no_horizon: bool
    ) -> None:
        self._encoding = encoding
        self._terms = encoding.terms
        self._constants = _LazyConstants(encoding)
        self._translator = Translator(self._constants)
        self._named = {var.name: var for var in encoding.state}
        self._definitions: list[str] = []
        self._names: dict[object, str] = {}
        self._sets: dict[int, tuple[str, list[EncodedVariable]]] = {}
        self._parts = proof.invariant_parts
        self._invariant = self._conjunction([self._member(part) for part in self._parts])

        # An argument about runs is sound only if no bound cuts a run off.
        has_no_horizon = needs_no_horizon or any(prop.runs for prop in props)
        obligations = [*self._invariant_obligations(has_no_horizon)]
        obligations += [self._excluded(f"{prop.name}: no bad state", prop.bad_states(encoding)) for prop in props]
        of_states = {obligation.parts for obligation in obligations}
        for prop in props:
            arguments = proof.arguments[prop.name]
            if len(arguments) != len(prop.runs):
                raise LookupError(f"{plural(len(prop.runs), 'argument')} about the runs that violate {prop.name}")
            for shape, argument in zip(prop.runs, arguments, strict=True):
                obligations += self._run_obligations(prop.name, shape, argument)

        # Properties share obligations. Of those with the same formulas, the first one is enough.
        distinct: dict[tuple[str, ...], Obligation] = {}
        for obligation in obligations:
            distinct.setdefault(obligation.parts, obligation)
        self.of_states = [obligation for parts, obligation in distinct.items() if parts in of_states]
        self.of_runs = [obligation for parts, obligation in distinct.items() if parts not in of_states]

    def preamble(self) -> list[str]:
        variables = [self._encoding.variables[number] for number in sorted(self._constants)]
        declared = [f"(declare-const {_name(var)} {_sort(var)}) ; {var.name}" for var in variables if var.width]
        return [*declared, *self._definitions]

    # The invariant.

    def _invariant_obligations(self, has_no_horizon: bool) -> Iterator[Obligation]:
        encoding = self._encoding
        invariant = self._invariant
        yield Obligation("initiation", (*self._all(encoding.initial()), _not(invariant)))

        for step in encoding.steps:
            check_deadlines()
            taken = self._terms.and_(step.precondition, step.guard)
            error = self._terms.or_(step.error, self._terms.and_(step.guard, self._terms.not_(encoding.fits(step))))
            if error is not self._terms.false:
                yield self._excluded(f"{step.name} is no model error", [step.precondition, error])
            if step.updates:
                leaves = (self._truth(taken), _not(self._keeps_invariant(step)))
                yield Obligation(f"{CONSECUTION_PREFIX} {step.name}", (invariant, *leaves))

        if has_no_horizon:
            for step in encoding.horizon:
                yield self._excluded(f"{step.name} stays before the horizon", [step.precondition, step.guard])

    def _excluded(self, name: str, parts: Iterable[Expr]) -> Obligation:
        return Obligation(name, (self._invariant, *self._all(parts)))

    def _keeps_invariant(self, step: EncodedStep) -> str:
        """State that the parts of the invariant which read what ``step`` writes are true after it."""
        parts = [part for part in self._parts if not _is_constant(part)]
        changed = [part for part in parts if not step.updates.keys().isdisjoint(self._set(part)[1])]
        return reduce(_and, (self._inline_member(part, step) for part in changed), "true")

    def _conjunction(self, parts: Sequence[str]) -> str:
        if len(parts) == 1:
            return parts[0]
        text = f"(and {' '.join(parts)})"
        return self._define(text, "Bool", lambda: text)

    # Runs.

    def _run_obligations(self, name: str, shape: BadRuns, argument: Argument) -> Iterator[Obligation]:
        encoding = self._encoding
        region = argument.region
        inv = self._invariant
        within = self._all(map(encoding.condition, shape.within))
        inside = [] if region is None else [self._member(region)]

        if region is not None:
            start = self._all(encoding.initial()) if shape.from_start else ()
            trigger = self._all(map(encoding.condition, shape.trigger))
            yield Obligation(f"{name}: bad runs begin in their region", (inv, *start, *trigger, _not(inside[0])))
            for step in shape.steps(encoding):
                leaves = (*self._all([step.precondition, step.guard]), _not(self._inline_member(region, step)))
                title = f"{CONSECUTION_PREFIX} {step.name} in a region of {name}"
                yield Obligation(title, (inv, *inside, *within, *leaves))

        yield Obligation(f"{name}: no bad run ends", (inv, *inside, *self._all(shape.end(encoding))))

        # A general argument holds in all reachable states, so it may assume nothing about the run.
        lasting: tuple[str, ...] = ()
        if not argument.is_general:
            lasting = (*inside, *within, *self._all(map(encoding.condition, shape.lasting)))
        uses_fairness = any(rank.kind in (RankKind.FAIR, RankKind.STRONG) for rank in argument.ranks)
        fairness = fairness_constraints(encoding, shape) if uses_fairness else {}

        for step in shape.loop_steps(encoding):
            check_deadlines()
            fails = "true"  # if no rank decreases
            for rank in reversed(argument.ranks):
                rises, falls = self._effect(rank, step, fairness)
                fails = _or(rises, _and(_not(falls), fails))
            taken = self._all([step.precondition, step.guard])
            yield Obligation(f"{name}: {step.name} lowers a rank", (inv, *lasting, *taken, fails))

    def _effect(self, rank: Rank, step: EncodedStep, fairness: Mapping[str, FairnessConstraint]) -> tuple[str, str]:
        """Return the conditions under which ``step`` violates ``rank``, and under which it decreases it."""
        terms = self._terms
        if rank.kind is RankKind.DRAINS:
            has = self._named[rank.name]
            rises = self._truth(contains(terms, step.sends.get(has.cell, ()), terms.int(has.index)))
            falls = "true" if (step.link, step.head) == (has.cell, has.index) else "false"
        elif rank.states is None:
            raise LookupError("the set of a rank")
        else:
            now = self._member(rank.states)
            after = self._member(rank.states, step)
            if now == after:
                rises = falls = "false"
            else:
                rises = _and(now, _not(after))
                falls = _and(_not(now), after)
            if rank.kind is RankKind.FAIR:
                fair = fairness[rank.name]
                done = _and(self._truth(fair.steps.get(step, terms.false)), _not(after))
                rises = _or(rises, _or(done, _and(self._truth(fair.excused), _not(now))))
                falls = _not(now)
            elif rank.kind is RankKind.STRONG:
                fair = fairness[rank.name]
                if not fair.is_strong:
                    raise LookupError(f"strong fairness of {rank.name}")
                rises = _or(rises, _and(self._truth(fair.steps.get(step, terms.false)), _not(after)))
                falls = _or(falls, _and(_not(now), _not(self._truth(fair.excused))))

        applies = self._member(rank.where)
        applies_after = self._member(rank.where, step)
        crosses = "false" if applies == applies_after else f"(xor {applies} {applies_after})"
        return _or(crosses, _and(applies, rises)), _and(applies, falls)

    # Formulas.

    def _all(self, parts: Iterable[Expr]) -> tuple[str, ...]:
        return tuple(self._truth(part) for part in parts if part is not self._terms.true)

    def _truth(self, expr: Expr) -> str:
        if expr.is_const:
            return "true" if expr.data else "false"
        return self._define(expr, "Bool", lambda: self._translator.truth(expr).sexpr())

    def _define(self, key: object, sort: str, text: Callable[[], str]) -> str:
        """Return the name of a term, defining it on first use."""
        if key not in self._names:
            body = text()
            name = f"t{len(self._names)}"
            self._names[key] = name
            self._definitions.append(f"(define-fun {name} () {sort} {body})")
        return self._names[key]

    def _value(self, variable: EncodedVariable, step: EncodedStep | None) -> str:
        """Return the value of ``variable`` after ``step``, or its current value if ``step`` is None."""
        if step is None or variable not in step.updates:
            self._constants[variable.expr.data]  # the lookup creates the constant, so that the preamble declares it
            return _name(variable)

        new = step.updates[variable]
        if variable.expr.kind is Sort.BOOL:
            return self._truth(new)
        low = variable.expr.low
        width = variable.width
        return self._define(
            (new, low, width), _sort(variable), lambda: rebase(self._translator.value(new), low, width).sexpr()
        )

    def _member(self, states: Diagram, after: EncodedStep | None = None) -> str:
        """Return a named formula stating that the state, or its successor under ``after``, is in ``states``."""
        text = self._inline_member(states, after)
        if _is_constant(states):
            return text
        return self._define(text, "Bool", lambda: text)

    def _inline_member(self, states: Diagram, after: EncodedStep | None) -> str:
        """Like ``_member``, but unnamed, for a single query: a solver retains named terms, and this is a whole BDD."""
        if _is_constant(states):
            return "true" if states.root else "false"

        name, read = self._set(states)
        return f"({name} {' '.join(self._value(var, after) for var in read)})"

    def _set(self, states: Diagram) -> tuple[str, list[EncodedVariable]]:
        """Return the name of the function for a set, which is defined on first use, and the variables that it reads."""
        if id(states) not in self._sets:
            read = [self._named[name] for name in dict.fromkeys(node[0] for node in states.nodes)]
            name = symbol(f"set{len(self._sets)}")
            self._sets[id(states)] = name, read
            parameters = " ".join(f"({_name(var)} {_sort(var)})" for var in read)
            self._definitions.append(f"(define-fun {name} ({parameters}) Bool\n{self._formula(states)})")
        return self._sets[id(states)]

    def _formula(self, states: Diagram) -> str:
        """Print a diagram as nested ``let`` bindings, one per height."""
        names = ["false", "true"]
        heights = [0, 0]
        layers = defaultdict[int, list[str]](list)

        for name, k, high, low in states.nodes:
            var = self._named[name]
            if not 0 <= k < var.width or min(high, low) < 0:
                raise LookupError(f"bit {k} of {name}")
            is_bool = var.expr.kind is Sort.BOOL
            bit = _name(var) if is_bool else f"(= ((_ extract {k} {k}) {_name(var)}) #b1)"
            heights.append(1 + max(heights[high], heights[low]))
            layers[heights[-1]].append(f"(n{len(names)} (ite {bit} {names[high]} {names[low]}))")
            names.append(f"n{len(names)}")

        lets = "\n".join(f"(let ({' '.join(layers[height])})" for height in sorted(layers))
        return f"{lets} {names[states.root]}{')' * len(layers)}"


def _is_constant(states: Diagram) -> bool:
    """Return whether a diagram is one of the two leaves, which have the numbers 0 and 1."""
    return states.root < 2


def _name(variable: EncodedVariable) -> str:
    return f"v{variable.expr.data}"


def _sort(variable: EncodedVariable) -> str:
    return "Bool" if variable.expr.kind is Sort.BOOL else f"(_ BitVec {variable.width})"


def _not(a: str) -> str:
    if a == "true":
        return "false"
    if a == "false":
        return "true"
    return f"(not {a})"


def _and(a: str, b: str) -> str:
    if "false" in (a, b):
        return "false"
    if a == "true":
        return b
    if b == "true":
        return a
    return f"(and {a} {b})"


def _or(a: str, b: str) -> str:
    if "true" in (a, b):
        return "true"
    if a == "false":
        return b
    if b == "false":
        return a
    return f"(or {a} {b})"
