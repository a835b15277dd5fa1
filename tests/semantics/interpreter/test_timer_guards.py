"""A timeout that is cut off after its last guard is disabled in the same states as the whole method."""

import pytest

from conclave import Model, Range, Var, restart_timer, timeout, when
from conclave.base.errors import Disabled
from conclave.semantics.interpreter.timer_guards import up_to_last_guard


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


def outcome(function, x):
    """Return None if a guard is false, or else the new value of y."""
    model = Timeouts()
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
    ],
)
def test_the_guards_stay_and_the_effects_after_them_go(name, enabled, y):
    shortened = up_to_last_guard(Timeouts, vars(Timeouts)[name])
    assert [outcome(shortened, x) for x in range(4)] == [y if x in enabled else None for x in range(4)]
