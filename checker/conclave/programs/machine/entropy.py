"""The random numbers of a program: a choice where there are few, and otherwise a value that no other draw has."""

import _random
import hashlib
import sys
from typing import Any

from conclave.programs.machine.scheduler import frames_of, of_process

FEW = 8
"""Up to this many options, each is tried."""
_WIDEST_RANGE = 5000
"""Up to this many, ``randint`` is taken for a timeout, of which both ends are tried; beyond, for an id."""
_ENDS = "a random number from a range is its least or its greatest"


def urandom(size: int) -> bytes:
    """Return bytes that depend on the process, the calling lines, and how often they have drawn."""
    process = of_process().process
    site = tuple((frame.f_code.co_name, frame.f_lineno) for frame in frames_of(sys._getframe(1)))
    return hashlib.shake_128(repr((process.me, site, process.count_draw(site))).encode()).digest(size)


def _choose(options: list[Any], assumption: str = "") -> Any:
    machine = of_process()
    if assumption:
        machine.world.assumptions.add(assumption)
    return options[machine.process.choose(options, False)]


class Random:
    """The base class of ``random.Random``. With a seed, it is the real generator."""

    _generator: Any = None

    def seed(self, seed: Any = None) -> None:
        self._generator = None if seed is None else _random.Random(seed)

    def random(self) -> float:
        if self._generator is not None:
            return float(self._generator.random())
        margin: float = (1 + of_process().process.me) * 1e-10  # processes differ, but not by a millisecond
        return abs(float(_choose([0, 1], _ENDS)) - margin)

    def getrandbits(self, bits: int) -> int:
        if self._generator is not None:
            return int(self._generator.getrandbits(bits))
        if 1 << bits <= FEW:
            return below(self, 1 << bits)
        return int.from_bytes(urandom(bits // 8 + 1)) % (1 << bits)


def below(self: Any, limit: int) -> int:
    """Replaces ``Random._randbelow``, on which ``choice``, ``randint`` and ``shuffle`` stand."""
    if self._generator is not None:
        return int(self._randbelow_with_getrandbits(limit))
    if limit <= FEW:
        return int(_choose(list(range(limit))))
    if limit <= _WIDEST_RANGE and sys._getframe(1).f_code.co_name in ("randrange", "randint"):
        return int(_choose([0, limit - 1], _ENDS))
    # Eight more bytes than the limit needs make the bias of the remainder negligible.
    return int.from_bytes(urandom(limit.bit_length() // 8 + 8)) % limit
