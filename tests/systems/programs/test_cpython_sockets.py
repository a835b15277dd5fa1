"""CPython's own tests of sockets, selectors and streams pass on the virtual machine, or are refused."""

import pytest

from tests.systems.programs.cpython_tests import assert_only_known_failures, require, run_module

pytestmark = pytest.mark.full

WITHOUT_OTHER_FAMILIES = """
import socket
from test.support import socket_helper
socket_helper._bind_nix_socket_error = OSError("not virtual")
import _thread
_thread.exit = lambda: None  # each client thread ends with it
del socket.IPPROTO_UDPLITE
def create(new, family=-1, type=-1, proto=-1, fileno=None, create=socket.socket.__init__):
    if self.running is None and (family not in (-1, socket.AF_INET, socket.AF_INET6) or proto == socket.IPPROTO_SCTP):
        new._descriptor = -1
        raise OSError(97, "Address family not supported by protocol")
    create(new, family, type, proto, fileno)
socket.socket.__init__ = create
"""
"""At their import, the tests try which families the kernel has. That would be refused."""

NOT_SENDFILE = "^(?!Sendfile)"
"""Each of those sends 10 MB, which takes longer than a step may."""

KNOWN_FAILURES = {
    "test.test_select": {
        "disallow_instantiation": "poll is a class here, and not a function",
        "select_mutated": "standard output has no descriptor",
    },
    "test.test_selectors": {},
    "test.test_epoll": {},
    "test.test_socket": {
        "testHostnameRes": "a host name stands for itself, and has no numeric address",
        "testRefCountGetNameInfo|test_name_closed_socketio|test_csocket_repr": "it tests the implementation in C",
        "test_dealloc_warn": "there are no warnings",
        "test_unknown_socket_family_repr": "a socket on a given descriptor always has that descriptor's family",
    },
    "test.test_asyncio.test_streams": {"unclosed_resource_warnings": "there are no warnings"},
}


@pytest.mark.parametrize("module", KNOWN_FAILURES)
def test_each_passes_or_is_refused(module):
    require(module)
    assert_only_known_failures(run_module(module, NOT_SENDFILE, WITHOUT_OTHER_FAMILIES), KNOWN_FAILURES[module])
