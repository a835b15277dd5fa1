"""Starts a Ray cluster that stays on this machine.

By the source of Ray 2.61, a plain ``ray.init`` reaches out in three ways:

- On Linux, a node takes the machine's outward address, even if it is given 127.0.0.1, and then listens on all
  interfaces (``get_node_ip_address`` and ``resolve_ip_for_localhost`` in ``services.py``).
- The dashboard's process asks the metadata services of three clouds where it runs, also without a dashboard and with
  usage statistics off (``run`` in ``usage_stats_head.py``). No option prevents that, so the process is left out.
- A node that finds a TPU asks Google's metadata service about it (``accelerators/tpu.py``).
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import import_module
from typing import Any

from conclave.base.errors import UsageError

_SEVERAL_MACHINES = "RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER"
"""In spite of its name, it also works on Linux. Each process of Ray reads it once, into ``ENABLE_RAY_CLUSTER``."""
_KNOWN_RELEASE = "2.61"
"""Another release may reach out in further ways, even if it has the private names that are replaced here."""
INSTALL_RAY = f"pip install 'ray=={_KNOWN_RELEASE}.*'"
_REFUSAL = f"--cluster local cannot keep this version of Ray on this machine: {INSTALL_RAY}"


def start_local_ray(ray: Any, **options: Any) -> Any:
    """Like ``ray.init``. Raises ``UsageError``, and starts nothing, if this Ray lacks the means to keep it here."""
    if not ray.__version__.startswith(f"{_KNOWN_RELEASE}."):
        raise UsageError(_REFUSAL)
    constants = import_module("ray._private.ray_constants")
    node = import_module("ray._private.node").Node
    with (
        replaced(constants, "ENABLE_RAY_CLUSTER", False),
        replaced(node, "start_api_server", lambda *_, **__: None),
        _switched_off(_SEVERAL_MACHINES),
        _switched_off("RAY_USAGE_STATS_ENABLED"),
    ):
        return ray.init(address="local", include_dashboard=False, resources={"TPU": 0}, **options)


@contextmanager
def replaced(owner: object, name: str, value: object) -> Iterator[None]:
    if not hasattr(owner, name):
        raise UsageError(_REFUSAL)
    original = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, original)


@contextmanager
def _switched_off(variable: str) -> Iterator[None]:
    original = os.environ.get(variable)
    os.environ[variable] = "0"
    try:
        yield
    finally:
        if original is None:
            del os.environ[variable]
        else:
            os.environ[variable] = original
