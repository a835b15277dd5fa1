"""A lease row in PostgreSQL. With wrong=true, a node reads and then writes in one transaction, without a row lock."""

import time

from conclave import Param, Party, PostgresServer, Program


class Database(PostgresServer):
    schema = "CREATE TABLE lease (holder int, expires timestamptz); INSERT INTO lease VALUES (NULL, 'epoch')"


class Worker(Program):
    store = Party("postgres", actor=Database)
    wrong = Param(False, "whether FOR UPDATE is missing")
    claims = ("uniqueness",)

    def main(self):
        from pg8000.native import Connection

        run = Connection("postgres").run
        lock = "" if self.wrong else "FOR UPDATE"
        while True:
            if is_free := run(f"BEGIN; SELECT holder = {self.me} OR expires < now() FROM lease {lock}")[0][0]:
                run(f"UPDATE lease SET holder = {self.me}, expires = now() + interval '3 seconds'")
            run("COMMIT")
            self.leader = self.me if is_free else None
            time.sleep(1)
