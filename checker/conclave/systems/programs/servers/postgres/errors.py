"""The two ways in which a statement fails: as in PostgreSQL, or because the model lacks something."""


class SqlError(Exception):
    """An error that PostgreSQL reports to the client, with its SQLSTATE."""

    def __init__(self, code: str, message: str, constraint: str = "") -> None:
        super().__init__(message)
        self.code = code
        self.constraint = constraint

    def response(self, severity: str) -> bytes:
        """Return the body of an ErrorResponse."""
        fields = {"S": severity, "V": severity, "C": self.code, "M": str(self), "n": self.constraint}
        return "".join(f"{code}{text}\0" for code, text in fields.items() if text).encode() + b"\0"


class Unsupported(Exception):
    """Ends the check. The argument names what ``PostgresServer`` does not support."""
