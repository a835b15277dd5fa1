"""The features of the language, each as a function that adds it to a draft.

``test_features.py`` fails for a name, keyword, parameter or method of the language that none of them uses.
"""

from dataclasses import replace
from random import Random

from tests.reductions.draft import HANDLERS, NODE, STEPS, Draft, Feature, Shape

FEATURES: dict[str, Feature] = {}
_NEED_TIME: set[str] = set()


def feature(function: Feature) -> Feature:
    FEATURES[function.__name__] = function
    return function


def timed_feature(function: Feature) -> Feature:
    """Declare a feature that needs durations."""
    _NEED_TIME.add(function.__name__)
    return feature(function)


def draw(rng: Random, shape: Shape, *names: str) -> str:
    """Return the source of a draft with these features."""
    draft = Draft(rng, replace(shape, is_timed=shape.is_timed or not _NEED_TIME.isdisjoint(names)))
    for name in names:
        FEATURES[name](draft)
    return draft.source()


@feature
def nothing_more(draft: Draft) -> None:
    pass


# Receipts.


def _wire(
    draft: Draft, name: str, options: str = "", guard: str = "", of_network: str = "", is_once: bool = False
) -> None:
    """Add a further network, on which a handler sends. If its messages may stay, each node must send only once."""
    draft.declare(name, f"Network({NODE}, carries=Range(2){of_network})")
    lines = [f"when({guard})"] * bool(guard) + [draft.trace(), f"if message:\n    {draft.change()}"]
    draft.define(f"receive({name}{options})", f"on_{name}(self, i, sender, message)", *lines)
    send = f"self.{name}.send(i, {draft.peer()}, int({draft.condition()}))"
    draft.act(draft.once(send) if is_once else send, steps=["on_beat", "on_beat", "on_claim"])


@feature
def second_network(draft: Draft) -> None:
    _wire(draft, "wire")


@feature
def broadcast(draft: Draft) -> None:
    draft.declare("radio", f"Network({NODE}, carries=Bool)")
    draft.define("receive(radio)", "on_radio(self, i, sender, message)", draft.trace())
    targets = draft.rng.choice(["", f", to=[{draft.peer()}]"])
    draft.act(draft.once(f"self.radio.broadcast(i, bool({draft.condition()}){targets})"), steps=["on_beat", "on_claim"])


@timed_feature
def prompt_receipt(draft: Draft) -> None:
    _wire(draft, "hot_line", ", prompt=True")


@timed_feature
def prompt_kind(draft: Draft) -> None:
    """A prompt message waits behind one that is not."""
    draft.declare("mail", f"Network({NODE}, carries=Bool)")
    draft.define("receive(mail)", "on_letter(self, i, sender, message)", "when(not message)")
    draft.define("receive(mail, prompt=True)", "on_express(self, i, sender, message)", "when(message)", draft.trace())
    peer = draft.peer()
    draft.act(f"self.mail.send(i, {peer}, False)", f"self.mail.send(i, {peer}, True)", steps=STEPS[:2])


@timed_feature
def prompt_in_some_states(draft: Draft) -> None:
    _wire(draft, "pager")
    lines = draft.methods["on_pager"].lines
    guard = f"when({draft.condition()})"
    draft.define("receive(pager, prompt=True)", "on_alert(self, i, sender, message)", guard, *lines)


@feature
def guarded_receipt(draft: Draft) -> None:
    guard = draft.rng.choice(["", "message == 1 or "]) + draft.condition()
    _wire(draft, "inbox", guard=guard, is_once=True)


@feature
def optional_receipt(draft: Draft) -> None:
    _wire(draft, "gossip", ", fair=None", is_once=True)


@feature
def strong_receipt(draft: Draft) -> None:
    draft.add_option("on_message", 'fair="strong"')


@feature
def receipt_with_choice(draft: Draft) -> None:
    _wire(draft, "offer")
    signature = "on_offer(self, i, sender, message, takes)"
    draft.define("receive(offer, takes=Bool)", signature, f"if takes: {draft.change()}")


# Rules and timeouts.


