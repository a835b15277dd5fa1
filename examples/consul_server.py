"""A server of your own: the sessions of Consul, and acquire on its keys. consul_job.py uses it.

It leaves out the lock delay, and ends a session at its TTL, the earliest moment that Consul allows.
"""

from conclave import HttpServer


class Consul(HttpServer):
    port = 8500

    def on_start(self):
        self.ttls = self.disk.setdefault("_ttls", {})  # of each session, in milliseconds
        self.holders = self.disk.setdefault("_holders", {})  # the session that holds each key
        self.left = dict(self.ttls)

    def respond(self, request):
        match request.method, request.path.split("/", 3)[2:]:
            case "PUT", ["session", "create"]:
                self.disk["sessions"] = self.disk.get("sessions", 0) + 1
                session = f"session-{self.disk['sessions']}"
                self.left[session] = self.ttls[session] = 1000 * int(request.json()["TTL"].removesuffix("s"))
                return 200, {"ID": session}
            case "PUT", ["session", rest] if rest.startswith("renew/"):
                session = rest.removeprefix("renew/")
                if session not in self.ttls:
                    return 404, b"session not found"
                self.left[session] = self.ttls[session]
                return 200, [{"ID": session}]
            case "PUT", ["kv", key] if "acquire" in request.query:
                session = request.query["acquire"]
                if session not in self.ttls:
                    return 500, b"invalid session"
                return 200, self.holders.setdefault(key, session) == session
            case _:
                return self.refuse(f"{request.method} {request.path}")

    def deadlines(self):
        return self.left.values()

    def on_elapsed(self, milliseconds):
        self.left = {session: max(left - milliseconds, 0) for session, left in self.left.items()}

    def on_deadline(self):
        for session in [session for session, left in self.left.items() if left == 0]:
            del self.left[session], self.ttls[session]
        for key in [key for key, session in self.holders.items() if session not in self.ttls]:
            del self.holders[key]
