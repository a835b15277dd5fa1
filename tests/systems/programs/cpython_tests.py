"""Runs CPython's own tests, from the installed Python, in one process of the virtual machine.

    python -m tests.systems.programs.cpython_tests test.test_select [PATTERN]

Each choice takes its first option. A refusal ends the process, and a new one goes on with the next test.
"""

import re
import sys
import tempfile
import textwrap
from collections import Counter
from importlib.util import find_spec
from pathlib import Path

import pytest

from conclave.base.errors import ModelMistake
from conclave.loading.find_model import find_model
from conclave.systems.actors.process import ActorEvent, ActorMove, EventKind, InternedMessage
from conclave.systems.actors.sandbox import Retuned, call_sandboxed, capture_output, without_collector
from conclave.systems.programs.machine.packets import Alarm

PASSED, SKIPPED, REFUSED, FAILED = "passed", "skipped", "refused", "failed"
_MAX_STEPS = 3000
"""A test that takes more steps counts as one that hangs."""

_PROGRAM = """
import time
from conclave import Program


class Node(Program):
    claims = ()
    running = None
    is_done = False

    def main(self):
        time.sleep(1)  # meanwhile, it is told what to run
        import importlib, re, unittest

        def flatten(suite):
            for test in suite:
                yield from flatten(test) if isinstance(test, unittest.TestSuite) else [test]

        importlib.import_module("test.support").reap_children = lambda: None  # no test can start a child
        importlib.import_module("_thread")._count = lambda: 0  # the tests look for threads that are left
{setup}
        module = importlib.import_module({module!r})
        for test in flatten(unittest.defaultTestLoader.loadTestsFromModule(module)):
            name = test.id().removeprefix({module!r} + ".")
            if name not in self.results and re.search({pattern!r}, name):
                self.running = name
                result = unittest.TestResult()
                result._exc_info_to_string = lambda details, test: repr(details[1])
                unittest.TestSuite([test]).run(result)
                problems = [text for _, text in result.errors + result.failures]
                if problems:
                    self.results[name] = "failed", problems[0]
                else:
                    self.results[name] = ("skipped", result.skipped[0][1]) if result.skipped else ("passed", "")
        self.is_done = True
"""


def require(module):
    """Skip the calling test if this Python comes without its tests."""
    try:
        is_installed = find_spec(module) is not None
    except ImportError:
        is_installed = False
    if not is_installed:
        pytest.skip(f"this Python has no {module}")


def run_module(module, pattern="", setup=""):
    """Return the outcome of each test whose name matches, with a reason. ``setup`` is code that runs first."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "run_tests.py"
        path.write_text(_PROGRAM.format(module=module, pattern=pattern, setup=textwrap.indent(setup, " " * 8)))
        behavior = find_model(str(path))(n=1, tick_ms=1)._tables.behavior

        results = {}
        is_done = False
        while not is_done:
            with without_collector(), capture_output():
                is_done = _run_process(behavior, results)
    return results


def _run_process(behavior, results):
    """Run tests until one ends the process. Return whether none is left."""
    process = behavior.new_process(0)
    state = {}
    try:
        for _ in _steps(behavior, process):
            state = vars(process.actor)
            state["results"] = results
        if state.get("is_done"):
            return True
        outcome = FAILED, "it hangs"
    except Retuned:
        return False
    except ModelMistake as refusal:
        outcome = REFUSED, refusal.problem
    except Exception as error:
        outcome = FAILED, f"a thread ends with {error!r}"
    finally:
        process.close()

    assert state.get("running"), f"the module cannot be imported: {outcome[1]}"
    results[state["running"]] = outcome
    return False


def _steps(behavior, process):
    """Deliver what the process sends itself, and let time pass if there is nothing."""
    event = ActorEvent(EventKind.START)
    packets = []
    steps = Counter()
    while True:
        call_sandboxed(behavior.monitor, process.take, ActorMove(event))
        yield
        state = vars(process.actor)
        steps[state.get("running")] += 1
        packets += [packet for _, packet in process.sent]

        if state.get("is_done") or steps[state.get("running")] > _MAX_STEPS:
            return
        if packets:
            event = ActorEvent(EventKind.MESSAGE, InternedMessage(packets.pop(0)), now=event.now)
        elif Alarm.wait in process.timers:
            event = ActorEvent(EventKind.TIMEOUT, Alarm.wait, now=event.now + process.ticks[Alarm.wait])
        else:
            return


def assert_only_known_failures(results, known):
    """``known`` has a reason for each pattern of names of tests that fail."""
    failures = {name: reason for name, (outcome, reason) in results.items() if outcome == FAILED}
    unknown = {name: reason for name, reason in failures.items() if not any(re.search(one, name) for one in known)}
    assert not unknown
    assert any(outcome == PASSED for outcome, _ in results.values())


if __name__ == "__main__":
    found = run_module(*sys.argv[1:])
    for test, (end, why) in found.items():
        if end in (FAILED, REFUSED):
            print(f"{end} {test}: {why[:200]}")
    print(dict(Counter(end for end, _ in found.values())))
