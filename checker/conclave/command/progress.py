"""Progress output during long searches, including counterexamples as soon as they are found.

Engines report through two callbacks of a ``Request``, one for progress and one for verdicts. ``progress_display``
chooses what receives them: on a terminal, a status line that is overwritten, with counterexamples above it; otherwise a
line every ten seconds; with ``--json``, nothing. Progress goes to standard error. The display remembers which
counterexamples it has printed, so that the final report does not repeat them. It prints none before the compiler has
accepted the model (``refuting/first_runs/acceptance.py``).
"""

import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from types import TracebackType

from conclave.base.deadline import REPORT_SECONDS, check_deadlines, deferring_first_ctrl_c
from conclave.base.numerals import format_count, plural
from conclave.base.work import unmetered
from conclave.command.choose_variables import with_choice
from conclave.questions.simplest import is_timed_run, keeps_its_length, supersedes
from conclave.semantics.requests.progress import Progress, ProgressCallback
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.variable_choice import ALL_VARIABLES, VariableChoice

_QUIET_SECONDS = 1.0
"""Searches that end sooner show no progress."""
_QUIET_CHECK_SECONDS = 3.0
"""After this time they do, since a check may consist of many short searches."""

_QUIET_EXTRA_SECONDS = 2.0
"""The longest time for which shrinking, *Why* and hints hold back the marks."""

_PLAIN_SECONDS = 10.0
"""Interval between two lines of progress if the output is not a terminal."""
_PROMPT_SECONDS = 2.0
"""The time until the first such line, for a command from which users expect an answer at once."""

_GOES_ON = "The search goes on. Ctrl-C ends it, and loses nothing that it has found."

_CLEAR_LINE = "\r\x1b[2K"
"""Moves the cursor to the start of the line, and erases the line."""


def progress_line(progress: Progress) -> str:
    if progress.question:
        violated = f", violated so far: {' + '.join(progress.violated)}" if progress.violated else ""
        return f"{progress.title}: searching {progress.question}, {progress.seconds:.0f} s{violated}"
    if progress.activity:
        memory = f", {progress.memory >> 20} of {progress.limit >> 20} MB" if progress.memory else ""
        return f"{progress.title}: {progress.activity}, {progress.seconds:.0f} s{memory}"

    # The most important parts come first, since a narrow terminal loses the last ones.
    parts = [
        f"{progress.title}: {plural(progress.states, progress.unit)}",
        f"depth {progress.depth}",
        f"{progress.seconds:.0f} s",
    ]
    if progress.violated:
        parts.append(f"violated so far: {' + '.join(progress.violated)}")

    pace = "freeing memory" if progress.is_reclaiming else _describe_rate(progress.rate)
    parts += [
        f"{plural(progress.transitions, 'transition')} ({pace})",
        *([f"frontier {format_count(progress.frontier)}"] if progress.unit == "state" else []),
        f"{progress.memory >> 20} of {progress.limit >> 20} MB",
    ]
    return ", ".join(parts)


def _describe_rate(rate: float) -> str:
    """Keep two digits, however slow the search is."""
    if rate >= 1e6:
        return f"{rate / 1e6:.1f} million/s"
    rounded = float(f"{rate:.2g}")
    return f"{format_count(int(rounded)) if rounded >= 1 else rounded}/s"


class ProgressDisplay:
    """The base class of progress displays. It prints nothing, as is needed for ``--json``."""

    watch: ProgressCallback | None = None

    def __init__(self) -> None:
        self.printed: dict[str, Verdict] = {}
        """The counterexamples that were printed during the search, by property."""

    def standing(self, result: Run) -> dict[str, Verdict]:
        """Return the printed counterexamples for which ``result`` has no simpler one."""
        pairs = ((one, self.printed[one.property]) for one in result.verdicts if one.property in self.printed)
        return {shown.property: shown for final, shown in pairs if not supersedes(final, shown)}

    def finished(self, result: Run) -> set[str]:
        """Return the properties whose printed counterexamples need no further work."""
        return {name for name, shown in self._reusable(result).items() if not is_timed_run(shown)}

    def with_printed(self, result: Run) -> Run:
        """Let the final report and the files refer to the runs that the user has seen."""
        shown = self._reusable(result)
        return replace(result, verdicts=tuple(shown.get(one.property, one) for one in result.verdicts))

    def _reusable(self, result: Run) -> dict[str, Verdict]:
        """A shortest run stays in the result, and so does a verdict that the check has revised."""
        violated = {name for name, final in result.refuted.items() if not keeps_its_length(final)}
        standing = self.standing(result).items()
        return {name: shown for name, shown in standing if name in violated and shown.outcome is Outcome.VIOLATED}

    def on_verdict(self, verdict: Verdict) -> None:
        """Receive a verdict as soon as it is known."""

    def on_easier_answer(self, line: str) -> None:
        """Receive a line on what is known while the search goes on."""
        self.show_so_far(line)

    def show_so_far(self, line: str) -> None:
        from conclave.command.terminal import wrap_text

        if self.watch is not None:
            self.end()
            print(wrap_text(line, "so far, ", 8), file=sys.stderr, flush=True)

    @contextmanager
    def showing_marks(self, result: Run) -> Iterator[None]:
        """Show the marks of a result first, if the block that prepares its lines and its run is slow."""

        def show() -> None:
            self.show_so_far(", ".join(f"{verdict.sign} {verdict.property}" for verdict in result.verdicts))

        timer = threading.Timer(_QUIET_EXTRA_SECONDS, show)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()

    def end(self) -> None:
        """Clear the display."""


