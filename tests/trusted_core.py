"""Which code a proof trusts: a bug in it can give a false ✓ or ◐. ``test_architecture.py`` holds the imports to this.

A path stands for all files that begin with it, unless a longer path names them.
"""

from typing import NamedTuple

TRUSTED_CORE = (
    "base/",
    "language/",
    "semantics/",
    "loading/",
    "verdicts/",
    "workers/",
    "questions/",
    "checking/",
    "specs/election.py",
)
"""What every proof trusts: the meaning of a model, its translation, and the way from a request to its verdicts."""

TOOLS = {
    "explicit checker": (
        "semantics/native/",
        "engines/search/",
        "engines/audit/",
        "engines/liveness/",
        "engines/probability/",
        "engines/confluence/",
        "engines/counterexamples/",
        "verdicts/violations.py",
        "checking/adapters/",
        "checking/answers/",
        "checking/quantitative/",
    ),
    "timed checker": (
        "engines/zones/",
        "engines/settings/",
        "checking/adapters/explorer/zones/",
        "checking/drift/",
        "checking/settings/",
        "checking/isolated_failover.py",
        "checking/timed_cluster.py",
        "checking/zone_checkpoint.py",
    ),
    "provers": (
        "engines/smt/",
        "engines/timed_smt/",
        "engines/bdd/",
        "engines/every_n/",
        "checking/adapters/symbolic/",
        "checking/adapters/bdd/",
        "checking/adapters/every_n/",
        "checking/verify_certificate.py",
    ),
    "upgrades": (
        "loading/versions/",
        "language/faults/upgrades.py",
        "language/faults/upgrade_steps.py",
        "language/faults/rollouts.py",
        "checking/further/empty_rollout.py",
        "language/faults/version_views.py",
        "language/data/translation.py",
        "semantics/compiler/versions.py",
    ),
    "real code": ("systems/",),
    "logs": ("systems/logs/",),
}
"""A proof also trusts the tools that have made it."""

UNTRUSTED = (
    "refuting/",
    "hints/",
    "explaining/",
    "engines/tables/",
    "engines/tla/",
    "engines/counterexamples/wording.py",
)


def part_of(file: str) -> str | None:
    """Return "core", the name of a tool, "untrusted", or None for the rest. The longest prefix decides."""
    parts = {"core": TRUSTED_CORE, "untrusted": UNTRUSTED, **TOOLS}
    fitting = [(len(path), part) for part, paths in parts.items() for path in paths if file.startswith(path)]
    return max(fitting)[1] if fitting else None


def is_trusted(file: str) -> bool:
    return part_of(file) in ("core", *TOOLS)


class Door(NamedTuple):
    """The names that trusted code may import from an untrusted module, and why their results strengthen no verdict."""

    names: str
    reason: str


_RUNS = "``only_runs`` (``verdicts/evidence.py``) lets no proof through."
_REPLAY = "The callers take only a verdict with a run. Without one, they prove nothing."
_SIZES = "The search notices an overflow by itself, and a ◐ names each bound that Conclave has chosen."
_WORDS = "It returns only words."

DOORS = {
    "refuting/first_runs/first_runs.py": Door("take_first_runs", f"{_RUNS} {_SIZES}"),
    "refuting/walks/look.py": Door("look_beyond has_near_bound report_on_walks start_compiled_runs", _RUNS),
    "refuting/timed/silent_link.py": Door("silent_link start_silent_link", _RUNS),
    "refuting/shared_counterexamples.py": Door("shared_counterexamples refutations", _RUNS),
    "refuting/stale_leader.py": Door("stale_leader", _RUNS),
    "hints/easier_answers.py": Door(
        "Changes describe_answers describe_random_violation describe_verdict evidence_for_unknowns is_within "
        "weaker_answers",
        "It returns words and evidence for an unknown, and says which scopes are too large to try.",
    ),
    "refuting/table_runs/table_runs.py": Door("TableRuns Unfit", _REPLAY),
    "refuting/timed/timed_runs.py": Door("TimedRuns", _REPLAY),
    "refuting/saved/replaying.py": Door("replay_saved replay_of_copy", _REPLAY),
    "refuting/saved/saved_run.py": Door("save has_counterexample SavedRun SavedStep TIME", _REPLAY),
    "refuting/clocks/real_runs.py": Door("is_due_to_rounding", "It drops a run. Only widened durations prove."),
    "refuting/growth/sampling.py": Door(
        "with_sampled_sizes with_room_for_nodes backlog_of_stalls ends_with_round keeps_growing", _SIZES
    ),
    "refuting/growth/pumping.py": Door(
        "find_pump fullest_slot PumpingResult Climb LARGE_INT SHORT_CLIMB MAX_VALUE", _SIZES
    ),
    "refuting/growth/timed_growth.py": Door("find_timed_growth", _SIZES),
    "hints/growth_text.py": Door("describe_growth describe_largest describe_preparation with_advice", _WORDS),
    "hints/lints.py": Door("lint_model reading_notes", _WORDS),
    "hints/ranges.py": Door("range_hints", _WORDS),
    "hints/recovery.py": Door("recovery_notes", _WORDS),
    "hints/replaced_faults.py": Door("faults_without_super", _WORDS),
    "engines/counterexamples/wording.py": Door(
        "explain_lasso explain_dead_end explain_bad_prefix describe_true", _WORDS
    ),
    "hints/idle_parameters.py": Door(
        "with_idle_parameters", "``without_new_proofs`` (``questions/extras.py``) checks its result."
    ),
    "hints/faults/untried.py": Door(
        "untried_faults untried_in faults_to_add UntriedFaults", "It proposes faults. An answer names those it covers."
    ),
}

