"""Checking a model: from its name and parameters to a verdict for each property.

Start with ``run_engine.py``, the entry point, and ``engine.py``, the interface of the engines in ``adapters/``.
``loading/`` finds the model, and ``sizes/`` chooses its open sizes. After an engine, ``beyond/`` looks past the
horizon, ``timing/`` tries more early timeouts, and ``shared_counterexamples.py`` lets one run refute further
properties. ``verdicts/``, ``hints/`` and ``quantitative/`` make the parts of a result. ``shrinking/`` and ``saved/``
work on its counterexamples.
"""
