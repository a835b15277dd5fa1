"""What carries over from each stand-in that the source declares. A wider declaration must change a row here, too."""

import ast
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

import pytest

import conclave
from conclave.verdicts.decision import carries_of
from conclave.verdicts.evidence import Carries, Relation

pytestmark = pytest.mark.soundness

PACKAGE = Path(conclave.__file__).parent
TESTS = Path(__file__).parents[1]

MORE, FEWER, SAME = Relation.OVER_APPROXIMATION, Relation.UNDER_APPROXIMATION, Relation.EQUIVALENT
OF_ALL_RUNS = "PROOFS UPPER_BOUNDS"
OF_SOME_RUN = "RUNS NON_VACUITY LOWER_BOUNDS"
REPLAYED = "RUNS DOUBTS LOWER_BOUNDS"
EVERYTHING = f"{OF_ALL_RUNS} {OF_SOME_RUN} DOUBTS CTL PROBABILITY TIES"

DECLARATIONS = {
    "checking.adapters.explorer.zones.hulls.HULLS": (MORE, f"{OF_ALL_RUNS} {REPLAYED} CTL PROBABILITY TIES"),
    "checking.adapters.symbolic.turns._TURN": (SAME, EVERYTHING),
    "checking.drift.budget._TICKS": (SAME, EVERYTHING),
    "checking.drift.searches.WIDENED": (MORE, f"{OF_ALL_RUNS} PROBABILITY"),
    "checking.drift.searches.FIXED_RATES": (FEWER, f"{OF_SOME_RUN} CTL PROBABILITY TIES"),
    "checking.drift.searches._WITHOUT_STALLS": (FEWER, OF_SOME_RUN),
    "verdicts.evidence.THE_MODEL": (SAME, EVERYTHING),
    "checking.scopes.easier.SHORTER_STALL": (FEWER, f"{OF_SOME_RUN} PROBABILITY TIES"),
    "checking.race_limit.FEW_RACES": (FEWER, f"{OF_SOME_RUN} CTL PROBABILITY TIES"),
    "checking.scopes.any_stall.FOLDED_LINKS": (MORE, OF_ALL_RUNS),
    "refuting.timed.timed_runs.TIMED_RUNS": (FEWER, f"{OF_SOME_RUN} PROBABILITY"),
    "checking.scopes.until_goal.RUNS_UNTIL_GOAL": (FEWER, f"{OF_SOME_RUN} PROOFS PROBABILITY TIES"),
    "questions.sizes.saturation.SATURATED_GAPS": (MORE, f"{OF_ALL_RUNS} {REPLAYED}"),
    "questions.sizes.saturation.WITHIN_BOUND": (FEWER, EVERYTHING),
}
MAY_BE_EXACT = {"FEW_RACES", "SATURATED_GAPS"}
"""Everything carries over from these if their search has neither added nor left out a run."""

COPIES = {
    "verdicts.decision": ["names_limit=False"],
    "verdicts.evidence": ["relation=Relation.EQUIVALENT"],
    "checking.scopes.easier": ["cutoffs=limits"],
    "questions.sizes.saturation": ["confirms=REPLAYED | Carries.NON_VACUITY"],
}
"""Where a copy of a declaration carries something else."""


def trees_with(*words: str) -> Iterator[tuple[str, ast.Module]]:
    for path in sorted(PACKAGE.rglob("*.py")):
        text = path.read_text(encoding="utf-8")
        if any(word in text for word in words):
            yield ".".join(path.relative_to(PACKAGE).with_suffix("").parts), ast.parse(text)


def calls_of(function: str, tree: ast.AST) -> list[ast.Call]:
    calls = (node for node in ast.walk(tree) if isinstance(node, ast.Call))
    return [call for call in calls if ast.unparse(call.func).rpartition(".")[2] == function]


def test_each_declaration_carries_exactly_what_its_row_says() -> None:
    for place, (relation, expected) in DECLARATIONS.items():
        module, _, name = place.rpartition(".")
        stand_in = getattr(import_module(f"conclave.{module}"), name)
        assert (stand_in.relation, {one.name for one in carries_of(stand_in)}) == (relation, {*expected.split()}), name
        assert (stand_in.is_exact is not type(stand_in).is_exact) == (name in MAY_BE_EXACT), name
    assert {one.name for one in Carries} == {*EVERYTHING.split()}


def test_each_declaration_has_a_row() -> None:
    places = []
    for module, tree in trees_with("StandIn("):
        assignments = (node for node in tree.body if isinstance(node, ast.Assign))
        names = {node.value: ast.unparse(node.targets[0]) for node in assignments}
        places += [f"{module}.{names.get(call, call.lineno)}" for call in calls_of("StandIn", tree)]
    assert sorted(places) == sorted(DECLARATIONS)


def test_no_other_copy_of_a_declaration_carries_more() -> None:
    fields = ("relation", "confirms", "names_limit", "cutoffs", "is_exact")
    copies: dict[str, list[str]] = {}
    for module, tree in trees_with("StandIn", "stand_in", "StandInSearch", "evidence_of"):
        for keyword in (keyword for call in calls_of("replace", tree) for keyword in call.keywords):
            is_about_figure = keyword.arg == "is_exact" and isinstance(keyword.value, ast.Constant)
            if keyword.arg in fields and not is_about_figure:
                copies.setdefault(module, []).append(ast.unparse(keyword))
    assert copies == COPIES


def test_the_reference_imports_nothing_of_conclave() -> None:
    modules = ["tests.stand_ins.formulas", "tests.stand_ins.races"]
    for module in modules:  # the list grows during the loop
        tree = ast.parse(TESTS.parent.joinpath(*module.split(".")).with_suffix(".py").read_text(encoding="utf-8"))
        imported = {node.module for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)}
        imported |= {alias.name for node in ast.walk(tree) if isinstance(node, ast.Import) for alias in node.names}
        assert not any(name.startswith("conclave") for name in imported), module
        modules += [name for name in imported if name.startswith("tests.") and name not in modules]
    assert "tests.durations.event_queue" in modules
