"""The documentation in the terminal.

The words that must have a definition come from the product. What they must open is written here by hand.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator
from itertools import pairwise
from pathlib import Path

import pytest

import conclave
from conclave import Election
from conclave.checking.engine import engines
from conclave.command.common import EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.command.manual.definitions import Rank, definitions, definitions_in
from conclave.command.manual.pages import GROUPS, pages, sections, sections_of
from conclave.command.manual.places import PLACES, linked, places
from conclave.command.manual.topics import find_topic
from conclave.semantics.results.election_properties import election_property_names
from conclave.semantics.results.verdict import Outcome

Ask = Callable[[str], str]

CHANGELOG = (Path(__file__).parents[3] / "CHANGELOG.md").read_text()
NAMES = [*conclave.__all__, *Election.declared_parameters]
TERMS = [*election_property_names(Election), *(outcome.value for outcome in Outcome)]


@pytest.fixture
def ask(capsys: pytest.CaptureFixture[str]) -> Ask:
    def output(topic: str) -> str:
        assert main(["help", *topic.split()]) == EXIT_OK
        return capsys.readouterr().out

    return output


def in_bold(word: str) -> list[str]:
    """Return the lines of the guides that have the word in bold. This does not use the product's parser."""
    pattern = rf"\*\*`@?{word}[`(=][^*]*\*\*" if word in NAMES else rf"(?i)\*\*{word}\*\*"
    guides = [page for name, page in pages().items() if name != "reference"]
    return [line for page in guides for line in page.text.splitlines() if re.search(pattern, line)]


def as_name(word: str) -> str:
    """Return the topic that asks for a name, although the glossary may have the same word."""
    return f"{word}()" if word in NAMES and f"**{word}**" in pages()["glossary"].text else word


@pytest.mark.quick
def test_each_word_of_the_product_has_one_definition() -> None:
    counts = {word: len(in_bold(word)) for word in [*NAMES, *TERMS]}
    assert {word: count for word, count in counts.items() if count > 1} == {}
    undefined = {word for word, count in counts.items() if count == 0}
    assert undefined - set(conclave.__all__) == set(), "only an exported name may be left to reference.md"


def test_no_other_word_has_two_definitions() -> None:
    bold = [(one.word, one.is_name) for one in definitions() if one.rank is Rank.BOLD]
    assert sorted({word for word in bold if bold.count(word) > 1}) == []


def test_each_word_of_the_product_opens_its_definition(ask: Ask) -> None:
    for word in TERMS:
        assert ask(word).startswith(in_bold(word)[0]), word

    for word in NAMES:
        if word in pages():  # the page begins with the definition
            assert ask(word).splitlines()[2] == in_bold(word)[0]
            continue

        lines = in_bold(word)
        if not lines:  # only its docstring defines it
            assert re.match(rf"```python\n@?{word}\b.*\n```\n\n.* .* .*\.\n", ask(as_name(word))), word
            continue

        definition, found, rest = ask(as_name(word)).partition("\n\nFrom ")
        source = re.match(r'([\w-]+)\.md, "(.*)"\. Read on: `conclave help (.*)`', rest)
        assert found and source, word
        page, heading, topic = source.groups()

        assert max(lines[0].removeprefix("- ").split("|"), key=len).strip() in definition, word
        assert lines[0] in places(topic)[0].text, word
        assert places(topic)[0].page == page and f"# {heading}\n" in places(topic)[0].text, word


def test_other_spellings_find_the_same_definition() -> None:
    for word in [*NAMES, *TERMS]:
        definition = find_topic(as_name(word)).definitions[0]
        spellings = {word.lower(), word.upper(), word.replace(" ", "_"), word.replace("_", "-")}
        if word in conclave.__all__:
            spellings |= {f"@{word}", f"{word}()"}
        for spelling in spellings:
            answer = find_topic(spelling)
            assert definition.text in [one.text for one in answer.definitions] or word in answer.similar, spelling


@pytest.mark.parametrize(
    ("word", "source"),
    [
        ("when", 'language.md, "Rules and guards"'),
        ("@rule", 'language.md, "Rules and guards"'),
        ("set", 'language.md, "Types and variables"'),
        ("Counter", 'bounds.md, "Unbounded counters"'),
        ("timer", 'time-reference.md, "Timers"'),
        ("Instant", 'time.md, "Leases"'),
        ("skew", 'services.md, "Clocks and their faults"'),
        ("Fifo", 'language.md, "Types and variables"'),
        ("FIFO", 'language.md, "Messages"'),
        ("network", 'language.md, "Messages"'),
        ("@fault", 'language.md, "Rules and guards"'),
        ("termination", 'glossary.md, "Properties"'),
        ("uniqueness", 'glossary.md, "Properties"'),
        ("no_dead_end", 'glossary.md, "Properties"'),
        ("resolution", 'time-reference.md, "Ticks and zones"'),
        ("watch", 'verdicts.md, "The edit loop"'),
        ("crashes", 'faults.md, "The parameters of faults"'),
        ("horizon", 'glossary.md, "Words"'),
    ],
)
def test_the_section_of_a_definition(word: str, source: str, ask: Ask) -> None:
    assert re.findall(r"^From (.*)\. Read on", ask(word), re.M)[0] == source


