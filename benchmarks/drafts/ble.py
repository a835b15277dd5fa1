"""Omni-Paxos ballot leader election. A heartbeat round is one step; a ballot is (number, pid)."""

from conclave import Bool, Election, Map, Optional, rule, when, within

Node = Election.Node


class BLE(Election):
    number = Map(Node, int)
    connected = Map(Node, Bool)  # quorum-connected
    leader = Map(Node, Optional(tuple[int, Node]))

    def ballot(self, j):
        return (self.number[j], j)

    @rule(i=Node)
    def heartbeat_round(self, i):
        replies = [j for j in self.Node if j == i or not self.suspects(i, j)]
        before = (self.connected[i], self.number[i], self.leader[i])
        self.check_leader(i, replies)
        when(before != (self.connected[i], self.number[i], self.leader[i]))

    def check_leader(self, i, replies):
        self.connected[i] = len(replies) > self.n // 2
        if not self.connected[i]:
            return
        candidates = [self.ballot(j) for j in replies if self.connected[j]]
        top = max(candidates)
        current = self.leader[i]
        if current is not None and top < current:
            within(current[0] < 2)
            self.number[i] = current[0] + 1
        elif current is None or top > current:
            self.leader[i] = top

    def is_leader(self, i):
        return self.leader[i] == self.ballot(i)

    def leader_of(self, i):
        if self.leader[i] is None:
            return None
        _, pid = self.leader[i]
        return pid

    def term_of(self, i):
        if self.leader[i] is None:
            return 0
        number, pid = self.leader[i]
        return number * self.n + pid + 1
