"""The engine ``por``. The package ``conclave.confluence`` proves its reduction."""
