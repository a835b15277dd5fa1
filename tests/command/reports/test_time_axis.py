"""Every report shows a run with durations in the author's numbers, folds ticks, and hides the clock."""

import json
import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import conclave
from conclave.command.as_json import verdict_as_dict
from conclave.command.reports.evidence import trace_player
from conclave.command.reports.outputs.itf import trace_itf
from conclave.command.reports.sequence.svg import sequence_svg
from conclave.command.reports.sequence.text import diagram_text
from conclave.command.reports.text import trace_text
from conclave.language.timeouts.waits import ticks_of
from tests.command.reports.browser import browser
from tests.language.snippets import load_class
from tests.random_cases import cases
from tests.verdicts.timing.elections import explore, standby

HIDDEN = re.compile(r"\b_(beat|take_over|net|slow_links|real_time|node_clock)_")


def times_in_margin(text):
    heading, *rows = text.splitlines()
    return [int(cell) for row in rows if (cell := row[1 : heading.index("step")].strip()).isdigit()]


def times_in(text):
    return [int(time) for time in re.findall(r"\btime (\d+)", text)]


@settings(max_examples=cases(10), derandomize=True)
@given(st.sampled_from([50, 1, 7]), st.integers(2, 4), st.integers(1, 2))
def test_each_report_has_a_line_for_each_time_at_which_something_happens(unit, ticks, beats):
    period = unit * ticks
    silence = beats * period + unit
    verdict = explore(standby(period, silence, restarts=False), slow_links=0).violated["uniqueness"]
    trace = verdict.trace

    for text in (trace_text(trace), sequence_svg(trace)):
        assert times_in(text) == [*range(period, silence, period), silence]
    assert times_in_margin(diagram_text(trace)) == [*range(period, silence, period), silence]
    assert "time passes" not in diagram_text(trace)
    assert f"waited for take_over[1]: {silence} → 0" in trace_text(trace)
    assert verdict_as_dict(verdict)["times"][-1] == silence
    assert json.loads(trace_itf(trace))["states"][-1]["#meta"]["time"] == silence
    for text in (trace_itf(trace), str(verdict_as_dict(verdict)), str(trace_player(trace, "run", ""))):
        assert not HIDDEN.search(text)


def test_a_fast_clock_lets_no_real_time_pass():
    trace = explore(standby(30, 40), slow_links=0, drift=10).violated["uniqueness"].trace
    real_ticks = [ticks_of(step.step) for step in trace if step.rule.name in ("tick", "miss_tick")]
    assert times_in_margin(diagram_text(trace))[-1] == 10 * sum(real_ticks)


@pytest.mark.middle
def test_the_explorer_in_the_browser_draws_the_same_times(tmp_path):
    source = standby(150, 350, restarts=False)
    trace = explore(source, slow_links=0).violated["uniqueness"].trace
    page = tmp_path / "page.html"
    page.write_text(conclave.explore(load_class(f"from conclave import *\n{source}"), slow_links=0).html)
    with browser(tmp_path / "profile") as view:
        view.open(page.as_uri())
        answer = view.js("return askModel('run', {initial: 0, steps: arguments[0]})", trace.names)
    assert times_in(answer["picture"]) == [150, 300, 350]
    assert not HIDDEN.search(str(answer))
