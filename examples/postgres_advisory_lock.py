"""An advisory lock of PostgreSQL through pg8000. With wrong=true, the lock ends with its statement."""

import time

from conclave import Param, Party, PostgresServer, Program


class Worker(Program):
    store = Party("postgres", actor=PostgresServer)
    wrong = Param(False, "whether the lock belongs to the transaction instead of the session")
    claims = ("uniqueness",)

    def main(self):
        from pg8000.native import Connection

        self.database = Connection("postgres")  # kept: the garbage collector would close it, and end the lock
        function = "pg_try_advisory_xact_lock" if self.wrong else "pg_try_advisory_lock"
        while not self.database.run(f"SELECT {function}(hashtext(:name))", name="leader")[0][0]:
            time.sleep(1)
        self.leader = self.me
