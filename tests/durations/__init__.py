"""Timeouts with durations, compared with a reference that imports nothing of Conclave.

``notation.py`` reads the source of a model, ``event_queue.py`` gives it a meaning, and ``timed_graph.py`` decides its
properties. ``protocols.py`` generates models, and ``elections/`` has some whose verdicts are known.
``traps.py`` has models that invite a wrong "holds".
"""
