from conclave import Election, Instant, Map, Var, timeout


class Row(Election):
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(4000, 5000))
    def acquire(self, i):
        if self.is_leader(i) or self.now(i) >= self.expires_at:
            self.expires_at = self.now(i) + 15000
            self.until[i] = self.expires_at - 500

    def is_leader(self, i):
        return self.now(i) < self.until[i]
