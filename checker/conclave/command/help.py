"""``conclave help [TOPIC]``: show the documentation that is packaged with Conclave."""

import argparse
import difflib
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from importlib.resources import files
from itertools import pairwise

from conclave.base.errors import UsageError
from conclave.command.common import EXIT_OK, Subcommands

_PAGE_ALIASES = {
    "ci": ["suites"],
    "code": ["programs", "actors"],
    "diagrams": ["bdd"],
    "messages": ["quantities"],
    "play": ["output"],
    "real-systems": ["language-part-2"],
    "reductions": ["por"],
}
"""Topics whose pages have other names. The name of a page that has been released stays a topic."""


@dataclass(frozen=True)
class HelpSection:
    """A page or a section of a page. ``topic`` is the name under which it is looked up."""

    topic: str
    title: str
    text: str


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "help",
        help="show the documentation of a topic",
        description="Show a page of the documentation, or the section about a topic. Without a topic: list the pages.",
        epilog="Example: conclave help timers",
    )
    command.add_argument("topic", nargs="*", help="a page, a command, an engine, or a word such as fairness")
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    """Show the topic. A command without a page shows its options, which ``args.build_parser`` knows."""
    topic = " ".join(args.topic).lower()
    if not topic:
        width = max(len(page.topic) for page in pages())
        print("\n".join(f"{page.topic:<{width}}  {page.title}" for page in pages()))
        print("\nconclave help TOPIC shows a page, or the section about any word; conclave COMMAND --help the options.")
        return EXIT_OK

    _, commands = args.build_parser()
    if topic in commands and all(page.topic != topic for page in pages()):
        commands[topic].print_help()
        return EXIT_OK
    _print_markdown("\n\n".join(section.text for section in find_topic(topic)))
    return EXIT_OK


def pages() -> list[HelpSection]:
    result = []
    for file in sorted(files("conclave").joinpath("docs").iterdir(), key=lambda file: file.name.lower()):
        if file.name.endswith(".md"):
            text = file.read_text("utf-8")
            topic = "index" if file.name == "README.md" else file.name.removesuffix(".md")
            result.append(HelpSection(topic, text.partition("\n")[0].lstrip("# "), text))
    return result


def sections() -> Iterator[HelpSection]:
    for page in pages():
        starts = [heading.start() for heading in re.finditer(r"^##+ ", _without_code(page.text), re.M)]
        for start, end in pairwise([*starts, len(page.text)]):
            text = page.text[start:end].strip()
            yield HelpSection(text.partition("\n")[0].lstrip("# ").lower(), page.topic, text)


def find_topic(topic: str) -> list[HelpSection]:
    """Return the page about ``topic``, or what has it in its heading, or the section that mentions it most.

    Raise ``UsageError`` if it occurs nowhere.
    """
    name = topic.replace(" ", "-")
    exact = [page for alias in _PAGE_ALIASES.get(name, [name]) for page in pages() if page.topic == alias]
    stem = re.sub("(ies|y|s)$", "", topic)  # match both "majority" and "majorities"
    pattern = r"\b" + "[- ]".join(map(re.escape, re.split("[- ]", stem)))

    # From the most specific kind of match to the least.
    matches = exact or _engine_page(topic)
    if not matches:
        matches = [section for section in sections() if re.search(pattern, section.topic)]
    if not matches:
        matches = [page for page in pages() if re.search(pattern, page.title, re.I)][:1]

    if not matches:
        hits = {section: len(re.findall(pattern, section.text, re.I)) for section in sections()}
        matches = [section for section, count in hits.items() if count and count == max(hits.values())][:1]

    if not matches:
        topics = [*(page.topic for page in pages()), *(section.topic for section in sections())]
        close = difflib.get_close_matches(topic, topics, 1)
        hint = f"; did you mean {close[0]}?" if close else ";"
        raise UsageError(f"the documentation has no topic {topic}{hint} conclave help lists the pages")
    return matches


def _engine_page(name: str) -> list[HelpSection]:
    """Return the page whose first command runs the engine ``name``, or else the overview; nothing for other names."""
    from conclave.checking.engine import engines

    if name not in engines():
        return []
    first_commands = {page: re.search("^(?:[$] )?conclave run .*", page.text, re.M) for page in pages()}
    dedicated = [page for page, command in first_commands.items() if command and f"--engine {name}" in command[0]]
    return dedicated[:1] or [page for page in first_commands if page.topic == "engines"]


def _without_code(text: str) -> str:
    """Blank out code blocks, whose comments look like headings."""
    return re.sub(r"^```.*?^```", lambda block: re.sub(r"[^\n]", " ", block[0]), text, flags=re.S | re.M)


def _print_markdown(text: str) -> None:
    """Render Markdown on a terminal, and print it verbatim elsewhere."""
    text = re.sub(r"^<!--.*?-->\n", "", text, flags=re.M)
    if not sys.stdout.isatty():
        print(text.strip())
        return

    from rich.console import Console
    from rich.markdown import Markdown

    console = Console()
    page = Markdown(text)
    if len(console.render_lines(page)) < console.height:
        console.print(page)
        return
    with console.pager():
        console.print(page)
