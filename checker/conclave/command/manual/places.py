"""Topics that open a fixed place in the manual, written as the links between its pages are."""

import re

from conclave.command.manual.pages import Section, anchor, pages, sections

_ENGINES = {
    "auto": "engines#several-at-once",
    "bdd": "engines#proofs-with-decision-diagrams",
    "bmc": "engines#bounded-model-checking",
    "every-n": "proofs",
    "explorer": "engines#all-states-one-by-one",
    "induction": "engines#proofs-without-a-list-of-states",
    "pdr": "engines#proofs-without-a-list-of-states",
    "por": "engines#partial-order-reduction",
    "simulate": "engines#random-runs",
}

_REMEDIES = {
    "claims": "language#claims",
    "cluster": "engines#more-than-one-machine",
    "guards": "language#rules-and-guards",
    "heartbeat": "time#heartbeats",
    "model-error": "unknown#a-model-error",
    "postgres": "stores#postgresql",
}
"""Topics to which messages send the user for more than a definition."""

_OTHER_TOOLS = {
    "ipython": "suites#in-a-notebook",
    "jupyter": "suites#in-a-notebook",
    "promela": "language-reference#known-from-tla-or-promela",
    "spin": "language-reference#known-from-tla-or-promela",
    "tla": "language-reference#known-from-tla-or-promela",
    "tla+": "language-reference#known-from-tla-or-promela",
    "tlc": "language-reference#known-from-tla-or-promela",
}
"""The names of other tools, with the section for those who know them."""

PLACES = _ENGINES | _REMEDIES | _OTHER_TOOLS


def places(topic: str) -> list[Section]:
    """Return what ``topic`` names as a page, as one of the ``PLACES``, or as a page followed by a heading."""
    name = re.sub(r"^docs/|\.md\b", "", topic.lower())
    joined = re.sub("[ _]", "-", name)
    if joined in pages():
        return [pages()[joined]]

    return linked(PLACES.get(joined, name.replace(" ", "#", 1)))


def linked(link: str) -> list[Section]:
    """Return the section that ``page#heading`` or ``page`` names, if there is one."""
    page, _, heading = link.partition("#")
    parts = [section for section in sections() if section.page == page]
    if heading:
        parts = [section for section in parts if anchor(section.heading) == anchor(heading)]
    return parts[:1]
