"""Model-based conformance testing: drives a Python implementation along the runs of a model.

Start with ``conform.py``, which chooses the runs from the state graph of ``setup.py``. ``lockstep.py`` executes one run
on both and compares them after every step. ``driver.py`` calls the implementation, and ``abstraction.py`` maps its
values to those of the model. Users reach all this through ``command/api.py``.
"""
