"""Translates expressions from PostgreSQL's parse tree to SQLite, and infers their types and those of parameters.

``Translator.term`` has a method ``_on_NAME`` for each kind of node, and returns a ``Term``: SQL for SQLite, with its
type in PostgreSQL. Columns, parameters and the results of subqueries become named parameters of SQLite. A literal or a
parameter has the type "unknown" until ``cast`` gives it the one that its place needs. Where SQLite would compute
otherwise, as with casts, overflow and timestamps, the SQL calls a function of ``evaluation.py``. Whatever has no
translation raises ``Unsupported``.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import NamedTuple

from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.systems.programs.servers.postgres.settings import VERSION
from conclave.systems.programs.servers.postgres.syntax import Node, as_sql, constant, name_of, only, unpack
from conclave.systems.programs.servers.postgres.values import (
    INCOMPARABLE,
    INTEGERS,
    NUMBERS,
    OIDS,
    TEXTS,
    TIMESTAMPS,
    from_text,
    group_of,
)

ROUNDED = "rounded"
"""The kind of a timestamp column with less than six digits. The model stores it, but cannot read it."""
_ADVISORY = re.compile(r"pg_(try_)?advisory_(xact_)?lock(_shared)?|pg_advisory_unlock(_shared|_all)?")
AGGREGATES = ("count", "min", "max", "bool_and", "bool_or")
_CONTEXTS = ("implicit", "assignment", "explicit")
_CASTS = {
    **{(kind, "oid"): "implicit" for kind in INTEGERS},
    **{("date", kind): "implicit" for kind in TIMESTAMPS},
    **{(kind, "date"): "assignment" for kind in TIMESTAMPS},
    **dict.fromkeys([("oid", "int4"), ("oid", "int8"), ("json", "jsonb"), ("jsonb", "json")], "assignment"),
    **dict.fromkeys(
        [("bool", "int4"), ("int4", "bool"), ("bit", "int4"), ("bit", "int8"), ("oid", "regtype")], "explicit"
    ),
}
"""The casts between groups of types, besides those from and to text, with the least context that allows each."""
_COMPARISONS = ("=", "<>", "<", "<=", ">", ">=")
_INTERVAL_FIELDS = {(8,): "days", (1024,): "hours", (2048,): "mins"}
"""The modifiers of the type in ``interval '3' minute``."""
_WITHOUT_EFFECT = {("interval", 4096), ("timestamp", 6), ("timestamptz", 6)}
"""The modifiers SECOND and (6)."""
_INTERVAL_PARTS = {"weeks": 604_800, "days": 86_400, "hours": 3600, "mins": 60, "secs": 1}
_FUNCTIONS = {
    "now": (":now", "timestamptz"),
    "transaction_timestamp": (":now", "timestamptz"),
    "current_timestamp": (":now", "timestamptz"),
    "localtimestamp": (":now", "timestamp"),
    "statement_timestamp": (":started", "timestamptz"),
    "clock_timestamp": ("clock_timestamp()", "timestamptz"),
    "pg_backend_pid": (":pid", "int4"),
    "pg_is_in_recovery": ("0", "bool"),
    "current_schema": ("'public'", "name"),
    "current_database": (":database", "name"),
    "current_date": ("convert(:now, 'timestamptz', 'date')", "date"),
    "current_setting": ("in_session('setting', {})", "text", "text"),
    "version": (f"'PostgreSQL {VERSION} (Conclave)'", "text"),
    "hashtext": ("hashtext({})", "int4", "text"),
    "hashtextextended": ("hashtextextended({}, {})", "int8", "text", "int8"),
    "md5": ("md5({})", "text", "text"),
    "lower": ("lower({})", "text", "text"),
    "upper": ("upper({})", "text", "text"),
    "left": ("prefix({}, {})", "text", "text", "int4"),
    "substr": ("substring({}, {}, {})", "text", "text", "int4", "int4"),
    "substring": ("substring({}, {}, {})", "text", "text", "int4", "int4"),
    "to_regtype": ("to_regtype({})", "oid", "text"),
    "char_length": ("length({})", "int4", "text"),
    "length": ("length({})", "int4", "text"),
    "to_timestamp": ("dated(convert({} * 1e6, 'float8', 'int8'))", "timestamptz", "float8"),
}
"""For each function its translation, its type, and the types of its arguments."""


class Term(NamedTuple):
    """An expression for SQLite, with its type in PostgreSQL.

    ``scale`` is the number of digits after the point, if all values of a ``numeric`` have the same.
    """

    sql: str
    kind: str
    scale: int | None = None


def scale_of(kind: str, modifiers: tuple[int, ...]) -> int | None:
    return max((*modifiers, 0)[1], 0) if kind == "numeric" and modifiers else None


def _scale_after(operator: str, left: Term, right: Term) -> int | None:
    if left.scale is None or right.scale is None or operator == "/":  # that of a quotient depends on the values
        return None
    return left.scale + right.scale if operator == "*" else max(left.scale, right.scale)


@dataclass
class Parameters:
    """The types of a statement's parameters, as far as they are known.

    ``untyped`` has the numbers of those that occur in a place that gives them no type, before they have one.
    """

    kinds: dict[int, str] = field(default_factory=dict)
    untyped: set[int] = field(default_factory=set)


def has_call(sql: str) -> bool:
    """Return whether a translation calls a function with an effect: an advisory lock, or ``set_config``."""
    return "in_session('call'" in sql


def comparable(term: Term) -> Term:
    if term.kind in INCOMPARABLE:
        raise Unsupported(f"a comparison of values of type {term.kind}")
    return term


def type_of(fields: Node) -> tuple[str, tuple[int, ...]]:
    """Return the name of a type, and its modifiers, such as the maximum length."""
    only(fields, "names typemod typmods arrayBounds")
    name = name_of(fields["names"]) + "[]" * ("arrayBounds" in fields)
    modifiers = tuple(map(constant, fields.get("typmods", ())))
    if name not in OIDS:
        raise Unsupported(f"the type {name}")
    if not modifiers or (name, *modifiers) in _WITHOUT_EFFECT:
        return name, ()

    allowed = 2 if name == "numeric" else int(name in ("varchar", "bpchar", "bit", "interval", *TIMESTAMPS))
    if len(modifiers) > allowed or any(type(number) is not int for number in modifiers):
        raise Unsupported(f"this modifier of the type {name}")
    if modifiers[0] < 1 and name not in TIMESTAMPS:
        raise SqlError("22023", f"length for type {name} must be at least 1")
    return name, modifiers


class Translator:
    """Translates the expressions of one query.

    ``columns`` has a term for each name that is in scope. ``nested`` translates subqueries and aggregates.
    """

    def __init__(self, parameters: Parameters, nested: Callable[[str, Node], Term]) -> None:
        self.parameters = parameters
        self.columns: dict[str, Term | None] = {}
        self._nested = nested

    def term(self, node: Node) -> Term:
        name, fields = unpack(node)
        method: Callable[[Node], Term] | None = getattr(self, f"_on_{name}", None)
        if method is None:
            raise Unsupported(as_sql(name))
        return method(fields)

    def typed(self, node: Node, kind: str) -> str:
        return self.cast(self.term(node), kind).sql

    def resolved(self, term: Term) -> Term:
        return self._unified([term])[0]

    def of_any_type(self, node: Node) -> Term:
        """Translate an operand that may have any type, and so gives none to a parameter."""
        term = self.term(node)
        if term.kind == "unknown" and term.sql.startswith(":p"):
            self.parameters.untyped.add(int(term.sql[2:]))
        return term

    def cast(self, term: Term, kind: str, context: str = "implicit") -> Term:
        """Convert a term. An "assignment" allows more than an "implicit" cast, and an "explicit" one still more."""
        if term.kind == "unknown" and term.sql.startswith(":p"):
            number = int(term.sql[2:])
            if self.parameters.kinds[number] not in ("unknown", kind):
                raise SqlError("42P08", f"inconsistent types deduced for parameter ${number}")
            self.parameters.kinds[number] = kind
            return Term(term.sql, kind)
        if term.kind == kind:
            return term
        if term.kind == "unknown" and term.sql.startswith("'"):
            from_text(term.sql[1:-1].replace("''", "'"), kind)  # an invalid literal fails even if no row needs it

        is_allowed = term.kind in ("unknown", *group_of(kind))
        if context == "implicit" and kind in INTEGERS and term.kind in NUMBERS:
            is_allowed = NUMBERS.index(term.kind) < NUMBERS.index(kind)
        is_allowed |= context != "implicit" and kind in TEXTS
        is_allowed |= context == "explicit" and term.kind in TEXTS
        is_allowed |= _CASTS.get((term.kind, kind)) in _CONTEXTS[: _CONTEXTS.index(context) + 1]
        if not is_allowed:
            raise Unsupported(f"a value of type {term.kind} in the place of {kind}")
        if kind in TEXTS and term.scale is not None:
            return Term(f"scaled({term.sql}, {term.scale})", kind)
        scale = 0 if kind == "numeric" and term.kind in INTEGERS else None
        return Term(f"convert({term.sql}, '{term.kind}', '{kind}')", kind, scale)

    def _unified(self, terms: Sequence[Term]) -> list[Term]:
        kinds = [term.kind for term in terms if term.kind != "unknown"] or ["text"]
        first = next((kind for kind in kinds if kind in ("oid", *TIMESTAMPS)), kinds[0])
        widest = [kind for kind in group_of(first) if kind in kinds][-1]
        return [self.cast(term, widest) for term in terms]

    def _on_A_Const(self, fields: Node) -> Term:
        value = constant({"A_Const": fields})
        if "bsval" in fields:
            digits = from_text(fields["bsval"]["bsval"], "bit")
            return Term(f"'{digits}'", "bit")
        if value is None:
            return Term("NULL", "unknown")
        if "sval" in fields:
            return Term("'" + value.replace("'", "''") + "'", "unknown")
        if "fval" not in fields:
            return Term(f"({value:d})", "int4" if "ival" in fields else "bool")
        if not re.fullmatch(r"-?[\d.]+(e[+-]?\d+)?", value.lower()):
            raise Unsupported(f"the number {value}")
        is_integer = value.lstrip("-").isdigit() and -(2**63) <= int(value) < 2**63
        if is_integer:
            return Term(f"({value})", "int8")
        return Term(f"({value})", "numeric", max(-int(Decimal(value).as_tuple().exponent), 0))

    def _on_ParamRef(self, fields: Node) -> Term:
        number = fields.get("number", 0)
        return Term(f":p{number}", self.parameters.kinds.setdefault(number, "unknown"))

    def _on_ColumnRef(self, fields: Node) -> Term:
        name = name_of(fields["fields"]).removeprefix("public.")
        if name not in self.columns:
            raise Unsupported(f"the name {name}, which is no column of the table")
        term = self.columns[name]
        if term is None:
            raise SqlError("42702", f'column reference "{name}" is ambiguous')
        if term.kind == ROUNDED:
            raise Unsupported(f"reading {name}, a timestamp with less than six digits")
        return term

    def _on_TypeCast(self, fields: Node) -> Term:
        kind, modifiers = type_of(fields["typeName"])
        literal = constant(fields["arg"])
        if kind == "interval" and modifiers in _INTERVAL_FIELDS and isinstance(literal, str) and literal.isdigit():
            return self.cast(Term(f"'{literal} {_INTERVAL_FIELDS[modifiers]}'", "unknown"), kind)
        if modifiers and kind in ("interval", *TIMESTAMPS):
            raise Unsupported(f"a cast that rounds a value of type {kind}")

        term = self.cast(self.term(fields["arg"]), kind, "explicit")
        if modifiers:
            sql = f"fitted({term.sql}, '{kind}', {', '.join(map(str, modifiers))})"
            return Term(sql, kind, scale_of(kind, modifiers))
        return term

    def _on_BoolExpr(self, fields: Node) -> Term:
        sql, *others = (self.typed(operand, "bool") for operand in fields["args"])
        word = fields["boolop"].removesuffix("_EXPR")
        decisive = int(word == "OR")
        for operand in others:
            if has_call(operand):  # SQLite would evaluate both sides
                sql = f"(CASE {sql} WHEN {decisive} THEN {decisive} ELSE {sql} {word} {operand} END)"
            elif has_call(sql):
                raise Unsupported(f"an advisory lock before another operand of {word}, which PostgreSQL may test first")
            else:
                sql = f"({sql} {word} {operand})"
        return Term(f"(NOT {sql})" if word == "NOT" else sql, "bool")

    def _on_NullTest(self, fields: Node) -> Term:
        return Term(f"({self.of_any_type(fields['arg']).sql} {fields['nulltesttype'].replace('_', ' ')})", "bool")

    def _on_BooleanTest(self, fields: Node) -> Term:
        test = fields["booltesttype"].replace("_", " ").replace("UNKNOWN", "NULL")
        return Term(f"({self.typed(fields['arg'], 'bool')} {test})", "bool")

    def _on_CoalesceExpr(self, fields: Node) -> Term:
        terms = self._unified([self.term(node) for node in fields["args"]])
        return Term(f"coalesce({', '.join(term.sql for term in terms)}, NULL)", terms[0].kind)

    def _on_MinMaxExpr(self, fields: Node) -> Term:
        terms = self._unified([comparable(self.term(node)) for node in fields["args"]])
        name = "max" if fields["op"] == "IS_GREATEST" else "min"
        return Term(f"extreme('{name}', '{terms[0].kind}', {', '.join(term.sql for term in terms)})", terms[0].kind)

    def _on_CaseExpr(self, fields: Node) -> Term:
        conditions = []
        results = []
        for case in (node["CaseWhen"] for node in fields["args"]):
            condition = self.term(case["expr"])
            if "arg" in fields:
                condition = self._compare(self.resolved(self.term(fields["arg"])), "=", condition)
            conditions.append(self.cast(condition, "bool").sql)
            results.append(self.term(case["result"]))

        *results, default = self._unified([*results, self.term(fields.get("defresult", {"A_Const": {}}))])
        cases = (f"WHEN {condition} THEN {result.sql}" for condition, result in zip(conditions, results, strict=True))
        return Term(f"(CASE {' '.join(cases)} ELSE {default.sql} END)", default.kind)

    def _on_SubLink(self, fields: Node) -> Term:
        return self._nested(fields["subLinkType"], fields["subselect"]["SelectStmt"])

    def _on_SQLValueFunction(self, fields: Node) -> Term:
        if fields["op"].endswith("_N"):
            raise Unsupported(f"{fields['op'].removeprefix('SVFOP_').removesuffix('_N')} with a precision")
        return self._call(fields["op"].removeprefix("SVFOP_").lower(), [])

    def _on_FuncCall(self, fields: Node) -> Term:
        name = name_of(fields["funcname"])
        only(fields, "funcname args funcformat" + " agg_star" * (name == "count"))
        arguments = fields.get("args", [])
        first = str(constant(arguments[0])).lower() if len(arguments) == 2 else None

        if name in AGGREGATES and len(arguments) + ("agg_star" in fields) == 1:
            return self._nested(name, fields)
        if name == "set_config" or _ADVISORY.fullmatch(name):
            return self._effect(name, arguments, fields["location"])
        if name in ("abs", "floor", "ceil", "round") and len(arguments) == 1:
            return self._of_number(name, self.term(arguments[0]))
        if name == "concat" and arguments:
            return self._concat(arguments)
        if name == "make_interval":
            return self._make_interval(arguments)
        if name == "timezone" and first == "utc":
            term = self.term(arguments[1])
            kind = "timestamptz" if term.kind == "timestamp" else "timestamp"
            return self.cast(term, kind)
        if name in ("extract", "date_part") and first == "epoch":
            term = self.term(arguments[1])
            if term.kind == "unknown":
                raise SqlError("42725", f"function {name}(unknown, unknown) is not unique")
            whole = f"exact({term.sql})" if term.kind == "interval" else f"dated({self.cast(term, 'timestamptz').sql})"
            seconds = f"({whole} / 1e6)"
            return Term(seconds, "numeric", 6) if name == "extract" else Term(seconds, "float8")
        return self._call(name, arguments)

    def _call(self, name: str, arguments: Sequence[Node]) -> Term:
        if name not in _FUNCTIONS:
            raise Unsupported(f"the function {name}")
        if len(_FUNCTIONS[name]) != 2 + len(arguments):
            raise Unsupported(f"this call of {name}")
        template, kind, *kinds = _FUNCTIONS[name]
        terms = [self.term(node) for node in arguments]
        if name == "substring" and terms[1].kind == terms[2].kind == "unknown":
            raise Unsupported("substring with a pattern")
        return Term(template.format(*(term.sql for term in map(self.cast, terms, kinds))), kind)

    def _effect(self, name: str, arguments: Sequence[Node], place: int) -> Term:
        """A translation may repeat an operand. ``place`` identifies the call, so that it takes effect once."""
        kinds = ["int8"] if len(arguments) == 1 else ["int4", "int4"]
        result = "bool" if re.search("_try_|unlock(?!_all)", name) else "void"
        if name == "set_config":
            kinds = ["text", "text", "bool"]
            result = "text"
        if len(arguments) != (0 if name.endswith("_all") else len(kinds)):
            raise Unsupported(f"this call of {name}")
        terms = [self.term(node) for node in arguments]
        values = "".join(f", {term.sql}" for term in map(self.cast, terms, kinds))
        return Term(f"in_session('call', {place}, '{name}'{values})", result)

    def _of_number(self, name: str, term: Term) -> Term:
        if term.kind not in (NUMBERS if name == "abs" else ("numeric",)):
            term = self.cast(term, "float8")
        sql = self.cast(term, "int8", "explicit").sql if name == "round" else f"{name}({term.sql})"
        return Term(f"convert({sql}, '{term.kind}', '{term.kind}')", term.kind, term.scale if name == "abs" else None)

    def _concat(self, arguments: Sequence[Node]) -> Term:
        terms = [self.of_any_type(node) for node in arguments]
        terms = [term if term.scale is None else self.cast(term, "text", "explicit") for term in terms]
        texts = (f"coalesce(to_text({term.sql}, '{term.kind}'), '')" for term in terms)
        return Term(f"({' || '.join(texts)})", "text")

    def _make_interval(self, arguments: Sequence[Node]) -> Term:
        parts = ["0"]
        names = set[str]()
        for node, position in zip(arguments, ("years", "months", *_INTERVAL_PARTS), strict=False):
            argument = node.get("NamedArgExpr", {"name": position, "arg": node})
            name = argument["name"]
            if name in names:
                raise SqlError("42601", f'argument name "{name}" used more than once')
            names.add(name)
            if name in _INTERVAL_PARTS:
                number = self.typed(argument["arg"], "float8" if name == "secs" else "int4")
                parts.append(f"{number} * {_INTERVAL_PARTS[name]}e6")
            elif name not in ("years", "months") or constant(argument["arg"]) != 0:
                raise Unsupported(f"an interval of {name}")
        return Term(f"convert({' + '.join(parts)}, 'float8', 'int8')", "interval")

    def _on_A_Expr(self, fields: Node) -> Term:
        kind = fields["kind"].removeprefix("AEXPR_")
        operator = name_of(fields["name"])
        if "lexpr" not in fields:
            right = self.term(fields["rexpr"])
            if operator not in ("+", "-") or right.kind not in (*NUMBERS, "interval"):
                raise Unsupported(f"the operator {operator} before a value of type {right.kind}")
            return self._compute(Term("0", right.kind), operator, right)

        for null, other in (("rexpr", "lexpr"), ("lexpr", "rexpr")):
            if kind.endswith("DISTINCT") and fields[null].get("A_Const", {}).get("isnull"):
                test = "IS_NOT_NULL" if kind == "DISTINCT" else "IS_NULL"
                return self._on_NullTest({"arg": fields[other], "nulltesttype": test})

        left = self.term(fields["lexpr"])
        if kind == "IN":
            return self._in_list(left, operator, [self.term(item) for item in fields["rexpr"]["List"]["items"]])
        if kind in ("BETWEEN", "NOT_BETWEEN"):
            low, high = fields["rexpr"]["List"]["items"]
            above = self._compare(left, ">=", self.term(low)).sql
            below = self._compare(self.term(fields["lexpr"]), "<=", self.term(high)).sql
            return Term(f"({'NOT' * (kind != 'BETWEEN')} ({above} AND {below}))", "bool")
        if kind not in ("OP", "DISTINCT", "NOT_DISTINCT", "NULLIF", "LIKE"):
            raise Unsupported(operator if "BETWEEN" in kind else kind.removeprefix("OP_"))

        right = self.term(fields["rexpr"])
        if kind == "LIKE":
            text = left if left.kind == "bpchar" else self.cast(left, "text")
            return Term(f"(is_like({text.sql}, {self.cast(right, 'text').sql}) = {operator == '~~'})", "bool")
        if kind == "NULLIF":
            first = left if {left.kind, right.kind} <= set(INTEGERS) else self._operands(left, right)[0]
            return Term(f"(CASE WHEN {self._compare(left, '=', right).sql} THEN NULL ELSE {first.sql} END)", first.kind)
        if kind != "OP":
            is_same = f"coalesce({self._compare(left, '=', right).sql}, {left.sql} IS {right.sql})"
            return Term(f"(NOT {is_same})" if kind == "DISTINCT" else is_same, "bool")
        if operator in _COMPARISONS:
            return self._compare(left, operator, right)
        return self._compute(left, operator, right)

    def _in_list(self, left: Term, operator: str, items: list[Term]) -> Term:
        """Several items without columns become an array, and so get a common type."""
        varying = [item for item in items if re.search(r":[cx]\d", item.sql)]
        fixed = [item for item in items if item not in varying]
        if len(fixed) > 1:
            items = self._unified([left, *fixed])[1:] + varying
        tests = [self._compare(left, operator, item).sql for item in items]
        return Term(f"({(' OR ' if operator == '=' else ' AND ').join(tests)})", "bool")

    def _operands(self, *terms: Term) -> list[Term]:
        """Convert both sides to the type for which PostgreSQL has the operator."""
        kinds = {term.kind for term in terms} - {"unknown"}
        if kinds.intersection(TEXTS):  # varchar has no operators of its own
            kind = "bpchar" if kinds - {"varchar"} == {"bpchar"} else "text"
            return [self.cast(term, kind) for term in terms]
        if kinds > {"float4"}:
            return [self.cast(term, "float8") for term in terms]
        return self._unified(terms)

    def _compare(self, left: Term, operator: str, right: Term) -> Term:
        left, right = self._operands(comparable(left), comparable(right))
        if left.kind == "bpchar":
            return Term(f"(rtrim({left.sql}) {operator} rtrim({right.sql}))", "bool")
        if left.kind in (*TIMESTAMPS, "interval"):
            return Term(f"(compare({left.sql}, {right.sql}) {operator} 0)", "bool")
        if left.kind in NUMBERS and operator in ("<", "<=", ">", ">="):
            return Term(f"(compare_numbers({left.sql}, {right.sql}) {operator} 0)", "bool")
        return Term(f"({left.sql} {operator} {right.sql})", "bool")

    def _compute(self, left: Term, operator: str, right: Term) -> Term:
        kinds = {left.kind, right.kind}
        if others := kinds & {*INCOMPARABLE, "bytea", "bit"}:
            raise Unsupported(f"the operator {operator} on {min(others)}")
        if operator in ("<<", ">>") and left.kind in INTEGERS:
            places = self.cast(right, "int4").sql
            return Term(f"bitwise('{operator}', {left.sql}, {places}, {INTEGERS[left.kind]})", left.kind)
        if operator == "||" and kinds & {"unknown", *TEXTS}:
            texts = (self.cast(term, "text", "explicit").sql for term in (left, right))
            return Term(f"({' || '.join(texts)})", "text")

        if (operator == "+" and right.kind in TIMESTAMPS) or (operator == "*" and right.kind == "interval"):
            left, right = right, left
        if left.kind in TIMESTAMPS and (operator == "+" or (operator, right.kind) == ("-", "interval")):
            return Term(f"shift({left.sql}, {operator}{self.cast(right, 'interval').sql})", left.kind)
        if left.kind == "interval" and operator in ("*", "/"):
            factor = self.cast(right, "float8").sql
            product = f"* {factor}" if operator == "*" else f"/ divisor({left.sql}, {factor})"
            return Term(f"convert(exact({left.sql}) {product}, 'float8', 'int8')", "interval")

        left, right = self._operands(left, right)
        kind = left.kind
        if kind in INTEGERS and operator in ("&", "|", "#"):
            return Term(f"bitwise('{operator}', {left.sql}, {right.sql}, {INTEGERS[kind]})", kind)
        if kind in TIMESTAMPS and operator == "-":
            return Term(f"subtract({left.sql}, {right.sql})", "interval")
        if kind == "interval" and operator in ("+", "-"):
            return Term(f"(exact({left.sql}) {operator} exact({right.sql}))", kind)
        if (kind in NUMBERS and operator in ("+", "-", "*", "/")) or (kind in INTEGERS and operator == "%"):
            operand = f"divisor({left.sql}, {right.sql})" if operator in ("/", "%") else right.sql
            sql = f"{left.sql} {operator} {operand}"
            if kind == "numeric":
                sql = f"decimal('{operator}', {left.sql}, {operand})"
            return Term(f"convert({sql}, '{kind}', '{kind}')", kind, _scale_after(operator, left, right))
        raise Unsupported(f"the operator {operator} on {kind}")
