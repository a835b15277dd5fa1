"""How much a check spends on what nobody has asked for. The portfolio of ``auto`` has its own figures.

Budgets count work, so that all machines print the same verdicts. Only those of the last section go by the clock.
A name that ends in ``_WORK`` gives nominal seconds, for which ``base/work.py`` has the prices.
"""

# Widening, and the search with a silent link.

WIDENING_WORK = 2.5
"""For each of the two, unless ``CONCLAVE_WIDENING_SECONDS`` gives another amount. A ◐ may cost 3 s in all."""
EXPECTED_VIOLATION_WORK = 30.0
"""If a suite expects a violation that the widening has missed. Once the bug is fixed, all of this may be spent."""
EXPECTED_VIOLATION_FACTOR = 4
"""If the user has raised the budget of the widening, such a suite gets so many times that."""
WIDENED_STATES_PER_SECOND = 40_000
"""After a first search with more states for each second of the budget, four times the limits rarely fit into it."""
STATES_PER_ZONE = 20
"""A zone takes about as long as so many states."""

# The agenda. Its table has the start, the share and the budget of each attempt.

WORK_ALONE = 1.5
"""Most checks have ended by then. A worker that is forked later keeps a copy of all states found until then."""
ZONE_WORK_ALONE = 0.3
"""A search of zones with the default stall gets only this after its compilation: some ten thousand zones."""
HEAD_START_WORK = 1.0
"""A worker may take this to prepare its search before the user's question waits for it."""
LEAD_WORK = 1.0
"""On an idle core, an attempt runs so far ahead. Before a check ends with a ◐, it may wait for as much."""
SLICE_WORK = 0.1
"""An earlier question has a milestone after so much."""
LEAST_WORK_AFTER_ANSWERS = 2.0
"""Once the answers stand, longer stalls get this. Folding gets as much as the check has had, if that is more."""
WORK_FOR_REQUIRED_PROOF = 30.0
"""With ``--require-proof``, they go on until the check has had this."""
WORK_AFTER_VIOLATION = 10.0
"""For the properties that are still open, in a model with time."""
WORK_BEFORE_SMALLER_SCOPES = 5.0
"""Most drafts with three nodes have their answers by then."""
WORK_BEFORE_LAST_RESORT = 15.0
"""If the scope without stalls has no answer by then, those with fewer faults begin."""
MAX_SEEDS_ON_CLUSTER = 64
"""Each seed may bring counterexamples, whose replay holds up the user's question."""

# The search from the loop of a counterexample, which tells whether random durations can end it.

LASTING_LOOP_WORK = 3.0
LASTING_LOOP_BYTES = 128 << 20

# The search for a leader that leads forever beside its successor.

STALE_LEADER_WORK = 1.5
STALE_LEADER_STATES = 20_000
"""With more states or zones, random runs make better use of that work."""

# Memory.

RESERVED_BYTES = 180 << 20
"""The part of ``--memory`` that a search leaves to Python, the compilers and the proofs of reductions."""
MIN_SEARCH_BYTES = 100 << 20
"""The reserve leaves a search this much. So a limit that is too low for both applies to the search alone."""
STARTUP_BYTES = 120 << 20  # the command has up to 100 by then, depending on how the libraries are mapped
"""What a process has beyond this when a check begins belongs to the caller of the API, and does not count."""
EVICTION_MARGIN_BYTES = 30 << 20
"""Tasks are evicted this far below the limit, since the processes grow between two polls."""

# Further searches, in states.

