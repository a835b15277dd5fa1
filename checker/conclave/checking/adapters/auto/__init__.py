"""The default engine. ``race.py`` has its policy, and ``portfolio.py`` carries that out."""
