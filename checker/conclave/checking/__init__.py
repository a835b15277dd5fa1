"""How a question gets its verdicts: all that happens between a model's name and the engines, and back.

Start with ``plan.py``, which lists the questions of a check; ``asking/`` puts them to the engines. ``run_engine.py`` is
the entry point, and ``engine.py`` the interface of an engine. ``questions.py`` tells other commands which timing the
plan covers. A check goes this way:

1. ``loading/`` finds the model, and ``sizes/`` chooses the sizes that its author has left open.
2. An engine in ``adapters/`` answers. The default engine lets several take turns.
3. ``verdicts/`` makes verdicts of its findings, ``quantitative/`` adds bounds and probabilities, and ``hints/`` notes.
4. Before *holds*, ``beyond/`` looks past the horizon, and ``timing/`` tries more early timeouts.
   ``knowledge/`` names what the steps read of other nodes.
   ``second_opinion.py`` has the explorer test the temporal proofs of other engines.
5. After *violated*, ``shared_counterexamples.py`` lets the run refute further properties, ``shrinking/`` rids it of
   needless faults and steps, and ``saved/`` writes it to a file, or replays such a file in a changed model.
   ``advice/`` suggests what to change, and tries it.
6. If time or memory runs out, ``weaker.py`` adds the answers for fewer nodes or faults.

``cross_check.py`` holds engines against each other, and ``verify_certificate.py`` checks a stored proof.

A slow machine may say *unknown* where a fast one has a verdict. Its speed has further effects:

* A search is looked at between slices of time. Counts decide whether it is stopped, or abandoned for one that skips
  ignored messages or has counters, but one that ends within a slice of such a count may go either way. That changes
  the number of states, and may change the scope of a *holds*: its horizon or its early timeouts.
* It decides when symmetry is proved, which lowers those counts.
* It decides which trials of advice finish, and which weaker answers an *unknown* gets.
* If Z3 does not confirm a proof of ``bdd`` in time, the verdict is *holds*, "not wholly confirmed".
* It decides which engine answers first, and how far proofs are tested in small instances
  (``adapters/every_n/small_instances.py``).
* It decides which process takes a shared query. Z3's step count depends on earlier queries, so a query near its limit
  may succeed in one run only.
"""
