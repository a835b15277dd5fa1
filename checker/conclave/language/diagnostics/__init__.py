"""What the author of a model is told, and at which place: mistakes and warnings.

A *mistake* makes a model invalid, and has a problem, a remedy and a position. Start with ``source_positions.py``, which
finds the author's line, and turns an exception of the author's code into a mistake. ``mistakes.py`` gathers several in
one message, and ``arity.py`` explains a function that has the wrong parameters. A remedy must work if it is followed
to the letter: ``remedies.py`` has the shared ones, and ``tests/checking/loading/test_slips.py`` follows them.

A *warning* is about a valid model, and changes no verdict. To add one, call ``warn`` (``warnings.py``) with the bound
model; every report shows it.
"""
