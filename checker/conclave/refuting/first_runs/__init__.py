"""The first step of a single check: random runs, before anything is compiled.

``first_runs.py`` is the entry point. It takes them on the tables (``refuting/table_runs/``) if the model has any.
``acceptance.py`` keeps them from ending the check of a model that the compiler refuses. The other files take a few runs
in the interpreter for a model without tables.

``sample.py`` takes the runs, ``orderly.py`` chooses the steps of those that soon repeat themselves, and ``refuting.py``
turns them into confirmed counterexamples. The runs are seeded and limited by work, so they are the same on every
machine. They can refute a property, but prove none.

There are four: two without a fault, one with a fault after the election, and one that begins with random steps. Each
goes on in rounds, in which every fair step has a turn and every message arrives at once, until its state repeats.
They also give the first sizes of links, numbers and ``while`` loops. If the search finds its own counterexample, that
one is shown. A timed model with an ``int`` also gets the runs of ``refuting/growth/climbing.py``.
"""
