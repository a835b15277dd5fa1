"""Checking a model: from its name and parameters to a verdict for each property.

Start with ``run_engine.py``, the entry point, and ``engine.py``, the interface of the engines in ``engines/``.
``loading/`` finds the model, ``sizes/`` chooses its open sizes, and ``portfolio/`` runs engines in parallel.
``verdicts/``, ``hints/``, ``certificates/`` and ``quantitative/`` produce the results. ``suites/`` and ``comparing/``
compare results with expectations and with other versions of a model.
"""
