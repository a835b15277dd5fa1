"""Writes guessed lemmas as the Python methods that an author would state.

A clause becomes ``all(conclusions for ... if premises)``, with its sentence as the docstring. ``LemmaSource`` inherits
the traversal of terms from ``Wording``, and overrides the places in which that uses English.

Python cannot loop over an unbounded number. Such a variable is bound by a premise instead: by an equation, or by a loop
over the set or link that contains it. A lemma for which that fails raises ``NotPython``.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from types import NoneType
from typing import Any

import z3

from conclave.engines.every_n.invariants.lemmas import Lemma, has_passed
from conclave.engines.every_n.invariants.wording import Wording, as_implication, class_and_fields, quantifier_parts
from conclave.engines.every_n.translation.formulas import has_quantifier
from conclave.engines.every_n.translation.records import RecordKind, RecordValue
from conclave.engines.every_n.translation.signature import Leaf, ScalarKind, Term, is_term
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.writes import mentions
from conclave.language.data.domains import Record
from conclave.language.party import OneParty


class NotPython(Exception):
    """A lemma cannot be written as a method."""


def docstring(sentence: str) -> str:
    escaped = sentence.replace("\\", "\\\\").replace('"', '\\"')
    return f'"""{escaped}"""'


class LemmaSource(Wording):
    """Collects the ``imports`` that its methods need, as pairs of a module's name and a name in it."""

    prefix = "self."
    is_in = ("not in", "in")

    def __init__(self, rules: TranslatedRules) -> None:
        super().__init__(rules)
        self.imports: set[tuple[str, str]] = set()
        self._names = Counter[str]()

    def method(self, lemma: Lemma, property_name: str) -> list[str]:
        """Return the lines of a method, without the indentation of its class."""
        self.bound = {}
        self.imports.add(("conclave", "lemma"))
        premises, conclusions = as_implication(lemma)
        unbound = {name_of(variable): kind for variable, kind in lemma.variables if mentions(lemma.formula, variable)}
        clauses = []
        for name, kind in list(unbound.items()):
            if kind.bare not in self.vocabulary.unbounded and not kind.optional and not kind.element:
                clauses.append(f"for {self.term(z3.Int(name))} in {self._domain(unbound.pop(name))}")

        # An int cannot be looped over. It gets its values from the messages or elements that have it.
        elements = (f"m{k}" if k > 1 else "m" for k in range(1, len(lemma.literals) + 1))
        for atom, is_true in lemma.literals:
            if not is_true and (loop := self._bind(atom, unbound, elements)) is not None:
                clauses += loop
                premises = [literal for literal in premises if literal[0] is not atom]
                conclusions = [literal for literal in conclusions if literal[0] is not atom]
        clauses += [f"for {self.term(z3.Int(name))} in {self._domain(kind)}" for name, kind in unbound.items()]

        claim = " or ".join(self.literal(*literal) for literal in conclusions) or "False"
        condition = " and ".join(self.literal(*literal) for literal in premises)
        if clauses:
            lines = [claim, *clauses, *([f"if {condition}"] if premises else [])]
            body = ["return all(", *(f"    {line}" for line in lines), ")"]
        else:
            body = [f"return not ({condition}) or {claim}" if premises else f"return {claim}"]
        sentence = lemma.description or Wording(self.rules).sentence(lemma)
        head = [f'@lemma(proves="{property_name}")', f"def {self._method_name(lemma)}(self):"]
        return [*head, *(f"    {line}" for line in (docstring(sentence), *body))]

    def _method_name(self, lemma: Lemma) -> str:
        entries = [entry[0] for atom, is_true in lemma.literals if not is_true and (entry := self.entry_in(atom))]
        if not lemma.variables and has_quantifier(lemma.formula):
            topic = "existence"
        elif any(has_quantifier(atom) for atom, _ in lemma.literals) and not entries:
            topic = "guard"
        elif any(leaf.is_network for leaf in entries):
            topic = "in_transit"
        elif any(leaf.is_set for leaf in entries):
            topic = "provenance"
        else:
            topic = ("state", "history", "once")[min(len(entries), 2)]
        return self._unused_name(topic)

    def _unused_name(self, topic: str) -> str:
        while True:
            self._names[topic] += 1
            if not hasattr(self.vocabulary.cls, name := f"{topic}_{self._names[topic]}"):
                return name

    def _domain(self, kind: ScalarKind) -> str:
        for cls in self.vocabulary.cls.__mro__:
            for name, declared in vars(cls).items():
                if self.vocabulary.declared.get(id(declared)) is kind and name not in self.vocabulary.variables:
                    return f"[self.{name}]" if isinstance(declared, OneParty) else f"self.{name}"
        if kind.bare in self.vocabulary.unbounded or kind.optional or kind.element:
            raise NotPython(f"a lemma is about all values of {kind.name}, which Python cannot go through")
        return f"range({self.term(kind.low)}, {self.term(kind.high)})"

    def _bind(self, premise: Term, unbound: dict[str, ScalarKind], names: Iterator[str]) -> list[str] | None:
        """Give ``unbound`` variables their values by a premise. Return its clauses, or None if it binds nothing."""
        if z3.is_eq(premise) and name_of(premise.arg(1)) in unbound:
            value, variable = premise.children()
            self.bound[name_of(variable)] = self.term(value)
            del unbound[name_of(variable)]
            return []
        entry = self.entry_in(premise)
        if entry is None or not any(name_of(key) in unbound for key in entry[1]):
            return None

        name = next(names)
        owners, element = self.split(*entry)
        loop = f"for {name} in {self.collection(entry[0], owners)}"
        tests = " and ".join(self._match(name, element, unbound))
        return [loop, f"if {tests}"] if tests else [loop]

    def _match(self, path: str, pattern: Any, unbound: dict[str, ScalarKind]) -> Iterator[str]:
        """Yield the tests that the value at ``path`` is ``pattern``, and bind the variables in it."""
        if is_term(pattern):
            pattern = z3.simplify(pattern)
            if unbound.pop(name_of(pattern), None):
                self.bound[name_of(pattern)] = path
            elif z3.is_true(pattern) or z3.is_false(pattern):
                yield path if z3.is_true(pattern) else f"not {path}"
            else:
                yield f"{path} == {self.term(pattern)}"
            return

        cls, fields = class_and_fields(pattern)
        if cls is not None and cls is not NoneType and pattern.kind.variants:
            yield f"isinstance({path}, {self.class_name(cls)})"
        elif pattern.kind.is_optional:
            yield f"{path} is None" if cls is NoneType else f"{path} is not None"
        if cls is None and pattern.kind.is_sequence:
            yield from self._match(path, fields["is_filled"], unbound)
            if z3.is_true(z3.simplify(fields["is_filled"])):
                yield from self._match(f"{path}[0]", fields["first"], unbound)
                yield from self._match(f"set({path})", fields["members"], unbound)
            else:
                for name, text in ((name_of(fields["first"]), "0"), (name_of(fields["members"]), "set()")):
                    if unbound.pop(name, None):
                        self.bound[name] = text
            return
        for name, field in fields.items():
            yield from self._match(f"{path}[{name}]" if cls is tuple else f"{path}.{name}", field, unbound)

    def _tracked(self, history: Leaf) -> list[str]:
        return list(dict.fromkeys(leaf.variable for leaf in self.histories[history].tracked))

    def split(self, leaf: Leaf, keys: Sequence[Term]) -> tuple[Sequence[Term], Any]:
        if leaf not in self.histories or leaf.message is not None:
            return super().split(leaf, keys)
        fields = {name: self.vocabulary.attribute(name).kind.bare for name in self._tracked(leaf)}
        kind = RecordKind("ever", fields) if len(fields) > 1 else next(iter(fields.values()))
        return keys[:1], kind.value(keys[1:])

    def collection(self, leaf: Leaf, owners: Sequence[Term]) -> str:
        if leaf.is_network:
            return f"self.{leaf.title}.between({', '.join(map(self.term, owners))})"
        if leaf in self.tallies:
            self.imports.add(("conclave", "counted"))
        if leaf not in self.histories:
            return super().collection(leaf, owners)

        self.imports.add(("conclave", "ever"))
        if leaf.message is not None:
            return f"ever({self.collection(self.histories[leaf].tracked[0], owners)})"
        return f"ever({', '.join(self.indexed(name, owners) for name in self._tracked(leaf))})"

    def membership(self, leaf: Leaf, keys: Sequence[Term], is_true: bool) -> str:
        negation = "" if is_true else "not "
        owners, element = self.split(leaf, keys)
        try:
            return f"{self.element(element)} {negation}in {self.collection(leaf, owners)}"
        except NotPython:
            return f"{negation}any({self._matches(leaf, keys)})"

    def copies(self, leaf: Leaf, keys: Sequence[Term]) -> str:
        owners, message = self.split(leaf, keys)
        try:
            return f"{self.collection(leaf, owners)}.count({self.element(message)})"
        except NotPython:
            return f"sum({self._matches(leaf, keys)})"

    def _matches(self, leaf: Leaf, keys: Sequence[Term]) -> str:
        owners, element = self.split(leaf, keys)
        return f"{' and '.join(self._match('one', element, {}))} for one in {self.collection(leaf, owners)}"

    def quantified(self, atom: Term, is_true: bool) -> str:
        names, conditions, claim = quantifier_parts(atom)
        kinds = {name_of(name): self.vocabulary.kinds[name_of(name)] for name in names}
        unbound = {name: kind for name, kind in kinds.items() if kind is not self.vocabulary.node_kind}
        nodes = [name for name in names if name_of(name) not in unbound]
        clauses = [f"for {self.term(node)} in {self._domain(self.vocabulary.node_kind)}" for node in nodes]
        if unbound:  # the first condition is about a message with these parts
            clauses += self._bind(conditions.pop(0), unbound, iter(["other"])) or []

        tests = " and ".join(map(self.literal, conditions))
        if claim is not None:
            return f"all({self.literal(claim)} {' '.join(clauses)}{f' if {tests}' if tests else ''})"
        return f"{'' if is_true else 'not '}any({tests or 'True'} {' '.join(clauses)})"

    def on_the_way(self, nodes: Sequence[Term], is_true: bool) -> str:
        test = self._value(has_passed(*nodes))
        return test if is_true else f"not {test}"

    def majority(self, vote: str, may_vote: str) -> str:
        nodes = f"for w in {self._domain(self.vocabulary.node_kind)}"
        if may_vote:
            return f"2 * sum({vote} {nodes} if {may_vote}) > sum({may_vote} {nodes})"
        return f"2 * sum({vote} {nodes}) > self.n"

    def sequence(self, is_filled: Term, first: Term, members: Term) -> str:
        raise NotPython("a lemma does not know all elements of a sequence in their order")

    def class_name(self, cls: type) -> str:
        if "<locals>" in cls.__qualname__:
            raise NotPython(f"{cls.__name__} is defined in a function, so that it cannot be imported")
        if cls is not tuple:
            self.imports.add((cls.__module__, cls.__qualname__.partition(".")[0]))
        return cls.__qualname__

    def record_name(self, record: RecordValue) -> str:
        name = record.kind.name
        if not isinstance(getattr(self.vocabulary.cls, name, None), Record) or name in self.vocabulary.variables:
            raise NotPython("a Record has no name in the model")
        return f"self.{name}"
