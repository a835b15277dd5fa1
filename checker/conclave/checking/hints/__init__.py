"""Heuristic diagnostics for the author of a model. They add notes and warnings, and never change an outcome.

Start with ``lints.py``, which flags suspicious rules, invariants and declarations. ``common_mistakes.py`` suggests
causes of violations and model errors, and ``idle_parameters.py`` finds parameters without effect. ``majority.py``,
``recovery.py`` and ``timing.py`` each point to a declaration that the model may lack.

Advice must hide no bug: if it weakens a check, it says what is no longer checked, or the new verdict names its limit.
``tests/checking/hints/test_advice.py`` follows each piece of advice to the letter.
"""
