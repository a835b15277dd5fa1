"""The first step of a single check: a few runs by the interpreter, before anything is compiled.

``first_runs.py`` is the entry point. ``sample.py`` takes the runs, ``orderly.py`` chooses the steps of those that soon
repeat themselves, and ``refuting.py`` turns them into confirmed counterexamples. The runs are seeded and limited by
work, so they are the same on every machine. They can refute a property, but prove none.
"""
