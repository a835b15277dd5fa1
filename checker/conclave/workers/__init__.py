"""The processes of a check, and its time and memory.

Start with ``runner.py``, which forks, pauses and evicts the workers of its tasks (``task.py``).
``serialization.py`` brings back their results, and ``log.py`` notes what each search took, for ``--plan``.
``cluster.py`` runs tasks on other machines, which get the request from ``sent_request.py``.
``abandoning.py`` abandons a search for a cheaper one. ``in_worker.py`` and ``memory_guard.py`` hold to the limits what
cannot keep them by itself.
"""
