"""How a class becomes a model: its declarations are collected, and bound to the values of parameters.

``language/model.py`` calls the stages in their order:

1. When the class is defined, ``declarations.py`` collects its parameters, types and variables, and the methods that
   have the mark of a decorator (``marks.py``).
2. When it is instantiated, ``binding.py`` resolves them for the given parameters, and ``bound_rules.py`` makes the
   rules.
3. ``model_state.py`` lists the initial states, and holds the state that rules read and write through ``self``.
   ``by_hand.py`` takes the steps that a user calls on an instance.

``bytecode.py`` and ``referenced_names.py`` find out what methods use, without their source. ``defaults.py`` applies
a value that the class gives to a built-in parameter. ``overriding.py`` finds what a model replaces of its environment,
and ``clashes.py`` refuses that if it changes what is checked without being marked. ``time_inference.py`` finds the
parameters that take a unit, with ``unit_flow.py`` and ``quantities.py``. ``slicing.py`` finds what may influence the
result of a method.
"""
