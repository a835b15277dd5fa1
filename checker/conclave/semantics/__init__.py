"""The reference semantics of models, and the data that engines exchange with their callers.

Start with ``interpreter.py``, which executes a model's own Python. ``trace.py`` records runs, and ``replay.py``
confirms every counterexample with the interpreter. ``request.py`` is the input of an engine and ``verdict.py`` its
output.
"""
