"""Two versions of a model compared in plain Python, on the interpreter: slow and obviously right."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence

from conclave.language.election import Election
from conclave.language.model import Model, State
from conclave.language.rules import RuleKind
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.breadth_first import TooMany

Place = tuple[State, frozenset[State]]


class Version:
    """All states of a model, what each leads to, and how each looks from outside.

    seen: variables that are seen, too. Raises ``TooMany`` if there are more than ``most`` states, ``ModelFault`` where
    the model goes wrong.
    """

    def __init__(self, model: Model, most: int, seen: Sequence[str] = ()) -> None:
        interpreter = Interpreter(model)
        self.initial = list(dict.fromkeys(interpreter.initial_states()))
        self.after: dict[State, list[State]] = {}
        faults = {rule.name for rule in model.rules if rule.kind is RuleKind.FAULT}
        ends: dict[State, tuple[bool, bool]] = {}
        waiting = list(self.initial)
        while waiting:
            state = waiting.pop()
            if state in self.after:
                continue
            if len(self.after) == most:
                raise TooMany
            targets: dict[State, None] = {}
            outcomes = interpreter.outcomes(state)
            ends[state] = not outcomes, all(outcome.step.rule in faults for outcome in outcomes)
            for outcome in outcomes:
                if outcome.state is None:
                    assert outcome.fault is not None
                    raise outcome.fault
                targets[outcome.state] = None
            self.after[state] = list(targets)
            waiting += targets
        at = [list(model.variables).index(name) for name in seen]
        self.seen = {s: (interpreter.evaluate(looks_like, s), ends[s], *(s[k] for k in at)) for s in self.after}

    def silently(self, states: Iterable[State]) -> frozenset[State]:
        """These states, and all that they lead to without anything that is seen."""
        found = set(states)
        waiting = list(found)
        while waiting:
            state = waiting.pop()
            new = {target for target in self.after[state] if self.seen[target] == self.seen[state]} - found
            found |= new
            waiting += new
        return frozenset(found)


def looks_like(model: Model) -> Hashable:
    """What is seen of a state: messages, and who is up, leads and follows whom, or which invariants hold."""
    state = dict(zip(model.variables, model.dump(), strict=True))
    messages = tuple(state[name] for name in model.networks)
    if not isinstance(model, Election):
        return messages, tuple(bool(getattr(model, name)()) for name in model.invariant_names)
    up = [i for i in model.Node if model.is_alive(i)]
    leaders = [i for i in up if model.is_leader(i)]
    rivals = tuple((i, j) for i in leaders for j in leaders if i < j and model.term_of(i) == model.term_of(j))
    return messages, tuple(up), tuple(leaders), tuple(model.leader_of(i) for i in up), rivals, model.can_elect()


def steps_until_apart(one: Version, other: Version) -> int | None:
    """The fewest steps of a run of the one that the other cannot match; None if it can match all."""
    level: dict[Place, None] = {}
    for state in one.initial:
        level[state, other.silently(s for s in other.initial if other.seen[s] == one.seen[state])] = None
    known, steps = set(level), 0
    while level:
        if any(not matches for _, matches in level):
            return steps
        following: dict[Place, None] = {}
        for state, matches in level:
            for target in one.after[state]:
                seen = one.seen[target]
                if seen == one.seen[state]:
                    place = target, matches
                else:
                    answers = (t for s in matches for t in other.after[s] if other.seen[t] == seen)
                    place = target, other.silently(answers)
                if place not in known:
                    known.add(place)
                    following[place] = None
        level, steps = following, steps + 1
    return None
