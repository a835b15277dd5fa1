"""Random elections given by tables, and two oracles for "with probability 1" that read only the tables.

An election has two nodes, of which one may crash, and a *phase*. The phase says who leads and whether a leader can be
elected. A rule has two instances; each is disabled, or leads to one of two phases by a coin.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from itertools import combinations
from pathlib import Path
from random import Random
from typing import NamedTuple

from hypothesis import strategies as st

from tests.generation.drawing import strategy_of

DISABLED = -1
BEYOND = -2
"""A bound cuts off the step."""

HIGHEST = 2
"""The highest live node leads."""

FAIRNESS = ("weak", "weak", "strong", "weak per rule", "weak per rule", "strong per rule", None)


class State(NamedTuple):
    phase: int
    down: int = -1


SINK = State(BEYOND)


class Choice(NamedTuple):
    """``group`` is its fairness constraint, or None."""

    source: State
    targets: tuple[State, ...]
    group: tuple[str, int, int] | None = None
    is_fault: bool = False
    is_random: bool = False


@dataclass(frozen=True)
class TableRule:
    """``targets[phase][instance][coin]``. A fault may happen any number of times."""

    targets: tuple[tuple[tuple[int, int], ...], ...]
    fairness: str | None
    is_random: bool
    is_fault: bool


@dataclass(frozen=True)
class TableElection:
    leaders: tuple[int, ...]
    electable: tuple[bool, ...]
    rules: tuple[TableRule, ...]
    crashes: int

    def stuck_beyond_the_horizon(self) -> TableElection:
        """Return the election in which each step beyond the bound leads to a last phase without a leader."""
        last = len(self.leaders)

        def extended(rule: TableRule) -> TableRule:
            phases = [tuple(tuple(last if t == BEYOND else t for t in coins) for coins in row) for row in rule.targets]
            return replace(rule, targets=(*phases, ((DISABLED, DISABLED),) * len(phases[0])))

        return TableElection(
            (*self.leaders, -1), (*self.electable, True), tuple(map(extended, self.rules)), self.crashes
        )

    def source(self) -> str:
        lines = [
            "from conclave import *",
            f"LEADERS = {self.leaders}",
            f"ELECTABLE = {self.electable}",
            f"TARGETS = {tuple(rule.targets for rule in self.rules)}",
            "class Table(Election):",
            "    claims = with_probability_1('termination', 'recovery', besides=())",
            f"    phase = Var(Range({len(self.leaders)}))",
            "    def is_leader(self, i): return self.leader_of(i) == i",
            "    def leader_of(self, i):",
            f"        if LEADERS[self.phase] == {HIGHEST}: return int(self.alive[1])",
            "        return LEADERS[self.phase] if LEADERS[self.phase] >= 0 else None",
            "    def can_elect(self): return ELECTABLE[self.phase]",
        ]
        for k, rule in enumerate(self.rules):
            mark = "fault(" if rule.is_fault else f"rule(by=None, fair={rule.fairness!r}, "
            lines += [
                f"    @{mark}coin=Uniform(Range(2)), a=Bool)" if rule.is_random else f"    @{mark}a=Bool)",
                f"    def rule_{k}(self, {'coin, ' if rule.is_random else ''}a):",
                f"        target = TARGETS[{k}][self.phase][int(a)][{'coin' if rule.is_random else 0}]",
                f"        when(target != {DISABLED})",
                f"        within(target != {BEYOND})",
                "        self.phase = max(target, 0)",
            ]
        return "\n".join(lines) + "\n"

    def choices(self, state: State) -> list[Choice]:
        if state == SINK:
            return [Choice(state, (state,))]

        choices = []
        for k, rule in enumerate(self.rules):
            for instance, phases in enumerate(rule.targets[state.phase]):
                if DISABLED in phases:
                    continue
                group = None
                if rule.fairness is not None:
                    group = (rule.fairness.split()[0], k, -1 if "per" in rule.fairness else instance)
                targets = tuple(SINK if phase == BEYOND else State(phase, state.down) for phase in phases)
                choices.append(Choice(state, targets, group, rule.is_fault, rule.is_random))

        if self.crashes and state.down < 0:
            choices += [Choice(state, (State(state.phase, node),)) for node in range(2)]
        if all(choice.group is None for choice in choices):  # the run may end here
            choices.append(Choice(state, (state,)))
        return choices

    def reachable(self, avoids_leaders: bool = False) -> list[State]:
        found: list[State] = []
        stack = [State(0)]
        while stack:
            state = stack.pop()
            if state not in found and not (avoids_leaders and self.leader(state) is not None):
                found.append(state)
                stack += [target for choice in self.choices(state) for target in choice.targets]
        return found

    def leader(self, state: State) -> int | None:
        """Return the live leader."""
        if state == SINK or self.leaders[state.phase] in (-1, state.down):
            return None
        if self.leaders[state.phase] == HIGHEST:
            return int(state.down != 1)
        return self.leaders[state.phase]

    def can_elect(self, state: State) -> bool:
        return state != SINK and self.electable[state.phase]


def elections() -> st.SearchStrategy[TableElection]:
    return strategy_of(_any_election)


def tricky_seeds(numbers: range) -> list[int]:
    """For each number, the seed of an election that fails in some fair run, but only by loops with random choices.

    These are rare, so they are picked beforehand. A failure may shrink to any election.
    """
    return [_tricky_seed(10_000 * (k + 1), ("termination", "recovery")[k % 2]) for k in numbers]


def _tricky_seed(seed: int, name: str) -> int:
    while True:
        seed += 1
        election = _any_election(Random(seed))
        if sum("strong" in (rule.fairness or "") for rule in election.rules) > 1:
            continue  # Storm's automata grow exponentially with the strong constraints.
        if _fails(election, name, _with_chosen_outcomes) and not _fails(election, name, _without_chance):
            return seed


def _with_chosen_outcomes(choices: list[Choice]) -> list[Choice]:
    return [choice._replace(targets=(target,)) for choice in choices for target in choice.targets]


def _without_chance(choices: list[Choice]) -> list[Choice]:
    return [choice._replace(targets=(SINK,)) if choice.is_random else choice for choice in choices]


def _any_election(rng: Random) -> TableElection:
    size = rng.randint(3, 6)
    outcomes = [*range(size)] * 3 + [BEYOND] * (rng.random() < 0.3)

    def instance(is_random: bool) -> tuple[int, int]:
        if rng.random() < 0.55:
            return DISABLED, DISABLED
        first = rng.choice(outcomes)
        return first, rng.choice(outcomes) if is_random else first

    def table_rule(is_random: bool, is_fault: bool = False) -> TableRule:
        # Most runs would never settle if the last phase had steps.
        targets = [(instance(is_random), instance(is_random)) for _ in range(size - 1)]
        targets.append((instance(False) if is_fault else (DISABLED, DISABLED), (DISABLED, DISABLED)))
        return TableRule(tuple(targets), None if is_fault else rng.choice(FAIRNESS), is_random, is_fault)

    rules = [table_rule(True), table_rule(True), table_rule(rng.random() < 0.5)]
    if rng.random() < 0.4:
        rules.append(table_rule(False, is_fault=True))
    leaders = (-1, *(rng.choice([-1, -1, -1, 0, 1]) for _ in range(size - 2)), HIGHEST)
    electable = tuple(rng.random() < 0.9 for _ in range(size))
    return TableElection(leaders, electable, tuple(rules), crashes=int(rng.random() < 0.7))


def fails_by_enumeration(election: TableElection, name: str) -> bool:
    """Try each set of states as the one that a run visits infinitely often."""
    return _fails(election, name, lambda choices: choices)


def _fails(election: TableElection, name: str, change: Callable[[list[Choice]], list[Choice]]) -> bool:
    states = [state for state in election.reachable(avoids_leaders=name == "termination") if state != SINK]
    for down in (-1, 0, 1):
        alike = [state for state in states if state.down == down]
        for size in range(1, len(alike) + 1):
            for visited in combinations(alike, size):
                leaders = {election.leader(state) for state in visited if election.can_elect(state)}
                choices = change([choice for state in visited for choice in election.choices(state)])
                if (None in leaders or len(leaders) > 1) and _can_stay_fairly(set(visited), choices):
                    return True
    return False


def _can_stay_fairly(visited: set[State], choices: list[Choice]) -> bool:
    taken = [choice for choice in choices if {*choice.targets} <= visited and not choice.is_fault]
    for start in visited:
        reached: set[State] = set()
        for _ in visited:
            reached |= {target for choice in taken if choice.source in {start, *reached} for target in choice.targets}
        if reached != visited:
            return False

    for group in {choice.group for choice in choices} - {None, *(choice.group for choice in taken)}:
        enabling = {choice.source for choice in choices if choice.group == group}
        if group[0] == "strong" or enabling == visited:
            return False
    return True


def fails_by_storm(election: TableElection, name: str, folder: Path) -> bool:
    """Ask Storm for the maximum probability of a run that is fair and violates the property, in LTL."""
    import stormpy

    states = election.reachable()
    choices = [choice for state in states for choice in election.choices(state)]
    groups = sorted({choice.group for choice in choices if choice.group is not None})

    def among(chosen: list[State]) -> str:
        return f"({' | '.join(f's={states.index(state)}' for state in chosen) or 's<0'})"

    # ``last`` is the fairness group of the last step, -1 for none, and -2 for a fault.
    conditions = ["F G last!=-2"]
    recurring = [among([s for s in states if election.can_elect(s) and election.leader(s) != i]) for i in range(2)]
    for k, group in enumerate(groups):
        enabled = among([choice.source for choice in choices if choice.group == group])
        if group[0] == "strong":
            conditions.append(f"(F G !{enabled}) | (G F last={k})")
        else:
            recurring.append(f"(!{enabled} | last={k})")
    if name == "termination":
        conditions.append(f"G {among([state for state in states if election.leader(state) is None])}")

    # Storm rejects generalized Büchi conditions, so ``turn`` waits for one recurring condition after the other.
    conditions.append(f"G F turn={len(recurring)}")
    turn = "".join(f"turn={k} ? ({condition} ? {k + 1} : {k}) : " for k, condition in enumerate(recurring)) + "0"
    lines = ["mdp", "module election", f"s: [0..{len(states)}];", f"turn: [0..{len(recurring)}];"]
    lines.append(f"last: [-2..{len(groups)}] init -1;")
    for choice in choices:
        last = groups.index(choice.group) if choice.group else -1 - choice.is_fault
        update = f"(last'={last}) & (turn'={turn})"
        branches = [f"1/{len(choice.targets)}: (s'={states.index(target)}) & {update}" for target in choice.targets]
        lines.append(f"[] s={states.index(choice.source)} -> {' + '.join(branches)};")
    file = folder / "election.prism"
    file.write_text("\n".join([*lines, "endmodule", ""]))

    program = stormpy.parse_prism_program(str(file))
    (question,) = stormpy.parse_properties(f"Pmax=? [{' & '.join(f'({c})' for c in conditions)}]", program)
    model = stormpy.build_model(program, [question])
    return bool(stormpy.model_checking(model, question).get_value(next(iter(model.initial_states))) > 0)
