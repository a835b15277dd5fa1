"""A ``TransitionSystem`` over scalars alone: exactly, or with links as sets.

Of a link that is a set, only which messages are on it is known. Any of them may come next, and may stay. The link is
never full. So there are all runs of the model and more: what holds of them holds of the model, but not the reverse.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field

from conclave.base.deadline import keep_going
from conclave.bdd.queues import Entry, Lowering, Members, contains, entries_of
from conclave.bdd.variables import Role, Unsupported, Variable, Variables
from conclave.compiler.expr import Expr, Kind, Op, Terms
from conclave.compiler.system import Block, Check, Instance, TransitionSystem
from conclave.language.model import Rule
from conclave.language.types import FifoLeaf
from conclave.runs.horizon import HORIZONS

MOST_INITIAL = 50_000
"""Initial values of one variable: they are listed."""
MOST_MESSAGES = 1_000
"""Different messages on a link that is a set: each is a step of its own."""


@dataclass(frozen=True, eq=False)
class Step:
    """An instance of a rule; if it takes a message from a set, for one message.

    instance: for a step beyond the horizon, one that changes nothing. head: the packed message. there: the message is
    on its link, and the inputs are possible. guard, fault: as of the instance, where ``there`` holds; a full link is no
    fault. sends: by link that is a set, what the step puts there.
    """

    name: str
    instance: Instance
    rule: Rule
    block: Block
    head: int | None
    there: Expr
    guard: Expr
    fault: Expr
    updates: Mapping[Variable, Expr] = field(default_factory=dict)
    sends: Mapping[int, list[Entry]] = field(default_factory=dict)

    @property
    def link(self) -> int | None:
        """The set that it takes a message from."""
        return None if self.head is None else self.block.queue

    @property
    def is_owed(self) -> bool:
        """Whether a run may not end where it is enabled."""
        return self.rule.is_fair


def links_of(system: TransitionSystem) -> list[int]:
    """The cells that may be taken for sets: links that keep the order of messages."""
    cells = (system.cells[number] for number in system.variable_cells)
    return [cell.number for cell in cells if cell.kind is Kind.FIFO and cell.variable in system.model.networks]


class Encoding:
    """The steps of a system over scalars.

    alphabets: by link that is a set, the messages that may be on it. A step that sends another one does not ``fit``.
    horizon: the steps that lead beyond a bound of the model. conditions: each that was translated, and its translation.
    """

    def __init__(self, system: TransitionSystem, has_sets: bool) -> None:
        self.system, self.terms = system, Terms()
        self.variables = Variables(system, self.terms)
        self.alphabets: dict[int, list[int]] = {link: [] for link in links_of(system)} if has_sets else {}
        self.steps: list[Step] = []
        self.horizon: list[Step] = []
        self.conditions: dict[Expr, Expr] = {}
        self.starts = list(self._initial_values())
        found = [
            (cell, m) for ways in self.starts for way in ways for cell in self.alphabets for m in way.get(cell, ())
        ]
        self.admit(found)

    def admit(self, messages: list[tuple[int, int]]) -> None:
        """Add messages to the alphabets of their links, and translate the steps for them."""
        for link, message in messages:
            self.alphabets[link] = sorted({*self.alphabets[link], message})
            if len(self.alphabets[link]) > MOST_MESSAGES:
                raise Unsupported(f"a link carries more than {MOST_MESSAGES} different messages")
        self.conditions.clear()
        self._lowering = Lowering(self.terms, self.variables, self.alphabets)
        system = self.system
        real = [(one, system.block_of(one.label)) for one in system.instances if system.rules[one.rule] not in HORIZONS]
        self.steps = [step for instance, block in real for step in self._steps(instance, block)]
        never, zero = self.terms.false, self.terms.int(0)
        self.horizon = [
            step
            for one in system.beyond
            for step in self._steps(
                Instance(one.block.rule, 0, one.block.arguments, one.condition, (), never, {}, zero), one.block
            )
        ]

    @property
    def state(self) -> list[Variable]:
        """The variables of a state."""
        return [one for cell in self.system.variable_cells for one in self.variables_of(cell)]

    def variables_of(self, cell: int) -> list[Variable]:
        """The variables that stand for a cell."""
        of, leaf = self.variables.of, self.system.cells[cell].leaf
        if cell in self.alphabets:
            return [of(Role.HAS, cell, message) for message in self.alphabets[cell]]
        if isinstance(leaf, FifoLeaf):
            roles = (Role.USED, Role.ITEM) if leaf.bits else (Role.USED,)
            return [of(role, cell, k) for k in range(leaf.capacity) for role in roles]
        return [of(Role.SCALAR, cell)]

    def values(self, cell: int, value: int | tuple[int, ...]) -> dict[Variable, int]:
        """What the variables of a cell are if it has a value."""
        if not isinstance(value, tuple):
            return {self.variables.of(Role.SCALAR, cell): int(value)}
        found = {}
        for one in self.variables_of(cell):
            is_used = one.index < len(value)
            if one.role is Role.ITEM:
                found[one] = value[one.index] if is_used else 0
            else:
                found[one] = int(one.index in value if one.role is Role.HAS else is_used)
        return found

    # Conditions on states.

    def condition(self, expr: Expr) -> Expr:
        """Where a condition of the model may be true: for some values of the inputs."""
        if expr not in self.conditions:
            found = self._lowering.scalar(expr)
            self.conditions[expr] = self.terms.and_(found, self._lowering.constraint([found]))
        return self.conditions[expr]

    def _initial_values(self) -> Iterator[list[dict[int, tuple[int, ...]]]]:
        """For each variable of the model, the values that its cells may start with."""
        for name, (of, cells) in self.system.places.items():
            values, varying = self.system.model.initial_values[name], set(cells) - self.system.constants.keys()
            if varying and values.count > MOST_INITIAL:
                raise Unsupported(f"{name} has more than {MOST_INITIAL} initial values")
            if varying:
                yield [{c: v for c, v in zip(cells, of.split(one), strict=True) if c in varying} for one in values]

    def initial(self) -> list[Expr]:
        """What is true of initial states."""
        terms = self.terms
        parts = []
        for ways in self.starts:
            each = ([self.equals(*pair) for held in way.items() for pair in self.values(*held).items()] for way in ways)
            parts.append(terms.or_(*(terms.and_(*way) for way in each)))
        start = self.system.start
        return parts if start is None else [*parts, self.condition(Terms().or_(start.value, start.fault))]

    def equals(self, variable: Variable, value: int) -> Expr:
        """That a variable has a value."""
        terms, expr = self.terms, variable.expr
        return terms.eq(expr, terms.bool(bool(value)) if expr.kind is Kind.BOOL else terms.int(value))

    def idle(self, is_meant: Callable[[Step], bool]) -> list[Expr]:
        """What is true where none of some steps is enabled, nor leads beyond the horizon."""
        terms = self.terms
        parts: list[Expr] = []
        by_head: dict[int, dict[int | None, list[Expr]]] = defaultdict(lambda: defaultdict(list))
        for step in filter(is_meant, (*self.steps, *self.horizon)):
            disabled = terms.and_(step.there, terms.not_(step.guard))
            (parts if step.link is None else by_head[step.link][step.head]).append(disabled)
        for link, heads in by_head.items():
            is_empty = terms.not_(terms.or_(*(one.expr for one in self.variables_of(link))))
            parts.append(terms.or_(is_empty, *(terms.and_(*disabled) for disabled in heads.values())))
        return parts

    # Steps.

    def fits(self, step: Step) -> Expr:
        """That all which a step sends is in the alphabets."""
        return self.terms.not_(self.terms.or_(*(is_new for _, is_new, _ in self.strangers(step))))

    def strangers(self, step: Step) -> Iterator[tuple[int, Expr, Expr]]:
        """What a step may send that is in no alphabet: the link, when it does, and the message."""
        terms = self.terms
        for link, sent in step.sends.items():
            known = [(terms.true, terms.int(m)) for m in self.alphabets[link]]
            for when, message in sent:
                if not message.is_const:
                    yield link, terms.and_(when, terms.not_(contains(terms, known, message))), message
                elif message.data not in self.alphabets[link]:
                    yield link, when, message

    def _steps(self, instance: Instance, block: Block) -> Iterator[Step]:
        terms, rule = self.terms, self.system.rules[instance.rule]
        name = f"{rule.name}({', '.join(map(str, instance.arguments))})"
        checks = [check for check in instance.checks if not self.is_about_capacity(check)]
        link = block.queue if block.queue in self.alphabets else None
        for head in [None] if link is None else self.alphabets[link]:
            keep_going()
            lowering, there = self._lowering, terms.true
            if link is not None and head is not None:
                lowering = Lowering(terms, self.variables, self.alphabets, (link, head))
                there = self.variables.of(Role.HAS, link, head).expr
            scalar = lowering.scalar
            guard = scalar(instance.guard)
            fault = terms.or_(
                *(terms.and_(scalar(c.path), scalar(c.guard), terms.not_(scalar(c.holds))) for c in checks)
            )
            updates, sends = self._updates(instance, lowering) if guard is not terms.false else ({}, {})
            sent = [part for entries in sends.values() for entry in entries for part in entry]
            there = terms.and_(there, lowering.constraint([guard, fault, *updates.values(), *sent]))
            title = name if head is None else f"{name} of message {head}"
            yield Step(title, instance, rule, block, head, there, guard, fault, updates, sends)

    def _updates(self, instance: Instance, lowering: Lowering) -> tuple[dict[Variable, Expr], dict[int, list[Entry]]]:
        terms = self.terms
        updates: dict[Variable, Expr] = {}
        sends: dict[int, list[Entry]] = {}
        for cell, expr in instance.updates.items():
            variables = self.variables_of(cell)
            if expr.kind is not Kind.FIFO:
                updates[variables[0]] = lowering.scalar(expr)
            elif cell in self.alphabets:
                entries = dict(entries_of(lowering.queue(expr)))
                kept = {one: entries.pop((cell, one.index), (terms.false,))[0] for one in variables}
                sends[cell] = sent = [entry for entry in entries.values() if entry[0] is not terms.false]
                for one, stays in kept.items():
                    updates[one] = terms.or_(stays, contains(terms, sent, terms.int(one.index))) if sent else stays
            elif isinstance(slots := lowering.queue(expr), Members):
                raise Unsupported("a step copies a link into a queue")
            else:
                updates |= {one: slots[one.index][one.role is Role.ITEM] for one in variables}
        return {one: new for one, new in updates.items() if new is not one.expr}, sends

    def is_about_capacity(self, check: Check) -> bool:
        """Whether a check is the compiler's own for a free slot on a link that is a set."""
        queues = () if check.room_in is None else spine(check.room_in)
        return any(queue.op is Op.FIFO_CELL and queue.data[0] in self.alphabets for queue in queues)


def spine(queue: Expr) -> list[Expr]:
    """A queue, and all queues that it is made from."""
    found = [queue]
    for expr in found:
        found += [arg for arg in expr.args if arg.kind is Kind.FIFO and arg not in found]
    return found
