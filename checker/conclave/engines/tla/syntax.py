"""Terms of TLA+, their layout, and names.

A ``Term`` is text with operands. Its constructors fold constants, and know where parentheses are needed.
``with_sharing`` names the parts that TLC would compute twice, ``short_circuited`` spares it most of those in a
condition, and ``definition`` breaks the result into lines.
"""

import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from functools import cache
from itertools import chain, count

from conclave.base.errors import UsageError

WIDTH = 110
_MAX_REPEATED = 44
"""A longer term that occurs twice gets a name."""


class Inexpressible(UsageError):
    """TLA+ or TLC lacks a feature."""


class Level(IntEnum):
    """How tightly a term binds."""

    LOOSE = 0
    JUNCTION = 1
    RELATION = 2
    ARITHMETIC = 3
    ATOM = 4
    FRAGMENT = 5
    """It is only a part of an expression, so it cannot get a name."""


@dataclass(frozen=True, eq=False)
class Term:
    """Equal terms are one object. A newline in ``parts`` is a space if the term fits its line.

    needs: the level below which an operand gets parentheses.
    bullet: the operator, if the parts are a conjunction or a disjunction.
    """

    parts: tuple[str | Term, ...]
    level: Level
    needs: Level
    bullet: str
    is_literal: bool

    @property
    def operands(self) -> list[Term]:
        return [part for part in self.parts if isinstance(part, Term)]


_term = cache(Term)


def atom(*parts: str | Term, needs: Level = Level.LOOSE, is_literal: bool = False) -> Term:
    return _term(parts, Level.ATOM, needs, "", is_literal)


def fragment(*parts: str | Term) -> Term:
    return _term(parts, Level.FRAGMENT, Level.LOOSE, "", False)


def require_32_bits(*numbers: int) -> None:
    if max(map(abs, numbers)) >= 1 << 31:
        problem = "a computed number, or a whole message or set as one number, may exceed the 32 bits of TLC"
        raise Inexpressible(f"{problem}: narrow the ranges, or carry less in a message")


def literal(value: bool | int | str) -> Term:
    if isinstance(value, bool):
        return atom(str(value).upper(), is_literal=True)
    if isinstance(value, str):  # TLC reads only ASCII, and few escapes
        plain = re.sub(r"[^ -~]|<(?=U\+)", lambda found: f"<U+{ord(found[0]):04X}>", value)
        return atom(json.dumps(plain), is_literal=True)
    require_32_bits(value)
    return atom(f"({value})" if value < 0 else str(value), is_literal=True)


TRUE = literal(True)
FALSE = literal(False)
NONE = atom("None", is_literal=True)
EMPTY = atom("Empty", is_literal=True)
"""A slot of a bag without an element."""


def listed(opening: str, items: Iterable[Term], closing: str, separator: str = ",") -> Term:
    parts = [part for item in items for part in (f"{separator}\n{' ' * len(opening)}", item)][1:]
    return atom(opening, *parts, closing)


def call(name: str, *arguments: Term) -> Term:
    return listed(f"{name}(", arguments, ")")


def selected(base: Term, *selector: str | Term) -> Term:
    return atom(base, *selector, needs=Level.ATOM)


def relation(a: Term, operator: str, b: Term) -> Term:
    if operator == "=" and a.is_literal and b.is_literal:
        return literal(a is b)
    return _term((a, f" {operator} ", b), Level.RELATION, Level.ARITHMETIC, "", False)


def equivalence(a: Term, b: Term) -> Term:
    """Compare two truth values."""
    if not b.is_literal:
        return relation(a, "=", b)
    return a if b is TRUE else negation(a)


def assignment(variable: Term, value: Term) -> Term:
    """TLC gives a variable its value only in this form, so it is not simplified."""
    return _term((variable, " = ", value), Level.RELATION, Level.ARITHMETIC, "", False)


def arithmetic(a: Term, operator: str, b: Term) -> Term:
    return _term((a, f" {operator} ", b), Level.ARITHMETIC, Level.ATOM, "", False)


def plus(a: Term, number: int) -> Term:
    return arithmetic(a, "+" if number > 0 else "-", literal(abs(number))) if number else a


def prefixed(operator: str, operand: Term) -> Term:
    return _term((operator, operand), Level.RELATION, Level.ATOM, "", False)


