"""Models whose properties are false in real time, although few runs or none of the model show it."""

from conclave import (
    Crashes,
    Network,
    Param,
    Range,
    Var,
    atom,
    eventually,
    eventually_always,
    invariant,
    receive,
    restart_timer,
    rule,
    temporal,
    timeout,
    when,
    within,
)

Node = Crashes.Node


class Alarm(Crashes):
    """The alarm rings after 3, whatever else goes on."""

    n = Param(2)
    slow_links = Param(0)
    has_rung = Var(bool)

    @timeout(after=3)
    def ring(self):
        when(not self.has_rung)
        self.has_rung = True

    def is_ringing(self):
        return self.has_rung

    @invariant
    def silent(self):
        return not self.has_rung

    @temporal
    def silent_in_the_end(self):
        return eventually_always(self.silent)

    @temporal
    def silent_once(self):
        """This is true in the initial state, so its proof says nothing about time."""
        return eventually(self.silent)


class PingPong(Alarm):
    net = Network(Node, carries=None)
    has_served = Var(bool)

    @timeout(after=1)
    def serve(self):
        when(not self.has_served)
        self.has_served = True
        self.net.send(0, 1, None)

    @receive(net)
    def hit_back(self, i, sender, message):
        self.net.send(i, sender, None)


class ZeroPeriod(Alarm):
    @timeout(i=Node, after=0)
    def spin(self, i):
        pass


class BusyPrompt(Alarm):
    @rule(i=Node, prompt=True)
    def spin(self, i):
        pass


class BoundedBeats(Alarm):
    beats = Var(Range(2))

    @timeout(after=1)
    def beat(self):
        within(self.beats < 1)
        self.beats += 1


class Crowd(Crashes):
    """If there are more timers than ``longest``, they tie again and again."""

    slow_links = Param(0)
    longest = Param(2)
    is_over = Var(bool)

    @timeout(i=Node, after=(1, longest), random=True)
    def retry(self, i):
        when(not self.is_over)

    @temporal
    def ends(self):
        return eventually(atom(lambda m: m.is_over, "it is over"))


class OptionalExit(Crowd):
    @rule(fair=None)
    def give_up(self):
        self.is_over = True


class LuckyContest(Crowd):
    """Node 2 may win every contest."""

    is_open = Var(bool)
    net = Network(Node, carries=None)

    @timeout(after=1)
    def ask(self):
        when(not self.is_open)
        self.is_open = True
        self.net.send(0, 1, None)
        self.net.send(2, 1, None)

    @receive(net)
    def hear(self, i, sender, message):
        if self.is_open and sender == 0:
            self.is_over = True
        self.is_open = False


class FairReturn(Crashes):
    """Ties stop only if node 1 never takes its fair step."""

    longest = Param(2)
    is_crowded = Var(bool)

    @timeout(i=Node, after=(1, longest), random=True)
    def retry(self, i):
        when(self.is_crowded)

    @timeout(after=longest + 1)
    def calm_down(self):
        self.is_crowded = False

    @rule(i=Node)
    def act(self, i):
        if i == 1 and not self.is_crowded:
            self.is_crowded = True
            restart_timer(self.calm_down)

    @temporal
    def ends(self):
        return eventually(atom(lambda m: m.n == 0, "no node is left"))


class BoundedCrowd(Crowd):
    rounds = Var(int)

    def retry(self, i):
        super().retry(i)
        within(self.rounds < 9)
        self.rounds += 1


class BoundedContest(BoundedCrowd, LuckyContest):
    pass
