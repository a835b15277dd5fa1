"""A job under a lock of Consul. It holds with n=2; with work=20, the session ends first, and a second job begins."""

import json
import time
from urllib.request import Request, urlopen

from consul_server import Consul

from conclave import Param, Party, Program


def put(path, body=None):
    with urlopen(Request(f"http://consul:8500/v1/{path}", json.dumps(body).encode(), method="PUT")) as reply:
        return json.load(reply)


class Job(Program):
    store = Party("consul", actor=Consul)
    work = Param(5, "seconds that the job takes")
    claims = ("uniqueness",)

    def main(self):
        time.sleep(15 * self.me)
        session = put("session/create", {"TTL": "10s"})["ID"]
        if put(f"kv/job?acquire={session}"):
            self.leader = self.me
            time.sleep(self.work)
            self.leader = None
