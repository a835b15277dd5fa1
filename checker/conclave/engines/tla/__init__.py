"""Writes a transition system and its properties as a module of TLA+, for the model checker TLC.

Start with ``module.py``, which puts the parts together and pairs each property with the verdict to expect.

* ``syntax.py``: terms of TLA+, their layout, and names that do not clash.
* ``values.py``: a cell holds a number, and a variable of TLA+ a value by its name. A *codec* turns one into the other.
* ``expressions.py``: compiled expressions as terms, which use codecs only where a name will not do.
* ``actions.py``: the initial states, and an action for each compiled step. ``counters.py``: what most of them end
  with, if the model has unbounded counters.
* ``fairness.py`` and ``formulas.py``: fairness and properties, without the steps that change nothing, which TLA+ lacks.

What TLA+ or TLC cannot express raises ``Inexpressible``. That leaves out a property, or refuses the model.
``tests/engines/tla/`` runs TLC on the result, and compares its states and verdicts with ours.
"""
