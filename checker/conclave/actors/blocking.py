"""A library's blocking loop inside of ``run``, without a thread. It needs the package ``greenlet``."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from greenlet import getcurrent, greenlet

T = TypeVar("T")


async def call_blocking(function: Callable[..., T], *arguments: Any) -> T:
    """Call a function that blocks only in ``block_on``: ``await call_blocking(election.run)``."""
    call = greenlet(function)
    try:
        found = call.switch(*arguments)
        while not call.dead:
            try:
                found = await found
            except Exception as error:
                found = call.throw(error)
            else:
                found = call.switch(found)
    finally:
        if not call.dead:
            call.throw()
    result: T = found
    return result


def block_on(awaitable: Awaitable[T]) -> T:
    """Wait, inside of ``call_blocking``: a fake ``time.sleep`` is ``block_on(running().sleep(ticks))``."""
    parent = getcurrent().parent
    if parent is None:
        raise RuntimeError("block_on works only inside of a function that run awaits with call_blocking")
    result: T = parent.switch(awaitable)
    return result
