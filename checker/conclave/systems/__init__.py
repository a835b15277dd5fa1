"""Real code and logs, held against the model checker. The core knows nothing of this layer.

Three packages make a model of real code, which the engines then check like any other. Start with the first.

* ``actors/``: classes with handlers, written for Conclave, which also run on a real network.
* ``programs/``: unmodified programs, on a virtual machine with threads, sockets, files, clocks and stores such as
  Redis. A program is an actor to everything else.
* ``executables/``: nodes in any language, as processes that answer events in JSON. They use the live runs of programs.

To add a kind of node, follow ``executables/``. Users derive from a subclass of ``Actor``, whose ``__subject_kind__``
returns a ``SubjectKind`` (``executables/executable.py``). That kind names the model class, how a configuration is
bound, and its implementation of each ``SubjectInterface`` (``executables/subject.py``). Export the base class in
``command/public_names.py``.

Two packages compare a system with a model that exists already.

* ``logs/``: trace validation. It checks that logs are a run of the model, and explains their elections.
* ``conformance/``: model-based testing. It drives an implementation in Python along the runs of the model.
"""
