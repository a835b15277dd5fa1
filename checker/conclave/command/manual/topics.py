"""Which definitions and sections of the manual answer a word."""

import difflib
import re
from dataclasses import dataclass, field

from conclave.base.errors import UsageError
from conclave.command.manual.definitions import Definition, Rank, definitions
from conclave.command.manual.pages import Section, pages, sections
from conclave.command.manual.places import PLACES, places


@dataclass(frozen=True)
class HelpMatch:
    """What a word opens.

    sections: the best one first.
    related: sections that have a defined word as their heading.
    is_mention: whether the section only uses the word.
    similar: the names that differ from the word only in their case.
    """

    definitions: list[Definition] = field(default_factory=list)
    sections: list[Section] = field(default_factory=list)
    related: list[Section] = field(default_factory=list)
    is_mention: bool = False
    similar: list[str] = field(default_factory=list)


def exact_answer(topic: str) -> HelpMatch:
    """Return the definitions of exactly this word, and the places that have it as their name; perhaps neither."""
    word = topic.removeprefix("@").removesuffix("()")
    matching = [one for one in _defined() if _plain(one.word) == _plain(word)]
    names = [one for one in matching if one.is_name]
    entries = [one for one in matching if one.is_entry]
    terms = [one for one in matching if not one.is_name and not one.is_entry]

    spelled = [name for name in names if name.word == word] or names
    similar = [name.word for name in names if name not in spelled]
    is_name = any(name.word == word for name in names)
    if is_name and topic != word.lower():
        return HelpMatch(spelled, similar=similar)

    if is_name:  # "next_" asks for the operator, and only "next" for the label
        entries = [entry for entry in entries if entry.word == word]

    # An option that is asked for without its dashes follows the term of that name.
    options = [name for name in spelled if name.word.startswith("-") and name.word != word]
    found = _distinct([*entries, *(name for name in spelled if name not in options), *terms, *options])
    opened = places(topic)
    known = [*opened, *(definition.section for definition in found)]
    related = [section for section in _heading(topic).sections if section not in known]
    return HelpMatch(found, opened, related, similar=similar)


def find_topic(topic: str) -> HelpMatch:
    """Return the most specific answer to ``topic``. Raise ``UsageError`` if it occurs nowhere."""
    searches = (
        exact_answer,
        _marks,
        _other_form,
        _page,
        _heading,
        _part_of_term,
        _part_of_heading,
        _first_cell,
        _step_of_timeout,
        _term_in_phrase,
        _mention,
    )
    for search in searches:
        answer = search(topic)
        if answer.definitions or answer.sections:
            return answer

    known = [*pages(), *PLACES, *(one.word for one in _defined())]
    known += [section.heading.lower() for section in sections()]
    close = difflib.get_close_matches(topic, known, 1)
    hint = f"; did you mean {close[0]}?" if close else ";"
    raise UsageError(f"the documentation has no topic {topic}{hint} conclave help lists the pages")


def other_meanings(model: str) -> HelpMatch:
    """Return the definitions of a model's name, and as ``related`` the sections that have it in their heading."""
    exact = exact_answer(model)
    headed = [section for section in sections() if _occurrences(model, section.heading)]
    return HelpMatch(exact.definitions, related=[*dict.fromkeys([*exact.sections, *headed])])


def _marks(topic: str) -> HelpMatch:
    """Find each mark in a piece of a diagram, such as "├╌╌✗"."""
    if any(char.isalnum() for char in topic):
        return HelpMatch()
    return HelpMatch(_distinct([term for mark in topic for term in _terms() if term.word == mark]))


def _page(topic: str) -> HelpMatch:
    return HelpMatch(sections=[page for name, page in pages().items() if _stems(name) == _stems(topic)])


def _heading(topic: str) -> HelpMatch:
    return HelpMatch(sections=[section for section in sections() if _stems(section.heading) == _stems(topic)])


def _other_form(topic: str) -> HelpMatch:
    """Find "tie" for "ties", and "vacuous" for "vacuously"."""
    return HelpMatch(_distinct([one for one in _defined() if _stems(one.word) == _stems(topic)]))


def _first_cell(topic: str) -> HelpMatch:
    """Find the rows of tables that begin with the word, such as those of options and keys."""
    return HelpMatch([one for one in definitions() if _plain(one.word) == _plain(topic)])


def _step_of_timeout(topic: str) -> HelpMatch:
    """Explain "stand_early" and "stand_together", whatever the model calls its timeout."""
    if topic.endswith(("_early", "_together", "_at_once")):
        return HelpMatch(sections=places("time-reference#ways-to-expire"))
    return HelpMatch()


def _part_of_term(topic: str) -> HelpMatch:
    """Find "quiescent state" for "quiescent"."""
    return HelpMatch(_distinct([term for term in _terms() if _occurrences(topic, term.word)]))


def _term_in_phrase(topic: str) -> HelpMatch:
    """Find "up to the horizon" for "holds up to the horizon": the longest term, if it is most of the phrase."""
    found = [term for term in _terms() if _occurrences(term.word, topic) and 2 * len(term.word) > len(topic)]
    return HelpMatch(sorted(found, key=lambda term: -len(term.word))[:1])


def _part_of_heading(topic: str) -> HelpMatch:
    """Return the section with the shortest heading that contains the word."""
    found = [section for section in sections() if _occurrences(topic, section.heading)]
    return HelpMatch(sections=sorted(found, key=lambda section: len(section.heading))[:1])


def _mention(topic: str) -> HelpMatch:
    most = max(sections(), key=lambda section: _occurrences(topic, section.own_text))
    if not _occurrences(topic, most.own_text):
        return HelpMatch()
    return HelpMatch(sections=[most], is_mention=True)


def _defined() -> list[Definition]:
    """Return each word's entry in the glossary, and its best other definition. A first cell is too weak to count."""
    best: dict[tuple[str, bool, bool], Definition] = {}
    for one in sorted(definitions(), key=lambda one: one.rank):
        if one.rank < Rank.FIRST_CELL:
            best.setdefault((one.word, one.is_name, one.is_entry), one)
    return list(best.values())


def _terms() -> list[Definition]:
    return [one for one in _defined() if not one.is_name]


def _distinct(found: list[Definition]) -> list[Definition]:
    """Keep a passage once, although it defines several of the words."""
    first: dict[str, Definition] = {}
    for one in found:
        first.setdefault(one.text, one)
    return list(first.values())


def _plain(text: str) -> str:
    """Return the words of a text in lower case, without punctuation, markup and underscores; or a mark, such as ✗."""
    return " ".join(re.findall(r"[^\W_]+", text.lower())) or text


def _stems(text: str) -> str:
    """Return the words without the endings of plurals and adverbs, so that "majorities" matches "majority"."""
    singular = re.sub(r"(?<=\w\w)ies\b", "y", _plain(text))
    return re.sub(r"(?<=sh|ch|ss)es\b|(?<=\w\w)(s?ly|(?<!s)s)\b", "", singular)


def _occurrences(topic: str, text: str) -> int:
    if not _stems(topic):
        return 0
    return len(re.findall(rf"\b{re.escape(_stems(topic))}\b", _stems(text)))
