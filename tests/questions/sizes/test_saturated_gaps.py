"""Numbers that grow forever: which are recognized, that no real state is lost, and the verdicts."""

from dataclasses import replace
from random import Random

import numpy as np
import pytest

from conclave.base.deadline import Deadline
from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.search.exploration import explore
from conclave.language.data.sizes import resized
from conclave.questions.sizes import saturation
from conclave.questions.sizes.growing_numbers import growing_numbers
from conclave.semantics.interpreter.gaps import Gaps
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.native.successors import successors
from conclave.semantics.requests.request import Request
from tests.editing import edited
from tests.generation.examples import batches
from tests.laws.question import BOUNDED, PROVED, VIOLATED, Question, answer
from tests.laws.relations import assert_verdict
from tests.questions.sizes.model_files import model_of

pytestmark = pytest.mark.soundness

PAIR = """
from conclave import *

class Pair(Model):
    a = Var(int)
    b = Var(int)
    flag = Var(bool)

    @rule()
    def advance(self):
        self.a += 1

    @rule()
    def follow(self):
        when(self.b < self.a)
        self.b += 1

    @rule()
    def use(self):
        a, b = self.a, self.b
        {use}

    @invariant
    def calm(self):
        return not self.flag
"""


@pytest.mark.parametrize(
    ("use", "anchor", "reach"),
    [
        ("self.flag = a == b", -1, 1),
        ("self.b = max(a, b) + 2", -1, 2),
        ("self.flag = abs(a - b) <= 5", -1, 5),
        ("self.flag = (a, 1) < (b + 3, 0)", -1, 3),
        ("self.b = 0", 0, 1),
        ("self.flag = a in (3, 7)", 7, 1),
        ("self.flag = 2 * min(a, 5) == 4", 5, 1),
        ("self.flag = min(b - a, 0) < -25", -1, 25),
        ("self.flag = a == 9 or b == 4", 9, 1),
        ("self.flag = a == 4 or b == 9", 9, 1),
        ("self.flag = a + 6 == b", -1, 6),
    ],
)
def test_comparisons_copies_and_resets_are_recognized(use, anchor, reach, tmp_path):
    (numbers,) = growing_numbers(Request(model_of(PAIR.format(use=use), tmp_path))).classes
    assert ({slot.name for slot in numbers.slots}, numbers.anchor, numbers.reach) == ({"a", "b"}, anchor, reach)


FOLDED = ["a > 1023", "a == 1024", "a > 4095", "a < 10**9", "a % 5000 == 0", "b - a < -5000", "a in (1, 70000)"]
COMPUTED = ["a % 2 == 0", "2 * a > b", "a // 9 == 1", "a & 8 != 0", "a + b == 9", "b % 2 == 0"]


@pytest.mark.parametrize(
    "use", [*(f"self.flag = {test}" for test in FOLDED + COMPUTED), "self.b = a - b", "self.a -= 1"]
)
def test_any_other_use_is_refused(use, tmp_path):
    assert growing_numbers(Request(model_of(PAIR.format(use=use), tmp_path))) is None


def generated(random):
    """All its numbers are of one class."""

    def number():
        return random.choice(["self.x[i]", "self.x[1 - i]"]) + random.choice(["", " + 1", " + 2"])

    def test(left):
        return f"{left} {random.choice(['<', '<=', '==', '!=', '>'])} {random.choice([number(), number(), 2])}"

    link = random.choice(["capacity=2", "capacity=12", "capacity=2, order=ANY"])
    return f"""
from conclave import *

Stamp = Record(is_odd=bool, number=int)

class Generated(Model):
    x = Map(Range(2), int)
    net = Network(Range(2), carries=Stamp, {link})

    @rule(i=Range(2))
    def advance(self, i):
        when(i == 0 or self.x[1] < self.x[0] or {test(number())})
        self.x[i] += 1

    @rule(i=Range(2))
    def tell(self, i):
        when(self.net.count(0, 1) < 2 and i == 1)
        self.net.send(0, 1, Stamp(is_odd={test(number())}, number={number()}))

    @receive(net)
    def hear(self, i, sender, stamp):
        if {test("stamp.number")}:
            self.x[i] = {random.choice(["stamp.number", "max(self.x[i], stamp.number) + 1", 0])}
"""


