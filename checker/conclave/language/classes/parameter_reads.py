"""Records which parameters a model has been seen to read. ``probing.py`` makes it read them."""

import sys
from collections.abc import Iterator, Mapping
from types import FrameType
from typing import Any

from conclave.language.classes.bytecode import is_environment_class
from conclave.language.params import Parameter

OWN_PARAMETERS = "__conclave_own_parameters__"
"""Attribute of a model class: the parameters that have the name of a fault, but that the model reads."""
IS_PROBE = "__conclave_is_probe__"


def own_parameters(cls: type) -> frozenset[str]:
    return getattr(cls, OWN_PARAMETERS, frozenset())


class WatchedValues(dict[str, Any]):
    """The ``parameters`` of a probe. They notice if the author's code takes a value from them."""

    def __init__(self, cls: type, values: Mapping[str, Any]) -> None:
        super().__init__(values)
        self._cls = cls

    def __getitem__(self, name: str) -> Any:
        self._note(name)
        return super().__getitem__(name)

    def get(self, name: str, default: Any = None) -> Any:
        self._note(name)
        return super().get(name, default)

    def __iter__(self) -> Iterator[str]:
        # Without this override, ``dict(values)`` and ``**values`` would bypass ``__getitem__``.
        return super().__iter__()

    def _note(self, name: str) -> None:
        if name in own_parameters(self._cls) and self._is_authors(sys._getframe(2)):
            getattr(self._cls, name).was_read = True

    def _is_authors(self, reader: FrameType) -> bool:
        """Conclave looks up all parameters by key, but only its base classes read a fault as an attribute."""
        if reader.f_code is not Parameter.__get__.__code__:
            return not _module_of(reader).startswith("conclave.")
        assert reader.f_back is not None
        environment = {base.__module__ for base in self._cls.__mro__ if is_environment_class(base)}
        return _module_of(reader.f_back) not in environment


def _module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))