CHANGING_LEADERS_STATES = 2_000_000
"""Some seconds. No verdict depends on the answer."""
IN_PASSING_STATES = 100_000
"""A graph up to this size also answers that question. A larger one would delay those on which a verdict depends."""
MISSING_RUNS_STATES = 1_000_000
"""For the search with any number of early timeouts. So many take a second or two."""
EARLY_TIMEOUTS_STATES = 1_000_000
"""A second or two, which a larger model loses. With a third, ``benchmarks/drafts/vote.py crashes=1`` covers less."""
EARLY_TIMEOUTS_GRAPH_STATES = 5_000
"""Temporal properties need the graph of each search, and so take part only if the first has at most so many states."""
FIXED_RATES_STATES = (20_000, 500_000)
"""For each setting of the clocks' rates, in a first and a second round. Periods that drift apart have many zones."""
DRIFT_TICKS_STATES = 300_000
"""For the single ticks of a model with ``drift``, before its durations are widened."""
NEAR_TIES_STATES = 500_000
"""The finer search may take this many, or four times as many as the first."""
COMPETITION_STATES = 500_000
"""With more, a model with many nodes loses more time in every check: see Paxos in ``python -m benchmarks --brief``.

The search is not skipped if it cannot end, since its first levels have violations that are too rare for the sample.
"""
SECOND_OPINION_STATES = 200_000
"""About a second with the state graph. More would cost ``por`` and ``bdd`` their lead in ``benchmarks.default``.
Walks test the horizon of a larger model. Nothing else tests ties, so their search has no limit.
"""
STARVATION_STATES = 300_000
"""A second or two with the state graph. A larger model is sampled first, and then given to all engines."""
UNBOUNDED_COPY_STATES = 400_000
"""A copy of this size takes a second or two, so every check can afford it."""
MAX_STATES_BEFORE_COPY = 200_000
"""After a longer search of a model with counters, the copy would take that time again, and mostly not end."""
UNBOUNDED_COPY_SHARE = 0.2
"""The copy of a large model gets this share of its states. A search that does not end adds that much time in vain."""
UNBOUNDED_COPY_FACTOR_IF_UNKNOWN = 10
"""Only the copy can decide what the horizon leaves unknown, so it may then have twice the states of the model."""
SATURATION_STATES = 300_000
SATURATION_FACTOR = 4
"""A search that follows the first may have that many states, or so many times those of the first."""
AFFORDABLE_STATES = 20_000_000
AFFORDABLE_ZONES = 500_000
AFFORDABLE_DEPTH = 100_000
"""A level of a search has a fixed cost, however few states it has. So many take several seconds."""
PROBE_STATES = 500_000
"""Searched for violations once the states are known not to end. More would delay the advice on what grows."""
SIZING_STATES = 3_000_000
"""State limit of a search that only determines sizes, for which the user waits a few seconds at most."""
WORK_BEFORE_SIZING_RUNS = 2.5
ZONE_WORK_BEFORE_SIZING_RUNS = 12.0
"""After so much work on ticks or zones, 5 to 10 s, timed runs take a second or two to test the sizes of a search.
They do so again whenever that work doubles.
"""
TICK_STATES = 5_000_000
"""The limit for what zones leave undecided: some seconds. After a violation, it is a tenth of that."""
MAX_FOLDED_ZONES = 150_000
"""A few seconds. Folding that takes more is mostly no smaller than the search with the longest stall."""
FOLDED_ZONES_OF_ATTEMPT = 2_000_000
"""The attempt has a budget of work, too, which mostly ends first."""
MIN_FOLDED_ZONES = 20_000
FOLDED_ZONES_PER_STATE = 4

FAILOVER_WORK = 1.5
FAILOVER_WORK_PER_ZONE = 40e-6
"""The default check does without a failover time that takes more than these two, which is some times its search."""

# Hulls, which take turns with the exact search of zones.

WORK_BEFORE_HULLS = 0.15
"""A shorter search is over before the tests of the hulls would be."""
ZONES_PER_HULL = 4.0
"""With so many zones for each location, the hulls get as much work as the exact search, and with more in proportion."""
MAX_HULL_SHARE = 8.0
HULL_SHARE_IF_SPURIOUS = 0.1
WORK_BEFORE_EAGER_STEPS = 1.5
"""With fewer than five nodes, the exact search often ends by then, and a zone with a lookahead costs several of its."""
WORK_OF_EAGER_STEPS_ALONE = 8.0
"""After this, the proof of obsolete messages no longer waits for them. With five nodes, Bully and Raft need under 2."""
EXPANDED_NEAR_THE_END = 0.9
PATIENCE_NEAR_THE_END = 3
"""A search that has expanded this part of its zones gets so many times that work. Five Lamport nodes need 10."""
EAGER_ZONES = 0.3
"""If this part of its zones has an eager step, the search with eager steps gets the greatest share."""
EAGER_ZONE_COST = 3.0
"""It loses that share if a zone costs more exact ones. Bully's and Raft's cost under two, a ring's up to fifteen."""
EAGER_SHARE_IF_RARE = 0.05
HULL_QUESTION_WORK = 3.0
HULL_QUESTION_FACTOR = 3
"""A question about the graph gets that work, and so many times that of its search."""
REAL_RUNS_WORK = 1.0
WORK_AFTER_HULLS = 2.0
"""For the exact search, if the hulls have reached a bound, or have only an upper bound on the failover time."""

