"""The engine ``every-n``. The package ``conclave.engines.every_n`` finds its proofs."""
