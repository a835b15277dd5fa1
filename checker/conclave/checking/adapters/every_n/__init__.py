"""The engine ``every-n``. The package ``conclave.every_n`` finds its proofs."""