# Seeded random runs.

FIRST_RUN_STEPS = 1_000
"""For each of the first runs of a check. All of them take a tenth of a second, and mostly close a loop."""
CLIMB_STEPS_PER_NODE = 130
"""For a run that drives numbers up, anew after each record. That suffices for a round of an election."""
LEADERLESS_RUN_STEPS = 12_000
"""For such a run while no node has been leader: about a second, or a loop of 300 steps among five nodes."""
SAMPLED_RUNS = 2_000
"""These take about as long as compiling a model with three nodes, so fewer would save little."""
STARVATION_RUNS = 500
"""Each run is searched for a loop, which costs far more than taking it."""
COMPILED_WALK_STEPS = 400_000
"""These take as long as the compilation. A tenth fails ``test_terms_that_wrap_around_meet_in_a_rare_run``, and more
slow down KRaft in ``python -m benchmarks --brief``.
"""
WALK_STEPS = 20_000
"""The steps that the walks may execute, in under a second. A tenth fails
``test_a_bound_that_few_runs_reach_is_passed``, and more slow down KRaft in ``python -m benchmarks --brief``.
"""
BRIEF_WALK_STEPS = 6_000
"""Likewise for a brief sample, which only has to try the runs in which counters drift apart. More slow down Paxos."""
GUESSING_STEPS = 2_000
"""For ``has_near_bound``, which decides no verdict. VR in the same benchmark spends this in vain."""
SHORTENING_STEPS = 10_000
"""For each way of shortening a counterexample. With fewer, it keeps needless steps."""
SETTLING_WALK_STEPS = 6_000
"""For runs that are fair after their last fault. If they shared ``WALK_STEPS``, a large model would leave them none."""
LOOP_PROOF_STEPS = 6000
"""The steps that a search gains when it first finds a fair loop."""
FAIR_LOOP_STEPS = 60_000
"""The steps for all loops that are fair by construction. A proof tries every step of the model in each state."""

# Runs on the tables.

FIRST_TABLE_WORK = 0.06
"""For the first runs of a check. They find most bugs of drafts in half of it."""
DECISIVE_TABLE_WORK = 0.4
"""Likewise, if they may refute all that is asked, and so spare the check its search."""
TABLE_ROUND_WORK = 0.5
"""Beside a search, the runs report their counts after so much."""
PROMISING_ROUNDS = 2
"""After so many reports, they get a smaller share. The bugs of drafts mostly show before the first."""
TABLE_TRIAL_WORK = 0.1
"""For a changed model: one with fewer faults, or with a piece of advice."""
TABLE_SHRINKING_WORK = 0.15
"""For each violation. Most are as small as they get after a third of it."""

# Timed runs.

TIMED_RUN_STEPS = 2_000_000
"""For the runs that jump from deadline to deadline: 10 s with three nodes, and up to a minute with five."""
TIMED_STEPS_WITH_LASSOS = 6_000_000
"""Likewise, with a temporal property. Lassos get two thirds, and are faster, since they meet fewer new locations."""
FIRST_TIMED_RUN_STEPS = 300_000
"""Beside a search, the rest follows in rounds. Most bugs of drafts show in a tenth of these."""
TIMED_STEPS_AFTER_VIOLATION = 30_000
"""The other invariants mostly fail in similar runs, or not at all."""
TIMED_SHRINKING_STEPS = 30_000
"""For each violation. The user sees it only afterwards."""
LASSO_SHRINKING_STEPS = 200_000
"""Each attempt runs until its loop closes, but mostly through locations that are known."""
TIMED_RUNS_BYTES = 64 << 20
"""For their locations. Half of it holds the longest run of five nodes."""
FAILOVER_EVENTS = 8_000_000
"""For the runs of ``conclave failover``, unless their number is given. Raft with nine nodes needs half."""
FAILOVER_NODE_EVENTS = 120_000
"""The same for executable nodes, of which a core takes 5 000 to 20 000 a second."""
FAILOVER_BYTES = 256 << 20
"""For the locations of each thread. Most of those that runs share are found again at once."""

# Trials of advice. With less, more of them end without a verdict, and print nothing.

