"""The verdicts that a model's suites record, as Markdown.

A suite records that a property holds and what its proof assumes, but not every limit of the search. So nothing here
can tell a ✓ from a ◐, and a property that holds gets no mark.
"""

import shlex
from collections.abc import Iterator, Sequence

from conclave.base.numerals import plural
from conclave.command.manual.gallery_suites import parameters_of
from conclave.regression.suites.suite import NO_VIOLATION_FOUND, Configuration
from conclave.semantics.results.assumptions import ON_TIME, AssumptionKind
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.outage import AFTER_LAST_FAULT
from conclave.semantics.results.verdict import VACUOUS_SIGN, Outcome

_ALL_PROOFS = "*"

_ABOUT_STEPS = {
    AssumptionKind.DETECTOR: "a failure detector",
    AssumptionKind.READS: "steps that read what no real node can know",
    AssumptionKind.OBSERVES: "a definition of the leader that reads other nodes",
    AssumptionKind.WRITES: "steps that write the variables of other nodes",
    AssumptionKind.SENDS_FOR_OTHERS: "steps that send for other nodes",
    AssumptionKind.PROMPT: "urgent steps",
    AssumptionKind.EXPIRES: "timeouts that expire eventually",
    AssumptionKind.WAITS: "timeouts that wait for the messages in transit",
}
"""The assumptions that most configurations of a model share. They are named once, below the table."""

_PHRASES: dict[AssumptionKind | LimitKind, str] = {
    AssumptionKind.ALMOST_SURE: "with probability 1",
    AssumptionKind.TIES_STOP: "nodes do not time out together forever",
    AssumptionKind.LATENCY: "latency up to {}",
    AssumptionKind.SLOW_LINKS: "slow links up to {}",
    AssumptionKind.LONGEST_STALL: "stalls up to {}",
    AssumptionKind.NO_DRIFT: "no drift of {}",
    AssumptionKind.OFFSETS: "only some clock offsets within the skew",
    AssumptionKind.SUSPENDS: "only some lengths of suspends",
    AssumptionKind.WHOLE_UNITS: "clocks show whole units",
    AssumptionKind.REACHABLE: "{} is reachable unless a step finds it cut off",
    LimitKind.MODEL_ERRORS: "in runs without a model error",
    LimitKind.CAPACITY: "while each link has room",
    LimitKind.DUPLICATES: "duplicates only while a link has room",
}
"""Words for the stored form of an assumption or a limit. Any other form is shown as it is stored."""


def recorded_verdicts(configurations: Sequence[Configuration]) -> str:
    """Return a table with a row for each configuration, and what their proofs assume of the model's steps."""
    rows = [
        f"| {cell(one.name)}: `{_arguments_of(one)}` | {cell(' '.join(_sentences(one)))} |" for one in configurations
    ]
    table = "\n".join(["| configuration | verdicts |", "| --- | --- |", *rows])

    stored = {form for one in configurations for forms in (one.limits or {}).values() for form in forms}
    assumed = [text for kind, text in _ABOUT_STEPS.items() if any(_is_of(kind, form) for form in stored)]
    return f"{table}\n\nProofs in this table may also assume: {'; '.join(assumed)}." if assumed else table


def cell(text: str) -> str:
    """Return plain text as one line of Markdown, which may stand in a table."""
    return "".join(f"\\{char}" if char in "\\|*<[" else char for char in " ".join(text.split()))


def _arguments_of(configuration: Configuration) -> str:
    words = [*parameters_of(configuration)]
    if configuration.engine not in (EXPLORER, AUTO):
        words += ["--engine", configuration.engine]
    if configuration.bounded:
        words.append("--bounded")
    if configuration.settled:
        words.append("--settled")
    if configuration.wider > 1:
        words += ["--wider", str(configuration.wider)]
    if configuration.races is not None:
        words += ["--races", str(configuration.races)]
    return shlex.join(words) or "defaults"


def _sentences(configuration: Configuration) -> Iterator[str]:
    failed = [name for name in configuration.expect if configuration.expected(name) is not Outcome.HOLDS]
    by_reason: dict[tuple[str, str], list[str]] = {}
    for name in failed:
        reason = NO_VIOLATION_FOUND if name in configuration.unrefuted else configuration.because.get(name, "")
        by_reason.setdefault((configuration.expected(name).sign, reason.rstrip(".")), []).append(name)
    for (sign, reason), names in by_reason.items():
        yield f"{sign} {', '.join(names)}: {reason}." if reason else f"{sign} {', '.join(names)}."

    holding = [name for name in configuration.properties if name not in (*failed, *configuration.skipped)]
    if vacuous := [name for name in holding if name in configuration.vacuous]:
        yield f"{VACUOUS_SIGN} {', '.join(vacuous)}."
    yield from _proofs(configuration, [name for name in holding if name not in vacuous])

    if configuration.without_leader:
        yield f"Longest time without a leader {AFTER_LAST_FAULT}: {configuration.without_leader}."
    if messages := (configuration.bounds or {}).get("messages"):
        yield f"Messages until agreement: {' to '.join(map(str, dict.fromkeys(messages)))}."


def _proofs(configuration: Configuration, names: Sequence[str]) -> Iterator[str]:
    """Yield a sentence for each set of properties whose proofs assume the same, and one for what all of them assume."""
    table = configuration.limits or {}
    assumed = {name: [*map(_phrase, [*table.get(_ALL_PROOFS, ()), *table.get(name, ())])] for name in names}
    phrases = [*dict.fromkeys(phrase for own in assumed.values() for phrase in own if phrase)]
    shared = [phrase for phrase in phrases if all(phrase in own for own in assumed.values())]
    groups: dict[str, list[str]] = {}
    for name, own in assumed.items():
        groups.setdefault("; ".join(one for one in phrases if one in own and one not in shared), []).append(name)

    for limits, group in groups.items():
        is_all = len(group) == len(configuration.properties) > 1 and not configuration.only
        scope = f" ({limits})" if limits else ""  # after a list, it would seem to be about the last name alone
        yield f"All {len(group)} properties hold{scope}." if is_all else f"Holds{scope}: {', '.join(group)}."
    if shared:
        yield f"Scope: {'; '.join(shared)}."


def _is_of(kind: AssumptionKind | LimitKind, form: str) -> bool:
    return f"{form} ".startswith(f"{kind.value} ")


def _phrase(form: str) -> str:
    """Return the words for a stored form such as "timing 2", or "" for one that is named below the table."""
    if any(_is_of(kind, form) for kind in _ABOUT_STEPS):
        return ""
    if _is_of(AssumptionKind.EARLY_TIMEOUTS, form):
        return _early_timeouts(form.partition(" ")[2])
    if _is_of(LimitKind.WITHIN, form):
        return f"while {form.partition(': ')[2]}"
    if _is_of(LimitKind.SPREAD, form):
        counter, _, spread = form.partition(" ")[2].rpartition(" ")
        return f"while {counter} is at most {spread} ahead of the lowest"
    known = (
        text.format(form.removeprefix(kind.value).strip()) for kind, text in _PHRASES.items() if _is_of(kind, form)
    )
    return next(known, form)


def _early_timeouts(count: str) -> str:
    if not count:
        return "finitely many early timeouts"
    return f"at most {plural(int(count), 'early timeout')}" if int(count) else ON_TIME
