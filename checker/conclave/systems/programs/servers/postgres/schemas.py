"""The columns and constraints of tables, from the text of CREATE TABLE and CREATE INDEX.

The state of the server keeps only that text, which is easy to compare. ``schemas_of`` derives a ``Schema`` for each
table from it, and caches the result. Defaults, checks and the conditions of partial indexes are translated for SQLite
here, once. Only unique indexes become part of a schema, since the others change no result. The catalogs that the model
has are declared like tables.
"""

import re
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import NamedTuple

from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.systems.programs.servers.postgres.expressions import (
    ROUNDED,
    Parameters,
    Term,
    Translator,
    has_call,
    scale_of,
    type_of,
)
from conclave.systems.programs.servers.postgres.syntax import Node, name_of, only, parse, unpack
from conclave.systems.programs.servers.postgres.values import INTEGERS, TIMESTAMPS

_SERIALS = {"smallserial": "int2", "serial": "int4", "bigserial": "int8"}
CATALOGS = {
    "pg_locks": "locktype text, database oid, classid oid, objid oid, objsubid int2, pid int4, mode text, granted bool",
    "pg_database": "oid oid, datname name",
    "pg_type": "oid oid, typname name, typarray oid, typdelim text",
}
"""The columns that the model has."""


class Column(NamedTuple):
    """A column of a table. ``default`` is an expression, or None for the next serial number."""

    name: str
    kind: str
    modifiers: tuple[int, ...]
    default: str | None
    is_always_generated: bool = False

    @property
    def is_rounded(self) -> bool:
        return self.kind in TIMESTAMPS and bool(self.modifiers)


class Key(NamedTuple):
    """A unique constraint, or a unique index of the rows for which ``where`` is true."""

    name: str
    positions: tuple[int, ...]
    where: str = ""
    is_constraint: bool = True


@dataclass
class Schema:
    """A table. ``required`` has the positions of the columns that are NOT NULL."""

    name: str
    columns: list[Column] = field(default_factory=list)
    required: set[int] = field(default_factory=set)
    keys: list[Key] = field(default_factory=list)
    checks: list[str] = field(default_factory=list)

    def position(self, name: str) -> int:
        for position, column in enumerate(self.columns):
            if column.name == name:
                return position
        raise SqlError("42703", f'column "{name}" of relation "{self.name}" does not exist')

    def scope(self, alias: str, prefix: str = "c") -> dict[str, Term | None]:
        terms = {
            c.name: Term(f":{prefix}{k}", ROUNDED if c.is_rounded else c.kind, scale_of(c.kind, c.modifiers))
            for k, c in enumerate(self.columns)
        }
        return {qualifier + name: term for name, term in terms.items() for qualifier in ("", f"{alias}.")}

    def indexed(self, names: list[str], is_unique: bool = True) -> tuple[int, ...]:
        """Return the positions of the columns of an index."""
        positions = tuple(map(self.position, names))
        for column in (self.columns[position] for position in positions):
            if column.kind == "json":
                raise SqlError("42704", 'data type json has no default operator class for access method "btree"')
            if is_unique and (column.is_rounded or column.kind == "jsonb"):
                raise Unsupported(f"a unique key with the type of the column {column.name}")
        return positions


def table_name(relation: Node) -> str:
    only(relation, "relname schemaname inh relpersistence alias")
    only(relation.get("alias", {}), "aliasname")
    name: str = relation["relname"]
    if name.startswith("pg_") and name not in CATALOGS:
        raise Unsupported(f"the catalog {name}")
    if relation["relpersistence"] != "p":
        raise Unsupported("a TEMPORARY or UNLOGGED table")
    if relation.get("schemaname") not in (None, "pg_catalog" if name in CATALOGS else "public"):
        raise Unsupported(f"the table {name} in the schema {relation['schemaname']}")
    return name


def is_index(definition: str) -> bool:
    return parse(definition)[0] == "IndexStmt"


@lru_cache(maxsize=256)
def schemas_of(definitions: tuple[str, ...]) -> dict[str, Schema]:
    """Return the tables with their indexes, and the catalogs."""
    tables = [text for text in definitions if not is_index(text)]
    tables += (f"CREATE TABLE {name} ({columns})" for name, columns in CATALOGS.items())
    schemas = {schema.name: schema for schema in map(schema_of, tables)}
    for fields in (parse(text)[1] for text in definitions if is_index(text)):
        if fields.get("unique"):
            schema = schemas[table_name(fields["relation"])]
            schemas[schema.name] = replace(schema, keys=[*schema.keys, index_of(fields, schema)])
    return schemas


def index_of(fields: Node, schema: Schema) -> Key:
    only(fields, "idxname relation accessMethod indexParams whereClause unique if_not_exists")
    if fields["accessMethod"] != "btree":
        raise Unsupported(f"USING {fields['accessMethod']}")
    names = column_names(fields["indexParams"], "ordering nulls_ordering")
    where = _expression(fields["whereClause"], "bool", schema) if "whereClause" in fields else ""
    if re.search(r":(now|started|pid)\b|clock_timestamp\(", where):
        raise SqlError("42P17", "functions in index predicate must be marked IMMUTABLE")
    if "shift(" in where:
        raise Unsupported("arithmetic on timestamps in the WHERE of an index")
    name = fields.get("idxname", "_".join([schema.name, *names, "idx"]))
    return Key(name, schema.indexed(names, bool(fields.get("unique"))), where, is_constraint=False)


