"""A watch of ``Coordination`` follows its file while older ones go, and fires when that file is deleted."""

import pytest

from conclave import Coordination, Param, Range, Var, invariant, reachable, rule, when
from tests.witnesses.marks import assert_borders

pytestmark = pytest.mark.soundness


class Watcher(Coordination):
    """Node 0 watches the second of three files. Then the files go, oldest first."""

    n = Param(3)
    has_begun = Var(bool)
    files_at_event = Var(Range(4) | None)

    @rule
    def begin(self):
        when(not self.has_begun)
        self.has_begun = True
        for i in self.Node:
            self.create(i)
        self.note(0, 1)
        self.watch(0)

    @rule(i=Coordination.Node)
    def leave(self, i):
        when(self.position(i) == 0)
        self.delete(i)

    def on_event(self, i):
        self.files_at_event = len(self.files)

    def is_leader(self, i):
        return i == 0

    @reachable
    def may_hear_at_once(self):
        return self.files_at_event == 1

    @invariant
    def never_hears_early(self):
        return self.files_at_event is None or self.files_at_event <= 1


def test_a_watch_fires_for_its_own_file():
    assert_borders(Watcher)