@pytest.mark.parametrize(
    ("word", "meaning"),
    [
        ("lasso", "loop"),
        ("lassos", "loop"),
        ("heartbeat", "restart_timer"),
        ("heartbeats", "restart_timer"),
        ("safety", "never happens"),
        ("liveness", "eventually"),
        ("vacuously", "could"),
        ("tie", "together"),
        ("ties", "together"),
        ("early timeout", "expire"),
        ("quiescent", "only faults"),
        ("interleavings", "order"),
        ("exhaustive", "reachable state"),
        ("quorums", "suffices"),
        ("all interleavings", "order"),
        ("holds up to the horizon", "bounds"),
        ("weakly fair", "stays enabled"),
        ("shortest", "fewer steps"),
        ("claimed", "not checked"),
        ("checkpoint", "resume"),
        ("Why", "deciding lines"),
        ("sizes that suffice", "enlarges"),
        ("random", "ties"),
        ("as before", "cache"),
        ("ties stop", "random durations"),
        ("leaderless period", "conditions"),
        ("outage", "A fault that ends"),
        ("✓", "holds"),
        ("✗", "lost message"),
        ("★", "leader"),
        ("●", "name"),
    ],
)
def test_a_word_of_the_output(word: str, meaning: str) -> None:
    assert meaning in find_topic(word).definitions[0].text


@pytest.mark.parametrize(
    ("word", "shown"),
    [
        ("deadlock", "only with `--property no_deadlock`"),
        ("deadlocks", "only with `--property no_deadlock`"),
        ("asynchronous", "any time"),
        ("state space", "reachable states"),
        ("state explosion", "millions"),
        ("simulation", "`simulate`"),
        ("deterministic simulation", "virtual machine"),
        ("message complexity", "--count-messages"),
        ("mutation testing", "conclave mutate"),
        ("model-based testing", "`conformance`"),
        ("ranking function", "@measure"),
        ("percentile", "99.9"),
        ("znode", "Coordination"),
        ("delay spike", "**stall**"),
        ("jupyter", "### In a notebook"),
        ("notebook", "### In a notebook"),
        ("TLC", "## Known from TLA+"),
        ("TLA+", "## Known from TLA+"),
        ("SPIN", "## Known from TLA+"),
    ],
)
def test_a_word_of_the_field(word: str, shown: str, ask: Ask) -> None:
    text = ask(word)
    assert shown in text and "has no definition" not in text


@pytest.mark.parametrize("topic", ["changelog", "CHANGELOG.md", "release notes"])
def test_the_changelog(topic: str, ask: Ask) -> None:
    assert ask(topic) == CHANGELOG


def test_each_release_begins_with_its_date_and_its_news() -> None:
    _, *releases = re.split(r"^## .*\n\n", CHANGELOG, flags=re.M)
    for release in releases:
        news = re.split(r"\n\n(?!- )", release)[0]
        date, *lines = filter(None, news.splitlines())
        assert re.search(r"\d{4}-\d\d-\d\d", date) and 1 <= len(lines) <= 10, date


def test_the_page_for_agents_stands_alone(ask: Ask) -> None:
    text = ask("agents")
    assert text == pages()["agents"].text + "\n"
    assert re.findall(r"\]\((?!#)", text) == [], "a copy of the page cannot link to the manual"
    for topic in re.findall(r"`conclave help (.*?)`", text):
        assert find_topic(topic).sections and not find_topic(topic).is_mention, topic


@pytest.mark.parametrize("step", ["stand_together", "decide_early", "give_up_early"])
def test_the_step_of_any_timeout_opens_the_ways_to_expire(step: str, ask: Ask) -> None:
    assert "A timeout can expire in three ways" in ask(step)


def test_a_word_with_several_meanings(ask: Ask) -> None:
    assert "**`check`**" in ask("check") and "`conclave check --help`" in ask("check")
    assert ask("faults").startswith("# ") and "`conclave faults --help`" in ask("faults")
    assert ask("run").startswith("usage: conclave run") and "From glossary.md" in ask("run")
    assert "**`Network`**" in ask("network") and "`conclave help reference networks`" in ask("network")
    assert "## The network of programs" not in ask("Network")
    assert "`conclave help Crashes`" in ask("crashes")
    assert len(find_topic("fifo").definitions) == 2


def test_what_a_definition_shows() -> None:
    markdown = (
        "# Title\n\n"
        "A **`@gate`** opens,\nand `a**b**c` is code.\n\n```python\n# no heading\n\nx = 2 **y** 3\n```\n\n"
        "The **kinds** are:\n\n- a **short**\n  one\n- another\n\n"
        "| key | default | what |\n| --- | --- | --- |\n| **`size`**`(n)` | 1 | `a \\| b` |\n"
    )
    (section,) = sections_of("page", markdown)
    assert {one.word: one.text for one in definitions_in(section)} == {
        "gate": "A **`@gate`** opens,\nand `a**b**c` is code.\n\n```python\n# no heading\n\nx = 2 **y** 3\n```",
        "kinds": "The **kinds** are:\n\n- a **short**\n  one\n- another",
        "short": "a **short**\none",
        "size": "**`size`**`(n)`\n\n- default: 1\n- what: `a | b`",
    }


