"""What a model means, and the data that engines exchange with their callers.

A model is read in two ways, which must agree. Start with the first, since it is the reference.

1. ``interpreter/`` executes the model's own Python, on one state at a time. ``traces/`` records and replays its runs.
2. ``frontend/`` lowers that Python to a small core language. ``compiler/`` executes the core language symbolically,
   for one configuration. The result is a ``TransitionSystem`` of expressions (``transitions/``), which solvers read
   directly, and which ``native/`` turns into machine code.

``requests/`` has what an engine is asked, and ``results/`` what it answers.

Imports point one way: frontend, interpreter, traces, results, requests, transitions, compiler, native.
"""
