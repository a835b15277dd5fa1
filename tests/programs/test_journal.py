"""The journal finds what has changed in the libraries, and does not read the rest again and again."""

import copy

import pytest

from conclave.programs.identity.journal import Journal

pytestmark = pytest.mark.quick


def test_a_class_whose_instance_was_copied_is_read_once_and_still_watched(monkeypatch):
    class Retry:
        attempts = 3

    journal = Journal()
    journal.accept([Retry])
    copy.copy(Retry())  # Python caches __slotnames__ in the class
    assert journal.changes() == []

    with monkeypatch.context() as patch:
        patch.setattr(journal, "_read", lambda _: pytest.fail("it is read again"))
        assert journal.changes() == []

    Retry.attempts = 4
    [change] = journal.changes()
    assert change.entries == [("attempts", 4)]
    journal.undo([change])
    assert Retry.attempts == 3
