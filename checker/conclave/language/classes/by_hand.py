"""Gives a step that a user takes by hand, as in ``ring.submit(1)``, the meaning that it has in a search.

The rule runs on a copy of the model with room to spare, and its result counts only if it ends normally.
So no open size overflows, and a step that is disabled or fails changes nothing.
"""

import sys
from collections.abc import Callable
from traceback import walk_stack
from types import FrameType
from typing import Any

from conclave.language.classes.model_state import ModelState, sent_messages
from conclave.language.data.sizes import INFINITE_SIZE, Overflow, resized, with_large_sizes
from conclave.language.diagnostics.source_positions import is_checker_file

_ROOMY = "__roomy_copy__"


def allow_steps_by_hand(model: ModelState, creator: FrameType | None) -> None:
    """Wrap the rules of a model that the user's own code has created."""
    if not _is_within_conclave(creator):
        for name in type(model).rule_names:
            vars(model)[name] = _Step(getattr(model, name))


def _is_within_conclave(frame: FrameType | None) -> bool:
    return frame is not None and any(is_checker_file(caller.f_code.co_filename) for caller, _ in walk_stack(frame))


class _Step:
    """A proxy of a rule's bound method. An engine that gets the model finds the author's function behind it."""

    def __init__(self, method: Any) -> None:
        self._method = method

    def __call__(self, /, *arguments: Any, **keywords: Any) -> Any:
        method = self._method
        if _is_within_conclave(sys._getframe(1)):  # one rule calls another
            return method(*arguments, **keywords)
        return _take(method.__self__, lambda copy: method.__func__(copy, *arguments, **keywords))

    def __getattribute__(self, name: str) -> Any:
        """Forward all other attributes, also ``__class__``, which ``isinstance`` reads."""
        if name in ("_method", "__reduce_ex__"):
            return super().__getattribute__(name)
        return getattr(self._method, name)

    def __reduce_ex__(self, protocol: object) -> tuple[Any, ...]:
        return _Step, (self._method,)

    def __eq__(self, other: object) -> bool:
        return bool(self._method == getattr(other, "_method", other))

    def __hash__(self) -> int:
        return hash(self._method)

    def __repr__(self) -> str:
        return repr(self._method)


def _take(model: ModelState, call: Callable[[ModelState], Any]) -> Any:
    if _ROOMY not in vars(model):
        vars(model)[_ROOMY] = with_large_sizes(resized(model, {}))
    while True:
        copy = vars(model)[_ROOMY]
        copy.load(model.dump())
        sent_messages(copy).clear()
        try:
            returned = call(copy)
        except Overflow as overflow:
            if not overflow.size.is_open or overflow.needed == INFINITE_SIZE:
                raise
            vars(model)[_ROOMY] = resized(copy, {overflow.size.name: 2 * overflow.needed})
        else:
            model._state.update(copy._state)  # in place, for the views that the user holds
            sent_messages(model).extend(sent_messages(copy))
            return returned
