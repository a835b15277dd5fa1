"""The gallery: a page for each shipped model and mistake, and their index. Start with ``write_gallery``.

A page has the text of ``conclave help NAME``, and adds the source and what ``gallery_exhibits.py`` makes: a picture,
the verdicts of that check, and a page to play with.
"""

import shutil
from collections.abc import Iterator, Mapping
from html import escape
from pathlib import Path
from typing import NamedTuple

from conclave.command.manual.gallery import SOURCE, join_sections, link, model_sections, summary_text
from conclave.command.manual.gallery_relatives import (
    base_of,
    family_of,
    file_of,
    main_model_of,
    mistakes,
    models,
    shipped,
    short_form_of,
    source_of,
)
from conclave.command.manual.gallery_suites import RunArguments, configurations_of, first_question_of, parameters_of
from conclave.command.manual.gallery_verdicts import cell
from conclave.semantics.results.verdict import BOUNDED_SIGN
from website.gallery_exhibits import Exhibit, exhibits_of

Exhibits = Mapping[RunArguments, Exhibit]


class Challenge(NamedTuple):
    question: RunArguments
    task: str


CHALLENGES = (
    Challenge(RunArguments("bully", ("n=3", "crashes=1", "restarts=1")), "make two nodes lead in four steps"),
    Challenge(RunArguments("chang-roberts", ("n=3", "crashes=1")), "prevent the election with one crash"),
    Challenge(RunArguments("randomized", ("n=2",)), "make both nodes choose the same number forever"),
    Challenge(
        RunArguments("lease", ("n=2", "fencing=false", "pauses=1")), "pause the leader, and let it write too late"
    ),
    Challenge(RunArguments("raft", ("n=3", "crashes=1")), "elect two leaders in one term; you will fail"),
)

_GROUPS = {
    "Further classic elections": "garcia-molina invitation franklin hirschberg-sinclair peterson itai-rodeh echo",
    "Majorities": "raft etcd paxos zookeeper",
    "Leases and locks": "lease row-lease read-lease kubernetes client-go lock latch redlock",
    "Database failover": "patroni sentinel promotion",
}
"""The families of models under each heading of the index."""

_HEADLINES = ("uniqueness", "termination", "recovery")
_COMPARED = {"no fault": ("n=3",), "one crash": ("n=3", "crashes=1")}
"""The columns in which the index compares the five algorithms."""

_PLACE_OF_INVITATION = "<!-- the site links a playable run here -->"
"""A line of the README, which cannot itself link to a generated page."""

_STYLE = '<link rel="stylesheet" href="gallery.css">'


def write_gallery(source: Path, files: Path, *, pictures: bool = True) -> None:
    """Write the Markdown into ``source``, and what the site takes as it is into ``files``.

    pictures: whether to run the checks that give the pictures and the pages to play with.

    Raise ``GalleryError`` if a model has no picture.
    """
    exhibits = exhibits_of(_questions()) if pictures else {}
    for folder in (source, files):
        (folder / "gallery").mkdir(parents=True, exist_ok=True)
    shutil.copyfile(Path(__file__).with_name("gallery.css"), files / "gallery" / "gallery.css")

    (source / "gallery" / "index.md").write_text(index_page(exhibits), "utf-8")
    for name in shipped():
        (source / "gallery" / f"{name}.md").write_text(model_page(name, exhibits), "utf-8")
    write_exhibits(files / "gallery", exhibits)


def with_invitation(front_page: str, *, pictures: bool) -> str:
    """Return the README with links to the first challenge, if the site has its page, and to the gallery."""
    question, task = CHALLENGES[0]
    play = (
        f"**[Play the Bully election in your browser](docs/gallery/{play_file(question)})**, with nothing to install: "
        f"let a node crash and restart, and try to {task}. "
    )
    return front_page.replace(
        _PLACE_OF_INVITATION, f"{play if pictures else ''}The [gallery](docs/gallery/index.md) shows every model."
    )