def _effect(draft: Draft) -> list[str]:
    return [draft.rng.choice([draft.change, draft.trace])(), *["self.tell_all(i, 2)"] * (draft.rng.random() < 0.5)]


def _errand(draft: Draft, name: str, decorator: str, parameters: str = "i") -> None:
    """Add a step that waits for another to ask for it."""
    draft.declare(f"must_{name}", f"Map({NODE}, bool)")
    lines = f"when(self.must_{name}[i])", f"self.must_{name}[i] = False", *_effect(draft)
    draft.define(decorator, f"{name}(self, {parameters})", *lines)
    draft.act(f"self.must_{name}[i] = True", steps=STEPS[:4])


@feature
def plain_rule(draft: Draft) -> None:
    _errand(draft, "work", f"rule(i={NODE}, fair={draft.rng.choice(['weak', 'strong', None])!r})")


@feature
def group_of_fair_steps(draft: Draft) -> None:
    fair = f"{draft.rng.choice(['weak', 'strong'])} per {draft.rng.choice(['rule', 'node', 'rule and node'])}"
    _errand(draft, "share", f"rule(i={NODE}, k=Bool, fair={fair!r})", "i, k")
    draft.methods["share"].lines.append(f"if k: {draft.change()}")


@timed_feature
def prompt_rule(draft: Draft) -> None:
    _errand(draft, "hurry", f"rule(i={NODE}, prompt=True)")


@feature
def step_of_another_process(draft: Draft) -> None:
    if draft.rng.random() < 0.5:
        _errand(draft, "help", f"rule(i={NODE}, by=None)")
    else:
        _errand(draft, "help", f"rule(i={NODE}, j={NODE}, by='j')", "i, j")


@feature
def own_fault(draft: Draft) -> None:
    draft.parameters["slips"] = 1
    draft.define(f"fault(i={NODE})", "slip(self, i)", f"when({draft.condition()})", *_effect(draft))


@timed_feature
def short_timeout(draft: Draft) -> None:
    after = draft.rng.choice([0, 0, (0, 1), 1, (1, 2)])
    _errand(draft, "delay", f"timeout(i={NODE}, after={after})")


@feature
def timeout_without_duration(draft: Draft) -> None:
    option = draft.rng.choice(["", ", fair='weak'", ", prompt=True"][: 3 - draft.shape.is_timed])
    _errand(draft, "tire", f"timeout(i={NODE}{option})")


@timed_feature
def timer_for_each_peer(draft: Draft) -> None:
    lines = "when(i != j and self.mode[i] == 2)", draft.change()
    draft.define(f"timeout(i={NODE}, j={NODE}, after={draft.patience + 1})", "miss(self, i, j)", *lines)
    draft.act("restart_timer(self.miss, i, sender)", steps=HANDLERS)


@timed_feature
def computed_duration(draft: Draft) -> None:
    after = f"lambda m, i: {draft.patience} + {draft.rng.randint(1, 2)} * m.{draft.rng.choice(['mark', 'mode'])}[i]"
    draft.methods["stand"].decorator = f"timeout(i={NODE}, after={after})"


@timed_feature
def random_duration(draft: Draft) -> None:
    after = draft.patience, draft.patience + 3 * draft.latency + 3
    draft.methods["stand"].decorator = f"timeout(i={NODE}, after={after}, random=True)"


@timed_feature
def timer_of_no_process(draft: Draft) -> None:
    _errand(draft, "sweep", f"timeout(i={NODE}, after={draft.period - 1}, by=None)")


@feature
def random_choice(draft: Draft) -> None:
    coin = draft.rng.choice(["Uniform(Bool)", "Weighted({True: 0.25, False: 0.75})"])
    decorator = f"timeout(i={NODE}, coin={coin}, after=1)" if draft.shape.is_timed else f"rule(i={NODE}, coin={coin})"
    _errand(draft, "toss", decorator, "i, coin")
    draft.methods["toss"].lines.append("if coin: self.mode[i] = 0")
    if draft.rng.random() < 0.5:
        draft.declare("claims", "with_probability_1('termination', 'recovery', besides=all_but('validity'))")


