"""Bounded model checking of LTL: searches for a shortest fair lasso that violates a formula.

A run of k steps is closed either by a loop back to an earlier state, or by stuttering in a state that enables no fair
step. Fairness and each subformula of the negated formula become constraints per position (A. Biere, A. Cimatti, E.
Clarke, Y. Zhu, *Symbolic Model Checking without BDDs*, TACAS 1999). The encoding of the formula is the linear one of T.
Latvala, A. Biere, K. Heljanko, T. Junttila, *Simple Bounded LTL Model Checking*, FMCAD 2004.

A position is a state and the step taken from it. Each fact about a position gets one cached Boolean constant.
"""

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from itertools import combinations, count, product

import z3

from conclave.base.deadline import Cause, GaveUp, check_deadlines
from conclave.base.numerals import plural
from conclave.engines.smt import queue_slots
from conclave.engines.smt.encoding import EncodedInstance, Encoding
from conclave.engines.smt.goal import SymbolicResult
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Number, Term, constant, equal
from conclave.engines.smt.unrolling import Unrolling
from conclave.language.formulas.formula import Atom, Formula, atoms_of
from conclave.language.formulas.negation_normal_form import (
    Literal,
    Nnf,
    NnfAnd,
    NnfConstant,
    NnfNext,
    NnfOr,
    NnfRelease,
    NnfUntil,
    to_nnf,
)
from conclave.language.rules import Fairness, FairnessGroup
from conclave.language.steps import Argument
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.transitions.system import Instance, Predicate

StepMatcher = Callable[[str, str, Sequence[Argument]], bool]
"""Returns whether a step name in a formula matches a step of this rule with these arguments."""


@dataclass(frozen=True)
class FairInstances:
    """Rule instances that fairness distinguishes only by the message that they take.

    members: the indices of the instances.
    codes: each member's message, as a number over ``now``. All are equal if the rule takes no message or is fair as a
        group.
    """

    is_strong: bool
    members: tuple[int, ...]
    codes: tuple[Number, ...]


def fair_instances(encoding: Encoding) -> list[FairInstances]:
    """Group the instances of all fair rules, ignoring their random parameters."""
    system = encoding.system
    by_key: dict[Hashable, list[int]] = {}
    for index, encoded in enumerate(encoding.instances):
        rule = system.rules[encoded.instance.rule]
        if not rule.is_fair:
            continue
        random_names = {parameter.name for parameter in rule.parameters if parameter.is_random}
        chosen = tuple(a for a in encoded.instance.arguments if a.name not in random_names)
        key = rule.fairness_group(encoded.instance.arguments) or (encoded.instance.rule, chosen)
        by_key.setdefault(key, []).append(index)

    groups = []
    for members in by_key.values():
        check_deadlines()
        rule = system.rules[encoding.instances[members[0]].instance.rule]
        if rule.per is FairnessGroup.STEP:
            codes = tuple(_message_code(encoding, encoding.instances[k]) for k in members)
        else:
            codes = tuple(constant(0) for _ in members)
        groups.append(FairInstances(rule.fairness is Fairness.STRONG, tuple(members), codes))
    return groups


def _message_code(encoding: Encoding, encoded: EncodedInstance) -> Number:
    instance = encoded.instance
    if instance.message_code is not None:
        code: Number = encoding.translator.value(instance.message_code)
        return code
    queue = encoding.system.block_of(instance.label).queue
    if queue is None:
        return constant(0)
    return queue_slots.item(encoding.now.values[queue], constant(0))  # the head of a FIFO link


