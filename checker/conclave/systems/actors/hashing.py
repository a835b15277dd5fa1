"""Rejects steps that depend on the hashes of strings, which the checker's actors share and real processes do not.

Such a step calls ``hash()``, or reads a set in its order. For the time of this test, the actors' code is replaced by a
version whose sets announce each such read. A history with one is then taken in several orders, and must always end
alike. A constant that has read a set at the import has the value that belongs to each order.
"""

import ast
import builtins
import gc
import linecache
import sys
import threading
from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from enum import Enum
from functools import lru_cache
from inspect import getattr_static
from itertools import permutations
from traceback import walk_stack
from types import CodeType, FrameType, FunctionType
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake, Position
from conclave.systems.actors.actor import election_view
from conclave.systems.actors.frames import codes_in
from conclave.systems.actors.import_orders import recompute
from conclave.systems.actors.local import Behavior, LocalState
from conclave.systems.actors.observed_sets import arranging, is_numeric, observed
from conclave.systems.actors.process import ActorMove, InternedMessage
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.set_reads import SET_HELPERS, compile_observed
from conclave.systems.actors.snapshot import Snapshot

_ALL_ORDERS = 4
"""Up to this many members, each order is tried. Of more, each member comes first once, and last once."""
_hash = hash
_CACHED = type(lru_cache(len))


class _Order(NamedTuple):
    """The number of the order that each set has. If ``only`` names the members of a set, the others have the first."""

    number: int
    only: str | None = None


class _Variants(NamedTuple):
    """The values that a global or a class attribute has in each order of the sets that the import has read."""

    owner: Any
    name: str
    values: list[Any]
    read_at: Position | None


def check_hashing(behavior: Behavior, allowance: int) -> None:
    """Raise ``ModelMistake`` for such a step. Those that run new lines are tried, and others within ``allowance``."""
    steps = [
        (local, outcome.move, bool(outcome.lines))
        for local, outcome in behavior.outcomes()
        if outcome.move and outcome.after and behavior.is_sandboxed(behavior.config.classes[local.me])
    ]
    if not steps or not behavior.shared.codes:
        return
    observer = _Observer(behavior.shared.codes, behavior.shared.namespaces.values())
    end = behavior.work + allowance
    with observer.observing():
        # Sets inside of constants and messages were made before, and may reach a reader in one piece.
        messages = {one for _, move, _ in steps if isinstance(one := move.event.payload, InternedMessage)}
        for value in (*behavior.shared.values(), *(message.value for message in messages)):
            _Contents({}, type).freeze(value)

        # The first step that depends on an order must come before those whose histories have it.
        for local, move, has_new_lines in sorted(steps, key=lambda step: step[0].depth):
            check_deadlines()
            if has_new_lines or behavior.work < end:
                _try_orders(behavior, observer, local, move)


def _try_orders(behavior: Behavior, observer: _Observer, local: LocalState, move: ActorMove) -> None:
    def result(order: _Order) -> Hashable:
        observer.begin(order)
        with closing(behavior.replay(local, local.history())) as process:
            observer.last_sets.clear()
            try:
                process.take(move)
                view = (
                    None if process.actor is None else (election_view(process.actor), bool(process.actor.is_within()))
                )
            except Exception as error:
                return type(error).__name__
            if observer.orders == 1:
                return None
            behavior.work += local.size
            sent = [(target, _Contents({}, type).freeze(message)) for target, message in process.sent]
            if not behavior.may_crash[local.me]:  # only a crash between them shows the order of different links
                sent.sort(key=lambda entry: entry[0])
            state = process.capture(_Contents(behavior.shared.constants, type))
            return state, tuple(sent), frozenset(process.ticks.items()), view

    first = result(_Order(0))
    if observer.hashed_at is not None:
        problem = (
            "the actor calls hash() on a value whose hash differs between real processes, as that of a string does"
        )
        raise ModelMistake(problem, "use a stable function, such as zlib.crc32(text.encode())", observer.hashed_at)
    position = observer.read_at
    orders = [_Order(number) for number in range(1, observer.orders)]
    if len(observer.last_sets) > 1:
        orders += [_Order(number, only) for only, count in observer.last_sets.items() for number in range(1, count)]
    if any(result(order) != first for order in orders):
        problem = "a step depends on the order of a set, which differs between real processes unless it holds numbers"
        raise ModelMistake(problem, "write sorted(...) around the set", position)


class _Contents(Snapshot):
    """Ignores the order of a dict that is filled from a set. If a later step depends on it, that step differs."""

    def freeze(self, value: Any) -> Hashable:
        """Observe each set, so that it makes no difference which of them the code has touched."""
        return super().freeze(observed(value))

    def _contents(self, base: Any, value: Any) -> Hashable:
        if base in (dict, defaultdict):
            return tuple(self.freeze((key, value[key])) for key in sorted(value, key=self._sort_key))
        return super()._contents(base, value)


