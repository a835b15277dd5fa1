"""Explains a failed proof by a counterexample to induction. No verdict depends on this package.

A counterexample to induction is a state that satisfies all lemmas, and a step from it that violates one. Unless the
property is false, that state is unreachable, and shows the author which lemma is missing.

Start with ``explanation.py``. It describes a state as ``facts.py``, lets ``search.py`` choose a plausible one, and asks
``features.py`` what sets it apart from reachable states. For termination proofs, ``ends.py`` explains a run that may
end too early, and ``repetition.py`` steps for which no measure was found.
"""
