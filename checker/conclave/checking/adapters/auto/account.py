"""Says what the default engine has tried, and how to go on, if something is unknown."""

from dataclasses import replace

from conclave.base.commands import command_line
from conclave.base.deadline import Cause
from conclave.base.text import Summarized, Text
from conclave.checking.adapters.auto.policy import Entrant, PortfolioPolicy
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.engine_names import EVERY_N, EXPLORER
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.reasons import brief_reason, detail
from conclave.semantics.results.verdict import Run


def with_next_step(result: Run, policy: PortfolioPolicy) -> Run:
    """If time or memory ran out, add what was tried to the reason, and the most promising command to the notes."""
    names = [verdict.property for verdict in result.verdicts if verdict.cause in (Cause.TIME, Cause.MEMORY)]
    tried = [entrant for entrant in policy.entrants if entrant.seconds or entrant.ending]
    if not names or not tried:
        return result

    attempts = ", ".join([f"{EXPLORER} for {policy.explorer.wall_seconds:.0f} s", *map(_describe_attempt, tried)])
    verdicts = [
        replace(v, reason=Text(v.reason, detail(f". Tried: {attempts}"))) if v.property in names else v
        for v in result.verdicts
    ]

    command = _most_promising_command(result, policy, names)
    notes = result.notes if command is None else (*result.notes, DetailNote(f"most promising: {command}"))
    return replace(result, verdicts=tuple(verdicts), notes=notes)


def _most_promising_command(result: Run, policy: PortfolioPolicy, unknown: list[str]) -> str | None:
    """Return the command that gives one engine all the time, unless all have given up."""
    # Few provers exclude all model errors, so asking for that would spoil their chances with the other properties.
    wanted = [name for name in unknown if name != NO_MODEL_ERROR.name] or unknown
    for entrant in sorted(policy.entrants, key=_prospects, reverse=True):
        names = [name for name in wanted if name in entrant.decidable]
        if names and not entrant.ending and not _refuses(entrant, result.model):
            selection = [word for name in names for word in ("--property", name)]
            return command_line("run", result.name, result.parameters, "--engine", entrant.name, *selection)
    return None


def _prospects(entrant: Entrant) -> tuple[bool, bool, float]:
    """Provers come first: a property that has survived so long probably holds."""
    return entrant.role.proves, entrant.is_promising, entrant.share


def with_growth_note(result: Run, searched: Run) -> Run:
    """Keep what the explorer has found to grow forever, if no verdict says it. That may well be a bug of the model."""
    growth = next((verdict.reason for verdict in searched.verdicts if verdict.cause is Cause.UNBOUNDED), None)
    if growth is None or result.is_unbounded:
        return result
    return replace(result, notes=(*result.notes, Summarized(growth, brief_reason(growth))))


def _refuses(entrant: Entrant, model: Model) -> bool:
    """The others compile a model as the explorer does. ``every-n`` may not have got to its own translation yet."""
    if entrant.name != EVERY_N:
        return False

    from conclave.checking.adapters.every_n.proving import translation_error

    return translation_error(model) is not None


def _describe_attempt(entrant: Entrant) -> str:
    attempt = f"{entrant.name} for {max(entrant.wall_seconds, 1):.0f} s"
    return f"{attempt} ({entrant.ending})" if entrant.ending else attempt
