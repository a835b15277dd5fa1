"""The values of our types in TLA+, and their relation to the numbers that cells hold.

An enum member is a string, a map a function, a queue or a bag a sequence, and ``None`` a model value. A variant of a
union is a record whose field ``class`` has its name.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import cached_property

from conclave.engines.tla.syntax import (
    EMPTY,
    NONE,
    Names,
    Term,
    arithmetic,
    atom,
    call,
    choice,
    definition,
    fragment,
    listed,
    literal,
    plus,
    relation,
    require_32_bits,
    selected,
)
from conclave.language.data.data_types import ClassType, UnionType, WideSetType
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import (
    BagType,
    BoolType,
    CounterType,
    FifoType,
    IntType,
    MapType,
    OptionalType,
    Plain,
    RecordType,
    SetType,
    Type,
)


class Code(Enum):
    LEAF = "the one leaf of a scalar, or the mask of a set"
    PACKED = "all leaves in one number"
    SLOT = "0 for an empty slot, or else 1 more than the packed value"
    QUEUE = "a sequence of packed values"


@dataclass(frozen=True)
class Codec:
    """How a cell or an expression stands for a value of a type."""

    code: Code
    type: Type

    @cached_property
    def numbers(self) -> range:
        if self.code is Code.LEAF:
            return range(self.type.scalar_leaves[0].low, self.type.scalar_leaves[0].high + 1)
        return range((1 << self.type.bits) + (self.code is Code.SLOT))

    @property
    def is_number(self) -> bool:
        return self.code is Code.LEAF and isinstance(self.type, IntType | CounterType)

    @property
    def is_mask(self) -> bool:
        return self.code is Code.LEAF and isinstance(self.type, SetType)

    def constant(self, number: int) -> Term | None:
        """Return the value for which a number stands, if there is one."""
        if self.is_number:
            return literal(number)
        if number not in self.numbers:
            return None
        if self.code is Code.SLOT:
            return packed(self.type).constant(number - 1) if number else EMPTY
        try:
            value = self.type.join((number,)) if self.code is Code.LEAF else self.type.unpack(number)
        except IndexError:
            return None
        is_exact = self.code is Code.LEAF or (self.type.contains(value) and self.type.pack(value) == number)
        return constant(self.type, value) if is_exact else None

    @property
    def first(self) -> Term:
        return EMPTY if self.code is Code.SLOT else constant(self.type, self.type.first)

    @property
    def blank(self) -> Term:
        """What is read from an empty place, whose bits are 0."""
        return self.constant(0) or self.first


TRUTH = Codec(Code.LEAF, BoolType())
NUMBER = Codec(Code.LEAF, IntType(0, 1))


def packed(typ: Type) -> Codec:
    is_leaf = (typ.is_scalar or type(typ) is SetType) and typ.scalar_leaves[0].low == 0
    return Codec(Code.LEAF if is_leaf else Code.PACKED, typ)


def members_of(typ: Type) -> list[Term]:
    """Return the possible elements of a set, in the order of its bits."""
    if isinstance(typ, SentSetType):
        return [constant(typ.domain, key) for key in typ.keys]
    assert isinstance(typ, SetType)
    return [constant(typ.element_type, typ.element_type.at(k)) for k in range(typ.element_type.size)]


def _field_names(typ: RecordType) -> list[str]:
    return [*map(Names(["class"]).new, typ.names)]


def selectors(typ: Type) -> list[tuple[Term, Type]]:
    """Return how to select each entry of a map or field of a record, and its type. Other types have none."""
    if isinstance(typ, MapType) and not isinstance(typ, SentSetType):
        return [(fragment("[", constant(typ.domain, key), "]"), typ.element_type) for key in typ.keys]
    if isinstance(typ, ClassType) and typ.cls is tuple:
        return [(fragment(f"[{k}]"), part) for k, part in enumerate(typ.types, 1)]
    if isinstance(typ, RecordType) and not isinstance(typ, UnionType):
        return [(fragment(f".{name}"), part) for name, part in zip(_field_names(typ), typ.types, strict=True)]
    return []


def _composed(typ: Type, values: Sequence[Term], tag: Term | None = None) -> Term:
    if isinstance(typ, MapType):
        keys = [constant(typ.domain, key) for key in typ.keys]
        if len({*values}) == 1 and values[0].is_literal and len(keys) > 1:
            return atom(r"[_k \in ", listed("{", keys, "}"), " |-> ", values[0], "]")
        return listed("(", map(lambda key, value: relation(key, ":>", value), keys, values), ")", " @@")
    assert isinstance(typ, RecordType)
    fields = [fragment(f"{name} |-> ", value) for name, value in zip(_field_names(typ), values, strict=True)]
    if tag is not None:
        return listed("[", [fragment("class |-> ", tag), *fields], "]")
    return listed("<<", values, ">>") if getattr(typ, "cls", None) is tuple or not values else listed("[", fields, "]")


def constant(typ: Type, value: Plain) -> Term:
    match typ:
        case OptionalType():
            return NONE if value is None else constant(typ.element_type, value)
        case SentSetType():
            return listed("{", (constant(typ.domain, one) for one in value), "}")
        case SetType():
            return listed(
                "{", (constant(typ.element_type, one) for one in sorted(value, key=typ.element_type.index)), "}"
            )
        case BagType() | FifoType():
            return listed("<<", (constant(typ.element_type, one) for one in value), ">>")
        case UnionType():
            variant, fields = typ.variant(value)
            return _composed(variant, [*map(constant, variant.types, fields)], constant(typ.types[0], value[0]))
        case MapType() | RecordType():
            return _composed(typ, [constant(part, one) for (_, part), one in zip(selectors(typ), value, strict=True)])
    return literal(value if isinstance(typ, BoolType | IntType | CounterType) else typ.show(value))


def item(queue: Term, place: Term, otherwise: Term) -> Term:
    return call("At", queue, place, otherwise)


def parts_of(typ: Type, value: Term) -> Iterator[tuple[Type, Term]]:
    """Yield the entries of a map or the fields of a record. A union has its class, and the fields of all variants."""
    if not isinstance(typ, UnionType):
        yield from ((part, selected(value, selector)) for selector, part in selectors(typ))
        return

    yield typ.types[0], (tag := call("ClassOf", value))
    for index, part in enumerate(typ.types[1:], 1):
        field = constant(part, part.first)
        for k, (variant, indices) in enumerate(zip(typ.variants, typ.field_indices, strict=True)):
            if index in indices:
                own = selected(value, f".{_field_names(variant)[indices.index(index)]}")
                field = choice(relation(tag, "=", constant(typ.types[0], typ.types[0].at(k))), own, field)
        yield part, field


def joined(typ: Type, parts: Sequence[Term]) -> Term:
    """The inverse of ``parts_of``."""
    if not isinstance(typ, UnionType):
        return _composed(typ, parts)

    value = NONE
    for k, (variant, indices) in enumerate(zip(typ.variants, typ.field_indices, strict=True)):
        name = constant(typ.types[0], typ.types[0].at(k))
        own = _composed(variant, [parts[index] for index in indices], name)
        value = choice(relation(parts[0], "=", name), own, value) if k else own
    return value


def leaves(typ: Type, value: Term, is_packed: bool = False) -> Iterator[tuple[Term, Codec]]:
    """Yield a term for each leaf of a value. In a packed one, a queue has a leaf for its length and each place."""
    match typ:
        case _ if typ.is_scalar or type(typ) is SetType:
            yield value, Codec(Code.LEAF, typ)
        case OptionalType():
            yield relation(value, "#", NONE), TRUTH
            element = typ.element_type
            yield from leaves(element, call("Unless", NONE, value, constant(element, element.first)), is_packed)
        case SentSetType() | WideSetType():
            yield from ((relation(member, r"\in", value), TRUTH) for member in members_of(typ))
        case BagType():
            slot = Codec(Code.SLOT, typ.element_type)
            yield from ((item(value, literal(k + 1), EMPTY), slot) for k in range(typ.most))
        case FifoType() if is_packed:
            yield call("Len", value), NUMBER
            codec = packed(typ.element_type)
            yield from ((item(value, literal(k + 1), codec.blank), codec) for k in range(typ.capacity))
        case FifoType():
            yield value, Codec(Code.QUEUE, typ.element_type)
        case _:
            for part in parts_of(typ, value):
                yield from leaves(*part, is_packed)


def assembled(typ: Type, leaf: Callable[[Codec], Term], is_packed: bool = False) -> Term:
    """The inverse of ``leaves``. Each call of ``leaf`` returns the value of the next one."""
    match typ:
        case _ if typ.is_scalar or type(typ) is SetType:
            return leaf(Codec(Code.LEAF, typ))
        case OptionalType():
            return choice(leaf(TRUTH), assembled(typ.element_type, leaf, is_packed), NONE)
        case SentSetType() | WideSetType():
            members = members_of(typ)
            return call("Chosen", listed("<<", members, ">>"), listed("<<", [leaf(TRUTH) for _ in members], ">>"))
        case BagType():
            slots = [leaf(Codec(Code.SLOT, typ.element_type)) for _ in range(typ.most)]
            used = [slot for slot in slots if slot is not EMPTY]
            return call("Present", listed("<<", used, ">>")) if used else listed("<<", (), ">>")
        case FifoType() if is_packed:
            length = leaf(NUMBER)
            return call(
                "Take", listed("<<", [leaf(packed(typ.element_type)) for _ in range(typ.capacity)], ">>"), length
            )
        case FifoType():
            return leaf(Codec(Code.QUEUE, typ.element_type))
        case UnionType():
            return joined(typ, [assembled(part, leaf, is_packed) for part in typ.types])
    return _composed(typ, [assembled(part, leaf, is_packed) for _, part in selectors(typ)])


class Conversions:
    """Writes the operators between values and numbers, as they are needed. All are total, as expressions are."""

    def __init__(self, names: Names) -> None:
        self._names = names
        self._operators: dict[tuple[Codec, str], str] = {}
        self.definitions: list[str] = []

    def to_number(self, codec: Codec, value: Term) -> Term:
        return value if codec.is_number else call(self._operator(codec, "code", self._encoded), value)

    def to_value(self, codec: Codec, number: Term) -> Term:
        return number if codec.is_number else call(self._operator(codec, "from_code", self._decoded), number)

    def _operator(self, codec: Codec, suffix: str, body: Callable[[Codec, Term], Term]) -> str:
        if (codec, suffix) not in self._operators:
            require_32_bits(codec.numbers[-1])
            term = body(codec, atom("_x"))
            word = str(codec.type).partition("[")[0] if len(str(codec.type)) < 30 else type(codec.type).__name__
            name = self._operators[codec, suffix] = self._names.new(f"{word}_{suffix}")
            self.definitions.append(definition(f"{name}(_x)", term))
        return self._operators[codec, suffix]

    def _encoded(self, codec: Codec, value: Term) -> Term:
        typ = codec.type
        if codec.code is Code.SLOT:
            return choice(relation(value, "=", EMPTY), literal(0), plus(self.to_number(packed(typ), value), 1))
        if codec.code is Code.PACKED:
            total = literal(0)
            for (part, inner), (shift, _, low) in zip(leaves(typ, value, True), places(typ), strict=True):
                digit = arithmetic(plus(self.to_number(inner, part), -low), "*", literal(1 << shift))
                total = arithmetic(total, "+", digit) if shift else digit
            return total
        if isinstance(typ, OptionalType):
            inner = Codec(Code.LEAF, typ.element_type)
            return choice(
                relation(value, "=", NONE), literal(0), plus(self.to_number(inner, value), 1 - inner.numbers[0])
            )
        if codec.is_mask:
            return call("Mask", listed("<<", members_of(typ), ">>"), value)
        return call("Rank", listed("<<", (constant(typ, one) for one in typ.values()), ">>"), value)

    def _decoded(self, codec: Codec, number: Term) -> Term:
        typ = codec.type
        is_zero = relation(number, "=", literal(0))
        if codec.code is Code.SLOT:
            return choice(is_zero, EMPTY, self.to_value(packed(typ), plus(number, -1)))
        if codec.code is Code.PACKED:
            fields = (
                plus(call("Bits", number, literal(shift), literal(bits)), low) for shift, bits, low in places(typ)
            )
            return assembled(typ, lambda inner: self.to_value(inner, next(fields)), True)
        if isinstance(typ, OptionalType):
            inner = Codec(Code.LEAF, typ.element_type)
            return choice(is_zero, NONE, self.to_value(inner, plus(number, inner.numbers[0] - 1)))
        if codec.is_mask:
            return call("Unmask", listed("<<", members_of(typ), ">>"), number)
        return item(listed("<<", (constant(typ, one) for one in typ.values()), ">>"), plus(number, 1), codec.first)


def places(typ: Type) -> Iterator[tuple[int, int, int]]:
    """Yield the first bit, the width and the lowest value of each field of a packed value."""
    shift = 0
    for leaf in typ.scalar_leaves:
        yield shift, leaf.bits, leaf.low
        shift += leaf.bits


OPERATORS = r"""
ClassOf(x) == x.class
At(q, k, default) == IF k \in DOMAIN q THEN q[k] ELSE default
Rest(q) == IF q = <<>> THEN q ELSE Tail(q)
Take(q, k) == SubSeq(q, 1, IF k < Len(q) THEN k ELSE Len(q))
Present(q) == SelectSeq(q, LAMBDA x : x # Empty)
Unless(absent, x, default) == IF x = absent THEN default ELSE x
With(S, x, is_in) == IF is_in THEN S \union {x} ELSE S \ {x}
Chosen(q, is_in) == {q[k] : k \in {j \in DOMAIN q : is_in[j]}}
Rank(q, x) == (CHOOSE k \in DOMAIN q : q[k] = x) - 1
Min(a, b) == IF a < b THEN a ELSE b
Lowest(S) == IF S = {} THEN 0 ELSE CHOOSE x \in S : \A y \in S : x <= y
Div(a, b) == IF b > 0 THEN a \div b ELSE IF b < 0 THEN (0 - a) \div (0 - b) ELSE 0
Mod(a, b) == IF b = 0 THEN 0 ELSE a - b * Div(a, b)
Bit(k) == IF k < 0 THEN 0 ELSE 2^k
Bits(a, shift, width) == (a \div 2^shift) % 2^width
Mask(q, S) == LET sum[k \in 0..Len(q)] == IF k = 0 THEN 0 ELSE sum[k - 1] + (IF q[k] \in S THEN 2^(k - 1) ELSE 0)
              IN sum[Len(q)]
Unmask(q, a) == {q[k] : k \in {j \in DOMAIN q : Bits(a, j - 1, 1) = 1}}
RECURSIVE BitAnd(_, _)
BitAnd(a, b) == IF a <= 0 \/ b <= 0 THEN 0 ELSE (a % 2) * (b % 2) + 2 * BitAnd(a \div 2, b \div 2)
BitOr(a, b) == (a - BitAnd(a, b)) + b
BitXor(a, b) == BitOr(a, b) - BitAnd(a, b)
RECURSIVE Ones(_)
Ones(a) == IF a <= 0 THEN 0 ELSE (a % 2) + Ones(a \div 2)
"""
"""The operators that terms may call, each after those that it needs.

TLC compares the fields of records in the order in which it has met their names, and ``class`` must come first.
"""
