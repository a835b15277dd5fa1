"""Formats what the verdicts of a result cover and assume, and its notes.

Each verdict contributes phrases, which come from its ``extent`` and its ``assumptions``. A phrase stands once. If it is
not about all verdicts of its block, it names those that it is about. By default, a block runs the brief forms together,
and states each assumption as if all verdicts made it. ``verbose`` gives each explanation a line.

For example:

    covered  every order of events, with at most 1 crash and 1 slow link (1.2 s)
    assumed  timeouts expire on time; nodes start together
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from conclave.base.numerals import plural
from conclave.base.text import Context, Summarized, Text, brief_of, render
from conclave.command.terminal import labeled
from conclave.language.classes.bound_rules import Expiry
from conclave.language.diagnostics.source_positions import is_shipped_model
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.properties import NO_DEADLOCK
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.covering import describe_limits
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.election_properties import unclaimed_among
from conclave.semantics.results.fairness import fairness_by_rule
from conclave.semantics.results.model_properties import has_own_property, temporal_properties
from conclave.semantics.results.notes import AlmostSureNote, AssumptionNote, AuthorNote, DetailNote, TimeNote
from conclave.semantics.results.scope_text import DETAILS_OF_SEARCH, Method, describe_runs, summarize_runs
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and

Phrases = dict[str, tuple[str, ...]]
"""For each phrase, the names of the properties or rows that it is about."""


class _MethodPhrase(Text):
    """Says how the runs were covered, and not what happens in them."""


def scope_text(result: Run, shown: Sequence[Verdict], verbose: bool = False) -> str:
    """Format the blocks "covered" for the shown proofs, "searched" for what is unknown, and "assumed"."""
    proofs = _proofs_among(shown)
    assumed = _explained_assumptions(result, proofs) if verbose else assumed_block(_brief_assumptions(result, proofs))
    return join_lines([*(labeled(label, *lines) for label, lines in _searches(result, shown, verbose)), assumed])


def brief_scope(result: Run, shown: Sequence[Verdict]) -> list[tuple[str, str]]:
    """Return the label and the text of each block of ``scope_text``, for a page."""
    blocks = [(label, " ".join(lines)) for label, lines in _searches(result, shown, verbose=False)]
    blocks.append(("assumed", _brief_assumptions(result, _proofs_among(shown))))
    return [(label, text) for label, text in blocks if text]


def _proofs_among(shown: Sequence[Verdict]) -> list[Verdict]:
    return [v for v in shown if v.outcome is not Outcome.UNKNOWN and v.trace is None]


def _searches(result: Run, shown: Sequence[Verdict], verbose: bool) -> Iterator[tuple[str, list[str]]]:
    """Yield the labels "covered" and "searched", each with its lines."""
    proofs = _proofs_among(shown)
    unknown = [v for v in shown if v.outcome is Outcome.UNKNOWN and v.extent.method is not Method.NONE]
    if not proofs and not unknown:  # a run needs no scope
        yield "searched", [_effort_text(result, result.verdicts, verbose)]
        return

    stated: set[str] = set()
    searched = unknown if verbose or not proofs else []  # the line of an unknown has its evidence
    for label, verdicts in (("covered", proofs), ("searched", searched)):
        runs = _phrases(verdicts, lambda verdict: _runs(verdict, result, verbose), stated)
        limits = _phrases(verdicts, lambda verdict: describe_limits(verdict, result.verdicts), stated)
        names = [verdict.property for verdict in (shown if stated else verdicts)]
        if verbose:
            lines = [*named_lines(joined(runs), names), *named_lines(limits, names)]
        else:
            lines = _brief_runs(runs, limits, names)
        if lines and not stated and (effort := _effort_text(result, verdicts, verbose)):
            with_effort = f"{lines[0]} ({effort})"
            if verbose or _height(with_effort) == _height(lines[0]):
                lines[0] = with_effort
        if lines and _has_run_beyond(shown, lines):
            lines[0] = f"only for {join_with_and(v.property for v in verdicts)}: {lines[0]}"
        elif lines and verdicts is proofs and any(v.outcome is Outcome.UNKNOWN for v in shown):
            lines[0] = f"{_subject_of(proofs)}: {lines[0]}"
        stated |= {*runs, *limits}
        yield label, lines


def _has_run_beyond(shown: Sequence[Verdict], lines: Sequence[str]) -> bool:
    """Return whether a counterexample has more early timeouts than a block allows, and so is not its subject."""
    counts = [sum(step.rule.expiry is Expiry.EARLY for step in verdict.trace or ()) for verdict in shown]
    limits = (f"at most {plural(count, 'early timeout')}" for count in range(1, max(counts, default=0)))
    return any(limit in line for limit in limits for line in lines)


def _subject_of(proofs: Sequence[Verdict]) -> str:
    """Keep the block "covered" from being read as about an unknown."""
    return f"only for {proofs[0].property}" if len(proofs) == 1 else "only for what is decided"


def notes_text(result: Run, verbose: bool = False) -> str:
    """Format the notes that neither the verdicts nor ``scope_text`` state. Details come only with ``verbose``."""
    details: tuple[type, ...] = (DetailNote, AuthorNote) if is_shipped_model(type(result.model)) else (DetailNote,)
    if not result.refuted:
        details += (AlmostSureNote,)
    notes = [note for note in result.remarks if not isinstance(note, AssumptionNote | TimeNote)]
    if result.failover is not None:
        notes.remove(result.failover.note)
    if unclaimed := unclaimed_among(type(result.model), [verdict.property for verdict in result.verdicts]):
        notes.insert(0, f"not claimed by the model: {', '.join(unclaimed)}; the algorithm does not promise this")
    notes += _terminal_states(result)
    if verbose:
        return labeled("note", *dict.fromkeys(notes))
    return labeled("note", *brief_notes([note for note in notes if not isinstance(note, details)]))


def _terminal_states(result: Run) -> Iterator[str]:
    """Say that a plain model can stop. The standard properties of an election judge its terminal states."""
    model = result.model
    if isinstance(model, Election) or result.figures is None or not result.figures.terminal or result.is_inexact:
        return
    is_asked = any(verdict.property == NO_DEADLOCK.name for verdict in result.verdicts)
    if not (result.refuted or is_asked or has_own_property(model, NO_DEADLOCK.name)):
        yield "a run can end in a terminal state, with no step enabled; if that is a bug: --property no_deadlock"


def brief_notes(notes: Sequence[str]) -> list[str]:
    """Return a line for all brief forms, and one for each note that has none."""
    others = (note for note in notes if not isinstance(note, Summarized))
    return [run_together(note for note in notes if isinstance(note, Summarized)), *dict.fromkeys(others)]


def run_together(phrases: Iterable[str]) -> str:
    """Join the brief forms of the phrases, each once."""
    return "; ".join(dict.fromkeys(filter(None, map(brief_of, phrases))))


def assumed_block(briefs: str) -> str:
    """Format brief forms of assumptions. The hint on their explanations never takes a line of its own."""
    with_hint = f"{briefs} (--verbose explains)"
    return labeled("assumed", with_hint if briefs and _height(with_hint) == _height(briefs) else briefs)


def _height(line: str) -> int:
    return len(labeled("", line).splitlines())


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


def _brief_runs(runs: Phrases, limits: Phrases, everyone: Sequence[str]) -> list[str]:
    """Return one line, or none. It begins with what is about all verdicts."""
    common = [phrase for phrase, names in runs.items() if len(names) == len(everyone)]
    methods = [phrase for phrase in common if isinstance(phrase, _MethodPhrase)]
    circumstances = (phrase for phrase in common if phrase not in methods)
    start = summarize_runs(", ".join(methods), circumstances)

    others = {phrase: names for phrase, names in runs.items() if phrase not in common}
    others.pop("", None)
    brief_limits = {brief_of(phrase): names for phrase, names in limits.items()}
    line = run_together([start, *named_lines(joined(others), everyone), *named_lines(brief_limits, everyone)])
    return [line] if line else []


def _runs(verdict: Verdict, result: Run, verbose: bool) -> Iterator[str]:
    """Yield which runs a verdict is about, without the parameters that the title has."""
    extent = verdict.extent
    if verdict.outcome is not Outcome.UNKNOWN or extent.method in (Method.EXHAUSTIVE, Method.RANDOM_RUNS):
        yield _MethodPhrase(describe_runs(extent))
    elif extent.method is Method.PARTIAL:
        yield _MethodPhrase("some orders of events")

    in_title = {f"{name}={value}" for name, value in result.parameters.items()}
    yield from (phrase for phrase in extent.setting.parameters if phrase not in in_title)
    yield from extent.setting.faults

    # Liveness assumes that early timeouts stop, even if the search has allowed any number.
    assumed = (one for one in verdict.assumptions if one.kind is AssumptionKind.EARLY_TIMEOUTS and not one.text)
    if verbose or not any(cutoff.kind is CutoffKind.EARLY_TIMEOUTS for cutoff in verdict.bounded_by):
        yield next((one.condition for one in assumed if one.condition), extent.setting.early_timeouts)
    if verbose or not verdict.is_beside_explorer or not extent.is_confirmed:
        yield from (_MethodPhrase(one) for one in extent.details if verbose or one not in DETAILS_OF_SEARCH)


def _listed_assumptions(proof: Verdict) -> list[Assumption]:
    """How many timeouts expire early is a part of what the proof covers."""
    return [one for one in proof.assumptions if one.text or one.kind is not AssumptionKind.EARLY_TIMEOUTS]


def _environment_phrases(result: Run) -> list[str]:
    """What the environment of a program assumes also bears on its counterexamples, so it needs no proof."""
    own = {one.text for v in result.verdicts for one in v.assumptions if one.kind is not AssumptionKind.ENVIRONMENT}
    return [line for line in result.assumptions if line not in own]


def _explained_assumptions(result: Run, proofs: Sequence[Verdict]) -> str:
    phrases = _phrases(proofs, lambda proof: (one.phrase for one in _listed_assumptions(proof)), set())
    general = [line for line in _environment_phrases(result) if line not in phrases]
    named = named_lines(phrases, [v.property for v in proofs if v.is_proof])
    return labeled("assumed", *general, *named, _fairness_text(result.model, proofs))


def _fairness_text(model: Model, proofs: Sequence[Verdict]) -> str:
    """Return the fairness of all rules, if a proof is about runs."""
    names = [proof.property for proof in proofs]
    if not any(prop.name in names for prop in temporal_properties(model, names)):
        return ""
    rules: dict[str, list[str]] = {}
    for rule, fairness in fairness_by_rule(model).items():
        rules.setdefault(fairness, []).append(rule)
    groups = "; ".join(f"{fairness} for {', '.join(alike)}" for fairness, alike in rules.items())
    return groups and f"fairness: {groups}"


def _brief_assumptions(result: Run, proofs: Sequence[Verdict]) -> str:
    briefs = []
    for proof in proofs:
        has_stall = any(cutoff.kind is CutoffKind.STALL for cutoff in proof.bounded_by)
        for one in _listed_assumptions(proof):
            briefs.append(render(one.brief, Context.STALL_STATED) if has_stall else one.brief)
    # Another proof may add a limit to the same assumption.
    briefs = [one for one in briefs if not any(other.startswith((f"{one}, ", f"{one}; ")) for other in briefs)]
    return run_together([*briefs, *_environment_phrases(result)])


def _effort_text(result: Run, verdicts: Sequence[Verdict], verbose: bool) -> str:
    """Return the size of the largest search behind the verdicts, and the time of the whole check."""
    states, unit = max(((verdict.extent.states or 0, verdict.extent.unit) for verdict in verdicts), default=(0, ""))
    parts = [plural(states, unit)] if states and (verbose or unit == "state") else []
    timed = next((note for note in result.notes if isinstance(note, TimeNote)), None)
    if timed is not None:
        parts += [*timed.work, f"{timed.seconds:.1f} s"]
    elif result.figures is not None:
        parts.append(f"{result.figures.total:.1f} s")
    return ", ".join(parts)
