"""Formats what the verdicts of a result cover and assume, and its notes.

Each verdict contributes phrases, which come from its ``extent`` and its ``assumptions``. A phrase stands once. If it is
not about all verdicts of its block, it names those that it is about.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from conclave.base.numerals import plural
from conclave.base.text import Context, render
from conclave.command.show_verdicts import is_shipped
from conclave.command.terminal import for_terminal, labeled
from conclave.semantics.results.assumptions import COMMON_START, DEFAULT_START, ON_TIME, AssumptionKind
from conclave.semantics.results.covering import describe_limits
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.election_properties import unclaimed_among
from conclave.semantics.results.notes import AssumptionNote, DetailNote, NeverEnabledNote, TimeNote
from conclave.semantics.results.scope_text import SKIPS_IGNORED, Method, describe_runs
from conclave.semantics.results.verdict import Outcome, Run, Verdict

Phrases = dict[str, tuple[str, ...]]
"""For each phrase, the names of the properties or rows that it is about."""


def scope_text(result: Run, shown: Sequence[Verdict], verbose: bool = False) -> str:
    """Format the blocks "covered" for the shown proofs, "searched" for what is unknown, and "assumed"."""
    proofs = [v for v in shown if v.outcome is not Outcome.UNKNOWN and v.trace is None]
    unknown = [v for v in shown if v.outcome is Outcome.UNKNOWN and v.extent.method is not Method.NONE]
    assumed = _assumed(result, proofs, verbose)
    if not proofs and not unknown:  # a run needs no scope
        return join_lines([labeled("searched", _effort(result, result.verdicts)), assumed])

    stated: set[str] = set()
    blocks = []
    for label, verdicts in (("covered", proofs), ("searched", unknown)):
        runs = _phrases(verdicts, lambda verdict: _runs(verdict, result, verbose), stated)
        limits = _phrases(verdicts, lambda verdict: describe_limits(verdict, result.verdicts), stated)
        names = [verdict.property for verdict in (shown if stated else verdicts)]
        lines = [*named_lines(joined(runs), names), *named_lines(limits, names)]
        if lines and not stated and (effort := _effort(result, verdicts)):
            lines[0] += f" ({effort})"
        stated |= {*runs, *limits}
        blocks.append(labeled(label, *lines))
    return join_lines([*blocks, assumed])


def notes_text(result: Run, verbose: bool = False) -> str:
    """Format the notes that neither the verdicts nor ``scope_text`` state. Details come only with ``verbose``."""
    details = (DetailNote, NeverEnabledNote) if is_shipped(result) else (DetailNote,)
    notes = [note for note in result.remarks if not isinstance(note, AssumptionNote | TimeNote)]
    if result.failover is not None:
        notes.remove(result.failover.note)
    lines = [for_terminal(note) for note in notes if verbose or not isinstance(note, details)]
    if unclaimed := unclaimed_among(type(result.model), [verdict.property for verdict in result.verdicts]):
        lines.insert(0, f"not claimed by the model: {', '.join(unclaimed)}; the algorithm does not promise this")
    return labeled("note", *dict.fromkeys(lines))


def join_lines(blocks: Iterable[str]) -> str:
    return "\n".join(filter(None, blocks))


def named_lines(phrases: Phrases, everyone: Sequence[str]) -> Iterator[str]:
    """Yield a line for each phrase, the most general first. Of two ways to name its subjects, take the shorter."""
    for phrase, names in sorted(phrases.items(), key=lambda item: -len(item[1])):
        others = [name for name in everyone if name not in names]
        if not others:
            yield phrase
        elif len(others) + 1 < len(names):
            yield f"{phrase} (all but {', '.join(others)})"
        else:
            yield f"{phrase} ({', '.join(names)})"


def phrases_by_subject(subjects: Mapping[str, Iterable[str]]) -> Phrases:
    phrases: Phrases = {}
    for name, own in subjects.items():
        for phrase in dict.fromkeys(filter(None, own)):
            phrases[phrase] = (*phrases.get(phrase, ()), name)
    return phrases


def _phrases(verdicts: Sequence[Verdict], phrases_of: Callable[[Verdict], Iterable[str]], stated: set[str]) -> Phrases:
    phrases = phrases_by_subject({verdict.property: phrases_of(verdict) for verdict in verdicts})
    return {phrase: names for phrase, names in phrases.items() if phrase not in stated}


def joined(phrases: Phrases) -> Phrases:
    """Put the phrases that are about the same properties on one line."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for phrase, names in phrases.items():
        groups.setdefault(names, []).append(phrase)
    return {", ".join(group): names for names, group in groups.items()}


