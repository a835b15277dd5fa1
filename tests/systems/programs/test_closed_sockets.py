"""A socket that is closed while another thread waits for it behaves as on Linux."""

import subprocess
import sys

import pytest

from tests.random_cases import large
from tests.systems.programs.one_process import Cases, functions

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the virtual machine follows Linux")

CLOSING = """
import errno, socket, threading, time

def attempt(call):
    try:
        result = call()
    except OSError as error:
        return errno.errorcode.get(error.errno, "timeout")
    return result if isinstance(result, bytes) else "done"

def close_during(call, timeout, is_reached):
    kind = socket.SOCK_DGRAM if call == "recvfrom" else socket.SOCK_STREAM
    own, peer = socket.socketpair() if call == "recv" else (socket.socket(type=kind), socket.socket(type=kind))
    rival = socket.socket(type=kind)
    if call != "recv":
        own.bind(("127.0.0.1", 0))
    if call == "accept":
        own.listen()
    address = own.getsockname()
    wait, reach, probe = {
        "accept": (own.accept, lambda: peer.connect(address), lambda: rival.bind(address)),
        "recvfrom": (lambda: own.recvfrom(9)[0], lambda: peer.sendto(b"x", address), lambda: rival.bind(address)),
        "recv": (lambda: own.recv(9), lambda: peer.send(b"x"), lambda: peer.recv(9, socket.MSG_DONTWAIT)),
    }[call]

    log = []
    own.settimeout(timeout)
    waiter = threading.Thread(target=lambda: log.append(attempt(wait)))
    waiter.start()
    time.sleep(0.5)
    own.close()
    time.sleep(0.5)
    log += [waiter.is_alive(), attempt(probe)]
    if is_reached:
        attempt(reach)
    waiter.join(5)
    if call != "accept" or not is_reached:  # a connection may keep the port
        log.append(attempt(probe))
    peer.close()
    rival.close()
    return log
"""


@pytest.mark.middle
@pytest.mark.parametrize("call", ["accept", "recv", "recvfrom"])
@pytest.mark.parametrize("ending", [(None, True), large((3, True)), large((3, False))])
def test_a_socket_stays_open_while_a_thread_waits_for_it(tmp_path, call, ending):
    source = CLOSING + functions([f"return close_during({call!r}, *{ending})"])
    real = subprocess.check_output([sys.executable, "-c", f"{source}print(case_1())"], text=True)
    assert real.strip() in Cases(tmp_path, source).outcomes(1)  # in others, a packet stays in transit


WAITING = f"""{CLOSING}
def outcome(calls, *deeds):
    log = []
    waiters = [threading.Thread(target=lambda call=call: log.append(attempt(call)), daemon=True) for call in calls]
    for waiter in waiters:
        waiter.start()
    for deed in deeds:
        time.sleep(1)
        last = attempt(deed)
    return [*log, last]

own, peer = socket.socketpair()
server = socket.create_server(("127.0.0.1", 5000))
read = lambda: own.recv(1)
send = lambda: peer.send(b"x")
probe = lambda: peer.recv(1, socket.MSG_DONTWAIT)
connect = lambda: socket.create_connection(("127.0.0.1", 5000))
"""
ON_LINUX = {
    "[server.accept], lambda: (connect(), server.close()), connect": [["done", "ECONNREFUSED"]],
    "[server.accept] * 2, server.close, lambda: (connect(), connect()), connect": [["done", "done", "ECONNREFUSED"]],
    "[read], lambda: (send(), own.close()), probe": [[b"x", b""]],
    "[read] * 2, own.close, lambda: (send(), send()), probe": [[b"x", b"x", b""]],
    "[lambda: own.recv(2, socket.MSG_WAITALL)], send, own.close, send, probe": [[b"xx", b""]],
    "[read], lambda: own.settimeout(9), own.close, send, probe": [[b"x", b""]],
    "[own.settimeout(9) or read] * 2, own.close, send, probe": [["EBADF", "EBADF", "ECONNRESET"]],
    "[own.settimeout(9) or read], lambda: (own.shutdown(2), own.close()), probe": [["EBADF", b""], [b"", b""]],
    "[own.settimeout(1.5) or read], lambda: (own.close(), server.dup().detach()), probe": [["timeout", b""]],
}
"""Calls that wait, and what another thread does meanwhile, with the results that Linux can give."""


@pytest.mark.middle
def test_a_closed_socket_lasts_until_its_calls_have_returned(tmp_path):
    cases = Cases(tmp_path, WAITING + functions(f"return outcome({arguments})" for arguments in ON_LINUX))
    for number, (arguments, results) in enumerate(ON_LINUX.items(), 1):
        assert cases.outcomes(number) >= set(map(repr, results)), arguments
