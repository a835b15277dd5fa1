"""The engine ``simulate``: random runs."""
