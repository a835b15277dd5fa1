from conclave import Actor


class Hasty(Actor):
    """Node 0 leads at once. The others lead if they have not heard of that in time."""

    def on_start(self):
        if self.me == 0:
            self.leader = 0
            for peer in range(1, self.n):
                self.send(peer, "lead")
        else:
            self.set_timer("wait", 2)

    def on_message(self, sender, message):
        self.leader = sender

    def on_timeout(self, name):
        if self.leader is None:
            self.leader = self.me