def write_exhibits(folder: Path, exhibits: Exhibits) -> None:
    for question, exhibit in exhibits.items():
        stem = _stem(question)
        texts = {f"{stem}.svg": exhibit.picture, f"{stem}.narrow.svg": exhibit.narrow_picture}
        for name, text in (texts | {play_file(question): exhibit.page}).items():
            if text:
                (folder / name).parent.mkdir(exist_ok=True)
                (folder / name).write_text(text, "utf-8")


def page_of_source(path: str | Path) -> str | None:
    """Return the page that stands for a file of the checkout: ``gallery/bully.md`` for ``models/bully.py``."""
    name = main_model_of(Path(path))
    return None if name is None else f"gallery/{name}.md"


def play_file(question: RunArguments) -> str:
    return f"{_stem(question)}.html"


def _stem(question: RunArguments) -> str:
    words = [question.name, *question.parameters, *question.properties]
    return "runs/" + "".join(char if char.isalnum() else "-" for char in "-".join(words))


def _classics() -> list[str]:
    return [name for name in models() if short_form_of(name)]


def _election(name: str) -> RunArguments:
    """Return the check whose picture shows one of the five algorithms electing a leader."""
    return RunArguments(name, ("n=3",), ("uniqueness",))


def _questions() -> Iterator[RunArguments]:
    yield from map(first_question_of, shipped())
    yield from (challenge.question for challenge in CHALLENGES)
    for name in _classics():
        yield _election(name)
        yield from (RunArguments(name, parameters) for parameters in _COMPARED.values())


# The page of a model.


def model_page(name: str, exhibits: Exhibits) -> str:
    """Return the Markdown of a model's page. It leaves out what is missing from ``exhibits``."""
    title, *others = model_sections(name).items()
    sections = dict([title])
    question = first_question_of(name)
    if question in exhibits:
        sections["A run"] = "\n\n".join(_run(question, exhibits[question]))
        sections["Play with it"] = "\n\n".join(_play(question, exhibits))

    sections |= others
    for shown in filter(None, (short_form_of(name), name)):
        sections[SOURCE] += f"\n\n```{{code-block}} python\n:caption: {file_of(shown)}\n\n{source_of(shown)}```"
    return f"{join_sections(sections)}\n\n{_STYLE}\n"


def _run(question: RunArguments, exhibit: Exhibit) -> Iterator[str]:
    is_bounded = any(marked.startswith(BOUNDED_SIGN) for marked in exhibit.verdicts)
    yield f"`{question.command}` has these verdicts" + (
        f", and may widen the limits of a {BOUNDED_SIGN}:" if is_bounded else ":"
    )
    yield "\n".join(f"- {cell(marked)}: {cell(outcome)}" for marked, outcome in exhibit.verdicts.items())
    if exhibit.assumptions:
        yield f"The proofs assume: {cell('; '.join(exhibit.assumptions))}."
    yield _figure(question, is_narrow=False)


def _figure(question: RunArguments, is_narrow: bool) -> str:
    stem = _stem(question)
    narrow = f"{stem}.narrow.svg"
    shown = narrow if is_narrow else f"{stem}.svg"
    return (
        f'<figure class="run"><a href="{stem}.svg"><picture><source media="(max-width: 46em)" srcset="{narrow}">'
        f'<img src="{shown}" alt="The sequence diagram of a run of {escape(question.configuration)}"></picture></a>'
        f"<figcaption><code>{escape(question.command)} --picture run.svg</code></figcaption></figure>"
    )


def _play(question: RunArguments, exhibits: Exhibits) -> Iterator[str]:
    command = f"`conclave explore {question.configuration}`"
    if exhibits[question].page:
        yield f"[Choose each step in your browser]({play_file(question)}), as {command} lets you."
    else:
        yield f"{cell(exhibits[question].why_no_page)}\nOn your own machine, {command} lets you choose each step."
    yield from (
        _challenge(one) for one in CHALLENGES if one.question.name == question.name and one.question in exhibits
    )


def _challenge(challenge: Challenge) -> str:
    question = challenge.question
    return f"[Play `{question.configuration}`]({play_file(question)}), and try to {challenge.task}."


# The index.


