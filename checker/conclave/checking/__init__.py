"""How a check gets its verdicts: which questions it asks, of which engines, and in which order.

Start with ``plan.py``, which lists the questions of a check, and ``agenda/table.py``, which lists its attempts.
``run_engine.py`` is the entry point, and ``_check_in_steps`` there has the steps in a row. A check goes this way:

1. ``refuting/first_runs/`` takes random runs, which find most bugs and the first sizes. If they refute all that is
   asked, the check ends here.
2. ``dispatch.py`` puts the user's question to an engine (``engine.py``, ``adapters/``), and ``sizing.py`` repeats it
   until the sizes suffice. ``answers/`` words its findings, and ``quantitative/`` adds bounds and probabilities.
   ``tick_features.py`` tells an *unknown* why not by zones.
   If the answer takes long, ``agenda/`` first asks the easier scopes in ``scopes/``, and gives turns to attempts.
3. The questions in ``further/`` and ``beyond/`` search variants of the model, and yield evidence.
4. ``verdicts/decision.py`` turns the answer and the evidence into verdicts. After a ◐, ``scopes/`` repeats all this
   with wider limits. ``race_limit.py`` finds out whether races limit a proof, and ``settled_start.py`` says which
   checks can begin at a settled cluster, which limits all their proofs.

``refuting/`` only proposes counterexamples to this layer, and ``hints/`` only words. ``tests/trusted_core.py``
lists the doors to both, and the parts of this layer that only one tool's proofs trust.

If clocks drift, ``drift/`` takes several copies of the model through steps 2 to 4.
``timed_cluster.py`` decides what a cluster does for a model with durations.
``zone_checkpoint.py`` keeps the searches of zones that ``--checkpoint`` saves.
``settings/`` finds the safe durations of a model, as a formula or by samples.
``isolated_failover.py`` measures the time without a working leader while a fault isolates a node.
``verify_certificate.py`` checks a stored proof.

An attempt has a share of the work. All else that nobody has asked for has a limit in ``base/budgets.py``.
Give a new search ``max_states``, or run it within ``spending`` (``base/work.py``).
Either ends it at the same state on every machine, and with any number of threads.
An allowance also has a backstop by the clock, and ``questions/backstops.py`` adds a note if that is reached.
A ◐ that such a search could have changed is then *unknown*.

With a time limit, a slow machine may say *unknown* where a fast one has a verdict, and the time decides which reports
of the attempts count. Without one, its speed still has these effects:

* It decides which counterexample an attempt shows first, and how far the search of a program goes after a violation.
* It decides whether ``conclave settings`` finds a formula for the failover, and which samples are too slow.
* If Z3 does not confirm a proof of ``bdd`` in time, the verdict is *holds*, "not wholly confirmed".
* It decides which engine answers first, and what the others achieve in the processor time that ``auto`` gives them.
  So without zones, a prover may answer before the agenda or ``auto`` ends the check, or may not.
* It decides which process takes a shared query. Z3's step count depends on earlier queries, so a query near its limit
  may succeed in one run only.
"""
