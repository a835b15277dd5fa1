"""The engine ``por``. The package ``conclave.engines.confluence`` proves its reduction."""
