"""Suites: TOML files that list configurations of a model together with their expected results.

Start with ``suite.py`` (the format) and ``check_suites.py`` (parallel checking). ``compare.py`` finds differences from
the expectations, ``record.py`` writes results back, and ``result_cache.py`` skips unchanged configurations.
"""
