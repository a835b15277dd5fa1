"""Programs that elect through ZooKeeper, Kubernetes, or a server of their own. ``wrong`` adds a mistake."""

import json
import os
import time

from conclave import HttpServer, KubernetesServer, Param, Party, Program, Server, ZooKeeperServer, invariant

ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"


class Client(Program):
    n = Param(2)
    wrong = Param(False)
    reboots = Param(0)
    claims = ("uniqueness",)

    def lead(self, seconds=1):
        self.leader = self.me
        time.sleep(seconds)
        self.leader = None


def store(title, actor):
    return Party(title, actor=actor, crashes=lambda m: m.reboots, restarts=lambda m: m.reboots)


class Kazoo(Client):
    zookeeper = store("zookeeper", ZooKeeperServer)

    def connect(self, **options):
        from kazoo.client import KazooClient

        client = KazooClient("zk1:2181,zk2:2181,zk3:2181", **options)
        client.start(timeout=None)
        return client


class Election(Kazoo):
    def main(self):
        self.connect(timeout=4).Election("/election").run(self.lead)


class Ephemeral(Kazoo):
    """Leads while it is connected. The mistake is to wait for LOST, which only the server can tell."""

    def main(self):
        from kazoo.exceptions import KazooException

        states = []

        def listen(state):
            states.append(state)
            if state == "LOST" or not self.wrong:
                self.leader = None

        client = self.connect(timeout=6)
        client.add_listener(listen)
        while not states:
            try:
                client.create("/leader", ephemeral=True)
            except KazooException:
                time.sleep(2)
            else:
                self.leader = None if states else self.me
                break


class Timing(Kazoo):
    def main(self):
        print(self.connect().exists("/").last_modified)


class Ensemble(Election):
    Group = Party("zk", actor=ZooKeeperServer, count=3)
    zookeeper = None


class Lease(Client):
    """Takes a free Lease as a pod does. The mistake is a patch, which names no version."""

    kubernetes = store("kubernetes", KubernetesServer)

    def call(self, method, path, body=None):
        import ssl
        from urllib.error import HTTPError
        from urllib.request import Request, urlopen

        with open(f"{ACCOUNT}/token") as token:
            headers = {"Authorization": f"Bearer {token.read()}"}
        headers["Content-Type"] = "application/merge-patch+json" if method == "PATCH" else "application/json"
        url = "https://{KUBERNETES_SERVICE_HOST}:{KUBERNETES_SERVICE_PORT}".format_map(os.environ) + LEASES + path
        request = Request(url, body and json.dumps(body).encode(), headers, method=method)
        try:
            with urlopen(request, context=ssl.create_default_context(cafile=f"{ACCOUNT}/ca.crt")) as reply:
                return json.load(reply)
        except HTTPError as error:
            assert error.code in (403, 404, 409), error.read()  # a server that is still starting answers 403
        except OSError:
            self.has_failed = True

    def main(self):
        self.call("POST", "", {"metadata": {"name": "leader"}})
        lease = self.call("GET", "/leader")
        if lease and not lease["spec"]:
            mine = {"spec": {"holderIdentity": os.environ["HOSTNAME"]}}
            if self.call("PATCH", "/leader", mine) if self.wrong else self.call("PUT", "/leader", lease | mine):
                self.leader = self.me

    @invariant
    def leader_is_the_holder(self, actors):
        if self.leader is None or actors.kubernetes is None:
            return True
        return actors.kubernetes.leases["default/leader"]["spec"]["holderIdentity"] == f"node{self.me}"


class Stamping(Lease):
    """Writes the time as ``isoformat`` does, which Kubernetes rejects for a whole second."""

    def main(self):
        from datetime import UTC, datetime

        for second in range(3):
            spec = {"renewTime": datetime.now(UTC).isoformat()}
            assert self.call("POST", "", {"metadata": {"name": f"n{self.me}-{second}"}, "spec": spec})
            time.sleep(1)


class Counting(HttpServer):
    port = 443

    def respond(self, request):
        self.disk["count"] = self.disk.get("count", 0) + 1
        return 200, self.disk["count"]


class Retrying(Client):
    """Repeats a request that has failed, although the server may have executed it."""

    counter = store("counter", Counting)

    def main(self):
        from http.client import HTTPSConnection

        for _ in range(2):
            try:
                connection = HTTPSConnection("counter")
                connection.request("POST", "/")
                self.count = json.load(connection.getresponse())
                return
            except OSError:
                time.sleep(1)

    @invariant
    def counted_once(self):
        return getattr(self, "count", 1) == 1


class Secure(Client):
    """Asks over TLS in several ways."""

    counter = store("counter", Counting)
    way = Param("asyncio")

    def main(self):
        self.answer = getattr(self, f"by_{self.way}")()

    def by_requests(self):
        import requests

        return requests.get("https://counter/").json()

    def by_asyncio(self):
        import asyncio

        async def ask():
            reader, writer = await asyncio.open_connection("counter", 443, ssl=True)
            writer.write(b"GET / HTTP/1.0\r\n\r\n")
            reply = await reader.read()
            writer.close()
            await writer.wait_closed()
            return int(reply.split()[-1])

        return asyncio.run(ask())

    @invariant
    def no_answer(self):
        return getattr(self, "answer", None) != 1


class TlsPeers(Client):
    """Node 0 serves TLS, and node 1 follows whom it names."""

    def main(self):
        import socket
        import ssl

        if self.me == 0:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain("server.pem")
            with socket.create_server(("", 8443)) as plain, context.wrap_socket(plain, server_side=True) as listener:
                listener.accept()[0].sendall(b"0")
        else:
            time.sleep(1)
            with socket.create_connection(("node0", 8443)) as plain:
                secure = ssl.create_default_context().wrap_socket(plain, server_hostname="node0")
            self.answer = secure.recv(1)

    @invariant
    def no_answer(self):
        return getattr(self, "answer", None) != b"0"


class Alone(Client):
    """Connects to a port. If ``wrong``, node 0 listens there."""

    port = Param(2181)

    def main(self):
        import socket

        if self.wrong and self.me == 0:
            self.listener = socket.create_server(("", self.port))
        else:
            socket.socket().connect_ex(("127.0.0.1", self.port))


class Portless(Server):
    pass


class Unreachable(Alone):
    server = Party("server", actor=Portless)


class Validating(Client):
    """The client of Kubernetes keeps its times in models of pydantic."""

    def main(self):
        from datetime import UTC, date, datetime

        from pydantic import BaseModel

        class Spec(BaseModel):
            at: datetime | None = None
            day: date | None = None

        moment = datetime(2024, 1, 2, 3, 4, 5, 6, UTC)
        text = '{"at":"2024-01-02T03:04:05.000006Z","day":"2024-01-02"}'
        spec = Spec(at=moment, day=moment.date())
        assert spec.model_dump() == {"at": moment, "day": moment.date()} and spec.model_dump_json() == text
        assert Spec.model_validate_json(text) == spec and Spec().model_dump() == {"at": None, "day": None}


class Moody(Server):
    port = 7000

    def on_data(self, connection, data):
        self.write(connection, self.choose([b"1", b"0"]))


class Asking(Client):
    server = Party("server", actor=Moody)

    def main(self):
        import socket

        with socket.create_connection(("server", 7000)) as connection:
            connection.sendall(b"?")
            self.answer = connection.recv(1)

    @invariant
    def no_answer(self):
        return getattr(self, "answer", None) != b"0"
