"""Temporal formulas, their normal form, and the patterns that engines recognize.

Start with ``formula.py``, which has the operators of LTL and CTL that authors write. ``loop_variables.py`` makes a
predicate that is written in a loop keep the value of its own iteration.

The rest prepares LTL formulas for engines. ``negation_normal_form.py`` is the input of the construction of automata.
For proofs without an automaton, ``patterns.py`` over-approximates a formula by a few shapes, and
``final_conditions.py`` reduces it to a condition on the last state of a run that ends.
"""
