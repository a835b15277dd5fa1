"""Finds sample programs, writes new ones to files, and reads what their steps have computed."""

import textwrap
from pathlib import Path

from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder

EXAMPLES = Path(__file__).parents[3] / "examples"


def write_program(directory, main, top="", members=""):
    body = textwrap.indent(textwrap.dedent(main), " " * 8)
    text = f"import time\nfrom conclave import *\n{textwrap.dedent(top)}\nclass Node(Program):\n    claims = ()\n"
    path = directory / "node.py"
    path.write_text(f"{text}    def main(self):\n{body}\n{textwrap.indent(textwrap.dedent(members), ' ' * 4)}")
    return path


def behavior_of(path, **parameters):
    return Rebinder.of(find_model(str(path))(**parameters)).for_search()._tables.behavior


def results_of(behavior):
    """Return the attribute ``result`` of each state that the warm-up has met. No step may have failed."""
    steps = [step for local in behavior.states.values() for step in local.steps.values()]
    assert not [outcome.output for step in steps for outcome in step.outcomes if outcome.failure]
    actors = [behavior.live(local).actor for local in list(behavior.states.values()) if local.is_running]
    return [actor.result for actor in actors if hasattr(actor, "result")]


TIMELINES = Path(__file__).parent / "samples" / "timelines.py"
