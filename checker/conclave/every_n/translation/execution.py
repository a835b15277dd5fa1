"""Methods of a model executed on a state of which nothing is known: calls are inlined, loops are one parallel write."""

from __future__ import annotations

import ast
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from types import FunctionType
from typing import Any

import z3

from conclave.base.errors import ModelMistake, Position
from conclave.every_n.translation import queues
from conclave.every_n.translation.changes import Access, Round, Write, value_after
from conclave.every_n.translation.copies import Total, exact_copies, nothing, number_of_all, number_of_copies, once_more
from conclave.every_n.translation.evidence import Summed
from conclave.every_n.translation.expressions import is_number, is_plain
from conclave.every_n.translation.history import history_of
from conclave.every_n.translation.loops import Loops
from conclave.every_n.translation.places import REMEDY, SELF, Elements, Frame, Method, Place
from conclave.every_n.translation.records import OneOf, RecordKind, parts_of
from conclave.every_n.translation.signature import (
    BOOL,
    COPIES,
    FALSE,
    TRUE,
    Kind,
    Leaf,
    N,
    Term,
    as_term,
    enum_kind,
    is_term,
    known,
    set_kind,
)
from conclave.every_n.translation.timing import run_down, timers_run
from conclave.every_n.translation.vocabulary import Variable
from conclave.frontend.source import source_of
from conclave.language import domains
from conclave.language.counters import Counter
from conclave.language.domains import Domain
from conclave.language.expressions import Expression
from conclave.language.lemmas import ever
from conclave.language.model import Model
from conclave.language.rules import when, within
from conclave.language.source_places import position_of
from conclave.language.timers import Ticks, count_down, runs


