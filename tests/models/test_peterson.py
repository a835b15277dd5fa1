"""Peterson, and Dolev, Klawe and Rodeh: what they need order for, and what else stops them."""

from __future__ import annotations

import pytest

from conclave import ANY
from conclave.models.peterson import Form, Peterson
from tests.models.verdicts import refuted


@pytest.mark.parametrize("form", Form)
@pytest.mark.parametrize("n", [1, 2, 5])
def test_all_holds_where_nothing_fails(n: int, form: Form) -> None:
    assert not refuted(Peterson(n=n, form=form))


@pytest.mark.parametrize(("form", "n"), [(Form.PETERSON, 4), (Form.DOLEV_KLAWE_RODEH, 2)])
def test_from_how_many_nodes_on_order_is_needed(form: Form, n: int) -> None:
    assert not refuted(Peterson(n=n - 1, form=form, order=ANY))
    assert "validity" in refuted(Peterson(n=n, form=form, order=ANY), "validity")


@pytest.mark.parametrize("form", Form)
def test_nodes_that_stay_down_make_no_smaller_leader(form: Form) -> None:
    assert not refuted(Peterson(n=4, form=form, crashes=2), "uniqueness", "validity")
    assert refuted(Peterson(n=3, form=form, crashes=1, restarts=1), "uniqueness", "validity")
