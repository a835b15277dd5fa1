"""Inductive invariants: Z3 proves that every step preserves a set of lemmas. Start with ``proof.py``.

* What is proved: ``goals.py`` translates properties and stated lemmas, each to a ``Lemma`` (``lemmas.py``).
* The proof for every n: ``lemma_selection.py`` chooses the lemmas for each query, advised by ``small_instance.py``.
  ``patterns.py``, ``ground_terms.py`` and ``node_induction.py`` help Z3 with quantifiers.
* Concrete values, for the later stages: ``random_values.py`` draws them, and ``structures.py`` encodes them.
* Output: ``wording.py`` writes lemmas in English, and ``lemma_source.py`` in Python.
"""
