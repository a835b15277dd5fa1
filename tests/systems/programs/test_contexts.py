"""Context variables are part of a process's state, with their tokens, their defaults and the contexts around them."""

import pytest

from tests.systems.programs.one_process import Cases, functions

TOP = """
import threading, time, zlib
from concurrent.futures import ThreadPoolExecutor
from contextvars import ContextVar, copy_context
from random import choice
role = ContextVar("role", default=0)
def threads_and_pool():
    seen = []
    for context in (None, copy_context()):
        thread = threading.Thread(target=lambda: seen.append(role.get()), context=context)
        thread.start()
        thread.join()
    with ThreadPoolExecutor(1) as pool:
        return [*seen, pool.submit(role.get).result()]
"""
OUTCOMES = {
    "token": ("with role.set(1): return threads_and_pool()", {"[0, 1, 0]"}),
    "unreadable within a step": ("packer = zlib.compressobj(); return threads_and_pool()", {"[0, 0, 0]"}),
    "old value": ("role.set(choice([1, 2]))\nwith role.set(3): time.sleep(1)\nreturn role.get()", {"1", "2"}),
    "used token": (
        """
        token = role.set(1)
        if choice([False, True]): role.reset(token)
        role.set(2)
        time.sleep(1)
        try: role.reset(token)
        except RuntimeError: return "used"
        """,
        {"None", "'used'"},
    ),
    "default": ("own = ContextVar('own', default=choice([1, 2])); time.sleep(1); return own.get()", {"1", "2"}),
    "outer context": (
        "inner = copy_context(); role.set(choice([1, 2])); inner.run(time.sleep, 1); return role.get()",
        {"1", "2"},
    ),
}


@pytest.fixture(scope="module")
def cases(tmp_path_factory):
    return Cases(tmp_path_factory.mktemp("contexts"), TOP + functions(body for body, _ in OUTCOMES.values()))


@pytest.mark.soundness
@pytest.mark.parametrize("kind", OUTCOMES)
def test_a_program_has_all_its_outcomes(cases, kind):
    assert cases.outcomes([*OUTCOMES].index(kind) + 1) == OUTCOMES[kind][1]
