"""Ways to elect through psycopg. Each is right, and has one mistake with wrong=true."""

import time

from conclave import Param, Party, PostgresServer, Program

URL = "postgresql://app:secret@localhost/app"


class Plain(Program):
    """The mistake: the lock ends with its statement."""

    store = Party("postgres", actor=PostgresServer)
    wrong = Param(False)
    claims = ("uniqueness",)

    def query(self, key="%s"):
        return f"SELECT pg_try_advisory{'_xact' * self.wrong}_lock({key})"

    def lead(self):
        self.leader = self.me
        time.sleep(1)
        self.leader = None

    def main(self):
        import psycopg

        with psycopg.connect(URL, autocommit=True) as database:
            while not database.execute(self.query(), [42]).fetchone()[0]:
                time.sleep(1)
            self.lead()


class Cancelling(Plain):
    """The mistake: it leads after it has given up waiting."""

    def main(self):
        import asyncio

        import psycopg

        async def elect():
            async with await psycopg.AsyncConnection.connect("dbname=app", autocommit=True) as database:
                try:
                    async with asyncio.timeout(1):
                        await database.execute("SELECT pg_advisory_lock(%s)", [42])
                except TimeoutError:
                    if not self.wrong:
                        return
                self.leader = self.me
                await asyncio.sleep(2)
                self.leader = None

        asyncio.run(elect())


class Nesting(Plain):
    """The mistake: the rollback to a savepoint releases the lock."""

    def main(self):
        import psycopg

        with psycopg.connect(URL, connect_timeout=2) as database, database.transaction():
            with database.transaction(force_rollback=self.wrong):
                database.execute("SELECT pg_advisory_xact_lock(hashtext(%s))", ["job"])
            self.lead()


class Idling(Plain):
    """The mistake: the server ends the idle session of the leader."""

    def main(self):
        import psycopg

        database = psycopg.connect(URL, options=f"-c idle_in_transaction_session_timeout={1 if self.wrong else 2}s")
        database.execute("SELECT pg_advisory_lock(1)")
        self.lead()
        database.close()


class Django(Plain):
    def main(self):
        from django.conf import settings

        settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "app"}})
        from django.db import connection

        with connection.cursor() as cursor:
            cursor.execute(self.query(), [42])
            if cursor.fetchone()[0]:
                self.lead()


class Alchemy(Plain):
    def main(self):
        import sqlalchemy as sa

        with sa.create_engine("postgresql+psycopg://app@localhost/app").connect() as connection:
            is_taken = connection.scalar(sa.text(self.query(":key")), {"key": 42})
            connection.commit()
            if is_taken:
                self.lead()


class AsyncAlchemy(Plain):
    def main(self):
        import asyncio
        from contextlib import suppress

        import sqlalchemy as sa
        from sqlalchemy.ext.asyncio import create_async_engine

        async def elect():
            async with create_async_engine("postgresql+psycopg://app@localhost/app").connect() as connection:
                with suppress(sa.exc.DataError):
                    async with connection.begin_nested():
                        await connection.execute(sa.text("SELECT 1 / 0"))
                is_taken = await connection.scalar(sa.text(self.query(":key")), {"key": 42})
                await connection.commit()
                if is_taken:
                    self.lead()

        asyncio.run(elect())
