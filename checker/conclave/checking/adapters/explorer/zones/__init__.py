"""The explorer's verdicts from zones (``engines/zones/``). What they leave undecided goes to the ticks.

Start with ``check.py``, which runs the search. ``findings.py`` decides the properties of states, and ``temporal.py``
those of runs, with the tests of ``horizon.py``. ``outages.py`` finds the time without a leader.
``hulls.py`` does the same with an over-approximation, and says why its proofs are sound.
``eager.py`` does so with eager steps, which leave out most orders of messages.
``proof_budget.py`` limits the work on the proofs of reductions.
``resuming.py`` saves both searches in a checkpoint.
``stages.py`` searches only the runs that have few races.
``ahead.py`` lets a second core help. ``questions/time_method.py`` says when zones are used.
"""