def index_page(exhibits: Exhibits) -> str:
    introduction = (
        f"Conclave ships {len(models())} models and {len(mistakes())} mistakes.\n"
        "`conclave run NAME` checks one, and `conclave help NAME` shows the text of its page."
    )
    sections = {"Gallery": introduction, "The five algorithms": "\n\n".join(_five_algorithms(exhibits))}
    challenges = [one for one in CHALLENGES if one.question in exhibits]
    if challenges:
        sections["Challenges"] = "\n".join(f"- {_challenge(challenge)}" for challenge in challenges)

    groups = {"Their short forms and variants": " ".join(_classics()), **_GROUPS}
    known = " ".join(groups.values()).split()
    groups["Other models"] = " ".join(dict.fromkeys(family_of(one) for one in models() if family_of(one) not in known))
    for heading, families in groups.items():
        if names := [name for family in families.split() for name in _members(family) if name not in _classics()]:
            sections[heading] = "\n".join(f"- {link(name)}: {summary_text(name)}" for name in names)
    sections["Mistakes"] = "\n\n".join(_mistakes())

    order = [name for families in groups.values() for family in families.split() for name in _members(family)]
    toctree = "\n".join(["```{toctree}", ":hidden:", *dict.fromkeys([*_classics(), *order, *mistakes()]), "```"])
    return f"{join_sections(sections)}\n\n{toctree}\n\n{_STYLE}\n"


def _members(family: str) -> list[str]:
    return sorted((name for name in models() if family_of(name) == family), key=lambda name: name != family)


def _five_algorithms(exhibits: Exhibits) -> Iterator[str]:
    if exhibits:
        yield (
            "Each picture is an election among three nodes.\n"
            "The verdicts are those of `conclave run NAME n=3`, without and with `crashes=1`.\n"
            "✓ is proved for that configuration, ◐ holds within limits, and ✗ is violated."
        )
    yield '<div class="algorithms">'
    for name in _classics():
        yield from ('<div class="algorithm">', f"**{link(name)}**", summary_text(name))
        if exhibits:
            yield from (
                _comparison(name, exhibits),
                "\n".join(_remarks(name, exhibits)),
                _figure(_election(name), is_narrow=True),
            )
        yield "</div>"
    yield "</div>"


def _comparison(name: str, exhibits: Exhibits) -> str:
    """Return the table of an algorithm's verdicts."""
    columns = [exhibits[RunArguments(name, parameters)] for parameters in _COMPARED.values()]
    rows = [["", *_COMPARED], ["---"] * (1 + len(_COMPARED))]
    rows += ([prop, *(_mark(prop, exhibit) for exhibit in columns)] for prop in _HEADLINES)
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)


def _remarks(name: str, exhibits: Exhibits) -> Iterator[str]:
    """Yield what the proofs of an algorithm assume, and the reasons that its suite gives for not terminating."""
    assumed = (one for parameters in _COMPARED.values() for one in exhibits[RunArguments(name, parameters)].assumptions)
    if text := "; ".join(dict.fromkeys(assumed)):
        yield f"Assumed: {cell(text)}."
    for column, parameters in _COMPARED.items():
        reasons = (
            one.because.get("termination") for one in configurations_of(name) if parameters_of(one) == parameters
        )
        if reason := next(filter(None, reasons), None):
            yield f"✗ with {column}: {cell(reason.rstrip('.'))}."


def _mark(name: str, exhibit: Exhibit) -> str:
    """Return the mark of a property, with the limits of a proof."""
    marked = next(marked for marked in exhibit.verdicts if marked.partition(" ")[2] == name)
    return cell(f"{marked.partition(' ')[0]} {exhibit.verdicts[marked].partition(' ')[2]}")


def _mistakes() -> Iterator[str]:
    yield "Each has the bug of a real system, or leaves out one rule of an algorithm."
    for base in dict.fromkeys(map(base_of, mistakes())):
        yield f"### In {base}"
        yield "\n".join(f"- {link(name)}: {summary_text(name)}" for name in mistakes() if base_of(name) == base)
