"""Hunts for false passes: records a suite, changes something, and holds each way of checking against the explorer."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, Phase, note, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, precondition, rule, run_state_machine_as_test

from conclave.loading import dependencies
from conclave.semantics.native.kernels.load_kernels import kernel_cache_path, load_kernels
from tests import random_cases
from tests.editing import edited, with_reasons
from tests.random_cases import large, middle
from tests.regression.suites.commands import conclave
from tests.regression.suites.seats import BOUNDS, GUARDS, Seat

CHANGES = st.one_of(
    st.fixed_dictionaries({field: st.sampled_from(values)})
    for field, values in {
        "can_lead": [False, True],
        "guard": list(GUARDS),
        "has_error": [True, False],
        "is_fair": [False, True],
        "claims": [("termination",), ("uniqueness",), ("uniqueness", "termination")],
        "top": [1, 3],
        "bound": list(BOUNDS),
        "crashes": [0, 1],
        "nodes": [2, 3],
        "wakes_as_leader": [True, False],
    }.items()
)
SEATS = st.builds(
    Seat,
    claims=st.sampled_from([("uniqueness",), ("uniqueness", "termination")]),
    bound=st.just("") | st.sampled_from(list(BOUNDS)),
    nodes=st.sampled_from([2, 3]),
    crashes=st.sampled_from([0, 1]),
)
ONLY = st.sampled_from([(), ("uniqueness",), ("uniqueness", "termination")])
PROVERS = ("auto", "bdd", "induction", "por")


class Regression(RuleBasedStateMachine):
    """The folder ``old`` keeps the model as it was recorded."""

    engine = "explorer"
    parent = Path()

    @initialize(seat=SEATS, only=ONLY, is_large=st.booleans(), has_run=st.booleans(), is_old=st.booleans(), to=CHANGES)
    def record(
        self, seat: Seat, only: tuple[str, ...], is_large: bool, has_run: bool, is_old: bool, to: dict[str, Any]
    ) -> None:
        self.folder = Path(tempfile.mkdtemp(dir=self.parent))
        self.model = self.folder / "seat.py"
        self.suite = self.folder / "seat.toml"
        self.only = only
        self.is_large = is_large
        self._oracle: dict[Seat, dict[str, Any]] = {}

        lines = ['model = "seat.py"', "[[configuration]]", 'name = "guarded"', f'engine = "{self.engine}"']
        lines += [f"only = {json.dumps(only)}"] * bool(only) + ["large = true"] * is_large
        lines += {"bmc": ["options = { depth = 8 }"], "simulate": ["options = { runs = 200 }"]}.get(self.engine, [])
        if has_run:
            replace(seat, guard="any time").write(self.model)
            conclave("run", str(self.model), "--property", "uniqueness", "--save", str(self.folder / "bug.json"))
            lines.append('replay = ["bug.json"]')

        seat.write(self.model)
        self.suite.write_text("\n".join([*lines, ""]))
        status, _ = conclave("check", str(self.suite), "--large", "--record")
        if '""' in self.suite.read_text():
            self.suite.write_text(with_reasons(self.suite.read_text()))
            status, _ = conclave("check", str(self.suite), "--large", "--record")
        self.is_recorded = status == 0
        text = self.suite.read_text()
        self.suite.write_text(re.sub(r"(?m)^recorded_with.*\n", "", text) if is_old else text)
        self.recorded = seat
        self.seat = seat
        (self.folder / "old").mkdir()
        seat.write(self.folder / "old" / "seat.py")
        if self.is_recorded:
            self.check()
            self.change_the_model(to)

    @precondition(lambda self: self.is_recorded)
    @rule(to=CHANGES)
    def change_the_model(self, to: dict[str, Any]) -> None:
        """Each change starts from the recorded model, so that one difference does not hide the next."""
        self.seat = replace(self.recorded, **to)
        self.seat.write(self.model)
        self.check()

    @precondition(lambda self: self.is_recorded)
    @rule(line=st.sampled_from(['never = ["take"]', "counterexamples.uniqueness = 2"]))
    def expect_what_is_false(self, line: str) -> None:
        before = self.suite.read_text()
        self.suite.write_text(edited(before, 'name = "guarded"\n', f'name = "guarded"\n{line}\n'))
        self.recorded.write(self.model)
        assert conclave("check", str(self.suite), "--large")[0] != 0
        self.suite.write_text(before)
        self.seat.write(self.model)

    @rule()
    def damage_the_cache(self) -> None:
        for entry in Path(os.environ["CONCLAVE_CACHE_DIR"], "found").glob("*"):
            entry.write_bytes(entry.read_bytes()[:100])

    @precondition(lambda self: self.is_recorded)
    @rule()
    def check_without_large(self) -> None:
        assert not self.is_large or conclave("check", str(self.suite))[0] != 0

    @precondition(lambda self: self.is_recorded and self._has_other_verdicts())
    @rule()
    def diff(self) -> None:
        output = conclave("diff", str(self.folder / "old" / "seat.py"), str(self.model))[1]
        assert not re.search("same .*: guarded", output), output
        assert "guarded" in output, output

    @precondition(lambda self: self.is_recorded and random_cases.is_full)
    @rule()
    def run_pytest(self) -> None:
        """Another test has imported a module with the name of the model's neighbor."""
        self.recorded.write(self.folder / "old" / "seat.py")
        (self.folder / "old" / "test_limit.py").write_text("import limit\ndef test_top(): assert limit.top()\n")
        words = ["-p", "no:cacheprovider", "--conclave-large", "old/test_limit.py", "seat.toml"]
        done = subprocess.run([sys.executable, "-m", "pytest", *words], cwd=self.folder, capture_output=True)
        self._judge(done.returncode, done.stdout.decode())

    def check(self) -> None:
        fresh, output = conclave("check", str(self.suite), "--large")
        self._judge(fresh, output)
        assert conclave("check", str(self.suite), "--large")[0] == fresh, "the cache gives another result"

    def _judge(self, status: int, output: str) -> None:
        note(self.suite.read_text())
        if self.seat == self.recorded:
            assert status == 0, output
        elif self._has_other_verdicts() or self._covers_less():
            assert status != 0, output

    def _has_other_verdicts(self) -> bool:
        before = self._verdicts(self.recorded, self.folder / "old" / "seat.py")
        after = self._verdicts(self.seat, self.model)
        checked = re.search(r"(?m)^properties = (.*)", self.suite.read_text())
        names = ["no model error", *json.loads(checked[1] if checked else "[]")]
        if self.engine in ("bmc", "simulate"):  # they need not find a loop, nor a run beyond their depth
            names = [name for name in names if name != "termination"]
        return any(before.get(name) != after.get(name) for name in names)

    def _covers_less(self) -> bool:
        """Return whether a proof is about fewer nodes, faults or terms than the recorded one."""
        seat = self.seat
        recorded = self.recorded
        has_fewer_terms = bool(recorded.bound) and seat.top < recorded.top
        is_smaller = seat.crashes < recorded.crashes or (seat.nodes < recorded.nodes and self.engine != "every-n")
        return is_smaller or (has_fewer_terms and self.engine in ("explorer", *PROVERS))

    def _verdicts(self, seat: Seat, file: Path) -> dict[str, Any]:
        if seat not in self._oracle:
            words = [word for name in self.only for word in ("--property", name)]
            words += ["n=4"] * (self.engine == "every-n")
            output = conclave("run", str(file), *words, "--engine", "explorer", "--json")[1]
            verdicts = json.loads(output)["properties"]
            self._oracle[seat] = {name: (v["verdict"], bool(v.get("vacuous"))) for name, v in verdicts.items()}
        return self._oracle[seat]

    def teardown(self) -> None:
        if hasattr(self, "folder"):
            shutil.rmtree(self.folder)


@pytest.mark.parametrize(
    "engine", ["explorer", middle("auto"), *map(large, ["bdd", "induction", "por", "bmc", "simulate", "every-n"])]
)
def test_nothing_passes_whose_verdicts_have_changed(
    engine: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    load_kernels()
    (tmp_path / "cache").mkdir()
    (tmp_path / "cache" / kernel_cache_path().name).symlink_to(kernel_cache_path())
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setattr(dependencies, "_STARTED_NS", time.time_ns() + 10**13)
    monkeypatch.setattr(Regression, "engine", engine)
    monkeypatch.setattr(Regression, "parent", tmp_path)

    limits = settings(
        max_examples=12 if random_cases.is_full else 2,
        stateful_step_count=6,
        database=None,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
    )
    run_state_machine_as_test(seed(0)(Regression), settings=limits)
