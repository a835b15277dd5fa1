"""The lease that advice proposes for client-go is the first whole second from ``retry + deadline`` on."""

from math import ceil

import pytest

from conclave.command.main import main
from tests.random_cases import middle

pytestmark = pytest.mark.usefixtures("trials")


@pytest.mark.parametrize(("lease", "retry"), [middle(11000, 2000), middle(11500, 2000), middle(11000, 2500)])
def test_the_proposed_lease_is_the_shortest_that_holds(lease: int, retry: int, capsys) -> None:
    shortest = 1000 * ceil((retry + 10000) / 1000)
    command = f"run client-go n=2 party_cuts=1 deadline=10s retry={retry} --property uniqueness".split()
    assert main([*command, f"lease={lease}"]) == 1
    assert f"With lease={shortest}, uniqueness holds." in " ".join(capsys.readouterr().out.split())
