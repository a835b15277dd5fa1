"""A fixed corpus of checks, whose sizes ``counts.toml`` pins. ``python -m tests.reductions.corpus`` writes that file.

A case is a search, and then either a seed with the features of a draft, or a model with its parameters. Choose a seed
at which the search is complete, small and at work. A reduction of ``reductions.py`` is counted with its exact search.
"""

import json
import tomllib
import warnings
from ast import literal_eval
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from random import Random

from conclave.errors import ConclaveWarning
from conclave.language.model import Model
from conclave.loading.find_model import find_model
from tests.language.snippets import load_class
from tests.reductions.counting import Counts, counted
from tests.reductions.draft import Shape
from tests.reductions.reductions import REDUCTIONS, Reduction, check_alone, low_thresholds

_FOLDER = Path(__file__).parent
_COUNTS = _FOLDER / "counts.toml"
_OPTIONS = {
    "ticks": {"prefers_zones": False},
    "zones": {},
    "symmetry": {"prefers_zones": False, "is_symmetric": True},
    "reduced_zones": {"is_symmetric": True, "zones_may_drop_messages": True},
    "por": {"engine": "por", "prefers_zones": False},
}
"""How each search checks a model that is no draft."""


def ticks(source: str, rng: Random, shape: Shape) -> bool:
    with low_thresholds():
        return check_alone(load_class(source)(), prefers_zones=False).is_complete


def idle_messages(source: str, rng: Random, shape: Shape) -> bool:
    with low_thresholds():
        return check_alone(load_class(source)(), prefers_zones=False, may_drop_messages=True).is_complete


def zones(source: str, rng: Random, shape: Shape) -> bool:
    run = check_alone(load_class(source)())
    return run.is_complete and run.figures.has_zones


_PAIR = Shape(n=2, latencies=(1,), invariants=3)
SEARCHES = {
    **REDUCTIONS,
    "ticks": Reduction(ticks, (replace(_PAIR, is_timed=False),)),
    "idle_messages": Reduction(idle_messages, (replace(_PAIR, terms="ladder"),)),
    "zones": Reduction(zones, (_PAIR,)),
}

CASES = """
ticks 0 counter crashes bound capacity look_into_link
ticks 0 losses duplicates guarded_receipt nested_formulas branching_time assertion
ticks 0 any_order crashes restarts strong_receipt formulas_of_steps witness
ticks 0 partitions failure_detector wrong_suspicions timeout_without_duration liveness quorum
ticks 0 crashes partial_sends last_words collections_of_nodes property_of_steps refinement
ticks 0 party_with_faults random_choice group_of_fair_steps deadlock initial_values
ticks 1 pauses stall prompt_rule time_limit
ticks 0 lasting_cuts own_fault optional_receipt
ticks 0 hangs receipt_with_choice guarded_crash empty_link
ticks 0 topology deaf_node unusual_budget own_meaning_of_alive parameter_of_each_node
ticks 0 group_of_parties replaced_fault message_for_another
ticks 0 timer coordination crashes further_observers
ticks versions.py:Old->versions.py:New n=2 rollbacks=1
idle_messages 0 crashes stall
symmetry raft n=3 crashes=1 early_timeouts=0
symmetry itai-rodeh n=3
symmetry 0 liveness shared_variable
por bully n=3 crashes=1
por 1 counter crashes step_of_another_process timeout_without_duration
zones 1 instant wall_clocks stale_leader
zones 0 unreliable_network early_timeouts finer_tick
zones 2 any_order pauses prompt_kind computed_duration
zones 0 suspends short_timeout
zones 0 partial_sends crashes timer_of_no_process
zones 0 drift_rate
zones row-lease n=2 crashes=1
reduced_zones bully-timed n=3 crashes=1 slow_links=0 latency=10
dead_variables 0 restarts nested_formulas variable_of_another
ignored_messages 0 broadcast message_to_oneself
saturated_gaps 2 growing_int crashes
hulls 0 late_starts prompt_in_some_states
eager_steps 0 restarts relay
refreshing_deliveries 0 crashes
folded_links 1 restarts second_network
""".strip().splitlines()


def _model_of(name: str, parameters: Sequence[str]) -> Model:
    pairs = (parameter.split("=") for parameter in parameters)
    versions = (str(_FOLDER / part) if ".py" in part else part for part in name.split("->"))
    return find_model(" -> ".join(versions))(**{key: literal_eval(value) for key, value in pairs})


def measure(case: str) -> Counts:
    search, subject, *details = case.split()
    with counted() as counts, warnings.catch_warnings(action="ignore", category=ConclaveWarning):
        if subject.isdigit():
            assert SEARCHES[search].meets(details, int(subject)), counts.lines
        else:
            with low_thresholds():
                assert check_alone(_model_of(subject, details), **_OPTIONS[search]).is_complete, counts.lines
    return counts


def pinned() -> dict[str, list[str]]:
    return tomllib.loads(_COUNTS.read_text(encoding="utf-8"))


if __name__ == "__main__":
    entries = (f'"{case}" = {json.dumps(measure(case).lines, indent=4, ensure_ascii=False)}\n' for case in CASES)
    _COUNTS.write_text("".join(entries), encoding="utf-8")
