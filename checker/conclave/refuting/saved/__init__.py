"""Counterexamples in files, and their replay in a model or a program that may have changed.

``saved_run.py`` is the format. Start with ``replaying.py``, which finds sizes that suffice for the run. It has
``following.py`` take the steps in the interpreter, and ``judging.py`` decide whether the result still violates the
property. Nothing in a file is trusted: only enabled steps are taken, and the property is evaluated again.
``times.py`` fits the ticks of a model to the times of a run. ``migrating.py`` adapts a run to a shipped model that was
corrected since, and ``fitting.py`` tells a run that other parameters rule out from one that its model has lost.
``stalling.py`` turns a run with a cut link into one with a stall. ``last_run.py`` keeps the run that
``conclave replay`` takes without a file, and the one that a check tries first after an edit.
``revisions.py`` ties a name such as ``HEAD:lock.py`` to its commit.
"""
