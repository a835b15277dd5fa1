"""The engine ``bdd``. The package ``conclave.bdd`` finds its proofs."""
