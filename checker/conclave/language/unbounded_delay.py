"""A parameter without a default: a delay of a real system that none of its settings bounds."""

from typing import Any

from conclave.language.params import Parameter

_UNSET = "unset"


class Unset(int):
    """The value of a delay that the user has not given. It counts as 0, so a check that needs the delay refuses it."""


class UnboundedDelay(Parameter):
    """A time of at least 0, or ``unset``."""

    is_time = True
    time = True

    def __init__(self, doc: str) -> None:
        super().__init__(Unset(), f"{doc}; no default", least=0, most=None, unlimited=False)

    @property
    def is_number(self) -> bool:
        return True

    def accept(self, value: Any) -> Any:
        return self.default if isinstance(value, Unset) or value == _UNSET else super().accept(value)

    def parse(self, text: str) -> Any:
        return self.default if text.strip() == _UNSET else super().parse(text)

    def show(self, value: Any) -> str:
        return _UNSET if isinstance(value, Unset) else super().show(value)
