"""An invariant for the confluence proof: the possible local states of each process, and the alphabet of each link.

This is thread-modular reachability (C. Flanagan, S. Qadeer, *Thread-Modular Model Checking*, SPIN 2003): the least sets
that are closed under all steps if any local states and messages may occur together. Each set is relative to the *fault
cells*, such as who is down. So no more nodes are down than the budget allows, and a link that bypasses a node is empty
while that node is up.
"""

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import reduce
from operator import or_
from typing import Any, NamedTuple

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.bdd.diagrams import AND
from conclave.engines.confluence.abstract_steps import Abstraction, AbstractStep
from conclave.engines.confluence.variables import NEXT
from conclave.language.data.initial_values import InitialKind
from conclave.semantics.transitions.system import SHARED

_Part = tuple[str, int]
"""A process or a link, which has a set of its own."""

_SHARED_PART = ("process", SHARED)


class _Output(NamedTuple):
    """One result of a step, with the fault cells: the local state of a process, or a message on a link.

    relation: equates the ``NEXT`` copies of the ``written`` cells with their new values.
    hidden: the cube of all variables that are no part of the result.
    """

    target: _Part
    written: Sequence[int]
    relation: Bdd
    hidden: Bdd


class LocalInvariant:
    """Sets that hold the initial states, and grow until they are closed under some steps."""

    def __init__(self, abstraction: Abstraction) -> None:
        self._abstraction = abstraction
        self._variables = abstraction.variables
        self._sets = dict(self._initial_sets())
        self._projections: dict[tuple[Bdd, tuple[int, ...]], Bdd] = {}
        self._facts = {part: self._fact(part) for part in self._sets}

    def close(self, steps: Sequence[AbstractStep], shifts: Sequence[AbstractStep]) -> bool:
        """Add all that the steps and the shifts of counters can reach, and return whether that was anything new."""
        steps = [*steps, *(part for shift in shifts for part in self._split(shift))]
        before = dict(self._sets)
        self._facts = {part: self._fact(part) for part in self._sets}  # the steps may have new questions about links

        scalars = self._variables.scalars
        owner = self._variables.owner
        outputs = [list(self._outputs(step)) for step in steps]
        cells = [{*step.reads, *(c for w in step.scalars for c in scalars[owner[w]])} for step in steps]
        inputs = [self._sets.keys() if self._is_fault(steps[k]) else self._parts(read) for k, read in enumerate(cells)]

        # A worklist, as a dict for its order: a step is taken again whenever a set that it reads has grown.
        todo = dict.fromkeys(range(len(steps)))
        while todo:
            self._variables.check_effort()
            k = next(iter(todo))
            del todo[k]
            sources = self.about(cells[k]) & steps[k].succeeds
            if not sources.satisfiable():
                continue
            for part, image in self._images(steps[k], outputs[k], sources):
                if (image & ~self._sets[part]).satisfiable():
                    self._sets[part] |= image
                    self._facts[part] = self._fact(part)
                    todo |= dict.fromkeys(j for j, parts in enumerate(inputs) if part in parts)
        return self._sets != before

    def _is_fault(self, step: AbstractStep) -> bool:
        return not self._variables.fault_cells.isdisjoint(step.scalars)

    def _images(self, step: AbstractStep, outputs: Sequence[_Output], sources: Bdd) -> Iterator[tuple[_Part, Bdd]]:
        """Yield what a step adds to the sets."""
        variables = self._variables
        for part, written, relation, hidden in outputs:
            yield part, variables.renamed(sources.apply_exists(AND, relation, hidden), written, NEXT, 0)
        if not self._is_fault(step):
            return

        # The other local states, and the messages that are not lost, go with the new values of the fault cells, too.
        written = sorted(variables.fault_cells.intersection(step.scalars))
        relation = sources & self._relation(step, written)
        old = [bit for cell in written for bit in variables.of(cell)]
        hidden = variables.all_but([*old, *self._bits_after(step, [])])
        change = relation.exists(hidden)
        changed = {output.target for output in outputs if output.target[0] == "process"}
        for part in sorted(self._sets.keys() - changed):
            effect = step.links.get(part[1]) if part[0] == "link" else None
            keeps = change if effect is None else relation.apply_exists(AND, ~effect.clears, hidden)
            image = self._sets[part].apply_exists(AND, keeps, variables.conjunction(old))
            yield part, variables.renamed(image, written, NEXT, 0)

    def about(self, cells: Iterable[int], heads: Container[int] | None = None) -> Bdd:
        """Return the part of the invariant that concerns some cells, and of the links among them only these heads."""
        variables = self._variables
        cells = {*cells, *variables.fault_cells}
        facts = []
        for kind, number in sorted(self._parts(cells), reverse=True):
            if kind == "process":
                unused = tuple(cell for cell in variables.scalars[number] if cell not in cells)
            else:
                unused = () if heads is None or number in heads else (number,)
            facts.append(self._without(self._facts[kind, number], unused))
        return variables.conjunction(facts)

    def _without(self, fact: Bdd, cells: tuple[int, ...]) -> Bdd:
        """Return ``fact`` with the bits of ``cells`` quantified away."""
        if not cells:
            return fact
        if (fact, cells) not in self._projections:
            bits = (bit for cell in cells for bit in self._variables.of(cell))
            self._projections[fact, cells] = fact.exists(self._variables.conjunction(bits))
        return self._projections[fact, cells]

    def _split(self, shift: AbstractStep) -> Iterator[AbstractStep]:
        """Yield what a shift does to each process and each link, since all together are too large."""
        for cells in self._variables.scalars.values():
            scalars = {cell: shift.scalars[cell] for cell in cells if cell in shift.scalars}
            yield replace(shift, scalars=scalars, links={}, reads=frozenset())
        for link, effect in shift.links.items():
            yield replace(shift, scalars={}, links={link: effect}, reads=frozenset({link}))

    def _parts(self, cells: Iterable[int]) -> set[_Part]:
        links = self._variables.links
        owner = self._variables.owner
        local = (owner.keys() - self._variables.fault_cells).intersection(cells)
        return {_SHARED_PART, *(("link", cell) if cell in links else ("process", owner[cell]) for cell in local)}

    def _fact(self, part: _Part) -> Bdd:
        kind, number = part
        if kind == "link":
            return self._abstraction.link_axioms(number, self._sets[part])
        return self._sets[part]

    def _initial_sets(self) -> Iterator[tuple[_Part, Bdd]]:
        variables = self._variables
        system = variables.system
        listed: dict[int, Sequence[Any]] = {}
        for name, (value_type, cells) in system.places.items():
            values = system.model.initial_values[name]
            if values.kind is InitialKind.LISTED:
                listed |= dict(zip(cells, zip(*map(value_type.split, values.listed), strict=True), strict=True))

        def one_of(cell: int, values: Iterable[int]) -> Bdd:
            number = variables.number(cell)
            states = variables.false
            for value in values:
                offset = value - number.low
                states |= variables.conjunction(bit if (offset >> k) & 1 else ~bit for k, bit in enumerate(number.bits))
            return states

        def possible(cell: int) -> Bdd:
            if cell in listed:
                return one_of(cell, set(listed[cell]))
            return self._abstraction.is_in_range(cell)

        def listed_together(cells: Sequence[int]) -> Bdd:
            rows = zip(*(listed[cell] for cell in cells), strict=True)
            return reduce(or_, (variables.conjunction(map(one_of, cells, zip(row, strict=True))) for row in rows))

        faults = variables.conjunction(map(possible, variables.fault_cells))
        for _, cells in system.places.values():
            if own := [cell for cell in cells if cell in variables.fault_cells and cell in listed]:
                faults &= listed_together(own)

        for process in sorted({SHARED, *variables.scalars}):
            yield ("process", process), faults & variables.conjunction(map(possible, variables.scalars[process]))
        for link in variables.links:
            alphabet = variables.true
            if link in listed:
                alphabet = one_of(link, {message for queue in listed[link] for message in queue})
            yield ("link", link), faults & alphabet

    def _outputs(self, step: AbstractStep) -> Iterator[_Output]:
        variables = self._variables
        faults = sorted(variables.fault_cells.intersection(step.scalars))

        for process in {variables.owner[cell] for cell in step.scalars}:
            cells = variables.scalars[process]
            written = sorted({*faults, *(cell for cell in cells if cell in step.scalars)})
            hidden = variables.all_but(self._bits_after(step, cells))
            yield _Output(("process", process), written, self._relation(step, written), hidden)

        for link, effect in step.links.items():
            for is_used, bits in effect.appends:
                relation = self._relation(step, faults) & is_used & self._equals_next(link, bits)
                hidden = variables.all_but([*self._bits_after(step, []), *variables.of(link, NEXT)])
                yield _Output(("link", link), [*faults, link], relation, hidden)

    def _relation(self, step: AbstractStep, written: Iterable[int]) -> Bdd:
        return self._variables.conjunction(self._equals_next(cell, step.scalars[cell]) for cell in written)

    def _equals_next(self, cell: int, bits: Sequence[Bdd]) -> Bdd:
        return self._variables.conjunction(map(Bdd.equiv, self._variables.of(cell, NEXT), bits))

    def _bits_after(self, step: AbstractStep, cells: Iterable[int]) -> Iterator[Bdd]:
        """Yield the variables that stand for some scalars and the fault cells after a step."""
        for cell in self._variables.fault_cells.union(cells):
            yield from self._variables.of(cell, NEXT if cell in step.scalars else 0)
