"""Bugs of real systems, each as a subclass of a shipped model.

There is one file per algorithm; ``lock.py`` is a short example. The class ``NotCompared`` in it is the model
``lock-not-compared``.

To add a mistake, derive a class from the model and override what was done wrong. Set ``shows`` to the property that
it violates, and ``where`` to the parameters with which it does. The first line of its docstring says what was done
wrong, and the others what follows from it and who did it, with the address of a public report.
"""
