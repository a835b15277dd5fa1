"""Probabilistic model checking: exact probabilities and expected values under all fair schedulers.

A state graph with random choices is a Markov decision process (MDP): a scheduler picks a step, and chance picks its
outcome. Start with ``mdp.py``, the data structure, and ``queries.py``, which turns questions about a model into
reachability and cost problems.

* ``end_components.py`` finds where a run can stay forever. That suffices for ``almost_sure.py``, which decides "with
  probability 1".
* ``values.py`` computes optimal values, as fractions or with a proven error bound, by ``policy_iteration.py`` or by
  value iteration (``kernels_mdp.py``).
* ``distribution.py`` computes the whole distribution of a cost.
* ``umb.py`` exports an MDP for other model checkers.
"""
