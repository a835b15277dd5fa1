"""``KubernetesServer`` against a real ``kube-apiserver``, on generated sequences of requests."""

import http.client
import io
from contextlib import closing, suppress
from copy import deepcopy
from itertools import product
from random import Random
from types import SimpleNamespace
from urllib.parse import urlencode

import pytest

from conclave import KubernetesServer
from conclave.errors import ModelMistake
from tests.systems.programs import kubernetes_reference
from tests.systems.programs.driven import Driven, every_outcome
from tests.systems.programs.kubernetes_reference import JSON, exchange

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
MAPS = "/api/v1/namespaces/default/configmaps"
MERGE = "application/merge-patch+json"
STRATEGIC = "application/strategic-merge-patch+json"

MOMENTS = ["2024-01-02T03:04:05.000000Z", "2024-01-02T03:04:05.120000+02:00", "2024-05-06T07:08:09.654321+00:00"]
BAD_MOMENTS = ["2024-01-02T03:04:05Z", "2024-01-02T03:04:05.123Z", "2024-01-02T03:04:05.123456", "", 17.5]
FIELDS = {
    ("spec", "holderIdentity"): (["a", "b", "", None], [1]),
    ("spec", "leaseDurationSeconds"): ([1, 15, None], [0, -1, "3", 2.5, 3.0, True, 2**31]),
    ("spec", "leaseTransitions"): ([0, 1, None], [-1]),
    ("spec", "renewTime"): ([*MOMENTS, None], [*BAD_MOMENTS, "2024-13-02T03:04:05.000000Z"]),
    ("spec", "acquireTime"): (MOMENTS, BAD_MOMENTS),
    ("spec", "unknown"): ([1], [{}]),
    ("spec",): ([{}, None], [[], "x"]),
    ("data", "leader"): (["a", "b", "", None], [1, {}]),
    ("data",): ([{}, None, {"x.y": "1"}], [{"a/b": "1"}, {"..": ""}]),
    ("binaryData",): ([None, {"b": "eA=="}], [{"b": "!"}, {"leader": "eA=="}]),
    ("metadata", "annotations"): ([{}, None, {"a.io/Leader": "{}"}, {"b": None}], [{"a": 1}, {"a b": ""}]),
    ("metadata", "labels"): ([{}, {"app": "x"}, {"app": ""}], [{"app": "x y"}, {"A.io/x": "x"}]),
    ("metadata", "ownerReferences"): ([[], None], [[{"name": "x"}]]),
    ("metadata", "namespace"): (["default", ""], ["other"]),
    ("metadata", "resourceVersion"): ([None, "", "0"], [5]),
    ("metadata", "uid"): ([None], ["other"]),
    ("kind",): ([None, ""], [7]),
}
"""For each field, good values and bad ones."""


real = kubernetes_reference.real


def our_connection(driven, number=0):
    """Return a client of the standard library whose socket is the server."""
    connection = http.client.HTTPConnection("kubernetes")
    connection.sock = SimpleNamespace(
        sendall=lambda data: driven.server.on_data((number, 0), data),
        makefile=lambda mode: io.BytesIO(driven.output.pop((number, 0))),
    )
    return connection


def put(value, path, item):
    for name in path[:-1]:
        if not isinstance(value.get(name), dict):
            value[name] = {}
        value = value[name]
    value[path[-1]] = deepcopy(item)


