"""Live runs: runs of programs whose processes stay alive, and whose states are never read.

A live run takes the steps of the model of programs itself, most of them on plain lists (``events.py``). Only the local
states differ from those of the search: each is known by its history (``behavior.py``), which runs share as far as they
agree (``known_steps.py``), and a step makes its choices by a seed (``binding.py``).

Start with ``run.py``, which is one run. ``swarm.py`` chooses its steps at random; ``sweep.py`` puts each fault at each
place (``places.py``) and reorders expiries (``expiry_conflicts.py``). ``shrinking.py`` shortens a run that violates a
property, and ``replay.py`` confirms it. ``simulation.py`` takes many runs, and ``beside.py`` does so in another process
while the search goes on.
"""