_OPPOSITES = {" = ": "#", " # ": "=", " < ": ">=", " <= ": ">", " >= ": "<", " > ": "<=", r" \in ": r"\notin"}


def negation(term: Term) -> Term:
    match term.parts:
        case ("~", Term() as operand):
            return operand
        case (Term() as a, str() as operator, Term() as b) if operator in _OPPOSITES:
            return relation(a, _OPPOSITES[operator], b)
    return literal(term is FALSE) if term.is_literal else prefixed("~", term)


def _junction(bullet: str, unit: Term, terms: Iterable[Term]) -> Term:
    flat = (part for term in terms for part in (term.operands if term.bullet == bullet else [term]))
    parts = tuple(part for part in dict.fromkeys(flat) if part is not unit)
    if negation(unit) in parts:
        return negation(unit)
    return _term(parts, Level.JUNCTION, Level.RELATION, bullet, False) if parts[1:] else (*parts, unit)[0]


def conjunction(*terms: Term) -> Term:
    return _junction("/\\", TRUE, terms)


def disjunction(*terms: Term) -> Term:
    return _junction("\\/", FALSE, terms)


def choice(condition: Term, then: Term, otherwise: Term) -> Term:
    if condition.is_literal or then is otherwise:
        return then if condition is TRUE else otherwise
    if {then, otherwise} == {TRUE, FALSE}:
        return equivalence(condition, then)
    return loose("IF ", condition, "\nTHEN ", then, "\nELSE ", otherwise)


def loose(*parts: str | Term) -> Term:
    return _term(parts, Level.LOOSE, Level.LOOSE, "", False)


def singleton(name: Term, value: Term) -> Term:
    r"""After ``\E``, this gives a name to a value, which TLC computes once."""
    return fragment(name, r" \in {", value, "}")


def binding(layers: Iterable[Iterable[Term]], body: Term) -> Term:
    """Each layer has results of ``singleton``, whose values may use the names of earlier layers."""
    quantifiers = [part for layer in layers for part in ("\n", listed(r"\E ", layer, " :"))]
    return loose(*quantifiers[1:], "\n  ", body)


def as_value(condition: Term) -> Term:
    """TLC would take each case of a condition in an action for a step of its own, unless it is compared."""
    if condition.level >= Level.RELATION:
        return condition
    return _term((condition, " = TRUE"), Level.RELATION, Level.ATOM, "", False)


class Names:
    """Gives out the identifiers of one scope: a whole module, or the fields of a record."""

    def __init__(self, reserved: Iterable[str]) -> None:
        self._taken = {*reserved}
        self._temporary: set[str] = set()

    def new(self, text: str) -> str:
        wish = _identifier(text)
        candidates = chain([wish], (f"{wish}_{k}" for k in count(2)))
        name = next(one for one in candidates if one not in self._taken and one not in self._temporary)
        self._taken.add(name)
        return name

    def temporaries(self) -> Iterator[str]:
        """Yield names for use inside one definition. Other definitions may use them again."""
        for name in (f"t{k}" for k in count(1)):
            if name not in self._taken:
                self._temporary.add(name)
                yield name


def _identifier(text: str) -> str:
    """Keywords and the steps of proofs are in capitals, and an identifier needs a letter."""
    plain = re.sub(r"[^\x00-\x7f]", lambda found: f"u{ord(found[0]):X}", text)
    name = plain if plain.isidentifier() else re.sub(r"\W+", "_", plain).rstrip("_")
    return name if re.match(r"(?![WS]F_)(\w*[a-z]|[A-Z]$)", name) else f"the_{name}"


def comment(text: str) -> str:
    return "\n".join(f"\\* {line}".rstrip() for line in text.splitlines() or [""])


