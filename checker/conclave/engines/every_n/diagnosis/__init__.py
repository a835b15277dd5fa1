"""Explains a failed proof by a counterexample to induction. No verdict depends on this package.

A counterexample to induction is a state that satisfies all lemmas, and a step from it that violates one. Unless the
property is false, that state is unreachable, and shows the author which lemma is missing.

Start with ``explanation.py``. It describes a state as ``facts.py``, and lets ``narrowing.py`` choose the smallest one.
``open_conditions.py`` does the same for the conditions of a termination proof.
"""
