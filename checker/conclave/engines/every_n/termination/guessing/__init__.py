"""Guesses the measures and lemmas of a termination proof.

Start with ``search.py``, which refines a guess until all conditions hold in small instances. ``termination/prover.py``
then checks it for every n, as it checks stated measures and lemmas.

* ``predicates.py`` reads off the rules what a guess may speak of, and ``truths.py`` evaluates that in sampled states.
* ``ranking.py`` chooses measures among ``candidates.py`` and the conjunctions of ``cubes.py``.
* ``clauses.py`` and ``extremes.py`` offer lemmas.
* ``source.py`` writes the result as sentences and as Python.
"""