def column_names(elements: list[Node], options: str = "") -> list[str]:
    for node in elements:
        written = {key: value for key, value in node["IndexElem"].items() if not str(value).endswith("_DEFAULT")}
        only(written, f"name {options}")
    return [node["IndexElem"]["name"] for node in elements]


def require_distinct(names: list[str]) -> None:
    for name in names:
        if names.count(name) > 1:
            raise SqlError("42701", f'column "{name}" specified more than once')


@lru_cache(maxsize=256)
def schema_of(definition: str) -> Schema:
    fields = parse(definition)[1]
    only(fields, "relation tableElts oncommit if_not_exists")
    schema = Schema(table_name(fields["relation"]))
    if fields["oncommit"] != "ONCOMMIT_NOOP":
        raise SqlError("42P16", "ON COMMIT can only be used on temporary tables")

    constraints = []
    for kind, element in map(unpack, fields.get("tableElts", [])):
        if kind == "ColumnDef":
            schema.columns.append(_column(element))
            constraints += [(node["Constraint"], [element["colname"]]) for node in element.get("constraints", [])]
        elif element.get("contype") == "CONSTR_NOTNULL":
            raise SqlError("42601", 'syntax error at or near "NOT"')
        else:
            constraints.append((element, [name_of([key]) for key in element.get("keys", [])]))

    require_distinct([column.name for column in schema.columns])
    if sum(constraint.get("contype") == "CONSTR_PRIMARY" for constraint, _ in constraints) > 1:
        raise SqlError("42P16", f'multiple primary keys for table "{schema.name}" are not allowed')
    schema.required.update(position for position, column in enumerate(schema.columns) if column.default is None)
    for constraint, names in constraints:
        _constrain(schema, constraint, names)
    return schema


def _constrain(schema: Schema, constraint: Node, names: list[str]) -> None:
    only(constraint, "contype conname keys raw_expr is_enforced initially_valid generated_when generated_kind")
    kind = constraint["contype"].removeprefix("CONSTR_")
    require_distinct(names)
    if kind in ("PRIMARY", "NOTNULL"):
        schema.required.update(map(schema.position, names))
    if kind == "PRIMARY":
        schema.keys.insert(0, Key(constraint.get("conname", f"{schema.name}_pkey"), schema.indexed(names)))
    elif kind == "UNIQUE":
        name = constraint.get("conname", "_".join([schema.name, *names, "key"]))
        schema.keys.append(Key(name, schema.indexed(names)))
    elif kind == "CHECK":
        schema.checks.append(_expression(constraint["raw_expr"], "bool", schema))
    elif kind not in ("NOTNULL", "NULL", "DEFAULT", "IDENTITY"):
        raise Unsupported(kind.removeprefix("ATTR_").replace("_", " "))


def _column(fields: Node) -> Column:
    only(fields, "colname typeName is_local constraints")
    name = fields["colname"]
    serial = _SERIALS.get(name_of(fields["typeName"]["names"]))
    kind, modifiers = (serial, ()) if serial else type_of(fields["typeName"])
    if kind in ("void", "bit", "regtype") or (kind == "interval" and modifiers):
        raise Unsupported(f"this column of type {kind}")
    if name in ("tableoid", "xmin", "cmin", "xmax", "cmax", "ctid"):
        raise SqlError("42701", f'column name "{name}" conflicts with a system column name')

    constraints = [node["Constraint"] for node in fields.get("constraints", [])]
    sources = [one for one in constraints if one["contype"] in ("CONSTR_DEFAULT", "CONSTR_IDENTITY")]
    if len(sources) + bool(serial) > 1 or {"CONSTR_NULL", "CONSTR_NOTNULL"} <= {one["contype"] for one in constraints}:
        raise SqlError("42601", f'conflicting declarations for column "{name}"')
    if not sources:
        return Column(name, kind, modifiers, None if serial else "NULL")
    if "raw_expr" in sources[0]:
        return Column(name, kind, modifiers, _expression(sources[0]["raw_expr"], kind))
    if kind not in INTEGERS:
        raise SqlError("22023", "identity column type must be smallint, integer, or bigint")
    return Column(name, kind, modifiers, None, sources[0]["generated_when"] == "a")


def _expression(node: Node, kind: str, schema: Schema | None = None) -> str:
    translator = Translator(Parameters(), _no_subquery)
    translator.columns = schema.scope(schema.name) if schema else {}
    sql = translator.cast(translator.term(node), kind, "assignment").sql
    if has_call(sql) or translator.parameters.kinds:
        raise Unsupported("an advisory lock, set_config or a parameter in a definition")
    return sql


def _no_subquery(name: str, fields: Node) -> Term:
    raise Unsupported("a subquery or an aggregate in this place")
