"""Two clients that race, on a real store or on its model. Each function returns what its client has seen."""

import fcntl
import os
from contextlib import suppress

LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"


def redis_register(client, name, me):
    client.sadd(name, f"{name}-{me}")
    return [member[-1] for member in client.eval("return redis.call('smembers', KEYS[1])", 1, name)]


def redis_transaction(client, name, me):
    from redis import WatchError

    with client.pipeline() as pipeline, suppress(WatchError):
        pipeline.watch(name)
        old = pipeline.get(name)
        pipeline.multi()
        return old, pipeline.set(name, me).execute()


def redis_lock(client, name, me):
    return client.set(name, me, nx=True), client.get(name), client.delete(name)


def zookeeper_register(client, name, me):
    mine = client.create(f"/{name}/candidate-", ephemeral=True, sequence=True, makepath=True)
    return mine[-1], [child[-1] for child in client.get_children(f"/{name}")]


def zookeeper_version(client, name, me):
    from kazoo.exceptions import BadVersionError, NodeExistsError

    with suppress(NodeExistsError):
        client.create(f"/{name}")
    old, stat = client.get(f"/{name}")
    with suppress(BadVersionError):
        return old, client.set(f"/{name}", b"%d" % me, stat.version).version


def kubernetes_register(call, name, me):
    call("POST", LEASES, {"metadata": {"name": f"{name}-{me}", "labels": {"race": name}}})
    return [item["metadata"]["name"][-1] for item in call("GET", f"{LEASES}?labelSelector=race={name}")[1]["items"]]


def kubernetes_version(call, name, me):
    created, _ = call("POST", LEASES, {"metadata": {"name": name}})
    _, lease = call("GET", f"{LEASES}/{name}")
    return created, lease["spec"], call("PUT", f"{LEASES}/{name}", lease | {"spec": {"holderIdentity": str(me)}})[0]


def kubernetes_delete(call, name, me):
    written, _ = call("PUT", f"{LEASES}/{name}", {"metadata": {"name": name}})
    return written, call("DELETE", f"{LEASES}/{name}")[0]


def directory_register(folder, name, me):
    os.mkdir(f"{folder}/{name}-{me}")
    return [entry[-1] for entry in os.listdir(folder) if entry[:-2] == name]


def directory_lock(folder, name, me):
    with open(f"{folder}/{name}", "ab+", buffering=0) as file, suppress(BlockingIOError):
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        file.write(b"%d" % me)
        file.seek(0)
        return file.read(2)
