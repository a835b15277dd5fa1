"""Draws the source of a small election with heartbeats, to which features add their own parts."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import product
from random import Random
from textwrap import indent

NODE = "Election.Node"
HANDLERS = ("on_beat", "on_claim", "on_answer")
STEPS = ("beat", "stand", *HANDLERS)

_TERMS = {
    "none": ("Range(1)", "pass"),
    "ladder": ("Range(3)", "self.term[i] = min(self.term[i] + 1, 2)"),
    "counter": ("Counter(spread=2)", "self.term[i] += 1"),
    "int": ("int", "self.term[i] += 1"),
}
"""The type of the terms, and the statement that begins a new one."""


@dataclass(frozen=True)
class Shape:
    """What a reduction needs of a draft. ``invariants``: how many it gets at most.

    has_tally: a candidate counts its answers, and leaves the count behind.
    has_detector: heartbeats also go to a failure detector, on links of their own.
    """

    n: int = 3
    is_timed: bool = True
    is_symmetric: bool = False
    latencies: tuple[int, ...] = (0, 1, 2, 2)
    slow_links: int = 0
    terms: str = "none"
    invariants: int = 12
    has_tally: bool = False
    has_detector: bool = False


@dataclass
class Method:
    decorator: str
    signature: str
    lines: list[str] = field(default_factory=list)

    def __str__(self) -> str:
        head = f"@{self.decorator}\n" if self.decorator else ""
        return f"\n{head}def {self.signature}:\n" + indent("\n".join(self.lines or ["pass"]), "    ")


class Draft:
    """A node's ``mode`` rises from 0 to 2, in which it leads. Its ``mark`` notes in which order things have happened.

    A message only causes higher kinds, so that none goes round forever.
    """

    def __init__(self, rng: Random, shape: Shape) -> None:
        self.rng = rng
        self.shape = shape
        self.base = "Election"
        self.preamble = ""
        self.terms = shape.terms
        self.parameters: dict[str, object] = {"n": shape.n}
        self.declarations: dict[str, str] = {}
        self.methods: dict[str, Method] = {}
        self.network_options = ""

        self.latency = rng.choice(shape.latencies) if shape.is_timed else 0
        self.period = rng.randint(3, 5) + 2 * self.latency
        self.patience = self.period + rng.randint(-1, 3) + self.latency
        if shape.is_timed:
            self.parameters |= {"latency": self.latency, "slow_links": shape.slow_links}

        modes = [[2, 0, 0], [2, 0, 0], [2, 1, 0], [0, 0, 0]]
        self.declare(
            "mode", f"Map({NODE}, Range(3), initial={0 if shape.is_symmetric else rng.choice(modes)[: shape.n]})"
        )
        self.declare("mark", f"Map({NODE}, Range(3))")
        self._add_timeouts()
        self._add_handlers()
        self._add_observers()
        if shape.has_tally:
            self._add_tally()
        if shape.has_detector:
            self._add_detector()

    # What features use.

    def declare(self, name: str, declaration: str) -> None:
        self.declarations[name] = declaration

    def define(self, decorator: str, signature: str, *lines: str) -> None:
        self.methods[signature.partition("(")[0]] = Method(decorator, signature, [*lines])

    def extend(self, signature: str, *lines: str) -> None:
        """Add lines to a method that several features may define."""
        self.methods.setdefault(signature.partition("(")[0], Method("", signature)).lines += lines

    def add_option(self, step: str, option: str) -> None:
        method = self.methods[step]
        method.decorator = f"{method.decorator[:-1]}, {option})"

    def condition(self) -> str:
        tests = [f"self.mode[i] {test} {self.rng.randrange(3)}" for test in ("==", "!=", "!=")]
        return self.rng.choice([*tests, "self.mark[i] == 0", "self.mark[i] != 1"])

    def change(self) -> str:
        """Return a statement about node ``i``. Most do little, so that many steps commute."""
        rng = self.rng
        restarts = ["restart_timer(self.stand, i)"] * 3 + ["restart_timer(self.beat, i)"]
        changes = [
            f"self.mark[i] = max(self.mark[i], {rng.randint(1, 2)})",
            f"self.mark[i] = self.mark[i] or {rng.choice(['1', '2', 'self.mode[i]'])}",
            rng.choice([f"self.mark[i] = {rng.randrange(3)}", f"self.mode[i] = min(self.mode[i], {rng.randrange(2)})"]),
        ]
        return rng.choice(changes + restarts * self.shape.is_timed)

    def trace(self) -> str:
        """Return a statement after which the state tells when it has run: by a timer of its own, if time passes."""
        if not self.shape.is_timed:
            return self.change()
        self.declare("is_timing", f"Map({NODE}, bool)")
        lines = "when(self.is_timing[i])", "self.is_timing[i] = False"
        self.define(f"timeout(i={NODE}, after={self.latency + 2})", "fade(self, i)", *lines)
        return "self.is_timing[i] = True"

    def peer(self) -> str:
        """Return another node than ``i``. A symmetric draft keeps the rotations."""
        return f"(i + {self.rng.randint(1, self.shape.n - 1)}) % self.n"

    def act(self, *lines: str, steps: Sequence[str] = STEPS) -> None:
        """Let one of the steps run these lines, perhaps under a condition."""
        text = "\n".join(lines)
        if self.rng.random() < 0.25:
            text = f"if {self.condition()}:\n{indent(text, '    ')}"
        self.methods[self.rng.choice(steps)].lines.append(text)

    def ask(self, condition: str, steps: Sequence[str] = STEPS) -> None:
        """Let one of the steps depend on a condition."""
        self.methods[self.rng.choice(steps)].lines.append(f"if {condition}:\n    {self.change()}")

    def first_time(self) -> list[str]:
        """Return the lines of a guard that lets each node take a step once."""
        flag = self._flag()
        return [f"when(not {flag})", f"{flag} = True"]

    def once(self, statement: str) -> str:
        flag = self._flag()
        return f"if not {flag}:\n    {flag} = True\n{indent(statement, '    ')}"

    def atom(self) -> str:
        """Return a new predicate of the state."""
        name = f"condition_{len(self.methods)}"
        test = f"{self.rng.choice(['any', 'all'])}({self.condition()} for i in self.Node)"
        self.define("", f"{name}(self)", f"return {test}")
        return f"atom(self.{name})"

    def source(self) -> str:
        term, next_term = _TERMS[self.terms]
        self.define("", "next_term(self, i)", next_term)
        declarations = {
            **{name: f"Param({value})" for name, value in self.parameters.items()},
            "Term": term,
            "term": f"Map({NODE}, Term)",
            "Message": "Record(kind=Range(3), term=Term)",
            "net": f"Network({NODE}, carries=Message{self.network_options})",
            **self.declarations,
        }
        members = [*(f"{name} = {value}" for name, value in declarations.items()), *map(str, self.methods.values())]
        body = indent("\n".join(members), "    ")
        return f"from conclave import *\n{self.preamble}\n\nclass Drawn({self.base}):\n{body}\n"

    # The election.

    def _flag(self) -> str:
        name = f"has_done_{len(self.declarations)}"
        self.declare(name, f"Map({NODE}, bool)")
        return f"self.{name}[i]"

    def _add_timeouts(self) -> None:
        rng = self.rng
        beat = [f"when(self.mode[i] {rng.choice(['== 2', '== 2', '> 0'])})", "self.tell_all(i, 0)"]
        stand = [
            f"when(self.mode[i] {rng.choice(['< 2', '< 2', '== 0'])})",
            "self.next_term(i)",
            f"self.mode[i] = min(self.mode[i] + {rng.randint(1, 2)}, 2)",
            f"self.tell_all(i, {rng.choice([0, 1, 1])})",
        ]
        if not self.shape.is_timed:
            self.define(f"rule(i={NODE})", "beat(self, i)", *self.first_time(), *beat)
            starts = [] if self.shape.is_symmetric else [f"when(i != {rng.randrange(3)})"]
            self.define(f"rule(i={NODE})", "stand(self, i)", *self.first_time(), *starts, *stand)
            return
        offset = "" if self.shape.is_symmetric else rng.choice([" + i", " + 2 * i", ""])
        longest = self.patience + rng.choice([0, 0, 1, 3])
        self.define(f"timeout(i={NODE}, after={self.period})", "beat(self, i)", *beat)
        after = f"lambda m, i: ({self.patience}{offset}, {longest}{offset})"
        self.define(f"timeout(i={NODE}, after={after})", "stand(self, i)", *stand)
        if rng.random() < 0.7:  # a deadline that has no effect, while the first messages may be in transit
            after = f"{rng.choice([self.period, self.period, self.patience]) + 1}"
            self.define(f"timeout(i={NODE}, after={after})", "pulse(self, i)", *self.first_time())

    def _add_handlers(self) -> None:
        rng = self.rng
        self.define(
            "receive(net)",
            "on_message(self, i, sender, message)",
            "if message.term > self.term[i]:\n    self.term[i] = message.term\n    self.mode[i] = 0",
            "if message.term < self.term[i]:\n    return",
            *(f"if message.kind == {kind}:\n    self.{name}(i, sender)" for kind, name in enumerate(HANDLERS)),
        )
        yields = "self.mode[i] == 1" if self.shape.is_symmetric else rng.choice(["sender < i", "self.mode[i] == 1"])
        follows = ["restart_timer(self.stand, i)"] * self.shape.is_timed + [f"if {yields}:\n    self.mode[i] = 0"]
        for name, lines in zip(HANDLERS, (follows, [], []), strict=True):
            self.define("", f"{name}(self, i, sender)", *lines)
        for kind, name in enumerate(HANDLERS):
            if rng.random() < 0.6:
                self.act(self.change(), steps=[name])
            if kind < 2 and rng.random() < 0.6:
                target = "sender" if self.shape.is_symmetric else rng.choice(["sender", self.peer()])
                self.act(f"self.tell(i, {target}, {rng.randint(kind + 1, 2)})", steps=[name])

        self.define("", "tell_all(self, i, kind)", "for j in self.Node:\n    if j != i:\n        self.tell(i, j, kind)")
        self.define("", "tell(self, i, j, kind)", "self.net.send(i, j, self.Message(kind=kind, term=self.term[i]))")

    def _add_tally(self) -> None:
        self.declare("tally", f"Map({NODE}, {'int' if self.terms == 'int' else 'Range(3)'})")
        self.methods["stand"].lines.append("self.tally[i] = 1")
        counts = f"if self.mode[i] == 1 and self.tally[i] < 2:\n    self.tally[i] += 1\n    {self.change()}"
        self.methods[self.rng.choice(HANDLERS)].lines.append(counts)

    def _add_detector(self) -> None:
        rng = self.rng
        self.declare("pings", f"Network({NODE}, carries=None)")
        self.declare("has_doubt", f"Map({NODE}, bool)")
        self.methods["beat"].lines.append("for j in self.Node:\n    if j != i:\n        self.pings.send(i, j, None)")
        restart = rng.choice(["", "", f"if {self.condition()}:\n    "]) + "restart_timer(self.suspect, i)"
        self.define("receive(pings)", "on_ping(self, i, sender, message)", "self.has_doubt[i] = False", restart)
        lines = "when(not self.has_doubt[i])", "self.has_doubt[i] = True", self.change()
        self.define(f"timeout(i={NODE}, after={self.period + rng.randint(0, 2)})", "suspect(self, i)", *lines)

    def _add_observers(self) -> None:
        """A reduction that loses a run mostly loses some values of a node, or of a pair of nodes."""
        rng = self.rng
        self.define("", "is_leader(self, i)", "return self.mode[i] == 2")
        self.define("", "term_of(self, i)", "return self.term[i]")
        if rng.random() < 0.5:
            other = "None" if self.shape.is_symmetric else "0 if self.mode[i] == 0 else None"
            self.define("", "leader_of(self, i)", f"return i if self.mode[i] == 2 else {other}")

        def has(node: str, values: Sequence[int]) -> str:
            return f"self.mode[{node}] == {values[0]} and self.mark[{node}] == {values[1]}"

        values = [*product(range(3), repeat=2)]
        tests = [f"{has('i', one)} for i in self.Node" for one in rng.sample(values, 6)]
        pairs = "for i in self.Node for j in self.Node if i != j"
        tests += [f"{has('i', rng.choice(values))} and {has('j', rng.choice(values))} {pairs}" for _ in range(6)]
        for k, test in enumerate(tests[: self.shape.invariants]):
            self.define("invariant", f"avoids_{k}(self)", f"return not any({test})")


Feature = Callable[[Draft], None]
