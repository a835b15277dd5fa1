"""Chooses the steps of walks: at random, or by a schedule that repeats.

A random walk rarely returns to a state, and its loops are rarely fair. A schedule gives every action a turn in each
round, so its walk tends to be fair, and soon becomes periodic.
"""

from collections.abc import Iterator, Sequence
from random import Random

from conclave.checking.beyond.stepper import LOOK_UP, Action, Stepper, Walk
from conclave.language.formulas.formula import Formula
from conclave.language.rules import RuleKind

_WEIGHTS = (0.1, 1, 1, 8)
"""Each walk draws a weight for each rule and each node, so that some walks starve them (swarm testing)."""
_MAX_DELIVERIES = 6
"""Limit on the messages that one link delivers in a turn."""
_MAX_ROUNDS = 14
_MAX_ROUND_STEPS = 120


class Scheduler:
    """Extends walks. No step is taken that makes a formula in ``avoided`` true."""

    def __init__(self, stepper: Stepper, random: Random, avoided: Sequence[Formula] = ()) -> None:
        self._stepper = stepper
        self._random = random
        self._avoided = avoided

    def wander(self, walk: Walk, steps: int, has_faults: bool = True) -> None:
        """Add at most ``steps`` random steps."""
        random = self._random
        actions = [a for a in self._stepper.actions if has_faults or a.rule.kind is not RuleKind.FAULT]
        drawn: dict[object, float] = {}
        weights = {}
        for action in actions:
            of_rule = drawn.setdefault(action.rule.name, random.choice(_WEIGHTS))
            of_node = drawn.setdefault(_node_of(action), random.choice(_WEIGHTS))
            weights[action] = of_rule * of_node**0.5 / (8 if action.rule.kind is RuleKind.FAULT else 1)

        for _ in range(steps):
            self._stepper.work.spend(LOOK_UP * len(actions))
            order = sorted(actions, key=lambda action: random.expovariate(weights[action]))
            if not any(self._take(walk, action, is_random=True) for action in order):
                return

    def rounds(self, walk: Walk) -> Iterator[int]:
        """Follow a random schedule, and yield the length of the walk after each round."""
        schedule = self._schedule()
        limit = len(walk.edges) + _MAX_ROUND_STEPS
        for _ in range(_MAX_ROUNDS):
            before = len(walk.edges)
            for action in schedule:
                for _ in range(_MAX_DELIVERIES if action.link and action.rule.is_fair else 1):
                    if not self._take(walk, action, is_random=False):
                        break
            yield len(walk.edges)
            if not before < len(walk.edges) < limit:
                return

    def _schedule(self) -> list[Action]:
        random = self._random
        optional_share = random.choice((0, 0.5, 1))
        fault_share = random.choice((0, 0, 0, 0.5))
        actions = []
        for action in self._stepper.actions:
            share = fault_share if action.rule.kind is RuleKind.FAULT else optional_share
            if action.rule.is_fair or random.random() < share:
                actions += [action] * random.choice((1, 1, 1, 2))
        random.shuffle(actions)

        if random.random() < 0.3:  # The nodes act in lockstep.
            rules = [action.rule.name for action in actions]
            actions.sort(key=lambda action: rules.index(action.rule.name))
        deliveries = list(dict.fromkeys(action for action in actions if action.link))
        flush_share = random.choice((0, 0, 0.3, 1))
        schedule = []
        for action in actions:
            schedule.append(action)
            if not action.link and action.rule.kind is not RuleKind.FAULT and random.random() < flush_share:
                schedule += deliveries * 2
        return schedule + deliveries * random.choice((0, 2))

    def _take(self, walk: Walk, action: Action, is_random: bool) -> bool:
        stepper = self._stepper
        here = walk.last
        moves = stepper.moves(here, action)
        if is_random and len(moves) > 1:
            self._random.shuffle(moves)
        for move in moves:
            edge = stepper.take(here, move)
            if edge is None or (is_random and edge.target is here):
                continue
            if not any(stepper.holds(goal, edge.target) and not stepper.holds(goal, here) for goal in self._avoided):
                walk.add(edge)
                return True
        return False


def _node_of(action: Action) -> object:
    return action.link or tuple(choice.value for choice in action.choices[:1])
