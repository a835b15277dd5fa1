"""``conclave failover``: the distribution of a failover, from random runs of the model that other commands prove.

Start with ``sampling.py``. It takes the runs of an ``Experiment`` (``experiment.py``), which says what strikes;
``planning.py`` makes one. ``subject.py`` chooses the ``Sampler`` (``sampler.py``): for a model, ``model_sampler.py``.
``periods.py`` finds the range in which the moment of the fault is drawn. ``distribution.py`` turns the measurements
into figures, each with its confidence interval, and ``result.py`` holds them, with the counts of ``failures.py``.
``healing.py`` refuses a fault that would last no time.
``precision.py`` says when the runs suffice. ``saving.py`` makes a saved run of one that has failed.
None of this proves anything.
"""
