"""What a model may say: the modeling language, which is embedded in Python.

Start with ``model.py`` and ``rules.py``, then read ``election.py``, the base class of all leader elections.

* State: ``params.py`` has the parameters, ``data/`` the types of variables, and ``network.py`` the links.
* Time: ``timeouts/`` has ``@timeout``, and ``timers.py`` the timers that count ticks. It also declares ``Instant``,
  whose clocks are in ``instants.py``. ``timestamps.py`` says how zones keep the instants in messages.
  ``units.py`` has the unit of a model, and ``time_values.py`` converts ``lease=15s`` into it.
  ``truncation.py`` rounds a reading down to whole seconds.
* The environment: ``faults/`` and ``partitions.py`` have the faults. A *party* (``party.py``) is a process that is no
  node, such as the service in ``coordination.py``; it is *prompt* if its steps are urgent, as in timed automata.
  ``isolation.py`` says when a leader works and when one is lacking, and ``quorums.py`` which nodes it needs.
  ``communication.py`` tells whether the nodes use their links, and whether a party has a say in the election.
* Properties: ``properties.py`` has the decorators, ``formulas/`` the temporal operators, and ``lemmas.py`` what an
  author adds to a proof. A witness is the violation of an invariant, and a property of steps is the invariant that all
  steps out of a state are allowed.
* ``classes/`` makes a bound model of a class, and ``diagnostics/`` tells its author of mistakes. A warning at the
  verdicts takes one call of ``warn`` (``diagnostics/warnings.py``).
* A new name in a base class or a shipped model may clash with one of a user's subclass, so ``CHANGELOG.md`` lists it.

``ModelFault`` is the exception for a model error in a reachable state, and ``ModelMistake`` that for an invalid model.
Everywhere else, a *fault* is a failure in the modeled system, such as a crash.

A verdict should not depend on how a model is spelled. Advice may guess from the text, and so may the steps that
``--why`` lists for a missing write. These modules also read a model's code, and so fall short of that rule:

* ``election.py``, ``network.py`` and ``faults/fault_bounds.py`` look for the names that it mentions.
* So do ``classes/declarations.py``, ``timeouts/parameters.py`` and ``faults/skew.py``, to tell which clocks it uses,
  and ``questions/time_method.py``, to choose between zones and ticks.
* ``communication.py`` follows the flow of its values, with ``classes/slicing.py``.
* ``semantics/interpreter/timer_guards.py`` finds the last guard of a timeout.
* ``timeouts/durations.py`` reads its numbers for a default limit, which the verdict states.
* ``classes/time_inference.py`` follows its parameters, to tell which of them take a unit.
* ``classes/clashes.py`` and ``faults/impossible.py`` tell by the names in it whether to refuse the model.

The guide of ``data/`` says how to declare a new type. The compiler needs its symbolic value, conversions and
comparisons (``semantics/compiler/typed_values.py``, ``semantics/compiler/conversion.py``,
``semantics/compiler/comparison.py``). These modules distinguish types, too: ``engines/search/symmetry/renaming.py``,
``engines/every_n/translation/declarations.py``, ``command/reports/outputs/itf.py`` and
``command/reports/standalone/model_data.py``. Its test goes into ``tests/language/test_data_types.py``.
"""
