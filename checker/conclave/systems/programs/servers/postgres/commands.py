"""The statements that use no rows: transactions, settings, CREATE and LOCK.

They need no plan. ``run_command`` dispatches on the parse tree, changes the session or the database, and returns the
tag that the client gets. CREATE is transactional: a table is visible only to its creator until the commit, and a second
creator waits for that, and then fails even with IF NOT EXISTS, as in PostgreSQL. A statement that raises ``Wait`` is
run again from its beginning. Any isolation level but READ COMMITTED is refused.
"""

from itertools import count

from conclave.systems.programs.servers.postgres import settings
from conclave.systems.programs.servers.postgres.database import SHARE, Database, Lock, Session, Table, Wait
from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.systems.programs.servers.postgres.execution import Execution
from conclave.systems.programs.servers.postgres.schemas import (
    CATALOGS,
    Schema,
    index_of,
    is_index,
    schema_of,
    schemas_of,
    table_name,
)
from conclave.systems.programs.servers.postgres.syntax import Node, command_of, constant, only, parse
from conclave.systems.programs.servers.server import Connection


def ends_failure(statement: str) -> bool:
    return parse(statement)[1].get("kind") in ("TRANS_STMT_COMMIT", "TRANS_STMT_ROLLBACK", "TRANS_STMT_ROLLBACK_TO")


def run_command(database: Database, connection: Connection, execution: Execution) -> str:
    """Execute a statement, and return its tag."""
    kind, fields = parse(execution.job.statement)
    session = database.sessions[connection]
    if kind == "TransactionStmt":
        return _transaction(database, connection, fields)
    if kind == "VariableSetStmt":
        return _set(session, fields)
    if kind == "CreateStmt":
        return _create_table(database, connection, execution)
    if kind == "IndexStmt":
        return _create_index(database, connection, execution, fields)
    if kind == "DeallocateStmt":
        return _deallocate(session, fields.get("name"))
    if kind == "DiscardStmt" and fields["target"] == "DISCARD_ALL":
        return _discard(database, connection)
    if kind == "LockStmt":
        return _lock(database, connection, execution, fields)
    if kind == "VariableShowStmt":
        execution.job = execution.job._replace(results=((settings.shown(session, fields["name"]),),))
        return "SHOW"
    raise Unsupported(command_of(execution.job.statement))


def _check_modes(options: list[Node]) -> None:
    for option in (node["DefElem"] for node in options):
        value = constant(option["arg"])
        if value == 1:  # READ WRITE and NOT DEFERRABLE are 0
            raise Unsupported(option["defname"].removeprefix("transaction_").replace("_", " ").upper())
        if value not in (0, "read committed"):
            raise Unsupported(f"ISOLATION LEVEL {value.upper()}")


def _transaction(database: Database, connection: Connection, fields: Node) -> str:
    session = database.sessions[connection]
    verb: str = fields["kind"].removeprefix("TRANS_STMT_")
    if "savepoint_name" in fields:
        return _savepoint(database, connection, verb, fields["savepoint_name"])
    if verb not in ("BEGIN", "START", "COMMIT", "ROLLBACK"):
        raise Unsupported(verb.replace("_", " "))
    only(fields, "kind options")
    _check_modes(fields.get("options", []))

    if verb in ("BEGIN", "START"):
        session.status = "T"
        return verb.replace("START", "START TRANSACTION")
    commits = verb == "COMMIT" and session.status != "E"
    database.end_transaction(connection, commits)
    session.status = "I"
    return "COMMIT" if commits else "ROLLBACK"


def _savepoint(database: Database, connection: Connection, verb: str, name: str) -> str:
    session = database.sessions[connection]
    if session.status == "I":
        raise SqlError("25P01", f"{verb.replace('_', ' ')} can only be used in transaction blocks")
    if verb == "SAVEPOINT":
        session.savepoints += (database.savepoint(connection, name),)
        return verb

    depths = [depth for depth, savepoint in enumerate(session.savepoints) if savepoint.name == name]
    if not depths:
        raise SqlError("3B001", f'savepoint "{name}" does not exist')
    if verb == "RELEASE":
        session.savepoints = session.savepoints[: depths[-1]]
        return verb
    session.savepoints = session.savepoints[: depths[-1] + 1]
    database.roll_back(connection, session.savepoints[-1])
    session.status = "T"
    return "ROLLBACK"