class _Observer:
    """Gives the sets of a step one of their orders, and notes where it reads them or asks for a hash."""

    def __init__(self, codes: Iterable[CodeType], namespaces: Iterable[dict[str, Any]]) -> None:
        self._namespaces = list(namespaces)
        self._variants: list[_Variants] = []
        self._caches: list[Any] = []
        """Cached functions. With a result from an earlier call, they would not read their sets again."""
        self._codes = list(codes)
        self._files = {code.co_filename for code in self._codes}
        self._thread = threading.get_ident()
        self.hashed_at: Position | None = None
        self.begin(_Order(0))

    def begin(self, order: _Order) -> None:
        self._order = order
        self.orders = 1
        """How many orders the sets since then have."""
        self.read_at: Position | None = None
        """The last place at which one of them was read."""
        self.last_sets: dict[str, int] = {}
        """The sets that the last step has read, each with the count of its orders."""
        for cached in self._caches:
            cached.cache_clear()
        for owner, name, values, read_at in self._variants:
            _assign(owner, name, values[0 if order.only else order.number % len(values)])
            self.orders = max(self.orders, len(values))
            self.read_at = read_at

    @contextmanager
    def observing(self) -> Iterator[None]:
        vars(builtins).update(SET_HELPERS, hash=self.hash)
        with arranging(self._arranged), ExitStack() as stack:
            stack.callback(setattr, builtins, "hash", _hash)
            for name in SET_HELPERS:
                stack.callback(delattr, builtins, name)
            functions = [one for one in gc.get_referrers(*self._codes) if type(one) is FunctionType]
            self._caches = [one for one in gc.get_referrers(*functions) if type(one) is _CACHED]
            for function in functions:
                stack.callback(setattr, function, "__code__", function.__code__)
                function.__code__ = _observed(function)
            self._variants = [variants for namespace in self._namespaces for variants in self._variants_in(namespace)]
            for owner, name, _, _ in self._variants:
                stack.callback(_assign, owner, name, vars(owner)[name] if isinstance(owner, type) else owner[name])
            yield

    def _variants_in(self, namespace: dict[str, Any]) -> Iterator[_Variants]:
        self.begin(_Order(0))
        versions = [recompute(namespace)]
        read_at = self.read_at
        for number in range(1, self.orders):
            self.begin(_Order(number))
            versions.append(recompute(namespace))

        for constant in versions[0] if len(versions) > 1 else ():
            owner = namespace if constant.cls is None else namespace.get(constant.cls)
            members = vars(owner) if isinstance(owner, type) and not issubclass(owner, Enum) else owner
            values = [version[constant] for version in versions if constant in version]
            is_kept = isinstance(members, Mapping) and type(members.get(constant.name)) is type(values[0])
            if is_kept and len(set(map(repr, values))) > 1:
                yield _Variants(owner, constant.name, values, read_at)

    def hash(self, value: Any, /) -> int:
        caller = sys._getframe(1)
        is_own = caller.f_code.co_filename in self._files and threading.get_ident() == self._thread
        if is_own and caller.f_code.co_name != "__hash__" and not _has_stable_hash(value):
            self.hashed_at = self.hashed_at or Position(caller.f_code.co_filename, caller.f_lineno, 1)
        return _hash(value)

    def _arranged(self, members: Any, reader: FrameType) -> list[Any] | None:
        """Return None if all processes see the set in one order, or if no actor reads it."""
        frames = (frame for frame, _ in walk_stack(reader) if frame.f_code.co_filename in self._files)
        caller = next(frames, None)
        if caller is None or threading.get_ident() != self._thread or all(map(_has_stable_hash, members)):
            return None
        base = sorted(members, key=repr)
        if len(base) <= _ALL_ORDERS:
            orders = [list(order) for order in permutations(base)]
        else:
            orders = [(base[k:] + base[:k])[::step] for k in range(len(base)) for step in (1, -1)]
        self.orders = max(self.orders, len(orders))
        self.read_at = Position(caller.f_code.co_filename, caller.f_lineno, 1)
        self.last_sets[repr(base)] = len(orders)
        return orders[self._order.number % len(orders) if self._order.only in (None, repr(base)) else 0]


def _assign(owner: type | dict[str, Any], name: str, value: Any) -> None:
    if isinstance(owner, type):
        setattr(owner, name, value)
    else:
        owner[name] = value


def _has_stable_hash(value: Any) -> bool:
    """Return whether a value consists of numbers. An enum hashes its name, and a plain object its address."""
    if isinstance(value, tuple | frozenset):
        return all(map(_has_stable_hash, value))
    if is_numeric(value) or value is None:
        return True
    fields = getattr(value, "__dataclass_fields__", None)
    if fields is not None:
        return all(_has_stable_hash(getattr(value, name)) for name, field in fields.items() if field.compare)
    return (
        not isinstance(value, str | bytes | Enum) and getattr_static(value, "__hash__") is not vars(object)["__hash__"]
    )


def _observed(function: FunctionType) -> CodeType:
    """Return the code of a function with its reads of sets announced, or else as it is."""
    code = function.__code__
    source = "".join(linecache.getlines(code.co_filename, function.__globals__))
    is_rewritten = f"{HIDDEN}fatal" in function.__globals__
    found = _observed_codes(code.co_filename, source, is_rewritten).get((code.co_qualname, code.co_firstlineno), [])
    return found[0] if [one.co_freevars for one in found] == [code.co_freevars] else code


@lru_cache(maxsize=32)
def _observed_codes(file: str, source: str, is_rewritten: bool) -> dict[tuple[str, int], list[CodeType]]:
    try:
        tree = ast.parse(source)
    except SyntaxError:  # it has been edited since its import
        return {}
    return codes_in(compile_observed(tree, file, holds_values=is_rewritten))