def squeezed(state, anchor, limit):
    """The saturated form, by deleting unused values one by one."""
    x, ((_, link), other) = state
    numbers = [*x, *(number for _, number in link)]
    for value in reversed(range(anchor + 1, max(numbers))):
        below = max([anchor, *(number for number in numbers if number <= value)])
        if below < 0 or value - below >= limit:
            numbers = [number - (number > value) for number in numbers]
    stamps = tuple((is_odd, number) for (is_odd, _), number in zip(link, numbers[2:], strict=True))
    return tuple(numbers[:2]), (((), stamps), other)


def random_states(model, random):
    interpreter = Interpreter(model)
    for _ in range(12):
        state = next(model.initial_states())
        for k in range(60):
            if k % 10 == 0:  # a step that is preferred for a while opens or closes a wide gap
                preferred = random.randrange(6)
            outcomes = interpreter.outcomes(state)
            state = outcomes[random.choice([preferred, preferred, random.randrange(6)]) % len(outcomes)].state
            yield state


@batches(4, middle=12, full=200)
def test_each_real_step_has_its_saturated_one(seeds, tmp_path):
    needs_choice = False
    for seed in seeds:
        random = Random(seed)
        model = resized(model_of(generated(random), tmp_path), {"int": 64})
        (numbers,) = growing_numbers(Request(model)).classes
        gaps = Gaps(resized(model, {"int": 1024}), [numbers], numbers.reach + 1)
        found = explore(Request(model, gaps=gaps, threads=1))
        assert found.is_complete
        stored = {found.state(k) for k in range(found.search.states)}

        native = found.native
        kinds = np.zeros(found.system.labels, np.uint32)
        interpreter = Interpreter(gaps.real)
        for state in set(random_states(gaps.real, random)):
            image = squeezed(state, numbers.anchor, gaps.limit)
            assert image == gaps.saturated(state) and image in stored, seed
            rows, _ = successors(
                native.step, native.layout.pack(found.system.encode(image)), native.fanout, kinds.ctypes.data
            )
            real, narrow = (
                {squeezed(o.state, numbers.anchor, gaps.limit) for o in interpreter.outcomes(s)} for s in (state, image)
            )
            assert real <= {found.system.decode(native.layout.unpack(row)) for row in rows}, seed
            needs_choice |= not real <= narrow
    assert needs_choice, "these models would pass without the choice of a gap"


def test_the_audit_notices_an_overlooked_use(monkeypatch, tmp_path):
    harmless = growing_numbers(Request(model_of(PAIR.format(use="pass"), tmp_path)))
    monkeypatch.setattr(saturation, "growing_numbers", lambda request: harmless)
    with pytest.raises(AuditError, match="saturated gaps"):
        answer(Question(PAIR.format(use="self.flag = b > 1")))


@pytest.mark.parametrize(
    ("test", "right"),
    [
        ("b > a", PROVED),
        ("a - b > 9", VIOLATED),
        ("b == 40", VIOLATED),
        ("b * b == 81", VIOLATED),
        ("b * b == 80", BOUNDED),
    ],
)
def test_an_invariant_gets_an_answer(test, right):
    assert_verdict(Question(PAIR.format(use=f"self.flag = {test}")).about("calm"), right)


def test_a_chosen_bound_is_named_and_widened():
    question = Question(PAIR.format(use="self.flag = a % 50 == 49"), is_bounded=True).about("calm")
    assert [cutoff.text for cutoff in answer(question).cutoffs["calm"]] == ["while a < 16"]
    assert_verdict(replace(question, is_bounded=False).widened(4), VIOLATED)


def test_a_spurious_run_doubles_the_gaps():
    """The gap never exceeds 5, so the follower takes at most 5 steps in a row."""
    question = Question(PAIR.format(use="self.flag = self.steps > 5")).about("calm")
    question = question.edited("    flag =", "    steps = Var(Range(9))\n    lead = Var(Range(6))\n    flag =")
    question = question.edited(
        "self.a += 1", "when(self.lead < 5)\n        self.lead += 1\n        self.steps = 0\n        self.a += 1"
    )
    question = question.edited(
        "self.b += 1", "self.b += 1\n        self.steps = min(self.steps + 1, 8)\n        self.lead *= self.b < self.a"
    )
    assert_verdict(question, PROVED)


@pytest.mark.parametrize("declared", ["int", "Range(4)", "Counter(spread=2)"])
def test_a_written_bound_is_lifted(declared):
    question = Question(PAIR.format(use="self.flag = b > a")).about("calm")
    question = question.edited("class Pair", f"Number = {declared}\n\nclass Pair").edited("Var(int)", "Var(Number)")
    if not declared.startswith("Counter"):
        question = question.edited("self.a += 1", "within(self.a < 3)\n        self.a += 1")
    assert_verdict(question, PROVED)
    assert_verdict(replace(question, is_bounded=True), BOUNDED)


