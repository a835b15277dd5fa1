"""Probabilistic model checking: exact probabilities and expected values under all fair schedulers.

A state graph with random choices is a Markov decision process (MDP). Start with ``queries.py``, which turns questions
about a model into reachability and reward problems, and ``mdp.py``, the data structure. ``values.py`` solves these
problems with ``end_components.py``, value iteration and exact policy iteration. ``umb.py`` exports an MDP.
``almost_sure.py`` decides the claim "with probability 1", for which the end components suffice.
"""