class UnrolledPositions:
    """The positions of an unrolling. ``matches`` interprets step names."""

    def __init__(self, unrolling: Unrolling, matches: StepMatcher) -> None:
        self.unrolling = unrolling
        self.fair_groups = fair_instances(unrolling.encoding)
        self._matches = matches
        self._fresh = count()
        self._flags: dict[Hashable, Term] = {}
        self._predicates: dict[Atom, Predicate] = {}
        self._match_cache: dict[tuple[str, int], bool | list[int]] = {}

    def flag(self, name: str) -> Term:
        return z3.Bool(f"{name} #{next(self._fresh)}")

    def enabled(self, instance: int, frame: int) -> Term:
        guard = self.unrolling.encoding.instances[instance].enabled
        return self._cached_flag(("enabled", instance, frame), guard, frame)

    def same_message(self, group: FairInstances, a: int, frame: int, b: int, other_frame: int) -> Term:
        """Return the condition that member ``a`` in ``frame`` takes the same message as ``b`` in ``other_frame``."""
        first = self._code(group.codes[a], frame)
        second = self._code(group.codes[b], other_frame)
        return equal(first, second)

    def holds(self, atom: Atom, frame: int) -> Term:
        """Return the flag for ``atom`` in ``frame``, which is meaningful only without a model error."""
        value = self.unrolling.encoding.translator.truth(self.predicate(atom).value)
        return self._cached_flag(("atom", atom, frame), value, frame)

    def predicate(self, atom: Atom) -> Predicate:
        if atom not in self._predicates:
            compile_predicate = self.unrolling.encoding.system.compile_predicate
            self._predicates[atom] = compile_predicate(atom.name, atom.predicate, atom.arguments)
        return self._predicates[atom]

    def taken(self, text: str, frame: int) -> Term:
        """Return the flag for the step from ``frame`` matching the name ``text``."""
        key = ("step", text, frame)
        if key not in self._flags:
            selectors = self.unrolling.selectors[frame]
            cases = [z3.And(s, self._matches_at(text, k, frame)) for k, s in enumerate(selectors)]
            self._flags[key] = self.flag(text)
            self.unrolling.solver.add(self._flags[key] == z3.Or(cases))
        return self._flags[key]

    def _matches_at(self, text: str, index: int, frame: int) -> Term:
        """Return the condition that instance ``index`` matches the name ``text`` in ``frame``."""
        check_deadlines()
        system = self.unrolling.encoding.system
        instance = self.unrolling.encoding.instances[index].instance
        if (text, index) not in self._match_cache:
            self._match_cache[text, index] = self._matching_messages(text, system.rules[instance.rule].name, instance)
        matching = self._match_cache[text, index]
        if isinstance(matching, bool):
            return z3.BoolVal(matching)

        assert instance.message_code is not None
        code = self._code(self.unrolling.encoding.translator.value(instance.message_code), frame)
        return z3.Or([equal(code, constant(packed)) for packed in matching])

    def _matching_messages(self, text: str, rule: str, instance: Instance) -> bool | list[int]:
        """Return whether a name matches ``instance``, or, if that depends on the message, the matching codes."""
        arguments = instance.arguments
        block = self.unrolling.encoding.system.block_of(instance.label)
        is_match = self._matches(text, rule, arguments)
        if is_match or instance.message_code is None or block.message is None:
            return is_match

        name, carried = block.message
        return [
            carried.pack(value)
            for value in carried.values()
            if self._matches(text, rule, (*arguments[:2], Argument(name, carried, value), *arguments[2:]))
        ]

    def _code(self, code: Number, frame: int) -> Number:
        if code.term is None:
            return code
        return Number(self.unrolling.at(code.term, frame), code.low, code.high)

    def _cached_flag(self, key: Hashable, term: Term, frame: int) -> Term:
        if key not in self._flags:
            self._flags[key] = self.flag("fact")
            self.unrolling.solver.add(self._flags[key] == self.unrolling.at(term, frame))
        return self._flags[key]


