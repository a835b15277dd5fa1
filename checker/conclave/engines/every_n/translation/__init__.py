"""Translates a model's methods to first-order formulas over a symbolic number of nodes, by symbolic execution.

The result has a guarded transition for each rule. Start with ``transitions.py``, then ``translator.py``, which executes
the core language. The formulas may allow more steps than the model, but never fewer. A value that they cannot express
is a *havoc* value, which is arbitrary, and code that they cannot express is refused with its place and a remedy.

* Types and variables: ``signature.py`` defines a *kind*, which is a type with n symbolic, and a *leaf*, which is the
  function symbol of a variable. ``kinds.py`` and ``declarations.py`` make them, and ``vocabulary.py`` holds them.
* The state of an execution: ``evaluator.py``, ``symbolic_state.py``, ``frames.py``, ``writes.py`` and ``variables.py``.
* Values: ``symbolic_values.py`` and ``operators.py``, with a file for each family, such as ``records.py``, ``sets.py``,
  ``dicts.py`` and ``rings.py``.
* Constructs: ``statements.py``, ``loops.py``, ``expressions.py``, ``calls.py``, ``reductions.py`` and ``least.py``.
* Counting, which first-order logic lacks: ``cardinality.py``, ``majorities.py`` and ``quorums.py``.
* Ghost variables for lemmas: ``history.py`` and ``tallies.py``. ``detailed.py`` is a second translation that has them.
* Hints for validation: ``evidence.py``.
"""