@feature
def bound(draft: Draft) -> None:
    draft.declare("rounds", f"Map({NODE}, Range(3))")
    draft.act(f"within(self.rounds[i] < {draft.rng.randint(1, 2)})", "self.rounds[i] += 1", steps=["stand", "on_claim"])


@feature
def assertion(draft: Draft) -> None:
    draft.act(f"assert self.mode[i] != {draft.rng.randrange(3)} or self.mark[i] != {draft.rng.randint(1, 2)}")


# Networks.


@feature
def losses(draft: Draft) -> None:
    draft.parameters["losses"] = 1


@feature
def duplicates(draft: Draft) -> None:
    draft.parameters["duplicates"] = 1


@feature
def any_order(draft: Draft) -> None:
    draft.parameters["order"] = draft.rng.choice(["ANY", "Order.ANY"])


@feature
def unreliable_network(draft: Draft) -> None:
    faults = ["order=FIFO, losses=UNLIMITED", "order=ANY, losses=UNLIMITED, duplicates=UNLIMITED"]
    _wire(draft, "radio", of_network=f", {draft.rng.choice(faults[: 2 - draft.shape.is_timed])}", is_once=True)


@feature
def capacity(draft: Draft) -> None:
    draft.network_options = f", capacity={draft.rng.randint(2, 5)}"


@feature
def look_into_link(draft: Draft) -> None:
    ends = draft.rng.choice([f"i, {draft.peer()}", f"{draft.peer()}, i"])
    draft.ask(draft.rng.choice([f"self.net.count({ends}) > 0", f"any(m.kind for m in self.net.between({ends}))"]))


@feature
def empty_link(draft: Draft) -> None:
    drops = [f"self.net.drop(i, {draft.peer()})", f"self.net.drop({draft.peer()}, i)", "self.disconnect(i)"]
    draft.act(draft.rng.choice(drops))


@feature
def message_to_oneself(draft: Draft) -> None:
    draft.act("self.tell(i, i, 2)", steps=STEPS[:4])


@feature
def message_for_another(draft: Draft) -> None:
    draft.act(f"self.tell({draft.peer()}, i, 2)", steps=STEPS[:4])


# Faults.


@feature
def crashes(draft: Draft) -> None:
    draft.parameters["crashes"] = draft.rng.choice([1, 1, 1, 2])
    draft.extend("forget(self, i)", draft.rng.choice(["pass", "self.mode[i] = 0", "self.mark[i] = 0"]))


@feature
def restarts(draft: Draft) -> None:
    crashes(draft)
    draft.parameters |= {"crashes": 1, "restarts": 1}
    draft.extend("wake(self, i)", *_effect(draft))


@feature
def unusual_budget(draft: Draft) -> None:
    crashes(draft)
    if draft.rng.random() < 0.5:
        draft.parameters["crashes"] = "UNLIMITED"
    else:
        draft.extend("forget(self, i)", f"if {draft.condition()}: self.crashes_left = 1")


@feature
def own_meaning_of_alive(draft: Draft) -> None:
    crashes(draft)
    meaning = draft.rng.choice(["or i == 1", f"or {draft.condition()}", "and self.mark[i] != 2"])
    draft.define("override", "is_alive(self, i)", f"return self.alive[i] {meaning}")


@feature
def last_words(draft: Draft) -> None:
    crashes(draft)
    draft.extend("forget(self, i)", "self.tell_all(i, 2)")


def _crash_only_if(draft: Draft, condition: str) -> None:
    crashes(draft)
    draft.define("", "crash(self, i)", f"when({condition})", "super().crash(i)")


@feature
def guarded_crash(draft: Draft) -> None:
    _crash_only_if(draft, draft.condition())


@feature
def replaced_fault(draft: Draft) -> None:
    draft.parameters["crashes"] = 1
    lines = "when(self.alive[i] and self.crashes_left > 0)", "self.crashes_left -= 1", "self.alive[i] = False"
    draft.define(f"override\n@fault(i={NODE})", "crash(self, i)", *lines)


@feature
def partial_sends(draft: Draft) -> None:
    draft.parameters |= {"crashes": 1, "partial_sends": True}


