"""Lemmas that are guessed from the rules.

``simulation`` samples runs of the formulas. ``scopes`` and ``atoms`` read off the rules what lemmas may speak of.
``candidates`` are the short clauses over these atoms that hold in all samples, first those about the ``causes`` of a
counterexample. ``search`` proves those it needs.
"""
