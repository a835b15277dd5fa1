"""Guesses the measures and lemmas of a termination proof. ``prover.py`` checks them as it checks stated ones.

``predicates`` reads off the rules what a guess may speak of, and ``truths`` evaluates that in sampled states.
``ranking`` chooses measures, ``clauses`` and ``extremes`` offer lemmas, and ``search`` tests both in small instances.
"""
