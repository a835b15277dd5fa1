"""The expressions that a user types after ``--show`` or ``--why``, and their values in the states of a run.

Start with ``user_expressions.py``, which reads and evaluates one. ``expression_names.py`` says what its names mean.
``shown_values.py`` evaluates those of a ``VariableChoice`` along a run, within the limits of
``explaining/expression_limits.py``, and ``shortening.py`` bounds the text of a value.
"""
