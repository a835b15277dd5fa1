"""A bug in Conclave ends a command with exit status 3, in whichever search or process it shows."""

from itertools import count

import pytest

from conclave.base.worker_pool import WorkerPool
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.command.main import main
from conclave.engines.audit.discrepancy import AuditError
from conclave.errors import ConclaveError, InternalError
from conclave.semantics.traces.replay import ReplayError

BUGS = [AuditError, ReplayError, KeyError, RuntimeError]


@pytest.mark.parametrize("bug", [ReplayError, KeyError])
def test_a_bug_in_any_search_of_a_command_is_reported(bug, monkeypatch, capsys):
    """The searches after the first are those for hints and for a smaller counterexample."""
    check = ExplorerEngine.check

    def sabotaged(self, request):
        if next(calls) == failing:
            raise bug("sabotage")
        return check(self, request)

    monkeypatch.setattr(ExplorerEngine, "check", sabotaged)
    for failing in count():
        calls = count()
        status = main(["run", "bully", "n=3", "crashes=1", "restarts=1", "--engine", "explorer", "--threads", "1"])
        if next(calls) <= failing:
            break
        assert status == 3
        assert "sabotage" in capsys.readouterr().err
    assert failing > 1


@pytest.mark.parametrize("bug", BUGS)
def test_a_bug_in_a_worker_is_no_mistake_of_the_user(bug):
    def fail():
        raise bug("sabotage")

    with WorkerPool("the saboteur", [fail], 1) as pool, pytest.raises(InternalError, match="sabotage") as caught:
        pool.result(0)
    assert not isinstance(caught.value, ConclaveError)