class LassoSearch:
    """The lasso search for one LTL formula with resolved atoms. A CTL formula raises ``UsageError``."""

    def __init__(self, encoding: Encoding, formula: Formula, matches: StepMatcher, limits: Limits) -> None:
        self._negation = to_nnf(formula, positive=False)
        self._limits = limits
        self._unrolling = Unrolling(encoding, limits)
        self._unrolling.assert_at(encoding.initial, 0)
        self._positions = UnrolledPositions(self._unrolling, matches)

        atom_errors = [self._positions.predicate(atom).error for atom in atoms_of(formula).values()]
        truth = encoding.translator.truth
        self._error = z3.simplify(z3.Or(encoding.error, *[truth(error) for error in atom_errors]))

        self._error_free: list[Term] = []
        self._safe_depth: int | None = None

    def search(self, depth: int) -> SymbolicResult:
        """Search all lassos of up to ``depth`` steps. Reaching a limit gives ``UNKNOWN``."""
        unrolling = self._unrolling
        try:
            while True:
                self._limits.check_time()
                lasso = _LassoConstraints(self._positions, self._negation)
                if self._limits.is_sat(unrolling.solver, lasso.flag, *self._assume_no_error()):
                    return self._counterexample(lasso)

                # The constraints of this length stay in the solver, so switch them off for good.
                unrolling.solver.add(z3.Not(lasso.flag))
                self._safe_depth = unrolling.length
                if unrolling.length >= depth:
                    return self._unknown(
                        f"no fair run of up to {plural(depth, 'step')}, its loop included, violates it"
                    )

                unrolling.extend()
                if not self._limits.is_sat(unrolling.solver):
                    return self._conclude_exhausted()
        except GaveUp as error:
            reason = str(error)
            if self._safe_depth is not None:
                reason += f", no violation by a lasso of up to {plural(self._safe_depth, 'step')}"
            return self._unknown(reason, error.cause)

    def _assume_no_error(self) -> list[Term]:
        """Return assumptions that no step and no atom has a model error in any frame."""
        while len(self._error_free) <= self._unrolling.length:
            self._error_free.append(self._unrolling.assumption(z3.Not(self._error), "no error", len(self._error_free)))
        return self._error_free

    def _conclude_exhausted(self) -> SymbolicResult:
        """Conclude when no run can be extended: the formula holds, unless a run ended in a model error."""
        longest = self._unrolling.length - 1
        # The main unrolling has become unsatisfiable, so the question needs a fresh one.
        unrolling = Unrolling(self._unrolling.encoding, self._limits)
        unrolling.assert_at(unrolling.encoding.initial, 0)
        for k in range(longest + 1):
            if k:
                unrolling.extend()
            if self._limits.is_sat(unrolling.solver, unrolling.assumption(self._error, "error", k)):
                return self._unknown(f"after {plural(k, 'step')} a run comes to a fault of the model")

        reason = f"no run has more than {plural(longest, 'step')}, and all have been searched"
        return SymbolicResult(Outcome.HOLDS, reason, longest)

    def _counterexample(self, lasso: _LassoConstraints) -> SymbolicResult:
        model = self._unrolling.solver.model()
        initial, steps = self._unrolling.decode_run(model)
        closings = [z3.is_true(model.eval(flag, model_completion=True)) for flag in lasso.back_to]
        loop_start = closings.index(True) if any(closings) else len(steps)
        return SymbolicResult(Outcome.VIOLATED, "a fair run violates it", self._safe_depth, initial, steps, loop_start)

    def _unknown(self, reason: str, cause: Cause = Cause.INCONCLUSIVE) -> SymbolicResult:
        return SymbolicResult(Outcome.UNKNOWN, reason, self._safe_depth, cause=cause)


