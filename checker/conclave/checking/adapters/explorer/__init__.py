"""The engine ``explorer``. The packages ``conclave.engines.search`` and ``conclave.engines.liveness`` do its work."""
