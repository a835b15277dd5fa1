"""Model-based conformance testing: drives a Python implementation along the runs of a model.

Start with ``conform.py``. ``lockstep.py`` executes one run on both and compares them after every step.
"""
