"""Programs with ``ZooKeeperServer``, ``KubernetesServer`` and servers of their own; and ``HttpServer`` itself."""

import json
import subprocess
import sys
from pathlib import Path
from urllib.parse import quote, urlencode

import pytest
from hypothesis import given

from conclave import HttpServer, check
from conclave.errors import ModelMistake
from tests.generation.drawing import randoms, seeded
from tests.random_cases import cases, large
from tests.systems.programs.driven import Driven

pytestmark = [
    pytest.mark.usefixtures("short_audit"),
    pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning"),
]

SAMPLES = Path(__file__).parent / "samples" / "store_clients.py"
EXAMPLES = Path(__file__).parents[3] / "examples"


def search(name, **given):
    return check(f"{SAMPLES}:{name}", engine="explorer", **given)


@pytest.mark.parametrize("wrong", [True, large(False)])
def test_a_lease_has_two_holders_only_with_a_patch(wrong):
    run = search("Lease", wrong=wrong)
    assert ("uniqueness" in run.violated, run.holds) == (wrong, not wrong)
    if wrong:
        text = str(run.violated["uniqueness"].trace)
        assert "PATCH leases/leader holderIdentity=node1" in text and "409 Conflict" in text


@pytest.mark.full
def test_a_lease_survives_a_restart_of_the_server():
    assert search("Lease", reboots=1).holds


@pytest.mark.full
def test_the_time_is_never_a_whole_second():
    assert search("Stamping", n=1).holds


@pytest.mark.full
def test_pydantic_takes_and_gives_the_times_of_a_program():
    pytest.importorskip("pydantic")
    assert not check(f"{SAMPLES}:Validating", engine="simulate", n=1, options={"runs": 1}).violated


@pytest.mark.full
@pytest.mark.parametrize("reboots", [0, 1])
def test_a_server_may_crash_between_a_write_and_its_reply(reboots):
    assert list(search("Retrying", n=1, reboots=reboots).violated) == ["counted once"] * reboots


@pytest.mark.parametrize(
    ("name", "given"), [("TlsPeers", {}), large("Secure", {"n": 1}), large("Secure", {"n": 1, "way": "requests"})]
)
def test_tls_is_transparent(name, given, monkeypatch):
    monkeypatch.setenv("REQUESTS_CA_BUNDLE", "/etc/ssl/company.pem")
    assert list(check(f"{SAMPLES}:{name}", properties="no answer", **given).violated) == ["no answer"]


@pytest.mark.middle
def test_a_server_may_choose_in_a_live_run():
    assert "no answer" in check(f"{SAMPLES}:Asking", engine="simulate", properties="no answer", n=1).violated


@pytest.mark.middle
def test_a_leader_of_kazoo_outlives_its_session_in_a_pause():
    pytest.importorskip("kazoo")
    run = check(f"{SAMPLES}:Election", engine="simulate", pauses=1, seconds=300)
    text = str(run.violated["uniqueness"].trace)
    assert "open a session of 4 s" in text and "event deleted /election/" in text


@pytest.mark.full
@pytest.mark.parametrize(("name", "given"), [("Election", {}), ("Ephemeral", {}), ("Ephemeral", {"crashes": 1})])
def test_kazoo_has_one_leader(name, given):
    pytest.importorskip("kazoo")
    assert search(name, **given).holds


@pytest.mark.full
@pytest.mark.parametrize("wrong", [False, True])
def test_a_partition_needs_a_leader_that_steps_down_when_it_is_suspended(wrong):
    pytest.importorskip("kazoo")
    run = check(f"{SAMPLES}:Ephemeral", engine="simulate", partitions=1, wrong=wrong, options={"runs": 30})
    assert list(run.violated) == ["uniqueness"] * wrong


