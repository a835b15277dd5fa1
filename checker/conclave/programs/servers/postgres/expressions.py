"""Translates expressions from PostgreSQL's parse tree to SQLite, and infers their types and those of parameters.

Columns, parameters and the results of subqueries become named parameters of SQLite.
"""

import re
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from conclave.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.programs.servers.postgres.values import INTEGERS, NUMBERS, OIDS, TEXTS, TIMESTAMPS, group_of

Node = dict[str, Any]

VERSION = "15.0"
_COMPARISONS = ("=", "<>", "<", "<=", ">", ">=")
_SECOND_FIELD = 4096
"""The modifier of the type in ``interval '3' second``."""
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
    "current_schema": ("'public'", "text"),
    "version": (f"'PostgreSQL {VERSION} (Conclave)'", "text"),
    "hashtext": ("hashtext({})", "int4", "text"),
    "length": ("length({})", "int4", "text"),
    "to_timestamp": ("dated(convert({} * 1e6, 'float8', 'int8'))", "timestamptz", "float8"),
}
"""For each function its translation, its type, and the types of its arguments."""


class Term(NamedTuple):
    sql: str
    kind: str


def only(fields: Node, known: str) -> None:
    """Refuse a node that has other fields than these, so that no clause is ignored."""
    for name in fields:
        if name not in known.split() and not name.endswith("location"):
            raise Unsupported(in_words(name))


def in_words(name: str) -> str:
    return "the " + re.sub(r"(?<=[a-z])(?=[A-Z])|_", " ", name).lower().replace("stmt", "statement")


def unpack(node: Node) -> tuple[str, Node]:
    return next(iter(node.items()))


def name_of(parts: Sequence[Node]) -> str:
    return ".".join(part.get("String", {"sval": "*"})["sval"] for part in parts).removeprefix("pg_catalog.")


def constant(node: Node) -> Any:
    """Return the value of a literal; of any other node, None."""
    fields = node.get("A_Const", {})
    return next((fields[key].get(key, 0) for key in ("ival", "fval", "sval", "boolval") if key in fields), None)


def type_of(fields: Node) -> tuple[str, int | None]:
    """Return the name of a type, and the maximum length if it has one."""
    only(fields, "names typemod typmods")
    name = name_of(fields["names"])
    modifier = constant(fields["typmods"][0]) if "typmods" in fields else None
    if name not in OIDS:
        raise Unsupported(f"the type {name}")
    if modifier is not None and name != "varchar" and (name, modifier) != ("interval", _SECOND_FIELD):
        raise Unsupported(f"a modifier of the type {name}")
    return name, modifier if name == "varchar" else None


