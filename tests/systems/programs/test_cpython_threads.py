"""CPython's own tests of ``queue`` and ``threading`` pass on the virtual machine, or are refused."""

import pytest

from tests.systems.programs.cpython_tests import assert_only_known_failures, require, run_module

KNOWN = {
    "test.test_queue": {
        r"SimpleQueueTest\.test_many_threads": "50 threads sleep more often than the harness takes steps",
    },
    "test.test_threading": {
        r"test__all__|test_disallow_instantiation": "they ask which module a class is from, and whether it is in C",
        r"test_old_threading_api": "warnings are not shown",
        r"test_various_ops": "the native id of a thread that has ended is used again at once",
        r"test_no_refcycle_through_target": "the traceback of a caught exception lives until the step ends",
    },
}


@pytest.mark.full
@pytest.mark.parametrize("module", KNOWN)
def test_cpythons_tests(module):
    require(module)
    assert_only_known_failures(run_module(module), KNOWN[module])
