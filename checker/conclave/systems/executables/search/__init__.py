"""The exhaustive search of executable nodes that report their ``state``. Each is an actor to ``actors/``.

Start with ``checking.py``, which searches twice. The first search lets timers and messages take any time, so an
invariant that holds in it holds for all times. Its counterexamples count only if they fit the real times (``fit.py``).
The second search decides the rest in ticks (``timing.py``), by the rules of ``model.py``. Its runs must fit, too.

* One step: ``behavior.py`` tabulates what a ``process.py`` does with an event. ``histories.py`` asks the real node.
* ``audit.py`` compares histories with the same state, and replays each counterexample on new processes.
* ``subject.py`` has the implementations of a model that is bound for a search.
"""
