"""The transition system of one configuration, and its expressions: what the compiler makes, and engines read.

Start with ``system.py``, which says when each step is enabled, when it fails, and what it changes, as expressions
(``expr.py``) over the cells of a state. A type splits a value into *leaves*, which are bounded integers and queues of
them, and each leaf of a variable is a *cell*. A value out of range or a full link is a model error with a condition
of its own, never undefined behavior.

Expressions are evaluated in one state by ``evaluate_expr.py``, in many by ``batch.py``, and over ranges of values by
``intervals.py``. ``substitution.py`` rewrites them, and ``state_formulas.py`` combines predicates.
``execution_log.py`` links a step to the branches of its source, for the audit.

To add an operator, give ``Op`` a member and ``Terms`` a method in ``expr.py``. Then add a sample to
``tests/semantics/compiler/test_every_operator.py``, which fails for each back end that lacks the operator.
"""
