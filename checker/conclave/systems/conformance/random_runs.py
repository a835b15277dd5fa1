"""Long random runs, which find behavior that depends on state that the model does not have."""

from __future__ import annotations

from importlib.util import find_spec
from typing import Any

from conclave.base.errors import UsageError
from conclave.systems.conformance.lockstep import Difference, start_lockstep
from conclave.systems.conformance.setup import ConformanceSetup

MAX_RUN_LENGTH = 50


def require_hypothesis() -> None:
    if find_spec("hypothesis") is None:
        raise UsageError("random runs take Hypothesis: pip install hypothesis. Or have none: runs=0")


def check_random_runs(setup: ConformanceSetup, runs: int, title: str) -> Difference | None:
    """Test ``runs`` runs chosen by Hypothesis, which stores a failing run under ``title`` and retries it first.

    Its shrinking is turned off: ``conform.shrink`` knows which steps are enabled, and is much faster.
    """
    from hypothesis import HealthCheck, Phase, given, settings
    from hypothesis import strategies as st
    from hypothesis.errors import Flaky

    differences: list[Difference] = []

    def follow(data: Any) -> None:
        initial_states = setup.graph.initial
        start = initial_states[data.draw(st.integers(0, len(initial_states) - 1))]
        try:
            with start_lockstep(setup, start) as run:
                for _ in range(MAX_RUN_LENGTH):
                    edges = setup.graph.edges_from(run.packed)
                    if not edges:
                        break
                    run.take(edges[data.draw(st.integers(0, len(edges) - 1))])
        except Difference as difference:
            differences.append(difference)
            raise

    test_key = f"{title} {getattr(setup.start, '__qualname__', '')}"
    # as pytest does to distinguish test cases
    follow._hypothesis_internal_add_digest = test_key.encode()  # type: ignore[attr-defined]
    phases, every = [Phase.reuse, Phase.generate], list(HealthCheck)
    configure = settings(max_examples=runs, phases=phases, deadline=None, suppress_health_check=every, print_blob=False)
    try:
        configure(given(st.data())(follow))()
    except Difference as difference:
        return difference
    except Flaky:
        return differences[0]
    return None
