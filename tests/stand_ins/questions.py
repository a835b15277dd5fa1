"""Chooses the properties of a generated model by its runs, and writes them into its source."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from itertools import islice, permutations
from random import Random
from textwrap import indent

from tests.durations.protocols import method
from tests.stand_ins.formulas import Formula, conditions_of, formula, holds, parts_of
from tests.stand_ins.runs import OUTSIDE, Runs

_DEPTHS = {"eventually": 1, "always": 1, "always_eventually": 2, "eventually_always": 2, "leads_to": 2}
_MAX_TEMPORAL_OPERATORS = 5
"""Each doubles the tableau."""


def valuations(runs: Runs, ignored: Collection[str] = (), is_symmetric: bool = False) -> list[str]:
    """Return a condition for each reachable valuation, the rarest first. A symmetric one names no node."""
    variables = runs.simulation.program.variables
    columns = [(k, name) for k, name in enumerate(variables) if not variables[name].aged and name not in ignored]
    counts = Counter(world.values for world in reversed(runs.worlds) if world is not OUTSIDE)
    conditions = Counter[str]()
    for values, count in counts.items():
        if is_symmetric:
            pairs = permutations([tuple(values[k][i] for k, _ in columns) for i in runs.simulation.program.nodes], 2)
            conditions[_of_some_pair([name for _, name in columns], *max(pairs))] += count
        else:
            cells = (f"self.{name}[{i}] == {value}" for k, name in columns for i, value in enumerate(values[k]))
            conditions[" and ".join(cells)] += count
    return sorted(conditions, key=conditions.get)


def _of_some_pair(names: list[str], first: tuple[int, ...], second: tuple[int, ...]) -> str:
    rows = {"i": first, "j": second}
    cells = (f"self.{name}[{i}] == {value}" for i in rows for name, value in zip(names, rows[i], strict=True))
    return f"any({' and '.join(cells)} for i in self.Node for j in self.Node if i != j)"


def never(condition: str) -> Formula:
    return formula("invariant", f"not ({condition})")


def only(conditions: Collection[str]) -> Formula:
    return formula("invariant", " or ".join(f"({condition})" for condition in conditions))


def near_misses(runs: Runs) -> Iterator[str]:
    """Return unreachable valuations that differ from a reachable one by 1 in one cell, the rarest first."""
    near = (
        f"{state[: number.start()]}{int(number[0]) + change}{state[number.end() :]}"
        for state in valuations(runs)
        for number in re.finditer(r"(?<=== )\d+", state)
        for change in (1, -1)
    )
    return (state for state in dict.fromkeys(near) if "== -" not in state and not runs.where(state))


def claims_about_near_misses(rng: Random, runs: Runs, count: int) -> Iterator[Formula]:
    """Yield claims that only a run which the model lacks can satisfy, or put to the test."""
    conditions = simple_conditions(runs)
    for state in islice(near_misses(runs), count):
        yield formula("leads_to", state, f"({state}) or {rng.choice(conditions)}")
        yield formula(rng.choice(["reachable", "AG EF"]), state)


def simple_conditions(runs: Runs, ignored: Collection[str] = (), is_symmetric: bool = False) -> list[str]:
    """Return comparisons of one variable that are true in some states, and false in others."""
    conditions = []
    for k, (name, variable) in enumerate(runs.simulation.program.variables.items()):
        if variable.aged or name in ignored:
            continue
        cells = {cell for world in runs.worlds if world is not OUTSIDE for cell in enumerate(world.values[k])}
        for i, value in sorted(cells):
            if is_symmetric:
                conditions += [f"{some}(self.{name}[i] == {value} for i in self.Node)" for some in ("any", "all")]
            else:
                conditions += [f"self.{name}[{i}] {test} {value}" for test in ("==", "!=")]
    return [one for one in dict.fromkeys(conditions) if runs.where(one) and runs.where(f"not ({one})")]


def liveness(rng: Random, conditions: list[str]) -> Formula:
    """Return a formula of a shape that zones decide."""
    operator = rng.choice(["eventually", "always_eventually", "eventually_always", "leads_to", "leads_to"])
    return formula(operator, *rng.choices(conditions, k=2 if operator == "leads_to" else 1))


def with_goal(rng: Random, conditions: list[str]) -> Formula:
    """Return a formula that looks as if it had a goal: mostly an "eventually", in a disjunction with up to two more."""

    def state() -> Formula | str:
        first, second = rng.choices(conditions, k=2)
        return rng.choice([first, first, formula("~", first), formula("|", first, second), formula("&", first, second)])

    def other() -> Formula | str:
        operator = rng.choice([*_DEPTHS, "always_eventually", "eventually_always", "state"])
        return state() if operator == "state" else formula(operator, *[state() for _ in range(_arity(operator))])

    claim = rng.choice([formula("eventually", state()), formula("eventually", state()), other()])
    for _ in range(rng.choice([0, 1, 1, 1, 2])):
        operator = rng.choice(["|", "|", "|", "|", "&", "implies"])
        operands = [other(), claim]
        claim = formula(operator, *(operands if operator == "implies" else rng.sample(operands, 2)))
    size = sum(_DEPTHS.get(part.operator, 0) for part in parts_of(claim) if isinstance(part, Formula))
    return claim if 0 < size <= _MAX_TEMPORAL_OPERATORS else with_goal(rng, conditions)


def _arity(operator: str) -> int:
    return 2 if operator == "leads_to" else 1


def true_and_false(drawn: Iterator[Formula], runs: Runs, true: int, false: int) -> list[Formula]:
    """Return up to so many of the first formulas that hold, and so many that do not."""
    wanted = Counter({True: true, False: false})
    chosen = []
    for claim in dict.fromkeys(islice(drawn, 4 * (true + false))):
        if wanted.total() and wanted[is_true := holds(claim, runs)]:
            wanted[is_true] -= 1
            chosen.append(claim)
    return chosen


def usual_claims(
    rng: Random, runs: Runs, invariants: int = 8, ignored: Collection[str] = (), is_symmetric: bool = False
) -> list[Formula]:
    """Return invariants that only the rarest states violate, one that only just holds, and one claim of each kind."""
    states = valuations(runs, ignored, is_symmetric)
    conditions = simple_conditions(runs, ignored, is_symmetric)
    drawn = iter(lambda: liveness(rng, conditions), None)
    dead_ends = (formula("AG EF", condition) for condition in rng.sample(conditions, len(conditions)))
    return [
        *map(never, states[: invariants - 1]),
        *(formula("reachable", state) for state in states[invariants - 1 : invariants]),
        only(states),
        *true_and_false(drawn, runs, true=2, false=4),
        *true_and_false(dead_ends, runs, true=0, false=1),
    ]


def source_with(source: str, claims: Mapping[str, Formula]) -> str:
    """Return a model with a property for each name."""
    temporal = [claim for claim in claims.values() if claim.operator not in ("invariant", "reachable")]
    conditions = dict.fromkeys(condition for claim in temporal for condition in conditions_of(claim))
    atoms = {condition: f"condition_{k}" for k, condition in enumerate(conditions)}
    methods = [method("", f"{name}(self)", f"return {condition}") for condition, name in atoms.items()]
    for name, claim in claims.items():
        decorator, body = ("temporal", _text(claim, atoms)) if claim in temporal else (claim.operator, *claim.operands)
        methods.append(method(decorator, f"{name}(self)", f"return {body}"))
    return source + indent("\n".join(methods), "    ") + "\n"


def _text(claim: Formula | str, atoms: Mapping[str, str]) -> str:
    if isinstance(claim, str):
        return f"atom(self.{atoms[claim]})"
    operands = [_text(operand, atoms) for operand in claim.operands]
    if claim.operator in ("&", "|"):
        return f"({f' {claim.operator} '.join(operands)})"
    if claim.operator == "AG EF":
        return f"AG(EF({operands[0]}))"
    return f"{claim.operator}({', '.join(operands)})"
