"""Encodes a ``TransitionSystem`` over scalar variables: either exactly, or with links abstracted to sets.

The set abstraction records only which messages are on a link. Any of them may arrive next and may remain, and the link
is never full. This over-approximates the runs of the model, so proofs carry over but counterexamples do not.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from conclave.base.deadline import check_deadlines
from conclave.engines.bdd.queues import Entry, MessageSet, QueueFlattener, contains, entries_of
from conclave.engines.bdd.variables import EncodedVariable, Role, Unsupported, VariableTable
from conclave.language.data.types import FifoLeaf
from conclave.language.model import Rule
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms
from conclave.semantics.transitions.system import Check, Instance, LabelBlock, TransitionSystem

MAX_INITIAL_VALUES = 50_000
"""Maximum number of initial values of one variable, since they are enumerated."""
MAX_MESSAGES = 1_000
"""Maximum number of distinct messages on an abstracted link, since each gets its own step."""


@dataclass(frozen=True, eq=False)
class EncodedStep:
    """An instance of a rule. One that receives from an abstracted link is specialized to a single message.

    ``instance``: for a step beyond the horizon, an instance that changes nothing.
    ``head``: the packed message.
    ``precondition``: the message is on its link, and the inputs are consistent.
    ``guard``, ``error``: those of the instance, given the precondition. A full link is not an error.
    ``sends``: the messages that the step adds to each abstracted link.
    """

    instance_name: str
    instance: Instance
    rule: Rule
    block: LabelBlock
    head: int | None
    precondition: Expr
    guard: Expr
    error: Expr
    updates: Mapping[EncodedVariable, Expr] = field(default_factory=dict)
    sends: Mapping[int, list[Entry]] = field(default_factory=dict)

    @property
    def name(self) -> str:
        return self.instance_name if self.head is None else f"{self.instance_name} of message {self.head}"

    @property
    def link(self) -> int | None:
        """The abstracted link from which the step receives, if any."""
        return None if self.head is None else self.block.queue

    @property
    def is_fair(self) -> bool:
        return self.rule.is_fair


def links_of(system: TransitionSystem) -> list[int]:
    """Return the cells that can be abstracted to sets: the FIFO links."""
    cells = (system.cells[number] for number in system.variable_cells)
    return [cell.number for cell in cells if cell.kind is Sort.FIFO and cell.variable in system.model.networks]


class Encoding:
    """The steps of a system over scalar variables.

    ``alphabets``: the possible messages of each abstracted link. See ``fits`` for steps that send others.
    ``horizon``: the steps that exceed a bound of the model.
    ``conditions``: the translation of each condition so far.
    """

    def __init__(self, system: TransitionSystem, has_sets: bool) -> None:
        self.system = system
        self.terms = Terms()
        self.variables = VariableTable(system, self.terms)
        self.alphabets: dict[int, list[int]] = {}
        if has_sets:
            self.alphabets = {link: [] for link in links_of(system)}
        self.steps: list[EncodedStep] = []
        self.horizon: list[EncodedStep] = []
        self.conditions: dict[Expr, Expr] = {}
        self.starts = list(self._initial_values())

        # The alphabets begin with the messages that are in transit initially.
        messages: list[tuple[int, int]] = []
        for options in self.starts:
            for start in options:
                for link in self.alphabets:
                    messages += [(link, message) for message in start.get(link, ())]
        self.admit(messages)

    def admit(self, messages: list[tuple[int, int]]) -> None:
        """Add messages to the alphabets of their links, and translate the steps again."""
        for link, message in messages:
            self.alphabets[link] = sorted({*self.alphabets[link], message})
            if len(self.alphabets[link]) > MAX_MESSAGES:
                raise Unsupported(f"a link carries more than {MAX_MESSAGES} different messages")

        self.conditions.clear()
        self._flattener = QueueFlattener(self.terms, self.variables, self.alphabets)
        system = self.system
        real = [(i, system.block_of(i.label)) for i in system.instances if system.rules[i.rule] not in HORIZONS]
        self.steps = [step for instance, block in real for step in self._steps(instance, block)]

        never = self.terms.false
        zero = self.terms.int(0)
        self.horizon = []
        for cut in system.cut_off:
            instance = Instance(cut.block.rule, 0, cut.block.arguments, cut.condition, zero, (), never, {})
            self.horizon += self._steps(instance, cut.block)

    @property
    def state(self) -> list[EncodedVariable]:
        """The state variables, without inputs."""
        return [var for cell in self.system.variable_cells for var in self.variables_of(cell)]

    def variables_of(self, cell: int) -> list[EncodedVariable]:
        variable = self.variables.intern
        leaf = self.system.cells[cell].leaf
        if cell in self.alphabets:
            return [variable(Role.HAS, cell, message) for message in self.alphabets[cell]]
        if isinstance(leaf, FifoLeaf):
            roles = (Role.USED, Role.ITEM) if leaf.bits else (Role.USED,)
            return [variable(role, cell, k) for k in range(leaf.capacity) for role in roles]
        return [variable(Role.SCALAR, cell)]

    def values(self, cell: int, value: int | tuple[int, ...]) -> dict[EncodedVariable, int]:
        """Return the assignment of a cell's variables that represents ``value``."""
        if not isinstance(value, tuple):
            return {self.variables.intern(Role.SCALAR, cell): int(value)}

        assignment = {}
        for var in self.variables_of(cell):
            is_used = var.index < len(value)
            if var.role is Role.ITEM:
                assignment[var] = value[var.index] if is_used else 0
            elif var.role is Role.HAS:
                assignment[var] = int(var.index in value)
            else:
                assignment[var] = int(is_used)
        return assignment

    # Conditions on states.

    def condition(self, expr: Expr) -> Expr:
        """Translate a condition of the model. It may hold wherever the result holds for some inputs."""
        if expr not in self.conditions:
            flat = self._flattener.scalar(expr)
            self.conditions[expr] = self.terms.and_(flat, self._flattener.constraint([flat]))
        return self.conditions[expr]

    def _initial_values(self) -> Iterator[list[dict[int, tuple[int, ...]]]]:
        """For each variable of the model, yield the initial assignments of its cells."""
        for name, (typ, cells) in self.system.places.items():
            values = self.system.model.initial_values[name]
            varying = set(cells) - self.system.constants.keys()
            if varying and values.count > MAX_INITIAL_VALUES:
                raise Unsupported(f"{name} has more than {MAX_INITIAL_VALUES} initial values")
            if varying:
                yield [{c: v for c, v in zip(cells, typ.split(x), strict=True) if c in varying} for x in values]

    def initial(self) -> list[Expr]:
        """Return the conjuncts of the initial condition."""
        terms = self.terms
        parts = []
        for opts in self.starts:
            cases = ([self.equals(*pair) for kv in opt.items() for pair in self.values(*kv).items()] for opt in opts)
            parts.append(terms.or_(*(terms.and_(*opt) for opt in cases)))

        start = self.system.start
        if start is not None:
            parts.append(self.condition(Terms().or_(start.value, start.error)))
        return parts

    def equals(self, variable: EncodedVariable, value: int) -> Expr:
        terms = self.terms
        expr = variable.expr
        constant = terms.bool(bool(value)) if expr.kind is Sort.BOOL else terms.int(value)
        return terms.eq(expr, constant)

    def all_disabled(self, is_selected: Callable[[EncodedStep], bool]) -> list[Expr]:
        """Return conditions stating that no selected step is enabled or exceeds the horizon."""
        terms = self.terms
        parts: list[Expr] = []
        by_head: dict[int, dict[int | None, list[Expr]]] = defaultdict(lambda: defaultdict(list))
        for step in filter(is_selected, (*self.steps, *self.horizon)):
            disabled = terms.and_(step.precondition, terms.not_(step.guard))
            if step.link is None:
                parts.append(disabled)
            else:
                by_head[step.link][step.head].append(disabled)

        # Only the head of a link can be received, so a link is blocked if it is empty or if one message is.
        for link, heads in by_head.items():
            is_empty = terms.not_(terms.or_(*(var.expr for var in self.variables_of(link))))
            parts.append(terms.or_(is_empty, *(terms.and_(*disabled) for disabled in heads.values())))
        return parts

    # Steps.

    def fits(self, step: EncodedStep) -> Expr:
        """Return the condition that all messages sent by ``step`` are in the alphabets."""
        return self.terms.not_(self.terms.or_(*(is_new for _, is_new, _ in self.unknown_messages(step))))

    def unknown_messages(self, step: EncodedStep) -> Iterator[tuple[int, Expr, Expr]]:
        """Yield (link, condition, message) for each send that may fall outside the link's alphabet."""
        terms = self.terms
        for link, sent in step.sends.items():
            alphabet = [(terms.true, terms.int(m)) for m in self.alphabets[link]]
            for when, message in sent:
                if not message.is_const:
                    yield link, terms.and_(when, terms.not_(contains(terms, alphabet, message))), message
                elif message.data not in self.alphabets[link]:
                    yield link, when, message

    def _steps(self, instance: Instance, block: LabelBlock) -> Iterator[EncodedStep]:
        terms = self.terms
        rule = self.system.rules[instance.rule]
        name = f"{rule.name}({', '.join(map(str, instance.arguments))})"
        checks = [check for check in instance.checks if not self.is_capacity_check(check)]
        link = block.queue if block.queue in self.alphabets else None

        heads: Sequence[int | None] = [None] if link is None else self.alphabets[link]
        for head in heads:
            check_deadlines()
            flattener = self._flattener
            precondition = terms.true
            if link is not None and head is not None:
                flattener = QueueFlattener(terms, self.variables, self.alphabets, (link, head))
                precondition = self.variables.intern(Role.HAS, link, head).expr

            scalar = flattener.scalar
            guard = scalar(instance.guard)
            failures = (terms.and_(scalar(c.path), scalar(c.guard), terms.not_(scalar(c.holds))) for c in checks)
            error = terms.or_(*failures)
            updates: dict[EncodedVariable, Expr] = {}
            sends: dict[int, list[Entry]] = {}
            if guard is not terms.false:
                updates, sends = self._updates(instance, flattener)
            sent = [part for entries in sends.values() for entry in entries for part in entry]

            precondition = terms.and_(precondition, flattener.constraint([guard, error, *updates.values(), *sent]))
            yield EncodedStep(
                instance_name=name,
                instance=instance,
                rule=rule,
                block=block,
                head=head,
                precondition=precondition,
                guard=guard,
                error=error,
                updates=updates,
                sends=sends,
            )

    def _updates(
        self, instance: Instance, flattener: QueueFlattener
    ) -> tuple[dict[EncodedVariable, Expr], dict[int, list[Entry]]]:
        terms = self.terms
        updates: dict[EncodedVariable, Expr] = {}
        sends: dict[int, list[Entry]] = {}
        for cell, expr in instance.updates.items():
            variables = self.variables_of(cell)
            if expr.kind is not Sort.FIFO:
                updates[variables[0]] = flattener.scalar(expr)
            elif cell in self.alphabets:
                entries = dict(entries_of(flattener.queue(expr)))
                # The entries that were on the link are taken out here, so those that remain are sent by the step.
                kept = {var: entries.pop((cell, var.index), (terms.false,))[0] for var in variables}
                sends[cell] = sent = [entry for entry in entries.values() if entry[0] is not terms.false]
                for var, stays in kept.items():
                    updates[var] = terms.or_(stays, contains(terms, sent, terms.int(var.index))) if sent else stays
            elif isinstance(slots := flattener.queue(expr), MessageSet):
                raise Unsupported("a step copies a link into a queue")
            else:
                for var in variables:
                    is_used, item = slots[var.index]
                    updates[var] = item if var.role is Role.ITEM else is_used
        return {var: new for var, new in updates.items() if new is not var.expr}, sends

    def is_capacity_check(self, check: Check) -> bool:
        """Return whether ``check`` is the compiler's test for a free slot on an abstracted link."""
        if check.capacity_of is None:
            return False
        return any(queue.op is Op.FIFO_CELL and queue.data[0] in self.alphabets for queue in spine(check.capacity_of))


def spine(queue: Expr) -> list[Expr]:
    """Return a queue expression and all queue expressions that it is built from."""
    queues = [queue]
    for expr in queues:  # the list grows while it is read
        queues += [arg for arg in expr.args if arg.kind is Sort.FIFO and arg not in queues]
    return queues
