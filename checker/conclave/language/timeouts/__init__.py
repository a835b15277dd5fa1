"""``@timeout``: steps that wait for the rest of the model, under partial synchrony.

``decorator.py`` marks a method, ``budget.py`` gives its class the parameter ``early_timeouts``, and ``expansion.py``
binds the method as one rule for each way to expire. ``settling.py`` adapts the model's temporal properties.
``semantics/interpreter/timed_steps.py`` and ``semantics/compiler/timed_steps.py`` decide when these rules are enabled.
"""