class _LassoConstraints:
    """Constraints that, if ``flag`` is assumed, close the unrolling to a fair lasso that satisfies a formula.

    back_to: for each position, whether the loop starts there.
    stutters: whether the run instead stays in its last state.
    """

    def __init__(self, positions: UnrolledPositions, formula: Nnf) -> None:
        self._positions = positions
        self._unrolling = positions.unrolling
        self._last = self._unrolling.length
        self.flag = positions.flag("closed")
        self.back_to = [positions.flag(f"back to {k}") for k in range(self._last)]
        self.stutters = positions.flag("stays")
        self._in_loop: list[Term] = []
        self._flags: dict[tuple[Nnf, int], Term] = {}

        self._close_loop()
        for group in positions.fair_groups:
            self._require_fairness(group)
        self._imply(self.flag, self._holds(formula, 0))

    def _imply(self, *clause: Term) -> None:
        """Assert that the first term implies one of the others."""
        check_deadlines()
        self._unrolling.solver.add(z3.Or(z3.Not(clause[0]), *clause[1:]))

    # The loop.

    def _close_loop(self) -> None:
        unrolling = self._unrolling
        # The run is closed in exactly one way.
        closings = [*self.back_to, self.stutters]
        self._imply(self.flag, *closings)
        for a, b in combinations(closings, 2):
            self._imply(a, z3.Not(b))

        # A loop back to position k makes the last state equal to the k-th.
        last = unrolling.frames[self._last]
        for k, loops_here in enumerate(self.back_to):
            for x, y in zip(last.terms, unrolling.frames[k].terms, strict=True):
                self._imply(loops_here, x == y)
            in_loop = self._positions.flag(f"inside {k}")
            unrolling.solver.add(in_loop == z3.Or(self.back_to[: k + 1]))
            self._in_loop.append(in_loop)

        # The run may stutter only where no fair step is enabled.
        for group in self._positions.fair_groups:
            for index in group.members:
                self._imply(self.stutters, z3.Not(self._positions.enabled(index, self._last)))

    def _require_fairness(self, group: FairInstances) -> None:
        """Require the loop to take each member, unless it is disabled somewhere (weak) or everywhere (strong)."""
        last = self._last
        if group.is_strong:
            for k, (a, index) in product(range(last), enumerate(group.members)):
                enabled = self._positions.enabled(index, k)
                self._imply(z3.And(self._in_loop[k], enabled), *self._taken_in_loop(group, a, k))
            return

        # A step that is enabled throughout the loop is enabled in the last state, so that state lists all candidates.
        for a in range(len(group.members)):
            enabled = self._positions.enabled(group.members[a], last)
            disabled = [z3.And(self._in_loop[k], self._disabled_at(group, a, k)) for k in range(last)]
            self._imply(enabled, self.stutters, z3.Not(self.flag), *self._taken_in_loop(group, a, last), *disabled)

    def _taken_in_loop(self, group: FairInstances, a: int, frame: int) -> list[Term]:
        """Return the ways in which the loop can take the step that member ``a`` has in ``frame``."""
        check_deadlines()
        selectors = self._unrolling.selectors
        same_message = self._positions.same_message
        return [
            z3.And(self._in_loop[k], selectors[k][index], same_message(group, a, frame, b, k))
            for k in range(self._last)
            for b, index in enumerate(group.members)
        ]

    def _disabled_at(self, group: FairInstances, a: int, k: int) -> Term:
        """Return the condition that the step that member ``a`` has in the last state is disabled at position ``k``."""
        check_deadlines()
        enabled = self._positions.enabled
        same_message = self._positions.same_message
        cases = (z3.And(enabled(i, k), same_message(group, a, self._last, b, k)) for b, i in enumerate(group.members))
        return z3.And([z3.Not(case) for case in cases])

    # The formula.

    def _holds(self, formula: Nnf, k: int) -> Term:
        """Return a flag that implies ``formula`` at position ``k``. The last position repeats the loop's first."""
        if (formula, k) not in self._flags:
            flag = self._positions.flag(f"holds at {k}")
            self._flags[formula, k] = flag  # Stored first, since the definition goes around the loop.
            self._define(formula, k, flag)
        return self._flags[formula, k]

    def _define(self, formula: Nnf, k: int, flag: Term) -> None:
        match formula:
            case NnfConstant(value):
                self._unrolling.solver.add(flag == z3.BoolVal(value))
            case Literal(Atom() as atom, positive):
                truth = self._positions.holds(atom, k)
                self._imply(flag, truth if positive else z3.Not(truth))
            case NnfAnd(parts):
                for operand in parts:
                    self._imply(flag, self._holds(operand, k))
            case NnfOr(parts):
                self._imply(flag, *[self._holds(operand, k) for operand in parts])
            case _ if k == self._last:
                self._wrap_around(formula, k, flag)
            case Literal(step, positive):
                truth = self._positions.taken(step.name, k)
                self._imply(flag, truth if positive else z3.Not(truth))
            case NnfNext(inner):
                self._imply(flag, self._holds(inner, k + 1))
            case NnfUntil(left, right):
                self._imply(flag, self._holds(right, k), self._holds(left, k))
                self._imply(flag, self._holds(right, k), self._holds(formula, k + 1))
            case NnfRelease(left, right):
                self._imply(flag, self._holds(right, k))
                self._imply(flag, self._holds(left, k), self._holds(formula, k + 1))

    def _wrap_around(self, formula: Nnf, last: int, flag: Term) -> None:
        """Define ``flag`` at the last position, which is the start of the loop unless the run stutters."""
        for k, loops_here in enumerate(self.back_to):
            self._imply(z3.And(loops_here, flag), self._holds(formula, k))

        match formula:
            case Literal(positive=True):  # stuttering matches no step atom
                self._imply(flag, z3.Not(self.stutters))
            case NnfNext(inner):
                self._imply(z3.And(flag, self.stutters), self._holds(inner, last))
            case NnfUntil(_, right):
                self._imply(z3.And(flag, self.stutters), self._holds(right, last))
                # Unfolding alone would let the loop put the goal off forever, so it must hold somewhere in the loop.
                fulfilled = [z3.And(self._in_loop[k], self._holds(right, k)) for k in range(last)]
                self._imply(flag, self.stutters, *fulfilled)
            case NnfRelease(_, right):
                self._imply(flag, self._holds(right, last))
