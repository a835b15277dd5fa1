"""The modeling language: everything that a model can declare, as a DSL embedded in Python.

Start with ``model.py`` and ``rules.py``. ``domains.py`` declares types, ``types.py`` has their concrete forms, and
``values.py`` the views through which rules change a state. Properties are in ``properties.py`` and ``formula.py``.
``election.py`` combines the fault models into the base class of all leader elections.
"""
