"""What the versions share: initial values, messages that one cannot take, gained fields, parties and timers."""

import pytest

from conclave import check
from conclave.errors import InternalError, ModelMistake
from conclave.loading.versions import merging
from tests.editing import edited
from tests.loading.versions.seats import SEATS, sign
from tests.loading.versions.smallest import HEAD, model

pytestmark = [
    pytest.mark.soundness,
    pytest.mark.costly,
    pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning"),
]


def test_an_initial_value_inside_a_map_is_that_of_the_old_version(upgrade):
    body = "    mark = Map(Election.Node, {})\n    def wake(self, i):\n        self.leads[i] = self.mark[i]\n"
    old, new = (model("", body.format(typ)) for typ in ("Var(bool, initial=Among([False, True]))", "bool"))
    assert sign(upgrade(old, new)) == "✗"


def test_anything_is_a_value_of_the_old_type(upgrade):
    body = "    mode = Var(Mode, initial=Anything)\n    def wake(self, i):\n"
    body += "        self.leads[i] = i == 0 or self.mode != Mode.A\n"
    old, new = (model(f'Mode = Enum("Mode", "{members}")', body) for members in ("A", "A B"))
    assert sign(upgrade(old, new)) == "✓"


SENDS = """
    net = Network(Election.Node, carries=Kind)
    has_sent = Var(bool)
    expected = Var(Kind)

    @rule(i=Election.Node)
    def offer(self, i):
        when(not self.has_sent)
        self.has_sent = self.leads[i] = {is_new}
        self.net.send(i, 1 - i, Kind.{first})
        self.net.send(i, 1 - i, Kind.GO) if {is_new} else None

    def accepts(self, kind):
        when(kind == Kind.GO)

    @receive(net)
    def on_message(self, i, sender, message):
        {guard}
        self.leads[i] |= message == Kind.GO and {obeys}
"""


@pytest.mark.parametrize(
    ("old_kinds", "guard"),
    [
        ("GO WAIT", "self.accepts(message)"),
        ("GO WAIT", "when(self.has_sent); kind = message; when(self.is_alive(sender) and kind == Kind.GO)"),
        ("GO WAIT", "if message != Kind.GO: when(False)"),
        ("GO", "self.accepts(message)"),
        ("GO", "when(message == self.expected)"),
    ],
)
def test_a_message_that_a_version_cannot_take_blocks_no_link(upgrade, old_kinds, guard):
    """A new leader sends WAIT and then GO, on which an old node leads."""
    old = edited(SENDS, "when(not self.has_sent)", "when(False)").format(is_new=0, first="GO", guard=guard, obeys=True)
    new = SENDS.format(is_new=True, first="WAIT", guard="pass", obeys=False)
    texts = model(f'Kind = Enum("Kind", "{old_kinds}")', old), model('Kind = Enum("Kind", "GO WAIT")', new)
    assert sign(upgrade(*texts)) == "✗"


def test_a_message_that_is_only_put_off_is_not_dropped(upgrade):
    old = edited(SEATS, "when(message == Kind.HELLO)", "when(self.leads[i] and message == Kind.HELLO)")
    assert not [rule.name for rule in check(upgrade(old, SEATS)).model.rules if rule.name.startswith("drop")]


def test_a_message_with_an_instant_is_dropped(upgrade):
    top = "class Lease(NamedTuple):\n    until: Instant\n    is_new: bool"
    body = """
    net = Network(Election.Node, carries=Lease)

    @timeout(i=Election.Node, after=500)
    def tell(self, i):
        self.net.send(i, 1 - i, Lease(self.now(i) + 100, {is_new}))

    @receive(net)
    def on_lease(self, i, sender, message):
        when({guard})
"""
    old, new = body.format(is_new=False, guard="not message.is_new"), body.format(is_new=True, guard="self.is_alive(i)")
    result = check(upgrade(model(top, old), model(top, new)), properties="uniqueness", slow_links=0)
    assert [rule.name for rule in result.model.rules if "drop" in rule.name] == ["drop_unknown_net_in_old"]
    assert result.verdict("no model error").sign == "✓"


