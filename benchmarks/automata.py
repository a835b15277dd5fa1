"""Elections with one crash as timed automata for TChecker.

Processes share no variable or clock, so that all of TChecker's algorithms apply. Each step of a node is one transition.
The label ``two`` marks two leaders in a term, and ``bad`` marks that or a link that overflows.
"""

from collections.abc import Iterator, Sequence
from itertools import permutations, product
from typing import NamedTuple


class _System:
    """The declarations of a system. The process ``Faults`` allows one crash, and ``Term<t>`` counts leaders."""

    def __init__(self, terms: int) -> None:
        self._lines: list[str] = []
        self._edges: list[tuple[str, str, str]] = []
        self._syncs: dict[str, str] = {}
        self._process = ""

        self.process("Faults")
        self.location("before", "initial:")
        self.location("after")
        self.edge("before", "after", "crash")
        for term in range(1, terms + 1):
            self.process(f"Term{term}")
            self.location("none", "initial:")
            self.location("one")
            self.location("two", "labels: two,bad")
            self.edge("none", "one", "lead")
            self.edge("one", "two", "lead")
            self.edge("one", "none", "resign")

    def process(self, name: str, *variables: str) -> None:
        """Begin the process to which the following locations and edges belong."""
        self._process = name
        self._lines += [f"process:{name}", *variables]

    def location(self, name: str, *attributes: str) -> None:
        self._lines.append(f"location:{self._process}:{name}{{{' : '.join(attributes)}}}")

    def edge(self, source: str, target: str, event: str, when: str = "", do: str = "") -> None:
        attributes = " : ".join(f"{key}: {value}" for key, value in (("provided", when), ("do", do)) if value)
        self._edges.append((self._process, event, f"edge:{self._process}:{source}:{target}:{event}{{{attributes}}}"))

    def together(self, *partners: str) -> str:
        """Return an event of the current process that happens only with all partners, each ``process@event``."""
        return self._syncs.setdefault(":".join([*partners, self._process]), f"step{len(self._syncs)}")

    def text(self) -> str:
        """Return the source. It omits edges without a partner, which TChecker would take on their own."""
        syncs = [f"sync:{processes}@{event}" for processes, event in self._syncs.items()]
        used = {partner for sync in syncs for partner in sync.split(":")}
        events = dict.fromkeys(f"event:{event}" for _, event, _ in self._edges)
        edges = [line for process, event, line in self._edges if f"{process}@{event}" in used]
        return "\n".join(["system:election", *events, *self._lines, *edges, *syncs, ""])


def ranked(timeouts: Sequence[int], period: int, latency: int, announces: bool) -> str:
    """Return ``drafts/vrrp.py`` if a new leader announces itself at once, else ``drafts/heartbeat.py``."""
    system = _System(terms=1)
    for i, timeout in enumerate(timeouts):
        others = [j for j in range(len(timeouts)) if j != i]
        _add_broadcast(system, i, others, latency)
        system.process(f"Node{i}", f"clock:1:x{i}")
        system.location("follows", "initial:", f"invariant: x{i}<={timeout}")
        system.location("leads", f"invariant: x{i}<={period}")
        system.location("down")

        send, reset = f"From{i}@put", f"x{i}=0"
        take_over = system.together("Term1@lead", *([send] if announces else []))
        system.edge("follows", "leads", take_over, f"x{i}>={timeout}", reset)
        system.edge("leads", "leads", system.together(send), f"x{i}>={period}", reset)
        for at, resign in (("follows", []), ("leads", ["Term1@resign"])):
            system.edge(at, "down", system.together("Faults@crash", *resign, *(f"From{j}@crash{i}" for j in others)))
            for j in others:
                if j < i:
                    system.edge(at, "follows", system.together(f"From{j}@get{i}", *resign), do=reset)
                else:
                    system.edge(at, at, system.together(f"From{j}@get{i}"))
    return system.text()


def _add_broadcast(system: _System, i: int, others: Sequence[int], latency: int) -> None:
    """Add the heartbeat of node ``i`` in transit, with one clock for all of its at least two receivers."""
    flags = [f"int:1:0:1:0:{name}{i}_{j}" for name in ("pending", "dead") for j in others]
    system.process(f"From{i}", f"clock:1:age{i}", *flags)
    system.location("idle", "initial:")
    system.location("busy", f"invariant: age{i}<={latency}")
    system.location("full", "labels: bad")
    system.edge("idle", "busy", "put", do="; ".join([f"age{i}=0", *(f"pending{i}_{j}=1-dead{i}_{j}" for j in others)]))
    system.edge("busy", "full", "put")
    for j in others:
        pending, rest = f"pending{i}_{j}", "+".join(f"pending{i}_{k}" for k in others if k != j)
        system.edge("idle", "idle", f"crash{j}", do=f"dead{i}_{j}=1")
        for target, guard in (("idle", f"{rest}==0"), ("busy", f"{rest}>0")):
            system.edge("busy", target, f"get{j}", f"{pending}==1 && {guard}", f"{pending}=0")
            system.edge("busy", target, f"crash{j}", guard, f"{pending}=0; dead{i}_{j}=1")


_KINDS = _REQUEST, _VOTE, _HEARTBEAT, _NEWER_TERM = range(4)