def _runs(verdict: Verdict, result: Run, verbose: bool) -> Iterator[str]:
    """Yield which runs a verdict is about, without the parameters that the title has."""
    extent = verdict.extent
    if verdict.outcome is not Outcome.UNKNOWN or extent.method in (Method.EXHAUSTIVE, Method.RANDOM_RUNS):
        yield describe_runs(extent)
    elif extent.method is Method.PARTIAL:
        yield "some interleavings"

    in_title = {f"{name}={value}" for name, value in result.parameters.items()}
    yield from (phrase for phrase in extent.setting.parameters if phrase not in in_title)
    yield from extent.setting.faults

    # Liveness assumes that early timeouts stop, even if the search has allowed any number.
    assumed = (one for one in verdict.assumptions if one.kind is AssumptionKind.EARLY_TIMEOUTS and not one.text)
    yield next((one.condition for one in assumed if one.condition), extent.setting.early_timeouts)
    if verbose or not verdict.is_beside_explorer or not extent.is_confirmed:
        yield from (detail for detail in extent.details if verbose or detail != SKIPS_IGNORED)


def _assumptions(verdict: Verdict, is_literal: bool) -> list[str]:
    """Return a phrase for each assumption. Unless ``is_literal``, they are plain, and those on time share one."""
    phrases = [one.text if one.kind is AssumptionKind.EARLY_TIMEOUTS else one.phrase for one in verdict.assumptions]
    if is_literal:
        return phrases

    delays = next((one.text for one in verdict.assumptions if one.kind is AssumptionKind.LATENCY), "")
    phrases = [for_terminal(phrase) for phrase in phrases if phrase != delays]
    if any(cutoff.kind is CutoffKind.STALL for cutoff in verdict.bounded_by):
        delays = render(delays, Context.STALL_STATED)
    timing = [delays, *(phrase for phrase in (ON_TIME, COMMON_START.text, DEFAULT_START.text) if phrase in phrases)]
    return ["; ".join(filter(None, timing)), *(phrase for phrase in phrases if phrase not in timing)]


def _assumed(result: Run, proofs: Sequence[Verdict], verbose: bool) -> str:
    """What the environment of a program assumes also bears on its counterexamples, so it needs no proof."""
    is_literal = verbose or bool(result.model.parameters.get("drift"))  # a proof with drift rests on its ticks
    phrases = _phrases(proofs, lambda proof: _assumptions(proof, is_literal), set())
    own = {one.text for v in result.verdicts for one in v.assumptions if one.kind is not AssumptionKind.ENVIRONMENT}
    general = [line for line in result.assumptions if line not in own and line not in phrases]
    return labeled("assumed", *general, *named_lines(phrases, [v.property for v in proofs if v.is_proof]))


def _effort(result: Run, verdicts: Sequence[Verdict]) -> str:
    """Return the size of the largest search behind the verdicts, and the time of the whole check."""
    states, unit = max(((verdict.extent.states or 0, verdict.extent.unit) for verdict in verdicts), default=(0, ""))
    parts = [plural(states, unit)] if states else []
    timed = next((note for note in result.notes if isinstance(note, TimeNote)), None)
    if timed is not None:
        parts += [*timed.work, f"{timed.seconds:.1f} s"]
    elif result.figures is not None:
        parts.append(f"{result.figures.total:.1f} s")
    return ", ".join(parts)
