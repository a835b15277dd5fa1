"""A run as one image, whose title names the model, its configuration, and what the run shows."""

from conclave.command.reports.evidence import trace_caption
from conclave.command.reports.sequence.layout import DESKTOP_WIDTH
from conclave.command.reports.sequence.svg import sequence_svg
from conclave.explaining.run_ending import describe_loop
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters, title_of
from conclave.semantics.results.example import Example
from conclave.semantics.results.verdict import Outcome, Run, Verdict


def result_picture(result: Run, max_width: float = DESKTOP_WIDTH) -> str | None:
    """Return the SVG of the result's example or first counterexample, if it has one."""
    if result.example is not None:
        return _example_picture(_configuration(result, result.example.trace.model), result.example, max_width)
    verdict = next(iter(result.with_traces), None)
    if verdict is None or verdict.trace is None:
        return None
    title = (_configuration(result, verdict.trace.model), _subject(verdict))
    return f"{sequence_svg(verdict.trace, trace_caption(verdict), title=title, max_width=max_width)}\n"


def example_caption(example: Example) -> str:
    return "" if example.trace.loop_start is None else describe_loop(example.trace)


def _configuration(result: Run, drawn: Model) -> str:
    """Return the title of the check, unless that lacks the run's number of nodes, as a proof for every n does."""
    has_same_size = result.parameters.get("n") == shown_parameters(drawn).get("n")
    return result.title if has_same_size else title_of(result.name, drawn)


def _example_picture(title: str, example: Example, max_width: float) -> str:
    lines = (title, example.heading)
    return f"{sequence_svg(example.trace, example_caption(example), title=lines, max_width=max_width)}\n"


def _subject(verdict: Verdict) -> str:
    if verdict.engine == "logs":
        return "The run that explains the logs" if verdict.has_witness else "A run that explains the logs only in part"
    match verdict.outcome:
        case Outcome.VIOLATED:
            return f"A counterexample to {verdict.property}"
        case Outcome.HOLDS:
            return f"A witness of {verdict.property}"
        case Outcome.MODEL_ERROR:
            return "A run that ends in a model error"
        case Outcome.UNKNOWN:
            return f"A run that leaves {verdict.property} unknown"
