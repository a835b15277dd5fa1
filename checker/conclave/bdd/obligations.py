"""What makes a proof one, as questions in SMT-LIB to which the answer must be ``unsat``.

Nothing here rests on decision diagrams: the steps are translated as for the other engines that use Z3, and a set of
states is a formula. The invariant holds initially, is closed under the steps and has no bad state. Each step that a bad
run may take for ever lowers a rank, and raises none before that one.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

import z3

from conclave.base.deadline import keep_going
from conclave.bdd.claims import BadRuns, Claim
from conclave.bdd.duties import Duty, duties
from conclave.bdd.encoding import Encoding, Step
from conclave.bdd.proof import Argument, Diagram, Kind, Proof, Rank
from conclave.bdd.queues import contains
from conclave.bdd.variables import Variable
from conclave.compiler import expr as expressions
from conclave.compiler.expr import Expr
from conclave.smt.numbers import Number, rebase
from conclave.smt.script import Obligation
from conclave.smt.smtlib import symbol
from conclave.smt.translate import Translator

CLOSURES = "consecution of"
"""How the names of obligations begin that say that no step leaves a set."""


class _Constants(dict[int, Any]):
    """Z3's constants for the variables of an encoding, made when they are first read."""

    def __init__(self, encoding: Encoding) -> None:
        self._variables = encoding.variables

    def __missing__(self, number: int) -> Any:
        one = self._variables[number]
        if one.expr.kind is expressions.Kind.BOOL:
            self[number] = z3.Bool(f"v{number}")
        else:
            self[number] = Number(
                z3.BitVec(f"v{number}", one.width) if one.width else None, one.expr.low, one.expr.high
            )
        return self[number]


