"""The engines ``bmc``, ``pdr`` and ``induction``. The package ``conclave.engines.smt`` asks their solvers."""