def test_all_pages_are_listed_in_their_groups(ask: Ask) -> None:
    groups = {text.split()[0]: re.findall(r"^  (\S+)", text, re.M) for text in ask("").split("\n\n")[:-1]}
    assert list(groups) == ["Guide", "Reference", "Contributors"]
    assert groups["Guide"][:6] == ["install", "start-draw", "start-timeouts", "start-ci", "start-go", "tutorial"]
    assert "programs" in groups["Guide"] and "limits" in groups["Reference"]
    assert ask("index") == ask("")
    assert sorted(page for group in groups.values() for page in group) == sorted(pages())


def test_each_page_of_the_guide_leads_to_the_next() -> None:
    for name, following in pairwise(GROUPS["Guide"].split()):
        last_line = pages()[name].text.splitlines()[-1]
        assert last_line.startswith("Next: ") and f"({following}.md)" in last_line, name


def test_a_bare_command_leads_to_the_starts(ask: Ask, capsys: pytest.CaptureFixture[str]) -> None:
    assert main([]) == EXIT_USAGE
    *starts, model, word = re.findall(r"^  conclave help (\S+)  ", capsys.readouterr().out, re.M)
    assert sorted(starts) == sorted(name for name in pages() if name.startswith("start-"))
    assert all(ask(name).startswith(pages()[name].text) for name in starts)
    assert (model, word) == ("MODEL", "WORD") and "help MODEL" in ask("") and "help WORD" in ask("")


def test_each_section_opens_by_the_topic_that_help_names() -> None:
    assert [one.topic for one in sections() if find_topic(one.topic).sections != [one]] == []
    assert find_topic("docs/language.md#fairness").sections == linked("language#fairness") != []


def test_a_section_has_its_subsections_and_no_more(ask: Ask) -> None:
    text = ask("rules and guards")
    assert text.startswith("## Rules and guards") and "\n### " in text and "\n## " not in text


def test_each_fixed_place_exists() -> None:
    assert [link for link in PLACES.values() if not linked(link)] == []


def test_each_page_opens_by_its_name() -> None:
    assert [name for name, page in pages().items() if find_topic(name).sections != [page]] == []


def messages() -> Iterator[str]:
    """Yield the strings of the source that may point to the manual, with adjacent literals joined."""
    for file in Path(conclave.__file__).parent.rglob("*.py"):
        text = file.read_text()
        if "help" in text or "docs/" in text:
            nodes = ast.walk(ast.parse(text))
            yield from (node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str))


def test_messages_lead_to_the_right_place() -> None:
    texts = list(messages())
    topics = {topic for text in texts for topic in re.findall(r"conclave help ([a-z][a-z -]*)(?:[).]|$)", text)}
    assert {"guards", "model error", "postgres"} <= topics
    for topic in topics - {"lists the pages", "termination"}:
        answer = find_topic(topic)
        assert answer.sections and not answer.is_mention, topic

    cited = [found for text in texts for found in re.findall(r'(?:"([^"]+)" in )?\bdocs/([\w-]+)\.md', text)]
    assert cited
    for heading, page in cited:
        assert linked(f"{page}#{heading}"), (heading, page)


@pytest.mark.parametrize("engine", engines())
def test_an_engine_has_a_section_and_a_line(
    engine: str, ask: Ask, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (section,) = places(engine)
    assert f"`{engine}`" in section.text or f"--engine {engine}" in section.text
    assert section.text in ask(engine)
    monkeypatch.setenv("COLUMNS", "80")
    with pytest.raises(SystemExit, match="0"):
        main(["run", "--help-all"])
    assert f"  {engine:<9}  {engines()[engine].summary}" in capsys.readouterr().out.splitlines()


@pytest.mark.parametrize(("word", "other"), [("note", "not"), ("time", "timer")])
def test_a_similar_word_is_not_taken_for_another_form(word: str, other: str) -> None:
    assert [one.word for one in find_topic(word).definitions if other in one.word.split()] == []


def test_a_word_that_is_only_mentioned_is_not_called_defined(ask: Ask) -> None:
    text = ask("printer")
    assert text.startswith("The manual has no definition of this.") and "From language.md" in text


@pytest.mark.parametrize(
    ("topic", "message"),
    [
        ("glosary", "did you mean glossary?"),
        ("terminaton", "did you mean termination?"),
        ("zzzzzz", "no topic zzzzzz; conclave help lists"),
        ("(", "no topic (; conclave help lists"),
        ("@", "no topic @; conclave help lists"),
    ],
)
def test_an_unknown_topic(topic: str, message: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help", topic]) == EXIT_USAGE
    assert message in capsys.readouterr().err
