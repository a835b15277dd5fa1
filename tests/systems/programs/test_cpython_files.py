"""CPython's own tests of ``os`` and ``shutil`` pass on the virtual machine, or are refused."""

import pytest

from tests.systems.programs.cpython_tests import assert_only_known_failures, require, run_module

SETUP = "import os, shutil; del os.setxattr, os.sendfile; shutil._USE_CP_SENDFILE = False"
"""The tests would try these calls at import, and the refusal would end them all."""

KNOWN_FAILURES = {
    "test.test_os": {
        "test_putenv_unsetenv_error": "putenv has no effect, and does not check its arguments",
        "test_stat_attributes": "the attributes of a result of stat can be assigned",
        "test_stat_result_pickle": "the class of a result of stat has another name",
        "test_unpickable|test_uninstantiable": "DirEntry and the iterator of scandir are ordinary classes",
        "TestScandir.test_bytes_like": "a bytearray is no path, as from Python 3.12 on",
        "test_resource_warning": "programs issue no warnings",
        "test_issue31577": "times are converted only once a program reads one",
    },
    "test.test_shutil": {},
}


@pytest.mark.full
@pytest.mark.parametrize("module", KNOWN_FAILURES)
def test_cpythons_tests(module):
    require(module)
    assert_only_known_failures(run_module(module, "^(?!.*[sS]endfile)", SETUP), KNOWN_FAILURES[module])
