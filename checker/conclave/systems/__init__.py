"""Checks of real systems against a model.

``logs/`` does trace validation: it checks that logs are a run of the model; start with ``logs/explain.py``.
``conformance/`` tests a Python implementation along runs of the model; start with ``conformance/conform.py``.
"""