def test_a_loop_that_only_narrows_a_gap_refutes_nothing():
    """Once the first number stops, the second catches up. A saturated gap would let it try forever."""
    formula = """
    @temporal
    def catches_up(self):
        return eventually(atom(lambda m: m.flag and m.a == m.b, "level"))
"""
    question = Question(PAIR.format(use="self.flag = True") + formula).about("catches up")
    assert_verdict(question, VIOLATED)
    assert_verdict(question.edited("self.a += 1", "when(not self.flag)\n        self.a += 1"), BOUNDED)


def with_variables(use, *declarations):
    source = edited(PAIR.format(use=use), "    flag =", "\n    ".join(["", *declarations, "flag ="]))
    return Question(source).about("calm")


def test_a_capped_difference_is_followed_below_its_cap():
    assert_verdict(with_variables("self.flag = min(2 - a, 0) < -25"), VIOLATED)


def test_none_is_within_the_bound_of_a_falling_number():
    use = "self.flag = self.c is None; self.c = None if self.c == -9 and a == 9 else (self.c or 0) - 1"
    assert_verdict(with_variables(use, "c = Var(Optional(int), initial=0)"), VIOLATED)


def test_a_number_that_only_the_search_knows_to_be_constant_stays_the_lowest():
    use = "self.flag = b > self.c + 5; self.c = a if self.d == 500 else self.c; self.d = 1"
    assert_verdict(with_variables(use, "c = Var(int)", "d = Var(int)"), VIOLATED)


def test_a_formula_may_name_the_number_in_a_message():
    source = """
from conclave import *

class Numbered(Model):
    serial = Var(int)
    net = Network(Range(2), carries=int, order=ANY)

    @rule()
    def tell(self):
        when(self.net.count(0, 1) == 0)
        self.serial += 1
        self.net.send(0, 1, self.serial)

    @receive(net, fair=None)
    def hear(self, i, sender, serial):
        pass

    @temporal
    def skips(self):
        return always(~step("hear(serial=12)"))
"""
    assert_verdict(Question(source).about("skips"), VIOLATED)


def test_the_analysis_unrolls_no_loop_over_a_wide_int(tmp_path):
    use = "self.flag = any(j > k + 9 for k in range(a) for j in range(b))"
    assert growing_numbers(Request(model_of(PAIR.format(use=use), tmp_path), deadline=Deadline(10))) is None


@pytest.mark.parametrize(
    ("initial", "use"), [(0, "self.wait = 5000"), (150, "self.wait = min(2 * self.wait, 4800)"), (7000, "pass")]
)
def test_a_back_off_in_another_int_leaves_the_proof(initial, use):
    assert_verdict(with_variables(f"self.flag = b > a; {use}", f"wait = Var(int, initial={initial})"), PROVED)


STANDBY = """
from conclave import *

class Standby(Election):
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    serial = Map(Election.Node, int)
    net = Network(Election.Node, carries=int)

    @timeout(i=Election.Node, after=20)
    def beat(self, i):
        when(self.leads[i])
        self.serial[i] += 1
        self.net.send(i, 1 - i, self.serial[i])

    @timeout(i=Election.Node, after=70)
    def take_over(self, i):
        when(not self.leads[i])
        self.leads[i] = True

    @receive(net)
    def hear(self, i, sender, serial):
        if serial > self.serial[i]:
            self.serial[i] = serial
            restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.parametrize("by_zones", [False, True], ids=["ticks", "zones"])
@pytest.mark.middle
def test_numbered_heartbeats(by_zones):
    question = Question(STANDBY, by_zones=by_zones).given(n=2, crashes=1, latency=10, slow_links=0)
    found = answer(question)
    assert (found.marks["uniqueness"], found.marks["recovery"], found.figure.time) == (PROVED, PROVED, 10 + 70)

    stalled = answer(question.given(slow_links=1))
    assert stalled.marks["uniqueness"] == stalled.marks["recovery"] == VIOLATED

    wrapping = answer(question.edited("if serial >", "if serial % 65536 >"))
    assert wrapping.marks["uniqueness"] == BOUNDED
    # Each run without faults ends at the bound. Zones see that it has a leader there; ticks ask for an endless run.
    assert wrapping.marks["recovery"] == (BOUNDED if by_zones else "unknown")
