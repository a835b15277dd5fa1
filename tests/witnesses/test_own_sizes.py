"""The limit of a saturated gap has to grow with the size of a small number from which an offset is computed."""

import pytest

from conclave import Model, Var, invariant, rule, when
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness


class Lagging(Model):
    """``sent`` gets ahead one by one, and ``tries`` reaches 4 only after it has. Then the offset is 16."""

    sent = Var(int)
    acked = Var(int)
    tries = Var(int)

    @rule()
    def send(self):
        self.sent += 1

    @rule()
    def acknowledge(self):
        self.acked = self.sent

    @rule()
    def retry(self):
        when(self.sent > self.acked + 4 and self.tries < 4)
        self.tries += 1

    @invariant
    def misses_offset(self):
        return self.tries < 4 or self.sent != self.acked + 2**self.tries

    @invariant
    def is_ahead(self):
        return self.sent >= self.acked


def test_an_offset_beyond_the_first_size_of_its_exponent_is_reached():
    assert marks(Lagging, "misses offset", "is ahead") == "✗✓"
