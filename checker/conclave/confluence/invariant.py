"""An invariant for the confluence proof: the possible local states of each process, and the alphabet of each link.

This is thread-modular reachability (C. Flanagan, S. Qadeer, *Thread-Modular Model Checking*, SPIN 2003): the least sets
that are closed under all steps if any local states and messages may occur together.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.bdd.diagrams import AND
from conclave.confluence.abstract_steps import Abstraction, AbstractStep
from conclave.confluence.variables import NEXT
from conclave.language.data.initial_values import InitialKind


class _Output(NamedTuple):
    """One result of a step: the local state of a process, or a message on a link.

    relation: equates the ``NEXT`` copies of the ``written`` cells with their new values.
    hidden: the cube of all variables that are no part of the result.
    """

    target: tuple[str, int]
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
        inputs = list(map(self._parts, cells))

        # A worklist, as a dict for its order: a step is taken again whenever a set that it reads has grown.
        todo = dict.fromkeys(range(len(steps)))
        while todo:
            self._variables.check_effort()
            k = next(iter(todo))
            del todo[k]
            sources = self.about(cells[k]) & steps[k].succeeds
            if not sources.satisfiable():
                continue
            for part, written, relation, hidden in outputs[k]:
                image = self._variables.renamed(sources.apply_exists(AND, relation, hidden), written, NEXT, 0)
                if (image & ~self._sets[part]).satisfiable():
                    self._sets[part] |= image
                    self._facts[part] = self._fact(part)
                    todo |= dict.fromkeys(j for j, parts in enumerate(inputs) if part in parts)
        return self._sets != before

    def about(self, cells: Iterable[int], heads: Container[int] | None = None) -> Bdd:
        """Return the part of the invariant that concerns some cells, and of the links among them only these heads."""
        variables = self._variables
        cells = set(cells)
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

    def _parts(self, cells: Iterable[int]) -> set[tuple[str, int]]:
        links = self._variables.links
        owner = self._variables.owner
        return {("link", cell) if cell in links else ("process", owner[cell]) for cell in cells if cell in owner}

    def _fact(self, part: tuple[str, int]) -> Bdd:
        kind, number = part
        if kind == "link":
            return self._abstraction.link_axioms(number, self._sets[part])
        return self._sets[part]

    def _initial_sets(self) -> Iterator[tuple[tuple[str, int], Bdd]]:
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

        for process, scalars in variables.scalars.items():
            yield ("process", process), variables.conjunction(map(possible, scalars))
        for link in variables.links:
            alphabet = variables.true
            if link in listed:
                alphabet = one_of(link, {message for queue in listed[link] for message in queue})
            yield ("link", link), alphabet

    def _outputs(self, step: AbstractStep) -> Iterator[_Output]:
        variables = self._variables

        def equals(cell: int, bits: Sequence[Bdd]) -> Bdd:
            return variables.conjunction(map(Bdd.equiv, variables.of(cell, NEXT), bits))

        for process in {variables.owner[cell] for cell in step.scalars}:
            cells = variables.scalars[process]
            written = [cell for cell in cells if cell in step.scalars]
            kept = (bit for cell in cells for bit in variables.of(cell, NEXT if cell in written else 0))
            relation = variables.conjunction(equals(cell, step.scalars[cell]) for cell in written)
            yield _Output(("process", process), written, relation, variables.all_but(kept))

        for link, effect in step.links.items():
            for is_used, bits in effect.appends:
                hidden = variables.all_but(variables.of(link, NEXT))
                yield _Output(("link", link), [link], is_used & equals(link, bits), hidden)
