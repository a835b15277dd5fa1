"""Live runs: runs of programs whose processes stay alive, and whose states are never read.

A live run takes the steps of the model of programs itself, most of them on plain lists (``events.py``). Only the local
states differ from those of the search: each is known by its history (``behavior.py``), and a step makes its choices by
a seed (``binding.py``). ``run.py`` is one run. ``sweep.py`` or ``swarm.py`` chooses its steps, ``shrinking.py``
shortens it, and ``replay.py`` confirms it. ``simulation.py`` takes many runs, and ``beside.py`` does so in another
process while the search goes on.
"""
