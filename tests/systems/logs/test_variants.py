"""A healthy cluster is never accused, however its logs are cut, named or timed."""

from __future__ import annotations

from contextlib import suppress
from itertools import product
from pathlib import Path
from random import Random

import pytest

from conclave.base.errors import UsageError
from conclave.systems.logs.files import LogFiles
from conclave.systems.logs.rules import find_breaches
from tests.random_cases import cases, some
from tests.systems.logs.samples import GROUPS, judged, samples, saved, system_of
from tests.systems.logs.variants import VARIANTS

HEALTHY = samples("healthy")
SHORT = sorted(name for name, logs in HEALTHY.items() if sum(map(len, logs.values())) < 400)
SYSTEMS = sorted(set(map(system_of, HEALTHY)))


@pytest.mark.parametrize(
    "sample",
    sorted(
        {
            *some(SHORT, 20),
            *some(sorted(HEALTHY.keys() - SHORT), 3),
            "patroni-failsafe",
            "sentinel-two-primaries-at-once",
        }
    ),
)
def test_a_healthy_cluster_is_explained(tmp_path: Path, sample: str) -> None:
    status, found = judged(sample, HEALTHY[sample], tmp_path)
    assert status == 0, (found.breaches, found.doubts)


@pytest.mark.parametrize(("variant", "system"), some(list(product(VARIANTS, SYSTEMS)), 20))
def test_no_variant_is_reported_as_a_violation(tmp_path: Path, system: str, variant: str) -> None:
    names = [name for name in (HEALTHY if cases(4) > 1 else SHORT) if system_of(name) == system]
    for seed in range(cases(4) ** 2):
        random = Random(f"{system} {variant} {seed}")
        sample = random.choice(names)
        status, found = judged(sample, VARIANTS[variant](HEALTHY[sample], random), tmp_path / str(seed))
        assert status != 1, (sample, seed, found.breaches)
        assert status == 0 or variant not in ("backward", "renamed"), (sample, seed, found.doubts)


@pytest.mark.parametrize("system", some([*SYSTEMS], 4))
def test_no_cut_breaks_a_rule(tmp_path: Path, system: str) -> None:
    """Without the search, many more cuts can be tried: each log on its own, and some logs left out."""
    for sample in some([name for name in SHORT if system_of(name) == system], 2):
        files = LogFiles(saved(HEALTHY[sample], tmp_path / sample), GROUPS.get(sample, ""))
        files.read()
        whole, random = {name: file.entries for name, file in files.files.items()}, Random(sample)
        for attempt in range(cases(60)):
            for name, found in whole.items():
                first, last = sorted(random.choices(range(len(found) + 1), k=2))
                files.files[name].entries = found[random.choice([0, first]) : random.choice([None, last])]
            with suppress(UsageError):
                assert not find_breaches(files.read().evidence), (sample, attempt)


@pytest.mark.parametrize("system", some([*SYSTEMS], 4))
def test_no_log_contradicts_itself_wherever_it_begins(tmp_path: Path, system: str) -> None:
    for sample in some([name for name in SHORT if system_of(name) == system], 2):
        files = LogFiles(saved(HEALTHY[sample], tmp_path / sample), GROUPS.get(sample, ""))
        files.read()
        whole = {name: file.entries for name, file in files.files.items()}
        for first in some(range(max(map(len, whole.values()))), 60):
            for name, found in whole.items():
                files.files[name].entries = found[first:]
            with suppress(UsageError):
                told = [(event.given, event.had, event.has) for log in files.read().nodes.values() for event in log]
                assert "'both " not in repr(told), (sample, first)