class Translator:
    """``columns`` has a term for each name that is in scope. ``nested`` translates subqueries and aggregates."""

    def __init__(self, parameters: dict[int, str], nested: Callable[[str, Node], Term]) -> None:
        self.parameters = parameters
        self.columns: dict[str, Term | None] = {}
        self._nested = nested

    def term(self, node: Node) -> Term:
        name, fields = unpack(node)
        method: Callable[[Node], Term] | None = getattr(self, f"_on_{name}", None)
        if method is None:
            raise Unsupported(in_words(name))
        return method(fields)

    def typed(self, node: Node, kind: str) -> str:
        return self.cast(self.term(node), kind).sql

    def resolved(self, node: Node) -> Term:
        return self._unified([self.term(node)])[0]

    def cast(self, term: Term, kind: str, context: str = "implicit") -> Term:
        """Convert a term. An "assignment" allows more than an "implicit" cast, and an "explicit" one still more."""
        if term.kind == "unknown" and term.sql.startswith(":p"):
            number = int(term.sql[2:])
            if self.parameters[number] not in ("unknown", kind):
                raise SqlError("42P08", f"inconsistent types deduced for parameter ${number}")
            self.parameters[number] = kind
            return Term(term.sql, kind)
        if term.kind == kind:
            return term

        is_allowed = term.kind in ("unknown", *group_of(kind))
        if context == "implicit" and kind in INTEGERS and term.kind in NUMBERS:
            is_allowed = NUMBERS.index(term.kind) < NUMBERS.index(kind)
        is_allowed |= context != "implicit" and kind in TEXTS
        is_allowed |= context == "explicit" and (term.kind in TEXTS or (term.kind, kind) == ("bool", "int4"))
        if not is_allowed:
            raise Unsupported(f"a value of type {term.kind} in the place of {kind}")
        return Term(f"convert({term.sql}, '{term.kind}', '{kind}')", kind)

    def _unified(self, terms: Sequence[Term]) -> list[Term]:
        kinds = [term.kind for term in terms if term.kind != "unknown"] or ["text"]
        widest = [kind for kind in group_of(kinds[0]) if kind in kinds][-1]
        return [self.cast(term, widest) for term in terms]

    def _on_A_Const(self, fields: Node) -> Term:
        value = constant({"A_Const": fields})
        if value is None:
            return Term("NULL", "unknown")
        if "sval" in fields:
            return Term("'" + (value or "").replace("'", "''") + "'", "unknown")
        if "fval" not in fields:
            return Term(f"({value:d})", "int4" if "ival" in fields else "bool")
        if not re.fullmatch(r"-?[\d.]+(e[+-]?\d+)?", value.lower()):
            raise Unsupported(f"the number {value}")
        is_integer = value.lstrip("-").isdigit() and -(2**63) <= int(value) < 2**63
        return Term(f"({value})", "int8" if is_integer else "numeric")

    def _on_ParamRef(self, fields: Node) -> Term:
        number = fields.get("number", 0)
        return Term(f":p{number}", self.parameters.setdefault(number, "unknown"))

    def _on_ColumnRef(self, fields: Node) -> Term:
        name = name_of(fields["fields"]).removeprefix("public.")
        if name not in self.columns:
            raise Unsupported(f"the name {name}, which is no column of the table")
        term = self.columns[name]
        if term is None:
            raise SqlError("42702", f'column reference "{name}" is ambiguous')
        return term

    def _on_TypeCast(self, fields: Node) -> Term:
        kind, length = type_of(fields["typeName"])
        term = self.cast(self.term(fields["arg"]), kind, "explicit")
        if length is not None:
            return Term(f"substr({term.sql}, 1, {length})", kind)
        return term

    def _on_BoolExpr(self, fields: Node) -> Term:
        operands = [self.typed(operand, "bool") for operand in fields["args"]]
        word = fields["boolop"].removesuffix("_EXPR")
        return Term(f"(NOT {operands[0]})" if word == "NOT" else f"({f' {word} '.join(operands)})", "bool")

    def _on_NullTest(self, fields: Node) -> Term:
        return Term(f"({self.term(fields['arg']).sql} {fields['nulltesttype'].replace('_', ' ')})", "bool")

    def _on_BooleanTest(self, fields: Node) -> Term:
        test = fields["booltesttype"].replace("_", " ").replace("UNKNOWN", "NULL")
        return Term(f"({self.typed(fields['arg'], 'bool')} {test})", "bool")

    def _on_CoalesceExpr(self, fields: Node) -> Term:
        terms = self._unified([self.term(node) for node in fields["args"]])
        return Term(f"coalesce({', '.join(term.sql for term in terms)}, NULL)", terms[0].kind)

    def _on_MinMaxExpr(self, fields: Node) -> Term:
        terms = self._unified([self.term(node) for node in fields["args"]])
        name = "max" if fields["op"] == "IS_GREATEST" else "min"
        return Term(f"extreme('{name}', '{terms[0].kind}', {', '.join(term.sql for term in terms)})", terms[0].kind)

    def _on_CaseExpr(self, fields: Node) -> Term:
        conditions = []
        results = []
        for case in (node["CaseWhen"] for node in fields["args"]):
            condition = self.term(case["expr"])
            if "arg" in fields:
                condition = self._compare(self.term(fields["arg"]), "=", condition)
            conditions.append(self.cast(condition, "bool").sql)
            results.append(self.term(case["result"]))

        *results, default = self._unified([*results, self.term(fields.get("defresult", {"A_Const": {}}))])
        cases = (f"WHEN {condition} THEN {result.sql}" for condition, result in zip(conditions, results, strict=True))
        return Term(f"(CASE {' '.join(cases)} ELSE {default.sql} END)", default.kind)

    def _on_SubLink(self, fields: Node) -> Term:
        return self._nested(fields["subLinkType"], fields["subselect"]["SelectStmt"])

    def _on_SQLValueFunction(self, fields: Node) -> Term:
        return self._call(fields["op"].removeprefix("SVFOP_").lower(), [])

    def _on_FuncCall(self, fields: Node) -> Term:
        only(fields, "funcname args funcformat agg_star")
        name = name_of(fields["funcname"])
        arguments = fields.get("args", [])
        first = str(constant(arguments[0])).lower() if len(arguments) == 2 else None

        if name in ("count", "min", "max"):
            return self._nested(name, fields)
        if name == "make_interval":
            return self._make_interval(arguments)
        if name == "timezone" and first == "utc":
            term = self.term(arguments[1])
            kind = "timestamptz" if term.kind == "timestamp" else "timestamp"
            return self.cast(term, kind)
        if name in ("extract", "date_part") and first == "epoch":
            term = self.term(arguments[1])
            whole = f"exact({term.sql})" if term.kind == "interval" else f"dated({self.cast(term, 'timestamptz').sql})"
            return Term(f"({whole} / 1e6)", "numeric" if name == "extract" else "float8")
        return self._call(name, arguments)

    def _call(self, name: str, arguments: Sequence[Node]) -> Term:
        if name not in _FUNCTIONS or len(_FUNCTIONS[name]) != 2 + len(arguments):
            raise Unsupported(f"this call of {name}")
        template, kind, *kinds = _FUNCTIONS[name]
        return Term(template.format(*map(self.typed, arguments, kinds)), kind)

    def _make_interval(self, arguments: Sequence[Node]) -> Term:
        parts = ["0"]
        for node, position in zip(arguments, ("years", "months", *_INTERVAL_PARTS), strict=False):
            argument = node.get("NamedArgExpr", {"name": position, "arg": node})
            name = argument["name"]
            if name in _INTERVAL_PARTS:
                number = self.typed(argument["arg"], "float8" if name == "secs" else "int4")
                parts.append(f"{number} * {_INTERVAL_PARTS[name]}e6")
            elif constant(argument["arg"]) != 0:
                raise Unsupported(f"an interval of {name}")
        return Term(f"convert({' + '.join(parts)}, 'float8', 'int8')", "interval")

    def _on_A_Expr(self, fields: Node) -> Term:
        kind = fields["kind"].removeprefix("AEXPR_")
        operator = name_of(fields["name"])
        if "lexpr" not in fields:
            right = self.term(fields["rexpr"])
            return self._compute(Term("0", right.kind), operator, right)

        left = self.term(fields["lexpr"])
        if kind == "IN":
            tests = [self._compare(left, operator, self.term(item)).sql for item in fields["rexpr"]["List"]["items"]]
            return Term(f"({(' OR ' if operator == '=' else ' AND ').join(tests)})", "bool")
        if kind not in ("OP", "DISTINCT", "NOT_DISTINCT"):
            raise Unsupported(f"the operator {kind}")

        right = self.term(fields["rexpr"])
        if kind != "OP":
            is_same = f"coalesce({self._compare(left, '=', right).sql}, {left.sql} IS {right.sql})"
            return Term(f"(NOT {is_same})" if kind == "DISTINCT" else is_same, "bool")
        if operator in _COMPARISONS:
            return self._compare(left, operator, right)
        return self._compute(left, operator, right)

    def _compare(self, left: Term, operator: str, right: Term) -> Term:
        if left.kind in TEXTS or right.kind in TEXTS:  # varchar has no operators of its own
            left = self.cast(left, "text")
        left, right = self._unified([left, right])
        if left.kind in (*TIMESTAMPS, "interval"):
            return Term(f"(compare({left.sql}, {right.sql}) {operator} 0)", "bool")
        if left.kind in NUMBERS and operator in ("<", "<=", ">", ">="):
            return Term(f"(compare_numbers({left.sql}, {right.sql}) {operator} 0)", "bool")
        return Term(f"({left.sql} {operator} {right.sql})", "bool")

    def _compute(self, left: Term, operator: str, right: Term) -> Term:
        if operator == "||" and {left.kind, right.kind} & {"unknown", *TEXTS}:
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

        left, right = self._unified([left, right])
        kind = left.kind
        if kind in TIMESTAMPS and operator == "-":
            return Term(f"subtract({left.sql}, {right.sql})", "interval")
        if kind == "interval" and operator in ("+", "-"):
            return Term(f"(exact({left.sql}) {operator} exact({right.sql}))", kind)
        if (kind in NUMBERS and operator in ("+", "-", "*", "/")) or (kind in INTEGERS and operator == "%"):
            operand = f"divisor({left.sql}, {right.sql})" if operator in ("/", "%") else right.sql
            return Term(f"convert({left.sql} {operator} {operand}, '{kind}', '{kind}')", kind)
        raise Unsupported(f"the operator {operator} on {kind}")