class _LogDisplay(ProgressDisplay):
    """Prints a line every ``_PLAIN_SECONDS``, for output that is not a terminal."""

    def __init__(self, is_prompt: bool = False) -> None:
        super().__init__()
        self._last = time.perf_counter() - (_PLAIN_SECONDS - _PROMPT_SECONDS if is_prompt else 0)
        self.watch = self._show

    def _show(self, progress: Progress) -> None:
        if time.perf_counter() - self._last >= _PLAIN_SECONDS:
            self._last = time.perf_counter()
            print(progress_line(progress), file=sys.stderr, flush=True)


class _TerminalDisplay(ProgressDisplay):
    """Keeps one status line up to date, and prints counterexamples above it."""

    def __init__(
        self, everything: bool, diagram: bool, choice: VariableChoice, verbose: bool, is_accepted: Callable[[], bool]
    ) -> None:
        super().__init__()
        self._is_accepted = is_accepted
        self._started = time.perf_counter()
        self._verbose = verbose
        self._everything = everything
        self._diagram = diagram
        self._choice = choice
        self._line = StatusLine()
        self._pending: dict[str, Verdict] = {}
        self._pending_lines: list[str] = []
        self._has_slow_values = False
        self.watch = self._show

    def on_verdict(self, verdict: Verdict) -> None:
        # Printing waits for the next report of progress, so that a short search prints only its final report.
        if verdict.trace is not None and not verdict.has_witness:
            self._pending[verdict.property] = verdict

    def on_easier_answer(self, line: str) -> None:
        self._pending_lines.append(line)
        self._print_lines()

    def _print_lines(self) -> None:
        while self._pending_lines and self._is_accepted():
            self.show_so_far(self._pending_lines.pop(0))

    def _show(self, progress: Progress) -> None:
        self._print_lines()
        is_long_check = time.perf_counter() - self._started >= _QUIET_CHECK_SECONDS
        if progress.seconds < _QUIET_SECONDS and not is_long_check:
            return
        if self._pending and sys.stdout.isatty() and not self._has_slow_values and self._is_accepted():
            self._print_violations()
        self._line.show(progress_line(progress))

    def _print_violations(self) -> None:
        for verdict in filter(self._is_news, self._pending.values()):
            self._print_violation(verdict)
        self._pending = {}

    def _is_news(self, verdict: Verdict) -> bool:
        """The first counterexample is, and a simpler one to its property. The rest appear in the final report."""
        if verdict.property in self.printed:
            return supersedes(verdict, self.printed[verdict.property])
        return self._everything or not self.printed

    @unmetered()  # the budget of the search that reports its progress must not depend on the terminal
    def _print_violation(self, verdict: Verdict) -> None:
        from conclave.explaining.shrinking.simplification import simplify_traces

        assert verdict.trace is not None
        self._line.show(f"{verdict.sign} {verdict.property}: preparing the counterexample")
        result = simplify_traces(Run(verdict.trace.model, "", {}, (verdict,)), may_search=not is_timed_run(verdict))
        shown = with_choice(result, self._choice).verdicts
        if self._choice.expressions and not self._has_quick_values(shown[0]):
            self._has_slow_values = True  # the final report shows the run, so that the search keeps its time
        else:
            self._print_run(shown[0], result.verdicts[0])
        if result.interrupted:  # a search with fewer faults has caught what is meant for this one
            check_deadlines()
            raise KeyboardInterrupt

    def _has_quick_values(self, shown: Verdict) -> bool:
        from conclave.explaining.expressions.shown_values import has_quick_values

        return not self._has_slow_values and shown.trace is not None and has_quick_values(shown.trace)

    def _print_run(self, shown: Verdict, simplified: Verdict) -> None:
        from conclave.command.show import violation_text

        text = violation_text(shown, self._everything, self._diagram, self._verbose)
        if shown.property in self.printed:
            text = f"A simpler run violates {shown.property}, too.\n\n{text}"

        with deferring_first_ctrl_c():
            self.end()
            print(f"{text}\n\n{_GOES_ON}\n", flush=True)
            self.printed[shown.property] = simplified

    def end(self) -> None:
        self._line.clear()


