"""How time is searched follows from the model, the engine and the request."""

import pytest

from conclave.models.chang_roberts import ChangRoberts
from conclave.questions.time_method import Drift, Primary, TimeMethod, method_on_one_machine, time_method
from conclave.semantics.requests.request import Request
from tests.checking.scopes.heartbeats import FOLDS
from tests.engines.zones.clock_models import Handover

pytestmark = pytest.mark.soundness


@pytest.mark.parametrize(
    ("engine", "primary"),
    [("explorer", Primary.ZONES), ("induction", Primary.ZONES), ("bmc", Primary.DELAYS), ("por", Primary.TICKS)],
)
def test_each_engine_has_its_method_for_long_durations(engine, primary):
    method = time_method(Request(FOLDS()), engine)
    assert method.primary is primary
    assert bool(method.obstacles) == (primary is Primary.TICKS)


@pytest.mark.parametrize(
    ("parameters", "drift"),
    [({"drift": 0}, Drift.AS_MODELED), ({"drift": 1}, Drift.BUDGET), ({"drift": 0, "drift_rate": 0.01}, Drift.RATE)],
)
def test_the_parameters_choose_how_drift_is_covered(parameters, drift):
    assert time_method(Request(Handover(**parameters))).drift is drift


@pytest.mark.parametrize(
    ("parameters", "options", "involves_zones"),
    [
        ({"drift": 0}, {}, True),
        ({"drift": 0}, {"cluster": "local"}, True),
        ({"drift": 0}, {"chances": True}, False),
        ({"drift": 1}, {"cluster": "local"}, True),
        ({"drift": 1000}, {}, False),
        ({"drift": 0, "drift_rate": 0.01}, {}, True),
        ({"drift": 0, "drift_rate": 0.01}, {"disk": "folder"}, False),
    ],
)
def test_zones_may_get_a_copy_in_place_of_the_model(parameters, options, involves_zones):
    request = Request(Handover(**parameters), options=options, prefers_zones=True)
    assert method_on_one_machine(request).involves_zones == involves_zones


@pytest.mark.quick
def test_a_model_without_time_has_no_obstacles():
    assert time_method(Request(ChangRoberts()), "por") == TimeMethod()


def test_a_request_keeps_its_method_but_a_changed_copy_gets_its_own():
    request = Request(FOLDS())
    assert time_method(request) is time_method(request)
    assert time_method(request.about(FOLDS(resolution=1))).primary is Primary.TICKS
