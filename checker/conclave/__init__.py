"""Conclave, a model checker for leader election and other protocols. Models import what they need from here."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from conclave.command.public_names import *  # noqa: F403
else:
    # Nothing is loaded before it is asked for: pytest imports this package in every project, for the plugin in it.
    from importlib import import_module

    def __getattr__(name):
        value = globals()[name] = getattr(import_module("conclave.command.public_names"), name)
        return value

    def __dir__():
        return [*globals(), *import_module("conclave.command.public_names").__all__]
