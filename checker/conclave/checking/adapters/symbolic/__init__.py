"""The engines ``bmc``, ``pdr`` and ``induction``. The package ``conclave.smt`` asks their solvers."""