@feature
def failure_detector(draft: Draft) -> None:
    crashes(draft)
    query = draft.rng.choice(["suspects(i, {})", "is_alive({})", "is_up({})", "never_returns({})"])
    draft.ask(f"self.{query.format(draft.peer())}")


@feature
def wrong_suspicions(draft: Draft) -> None:
    draft.parameters["wrong_suspicions"] = 1
    draft.ask(f"self.suspects(i, {draft.peer()})")


@timed_feature
def pauses(draft: Draft) -> None:
    draft.parameters |= {"pauses": 1, "longest_stall": draft.period}
    draft.ask(f"self.is_paused({draft.peer()})")


@timed_feature
def hangs(draft: Draft) -> None:
    draft.parameters |= {"hangs": 1, "longest_stall": draft.period}
    if draft.rng.random() < 0.3:
        _errand(draft, "write", f"rule(i={NODE}, may_hang=True)")
    else:
        draft.add_option(draft.rng.choice(["beat", "on_message"]), "may_hang=True")
    draft.ask("self.is_hung(i)")


@feature
def partitions(draft: Draft) -> None:
    draft.parameters[draft.rng.choice(["partitions", "broken_links"])] = 1
    if draft.shape.is_timed and draft.rng.random() < 0.5:
        draft.parameters["longest_outage"] = draft.period


@feature
def lasting_cuts(draft: Draft) -> None:
    match draft.rng.randrange(3):
        case 0:
            draft.parameters["cut_links"] = 1
        case 1:
            draft.declare("links", "'any'")
        case _:
            draft.act(f"self.break_link(i, {draft.peer()})", steps=["on_claim", "on_answer"])
    draft.ask(f"self.are_linked(i, {draft.peer()})")


@feature
def topology(draft: Draft) -> None:
    draft.define("override", "has_link(self, i, j)", "return abs(i - j) <= 1")
    if draft.rng.random() < 0.5:
        draft.define("", "can_hear(self, i, leader)", "return True")


@feature
def relay(draft: Draft) -> None:
    """The messages to one node pass another, which may crash."""
    relay, target = draft.rng.sample(range(draft.shape.n), 2)
    _crash_only_if(draft, draft.rng.choice([f"i == {relay}", f"i == {relay}", "True"]))
    draft.define(
        "", "reaches(self, i, j)", f"return super().reaches(i, j) and (j != {target} or self.is_alive({relay}))"
    )


@feature
def deaf_node(draft: Draft) -> None:
    end = draft.rng.choice("ij")
    draft.define("", "reaches(self, i, j)", f"return super().reaches(i, j) and self.mark[{end}] != 2")
    draft.define("", "can_hear(self, i, leader)", "return True")


@timed_feature
def stall(draft: Draft) -> None:
    draft.parameters["slow_links"] = draft.rng.choice([1, 1, 2])
    draft.parameters["longest_stall"] = draft.rng.randint(1, draft.period)


@timed_feature
def early_timeouts(draft: Draft) -> None:
    draft.parameters["early_timeouts"] = 1


@timed_feature
def late_starts(draft: Draft) -> None:
    draft.parameters["start_within"] = draft.rng.randint(1, draft.period)


@timed_feature
def drift(draft: Draft) -> None:
    draft.parameters["drift"] = 1
    if draft.rng.random() < 0.3:
        draft.ask("self.drifted() > 0")


@timed_feature
def drift_rate(draft: Draft) -> None:
    draft.declare("drift_rate", "0.1")


@timed_feature
def suspends(draft: Draft) -> None:
    draft.declare("suspends", "1")
    draft.declare("suspend_length", str(draft.period))


@timed_feature
def finer_tick(draft: Draft) -> None:
    draft.parameters["resolution"] = 0.5
    draft.declare("time_unit", "'s'")


# External processes.


@feature
def party(draft: Draft) -> None:
    draft.declare("store", "Party('store')")
    draft.declare("calls", f"Network({NODE}, store, carries=None)")
    draft.define("receive(calls, at=store)", "serve(self, i, sender, message)", "self.calls.send(i, sender, None)")
    draft.define("receive(calls)", "on_reply(self, i, sender, message)", draft.change())
    draft.act("self.calls.send(i, self.store, None)", steps=["stand", "on_claim"])