@pytest.mark.full
@pytest.mark.parametrize("wrong", [False, True])
@pytest.mark.parametrize(("file", "library"), [("kazoo_lock.py", "kazoo"), ("kubernetes_lease.py", "kubernetes")])
def test_an_example_has_two_leaders_only_with_its_mistake(file, library, wrong):
    pytest.importorskip(library)
    assert len((EXAMPLES / file).read_text().splitlines()) <= 20
    run = check(EXAMPLES / file, n=2, wrong=wrong)
    assert (list(run.violated), run.holds) == (["uniqueness"] * wrong, not wrong)


@pytest.mark.parametrize("work", [large(5), large(20)])
def test_a_job_under_a_lock_of_consul_is_alone_only_if_it_ends_before_the_next_begins(work):
    run = check(EXAMPLES / "consul_job.py", n=2, work=work)
    overlaps = work > 15
    assert (list(run.violated), run.holds) == (["uniqueness"] * overlaps, not overlaps)


@pytest.mark.parametrize(
    ("name", "words"),
    [("Unreachable", "Portless has no port"), ("Ensemble", "leave count= out"), large("Timing", "no times of nodes")],
)
def test_a_mistake_is_named(name, words):
    with pytest.raises(ModelMistake, match=words):
        search(name, n=1)


@pytest.mark.parametrize(
    ("port", "server"), [(2181, "ZooKeeper"), large(5432, "Postgres"), large(6379, "Redis"), large(8001, "Kubernetes")]
)
def test_a_port_without_a_listener_gets_the_line_of_its_party(port, server):
    with pytest.raises(ModelMistake, match="nobody listens") as caught:
        search("Alone", port=port)
    assert f'Party("{server.lower()}", actor={server}Server)' in caught.value.remedy


def test_a_node_may_listen_on_such_a_port():
    assert search("Alone", port=8001, wrong=True).verdicts


def test_no_server_is_imported_before_it_is_asked_for():
    code = "import sys; from conclave import Model; assert not [name for name in sys.modules if '_server' in name]"
    subprocess.run([sys.executable, "-c", code], check=True)


class Echo(HttpServer):
    def respond(self, request):
        return 200, [request.method, request.path, request.query, request.headers["x-name"], request.json()]


def encoded(random, method, path, query, name, value):
    body = b"" if value is None else json.dumps(value).encode()
    head = f"{method} {quote(path)}?{urlencode(query)} HTTP/1.1\r\nX-Name:  {name}\r\n"
    if random.random() < 0.5:
        return f"{head}content-LENGTH: {len(body)}\r\n\r\n".encode() + body
    size = random.randint(1, 20)
    chunks = [*(body[at : at + size] for at in range(0, len(body), size)), b""]
    return f"{head}Transfer-Encoding: chunked\r\n\r\n".encode() + b"".join(
        b"%x\r\n%b\r\n" % (len(c), c) for c in chunks
    )


@seeded(cases(40))
@given(randoms())
def test_requests_are_understood_however_they_are_split(random):
    values = [["GET", "PUT"], ["/", "/a b/é"], [{}, {"a": "", "b&": "1 2"}], ["x", "a: b"], [None, {"a": "é" * 9}]]
    requests = [list(map(random.choice, values)) for _ in range(3)]
    data = b"".join(encoded(random, *request) for request in requests)

    driven = Driven(Echo)
    output = b""
    while data:
        size = random.choice([1, 2, 7, 60, 500])
        output += driven.ask(data[:size])
        data = data[size:]
    replies = output.split(b"HTTP/1.1 200 OK\r\n")[1:]
    assert [json.loads(reply.partition(b"\r\n\r\n")[2]) for reply in replies] == requests
    assert not vars(driven.server) and not driven.closed


def test_a_reply_that_is_forgotten_and_another_protocol_are_named():
    class Silent(HttpServer):
        def respond(self, request):
            pass

    with pytest.raises(ModelMistake, match="respond returns None for GET /a"):
        Driven(Silent).ask(b"GET /a HTTP/1.1\r\n\r\n")
    with pytest.raises(ModelMistake, match="Silent does not support"):
        Driven(Silent).ask(b"*1\r\n$4\r\nPING\r\n")
