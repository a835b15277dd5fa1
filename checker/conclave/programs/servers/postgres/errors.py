"""The two ways in which a statement fails: as in PostgreSQL, or because the model lacks something."""


class SqlError(Exception):
    """An error that PostgreSQL reports to the client, with its SQLSTATE."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class Unsupported(Exception):
    """Ends the check. The argument names what ``PostgresServer`` does not support."""
