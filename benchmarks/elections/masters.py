"""A failover as in Redis Cluster: a replica needs a majority of the masters, and each votes once in an epoch."""

from conclave import Anything, Election, Map, Network, Param, Set, receive, rule, when, within


class Masters(Election):
    again = Param(False, "a master votes again in the epoch of its last vote")

    is_master = Map(Election.Node, bool, initial=Anything)
    epoch = Map(Election.Node, int)
    last_vote = Map(Election.Node, int)
    acks = Map(Election.Node, Set(Election.Node))
    promoted = Map(Election.Node, bool)
    requests = Network(Election.Node, carries=int)
    answers = Network(Election.Node, carries=int)

    def masters(self):
        return [j for j in self.Node if self.is_master[j]]

    @rule(i=Election.Node)
    def start_failover(self, i):
        when(not self.is_master[i] and not self.promoted[i])
        within(self.epoch[i] < 2)
        self.epoch[i] += 1
        self.acks[i].clear()
        for master in self.masters():
            self.requests.send(i, master, self.epoch[i])

    @receive(requests)
    def on_request(self, i, sender, epoch):
        if epoch > self.last_vote[i] or (self.again and epoch == self.last_vote[i]):
            self.last_vote[i] = epoch
            self.answers.send(i, sender, epoch)

    @receive(answers)
    def on_answer(self, i, sender, epoch):
        if epoch != self.epoch[i]:
            return
        self.acks[i].add(sender)
        needed = len(self.masters()) // 2 + 1
        if len(self.acks[i]) >= needed:
            self.promoted[i] = True

    def is_leader(self, i):
        return self.promoted[i]

    def term_of(self, i):
        return self.epoch[i]