@feature
def party_with_faults(draft: Draft) -> None:
    draft.declare("is_locked", "Var(bool)")
    draft.act("if self.reaches(i, self.vault) and self.is_up(self.vault):\n    self.is_locked = True")
    draft.ask("self.is_locked")
    if draft.rng.random() < 0.5:
        draft.declare("vault", "Party('vault')")
        draft.parameters["party_cuts"] = 1
        return
    draft.declare("vault", "Party('vault', crashes=1, restarts=1)")
    draft.define("", "forget_party(self, party)", "self.is_locked = False")
    draft.define("", "wake_party(self, party)", "self.is_locked = False")


@feature
def group_of_parties(draft: Draft) -> None:
    draft.declare("Disk", "Party('disk', count=2)")
    draft.declare("is_written", "Map(Disk, bool)")
    draft.define("rule(d=Disk)", "flush(self, d)", "when(not self.is_written[d])", "self.is_written[d] = True")
    draft.ask("any(self.is_written[d] for d in self.Disk)")


@feature
def coordination(draft: Draft) -> None:
    draft.base = "Coordination"
    draft.act("if self.can_call(i) and self.position(i) is None:\n    self.create(i)", steps=["stand"])
    draft.ask("self.position(i) == 0")


# Variables.


@feature
def collections_of_nodes(draft: Draft) -> None:
    kind, add = draft.rng.choice([("Set", "add"), ("Bag", "add"), ("Fifo", "append")])
    draft.declare("heard", f"Map({NODE}, {kind}({NODE}))")
    draft.act(f"if sender not in self.heard[i]:\n    self.heard[i].{add}(sender)", steps=HANDLERS[1:])
    draft.ask("len(self.heard[i]) == self.n - 1")


@feature
def remembered_node(draft: Draft) -> None:
    draft.declare("known", f"Map({NODE}, Optional({NODE}))")
    draft.act("self.known[i] = sender", steps=["on_beat"])
    draft.act("if self.known[i] is not None:\n    self.tell(i, self.known[i], 2)", steps=["stand", "on_claim"])
    draft.define("", "leader_of(self, i)", "return i if self.mode[i] == 2 else self.known[i]")


@feature
def shared_variable(draft: Draft) -> None:
    draft.declare("last", "Var(Bool)")
    draft.act("self.last = self.mode[i] == 2")
    draft.ask("self.last")


@feature
def variable_of_another(draft: Draft) -> None:
    if draft.rng.random() < 0.5:
        draft.ask(f"self.mode[{draft.peer()}] == 2")
    else:
        draft.act(draft.change().replace("[i]", f"[{(peer := draft.peer())}]").replace(", i)", f", {peer})"))


@feature
def initial_values(draft: Draft) -> None:
    initial = draft.rng.choice(["Anything", "Among([0, 1])", "Permutations"])
    draft.declare("rank", f"Map({NODE}, Range(n), initial={initial})")
    draft.define("initial", "has_few_high_ranks(self)", "return sum(self.rank[i] > 0 for i in self.Node) < self.n")
    draft.ask("self.rank[i] == 0")


@feature
def parameter_of_each_node(draft: Draft) -> None:
    draft.declare("weight", f"Param({draft.rng.randrange(2)}, per={NODE})")
    draft.ask("self.weight[i] > 0")


@feature
def bounded_terms(draft: Draft) -> None:
    draft.terms = "ladder"


@feature
def counter(draft: Draft) -> None:
    draft.terms = "counter"


@feature
def growing_int(draft: Draft) -> None:
    draft.terms = "int"
    if draft.rng.random() < 0.5:
        draft.methods["on_message"].lines.insert(0, f"if message.term > self.term[i] + 1: {draft.change()}")


@timed_feature
def timer(draft: Draft) -> None:
    draft.declare("lease", f"Timer({NODE}, most={draft.period})")
    draft.act(f"self.lease[i] = {draft.period}", steps=["stand", "on_claim"])
    draft.ask("self.lease[i] > 0")


