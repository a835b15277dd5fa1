"""A timeout that is cut off after its last guard is disabled in the same states as the whole method."""

import pytest

from conclave import Model, Range, Var, restart_timer, timeout, when
from conclave.base.errors import Disabled
from conclave.semantics.interpreter.timer_guards import up_to_last_guard

pytestmark = pytest.mark.soundness


def require_small(number):
    when(number < 2)


class Timeouts(Model):
    x = Var(Range(4))
    y = Var(Range(4))

    def require_odd(self):
        when(self.x % 2 == 1)

    def restart(self):
        restart_timer(self.leading)
        self.y = 1

    @timeout(after=3)
    def leading(self):
        when(self.x > 0)
        self.restart()

    @timeout(after=3)
    def in_method(self):
        self.x = 3 - self.x
        self.require_odd()
        self.y = 1

    @timeout(after=3)
    def in_function(self):
        when(self.x > 0)
        require_small(self.x)
        self.y = 1

    @timeout(after=3)
    def in_other_timeout(self):
        restart_timer(self.in_method)
        self.in_method()

    @timeout(after=3)
    def in_closure(self):
        def test():
            when(self.x == 2)

        self.y = 1
        test()

    @timeout(after=3)
    def on_local(self):
        half = self.x // 2
        when(half == 1)
        self.y = 1

    @timeout(after=3)
    def in_list(self):
        tests = []
        tests.append(self.require_odd)
        self.y = 1
        tests[0]()

    def apply(self, *, test=require_small):
        test(self.x)

    @timeout(after=3)
    def in_default(self):
        when(self.x > 0)
        self.apply()
        self.y = 1


class Guards:
    test_size = staticmethod(require_small)


class WithTable(Timeouts):
    TESTS = (require_small,)

    @timeout(after=3)
    def in_attribute(self):
        when(self.x > 0)
        self.TESTS[0](self.x)


class WithClass(Timeouts):
    guards = Guards

    @timeout(after=3)
    def in_attribute(self):
        when(self.x > 0)
        self.guards.test_size(self.x)


def outcome(function, x, cls=Timeouts):
    """Return None if a guard is false, or else the new value of y."""
    model = cls()
    model.load(next(model.initial_states()))
    model.x = x
    try:
        function(model)
    except Disabled:
        return None
    return model.y


@pytest.mark.parametrize(
    ("name", "enabled", "y"),
    [
        ("leading", {1, 2, 3}, 0),
        ("in_method", {0, 2}, 0),
        ("in_function", {1}, 0),
        ("in_other_timeout", {0, 2}, 1),
        ("in_closure", {2}, 1),
        ("on_local", {2, 3}, 0),
        ("in_list", {1, 3}, 1),
        ("in_default", {1}, 0),
    ],
)
def test_the_guards_stay_and_the_effects_after_them_go(name, enabled, y):
    shortened = up_to_last_guard(Timeouts, vars(Timeouts)[name])
    assert [outcome(shortened, x) for x in range(4)] == [y if x in enabled else None for x in range(4)]


@pytest.mark.parametrize("cls", [WithTable, WithClass])
def test_a_guard_in_an_attribute_of_the_class_stays(cls):
    shortened = up_to_last_guard(cls, vars(cls)["in_attribute"])
    assert [outcome(shortened, x, cls) for x in range(4)] == [None, 0, None, None]
