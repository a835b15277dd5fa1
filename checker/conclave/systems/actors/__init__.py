"""Model checking of actors written in ordinary Python, and a runtime that serves the same classes on a network.

The code of an actor is not compiled. Each step of a single actor is executed once and tabulated, and one model, the
same for all actors, looks the steps up and adds links, time and faults. This is sound if a state determines what the
actor does next, so much of the package tests that. Start with ``actor.py``, the user's interface, then ``local.py``.

* From a class to a model: ``build.py`` makes the model class, and ``binding.py`` binds it. ``model.py`` has its rules.
* One step: ``runtime.py`` calls the handlers, ``process.py`` feeds it events and choices, and ``sandbox.py`` refuses
  clocks, randomness and I/O. Behind it, and behind the machine of programs, ``real_effects.py`` stops real effects.
  ``snapshot.py`` and ``frames.py`` identify the state after it.
* The guard before and after the steps: ``import_guard.py`` covers the import, and ``leftovers.py`` finalizers and exit
  handlers. ``checked_code.py`` finds their code, and the files that ``open_files.py`` keeps it from writing to.
  ``secret_files.py`` finds the secrets in the files that it reads, and ``held_values.py`` those that it holds.
* The tables: ``local.py`` keeps the steps, ``numbering.py`` numbers them, and ``tables.py`` answers the search.
* A check: ``subject.py`` is what the core calls, and ``checking.py`` runs the search. ``replay.py`` confirms each
  counterexample. Before "holds", ``audit.py`` tests for hidden state, ``hashing.py`` for the hashes of strings,
  ``timelock.py`` that time can pass, and ``horizon.py`` that the last tick lies beyond the ``durations.py``.
  ``cutoffs.py`` names the limits of a ◐.
* The order of sets, also in programs: ``observed_sets.py`` makes a set ask for it, and ``set_reads.py`` rewrites code
  so that its sets do. ``import_orders.py`` computes an actor's constants again, in another order.
* Diagnostics: ``shared_data.py``, ``growth.py``, ``unreached.py`` and ``dead_handlers.py``.
* ``conclave serve``: ``host.py`` runs an actor on a real network, ``disk_file.py`` stores its disk, and ``wire.py``
  encodes both its messages and its disk.
"""
