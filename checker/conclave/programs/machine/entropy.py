"""The random numbers of a program: a choice where there are few, and otherwise a value that no other draw has.

A draw of up to 32 bits may also tie with that of another process.
"""

import _random
import hashlib
import sys
from typing import Any

from conclave.actors.import_draws import is_stdlib
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.programs.machine.scheduler import Draw, frames_of, of_process

FEW = 8
"""Up to this many options, each is tried."""
_WIDEST_RANGE = 5000
"""Up to this many, ``randint`` is taken for a timeout, of which both ends are tried; beyond, for an id."""
_MOST_TIES = 1 << 32
"""If the draws of a line in one step have more outcomes than this, they are taken never to tie."""
ENDS_OF_RANGES = "a random number from a range is its least or its greatest (self.choose tries each)"
_SAMPLE = f"of more than {FEW} random options, one is tried that differs among processes, and one that ties"
_RANGES = ("randrange", "randint", "randbelow")

Site = tuple[tuple[str, int], ...]


def _site() -> Site:
    """Return the calling lines. Those of Conclave and of the standard library differ between versions."""
    frames = (frame for frame in frames_of(sys._getframe()) if not is_checker_file(frame.f_code.co_filename))
    own = (frame for frame in frames if not is_stdlib(frame.f_globals.get("__name__")))
    return tuple((frame.f_code.co_name, frame.f_lineno) for frame in own)


def _draw(limit: int) -> int:
    """Return a number that depends on the process, the calling lines, and how often they have drawn; or a tie."""
    machine = of_process()
    process = machine.process
    site = _site()
    rounds, count = process.count_draw(site)
    fresh = machine.world.fresh_values
    machine.world.assumptions.add(f"a random id is out of use when its line has drawn {fresh} more (see fresh_values=)")

    if _ties(site, limit, count):
        return int(count - 1) % limit  # a loop that draws until it has different values has to end
    # Eight more bytes than the limit needs make the bias of the remainder negligible.
    data = hashlib.shake_128(repr((process.me, site, rounds, count)).encode()).digest(limit.bit_length() // 8 + 8)
    return int.from_bytes(data) % limit


def _ties(site: Site, limit: int, count: int) -> bool:
    """Choose once for all draws of a line in a step, which may be the letters of one id."""
    machine = of_process()
    world = machine.world
    is_id = f"id at {site[:1]}"
    if limit > _MOST_TIES or is_id in world.features or machine.running is None:
        world.assumptions.add("random ids of more than 32 bits differ, and only one order of them is tried")
        return False
    if limit**count > _MOST_TIES:
        world.use(is_id)

    if count == 1:
        options = [Draw("a random number of its own"), Draw("the same random number as others")]
        machine.ties[site] = _choose(options, _SAMPLE) is options[1]
    return machine.ties.get(site, False)


def urandom(size: int) -> bytes:
    if size < 0:
        raise ValueError("negative argument not allowed")
    return _draw(1 << 8 * size).to_bytes(size) if size else b""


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
        return abs(float(_choose([0, 1], ENDS_OF_RANGES)) - margin)

    def getrandbits(self, bits: int) -> int:
        if self._generator is not None:
            return int(self._generator.getrandbits(bits))
        if 1 << bits <= FEW:
            return below(self, 1 << bits)
        return _draw(1 << bits)


def below(self: Any, limit: int) -> int:
    """Replaces ``Random._randbelow``, on which ``choice``, ``randint`` and ``shuffle`` stand."""
    if self._generator is not None:
        return int(self._randbelow_with_getrandbits(limit))
    if limit <= FEW:
        return int(_choose(list(range(limit))))
    if limit <= _WIDEST_RANGE and sys._getframe(1).f_code.co_name in _RANGES:
        return int(_choose([0, limit - 1], ENDS_OF_RANGES))
    return _draw(limit)
