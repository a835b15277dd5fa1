"""Generated calls of sockets and selectors have the same results on the virtual machine as on Linux, on loopback."""

import socket
import subprocess
import sys
import time
from collections import ChainMap
from contextlib import ExitStack
from pathlib import Path
from random import Random

import pytest

from tests.programs.one_process import Cases, functions
from tests.programs.plain_runs import attribute_after_a_run
from tests.programs.samples.socket_calls import BROADCAST, HOSTS, Sockets
from tests.random_cases import large

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the virtual machine follows Linux")

SAMPLES = Path(__file__).parent / "samples"
SCRIPTS_EACH = 15
PORTS = 4
"""Those of one script. The port k belongs to the process k % n."""

PROGRAM = """
import sys, time
from conclave import Program
SCRIPTS = {scripts!r}

class Node(Program):
    claims = ()

    def main(self):
        sys.path.append({samples!r})
        import socket
        from socket_calls import BROADCAST, HOSTS, Sockets

        # Each port that turns up later would make the run begin again.
        for port in range(20_000 + self.me, 20_000 + {ports} * len(SCRIPTS), self.n):
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                for host in (*HOSTS, BROADCAST):
                    with socket.socket(type=kind) as one:
                        one.bind((host, port))

        self.results = {{}}
        for number, script in enumerate(SCRIPTS):
            sockets = Sockets([20_000 + {ports} * number + k for k in range({ports})])
            for line, ((process, *call), _) in enumerate(script):
                if self.n > 1:
                    time.sleep(1)
                if process == self.me:
                    self.results[number, line] = sockets.call(*call)
            time.sleep(1)
            sockets.close_all()
"""


def streams(random, n):
    """A listener and two clients, and then anything that one does with connections."""
    host = random.choice(HOSTS)
    client = n - 1
    server = [(0, "open", 0, "tcp"), *[(0, "option", 0, "reuse")] * random.randrange(2), (0, "bind", 0, host, 0)]
    calls = [*server, (0, "listen", 0)]
    for slot in (1, 2):
        calls.append((client, "open", slot, "tcp"))
        if slot == 1 and random.random() < 0.4:
            calls.append((client, "bind", slot, random.choice(HOSTS), 1))
        calls.append((client, random.choice(("connect", "begin_connecting")), slot, host, 0))
        if random.random() < 0.8:
            calls.append((0, "accept", 0, slot + 2))

    ends = [(client, 1), (0, 3)] * 3 + [(client, 2), (0, 4)]
    for _ in range(16):
        process, slot = random.choice(ends)
        rare = [
            [(0, "close", 0)],
            [(0, "accept", 0, 4)],
            [(0, "register", 0)],
            [(0, "close", 0), *server, (0, "listen", 0)],
            [(client, "open", 2, "tcp"), (client, random.choice(("connect", "begin_connecting")), 2, host, 0)],
            [(process, "option", slot, "linger")],
        ]
        calls += random.choice(rare) if random.random() < 0.2 else [(process, *on_a_stream(random, slot))]
    return calls


def on_a_stream(random, slot):
    simple = [(name, slot) for name in ("close", "close", "shutdown", "peer")]
    return random.choice([*simple, *[("send", slot, b"abc")] * 4, *on_any_socket(random, slot)])


def on_any_socket(random, slot):
    reads = [("recv", slot, random.choice((2, 9, 9)), random.random() < 0.2)] * 3
    return [*reads, *((name, slot) for name in ("error", "select", "poll", "register", "ready"))]


def pairs(random, n):
    return [(0, "pair", 0, 1), *((0, *on_a_stream(random, random.randrange(2))) for _ in range(12))]


def datagrams(random, n):
    hosts = [HOSTS[0]] * 4 + [HOSTS[1], BROADCAST]
    calls = []
    for slot in range(PORTS):
        calls.append((slot % n, "open", slot, "udp"))
        calls += [(slot % n, "option", slot, name) for name in ("reuse", "broadcast") if random.random() < 0.6]
        if random.random() < 0.85:
            calls.append((slot % n, "bind", slot, random.choice(hosts), random.choice((slot, slot, slot % n))))
        if random.random() < 0.7:
            calls.append((slot % n, "register", slot))

    for _ in range(24):
        slot = random.randrange(PORTS)
        target = random.choice(hosts), random.randrange(PORTS)
        options = [*[("sendto", slot, b"abc", *target)] * 7, *[("send", slot, b"de")] * 3, ("connect", slot, *target)]
        calls.append((slot % n, *random.choice([*options, ("ready", slot), *on_any_socket(random, slot)])))
    return calls


def reserve_port(stack):
    """Return a port that nobody has. Sockets on another address keep others from taking it on all addresses."""
    while True:
        with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagram:
            stream.bind(("127.77.0.9", 0))
            try:
                datagram.bind(stream.getsockname())
                for host in HOSTS:  # an earlier script may have left it in TIME_WAIT
                    with socket.socket() as probe:
                        probe.bind((host, stream.getsockname()[1]))
            except OSError:
                continue
            stack.enter_context(datagram.dup())
            return stack.enter_context(stream.dup()).getsockname()[1]


def run_for_real(calls, n, stack):
    ports = [reserve_port(stack) for _ in range(PORTS)]
    processes = [Sockets(ports) for _ in range(n)]
    results = []
    for process, *call in calls:
        results.append(processes[process].call(*call))
        time.sleep(0.001)  # the kernel may deliver a packet after the call has returned
    for sockets in processes:
        sockets.close_all()
    return list(zip(calls, results, strict=True))


@pytest.mark.sample(1)
@pytest.mark.parametrize("n", [1, 2])
@pytest.mark.parametrize("seed", [0, *map(large, range(1, 20))])
def test_sockets_answer_as_on_linux(tmp_path, n, seed):
    random = Random(f"{seed} {n}")
    kinds = [streams, datagrams, streams, pairs if n == 1 else datagrams, streams]
    with ExitStack() as stack:
        scripts = [run_for_real(kinds[k % len(kinds)](random, n), n, stack) for k in range(SCRIPTS_EACH)]

    path = tmp_path / "calls.py"
    path.write_text(PROGRAM.format(scripts=scripts, samples=str(SAMPLES), ports=PORTS))
    results = ChainMap(*attribute_after_a_run(path, "results", n=n))

    differences = []
    for number, script in enumerate(scripts):
        for line, (call, real) in enumerate(script):
            has_accepted = any(earlier[1] == "accept" for earlier, _ in script[:line])
            if has_accepted and call[1] == "bind" and (real, results[number, line]) == ("None", "EADDRINUSE"):
                break  # whether TIME_WAIT is over is a choice, of which this run takes only the first option
            is_unbound = any((earlier[1], result) == ("bind", "EADDRINUSE") for earlier, result in script[:line])
            if n > 1 and is_unbound and (call[1], real, results[number, line]) == ("connect", "ECONNREFUSED", "None"):
                break  # the peer listens on another port, so a reset comes instead, as docs/network.md says
            if results[number, line] != real:
                history = "; ".join(f"{' '.join(map(str, call))} -> {result}" for call, result in script[: line + 1])
                differences.append(f"{history.replace(' -> None', '')}, BUT {results[number, line]}")
                break
    if differences:
        pytest.fail("\n\n".join(differences), pytrace=False)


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