class Obligations:
    """The obligations of a proof about an encoding. Raises ``LookupError`` if it names what the encoding lacks.

    needs_no_horizon: whether the encoding is one of the model only as long as no step leads beyond its bounds.
    """

    def __init__(self, encoding: Encoding, proof: Proof, claims: Sequence[Claim], needs_no_horizon: bool) -> None:
        self._encoding, self._terms = encoding, encoding.terms
        self._constants = _Constants(encoding)
        self._translator = Translator(self._constants)
        self._named = {one.name: one for one in encoding.state}
        self._definitions: list[str] = []
        self._names: dict[object, str] = {}
        self._sets: dict[int, tuple[str, list[Variable]]] = {}
        self._invariant = proof.invariant
        found = [*self._of_invariant(needs_no_horizon or any(claim.runs for claim in claims))]
        for claim in claims:
            found.append(self._excluded(f"{claim.name}: no bad state", claim.bad_states(encoding)))
            arguments = proof.arguments[claim.name]
            if len(arguments) != len(claim.runs):
                raise LookupError(f"{len(claim.runs)} arguments about the runs that violate {claim.name}")
            for shape, argument in zip(claim.runs, arguments, strict=True):
                found += self._of_runs(claim.name, shape, argument)
        self.questions = list({one.parts: one for one in reversed(found)}.values())[::-1]

    def preamble(self) -> list[str]:
        """The declarations and definitions that the questions need."""
        variables = [self._encoding.variables[number] for number in sorted(self._constants)]
        declared = [f"(declare-const {_name(one)} {_sort(one)}) ; {one.name}" for one in variables if one.width]
        return [*declared, *self._definitions]

    # The invariant.

    def _of_invariant(self, has_no_horizon: bool) -> Iterator[Obligation]:
        encoding, inside = self._encoding, self._in(self._invariant)
        yield Obligation("initiation", (*self._all(encoding.initial()), _not(inside)))
        for step in encoding.steps:
            keep_going()
            taken = self._terms.and_(step.there, step.guard)
            wrong = self._terms.or_(step.fault, self._terms.and_(step.guard, self._terms.not_(encoding.fits(step))))
            if wrong is not self._terms.false:
                yield self._excluded(f"{step.name} is no model error", [step.there, wrong])
            if step.updates:
                leaves = (self._truth(taken), _not(self._applied(self._invariant, step)))
                yield Obligation(f"{CLOSURES} {step.name}", (inside, *leaves))
        for step in encoding.horizon if has_no_horizon else ():
            yield self._excluded(f"{step.name} stays before the horizon", [step.there, step.guard])

    def _excluded(self, name: str, parts: Iterable[Expr]) -> Obligation:
        return Obligation(name, (self._in(self._invariant), *self._all(parts)))

    # Runs.

    def _of_runs(self, name: str, shape: BadRuns, argument: Argument) -> Iterator[Obligation]:
        encoding, region, inside = self._encoding, argument.region, self._in(self._invariant)
        within = self._all(map(encoding.condition, shape.within))
        there = [] if region is None else [self._in(region)]
        if region is not None:
            start = self._all(encoding.initial()) if shape.from_start else ()
            trigger = self._all(map(encoding.condition, shape.trigger))
            yield Obligation(f"{name}: bad runs begin in their region", (inside, *start, *trigger, _not(there[0])))
            for step in shape.steps(encoding):
                leaves = (*self._all([step.there, step.guard]), _not(self._applied(region, step)))
                yield Obligation(f"{CLOSURES} {step.name} in a region of {name}", (inside, *there, *within, *leaves))
        yield Obligation(f"{name}: no bad run ends", (inside, *there, *self._all(shape.end(encoding))))
        lasting = () if argument.is_general else (*there, *within, *self._all(map(encoding.condition, shape.lasting)))
        owed = duties(encoding, shape) if any(rank.kind is Kind.FAIR for rank in argument.ranks) else {}
        for step in shape.last_steps(encoding):
            keep_going()
            fails = "true"  # if no rank strikes the step off
            for rank in reversed(argument.ranks):
                raised, struck = self._effect(rank, step, owed)
                fails = _or(raised, _and(_not(struck), fails))
            taken = self._all([step.there, step.guard])
            yield Obligation(f"{name}: {step.name} lowers a rank", (inside, *lasting, *taken, fails))

    def _effect(self, rank: Rank, step: Step, owed: Mapping[str, Duty]) -> tuple[str, str]:
        """When a step does what a rank forbids, and when the rank strikes it off."""
        terms = self._terms
        if rank.kind is Kind.DRAINS:
            has = self._named[rank.name]
            raised = self._truth(contains(terms, step.sends.get(has.cell, ()), terms.int(has.index)))
            struck = "true" if (step.link, step.head) == (has.cell, has.index) else "false"
        elif rank.states is None:
            raise LookupError("the set of a rank")
        else:
            now, after = self._in(rank.states), self._in(rank.states, step)
            raised, struck = ("false", "false") if now == after else (_and(now, _not(after)), _and(_not(now), after))
            if rank.kind is Kind.FAIR:
                duty = owed[rank.name]
                done = _and(self._truth(duty.steps.get(step, terms.false)), _not(after))
                raised, struck = _or(raised, _or(done, _and(self._truth(duty.excused), _not(now)))), _not(now)
        where, later = self._in(rank.where), self._in(rank.where, step)
        crosses = "false" if where == later else f"(xor {where} {later})"
        return _or(crosses, _and(where, raised)), _and(where, struck)

    # Formulas.

    def _all(self, parts: Iterable[Expr]) -> tuple[str, ...]:
        return tuple(self._truth(part) for part in parts if part is not self._terms.true)

    def _truth(self, expr: Expr) -> str:
        if expr.is_const:
            return "true" if expr.data else "false"
        return self._defined(expr, "Bool", lambda: self._translator.truth(expr).sexpr())

    def _defined(self, key: object, sort: str, text: Any) -> str:
        """The name of a term, which is defined when it is first asked for."""
        if key not in self._names:
            body, name = text(), f"t{len(self._names)}"
            self._names[key] = name
            self._definitions.append(f"(define-fun {name} () {sort} {body})")
        return self._names[key]

    def _value(self, variable: Variable, step: Step | None) -> str:
        """A variable, before a step or after it."""
        if step is None or variable not in step.updates:
            self._constants[variable.expr.data]
            return _name(variable)
        new = step.updates[variable]
        if variable.expr.kind is expressions.Kind.BOOL:
            return self._truth(new)
        low, width = variable.expr.low, variable.width
        return self._defined(
            (new, low, width), _sort(variable), lambda: rebase(self._translator.value(new), low, width).sexpr()
        )

    def _in(self, states: Diagram, after: Step | None = None) -> str:
        """That the state is in a set, or that it is after a step."""
        text = self._applied(states, after)
        return text if states.root < 2 else self._defined(text, "Bool", lambda: text)

    def _applied(self, states: Diagram, after: Step | None) -> str:
        """The same without a name, for one question: a solver keeps what has a name, and this is a whole diagram."""
        if states.root < 2:
            return "true" if states.root else "false"
        if id(states) not in self._sets:
            read = [self._named[name] for name in dict.fromkeys(node[0] for node in states.nodes)]
            self._sets[id(states)] = name, _ = symbol(f"set{len(self._sets)}"), read
            parameters = " ".join(f"({_name(one)} {_sort(one)})" for one in read)
            self._definitions.append(f"(define-fun {name} ({parameters}) Bool\n{self._formula(states)})")
        name, read = self._sets[id(states)]
        return f"({name} {' '.join(self._value(one, after) for one in read)})"

    def _formula(self, states: Diagram) -> str:
        """A diagram as nested ``let``, one for all nodes of the same height."""
        names, heights, layers = ["false", "true"], [0, 0], defaultdict[int, list[str]](list)
        for name, k, high, low in states.nodes:
            one = self._named[name]
            if not 0 <= k < one.width or min(high, low) < 0:
                raise LookupError(f"bit {k} of {name}")
            is_bool = one.expr.kind is expressions.Kind.BOOL
            bit = _name(one) if is_bool else f"(= ((_ extract {k} {k}) {_name(one)}) #b1)"
            heights.append(1 + max(heights[high], heights[low]))
            layers[heights[-1]].append(f"(n{len(names)} (ite {bit} {names[high]} {names[low]}))")
            names.append(f"n{len(names)}")
        lets = "\n".join(f"(let ({' '.join(layers[height])})" for height in sorted(layers))
        return f"{lets} {names[states.root]}{')' * len(layers)}"


def _name(variable: Variable) -> str:
    return f"v{variable.expr.data}"


def _sort(variable: Variable) -> str:
    return "Bool" if variable.expr.kind is expressions.Kind.BOOL else f"(_ BitVec {variable.width})"


def _not(a: str) -> str:
    return {"true": "false", "false": "true"}.get(a) or f"(not {a})"


def _and(a: str, b: str) -> str:
    return "false" if "false" in (a, b) else b if a == "true" else a if b == "true" else f"(and {a} {b})"


def _or(a: str, b: str) -> str:
    return "true" if "true" in (a, b) else b if a == "false" else a if b == "false" else f"(or {a} {b})"
