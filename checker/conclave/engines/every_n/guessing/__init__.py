"""Guesses lemmas: clauses that hold in sampled states and exclude a counterexample to induction.

That is a state which satisfies the lemmas so far, but from which a step violates one. Each lemma that a proof uses is
proved for every n, so a wrong guess costs only time.

The mechanisms serve invariants and termination alike:

* ``search.py`` adds candidates for each counterexample. Start here. ``invariant_search.py`` drives it for invariants.
* ``simulation.py`` samples runs of the formulas. ``instance.py`` finds counterexamples, and ``causes.py`` their causes.
* ``rows.py`` evaluates atoms in both, ``hitting_sets.py`` finds clauses, and ``candidates.py`` offers the best.

What a lemma may say is in ``families.py``. A family is a list of scopes, of which there are two kinds:

* ``scopes.py``, with ``atoms.py``: about messages and elements of sets (``relations.py``), and numbers of
  ``related_types.py``. These speak of the past, and so need ``translation/detailed.py``.
* ``node_scopes.py``, with ``predicates.py``: about up to three nodes.
"""
