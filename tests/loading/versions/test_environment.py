"""Faults, clocks and properties reach the nodes of each version, also if only one version has a use for them."""

import pytest

from conclave import check
from conclave.errors import ModelMistake
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from tests.editing import edited
from tests.loading.versions.seats import sign
from tests.loading.versions.smallest import model

pytestmark = [
    pytest.mark.soundness,
    pytest.mark.middle,
    pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning"),
]

TAKE = """
    @rule(i=Election.Node)
    def take(self, i):
        when({})
        self.leads[i] = True
"""
SAFE = TAKE.format("not any(self.leads.values())")


def versions(body, top=""):
    """In the text, ``NEW`` is whether it is the new version."""
    return [model(f"NEW = {is_new}\n{top}", body) for is_new in (False, True)]


def with_service(text):
    return edited(text, "Base(Election)", "Base(Coordination)")


@pytest.mark.parametrize("name", ["take", "take(i=1)"])
def test_a_formula_names_a_rule_of_all_versions(upgrade, name):
    body = f'{SAFE}\n    @temporal\n    def is_idle(self):\n        return always(~step("{name}"))\n'
    assert sign(upgrade(*versions(body)), "is idle", upgrades=0) == "✗"


ASKS = "\n    @invariant\n    def is_allowed(self):\n        return all({} for i in self.Node if self.leads[i])\n"
AS_ATOM = "\n    @temporal\n    def is_allowed(self):\n        return always(atom(self.may, arguments=(0,)))\n"


@pytest.mark.parametrize(
    ("top", "members"),
    [
        ("", "    def may(self, i):\n        return NEW\n" + AS_ATOM),
        ("", "    @staticmethod\n    def may(i):\n        return NEW\n" + ASKS.format("self.may(i)")),
        ("", "    @classmethod\n    def may(cls, i):\n        return NEW\n" + ASKS.format("self.may(i)")),
        ("def may(m, i):\n    return NEW", ASKS.format("may(self, i)")),
        ("def may(i, *, m):\n    return m.k", "    k = NEW\n" + ASKS.format("may(i, m=self)")),
    ],
)
def test_no_kind_of_helper_answers_for_an_old_node_as_the_new_version(upgrade, top, members):
    with pytest.raises(ModelMistake, match="may answers differently"):
        sign(upgrade(*versions(SAFE + members, top)), "is allowed")


def test_a_class_method_that_answers_alike_needs_no_version(upgrade):
    may = "    k = 2\n    @classmethod\n    def may(cls, i):\n        return i < cls.k\n"
    assert sign(upgrade(*versions(SAFE + may + ASKS.format("self.may(i)"))), "is allowed") == "✓"


def test_a_guard_under_another_name_blocks_no_link(upgrade):
    body = """
    net = Network(Election.Node, carries=Kind)
    has_sent = Var(bool)

    @rule(i=Election.Node)
    def offer(self, i):
        require(NEW and not self.has_sent)
        self.has_sent = self.leads[i] = True
        for kind in reversed(Kind):
            self.net.send(i, 1 - i, kind)

    @receive(net)
    def on_message(self, i, sender, message):
        require(NEW or message == Kind.GO)
        self.leads[i] |= not NEW
"""
    assert sign(upgrade(*versions(body, 'Kind = Enum("Kind", ["GO", "WAIT"][: 1 + NEW])\nrequire = when'))) == "✗"


def test_a_timeout_does_not_wait_for_an_old_node_to_resume(upgrade):
    body = edited(TAKE.format("self.is_paused(1 - i)"), "@rule", "@timeout")
    body += "\n    @rule(i=Election.Node, by=None)\n    def resume(self, i):\n        super().resume(i)\n"
    assert sign(upgrade(*versions(body)), upgrades=0, pauses=2, early_timeouts=0) == "✗"


def test_the_timers_of_an_old_version_with_its_own_node_type_drift(upgrade):
    body = "    Node = Range(n)\n    left = Timer(Node, most=2, initial=2)\n"
    body += edited(TAKE.format("self.left[0] != self.left[1]"), "Election.Node", "Node")
    new = model("", "    other = Timer(Election.Node, most=1)\n" + SAFE)
    assert sign(upgrade(model("", body), new), upgrades=0, drift=1) == "✗"


@pytest.mark.parametrize("fault", ["drift", "pauses", "hangs"])
def test_a_fault_may_have_no_effect_on_one_version(upgrade, fault):
    timed = edited(SAFE, "@rule(i=Election.Node", "@timeout(i=Election.Node, after=2, may_hang=True")
    name = upgrade(model("", timed), model("", SAFE))
    assert sign(name, **{fault: 1}) == sign(name.partition(" -> ")[0], **{fault: 1})


def test_an_upgrade_does_not_count_as_a_crash_in_check_parameters(upgrade):
    body = SAFE + '\n    def check_parameters(self):\n        assert 2 * self.crashes < self.n, "too many"\n'
    assert sign(upgrade(*versions(body))) == "✓"


