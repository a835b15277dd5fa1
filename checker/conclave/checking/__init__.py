"""How a question gets its verdicts: all that happens between a model's name and the engines, and back.

Start with ``deciding/decision.py``, which says what ✓ and ◐ need, and ``plan.py``, which lists the questions of a
check. ``run_engine.py`` is the entry point, and ``_check_in_steps`` there has the steps in a row. A check goes this
way:

1. ``loading/`` finds the model. ``deciding/questions.py`` says which timing its parameters stand for, and
   ``deciding/time_method.py`` how that time is searched. ``tick_features.py`` tells an *unknown* why not by zones.
   ``refuting/first_runs/`` takes a few runs by the interpreter, which find plain bugs and the first sizes.
2. ``dispatch.py`` puts the user's question to an engine (``engine.py``, ``adapters/``), with the sizes from
   ``deciding/sizes/``. ``verdicts/`` words its findings, and ``quantitative/`` adds bounds and probabilities.
3. The questions in ``further/`` and ``beyond/`` search variants of the model, with ``deciding/asking/`` and
   ``deciding/lifted/``. They yield evidence (``deciding/evidence.py``), as do ``deciding/timing/`` and
   ``deciding/knowledge/``.
4. ``deciding/decision.py`` turns the answer and the evidence into verdicts, and ``deciding/cutoffs.py`` lists the
   limits of a search. ``deciding/offsets.py`` finds out whether the offsets of wall clocks are among them, and
   ``race_limit.py`` whether races are. ``deciding/suspend_lengths.py`` names the lengths that suspends have had.
   ``settled_start.py`` says which checks can begin at a settled cluster, which limits all their proofs.
   ``scopes/`` repeats all this with other limits: narrower ones beside a long search, and wider ones after a ◐.

This layer decides. ``refuting/`` only proposes counterexamples to it, and ``explaining/`` takes over once the verdicts
stand. ``tests/trusted_core.py`` lists the doors to both, and the parts of this layer that only one tool's proofs trust.

Any step may search a *stand-in* for the model (``deciding/asking/search_sequence.py``). ``deciding/claims.py`` says
what a verdict about it claims, and ``deciding/decision.py`` which of these claims carry over.
If clocks drift, ``drift/`` takes several copies of the model through steps 2 to 4.
``timed_cluster.py`` decides what a cluster does for a model with durations.
``zone_checkpoint.py`` keeps the searches of zones that ``--checkpoint`` saves.
``settings/`` finds the safe durations of a model, as a formula or by samples.
``isolated_failover.py`` measures the time without a working leader while a fault isolates a node.
``verify_certificate.py`` checks a stored proof.

What nobody has asked for has a limit in ``deciding/budgets.py``. Give a new search ``max_states``, or run it within
``spending`` (``base/work.py``). Either ends it at the same state on every machine, and with any number of threads.
An allowance also has a backstop by the clock, and ``deciding/asking/backstops.py`` adds a note if that is reached.
A ◐ that such a search could have changed is then *unknown*.

With a time limit, a slow machine may say *unknown* where a fast one has a verdict. Its speed has further effects:

* It decides which easier scopes have an answer when the check ends, and whether the check settles for them.
* It decides how many runs and races an *unknown* reports, and whether these have found a violation by then.
* It decides which verdicts a check has when it stops after a violation.
* It decides whether ``conclave settings`` finds a formula for the failover, and which samples are too slow.
* If Z3 does not confirm a proof of ``bdd`` in time, the verdict is *holds*, "not wholly confirmed".
* It decides which engine answers first, and what the others achieve in the processor time that ``auto`` gives them.
* It decides which process takes a shared query. Z3's step count depends on earlier queries, so a query near its limit
  may succeed in one run only.
"""