TOOL_ENTRIES = (
    # The registry of engines, and the checks that a request may choose.
    "checking/adapters/__init__.py",
    "checking/drift/budget.py",
    "checking/drift/rate.py",
    "checking/timed_cluster.py",
    "checking/zone_checkpoint.py",
    "checking/answers/certificates.py",
    "checking/answers/credits.py",
    # A model's name may be that of an upgrade, or of a revision.
    "loading/versions/names.py",
    # The compiler and the properties ask these only about the model of an upgrade.
    "language/data/translation.py",
    "language/faults/upgrade_steps.py",
    "language/faults/version_views.py",
    "semantics/compiler/versions.py",
    "loading/versions/paths.py",
    # What is asked of a rollout.
    "language/faults/rollouts.py",
    "checking/further/empty_rollout.py",
    # Which method fits a request.
    "engines/smt/effort.py",
    "engines/zones/locality.py",
    # What a temporal formula reads and asks.
    "checking/answers/goals.py",
    "engines/counterexamples/confirm.py",
    "engines/liveness/graph/labels.py",
    "engines/liveness/graph/step_names.py",
    "engines/liveness/graph/valuation.py",
    "engines/liveness/resolve.py",
    # The exceptions, the memory and the checkpoints of a search.
    "engines/search/memory/allocation.py",
    "engines/search/persistence.py",
    "engines/search/restored_runs.py",
    "engines/search/search.py",
    "engines/search/source_info.py",
    "engines/zones/undecided.py",
)
"""The modules of the tools that the core imports."""

CORE_FOR_SYSTEMS = {
    "base": (
        "annotations budgets cache channel commands cores deadline errors exact lazy_imports locks masking numerals "
        "replace_file scheduler shrinking stack syntax text tracing waiting work worker worker_pool"
    ),
    "verdicts": "cutoffs",
    "questions": "fault_kinds unknown",
    "verdicts/timing": "common_start",
    "engines/liveness": "run_graph",
    "engines/liveness/graph": "scc",
    "engines/search": "exploration",
    "engines/zones": "failovers kernels_failovers",
    "explaining/failover": "experiment sampler subject",
    "explaining/why": "arrows rerun",
    "language": (
        "election isolation model network parameter_text params partitions party properties rules steps tables "
        "timers units"
    ),
    "language/classes": "binding bound_rules bytecode defaults marks model_state overriding referenced_names",
    "language/data": "counters data_types domains sizes types values variant",
    "language/diagnostics": "import_draws misspellings mistakes source_positions warnings",
    "language/faults": "impossible party_cuts survived",
    "language/timeouts": "parameters waits",
    "semantics/compiler": "compile",
    "semantics/interpreter": "horizon interpreter parties rebinder subject",
    "semantics/native": "compiled successors tables",
    "semantics/requests": "checker memory_limit progress property_selection request simulation_options",
    "semantics/results": (
        "advisor assumptions coverage cutoffs election_properties engine_names last_tick limits merging notes "
        "outage reasons refutation scope_text statements trial_results verdict"
    ),
    "semantics/traces": (
        "absolute_counters author_code narrator replay replayer state_wording step_wording timeline trace trace_text"
    ),
}
"""By folder, the modules of the layers below it that ``systems/`` may import. This list only shrinks."""
