"""Guesses the measures and lemmas of a termination proof.

Start with ``search.py``, which refines a guess until all conditions hold in small instances. ``termination/prover.py``
then checks it for every n, as it checks stated measures and lemmas.

* ``ranking.py`` chooses measures among ``candidates.py`` and the conjunctions of ``cubes.py``.
* The lemmas come from ``every_n/guessing/``, and from ``extremes.py``.
* ``source.py`` writes the measures as sentences and as Python.
"""
