"""CPython's own tests of sockets, selectors and streams pass on the virtual machine, or are refused."""

import pytest

from tests.programs.cpython_tests import assert_only_known_failures, require, run_module

pytestmark = pytest.mark.full

WITHOUT_OTHER_FAMILIES = """
import socket
from test.support import socket_helper
socket_helper._bind_nix_socket_error = OSError("not virtual")
import _thread
_thread.exit = lambda: None  # each client thread ends with it
del socket.IPPROTO_UDPLITE
def create(self, family=-1, type=-1, proto=-1, fileno=None, create=socket.socket.__init__):
    if fileno is None and (family not in (-1, socket.AF_INET, socket.AF_INET6) or proto == socket.IPPROTO_SCTP):
        self._descriptor = -1
        raise OSError(97, "Address family not supported by protocol")
    create(self, family, type, proto, fileno)
socket.socket.__init__ = create
"""
"""At their import, the tests try which families the kernel has. That would be refused."""

KNOWN_FAILURES = {
    "test.test_select": {},
    "test.test_selectors": {},
    "test.test_epoll": {},
    "test.test_socket": {},
    "test.test_asyncio.test_streams": {},
}


@pytest.mark.parametrize("module", KNOWN_FAILURES)
def test_each_passes_or_is_refused(module):
    require(module)
    assert_only_known_failures(run_module(module, setup=WITHOUT_OTHER_FAMILIES), KNOWN_FAILURES[module])
