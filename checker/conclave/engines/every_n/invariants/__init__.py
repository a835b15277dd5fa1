"""Inductive invariants: lemmas are stated by the model or inferred, and Z3 proves that every step preserves them.

Inference generalizes from sampled states and counterexamples to induction (CTIs). Start reading at ``proof.py``.
"""
