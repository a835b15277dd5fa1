"""The engine ``bdd``. The package ``conclave.engines.bdd`` finds its proofs."""