RECORDS = {
    "frozen": ("@dataclass(frozen=True)\nclass Note:\n    owner: Range(2)\n{}", "Note", "Note"),
    "mutable": ("@dataclass\nclass Note:\n    owner: Range(2)\n{}", "Note", "Note"),
    "tuple": ("class Note(NamedTuple):\n    owner: Range(2)\n{}", "Note", "Note"),
    "union": ("class A(NamedTuple):\n    pass\nclass Note(NamedTuple):\n    owner: Range(2)\n{}", "A | Note", "Note"),
    "record": ("", "Record(owner=Range(2){})", "self.Note"),
}
RELAYS = """
    Note = {typ}
    kept = Var(Optional(Note))
    net = Network(Election.Node, carries=Note)
    steps = Var(Range(3))
    is_read = Var(bool)
    is_lost = Var(bool)

    @rule(i=Election.Node)
    def begin(self, i):
        when({is_new} and self.steps == 0)
        self.steps = 1
        note = {make}(owner=i{flag})
        {put}

    @rule(i=Election.Node)
    def copy(self, i):
        when(self.kept is not None)
        self.take(i, self.kept)

    @receive(net)
    def on_note(self, i, sender, message):
        self.take(i, message)

    def take(self, i, note):
        when(self.steps == 1 + {is_new})
        {take}

    @invariant
    def keeps_its_flag(self):
        return not self.is_lost

    @invariant
    def is_never_read(self):
        return not self.is_read
"""


@pytest.mark.parametrize("put", ["self.net.send(i, 1 - i, note)", "self.kept = note"])
@pytest.mark.parametrize("kind", RECORDS)
def test_an_old_node_does_not_see_a_field_and_passes_on_its_default(upgrade, kind, put):
    top, typ, make = RECORDS[kind]
    shared = {"make": make, "put": put}
    relay = f"self.is_read = note == {make}(owner=1 - i); self.steps = 2; {put}"
    old = RELAYS.format(typ=typ.format(""), is_new=False, flag="", take=relay, **shared)
    reads = f"self.is_lost = note == {make}(owner=i, flag=False)"
    new = RELAYS.format(typ=typ.format(", flag=bool"), is_new=True, flag=", flag=True", take=reads, **shared)
    result = check(upgrade(model(top.format(""), old), model(top.format("    flag: bool = False"), new)))
    assert result.refuted.keys() == {"keeps its flag", "is never read"}


STORE = """
    store = Party("store", crashes=1, restarts=1)
    is_held = Var(bool)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(self.is_up(self.store) and not self.is_held)
        self.is_held = self.leads[i] = True
"""
FORGETS = "\n    def forget_party(self, p):\n        self.is_held = False\n"
FREES = "\n    @rule(s=store)\n    def free(self, s):\n        self.is_held = False\n"


@pytest.mark.parametrize("part", [FORGETS, FREES])
def test_a_party_belongs_to_the_newest_version_that_has_it(upgrade, tmp_path, part):
    other = '\n    disk = Party("disk")\n'
    assert sign(upgrade(model("", STORE + part), model("", other)), upgrades=0) == "✗"
    (tmp_path / "kept.py").write_text(model("", STORE))
    assert sign(f"{tmp_path}/old.py -> {tmp_path}/kept.py", upgrades=0) == "✓"


def test_a_step_restarts_the_timer_of_a_node_in_any_version(upgrade):
    body = """
    @timeout(i=Election.Node, after=3)
    def take_over(self, i):
        self.leads[i] = True

    @timeout(i=Election.Node, after=2)
    def calm(self, i):
        restart_timer(self.take_over, 1 - i)

    @invariant
    def leads_only_after_a_stop(self):
        return not all(self.is_alive(i) and self.leads[i] for i in self.Node)
"""
    assert sign(upgrade(model("", body), model("", body)), "leads only after a stop", upgrades=1) == "✓"


def test_each_version_truncates_to_its_own_unit(upgrade):
    body = """
    truncate = Truncation({unit})
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(8, 10))
    def acquire(self, i):
        if not self.is_leader(i) and self.now(i) >= self.expires_at + {unit}:
            self.until[i] = self.now(i) + 12
            self.expires_at = self.truncate(self.now(i) + 12)

    def is_leader(self, i):
        return self.now(i) < self.until[i]

    def forget(self, i):
        self.until[i] = 0
"""
    head = edited(HEAD.format(top=""), "class Base", "class Core") + "\nclass Base(Core):"
    name = upgrade(head + body.format(unit=4), head + body.format(unit=2)).replace(".py", ".py:Base")
    assert (sign(name), sign(name, upgrades=0)) == ("✗", "✓")


