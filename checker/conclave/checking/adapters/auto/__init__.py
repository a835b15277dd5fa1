"""The default engine: a portfolio in which the explorer starts alone, and other engines join if it takes long.

Start with ``engine.py``. ``race.py`` has the policy, which engines get how much time, and ``portfolio.py`` carries it
out. ``worker.py`` runs one engine in a process of its own. If a property stays unknown, ``account.py`` says what was
tried and how to continue.
"""
