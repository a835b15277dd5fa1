"""``conclave help [TOPIC]``: show the documentation that is packaged with Conclave."""

import argparse
import re
import sys
from importlib.resources import files

from conclave import errors
from conclave.base.errors import UsageError
from conclave.command.common import EXIT_OK, Subcommands
from conclave.command.manual.definitions import Definition
from conclave.command.manual.json_keys import key_text, keys_text, schema_text
from conclave.command.manual.names import example_model_text, name_text
from conclave.command.manual.pages import GROUPS, Section, pages
from conclave.command.manual.topics import HelpMatch, exact_answer, find_topic, other_meanings

_FORMS = """\
conclave help PAGE       shows a page; read the guide in order, and look up the rest
conclave help MODEL      describes a shipped model, such as bully
conclave help WORD       explains a word or mark of the output, or a name
conclave help changelog  shows what is new, and the steps to upgrade
conclave COMMAND --help  lists the options"""


def add_to(commands: Subcommands) -> None:
    command = commands.add_parser(
        "help",
        help="show the documentation of a topic",
        description="Show the definition of a word, or a page or section of the manual. "
        "Without a topic: list the pages.",
        epilog="Example: conclave help termination",
    )
    command.add_argument(
        "topic", nargs="*", help="a word, mark, name, model, command, engine or page, or a page and a heading"
    )
    command.set_defaults(action=run)


def run(args: argparse.Namespace) -> int:
    """Show the topic. ``args.build_parser`` knows the options of the commands."""
    topic = " ".join(args.topic).strip()
    if topic.lower() in ("", "index", "readme"):
        _list_pages()
        return EXIT_OK

    _, commands = args.build_parser()
    if topic.lower() in commands:
        _show_command(topic.lower(), commands[topic.lower()])
    elif topic.lower() in ("schema", "json schema"):
        print(schema_text(), end="")
    elif topic.lower() == "protocol schema":
        print(files("conclave").joinpath("systems/executables/protocol.schema.json").read_text("utf-8"), end="")
    elif topic.lower().removesuffix(".md") in ("changelog", "release notes"):
        _print_markdown([files("conclave").joinpath("CHANGELOG.md").read_text("utf-8").rstrip()])
    elif topic.lower() == "json keys":
        _print_markdown([keys_text()])
    elif topic == "Seat":
        _print_markdown([example_model_text()])
    elif topic in errors.__all__:
        _print_markdown([name_text(topic) or ""])
    elif about_model := _about_model(topic):
        _print_markdown([about_model, *_other_meanings(topic)])
    else:
        _print_markdown(_about_word(topic))
    return EXIT_OK


def _list_pages() -> None:
    width = max(map(len, pages()))
    for heading, names in GROUPS.items():
        print(heading)
        for name in names.split():
            print(f"  {name:<{width}}  {pages()[name].heading}")
        print()
    print(_FORMS)


def _show_command(name: str, command: argparse.ArgumentParser) -> None:
    """Show the options of a command, or only point to them if it shares its name with a page or a function."""
    answer = exact_answer(name)
    if answer.sections or any(definition.is_name for definition in answer.definitions):
        pointer = f"`conclave {name}` is also a command: `conclave {name} --help` describes it."
        _print_markdown([*_markdown(answer), pointer])
        return

    command.print_help()
    if answer.definitions:
        print("\nThe manual also defines the word:\n")
        _print_markdown(_markdown(answer))


def _about_model(topic: str) -> str | None:
    """Return the text of a shipped model or mistake. Its name begins as a file's does, which spares most imports."""
    words = re.split("[ _-]", topic.lower())
    if words[0] not in {re.split("[_.]", file.name)[0] for file in files("conclave.models").iterdir()}:
        return None
    from conclave.command.manual.gallery import model_text

    return model_text("-".join(words))


def _other_meanings(topic: str) -> list[str]:
    paragraphs = _markdown(other_meanings(topic))
    return ["## Elsewhere in the manual", *paragraphs] if paragraphs else []


def _about_word(topic: str) -> list[str]:
    """Return what the manual says of a word, and what it means as a key of ``--json``."""
    key = key_text(topic)
    if key is None:
        return _markdown(find_topic(topic))
    try:
        answer = find_topic(topic)
    except UsageError:
        return [key]
    return [key] if answer.is_mention else [*_markdown(answer), key]


def _markdown(answer: HelpMatch) -> list[str]:
    """Return the paragraphs of an answer: the definitions, and the first section. Other sections are only named."""
    shown = answer.sections[:1]
    paragraphs = []
    if answer.is_mention:
        paragraphs.append("The manual has no definition of this. The following section mentions it most often.")
    for definition in answer.definitions:
        if definition.section not in shown:
            paragraphs += _definition(definition)

    for section in shown:
        paragraphs.append(section.text)
        if not section.is_page:
            paragraphs.append(_source(section, pages()[section.page]))
    paragraphs += [entry for one in answer.definitions if one.section in shown and (entry := _entry(one))]

    others = [*answer.sections[1:], *answer.related]
    paragraphs += [f'See also "{other.heading}": `conclave help {other.topic}`' for other in others]
    paragraphs += [f"Not to be confused with `{name}`: `conclave help {name}`" for name in answer.similar]
    return paragraphs


def _definition(definition: Definition) -> list[str]:
    """Return a definition, followed by the entry of a public name. The entry replaces the name's line of the index."""
    passage = [definition.text, _source(definition.section, definition.further_reading)]
    entry = _entry(definition)
    if entry is None:
        return passage
    return [entry] if definition.section.page == "reference" else [*passage, entry]


def _entry(definition: Definition) -> str | None:
    return name_text(definition.word) if definition.is_name else None


def _source(section: Section, more: Section) -> str:
    """Return the line that says where a text stands, and how to open ``more`` around it."""
    return f'From {section.page}.md, "{section.heading}". Read on: `conclave help {more.topic}`'


def _print_markdown(paragraphs: list[str]) -> None:
    """Render Markdown on a terminal, and print it verbatim elsewhere."""
    text = "\n\n".join(paragraphs)
    if not sys.stdout.isatty():
        print(text)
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