SUGGESTION_WORK = 1.0
"""For the suggestions of one kind. Some continue a run from each of its steps, and a lasso may have hundreds."""
TRIAL_WORK = 0.9
TIMED_TRIAL_WORK = 1.8
"""For a model with durations, where an odd setting needs zones."""
FULL_TRIALS = 2
"""More trials share the work of so many."""
TRIAL_STATES = 500_000
"""Bounds the memory of a trial."""

FIRST_ROUND_WORK = 4.0
"""For each search of ``--counterexamples``, until all have had their turn. Later rounds get more."""
DEPOSAL_WORK = 6.0
"""For the faults that depose a leader although *stability* holds. Each takes about a second to compile."""
ISOLATION_WORK = 10.0
"""For the time without a working leader while a node is isolated."""
ISOLATION_SHARE = 0.25
"""Or this share of ``--seconds``, if that is more. The verdicts are printed only afterwards."""

# The configurations next to those of a changed model, in ``conclave diff`` and ``check --record``.

NEIGHBOR_WORK = 3.0
"""For the states of each. If they are too many, random runs get half as much again."""
DIFF_NEIGHBORS_WORK = 30.0
RECORD_NEIGHBORS_WORK = 30.0
"""For all those of one model, in each of the two commands."""
OLD_NEIGHBOR_WORK = 12.0
"""For the old version, if the new one fails. A proof takes longer than a counterexample."""

# The comparison of two versions. Under a limit of time or work, each method has a share of that instead.

FURTHER_CONFIGURATION_WORK = 30.0
"""For a configuration that the user has not asked for, but that a change needs."""
SPARE_FAULT_WORK = 5.0
"""For each further fault, once all changed lines have run."""
EQUIVALENCE_WORK = 60.0
DISTINGUISHING_WORK = 10.0
COMPARED_VERDICTS_WORK = 30.0
GLANCE_WORK = 6.0
"""For the verdicts of the new version if a run has told the versions apart."""

# ``conclave faults`` and ``conclave settings``, without ``--seconds``.

FAULT_TABLE_WORK = 60.0
FAULT_PAIRS_WORK = 300.0
"""For all rows together. If these have live runs beside their searches, they get twice that."""
SETTINGS_WORK = 60.0

# Explanations.

WHY_WORK = 2.0
"""For the *Why* of one verdict. Each part takes a ``portion`` of what is left, and keeps what it has found by then."""
WHY_SHARE_OF_OBJECTS = 0.4
"""A step of actors or programs takes several times its price."""
TEXTBOOK_WORK = 20.0
"""For the runs of the textbook's count of messages. The 720 orders of a ring of six take about half of it."""
EXAMPLE_WORK = 1.0
"""For a shortest way to each goal of an example run, and for each schedule that is tried instead."""

# Shrinking. With lower limits, more counterexamples keep a needless fault.

TIMING_TRIAL_WORK = 1.8
"""For the whole checks with better timing, which follow a search that has found no violation."""
SHRINKING_SEARCHES = 8
SHRINKING_STATES = 200_000
SHRINKING_STATES_OF_ACTORS = 5_000
SHRINKING_RUNS = 1_000
SHRINKING_STEPS = 12_000
"""The steps that one attempt at deleting may execute. With less, long lassos stay long; more delays the output.

It counts steps and not seconds, so that every machine shows the same counterexample. No benchmark measures it.
"""
SHRINKING_WORK = 30.0
"""For all these searches. It matters for actors with slow steps, and for models that compile slowly."""
FEWER_NODES_WORK = 4.0
"""For a shorter lasso among fewer nodes. Only one of over a hundred steps gets it."""
TIMED_SHRINKING_WORK = 2.5
"""The same for a model with durations, whose variants often have no end. A search without stalls mostly takes half."""

# Proofs with real durations, by ``induction`` and ``pdr``.

FIRST_ZONES_WORK = 4.0
"""If zones need more, short proofs in ticks get a turn. The search of zones then begins again."""
SHORT_PROOFS_WORK = 3.0
"""For those proofs. With a long latency, compiling the ticks alone may take minutes."""
UNNAMED_LIVENESS_WORK = 0.3
"""For temporal properties with such a latency, unless the user names them. It suffices to compile a small model."""

# By the clock, and only with ``--seconds``.

ADVICE_OVERTIME_SECONDS = 2.5
"""Advice ends so long after the time limit. Preparing the counterexamples may have used up that time."""