class Both:
    """Three clients of each server. Each remembers the objects that it has seen last, which may be out of date."""

    def __init__(self, real, seed):
        self.random = Random(seed)
        self.names = [f"a{seed}", f"b{seed}"]
        self.real = real
        self.driven = Driven(KubernetesServer)
        self.seen = [({}, {}) for _ in range(3)]
        self.twins = {"uid": {}, "resourceVersion": {}}
        self.history = []
        self.statuses = set()
        self.connect()

    def connect(self):
        self.connections = [(our_connection(self.driven, k), self.real.connect()) for k in range(3)]

    def close(self):
        for _, connection in self.connections:
            connection.close()

    def step(self):
        who = self.random.randrange(3)
        seed = self.random.random()
        answers = []
        for connection, seen in zip(self.connections[who], self.seen[who], strict=True):
            key, request = self.request(Random(seed), seen)
            status, value = exchange(connection, *request)
            if value["kind"] != "Status":
                seen[key] = deepcopy(value)
            self.history.append(f"{request}\n    {status} {value}")
            answers.append((status, value))

        self.statuses.add(status)
        try:
            self.compare(*answers)
        except AssertionError as error:
            raise AssertionError("\n".join(self.history[-2:])) from error

    def request(self, random, seen):
        collection = random.choice([LEASES, LEASES, MAPS])
        name = random.choice([self.names[0], *self.names])
        path = f"{collection}/{name}"
        method = random.choice(["GET", "GET", "POST", "POST", "PUT", "PUT", "PUT", "PATCH", "PATCH", "DELETE"])
        known = deepcopy(seen.get(path, {"metadata": {"name": name}}))
        known["metadata"].pop("managedFields", None)
        tokens = {field: known["metadata"].get(field) for field in ("resourceVersion", "uid")}
        tokens = {field: value for field, value in tokens.items() if random.random() < 0.5 and value}
        if method in ("GET", "DELETE"):
            return path, (method, path, {"preconditions": tokens} if method == "DELETE" and tokens else None)

        body = known
        if method == "PATCH":
            body = {"metadata": tokens}
        elif random.random() < (0.9 if method == "POST" else 0.2):
            body = {"metadata": {"name": random.choice([name] * 20 + ["Not_valid", ""])}}
        fields = [field for field in FIELDS if (field[0] == "spec") == (collection == LEASES) or field[0] == "metadata"]
        mistakes = random.random() < 0.25
        for k, field in enumerate(random.sample(fields, random.randint(0, 3))):
            put(body, field, random.choice(FIELDS[field][mistakes and k == 0]))

        media = random.choice([MERGE, MERGE, STRATEGIC] if method == "PATCH" else [JSON, JSON, None])
        if "ownerReferences" in body["metadata"] and media == STRATEGIC:
            media = MERGE
        if random.random() < 0.03:
            media = JSON if method == "PATCH" else "application/x-www-form-urlencoded"
        return path, (method, collection if method == "POST" else path, body, media)

    def compare(self, ours, theirs):
        assert ours[0] == theirs[0]
        ours, theirs = deepcopy((ours[1], theirs[1]))
        if theirs["kind"] == "Status":
            for field in ("kind", "status", "code", "reason"):
                assert (ours.get(field) or None) == theirs.get(field)
            return

        # Versions and ids differ between servers. They must correspond, and versions in their order.
        for field, twins in self.twins.items():
            twin = theirs["metadata"].pop(field)
            assert twins.setdefault(ours["metadata"].pop(field), twin) == twin
            assert len(set(twins.values())) == len(twins)
        versions = [int(self.twins["resourceVersion"][our]) for our in sorted(self.twins["resourceVersion"], key=int)]
        assert versions == sorted(versions)
        del ours["metadata"]["creationTimestamp"], theirs["metadata"]["creationTimestamp"]
        theirs["metadata"].pop("managedFields", None)
        assert ours == theirs


@pytest.mark.full
def test_it_answers_as_kubernetes_does(real):
    statuses = set()
    failures = []
    for seed in range(60):
        with closing(Both(real, seed)) as both:
            try:
                for _ in range(100):
                    both.step()
            except AssertionError as error:
                failures.append(str(error))
        statuses |= both.statuses
    assert not failures, "\n\n".join(failures)
    assert statuses >= {200, 201, 400, 404, 409, 415, 422}


@pytest.mark.full
def test_a_restart_keeps_what_kubernetes_keeps(real):
    with closing(Both(real, 100)) as both:
        for _ in range(100):
            both.step()
        both.close()
        real.restart()
        both.driven.restart()
        both.connect()
        for _ in range(100):
            both.step()


def test_of_two_updates_of_one_version_the_second_fails_even_after_a_restart():
    driven = Driven(KubernetesServer)
    status, lease = exchange(our_connection(driven), "POST", LEASES, {"metadata": {"name": "a"}})
    assert status == 201
    assert exchange(our_connection(driven), "PUT", f"{LEASES}/a", lease) == (200, lease)
    assert exchange(our_connection(driven), "PUT", f"{LEASES}/a", lease | {"spec": {"holderIdentity": "x"}})[0] == 200

    driven.restart()
    status, failure = exchange(our_connection(driven), "PUT", f"{LEASES}/a", lease | {"spec": {"holderIdentity": "y"}})
    assert (status, failure["reason"]) == (409, "Conflict")
    assert driven.server.leases["default/a"]["spec"] == {"holderIdentity": "x"}


@pytest.mark.parametrize(
    ("request_", "words"),
    [
        (("GET", "/api/v1/namespaces/default/pods/a"), "GET /api/v1/namespaces/default/pods/a"),
        (("GET", f"{LEASES}?watch=true"), "the option watch"),
        (("GET", f"{LEASES}?resourceVersion=0"), "the option resourceVersion"),
        (("GET", f"{LEASES}?labelSelector=a>1"), "the labelSelector"),
        (("DELETE", LEASES), "DELETE"),
        (("PUT", f"{LEASES}/a?dryRun=All", {}), "the option dryRun"),
        (("POST", MAPS, {"metadata": {"name": "a", "finalizers": ["x"]}}), "the field ConfigMap.metadata.finalizers"),
        (("PATCH", f"{LEASES}/a", {}, "application/apply-patch+yaml"), "PATCH with"),
        (("PATCH", f"{MAPS}/a", {"data": {"$patch": "replace"}}, STRATEGIC), "directives"),
    ],
)
def test_what_is_not_modeled_is_refused(request_, words):
    with pytest.raises(ModelMistake, match=f"KubernetesServer does not support {words}"):
        exchange(our_connection(Driven(KubernetesServer)), *request_)