def _set(session: Session, fields: Node) -> str:
    arguments = fields.get("args", [])
    if fields["kind"] == "VAR_SET_MULTI" and all("DefElem" in node for node in arguments):
        _check_modes(arguments)
    elif fields["kind"] == "VAR_RESET_ALL":
        session.reset_settings()
    elif fields["kind"] in ("VAR_SET_VALUE", "VAR_SET_DEFAULT", "VAR_RESET"):
        if len(arguments) > 1 and fields["name"] not in ("search_path", "datestyle"):
            raise SqlError("22023", f"SET {fields['name']} takes only one argument")
        text = ", ".join(str(constant(node)) for node in arguments) if arguments else None
        settings.change(session, fields["name"], text, bool(fields.get("is_local")))
    else:
        raise Unsupported("this form of SET")
    return "RESET" if "RESET" in fields["kind"] else "SET"


def _deallocate(session: Session, name: str | None) -> str:
    if name is None:
        session.statements = tuple(item for item in session.statements if not item[0])
        return "DEALLOCATE ALL"
    session.prepared(name.encode())
    session.forget(name.encode())
    return "DEALLOCATE"


def _discard(database: Database, connection: Connection) -> str:
    session = database.sessions[connection]
    if session.status != "I" or session.is_in_script:
        raise SqlError("25001", "DISCARD ALL cannot run inside a transaction block")
    session.reset_settings()
    _deallocate(session, None)
    database.unlock_all(connection)
    return "DISCARD ALL"


def _create(database: Database, connection: Connection, execution: Execution, name: str) -> bool:
    """Enter a table or an index in the catalog, and return whether it is new."""
    definition = execution.job.statement
    table = database.tables.get(name)
    if name in CATALOGS:
        raise Unsupported(f"a table with the name {name}")
    if table is None and name not in _constraints(database, connection):
        database.tables[name] = Table(definition, connection)
        return True
    if table and table.creator not in (None, connection):
        execution.job = execution.job._replace(todo=())
        raise Wait(table.creator)
    if execution.job.todo is not None:
        # IF NOT EXISTS has looked before the other commit. The error depends on which later test notices that.
        errors = {
            "23505": 'duplicate key value violates unique constraint "pg_type_typname_nsp_index"',
            "42P07": f'relation "{name}" already exists',
        }
        if not is_index(definition):
            errors["42710"] = f'type "{name}" already exists'
        code = list(errors)[execution.choices.among(*(f"the error {code}" for code in errors))]
        raise SqlError(code, errors[code])
    if not parse(definition)[1].get("if_not_exists"):
        raise SqlError("42P07", f'relation "{name}" already exists')
    return False


def _constraints(database: Database, connection: Connection) -> list[str]:
    """Return the names of the unique constraints, which are also the names of their indexes."""
    schemas = schemas_of(database.definitions(connection)).values()
    return [key.name for schema in schemas for key in schema.keys if key.is_constraint]


def _create_table(database: Database, connection: Connection, execution: Execution) -> str:
    schema = schema_of(execution.job.statement)
    if _create(database, connection, execution, schema.name):
        names = [*database.tables, *_constraints(database, connection)]
        for key in schema.keys:
            if names.count(key.name) > 1:
                raise Unsupported(f"two constraints or indexes with the name {key.name}")
    return "CREATE TABLE"


def _create_index(database: Database, connection: Connection, execution: Execution, fields: Node) -> str:
    schema = _table(database, connection, fields["relation"])
    key = index_of(fields, schema)
    execution.take(Lock((schema.name,), SHARE, connection))
    taken = [name for name, table in database.tables.items() if table.creator in (None, connection)]
    names = (f"{key.name}{number or ''}" for number in count())
    name = fields.get("idxname") or next(name for name in names if name not in taken)
    is_new = _create(database, connection, execution, name)
    if is_new and fields.get("unique") and execution.has_duplicates(schema, key):
        raise SqlError("23505", f'could not create unique index "{name}"', name)
    return "CREATE INDEX"


def _table(database: Database, connection: Connection, relation: Node) -> Schema:
    name = table_name(relation)
    schemas = schemas_of(database.definitions(connection))
    if name in CATALOGS:
        raise Unsupported(f"this use of {name}")
    if name not in schemas:
        raise SqlError("42P01", f'relation "{name}" does not exist')
    return schemas[name]


def _lock(database: Database, connection: Connection, execution: Execution, fields: Node) -> str:
    session = database.sessions[connection]
    if session.status == "I" and not session.is_in_script:
        raise SqlError("25P01", "LOCK TABLE can only be used in transaction blocks")
    for name in (_table(database, connection, node["RangeVar"]).name for node in fields["relations"]):
        if not execution.take(Lock((name,), fields["mode"], connection), waits=not fields.get("nowait")):
            raise SqlError("55P03", f'could not obtain lock on relation "{name}"')
    return "LOCK TABLE"