def _message(term: int, kind: int) -> int:
    return len(_KINDS) * term + kind


class _Node(NamedTuple):
    """A location of a Raft node. Its role is ``candidate``, ``leader``, or as a follower ``free`` or ``voted``."""

    role: str
    term: int
    votes: int = 0

    @property
    def name(self) -> str:
        return f"{self.role}{self.term}_{self.votes}"


class _Reaction(NamedTuple):
    node: _Node
    restarts_timer: bool = False
    reply: int | None = None


def _receive(node: _Node, term: int, kind: int, n: int) -> _Reaction:
    if term < node.term:
        return _Reaction(node, reply=_message(node.term, _NEWER_TERM) if kind in (_REQUEST, _HEARTBEAT) else None)
    steps_down = node.role == "leader" and term > node.term
    if term > node.term:
        node = _Node("free", term)
    if kind == _REQUEST and node.role == "free":
        return _Reaction(_Node("voted", term), True, _message(term, _VOTE))
    if kind == _HEARTBEAT:
        return _Reaction(node if node.role == "free" else _Node("voted", term), True)
    if kind == _VOTE and node.role == "candidate":
        wins = 2 * (node.votes + 1) > n
        return _Reaction(_Node("leader", term) if wins else node._replace(votes=node.votes + 1), wins)
    return _Reaction(node, steps_down)


def _locations(n: int, terms: int) -> Iterator[_Node]:
    yield _Node("free", 0)
    for term in range(1, terms + 1):
        yield from (_Node(role, term) for role in ("free", "voted", "leader"))
        yield from (_Node("candidate", term, votes + 1) for votes in range(n // 2))


def raft(n: int, terms: int, slots: int, *, period: int, shortest: int, longest: int, latency: int) -> str:
    """Return ``raft-timed`` up to the term ``terms``, with links that hold ``slots`` messages."""
    system = _System(terms)
    messages = [*product(range(1, terms + 1), _KINDS)]
    for i, j in permutations(range(n), 2):
        _add_link(system, f"{i}_{j}", [_message(*message) for message in messages], slots, latency)
    for i in range(n):
        others, reset = [j for j in range(n) if j != i], f"x{i}=0"
        system.process(f"Node{i}", f"clock:1:x{i}")
        system.location("down")
        for node in _locations(n, terms):
            deadline = period if node.role == "leader" else longest
            system.location(node.name, f"invariant: x{i}<={deadline}", *([] if node.term else ["initial:"]))

        for node in _locations(n, terms):
            resign = [f"Term{node.term}@resign"] if node.role == "leader" else []
            beat = [f"Link{i}_{j}@put{_message(node.term, _HEARTBEAT)}" for j in others]
            crash = system.together("Faults@crash", *resign, *(f"Link{j}_{i}@crash" for j in others))
            system.edge(node.name, "down", crash)
            if node.role == "leader":
                system.edge(node.name, node.name, system.together(*beat), f"x{i}>={period}", reset)
            elif node.term < terms:
                ask = system.together(*(f"Link{i}_{j}@put{_message(node.term + 1, _REQUEST)}" for j in others))
                system.edge(node.name, _Node("candidate", node.term + 1, 1).name, ask, f"x{i}>={shortest}", reset)
            for j, (term, kind) in product(others, messages):
                after, restarts_timer, reply = _receive(node, term, kind, n)
                partners = [f"Link{j}_{i}@get{_message(term, kind)}", *([f"Link{i}_{j}@put{reply}"] if reply else [])]
                if after != node:
                    partners += [f"Term{term}@lead", *beat] if after.role == "leader" else resign
                system.edge(node.name, after.name, system.together(*partners), do=reset if restarts_timer else "")
    return system.text()


def _add_link(system: _System, name: str, messages: Sequence[int], slots: int, latency: int) -> None:
    """Add a queue in a ring buffer, so that no clock is copied. A location has the first slot and the length."""
    ages, cells = ([f"{prefix}{name}_{slot}" for slot in range(slots)] for prefix in ("age", "cell"))
    variables = [*(f"clock:1:{age}" for age in ages), *(f"int:1:0:{max(messages)}:0:{cell}" for cell in cells)]
    system.process(f"Link{name}", *variables)
    system.location("at0_0", "initial:")
    system.location("dead")
    system.location("full", "labels: bad")
    filled = [*product(range(slots), range(1, slots + 1))]
    for first, length in filled:
        system.location(f"at{first}_{length}", f"invariant: {ages[first]}<={latency}")

    for message in messages:
        system.edge("dead", "dead", f"put{message}")
    for first, length in [(0, 0), *filled]:
        at, free = f"at{first}_{length}", (first + length) % slots
        longer = f"at{first}_{length + 1}" if length < slots else "full"
        shorter = f"at{(first + 1) % slots}_{length - 1}" if length > 1 else "at0_0"
        system.edge(at, "dead", "crash", do="; ".join(f"{cell}=0" for cell in cells))
        for message in messages:
            system.edge(at, longer, f"put{message}", do=f"{cells[free]}={message}; {ages[free]}=0")
            if length:
                system.edge(at, shorter, f"get{message}", f"{cells[first]}=={message}", f"{cells[first]}=0")
