import socket
import time

from conclave import Program


class Hasty(Program):
    """Node 0 leads after a second. Node 1 leads if it has not heard of that in time."""

    def main(self):
        endpoint = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        endpoint.bind(("127.0.0.1", 7000 + self.me))
        if self.me == 0:
            time.sleep(1)
            self.leader = 0
            endpoint.sendto(b"lead", ("127.0.0.1", 7001))
        else:
            endpoint.settimeout(3)
            try:
                endpoint.recv(10)
                self.leader = 0
            except TimeoutError:
                self.leader = 1
            endpoint.settimeout(None)
        endpoint.recv(10)
