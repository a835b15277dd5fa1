"""Trace validation: checks that the logs of a running system are a run of a model.

``files.py`` reads logs, a parser in ``formats/`` turns their lines into events (``event.py``), and ``search.py`` looks
for a run with these events. ``rules.py`` checks the protocol's safety rules without a model. Start with ``explain.py``.
"""
