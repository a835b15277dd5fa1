"""Inductive invariants: lemmas are stated by the model or inferred, and Z3 proves that every step preserves them.

Inference generalizes from sampled states and from counterexamples to induction (CTIs): states that satisfy the lemmas
so far, but from which a step violates one. Start with ``proof.py``.

* What is proved: ``goals.py`` translates properties and stated lemmas, each to a ``Lemma`` (``lemmas.py``).
* Inference: ``small_instance.py`` finds a CTI, and ``lemmas.py`` a clause over ``predicates.py`` that excludes it and
  holds in the states of ``samples.py``. ``structures.py`` evaluates formulas in both.
* The proof for every n: ``lemma_selection.py`` chooses the lemmas for each query. ``patterns.py``, ``ground_terms.py``
  and ``node_induction.py`` help Z3 with quantifiers.
* Output: ``lemma_text.py`` and ``wording.py`` write lemmas in English, and ``lemma_source.py`` in Python.
"""
