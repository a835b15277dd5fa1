"""Templates of the SQL that elections use."""

import re

ROWS = """BEGIN|BEGIN|BEGIN|BEGIN|BEGIN ISOLATION LEVEL READ COMMITTED|COMMIT|COMMIT|COMMIT|ROLLBACK
INSERT INTO t (id, holder) VALUES (<id>, <who>)|INSERT INTO t VALUES (<id>, <who>, <n>, {time}) ON CONFLICT DO NOTHING
INSERT INTO t (id, n) VALUES (<id>, DEFAULT), (<id>, <n>) ON CONFLICT (id) DO UPDATE SET n = t.n + 1 RETURNING id, n
INSERT INTO t AS l VALUES (<id>, <who>, 1, {time}) ON CONFLICT (id) DO UPDATE SET holder = excluded.holder, \
expires = excluded.expires WHERE l.expires {less} now() OR l.holder = excluded.holder RETURNING holder
INSERT INTO t (id, holder) SELECT <id>, <who> WHERE NOT EXISTS (SELECT 1 FROM t WHERE {test})
UPDATE t SET holder = <who>, expires = {time} WHERE id = <id> AND {test} RETURNING holder, n, expires > now()
UPDATE t SET n = n + 1 WHERE id = <id>|UPDATE t SET n = <n> WHERE {test}|UPDATE t SET id = <id> WHERE id = <id>
UPDATE t SET expires = {time} WHERE id = <id>|UPDATE t SET n = (SELECT max(n) FROM t) WHERE id = <id> RETURNING n
DELETE FROM t WHERE id = <id> AND {test} RETURNING id|DELETE FROM t WHERE {test}
SELECT id, holder, n, {test} FROM t ORDER BY id|SELECT count(*), min(holder), max(expires) {less} now() FROM t
SELECT n, {test} FROM t WHERE id = <id> FOR UPDATE|SELECT id FROM t WHERE {test} ORDER BY id DESC FOR UPDATE {policy}
SELECT id FROM t WHERE {test} ORDER BY holder, 1 LIMIT 1 FOR UPDATE {policy}|SELECT id FROM t ORDER BY expires, id"""
TABLES = """LOCK t IN {mode} MODE|LOCK TABLE t IN {mode} MODE NOWAIT|SELEC 1|SELECT * FROM extra|SELECT 1 / 0
CREATE TABLE IF NOT EXISTS extra (a int)|CREATE TABLE extra (a int)|INSERT INTO log (entry) VALUES (<who>) RETURNING *
INSERT INTO t (id) VALUES (<id>); SELECT count(*) FROM t|INSERT INTO t (id, n) VALUES (<id>, NULL)"""
LOCKS = """BEGIN|COMMIT|ROLLBACK|SELECT 1 / 0|SELECT pg_advisory_unlock_all()|SELECT pg_advisory_unlock({key})
SELECT pg_{try}advisory_{xact}lock{shared}({key})|SELECT pg_{try}advisory_{xact}lock{shared}({key}) AS got, 1
SELECT pg_{try}advisory_lock{shared}({key})|SELECT pg_advisory_unlock{shared}({key})
INSERT INTO t (id) VALUES (<id>) ON CONFLICT (id) DO UPDATE SET n = n + 1
SELECT pg_try_advisory_lock({key}) OR pg_try_advisory_lock({key})|SELECT * FROM pg_{try}advisory_lock({key})
SELECT CASE WHEN pg_try_advisory_lock({key}) THEN pg_advisory_lock({key})::text END|DISCARD ALL
SELECT 1 WHERE <n> > 0 AND pg_try_advisory_lock({key})|SELECT pg_advisory_unlock({key})::int / 1
SELECT pg_try_advisory_lock({key}), pg_advisory_unlock({key})
SELECT classid::int8, objid::int8, objsubid, mode, granted, pid = pg_backend_pid() FROM pg_locks \
WHERE locktype = 'advisory' ORDER BY 1, 2, 3, 4, 5, 6"""
SAVEPOINTS = """BEGIN; SAVEPOINT a|SAVEPOINT a|SAVEPOINT b|ROLLBACK TO a|ROLLBACK TO a|ROLLBACK TO b|RELEASE a|COMMIT
BEGIN; SAVEPOINT b|SELECT 1 / 0|SELECT pg_try_advisory_xact_lock(<id>)|SELECT id, n FROM t ORDER BY id
INSERT INTO t (id) VALUES (<id>)|UPDATE t SET n = n + 1 WHERE id = <id>|DELETE FROM t WHERE id = <id>|SHOW lock_timeout
SET lock_timeout = '<hours>0h'|SET LOCAL lock_timeout = '<hours>0h'|CREATE UNIQUE INDEX one ON t (n) WHERE n > 0"""
PARTS = {
    "time": "now();now() + interval '<hours> hours';current_timestamp - make_interval(hours => <small>);'epoch';"
    "now() + <small> * interval '1 hour';now() + <span>;'infinity';clock_timestamp() + (<text> || ' h')::interval",
    "test": "holder = <who>;holder IS NULL;n {less} <n>;expires {less} now();expires {less} clock_timestamp();"
    "expires + interval '<hours> h' {less} now();now() - expires {less} <span>;({test} OR {test});NOT {test}",
    "less": "<;<=;>;>=",
    "policy": ";;NOWAIT;SKIP LOCKED",
    "mode": "ACCESS SHARE;ROW SHARE;ROW EXCLUSIVE;SHARE UPDATE EXCLUSIVE;SHARE;SHARE ROW EXCLUSIVE;EXCLUSIVE;"
    "ACCESS EXCLUSIVE",
    "key": "<id>;1;1;1;-5000000000;0, 1;hashtext('leader')",
    "try": ";try_",
    "xact": ";xact_",
    "shared": ";_shared",
    "int": "<n>::int;7;-2;2147483647;NULL::int;({int} {plus} {int});({int} % {int});length({string});"
    "hashtext({string});"
    "coalesce({int}, {int});greatest({int}, {int});CASE WHEN {bool} THEN {int} ELSE 0 END;{float}::int;{bool}::int;"
    "CASE {int} WHEN 7 THEN 1 END;(SELECT {int} WHERE {bool});'12'::smallint;(- {int})",
    "plus": "+;-;*;/",
    "float": "2.5;(-0.5);3.5::float8;({int} * 0.5);extract(epoch FROM {interval});extract(epoch FROM {date})",
    "string": "'a';'B';'it''s';'';'a rather long name of a lock, ü';<who>::text;({string} || {int});{bool}::text;"
    "({string} || {string});'abc'::varchar(2);least({string}, 'b');'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'::uuid::text",
    "bool": "true;NULL::bool;'no'::bool;({int} {less} {int});({string} {less} {string});({bool} AND {bool});"
    "({bool} OR {bool});(NOT {bool});({int} IN (7, {int}));({int} NOT IN (7, {int}));({bool} IS NOT TRUE);"
    "({int} IS DISTINCT FROM {int});({date} {less} {date});({interval} {less} {interval});({int} = {float});"
    "EXISTS (SELECT 1 WHERE {bool});({string} IS NULL)",
    "interval": "interval '1.5 s';interval '2' second;<span>::interval;'00:01:30'::interval;interval '1 min -250 ms';"
    "make_interval(secs => 0.25, mins => 2);({interval} * 2);(interval '1 s' / 4);({interval} - {interval})",
    "date": "timestamptz '2001-02-03 04:05:06.5+02';'1999-12-31T23:59:59'::timestamp;to_timestamp(86400);"
    "({date} + {interval});({date} - {interval});({date} AT TIME ZONE 'UTC');greatest({date}, {date})",
}
VALUES = {
    "id": [1, 1, 1, 2],
    "who": ["a", "b", "a", "b", "c", None],
    "n": [0, 1, 2],
    "small": [0, 1, 2],
    "text": ["1", "2"],
    "span": ["1 hour", "0 days 7200 seconds 0 microseconds"],
}


def templates_of(text):
    return re.split(r"\||\n", text)


def generate(random, template):
    """Return a statement and its arguments. Values are either literals or parameters."""
    depth = 0
    while "{" in template:
        depth += 1
        options = {name: [o for o in text.split(";") if depth < 4 or "{" not in o] for name, text in PARTS.items()}
        template = re.sub(r"\{(\w+)\}", lambda part, options=options: random.choice(options[part[1]]), template)
    has_parameters = random.random() < 0.5 and ";" not in template
    arguments = []

    def fill(part):
        if part[1] == "hours":
            return str(random.randint(1, 3))
        value = random.choice(VALUES[part[1]])
        if has_parameters:
            arguments.append(value)
            return f"${len(arguments)}"
        return "NULL" if value is None else repr(value)

    return re.sub(r"<([a-z]+)>", fill, template), tuple(arguments)
