"""The default engine: a portfolio in which the explorer starts alone, and other engines join if it takes long.

Start with ``engine.py``. The policy is in ``policy.py``, which engines get how much time, and in ``stopping.py``, when
the check ends. ``portfolio.py`` carries it out. ``worker.py`` runs one engine in a process of its own, and
``answers.py`` collects its verdicts. If a property stays unknown, ``account.py`` says what was tried and how to go on.
"""
