"""The options of ``--engine simulate``, which live runs of programs take, too."""

from conclave.semantics.requests.request import Option

DEFAULT_RUNS = 10_000
TIMED_STEPS = 5_000
"""The default length of a run that jumps from deadline to deadline. Heartbeats take most of its steps."""
RUNS = Option[int | None](
    name="runs",
    default=None,
    help=f"how many random runs ({DEFAULT_RUNS}; with --seconds, as many as there is time for)",
    metavar="K",
    parse=int,
    least=0,
)
STEPS = Option(
    name="steps",
    default=200,
    help="maximum length of a random run (default: 200; for a timed run, 5 000; for a Program, 30 000)",
    metavar="K",
    parse=int,
    least=0,
)
BRIEF_RUNS = Option(
    name="brief_runs",
    default=0,
    help="for a Program: after the sweep, runs are cut off early until there have been K",
    metavar="K",
    parse=int,
    least=0,
)
SEED = Option(name="seed", default=0, help="seed of the random runs (default: 0)", metavar="K", parse=int)