SLIP = "    slips = Param(1)\n    @{}(i=Election.Node)\n    def slip(self, i):\n        self.leads[i] = True\n"


def test_a_fault_that_the_new_version_removes_keeps_its_budget(upgrade):
    name = upgrade(*versions(SLIP.format("fault") + "    if NEW:\n        slip = slips = None\n"))
    assert (sign(name), sign(name, slips=2)) == ("✓", "✗")


@pytest.mark.parametrize(
    ("members", "words"),
    [
        (SLIP.format("(rule if NEW else fault)"), "slip is a fault with a budget in only one"),
        (SLIP.format("fault") + "    if NEW:\n        slip, slips = None, 3\n", "slips is a parameter in only one"),
        ("    left = Timer(Range(n) if NEW else Election.Node, most=2)", "on the clocks of the nodes in only one"),
    ],
)
def test_what_would_hide_a_fault_from_the_old_version_is_refused(upgrade, members, words):
    with pytest.raises(ModelMistake, match=words):
        check(upgrade(*versions(members)))


LOSES = "\n    def on_lost(self, i):\n        self.leads[i] = not NEW\n"


@pytest.mark.parametrize("keeps_service", [False, True])
def test_a_client_reacts_to_its_service_as_its_version(upgrade, keeps_service):
    old, new = map(with_service, versions(LOSES))
    name = upgrade(old, new if keeps_service else model("", SAFE))
    assert sign(name, upgrades=0, party_cuts=2) == "✗"


def test_party_cuts_with_two_meanings_is_refused(upgrade):
    name = upgrade(with_service(versions(LOSES)[0]), model("", '    store = Party("store")\n' + SAFE))
    with pytest.raises(ModelMistake, match="cuts off a service in the old version"):
        check(name, party_cuts=2)


@pytest.mark.parametrize(
    "guard",
    [
        'all(version_of(self, j) == "new" for j in self.Node)',
        "as_node(self, 1 - i).is_new",
        "self.is_alive(1 - i) or not self.never_returns(1 - i)",
    ],
)
def test_a_step_may_ask_about_the_rollout(upgrade, guard):
    assert sign(upgrade(*versions("    is_new = NEW\n" + TAKE.format(guard)))) == "✗"


def test_a_later_initial_condition_leaves_a_variable_of_the_second_version_alone(tmp_path):
    mark = "    mark = Var(bool, initial=Anything)\n"
    begins = "    @initial\n    def is_unmarked(self):\n        return not self.mark\n"
    for k, body in enumerate([SAFE, mark + TAKE.format("self.mark"), mark + begins + SAFE]):
        (tmp_path / f"v{k}.py").write_text(model("", body))
    assert sign(" -> ".join(f"{tmp_path}/v{k}.py" for k in range(3))) == "✗"


def test_a_handler_with_a_guard_may_compare_an_instant_that_it_has_received():
    assert not [rule for rule in find_model("read-lease -> read-lease")().rules if rule.name.startswith("drop")]


def test_a_fault_of_two_versions_may_read_a_counter_that_it_has_stored():
    assert compile_model(find_model("raft-members -> raft-members")(), []).instances


EXPIRES = """
    lease = Var(Lease)

    @rule(i=Election.Node)
    def take(self, i):
        when(not self.lease.is_held)
        self.lease = Lease(True)
        self.leads[i] = True

    @rule
    def expire(self):
        when({})
        log.info("expired")
        self.lease = {}
"""
LOGS = "import logging\nlog = logging.getLogger(str(NEW))\n"
LEASES = "@dataclass(frozen=True)\nclass Lease:\n", "class Lease(NamedTuple):\n"


@pytest.mark.parametrize("head", LEASES)
def test_a_rule_without_a_node_may_make_a_record_that_grows(upgrade, head):
    top = f"{LOGS}{head}    is_held: bool = False\n    if NEW:\n        is_fenced: bool = False\n"
    top += "        def is_safe(self):\n            return self.is_fenced"
    assert sign(upgrade(*versions(EXPIRES.format("not any(self.leads.values())", "Lease()"), top))) == "✓"


@pytest.mark.parametrize(
    ("members", "guard", "record"),
    [
        ("False\n    def is_over(self):\n        return not NEW", "self.lease.is_over()", "self.free"),
        ("False\n    @property\n    def is_over(self):\n        return not NEW", "self.lease.is_over", "self.free"),
        ("False\n    IS_OVER = not NEW", "self.lease.IS_OVER", "self.free"),
        ("NEW", "True", "Lease()"),
    ],
)
def test_a_rule_without_a_node_may_not_read_what_differs_in_a_record(upgrade, members, guard, record):
    body = "    free = Var(Lease)" + EXPIRES.format(guard, record)
    with pytest.raises(ModelMistake, match="belongs to no node"):
        check(upgrade(*versions(body, f"{LOGS}{LEASES[0]}    is_held: bool = {members}")))
