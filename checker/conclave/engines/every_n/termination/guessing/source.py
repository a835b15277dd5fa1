"""Writes guessed measures as sentences and as Python methods."""

from collections.abc import Sequence

import z3

from conclave.engines.every_n.invariants.lemma_source import LemmaSource, docstring
from conclave.engines.every_n.invariants.wording import Wording
from conclave.engines.every_n.termination.measures import Measure
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.writes import mentions


def _counted(measure: Measure, rules: TranslatedRules) -> tuple[Term, list[Term]] | None:
    """Return the entry of the network and the conditions on a message, if the measure counts messages."""
    value = measure.value
    conditions = []
    if z3.is_app_of(value, z3.Z3_OP_ITE):
        conditions = [value.arg(0)]
        value = value.arg(1)
    leaf = rules.leaves.get(name_of(value))
    return (value, conditions) if leaf is not None and leaf.is_network else None


class Sentences(Wording):
    def measure(self, measure: Measure) -> str:
        fields = [part for part in measure.names[measure.arity :] if z3.is_int(part)]
        self.bound = {name_of(part): f"v{k if k > 1 else ''}" for k, part in enumerate(fields, 1)}
        if (counted := _counted(measure, self.rules)) is None:
            text = self.term(measure.value)
            if z3.is_and(measure.value) or z3.is_int(measure.value):
                text = text[1:-1]
            text = f"Whether {text}" if z3.is_bool(measure.value) else f"The number {text}"
        else:
            text = self._messages(measure, *counted)

        options = measure.options
        if options.in_order:
            text += f", in {'descending' if options.reverse else 'ascending'} order of {self.term(measure.names[0])}"
        if options.lowered_by:
            text += f", which the strongly fair rule {options.lowered_by} ends"
        return f"{text}."

    def _messages(self, measure: Measure, entry: Term, conditions: Sequence[Term]) -> str:
        leaf = self.rules.leaves[name_of(entry)]
        source, target, *parts = entry.children()
        text = f"The number of copies of {self.message_on_link(leaf, entry.children())}"
        if len(parts) == len(measure.names) - measure.arity and not any(
            mentions(z3.And(conditions), part) for part in parts
        ):
            text = f"The number of messages on {leaf.title} from {self.term(source)} to {self.term(target)}"
        return "".join([text, *(f", if {self.literal(condition)}" for condition in conditions)])


class Methods(LemmaSource):
    def measure(self, measure: Measure) -> list[str]:
        """Return the lines of a method, without the indentation of its class."""
        self.bound = {}
        self.imports.add(("conclave", "measure"))
        if (counted := _counted(measure, self.rules)) is None:
            value = self.term(measure.value)
        else:
            value = self._sum(measure, *counted)

        options = ", ".join(f"{name}={given!r}" for name, given in measure.options._asdict().items() if given)
        arguments = ", ".join(["self", *map(self.term, measure.names[: measure.arity])])
        head = [f"@measure({options})" if options else "@measure", f"def {self._unused_name('measure')}({arguments}):"]
        return [*head, f"    {docstring(measure.description)}", f"    return {value}"]

    def _sum(self, measure: Measure, entry: Term, conditions: Sequence[Term]) -> str:
        leaf = self.rules.leaves[name_of(entry)]
        ends, message = self.split(leaf, entry.children())
        unbound = {name_of(part): kind for part, kind in measure.variables[measure.arity :]}
        tests = []
        if len(unbound) < len(leaf.keys[2:]) or any(
            mentions(z3.And(conditions), part) for part in entry.children()[2:]
        ):
            tests = [*self._match("m", message, unbound)]
        tests += map(self.literal, conditions)
        return f"sum({' and '.join(tests) or '1'} for m in {self.collection(leaf, ends)})"
