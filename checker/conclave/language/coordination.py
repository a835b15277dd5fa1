"""``Coordination``: a service to build elections on, as ZooKeeper, etcd, Consul and the Kubernetes API offer it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar, NoReturn

from conclave.language.additions import added
from conclave.language.domains import Bool, Fifo, Map, Optional, Range, Var
from conclave.language.election import AllBut, Election, all_but
from conclave.language.expressions import Expression
from conclave.language.names_read import names_reached
from conclave.language.own_code import is_authors
from conclave.language.params import UNLIMITED, Param
from conclave.language.rules import fault, rule, when
from conclave.language.sizes import SIZES, Overflow, Size, size_of
from conclave.language.timers import Timer
from conclave.language.types import Type

FILES = Size("files for each client")
"""How much room there is for files. It is one for each client, until a run needs more."""

_EACH: Any = Expression(lambda known: known.get(SIZES, {}).get(FILES.name, 1), "files for each client")


class _Files(Fifo[int]):
    """The queue of files, whose size is open in a model that may create them otherwise than a shipped one."""

    def resolve(self, known: Mapping[str, Any], model: Any) -> Type:
        cls = type(model)
        if any(map(is_authors, cls.__mro__)) and "create" in names_reached(cls, cls.rule_names):
            size_of(model, FILES.name, 1)
        return super().resolve(known, model)


class Coordination(Election):
    """Nodes are clients of a service that has sessions, numbered files, watches and a record that is compared and set.

    Derive an election from it. A step of a client is a rule that asks ``self.can_call(i)`` and then calls one of these:

    * ``create(i)`` creates the client's file, which the service numbers and deletes when the session ends.
      ``position(i)`` is its place among all files in the order of their numbers, or None; ``delete(i)`` deletes it.
      A client that calls ``create`` again has several files, and these two are about its oldest. ``positions(i)`` are
      the places of all of them, ``newest(i)`` is that of the last one, and ``delete_at(place)`` deletes any file.
    * ``note(i, place)`` remembers the file at a place, and ``watch(i)`` asks to be told when it is deleted: False if it
      is gone already. ``on_event(i)`` is called once.
    * ``read(i)`` gives the holder in the record, ``compare_and_set(i, holder)`` writes another one unless the record
      has been written since the client read it, and ``write(holder)`` does so in any case.

    A client that loses its connection (``cuts``) keeps its session if it comes back within ``session_timeout`` ticks.
    The service and the client count them on clocks of their own. ``holds_session(i)`` says whether a client may believe
    that its session goes on. Override ``on_lost``, ``on_back`` and ``on_expired`` for what a client does then.

    The service itself does not fail: it stands for a replicated one that has a majority.
    """

    claims: ClassVar[tuple[str, ...] | AllBut] = all_but("recovery")  # leaders may come and go

    session_timeout = Param(2, "ticks without a word from a client after which its session ends", least=1)
    margin = Param(0, "ticks before that at which a client gives up its session", least=0)
    lock_delay = Param(0, "ticks that nobody gets the record after the session of its holder has ended", least=0)
    cuts = Param(0, "times in a run that a client loses its connection", least=0, unlimited=True)

    Session = Range(Election.n)
    Place = Range(Election.n * _EACH)
    __Each__ = Range(_EACH)

    files: Fifo[int] = _Files(Election.Node, capacity=Election.n * _EACH)  # whose they are, the oldest first
    noted = Map(Election.Node, Optional(Place))  # the file that a client remembers; None if it is gone
    watches = Map(Election.Node, Bool)
    has_event = Map(Election.Node, Bool)  # in transit to the client
    holder = Var(Optional(Election.Node))
    has_read = Map(Election.Node, Bool)  # the record, and nobody has written it since
    delay = Timer(most=lambda m: max(m.lock_delay, 1))

    is_connected = Map(Election.Node, Bool, initial=True)
    has_session = Map(Election.Node, Bool, initial=True)  # as the service knows
    expects_session = Map(Election.Node, Bool, initial=True)  # as the client believes
    cuts_left = Var(Range(lambda m: max(m.cuts, 0) + 1), initial=lambda m: max(m.cuts, 0))
    session_left = Timer(Session, most=session_timeout)  # on the clock of the service
    patience = Timer(Election.Node, most=session_timeout)  # on that of the client

    @property
    def __more_room__(self) -> NoReturn:
        """As the message of an assertion: engines see a step that fails, and its replay asks for more room."""
        raise Overflow("a client has more files than there is room for", FILES, len(self.__Each__) + 1)

    # What a client calls.

    def can_call(self, i: int) -> bool:
        """Whether the service answers a client."""
        return self.is_connected[i]

    def create(self, i: int) -> None:
        """Create a file of the client."""
        assert len(self.files) in self.Place, self.__more_room__
        self.files.append(i)

    def position(self, i: int) -> int | None:
        """The place of the client's oldest file, or None."""
        for place in self.Place:
            if place < len(self.files) and self.files[place] == i:
                return place
        return None

    def delete(self, i: int) -> None:
        """Delete the client's oldest file, if it has one. Clients that watch it are told."""
        place = self.position(i)
        if place is not None:
            self.__delete_at__(place)

    __has_positions__ = added("positions")
    __has_newest__ = added("newest")
    __has_delete_at__ = added("delete_at")

    def positions(self, i: int) -> set[int]:
        """The places of all files of the client."""
        return {place for place in self.Place if place < len(self.files) and self.files[place] == i}

    def newest(self, i: int) -> int | None:
        """The place of the file that the client has created last of those that exist, or None."""
        found = None
        for place in self.Place:
            if place < len(self.files) and self.files[place] == i:
                found = place
        return found

    def delete_at(self, place: int) -> None:
        """Delete the file at a place. Clients that watch it are told."""
        self.__delete_at__(place)

    def __delete_at__(self, place: int) -> None:
        del self.files[place]
        for j in self.Node:
            noted = self.noted[j]
            if noted is not None:
                if noted == place:
                    self.has_event[j] = self.has_event[j] or self.watches[j]
                    self.watches[j] = False
                    self.noted[j] = None
                elif noted > place:
                    self.noted[j] = noted - 1

    def note(self, i: int, place: int) -> None:
        """Remember the name of a file."""
        self.noted[i] = place

    def watch(self, i: int) -> bool:
        """Ask to be told when the remembered file is deleted; whether it still exists."""
        self.watches[i] = self.noted[i] is not None
        return self.watches[i]

    def read(self, i: int) -> int | None:
        """The holder in the record."""
        self.has_read[i] = True
        return self.holder

    def compare_and_set(self, i: int, holder: int | None) -> bool:
        """Write the record unless it was written since the client read it; whether that was done."""
        if not self.has_read[i] or self.delay > 0:
            return False
        self.write(holder)
        return True

    def write(self, holder: int | None) -> None:
        """Write the record."""
        self.holder = holder
        for j in self.Node:
            self.has_read[j] = False

    def holds_session(self, i: int) -> bool:
        """Whether a client may believe that its session goes on."""
        return self.expects_session[i] and (self.is_connected[i] or self.patience[i] > 0)

    # What a client is told: override these.

    def on_event(self, i: int) -> None:
        """The file that it watched is deleted."""

    def on_lost(self, i: int) -> None:
        """Its connection is lost; the session may go on."""

    def on_back(self, i: int) -> None:
        """It is connected again, in the same session."""

    def on_expired(self, i: int) -> None:
        """Its session has ended, or may have."""

    # What happens.

    @rule(i=Election.Node)
    def event(self, i: int) -> None:
        """A client learns that a file is deleted."""
        when(self.has_event[i] and self.is_connected[i])
        self.has_event[i] = False
        self.on_event(i)

    @fault(i=Election.Node)
    def cut(self, i: int) -> None:
        """A client loses its connection."""
        when(self.is_connected[i] and self.cuts != 0)
        if self.cuts != UNLIMITED:
            when(self.cuts_left > 0)
            self.cuts_left -= 1
        self.is_connected[i] = False
        self.session_left[i] = self.session_timeout
        self.patience[i] = self.session_timeout - self.margin
        self.on_lost(i)

    @rule(i=Election.Node, prompt=True, by=None)
    def expire(self, i: int) -> None:
        """The service ends a session."""
        when(self.has_session[i] and not self.is_connected[i] and self.session_left[i] == 0)
        self.end_session(i)

    def end_session(self, i: int) -> None:
        """The service deletes what belongs to a session."""
        self.has_session[i] = False
        self.delete(i)
        if 1 in self.__Each__:  # there is room for more than one
            for _ in range(1, len(self.__Each__)):
                self.delete(i)
        assert self.position(i) is None, self.__more_room__
        if self.holder == i:
            self.write(None)
            self.delay = self.lock_delay

    @rule(i=Election.Node, prompt=True)
    def give_up(self, i: int) -> None:
        """A client has not reached the service for as long as its session lasts."""
        when(self.expects_session[i] and not self.is_connected[i] and self.patience[i] == 0)
        self.expects_session[i] = False
        self.on_expired(i)

    @rule(i=Election.Node)
    def reconnect(self, i: int) -> None:
        """A client reaches the service again: in its session, or in a new one."""
        when(not self.is_connected[i])
        self.is_connected[i] = True
        self.session_left[i] = 0
        self.patience[i] = 0
        if self.has_session[i] and self.expects_session[i]:
            self.on_back(i)
        else:
            if self.has_session[i]:
                self.end_session(i)
            if self.expects_session[i]:
                self.on_expired(i)
            self.has_session[i] = True
            self.expects_session[i] = True
            self.noted[i] = None
            self.watches[i] = False
            self.has_event[i] = False

    def __on_crash__(self, i: int) -> None:
        """A client that is down has lost its connection, and comes back with a new session."""
        self.is_connected[i] = False
        self.session_left[i] = self.session_timeout
        self.patience[i] = 0
        self.expects_session[i] = False
        self.on_expired(i)

    def announces(self) -> bool:
        """A leader tells nobody but the service."""
        return False
