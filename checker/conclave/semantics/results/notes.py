"""The notes that a later stage revises or selects. It finds them by their class, so their wording is free."""

from pathlib import Path

from conclave.base.text import Summarized, Text


class DetailNote(Text):
    """How a result was found, which limits no verdict. The terminal shows it only with ``--verbose``."""


class AuthorNote(Summarized):
    """Helps only someone who can edit the model. Of a shipped one, the terminal shows it only with ``--verbose``."""


class AlmostSureNote(Summarized):
    """Says that a property holds with probability 1. That is news only beside a violation."""


class AssumptionNote(str):
    """Repeats one of ``Run.assumptions``."""


class NeverEnabledNote(AuthorNote):
    """Names the rules that a search has found disabled in all states, or the timeouts that never expire."""


class BackstopNote(str):
    """Says that work which is budgeted by counts has ended by the clock."""


class TimeNote(str):
    """How long a check took. ``work`` says what was done in that time."""

    seconds: float
    work: tuple[str, ...]


class CertificateNote(str):
    path: Path


def assumption_note(assumption: str) -> str:
    return AssumptionNote(f"assumed: {assumption}")


def time_note(seconds: float, *work: str) -> str:
    note = TimeNote(", ".join([*work, f"{seconds:.2f} s in all"]))
    note.seconds = seconds
    note.work = work
    return note


def certificate_note(path: Path, text: str = "") -> str:
    note = CertificateNote(text or f"the certificate is in {path}")
    note.path = path
    return note
