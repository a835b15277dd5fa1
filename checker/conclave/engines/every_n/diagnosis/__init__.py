"""Explains a failed proof by a counterexample to induction. No verdict depends on this package.

A counterexample to induction is a state that satisfies all lemmas, and a step from it that violates one. Unless the
property is false, that state is unreachable, and shows the author which lemma is missing.

Start with ``explanation.py``. It describes a state as ``facts.py``, lets ``plausible_state.py`` choose one by
``narrowing.py``, and asks ``features.py`` what sets it apart from the reachable states of ``samples.py``.
``open_conditions.py`` shows the smallest state in which a condition of a termination proof fails.
"""