@timed_feature
def instant(draft: Draft) -> None:
    clock = draft.rng.choice(["now", "monotonic"])
    draft.declare("seen_at", f"Map({NODE}, Instant, initial=START)")
    draft.act(f"self.seen_at[i] = self.{clock}(i)", steps=["stand", "on_claim"])
    draft.ask(f"self.{clock}(i) - self.seen_at[i] > {draft.period}")


@timed_feature
def wall_clocks(draft: Draft) -> None:
    draft.declare("ends_at", "Var(Instant)")
    draft.declare("skew", "1")
    ends_at = f"self.now(i) + {draft.period}"
    if draft.rng.random() < 0.5:
        draft.declare("clock_steps", "1")
    else:
        draft.declare("truncate", "Truncation(2)")
        ends_at = f"self.truncate({ends_at})"
    draft.act(f"self.ends_at = {ends_at}", steps=["stand"])
    draft.ask("self.now(i) < self.ends_at")


# Properties.


@feature
def quorum(draft: Draft) -> None:
    crashes(draft)
    draft.define("", "can_elect(self)", "return self.majority_is_up()")


@feature
def further_observers(draft: Draft) -> None:
    rights = [draft.condition(), "all(not self.is_alive(j) for j in self.Node if j < i)"]
    draft.define("", "is_rightful(self, i)", f"return {draft.rng.choice(rights[: 2 - draft.shape.is_symmetric])}")
    draft.define("", "announces(self)", f"return {draft.rng.random() < 0.5}")
    draft.define("", "takes_turns(self)", f"return {draft.rng.random() < 0.5}")


@timed_feature
def time_limit(draft: Draft) -> None:
    crashes(draft)
    draft.parameters["leader_within"] = draft.patience + draft.rng.randint(0, 2 * draft.period)


@feature
def stale_leader(draft: Draft) -> None:
    draft.parameters["cut_links"] = 1
    draft.declare("claims", "('uniqueness', 'recovery', 'no stale leader')")


@feature
def deadlock(draft: Draft) -> None:
    crashes(draft)
    draft.declare("claims", "('uniqueness', 'no deadlock')")


def _claim(draft: Draft, *formulas: str) -> None:
    """Add two of the formulas, with new predicates in place of p and q."""
    for formula in draft.rng.sample(formulas, 2):
        text = formula.format(p=draft.atom(), q=draft.atom())
        draft.define("temporal", f"claim_{len(draft.methods)}(self)", f"return {text}")


@feature
def liveness(draft: Draft) -> None:
    simple = (f"{operator}({{p}})" for operator in ("always", "eventually", "always_eventually", "eventually_always"))
    _claim(draft, *simple, "leads_to({p}, {q})", "implies(always_eventually({p}), always_eventually({q}))")


@feature
def nested_formulas(draft: Draft) -> None:
    binary = (f"{operator}({{p}}, {{q}})" for operator in ("until", "weak_until", "release"))
    _claim(draft, *binary, "always(implies({p}, next_({q})))")


@feature
def formulas_of_steps(draft: Draft) -> None:
    _claim(draft, "always_eventually(step('on_message'))", "leads_to(step('beat'), {p})", "eventually(step('beat'))")


@feature
def branching_time(draft: Draft) -> None:
    unary = (f"{operator}({{p}})" for operator in ("recoverable", "AG", "AF", "AX", "EG", "EF", "EX"))
    _claim(draft, *unary, "AU({p}, {q})", "EU({p}, {q})")


@feature
def witness(draft: Draft) -> None:
    test = f"any({draft.condition()} and self.mark[i] == {draft.rng.randrange(3)} for i in self.Node)"
    draft.define("reachable", "may_happen(self)", f"return {test}")


@feature
def property_of_steps(draft: Draft) -> None:
    test = f"all(after.mark[i] >= self.mark[i] or {draft.condition()} for i in self.Node)"
    draft.define("step_property", "keeps_marks(self, after)", f"return {test}")


@feature
def refinement(draft: Draft) -> None:
    draft.preamble = (
        "\nclass Latch(Model):\n    is_set = Var(bool)\n\n    @rule\n    def set(self): self.is_set = True\n"
    )
    draft.define("refines(Latch)", "latches(self)", "return {'is_set': any(self.mark[i] == 2 for i in self.Node)}")
