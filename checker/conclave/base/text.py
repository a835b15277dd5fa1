"""Sentences that keep their parts, so that no later stage has to search or edit their characters.

Reasons, scopes and notes are strings in the API, so these values are strings too. As such they have their usual
wording; ``render`` gives any other. An f-string or ``+`` loses the parts: join with ``Text``.
"""

from collections.abc import Callable, Mapping
from enum import Enum, auto
from typing import Self


class Context(Enum):
    """The circumstances in which a phrase may have another wording."""

    BRIEF = auto()
    """The line of an *unknown* without ``--verbose``."""
    SUITE = auto()
    """A difference from a suite, which comes without its run."""
    SHIPPED_MODEL = auto()
    """The reader does not edit the model."""
    WITNESS = auto()
    """The search is for a run that makes the property hold."""
    PROVED_BEYOND = auto()
    """A second proof has lifted the horizon."""
    STALL_STATED = auto()
    """The verdict's own line has the length of a stall."""
    LOWER_BOUND = auto()
    """A time may not be the worst case."""
    HEADLINE = auto()
    """The line of a violated property, which says in a few words what goes wrong."""


class Phrase(str):
    """Words that depend on the context."""

    wordings: Mapping[Context, str]

    def __new__(cls, usual: str, wordings: Mapping[Context, str] | None = None) -> Self:
        phrase = super().__new__(cls, usual)
        phrase.wordings = wordings or {}
        return phrase


class Text(str):
    """A concatenation that keeps its parts."""

    parts: tuple[str, ...]

    def __new__(cls, *pieces: str) -> Self:
        text = super().__new__(cls, "".join(pieces))
        text.parts = tuple(part for piece in pieces for part in parts_of(piece))
        return text


class Summarized(Text):
    """An explanation with a brief form, which the terminal prints in its place unless ``--verbose`` is given."""

    brief: str

    def __new__(cls, explanation: str, brief: str) -> Self:
        text = super().__new__(cls, explanation)
        text.brief = brief
        return text

    def __getnewargs__(self) -> tuple[str, str]:  # type: ignore[override]
        return str(self), self.brief


def brief_of(text: str) -> str:
    return text.brief if isinstance(text, Summarized) else text


def parts_of(text: str) -> tuple[str, ...]:
    return text.parts if isinstance(text, Text) else (text,)


def map_parts(function: Callable[[str], str], text: str) -> str:
    return Text(*map(function, parts_of(text)))


def render(text: str, context: Context) -> str:
    """Word the phrases of ``text`` for a context. The other parts stay values."""
    return map_parts(lambda part: part.wordings.get(context, part) if isinstance(part, Phrase) else part, text)


def with_headline(sentence: str, headline: str) -> str:
    """Return a sentence that the line of a verdict replaces. With an empty headline, that line needs no words of it."""
    return Phrase(sentence, {Context.HEADLINE: render(headline, Context.HEADLINE)})


def headline_of(text: str) -> str:
    return next((render(part, Context.HEADLINE) for part in parts_of(text) if _has_headline(part)), "")


def beyond_headline(text: str) -> str:
    """Return the sentences of ``text`` that no headline replaces."""
    return "".join(part for part in parts_of(text) if not _has_headline(part)).lstrip(". ")


def _has_headline(part: str) -> bool:
    return isinstance(part, Phrase) and Context.HEADLINE in part.wordings


def join_clauses(*clauses: str) -> str:
    """Join the clauses that are not empty with semicolons."""
    pieces = [piece for clause in clauses if clause for piece in ("; ", clause)]
    return Text(*pieces[1:])


def join_sentences(first: str, second: str) -> str:
    """Join two sentences. The first may be the user's, and lack its full stop."""
    return Text(first, " " if first.endswith(".") else ". ", second)
