"""Topics that open a fixed place in the manual, written as the links between its pages are."""

import re

from conclave.command.manual.pages import Section, anchor, pages, sections

_FORMER_PAGES = {
    "algorithms": ["models"],
    "bdd": ["engines#proofs-with-decision-diagrams"],
    "chance": ["quantities"],
    "ci": ["suites#continuous-integration"],
    "cluster": ["engines#more-than-one-machine"],
    "code": ["programs", "actors"],
    "compatibility-from-011-to-0120": ["upgrading"],
    "compatibility-from-earlier-versions": ["upgrading"],
    "diagrams": ["engines#proofs-with-decision-diagrams"],
    "files": ["program-reference#files-and-lock-files"],
    "imports": ["program-reference#imports-and-compiled-packages"],
    "language-part-2": ["time", "services", "bounds"],
    "machine": ["program-reference"],
    "messages": ["quantities#how-many-messages", "language#messages"],
    "mistakes": ["models#mistakes-that-real-systems-have-made"],
    "models-lost-writes": ["models#mistakes-that-real-systems-have-made"],
    "models-more-results-for-one-model": ["models"],
    "models-no-lasting-leader": ["models#mistakes-that-real-systems-have-made"],
    "models-two-chosen-values-in-paxos": ["models#mistakes-that-real-systems-have-made"],
    "models-two-leaders-at-once": ["models#mistakes-that-real-systems-have-made"],
    "network": ["program-reference#the-network-of-programs"],
    "play": ["models#elections-to-play-with"],
    "por": ["engines#partial-order-reduction"],
    "postgres": ["stores#postgresql"],
    "proofs-with-durations": ["internals#proofs-with-durations"],
    "python": ["suites#conclave-in-python"],
    "real-systems": ["time", "services", "bounds"],
    "reductions": ["engines#partial-order-reduction"],
    "system-model": ["faults#the-system-model"],
    "time-and-services": ["time", "services"],
    "timed-runs": ["time-reference#the-definition-of-time"],
    "timeouts": ["time#timeouts"],
    "verdicts-other-terms": ["glossary#words"],
}
"""The name of a page that has been released stays a topic."""

_ENGINES = {
    "auto": ["engines#several-at-once"],
    "bmc": ["engines#bounded-model-checking"],
    "every-n": ["proofs"],
    "explorer": ["engines#all-states-one-by-one"],
    "induction": ["engines#proofs-without-a-list-of-states"],
    "pdr": ["engines#proofs-without-a-list-of-states"],
    "simulate": ["engines#random-runs"],
}
"""The engines that are not former pages, too."""

_REMEDIES = {
    "guards": ["language#rules-and-guards"],
    "heartbeat": ["time#heartbeats"],
    "model-error": ["unknown#a-model-error"],
}
"""Topics to which messages send the user for more than a definition."""

_SYNONYMS = {"refutation": ["verdicts#a-violation"], "symbolic-state": ["time-reference#ticks-and-zones"]}
"""Released topics for which the manual has another word."""

PLACES = _FORMER_PAGES | _ENGINES | _REMEDIES | _SYNONYMS

_CONTINUED_ON = {
    "bounds": "internals",
    "compatibility": "upgrading",
    "engines": "internals",
    "services": "time-reference",
    "suites": "suite-reference",
    "time": "time-reference",
    "time-reference": "internals",
    "unknown": "internals",
}
"""Where to look for a heading that a page lacks, so that a released topic such as "services timers" stays one."""


def places(topic: str) -> list[Section]:
    """Return what ``topic`` names as a page, as one of the ``PLACES``, or as a page followed by a heading."""
    name = re.sub(r"^docs/|\.md\b", "", topic.lower())
    joined = re.sub("[ _]", "-", name)
    if joined in pages():
        return [pages()[joined]]

    name = re.sub(r"^output[ #]keys[ -]of\b.*", "output json", name)  # released headings, which the schema replaces
    links = PLACES.get(joined, [name.replace(" ", "#", 1)])
    return [section for link in links for section in linked(link)]


def linked(link: str) -> list[Section]:
    """Return the section that ``page#heading`` or ``page`` names, if there is one."""
    page, _, heading = link.partition("#")
    parts = [section for section in sections() if section.page == page]
    if heading:
        parts = [section for section in parts if anchor(section.heading) == anchor(heading)]
    if not parts and page in _CONTINUED_ON:
        return linked(f"{_CONTINUED_ON[page]}#{heading}")
    return parts[:1]
