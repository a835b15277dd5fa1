"""What happens in the loop of a lasso: the timeouts that drive it, and the setbacks that repeat in it."""

from collections.abc import Iterator
from dataclasses import replace

from conclave.engines.counterexamples.slicing.entries import Entry, Kind, Role, depth_first
from conclave.engines.counterexamples.slicing.events import Effect, Send, Site, Write
from conclave.engines.counterexamples.slicing.wording import Wording, reads_state
from conclave.semantics.results.deciding_lines import DecidingLine
from conclave.semantics.traces.trace import TraceStep


def with_loop_first(entries: list[Entry], wording: Wording) -> list[Entry]:
    """Put the setbacks and the timeouts of the loop in front, each with the entries that explain it."""
    start = wording.trace.loop_start
    if start is None or not entries:
        return entries
    setbacks = [entry for entry in entries if entry.kind is Kind.SETBACK and entry.step > start]
    for entry in setbacks:
        entry.kind = Kind.LOOP
        entry.parent = None

    # A timeout that a setback shows needs no entry of its own.
    told = {wording.trace[line.step - 1].rule.method for entry in setbacks for line in entry.roles if line.step}
    expiries = {step.rule.method: step for step in wording.trace[start:][::-1] if step.rule.expiry is not None}
    steps = sorted((step for name, step in expiries.items() if name not in told), key=lambda step: step.number)
    timeouts = [entry for step in steps for entry in _expiry(step, _distance(step, setbacks, wording), wording)]
    setbacks.sort(key=lambda entry: _is_restart(entry, wording))
    loop = sorted([*setbacks, *timeouts], key=lambda entry: entry.distance)
    return list(depth_first(list(dict.fromkeys([*loop, *entries]))))


def _is_restart(setback: Entry, wording: Wording) -> bool:
    """Return whether a setback only postpones a timeout. That says less than a refusal, since the step is untried."""
    restarts = {restart.site.position for restart in wording.history.recording(setback.step).restarts}
    return any(line.position in restarts for line in setback.roles)


def _distance(expiry: TraceStep, setbacks: list[Entry], wording: Wording) -> int:
    """A timeout is as near as the nearest setback that one of its messages meets, and otherwise beyond them all."""
    met = []
    for entry in setbacks:
        sender = wording.history.sender(entry.step)
        if sender and sender.number and wording.trace[sender.number - 1].rule.method == expiry.rule.method:
            met.append(entry.distance)
    return min(met, default=1 + max((entry.distance for entry in setbacks), default=1))


def _expiry(step: TraceStep, distance: int, wording: Wording) -> Iterator[Entry]:
    """Yield a timeout with the statements of its own method, unless it neither sends nor changes a value."""
    recording = wording.history.recording(step.number)
    changes = [write for write in recording.writes if write.before != write.after]
    main = next(iter([*recording.sends, *changes]), None)
    if main is None:
        return
    text = f"{step.step} repeats in the loop, as in step {step.number}"
    if isinstance(main, Send):
        text += f", and sends {wording.events.describe_content(main.message)}"

    entry = Entry(text, Kind.LOOP, distance, step.number)
    for branch in filter(reads_state, main.controls):
        entry.add_line(wording.condition(branch, step.number - 1, step.number), Role.SUPPORT)
    statements = {_statement(effect): effect for effect in [*recording.effects[::-1], main]}
    for site, effect in sorted(statements.items(), key=lambda statement: statement[0].line):
        line = wording.effect(effect, step.number)
        if effect.callers:
            line = DecidingLine(site.position, site.text, step=step.number)
        is_idle = isinstance(effect, Write) and effect not in changes
        entry.add_line(replace(line, is_detail=is_idle), Role.MAIN if effect is main else Role.SUPPORT)
    yield entry


def _statement(effect: Effect) -> Site:
    """Return the line of the rule's own method that has an effect, or calls the helper that has it."""
    return (*effect.callers, effect.site)[0]
