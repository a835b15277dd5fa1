"""Finds the move of an actor behind a step of the model."""

from collections.abc import Iterable

from conclave.language.classes.bound_rules import Rule
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.systems.actors.local import LocalState, MoveOutcome
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.numbering import LookupKind
from conclave.systems.actors.process import EventKind

STEP_KINDS = {
    "on_start": LookupKind.START,
    "on_message": LookupKind.MESSAGE,
    "on_segment": LookupKind.MESSAGE,
    "on_timed": LookupKind.TIMEOUT,
    "on_untimed": LookupKind.TIMEOUT,
    "on_timeout_in_range": LookupKind.TIMEOUT,
    "crash_in_start": LookupKind.CUT_START,
    "crash_in_message": LookupKind.CUT_MESSAGE,
    "crash_in_segment": LookupKind.CUT_MESSAGE,
    "crash_in_timeout": LookupKind.CUT_TIMEOUT,
}
"""The kind of step that each rule of ``ActorSystem`` looks up."""
_FAULT_KINDS = {"crash": LookupKind.CRASH, "restart": LookupKind.RESTART, "sigterm": LookupKind.MESSAGE}


def outcome_of(model: ActorSystem, rule: Rule, step: Step, before: State) -> tuple[LocalState, MoveOutcome] | None:
    """Return the acting actor's state and the outcome of a step; None for a step of the environment."""
    step_kind = (STEP_KINDS | _FAULT_KINDS).get(getattr(rule.function, "__name__", ""))
    if step_kind is None:
        return None

    given = {argument.name: argument.value for argument in step.arguments}
    model.load(before)
    payload = given.get("message", given.get("timer", 0))
    way = given.get("way", 0) + model._tables.ways * given.get("draw", 0)
    me: int = step.arguments[0].value
    sender: int = given.get("sender", me) if step_kind.kind is EventKind.MESSAGE else 0
    key = model._key(me, step_kind, payload, sender, way)
    local, outcome = model._tables.outcome(key)
    return None if outcome is None else (local, outcome)


def choice_lines(chosen: Iterable[str]) -> list[str]:
    return [f"chooses {option}" for option in chosen]


def output_of(model: ActorSystem, rule: Rule, step: Step, before: State, number: int) -> tuple[str, ...]:
    """Return what an actor chooses, prints and raises in a step. Step 1 includes the output of silent starts."""
    numbering = model._tables.numbering
    result = outcome_of(model, rule, step, before)

    lines: list[str] = []
    if number == 1:
        for local in numbering.initial:
            if local.parent is not None and local.move is not None:
                start = numbering.behavior.step(local.parent, local.move.event).outcomes[0]
                name = numbering.behavior.config.names[local.me]
                lines += [f"{line} ({name}, at its start)" for line in (*choice_lines(start.chosen), *start.output)]
    if result is not None:
        lines += [*choice_lines(result[1].chosen), *result[1].output]
    return tuple(lines)
