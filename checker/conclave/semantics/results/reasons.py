"""The parts of the reason for an *unknown*.

``--json`` and ``--verbose`` have the whole reason. A default result has only the problem, and makes a command of the
first remedy that is a ``Rerun``.
"""

from typing import Self

from conclave.base.text import Context, Phrase, Text, render


def detail(text: str, instead: str = "") -> Phrase:
    """Return words that a default result leaves out, or replaces."""
    return Phrase(text, {Context.BRIEF: instead})


def brief_reason(text: str) -> str:
    """Return the wording of a default result."""
    return render(text, Context.BRIEF)


class Rerun(Phrase):
    """A remedy that needs no edit of the model, but these ``settings`` and ``options`` in the user's command."""

    settings: tuple[str, ...]
    options: tuple[tuple[str, ...], ...]
    """Each begins with its flag. ``--wider`` and ``--races`` have no value, and ask for more than the user has.

    ``--settled`` stands for leaving that option out.
    """

    def __new__(cls, text: str, *options: tuple[str, ...], settings: tuple[str, ...] = (), instead: str = "") -> Self:
        rerun = super().__new__(cls, text, {Context.BRIEF: instead})
        rerun.settings = settings
        rerun.options = options
        return rerun


class Remedies(Phrase):
    """The alternative ways to go on."""

    options: tuple[str, ...]

    def __new__(cls, *options: str) -> Self:
        in_suite = ", or ".join(render(option, Context.SUITE) for option in options)
        remedies = super().__new__(cls, ", or ".join(options), {Context.BRIEF: "", Context.SUITE: in_suite})
        remedies.options = options
        return remedies


class HowToBound(Remedies):
    """The remedy for what keeps growing, against which more time or memory is of no use."""


class TimeSpent(Phrase):
    """The clause on what has taken most of the time."""


class Preamble(Phrase):
    """What live runs have shown, before the reason why there is no proof."""

    finding: str

    def __new__(cls, finding: str) -> Self:
        preamble = super().__new__(cls, f"{finding}. No proof: ", {Context.BRIEF: ""})
        preamble.finding = finding
        return preamble

    def __getnewargs__(self) -> tuple[str]:
        return (self.finding,)


def with_remedies(problem: str, *options: str) -> str:
    return Text(problem, detail("; "), Remedies(*options))


SEARCH_ON = Rerun("add --exhaustive to search on", ("--exhaustive",))
ON_DISK = Rerun("go on with --disk DIR", ("--disk", "conclave-states"))
SEARCH_ON_DISK = Rerun(f"{SEARCH_ON}, with --disk DIR if need be", *SEARCH_ON.options, *ON_DISK.options)
COLD_START = Rerun("leave --settled out", ("--settled",))
WIDER = Rerun("try --wider 4", ("--wider",))