@contextmanager
def progress_display(
    quiet: bool = False,
    everything: bool = False,
    diagram: bool = False,
    choice: VariableChoice = ALL_VARIABLES,
    verbose: bool = False,
    is_prompt: bool = False,
    is_accepted: Callable[[], bool] = lambda: True,
) -> Iterator[ProgressDisplay]:
    """Provide the display that suits the output. For ``everything``, ``diagram`` and ``verbose``, see ``show_run``.

    On a terminal, counterexamples and early answers wait until ``is_accepted`` returns True.
    """
    if quiet:
        display = ProgressDisplay()
    elif _can_overwrite():
        display = _TerminalDisplay(everything, diagram, choice, verbose, is_accepted)
    else:
        display = _LogDisplay(is_prompt)

    try:
        yield display
    finally:
        display.end()


@contextmanager
def showing_activity(
    title: str, activity: Callable[[], str], quiet: bool = False, is_prompt: bool = False
) -> Iterator[None]:
    """Show ``activity()`` as the progress of a block that reports none itself."""
    is_done = threading.Event()
    started = time.perf_counter()

    def report(watch: ProgressCallback | None) -> None:
        while watch is not None and not is_done.wait(REPORT_SECONDS):
            watch(Progress(title, seconds=time.perf_counter() - started, activity=activity()))

    with progress_display(quiet, is_prompt=is_prompt) as display:
        reporter = threading.Thread(target=report, args=(display.watch,), daemon=True)
        reporter.start()
        try:
            yield
        finally:
            is_done.set()
            reporter.join()


def load_kernels(quiet: bool) -> None:
    """Load the compiled search kernels, and warn if they cannot be cached."""
    from conclave.semantics.native.kernels.load_kernels import load_kernels

    def warn(text: str) -> None:
        print(f"conclave: {text}", file=sys.stderr, flush=True)

    load_kernels(None if quiet else warn)


def _can_overwrite() -> bool:
    return sys.stderr.isatty() and os.environ.get("TERM") != "dumb"


def _truncate(line: str) -> str:
    """Fit a status line to the terminal by dropping trailing parts, and the title if it is too long."""
    import shutil

    width = shutil.get_terminal_size().columns - 1  # a line that wraps could not be erased
    if ": " in line and len(line.partition(", ")[0]) > width // 2:
        line = line.partition(": ")[2]
    while len(line) > width and ", " in line:
        line = line.rpartition(", ")[0]
    return line[:width]


class StatusLine:
    """One line on a terminal that is overwritten. Without a terminal, nothing is printed."""

    def __init__(self) -> None:
        self._is_terminal = _can_overwrite()
        self._text = ""

    def show(self, text: str) -> None:
        if self._is_terminal and text != self._text:
            self._text = text
            sys.stderr.write(_CLEAR_LINE + _truncate(text))
            sys.stderr.flush()

    def clear(self) -> None:
        if self._text:
            self._text = ""
            sys.stderr.write(_CLEAR_LINE)
            sys.stderr.flush()


class ProgressCounter:
    """A context manager that shows "k of ``total``" on a terminal."""

    def __init__(self, total: int) -> None:
        self._total = total
        self._done = 0
        self._line = StatusLine()

    def __enter__(self) -> ProgressCounter:
        self.show(0)
        return self

    def __exit__(self, kind: type[BaseException] | None, problem: object, traceback: TracebackType | None) -> None:
        self.clear()
        if kind is KeyboardInterrupt and 0 < self._done < self._total:
            print(f"{self._done} of {self._total} are done; the same command continues there", file=sys.stderr)

    def show(self, done: int) -> None:
        self._done = done
        sys.stdout.flush()
        self._line.show(f"{done} of {self._total}")

    def clear(self) -> None:
        self._line.clear()
