"""What notebooks show of traces, verdicts and runs: the pictures of the reports, in frames of their own style."""

from __future__ import annotations

import base64
import re
from pathlib import Path
from xml.etree import ElementTree

from conclave.base.errors import ModelMistake, Position
from conclave.command.reports import notebook  # noqa: F401
from conclave.command.reports.sequence.svg import sequence_svg
from conclave.command.reports.text import trace_text
from tests.command.reports.browser import Browser
from tests.command.reports.examples import Hostile, busy_run, made_run, run, two_leaders


def test_a_trace_is_a_picture() -> None:
    trace = two_leaders()
    assert trace._repr_svg_() == sequence_svg(trace, is_light=True)
    assert "prefers-color-scheme" not in trace._repr_svg_(), "a notebook may be light all the same"
    top = ElementTree.fromstring(trace._repr_svg_())
    assert top.tag == "{http://www.w3.org/2000/svg}svg"
    text = "".join(top.itertext())
    assert "node 2" in text
    assert "leads" in text


def test_message_labels_are_drawn_above_all_lines() -> None:
    picture = sequence_svg(two_leaders())
    assert 0 < picture.rindex('class="shaft"') < picture.index('class="message"')


def test_a_hostile_trace_is_shown_as_text_and_adds_no_markup() -> None:
    picture = ElementTree.fromstring(run(Hostile(), "say(i=<script>alert(1)</script>, j=x", "on_word")._repr_svg_())
    tags = {element.tag.partition("}")[2] for element in picture.iter()}
    assert tags <= {"svg", "style", "title", "g", "rect", "line", "path", "text"}
    assert not [name for element in picture.iter() for name in element.attrib if name.startswith("on")]
    assert {"<script>alert(1)</script>", "\"quoted\" & 'so' \\x1b[31m"} <= set(picture.itertext())


def test_printed_trace_lists_its_steps() -> None:
    assert str(two_leaders()) == trace_text(two_leaders())


def test_mistake_is_shown_without_a_traceback() -> None:
    mistake = ModelMistake("a while loop", "loop over a domain", Position("mine.py", 3, 9))
    (shown,) = mistake._render_traceback_()
    assert shown == "ModelMistake: mine.py:3:9: a while loop\n    loop over a domain"


def test_a_verdict_with_its_run() -> None:
    verdict = made_run(two_leaders()).verdicts[1]
    html = verdict._repr_html_()
    assert "✗ violated" in html
    assert "Nodes 0 and 1 both lead" in html
    (picture,) = re.findall(r'src="data:image/svg\+xml;base64,([^"]+)"', html)
    assert "✗ uniqueness violated here" in base64.b64decode(picture).decode()
    assert "<script" not in html
    assert "✓ holds" in made_run(two_leaders()).verdicts[0]._repr_html_()


def test_styles_reach_nothing_else_in_the_notebook() -> None:
    for style in re.findall(r"<style>(.*?)</style>", made_run(two_leaders())._repr_html_(), re.S):
        for selectors in re.findall(r"(?:^|\})\s*([^{}@]+)\{", style):
            for selector in selectors.split(","):
                assert selector.strip().startswith((".conclave", ".sequence", ".state-graph")), selector


def test_a_run_in_a_browser(chromium: Browser, tmp_path: Path) -> None:
    file = tmp_path / "cell.html"
    file.write_text(f"<!DOCTYPE html><html data-ready=yes><body>{made_run(two_leaders())._repr_html_()}</body></html>")
    chromium.open(file.as_uri())
    assert chromium.js("return document.images[0].naturalWidth") > 300
    assert "uniqueness" in chromium.text(".conclave table")


def test_result_fits_one_screen_and_is_left_aligned(chromium: Browser, tmp_path: Path) -> None:
    style = (
        "table { margin: 0 auto; table-layout: fixed } td, th { padding: .5em }"
        "body:not(.markdown) td, body:not(.markdown) th { text-align: right }"  # as notebooks do
    )
    long = made_run(busy_run(5, 7, 100), reason="So it is. " * 20)._repr_html_()
    file = tmp_path / "cell.html"
    file.write_text(f"<!DOCTYPE html><html data-ready=yes><style>{style}</style><body>{long}</body></html>")
    chromium.open(file.as_uri())
    assert chromium.js("return document.querySelector('.conclave').offsetHeight") <= 900
    assert chromium.js("return getComputedStyle(document.querySelector('.conclave td')).textAlign") == "left"