def test_a_deletion_may_name_the_default_policy():
    driven = Driven(KubernetesServer)
    exchange(our_connection(driven), "POST", LEASES, {"metadata": {"name": "a"}})
    status, _ = exchange(our_connection(driven), "DELETE", f"{LEASES}/a", {"propagationPolicy": "Background"})
    assert status == 200 and not driven.server.leases


def names_in(connection, path):
    status, listed = exchange(connection, "GET", path)
    assert status == 200, listed
    return listed["kind"], tuple((item["metadata"]["name"], *item) for item in listed["items"])


def test_a_list_comes_in_every_order():
    def listed(driven):
        for name in "abc":
            exchange(our_connection(driven), "POST", MAPS, {"metadata": {"name": name}})
        return names_in(our_connection(driven), MAPS)

    assert len(every_outcome(KubernetesServer, listed)) == 6


@pytest.mark.full
@pytest.mark.parametrize("collection", [LEASES, MAPS])
def test_a_list_selects_what_kubernetes_does(real, collection):
    random = Random(0)
    terms = ["a", "!a", "a=x", "a==y", "b!=x", "b=", "a in (x, y)", "b notin (y)", " b = x"]
    fields = ["", "", "metadata.name=listed1", "metadata.name!=listed2,metadata.namespace==default"]
    with closing(real.connect()) as theirs:
        ours = our_connection(Driven(KubernetesServer))
        for k in range(9):
            labels = {key: random.choice(["x", "y", ""]) for key in "ab" if random.random() < 0.7} | {"listed": ""}
            body = {"metadata": {"name": f"listed{k}", "labels": labels}}
            path = collection.replace("default", random.choice(["default", "kube-public"]))
            assert exchange(ours, "POST", path, body)[0] == exchange(theirs, "POST", path, body)[0] == 201

        for _ in range(100):
            selector = ",".join(["listed", *random.sample(terms, random.randrange(3))])
            query = urlencode({"labelSelector": selector, "fieldSelector": random.choice(fields), "limit": 500})
            path = f"{random.choice([collection, collection.replace('/namespaces/default', '')])}?{query}"
            assert names_in(ours, path) == names_in(theirs, path), path


def is_part(part, whole):
    if isinstance(part, dict):
        return all(name in whole and is_part(value, whole[name]) for name, value in part.items())
    if isinstance(part, list):
        return all(any(is_part(item, other) for other in whole) for item in part)
    return part == whole


@pytest.mark.full
def test_discovery_is_a_part_of_that_of_kubernetes(real):
    with closing(real.connect()) as theirs:
        ours = our_connection(Driven(KubernetesServer))
        for path in ("/api", "/api/v1/", "/apis", "/apis/coordination.k8s.io", "/apis/coordination.k8s.io/v1"):
            assert is_part(exchange(ours, "GET", path)[1], exchange(theirs, "GET", path)[1]), path
        assert exchange(ours, "GET", "/version/")[1].keys() <= exchange(theirs, "GET", "/version/")[1].keys()


@pytest.mark.full
def test_an_unusual_request_is_refused_or_fails_only_as_in_kubernetes(real):
    medias = [JSON, MERGE, "Application/JSON", f"{JSON}; charset=utf-8", "text/plain", "*/*", None]
    requests = product([LEASES, MAPS], ["GET", "POST", "PUT", "PATCH", "DELETE"], medias, range(4))
    differences = []
    compared = set()
    with closing(real.connect()) as theirs:
        for number, (collection, method, media, kind) in enumerate(requests):
            ours = our_connection(Driven(KubernetesServer))
            name = {"name": f"unusual{number}"}
            for connection in (ours, theirs) if method != "POST" else ():
                exchange(connection, "POST", collection, {"metadata": name})
            extras = {"creationTimestamp": None, "generation": 1, "managedFields": []}
            body = [None, {}, {"metadata": name | extras, "status": {}}, {"metadata": name, "apiVersion": "v1"}][kind]
            request = method, collection if method == "POST" else f"{collection}/{name['name']}", body, media
            with suppress(ModelMistake):
                statuses = [exchange(connection, *request)[0] for connection in (ours, theirs)]
                compared.add(method)
                if (statuses[0] < 300) != (statuses[1] < 300):
                    differences.append(f"{request}: {statuses}")
    assert {"GET", "POST", "PUT"} <= compared
    assert not differences, "\n".join(differences)


def test_the_first_request_after_a_restart_may_be_forbidden_and_then_has_no_effect():
    def statuses(driven):
        driven.server.on_restart()
        return tuple(exchange(our_connection(driven), "POST", LEASES, {"metadata": {"name": "a"}})[0] for _ in range(2))

    assert every_outcome(KubernetesServer, statuses) == {(201, 409), (403, 201)}
