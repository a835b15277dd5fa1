"""The engine ``explorer``. The packages ``conclave.search`` and ``conclave.liveness`` do its work."""
