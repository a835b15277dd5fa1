"""Guesses the lemmas of an invariant from the rules, and proves those that it needs.

These lemmas may speak of messages that were ever sent, and of the nodes that a number has counted, so they are about
the detailed translation (``translation/detailed.py``). A wrong guess costs only time.

* The search: ``search.py`` adds a candidate for each counterexample to induction. Start here.
* What a lemma may say: ``scopes.py`` has its variables and premises, and ``atoms.py`` the rest. Both build on
  ``relations.py`` and ``families.py``.
* Samples: ``simulation.py`` takes random runs of the formulas, and ``instance.py`` turns counterexamples into samples.
  ``rows.py`` evaluates atoms in them.
* Candidates: ``candidates.py`` offers short clauses (``clauses.py``) that hold in all samples, first those about the
  cause of a violation (``causes.py``).
"""
