"""The engines, discovered automatically by ``conclave.checking.engine``.

Each adapts an algorithm from another package to the ``Engine`` interface. Start with ``explorer.py`` (explicit-state
search), then read ``auto.py`` (the default portfolio).
"""