GATE = """
    release = Param({release})
    schema = Var(Range(3))

    @rule(i=Election.Node)
    def take(self, i):
        when(not any(self.leads.values()))
        self.leads[i] = True
        self.schema = max(self.schema, self.release)

    def understands(self, i):
        return self.schema <= self.release

    @invariant
    def is_understood(self):
        return all({question} for i in self.Node if self.leads[i])
"""
UNDERSTANDS = "def understands(m, i):\n    return m.schema <= m.release"


@pytest.mark.parametrize(
    ("question", "outcome"),
    [
        ("self.understands(i)", r"understands answers differently.*\n.*as_node\(self, i\).understands"),
        ("understands(self, i)", r"understands answers differently.*\n.*give it as_node\(self, i\)"),
        ("as_node(self, i).understands(i)", "✗"),
        ("understands(as_node(self, i), i)", "✗"),
        ("self.schema <= as_node(self, i).release", "✗"),
        ('self.schema < 2 or version_of(self, i) == "new"', "✗"),
    ],
)
def test_a_property_asks_the_version_of_a_node(upgrade, question, outcome):
    name = upgrade(*(model(UNDERSTANDS, GATE.format(release=release, question=question)) for release in (1, 2)))
    assert {sign(alone, "is understood", crashes=1) for alone in name.split(" -> ")} == {"✓"}
    if outcome == "✗":
        assert (sign(name, "is understood", rollbacks=1), sign(name, "is understood", upgrades=0)) == ("✗", "✓")
    else:
        with pytest.raises(ModelMistake, match=outcome):
            sign(name, "is understood", rollbacks=1)


def test_a_helper_that_answers_alike_needs_no_version(upgrade):
    text = model("", GATE.format(release=1, question="self.understands(i)"))
    assert sign(upgrade(text, text), "is understood", rollbacks=1) == "✓"


HOLDS = """
    holder = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def take(self, i):
        when(self.holder is None or not self.is_alive(self.holder))
        self.holder = i
        self.leads[i] = True
"""


def hooks_in_turn(upgrade):
    """A node that neither forgets when it stops nor when it starts leads beside its successor."""
    return upgrade(edited(model("", HOLDS), "def forget", "def wake"), model("", HOLDS))


def test_a_version_without_a_hook_does_not_run_that_of_another(upgrade):
    assert sign(hooks_in_turn(upgrade)) == "✗"


@pytest.mark.parametrize("bug", ["hook", "step"])
def test_a_mix_that_runs_the_code_of_another_version_has_no_verdict(upgrade, monkeypatch, bug):
    hook_of, step_of = merging.hook_of, merging.step_of
    if bug == "hook":
        monkeypatch.setattr(merging, "hook_of", lambda methods: hook_of(methods[-1:]))
        name = hooks_in_turn(upgrade)
    else:
        functions = {}

        def first_of_its_name(release, rule, method, subject):
            return step_of(release, rule, functions.setdefault(rule, method), subject)

        monkeypatch.setattr(merging, "step_of", first_of_its_name)
        name = upgrade(model("", HOLDS), model("", edited(HOLDS, "self.holder = i", "self.holder = 0")))
    with pytest.raises(InternalError, match="differs from that class alone"):
        sign(name)


@pytest.mark.parametrize(("top", "member"), [("Term = Counter(spread=2)", ""), ("", "    Term = Counter(spread=2)")])
def test_the_counters_of_one_name_are_one_type(upgrade, top, member):
    body = """
    term = Map(Election.Node, Term)
    {seen} = Map(Election.Node, Term)

    @rule(i=Election.Node)
    def rise(self, i):
        when(self.{seen}[i] == self.term[i] <= self.term[1 - i])
        self.term[i] += 1
        self.{seen}[i] = self.term[i]
        self.leads[i] = self.term[i] > self.term[1 - i]
"""
    assert sign(upgrade(*(model(top, member + body.format(seen=name)) for name in ("seen", "known")))) == "✗"