class Execution(Loops):
    """Executes functions one after the other on the same state."""

    def call(self, function: Any, arguments: Sequence[Any], named: dict[str, Any] | None = None) -> Any:
        """What a function returns."""
        source = source_of(function)
        frame = Frame(source, dict(zip(source.parameters, arguments, strict=False)) | (named or {}))
        if set(frame.names) != set(source.parameters) or len(arguments) > len(source.parameters):
            frame.refuse(f"a call of {source.name} with other arguments than it declares", source.tree)
        if function in self.running:
            frame.refuse(f"{source.name}, which calls itself,", source.tree)
        self.running.append(function)
        before = self.path
        self.block(source.body, frame)
        if known(self.path) is not False or not frame.returns:
            frame.returns.append((self.path, None))
        self.path = before
        self.running.pop()
        result = frame.returns[-1][1]
        for condition, value in reversed(frame.returns[:-1]):
            result = self.choose(condition, value, result, source.tree, frame)
        return result

    # Declared types.

    def kind(self, declared: Domain[Any]) -> Any:
        """A declared type of values."""
        if isinstance(declared, domains._EnumClass):
            return enum_kind(declared.of)
        if declared is domains.Bool:
            return BOOL
        if isinstance(declared, domains._OptionalOf):
            bare = self.kind(declared.of)
            if isinstance(bare, RecordKind):
                return bare.optional
            if bare.sort == z3.IntSort():
                return Kind(f"Optional({bare.name})", bare.sort, bare.low, bare.high, bare)
        if isinstance(declared, domains.Set) and isinstance(element := self.kind(declared.of), Kind):
            return set_kind(element)
        if isinstance(declared, domains.Record):
            return RecordKind(declared.name or "record", {name: self.kind(of) for name, of in declared.fields.items()})
        if id(declared) in self.vocabulary.declared:
            return self.vocabulary.declared[id(declared)]
        if isinstance(declared, Counter):
            name = declared.name or "number"
            end = z3.Int(f"end of {name} {len(self.vocabulary.endless) + 1}")
            found = self.vocabulary.declared[id(declared)] = Kind(name, z3.IntSort(), z3.IntVal(0), end)
            self.vocabulary.endless.append(found)
            self.vocabulary.ordered.add(found)
            return found
        if isinstance(declared, Ticks):
            most = self.bound(declared.most, declared)
            found = self.vocabulary.declared[id(declared)] = Kind("timer", z3.IntSort(), z3.IntVal(0), most + 1)
            self.vocabulary.timers.append(found)
            return found
        if not isinstance(declared, domains.Range):
            raise ModelMistake(f"{type(declared).__name__} cannot be translated for every n", REMEDY, declared.position)
        low, high = (self.bound(one, declared) for one in (declared.low, declared.high))
        found = self.vocabulary.declared[id(declared)] = Kind(declared.name or "number", z3.IntSort(), low, high)
        return found

    def bound(self, value: Any, declared: Domain[Any]) -> Term:
        """A bound of a type, which may be an expression over parameters or a function of the model."""
        found = self.declared_value(value)
        if isinstance(found, int) or (is_term(found) and z3.is_int(found)):
            return z3.IntVal(found) if isinstance(found, int) else found
        raise ModelMistake(f"the bound {value} cannot be translated for every n", REMEDY, declared.position)

    def declared_value(self, value: Any) -> Any:
        """What an argument of a declaration stands for; ``Anything`` where that cannot be said of every n."""
        if isinstance(value, Expression):
            if re.search(r"//|%|\*\*", value.text):  # these mean other things in formulas
                return domains.Anything
            with suppress(TypeError, z3.Z3Exception):
                return value.compute({**self.vocabulary.parameters, "n": N})
            return domains.Anything
        return Execution(self.vocabulary).call(value, [SELF]) if isinstance(value, FunctionType) else value

    # Statements.

    def block(self, body: Sequence[ast.stmt], frame: Frame) -> None:
        """Execute statements until none can be reached any more."""
        for statement in body:
            if self.is_over or known(self.path) is False:
                return
            method = getattr(self, f"_do_{type(statement).__name__.lower()}", None)
            if method is None:
                frame.refuse(ast.unparse(statement).partition("\n")[0], statement)
            method(statement, frame)

    def _do_pass(self, statement: ast.Pass, frame: Frame) -> None: ...

    def _do_expr(self, statement: ast.Expr, frame: Frame) -> None:
        self.evaluate(statement.value, frame)

    def _do_assert(self, statement: ast.Assert, frame: Frame) -> None:
        if self.looks_only:
            return  # Python may not get here
        with self.looking():
            condition = self.truth(statement.test, frame)
        self.demand(condition, frame.source.position(statement))  # otherwise it is a model error

    def _do_return(self, statement: ast.Return, frame: Frame) -> None:
        value = None if statement.value is None else self.value(statement.value, frame)
        frame.returns.append((self.path, value))
        self.path = FALSE

    def _do_continue(self, statement: ast.Continue, frame: Frame) -> None:
        self.path = FALSE  # until the end of the round

    def _do_if(self, statement: ast.If, frame: Frame) -> None:
        condition = self.truth(statement.test, frame)
        truth = known(condition)
        if truth is not None:
            self.block(statement.body if truth else statement.orelse, frame)
            return
        before, names = self.path, frame.names
        ends, goes_on = [], True
        for taken, body in ((condition, statement.body), (z3.Not(condition), statement.orelse)):
            frame.names = dict(names)
            self.path = start = z3.And(before, taken)
            if body:
                self.branch(body[0], frame)
            self.block(body, frame)
            ends.append((self.path, frame.names))
            goes_on &= self.path is start
        (one, first), (other, second) = ends
        self.path = before if goes_on else z3.simplify(z3.Or(one, other))
        if known(one) is False or known(other) is False:
            frame.names = second if known(one) is False else first
            return
        frame.names = {
            name: self.choose(condition, first[name], second[name], statement, frame)
            for name in first
            if name in second
        }

    def _do_assign(self, statement: ast.Assign, frame: Frame) -> None:
        if len(statement.targets) > 1:
            frame.refuse("an assignment to several names", statement, "write one after the other")
        self._assign(statement.targets[0], self.value(statement.value, frame), frame)

    def _do_augassign(self, statement: ast.AugAssign, frame: Frame) -> None:
        target = statement.target
        place = self.evaluate(target, frame)
        before = self.loaded(place, target, frame)
        value = self.combine(statement.op, before, self.value(statement.value, frame), statement, frame)
        if isinstance(target, ast.Name):
            frame.names[target.id] = value
        else:
            self._put(place, value, target, frame)

    def _assign(self, target: ast.expr, value: Any, frame: Frame) -> None:
        if isinstance(target, ast.Name):
            frame.names[target.id] = value
        else:
            self._put(self.evaluate(target, frame), value, target, frame)

    def _do_delete(self, statement: ast.Delete, frame: Frame) -> None:
        for target in statement.targets:
            queue = self.evaluate(target.value, frame) if isinstance(target, ast.Subscript) else None
            if not isinstance(queue, Place) or not queue.is_queue or len(statement.targets) > 1:
                frame.refuse(ast.unparse(statement), statement)
            queues.delete(self, self.evaluate(target, frame), queue, statement, frame)

    def _put(self, place: Any, value: Any, node: ast.AST, frame: Frame) -> None:
        if isinstance(place, Place) and place.is_set and isinstance(value, OneOf):
            self._clear(place, place.keys, node, frame)
            for element in value:
                keys = (*place.keys, *self.key(place, element, node, frame))
                self.write(place.leaf, Write(self.path, keys, TRUE), node, frame)
            return
        if isinstance(place, Place) and place.is_set and isinstance(value, Elements):
            self._fill(place, value, node, frame)
            return
        if not isinstance(place, Place) or not place.is_value or place.is_queue:
            frame.refuse(f"an assignment to {ast.unparse(node)}, which is no simple value,", node)
        for leaf, new in zip(place.leaves, self.parts(place.kind, value, node, frame), strict=True):
            if new.sort() != leaf.value.sort:
                frame.refuse(f"{ast.unparse(node)} with a value of another type", node)
            if leaf.value.bare in self.vocabulary.endless:
                self.demand(new < leaf.value.high, frame.source.position(node))
            for fact in self.known_counts(new):
                self.demand(fact)
            self.write(leaf, Write(self.path, place.keys, new), node, frame)

    def _fill(self, place: Place, value: Elements, node: ast.AST, frame: Frame) -> None:
        """Let a set consist of some elements of its own type."""
        if str(value.kind) != str(place.kind):
            frame.refuse(f"an assignment of elements of another type to {ast.unparse(node)}", node)
        element, parts = self.some("x", place.kind)
        rounds = tuple(Round(one, kind.holds(one)) for one, kind in zip(parts, place.kind.parts, strict=True))
        is_one = z3.And(self.path, *(one.inside for one in rounds))
        written = Write(is_one, (*place.keys, *parts), value.holds(element), rounds)
        self.write(place.leaf, written, node, frame)

    def write(self, leaf: Leaf, write: Write, node: ast.AST, frame: Frame) -> None:
        """Change a variable."""
        if self.looks_only:
            frame.refuse("a change of the state inside of a condition", node, "change it in a statement of its own")
        self.accesses.append(Access(leaf, write.keys, write.value, write.condition))
        write = replace(write, position=frame.source.position(node))
        self.writes[leaf.name] = (*self.writes.get(leaf.name, ()), write)

    def demand(self, condition: Term, position: Position | None = None) -> None:
        """The step is possible only if a condition is true here, in every round of the loops that are under way."""
        found = condition if known(self.path) is True else z3.Implies(self.path, condition)
        for one in reversed(self.rounds):
            found = z3.ForAll([one.variable], z3.Implies(one.inside, found))
        self.enabled = z3.And(self.enabled, found)
        self.demands.append((found, position))
        if known(condition) is False:
            self.is_over |= known(self.path) is True and not self.rounds
            self.path = FALSE

    # Calls.

    def _call(self, node: ast.Call, frame: Frame) -> Any:
        function = self.evaluate(node.func, frame)
        if node.args and isinstance(node.args[0], ast.GeneratorExp):
            return self._reduction(function, node, node.args[0], frame)
        if function is ever:
            return self._ever([self.evaluate(one, frame) for one in node.args], node, frame)
        named = {str(one.arg): self.value(one.value, frame) for one in node.keywords}
        if function is len and len(node.args) == 1:
            return self._length(self.evaluate(node.args[0], frame), node, frame)
        if isinstance(function, domains.Record) and not node.args:
            return self._record(function, named, node, frame)
        arguments = [self._argument(one, frame) for one in node.args]
        if function in (when, within) and len(arguments) == 1 and not named:
            if function is when:  # a proof need not end at the horizon
                self._demand_here(self.truth_of(arguments[0], node, frame), node, frame)
            return None
        if isinstance(function, Method) and function.place is not None and not named:
            return self._of_place(function.place, function.name, arguments, node, frame)
        if isinstance(function, Method) and function.function is Model.disconnect:
            return self._disconnect(arguments, node, frame)
        if isinstance(function, Method) and function.function is Model.is_up:
            return self.is_up(self.term(arguments[0], node, frame))
        if isinstance(function, Method) and function.function is not None:
            return self.call(function.function, [SELF, *arguments], named)
        if function is runs:
            return timers_run(self, *arguments[1:])
        if function is count_down:
            return run_down(self, *arguments[1:])
        if isinstance(function, FunctionType):
            return self.call(function, arguments, named)
        if function is range and 1 <= len(arguments) <= 2 and not named:
            return self._range(arguments, node, frame)
        if function in (min, max) and len(arguments) == 1 and self._are_known(arguments[0], named):
            return function(arguments[0], **named)
        if function in (min, max) and len(arguments) > 1 and not named:
            return self._extreme(function is min, arguments, node, frame)
        if function is bool and len(arguments) == 1:
            return self.truth_of(arguments[0], node, frame)
        if function is abs and len(arguments) == 1 and is_term(arguments[0]) and z3.is_int(arguments[0]):
            return z3.If(arguments[0] < 0, -arguments[0], arguments[0])
        return frame.refuse(ast.unparse(node), node)

    def _are_known(self, numbers: Any, named: dict[str, Any]) -> bool:
        """Whether Python itself tells the least or the largest of some numbers."""
        is_listed = isinstance(numbers, tuple) and not isinstance(numbers, OneOf) and is_plain(numbers)
        return is_listed and named.keys() <= {"default"} and bool(numbers or named)

    def _record(self, declared: domains.Record, fields: dict[str, Any], node: ast.AST, frame: Frame) -> Any:
        kind = self.kind(declared)
        found: list[Term] = []
        for name, of in kind.fields.items():
            is_given = name in fields
            found += self.parts(of, fields[name], node, frame) if is_given else [as_term(one.first) for one in of.parts]
        return kind.value(found)

    def _argument(self, node: ast.expr, frame: Frame) -> Any:
        """An argument of a call. One that cannot be translated, or its length, matters only where it is used."""
        inner = node.args[0] if isinstance(node, ast.Call) and ast.unparse(node.func) == "len" and node.args else node
        found = frame.names.get(inner.id) if isinstance(inner, ast.Name) else None
        if isinstance(found, ModelMistake):
            return found
        given = self.evaluate(node, frame)
        return given if isinstance(given, Place) and given.is_map else self.loaded(given, node, frame)

    def _demand_here(self, condition: Term, node: ast.AST, frame: Frame) -> None:
        if self.looks_only:
            frame.refuse("when(...) inside of a condition", node, "write it as a statement of its own")
        self.demand(condition, frame.source.position(node))

    def _range(self, arguments: list[Any], node: ast.AST, frame: Frame) -> Any:
        if not any(map(is_term, arguments)):
            return tuple(range(*arguments))
        low, high = (0, arguments[0]) if len(arguments) == 1 else arguments
        kind = Kind("number", z3.IntSort(), self.term(low, node, frame), self.term(high, node, frame))
        return Elements(kind, kind.holds, is_in_order=True)

    def _extreme(self, is_least: bool, values: list[Any], node: ast.AST, frame: Frame) -> Any:
        if not all(map(is_number, values)):
            frame.refuse(ast.unparse(node), node)
        if not any(map(is_term, values)):
            return min(values) if is_least else max(values)
        found = values[0]
        for value in values[1:]:
            one, other = self.term(value, node, frame), self.term(found, node, frame)
            found = self.choose(one < other if is_least else one > other, one, other, node, frame)
        return found

    def _length(self, of: Any, node: ast.AST, frame: Frame) -> Any:
        if isinstance(of, tuple) and not isinstance(of, OneOf):
            return len(of)
        if isinstance(of, Place) and of.is_queue:
            return queues.length(self, of)
        of = self.listed(of)
        if not isinstance(of, Elements):
            return frame.refuse(ast.unparse(node), node)
        if of.copies is not None and (total := number_of_all(of)) is not None:
            return total
        element, parts = self.some("x", of.kind)
        return self._total(of, parts, of.holds(element))

    def listed(self, of: Any) -> Any:
        """The elements of a set or queue; anything else as it is."""
        if isinstance(of, Place) and of.is_queue:
            return queues.elements(self, of)
        element = self.element_of(of)
        if isinstance(of, Place) and of.is_value and isinstance(of.kind, Kind):
            element, of = of.kind.element, self.read(of.leaf, of.keys)
        if element is not None:
            return Elements(element, lambda one: z3.And(element.holds(one), z3.Select(of, one)))
        return self._elements(of) if isinstance(of, Place) and of.is_set else of

    def _elements(self, of: Place, may_repeat: bool = False) -> Elements:
        """What is in a set, or on its way over a link."""

        made = self.writes.get(of.leaf.name, ())  # what is on its way or in a set now, whatever follows

        def holds(one: Any) -> Term:
            return z3.And(of.kind.holds(one), as_term(self.read(of.leaf, (*of.keys, *parts_of(of.kind, one)), made)))

        def copies(one: Any) -> Term:
            known = self.vocabulary.constants.get(of.leaf.name)
            return value_after(of.leaf, made, (*of.keys, *parts_of(of.kind, one))) if known is None else known

        def weight(one: Any) -> Term:
            return exact_copies(of.leaf, made, (*of.keys, *parts_of(of.kind, one)))

        if not of.leaf.is_network:
            return Elements(of.kind, holds)
        most = self.vocabulary.capacities.get(of.leaf.name)
        return Elements(of.kind, holds, may_repeat, copies if of.leaf.value is COPIES else None, False, weight, most)

    def _ever(self, of: Sequence[Any], node: ast.AST, frame: Frame) -> Elements:
        """What a variable of a node has held so far, or several at the same time."""
        keys = (self.vocabulary.kind_of_nodes,)
        if not of or not all(isinstance(one, Place) and one.is_value and one.leaf.keys == keys for one in of):
            frame.refuse(ast.unparse(node), node, "write ever(self.vote[i]), for a variable with a value for each node")
        history = history_of([one.leaves for one in of])
        self.vocabulary.histories[history.leaf.name] = history
        kind = of[0].kind.bare
        if len(of) > 1:
            kind = RecordKind("ever", {one.leaf.variable: one.kind.bare for one in of})

        def holds(one: Any) -> Term:
            return z3.And(kind.holds(one), history.leaf(*of[0].keys, *parts_of(kind, one)))

        return Elements(kind, holds)

    def _of_place(self, place: Place, name: str, arguments: list[Any], node: ast.Call, frame: Frame) -> Any:
        """A method of a set, a queue or a network."""
        if place.is_queue and name == "append" and len(arguments) == 1:
            return queues.append(self, place, arguments[0], node, frame)
        leaf = place.leaf
        keys = place.keys
        for argument in arguments:
            keys = (*keys, *self.key(Place(place.leaves, place.kind, keys), argument, node, frame))
        if leaf.is_network and name == "send" and len(arguments) == 3:
            if self.vocabulary.attribute(leaf.variable).ends:
                has_link = self.vocabulary.attribute(leaf.variable).has_link(*keys[:2])
                self.demand(has_link, frame.source.position(node))
            arrives = z3.And(self.is_up(keys[1]), self.of_model("reaches", keys[0], keys[1]))
            sent = once_more(leaf, self.writes.get(leaf.name, ()), keys)
            if sent is not TRUE:
                self.accesses.append(Access(leaf, keys, None, self.path))
            return self.write(leaf, Write(z3.And(self.path, arrives), keys, sent), node, frame)
        if leaf.is_network and name in ("between", "count") and len(arguments) == 2:
            found = self._elements(Place(place.leaves, place.kind, keys), may_repeat=True)
            return found if name == "between" else self._length(found, node, frame)
        if leaf.is_network and name == "drop" and len(arguments) == 2:
            return self._clear(place, keys, node, frame)
        if place.is_set and len(arguments) == 1 and name in ("add", "discard"):
            return self.write(leaf, Write(self.path, keys, TRUE if name == "add" else FALSE), node, frame)
        if place.is_set and not arguments and name == "clear":
            return self._clear(place, keys, node, frame)
        return frame.refuse(ast.unparse(node), node)

    def of_model(self, name: str, *arguments: Term) -> Term:
        """What a method of the model says that not every model has; true where there is none."""
        function = self.vocabulary.attribute(name)
        if function is None:
            return TRUE
        with self.looking():
            found = self.call(function, [SELF, *arguments])
        if not isinstance(found, bool) and not (is_term(found) and z3.is_bool(found)):
            raise ModelMistake(f"{name} does not always return a truth value", REMEDY, position_of(function))
        return as_term(found)

    def is_up(self, party: Term) -> Term:
        """Whether a node or another party takes steps and gets messages."""
        if self.vocabulary.parties is None:
            return self.of_model("is_alive", party)
        told = self.vocabulary.attribute("party_is_up")
        is_up = TRUE if told is None else as_term(self.read(told.leaves[0], (party,)))
        return z3.If(self.vocabulary.parties.holds(party), is_up, self.of_model("is_alive", party))

    def _disconnect(self, arguments: list[Any], node: ast.AST, frame: Frame) -> None:
        """Everything is lost that is on its way to a node, or only what comes from one other."""
        target, *given = (self.term(one, node, frame) for one in arguments)
        for net in self.vocabulary.variables.values():
            if isinstance(net, Variable) and net.leaves[0].is_network:
                ends = net.leaves[0].keys[0]
                source = given[0] if given else self.fresh("source", ends)
                everybody = () if given else (Round(source, ends.holds(source)),)
                self._clear(Place(net.leaves, net.kind), (source, target), node, frame, everybody)

    def _clear(
        self, place: Place, keys: tuple[Term, ...], node: ast.AST, frame: Frame, rounds: tuple[Round, ...] = ()
    ) -> None:
        """Nothing is left under some keys."""
        _, parts = self.some("x", place.kind)
        rounds = (*rounds, *(Round(one, kind.holds(one)) for one, kind in zip(parts, place.kind.parts, strict=True)))
        self.write(place.leaf, Write(self.path, (*keys, *parts), nothing(place.leaf), rounds), node, frame)

    # any, all, sum, min and max.

    def _reduction(self, function: Any, node: ast.Call, made: ast.GeneratorExp, frame: Frame) -> Any:
        more = {str(one.arg): one.value for one in node.keywords}
        is_extreme = function is min or function is max
        is_known = any(function is one for one in (any, all, sum, min, max))
        if not is_known or len(node.args) > 1 or more.keys() > ({"default"} if is_extreme else set()):
            frame.refuse(ast.unparse(node), node)
        names, rounds = frame.names, self.rounds
        with self.looking():
            if is_extreme:
                return self._best(function is min, made, more.get("default"), frame)
            total = self._sum(made, frame) if function is sum else None
            if total is not None:
                return total
            over = self.evaluate(made.generators[0].iter, frame)
            if function is sum and isinstance(over, Elements):
                total = number_of_copies(self, made, over, frame)
                if total is not None:
                    return total
            try:
                found = self._cases(made, made.generators, frame, function is all)
            except _OfNumbers:
                frame.names, self.rounds = names, rounds
                if function is not sum:
                    frame.refuse(f"{ast.unparse(made.elt)}, which is no truth value,", made, "write a comparison there")
                return self.anything(z3.IntSort())  # nothing is known of a sum
        frame.names, self.rounds = names, rounds
        if function is not sum:
            return found
        if len(made.generators) > 1 or not isinstance(over, Elements):
            return self.number_of((), found)
        elements = [self.fresh("x", self.vocabulary.kinds[found.var_name(k)]) for k in range(found.num_vars())]
        return self._total(over, elements, z3.substitute_vars(found.body(), *reversed(elements)))

    def _total(self, over: Elements, element: Sequence[Term], holds: Term) -> Term:
        """How many elements there are of which something is true."""
        few = over.kind.few if isinstance(over.kind, Kind) and not over.may_repeat else None
        if few is not None:  # exact, such as a number of lock servers
            cases = (z3.simplify(z3.substitute(holds, (element[0], one))) for one in few)
            return z3.Sum(z3.IntVal(0), *(z3.If(one, 1, 0) for one in cases))
        found = self.number_of(element, holds, over.may_repeat)
        if over.weight is not None:
            self.witness(found, Summed(element, holds, over.weight(over.kind.value(element)), over.most))
        elif not over.may_repeat:
            kind = over.kind.parts[0]
            is_range = kind is over.kind and kind.low is not None
            most = kind.high - kind.low + (kind.optional is not None) if is_range else None
            self.witness(found, Summed(element, holds, z3.IntVal(1), most))
        if over.copies is not None:
            copies = z3.If(holds, over.copies(over.kind.value(element)), 0)
            self.vocabulary.totals[str(found)] = Total(element, copies)
        return found

    def _best(self, is_least: bool, made: ast.GeneratorExp, default: ast.expr | None, frame: Frame) -> Term:
        """The least or the largest of some numbers: that of an element which none surpasses, if there are any."""
        over, target = self.evaluate(made.generators[0].iter, frame), made.generators[0].target
        if not isinstance(over, Elements) or not isinstance(target, ast.Name) or len(made.generators) > 1:
            frame.refuse(ast.unparse(made), made)
        outside, rounds = frame.names, self.rounds
        found = []
        if not isinstance(over.kind, Kind):
            frame.refuse(ast.unparse(made), made)
        one, best = self.fresh(target.id, over.kind), self.anything(over.kind.sort, is_told=True)
        branches = len(self.branches)
        for element in (best, one):
            del self.branches[branches:]  # those for any element cover those for the best
            frame.names = {**outside, target.id: element}
            conditions = [over.holds(element), *(self.truth(part, frame) for part in made.generators[0].ifs)]
            found.append((z3.And(conditions), self.term(self.value(made.elt, frame), made, frame)))
            self.rounds = (*rounds, Round(one, over.holds(one)))
        frame.names, self.rounds = outside, rounds
        (is_in, value), (is_other, other) = found
        is_best = self._in_order(ast.LtE() if is_least else ast.GtE(), value, other, made, frame)
        none_surpasses = z3.ForAll([one], z3.Implies(is_other, is_best))
        are_none = z3.ForAll([one], z3.Not(is_other))
        self.demand_choice(best, over.kind, z3.Or(z3.And(is_in, none_surpasses), are_none))
        if default is None:
            return value  # of nothing, Python knows no least: that is a model error
        return self.choose(are_none, self.value(default, frame), value, made, frame)

    def _sum(self, made: ast.GeneratorExp, frame: Frame) -> int | None:
        """The sum of numbers that are all known."""
        over, target = self.evaluate(made.generators[0].iter, frame), made.generators[0].target
        is_listed = isinstance(over, tuple) and not isinstance(over, OneOf)
        if not is_listed or not isinstance(target, ast.Name) or len(made.generators) > 1:
            return None
        names, total = frame.names, 0
        for value in over:
            frame.names = {**names, target.id: value}
            conditions = [self.value(one, frame) for one in made.generators[0].ifs]
            found = self.value(made.elt, frame)
            if not all(isinstance(one, int) for one in (found, *conditions)):
                return None
            total += found if all(conditions) else 0
        frame.names = names
        return total

    def _cases(self, made: ast.GeneratorExp, left: list[ast.comprehension], frame: Frame, is_all: bool) -> Term:
        """Whether the value is true in some case, or in all."""
        if not left:
            self.branch(made.elt, frame)
            value = self.value(made.elt, frame)
            if is_number(value):
                raise _OfNumbers
            return self._operand(value, made.elt, frame)
        over, target = self.listed(self.evaluate(left[0].iter, frame)), left[0].target
        if not isinstance(over, tuple | Elements) or not isinstance(target, ast.Name):
            frame.refuse(f"going through {ast.unparse(left[0].iter)}", made)
        join = z3.And if is_all else z3.Or
        names = frame.names
        if isinstance(over, tuple):
            found = []
            for value in over:
                frame.names = {**names, target.id: value}
                found.append(self._case(made, left, frame, is_all))
            frame.names = names
            return join(found)
        element, parts = self.some(target.id, over.kind)
        inside, rounds = over.holds(element), self.rounds
        frame.names = {**names, target.id: element}
        self.rounds = (*rounds, *(Round(part, inside) for part in parts))
        body = self._case(made, left, frame, is_all)
        self.rounds = rounds
        frame.names = names
        if is_all:
            return z3.ForAll(list(parts), z3.Implies(inside, body))
        return z3.Exists(list(parts), z3.And(inside, body))

    def _case(self, made: ast.GeneratorExp, left: list[ast.comprehension], frame: Frame, is_all: bool) -> Term:
        conditions = [self.truth(one, frame) for one in left[0].ifs]
        if any(known(one) is False for one in conditions):
            return TRUE if is_all else FALSE
        rest = self._cases(made, left[1:], frame, is_all)
        if not conditions:
            return rest
        return z3.Implies(z3.And(conditions), rest) if is_all else z3.And(*conditions, rest)


class _OfNumbers(Exception):
    """What is to be added up are numbers, and no truth values."""