def with_sharing(body: Term, names: Names) -> Term:
    r"""Name the long terms that occur twice. TLC evaluates a ``LET`` at each use, but ``\E t \in {value}`` once."""
    order = _operands_first(body)
    uses = Counter(operand for term in order for operand in term.operands)
    calling = {term for term in order if _is_lazy_call(term)}
    for term in order:
        calling |= {term} if calling.intersection(term.operands) else set()
        uses.update(calling.intersection(term.operands) if _is_lazy_call(term) else ())
    fresh = names.temporaries()
    new: dict[Term, Term] = {}
    depth: dict[Term, int] = {}
    layers: dict[int, list[Term]] = {}
    for term in order:
        parts = tuple(new[part] if isinstance(part, Term) else part for part in term.parts)
        new[term] = _term(parts, term.level, term.needs, term.bullet, term.is_literal)
        depth[term] = max((depth[operand] for operand in term.operands), default=0)
        if uses[term] > 1 and term.level is not Level.FRAGMENT and len(_flat(new[term])) > _MAX_REPEATED:
            depth[term] += 1
            name = atom(next(fresh))
            layers.setdefault(depth[term], []).append(singleton(name, new[term]))
            new[term] = name
    return binding((layers[k] for k in sorted(layers)), new[body]) if layers else body


def short_circuited(condition: Term, names: Names) -> Term:
    """Like ``with_sharing``, but test the short conjuncts of a condition before any name is computed.

    TLC asks many times in each state whether a step is enabled, and mostly a short test says no, as of an empty link.
    """
    match condition.parts:
        case ("~", Term() as operand) if operand.bullet == "\\/":
            return negation(short_circuited(operand, names))

    if condition.bullet == "\\/":
        cases = [_conjuncts(case) for case in condition.operands]
        common = [part for part in cases[0] if all(part in case for case in cases)]
        if not common:
            return disjunction(*(_short_first(case, names) for case in cases))
        rest = (conjunction(*(part for part in case if part not in common)) for case in cases)
        condition = conjunction(*common, disjunction(*rest))
    return _short_first(_conjuncts(condition), names)


def _conjuncts(term: Term) -> list[Term]:
    return term.operands if term.bullet == "/\\" else [term]


def _short_first(conjuncts: Sequence[Term], names: Names) -> Term:
    """Any order will do, since all expressions are total."""
    short = [part for part in conjuncts if _length(part) <= _MAX_REPEATED]
    return conjunction(*short, with_sharing(conjunction(*(part for part in conjuncts if part not in short)), names))


@cache
def _length(term: Term) -> int:
    """Return about how long the text of a term is. Before its parts have names, that may be too long to write."""
    return sum(len(part) if isinstance(part, str) else _length(part) for part in term.parts)


def _is_lazy_call(term: Term) -> bool:
    """Under ``ENABLED``, TLC evaluates an argument each time that the definition of an operator uses it."""
    first = term.parts[0]
    return isinstance(first, str) and re.fullmatch(r"(?!Append|Len|Cardinality)\w+\(", first) is not None


def _operands_first(root: Term) -> Sequence[Term]:
    order: dict[Term, None] = {}

    def visit(term: Term) -> None:
        if term not in order:
            for operand in term.operands:
                visit(operand)
            order[term] = None

    visit(root)
    return [*order]


@cache
def _flat(term: Term) -> str:
    texts = [re.sub(r"\n *", " ", part) if isinstance(part, str) else _operand(term, part) for part in term.parts]
    return (f" {term.bullet} " if term.bullet else "").join(texts)


def _operand(term: Term, part: Term) -> str:
    return f"({_flat(part)})" if part.level < term.needs else _flat(part)


def layout(term: Term, column: int) -> str:
    """Return the text of a term that begins in a column. The columns of bullets are a part of the syntax."""
    if column + len(_flat(term)) <= WIDTH or len(_flat(term)) <= _MAX_REPEATED:
        return _flat(term)
    newline = "\n" + " " * column
    if term.bullet:
        return newline.join(f"{term.bullet} {layout(part, column + 3)}" for part in term.operands)
    text = " " * column
    for part in term.parts:
        start = len(text) - text.rfind("\n") - 1
        if isinstance(part, str):
            text += part.replace("\n", newline)
        else:
            text += f"({layout(part, start + 1)})" if part.level < term.needs else layout(part, start)
    return text[column:]


def definition(head: str, body: Term, remark: str = "") -> str:
    is_short = len(head) + 4 + len(_flat(body)) <= WIDTH
    text = f"{head} == {_flat(body)}" if is_short else f"{head} ==\n  {layout(body, 2)}"
    return f"{comment(remark)}\n{text}" if remark else text
