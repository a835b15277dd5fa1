"""Searches a model with durations as a timed automaton, by zones, so that long durations cost no more than short ones.

A *location* is a state without its times. A *zone* is a location with a difference bound matrix (DBM) over its clocks.
The search is forward reachability with a passed and a waiting list, and subsumption (*covering*) by LU simulation.
Start with ``kernels_matrix.py``, which has the notation, and then read ``search.py``.

The automaton differs from the textbook's in these ways:

* Time is discrete. No bound is strict: x < c is x <= c - 1. The search of single ticks remains the reference.
* Locations and edges are made on demand. The constants of guards and invariants are expressions over the location.
* Each location has its own clocks: one for each running timer, message and stall. They are grouped in *slots*. In place
  of a set of resets, an edge gives each clock of its target an *origin*: a clock of its source, or 0.
* Each of these clocks has an invariant x <= U, its *deadline*. So the invariant is also the U bound, and these clocks
  need no extrapolation. No guard compares two clocks.
* If the model lets time pass a deadline, the clock *ripens*: a silent edge replaces it by a mark in the location.
* No clock stops. A suspend has a fixed length, which *postpones* the deadlines of its node's timers.
* *Free* clocks have no invariant, and are capped at their L bound. They measure the *outage* (the time without a
  leader), and the time since a random timer expired, which tells whether the next expiry is a *tie*.
* An unordered link is a queue in the order of sending, with an edge for each place (``unordered.py``). With partial
  sends, a location is urgent until a silent edge lets the messages of the last step *leave*.
* A ``Timer`` has a clock for its *phase*, which lasts until a comparison of the model gets another result.
  So has an ``Instant``, which a location keeps relative to the present.
  The *boundary* of a ``Truncation`` is an instant that wraps around, and its clock alone may begin above 0.
* Zones are merged if their convex hull adds no behaviour. So a counterexample is computed backward from its end.

A search may have an ``Approximation`` (``search.py``). With one convex *hull* for each location, it has every run and
perhaps more; with few races (``races.py``), it has only real runs, but not all.
``checking/adapters/explorer/zones/hulls.py`` uses both, and says which proofs carry over.

A search may also take *eager steps*, and then has each run in some order.
``checking/adapters/explorer/zones/eager.py`` says which proofs that keeps.

The files:

* The automaton: ``clocks.py`` says which clocks a location has, and ``automaton.py`` gives each step its guard.
  ``symmetry.py`` proves which nodes are interchangeable, and ``space.py`` makes machine code of it all.
* The search: ``kernels_search.py`` has the waiting list and the rounds, which ``threads.py`` shares out.
  ``kernels_passed.py`` has the passed lists, and ``kernels_locations.py`` makes locations and edges.
  ``kernels_matrix.py`` has the operations on DBMs, and ``kernels_packing.py`` their stored form.
  ``kernels_backward.py`` searches backward.
  A checkpoint saves the ``counters`` and ``arrays`` of the space and the search, so all that changes belongs in these.
  The ``FORMAT`` in ``snapshots.py`` needs a new number whenever their layout changes.
* ``Timer`` and ``Instant``: ``comparisons.py`` finds what a model asks of them, and ``phases.py`` makes clocks of that.
  Any other use raises an exception of ``undecided.py``, at the line that ``places.py`` finds.
  ``ways_out.py`` proves that their loops are no dead ends, and ``instant_clocks.py`` says on which clock each one ages.
* Eager steps: ``locality.py`` divides the automaton among its nodes, and ``lookahead.py`` makes tables of that,
  with ``local_events.py`` and ``local_bits.py``.
  ``kernels_effects.py`` takes a step of one node alone, ``kernels_lookahead.py`` has the rule, and
  ``kernels_eager.py`` has the edges. ``eager_audit.py`` tests the result.
* Dead variables: ``resets.py`` clears them after each step.
* A stall of any length: ``folding.py`` says how links fold, and ``kernels_folding.py`` does it.
* Random runs with a single valuation, which only refute: ``kernels_runs.py`` takes them, and ``runs.py`` shrinks them.
  ``kernels_lassos.py`` and ``lassos.py`` do so for runs with a loop, on which ``run_formulas.py`` evaluates LTL.
  ``climbing.py`` drives the numbers of a model up, to test its sizes.
  ``kernels_failovers.py`` and ``failovers.py`` draw all durations uniformly, and measure a failover.
* A search may begin at the end of such a run: ``settled.py`` finds one that has come to rest with a leader.
* Liveness: ``graph.py`` has a path for each run, but also cycles that no run follows. ``loops.py`` tells them apart.
  ``draws.py`` says which cycles chance ends, and why that proves a claim with probability 1.
* Runs: ``schedule.py`` gives delays to a path, and ``following.py`` has the Python take it (``concrete.py``).
  ``audit.py`` goes the other way, and finds random runs of the Python in the zones.
  For both, ``timestamps.py`` matches the instants in messages with their cells.
"""
