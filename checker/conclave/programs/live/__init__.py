"""Live runs: random runs of programs whose processes stay alive, and whose states are never read.

A live run takes the steps of the model of programs itself, in the reference interpreter. Only the local states differ
from those of the search: each is known by its history (``behavior.py``), and a step makes its choices by a seed
(``binding.py``). ``run.py`` is one run, ``swarm.py`` chooses its steps, and ``shrinking.py`` shortens it.
``simulation.py`` takes many runs, and ``beside.py`` does so in another process while the search goes on.
"""
