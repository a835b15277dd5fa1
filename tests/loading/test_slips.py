"""A beginner's slips in the tutorial's two models: the message names the line and the cause, and its remedy works.

Each slip is an edit. So is each remedy: either a text that is copied out of the message, or, if the message gives it in
words, the way back to the tutorial's model.
"""

import ast
import re
from dataclasses import dataclass
from pathlib import Path

import pytest

from conclave.base.errors import ModelMistake
from conclave.command.main import main
from conclave.language.diagnostics.warnings import ModelWarning, warnings_of
from conclave.language.properties import Property, Scope
from conclave.loading.find_model import find_model, unload_edited
from conclave.semantics.compiler.compile import compile_model
from tests.editing import edited

TUTORIAL = (Path(__file__).parents[2] / "docs" / "tutorial.md").read_text()
PLAIN, TERMS = re.findall(r"```python\n(.*?)```", TUTORIAL, re.DOTALL)[:2]
LOOP = edited(PLAIN, 'self.net.broadcast(i, "ask")', 'for j in self.Node:\n            self.net.send(i, j, "ask")')
TOP = "# vote.py"


def observed(m):
    """Call the methods that the properties of elections call."""
    return m.is_leader(0) or m.leader_of(0) == m.term_of(0)


@pytest.fixture
def complaint(tmp_path):
    """Return a function that loads and compiles a text, and returns its mistake, its warning or None."""

    def complaint(text: str | bytes) -> ModelMistake | ModelWarning | None:
        file = tmp_path / f"vote{len(list(tmp_path.iterdir()))}.py"
        file.write_bytes(text if isinstance(text, bytes) else text.encode())
        try:
            model = find_model(str(file))(n=2)
            compile_model(model, [Property("observed", Scope.ALWAYS, observed)])
        except ModelMistake as mistake:
            return mistake
        return next(iter(warnings_of(model)), None)

    yield complaint
    unload_edited()


@dataclass
class Slip:
    """``wrong`` replaces ``right``. ``words`` are those of the problem and of the remedy, divided by a bar.

    copy: the text of the remedy that replaces ``wrong``. If it is empty, the remedy leads back to ``right``.
    at: a text in the line that is blamed, if that is not the line of the edit.
    """

    right: str
    wrong: str
    words: str
    copy: str = ""
    at: str = ""
    model: str = PLAIN


GRANT = 'Message(kind="grant", term=message.term)'
SEND = 'self.net.send(i, sender, "grant")'
KINDS = 'Literal["ask", "grant", "lead"]'
SLIPS = [
    # Declarations.
    Slip("Vote(Election)", "Vote", "no base class | class Vote(Election)"),
    Slip("Set(Election.Node)", "set(Election.Node)", "not iterable | write Set(...)"),
    Slip("Set(Election.Node)", "Set[Election.Node]", "not a type | write Set(...)"),
    Slip("Optional(Election.Node)", "Optional[Election.Node]", "not subscriptable | write Optional(...)"),
    Slip(KINDS, 'Literal("ask", "grant", "lead")', "Literal | square brackets"),
    Slip(KINDS, '["ask", "grant", "lead"]', "not a type |", "Literal['ask', 'grant', 'lead']"),
    Slip("Node, bool)", "Node, False)", "not a type | write bool"),
    Slip("Node, bool)", "Node, bool),", "makes it a tuple | delete the comma"),
    Slip('"lead"])', '"lead"]),', "a tuple | delete the comma", at="@receive"),
    Slip("Map(Election.Node, bool)", "[False, False]", "is a constant |", "Map(Election.Node, bool)", at="] = True"),
    Slip("receive, rule", "recieve, rule", "did you mean receive? | correct the name"),
    Slip("\n\n\nclass", "\nfrom typing import Set\nclass", "Set | from conclave, not from typing", at="votes ="),
    # Decorators, signatures and hooks.
    Slip("@rule(i=Election.Node)", "#@", "stand is no rule | @rule(...)", at="def stand"),
    Slip("@receive(net)", "#@", "on_message is no rule | @receive(...)", at="def on_message"),
    Slip("@timeout(i=Election.Node, after=200)", "#@", "no rule | @timeout(...)", at="def stand", model=TERMS),
    Slip("@rule(i=Election.Node)", "@rule", "no type for i |", "@rule(i=Election.Node)"),
    Slip("@rule(i=Election.Node)", "@rule(Election.Node)", "by name |", "@rule(i=Election.Node)"),
    Slip("@receive(net)", "@receive", "which network |", "@receive(net)"),
    Slip("def stand(self, i)", "def stand(self)", "declares i |", "def stand(self, i)", at="@rule"),
    Slip("def is_leader", "def isleader", "no is_leader | rename it to is_leader"),
    Slip("def leader_of", "def leader_off", "no leader_of | rename it to leader_of"),
    Slip("def term_of", "def terms_of", "no term_of | rename it to term_of", model=TERMS),
    Slip("    def term_of", "def term_of", "not indented as a method | by 4 spaces", model=TERMS),
    Slip("    def term_of(self, i):\n", "        def term_of(self, i):\n    ", "indented | by 4 spaces", model=TERMS),
    # Statements and expressions.
    Slip("self.leader[i] = i", "self.leader[i] == i", "drops it | to assign, write ="),
    Slip("self.voted[i] = True", "self.voted = True", "no value of Map | write [i]"),
    Slip("self.leader[i] == i", "self.leader == i", "never equal | write [i]"),
    Slip("self.votes[i].add", "self.votes.add", "has no add | write [i]"),
    Slip("not self.voted[i]", "not self.voted(i)", "no function | square brackets"),
    Slip(".add(sender)", ".append(sender)", "has no append | its operations: add"),
    Slip(".add(sender)", " += sender", "+ | write .add(element)"),
    Slip("= {i}", "= i", "no value of Set | {x}"),
    Slip("= True", "= true", "true is not defined | write True"),
    Slip('(i, "lead")', "(i, lead)", "lead is not defined | a text needs quotes"),
    Slip('tell_all(i, "ask")', 'tell_all(self, i, "ask")', "4 arguments | leave self out", model=TERMS),
    Slip("in self.Node", "in self.n", "a loop over 2 | write range(...)", model=LOOP),
    Slip("self.net.send", "self.send", "has no send |", "self.net.send"),
    Slip(SEND, 'self.net.send("grant", i, sender)', "'grant' is no value | send(source, target, message)"),
    Slip(SEND, 'self.net.send(sender, "grant")', "3 arguments | send(source, target, message)"),
    Slip("self.net.broadcast(i,", "self.net.multicast(i,", "no operation multicast | broadcast"),
    Slip(GRANT, '{"kind": "grant", "term": 1}', "a dict | Message(kind=..., term=...)", model=TERMS),
    Slip(GRANT, 'Message("grant", message.term)', "without names | kind=..., term=...", model=TERMS),
    Slip('message.kind == "grant"', 'message == "grant"', "compared with | .kind", model=TERMS),
    Slip("message.kind", 'message["kind"]', "cannot be indexed |", "message.kind", model=TERMS),
    # Python accepts these, but each test is constant.
    Slip("len(self.votes[i])", "len(self.votes)", "the whole Map | write self.votes[i]"),
    Slip("self.leader[i] is None", "self.leader is None", "never None | write self.leader[i]", model=TERMS),
    Slip('message == "lead"', 'message == "lead" or "ask"', "always true |", "message in ('lead', 'ask')"),
    Slip("Optional(Election.Node)", "Election.Node", "never None | Optional(...)", at="when(self", model=TERMS),
    # Syntax.
    Slip('message == "ask"', 'message = "ask"', "cannot read | write =="),
    Slip("when(not self.voted[i])", "when not self.voted[i]:", "cannot read | without a colon"),
    Slip("        self.votes[i] = {i}", "\tself.votes[i] = {i}", "tabs | replace each tab"),
    Slip("    voted", "\N{NO-BREAK SPACE}   voted", "U+00A0 | plain space"),
    Slip('(i, "lead")', "(i, \N{LEFT DOUBLE QUOTATION MARK}lead\N{RIGHT DOUBLE QUOTATION MARK})", "U+201C | straight"),
    Slip("        if message ==", "+        if message ==", "not Python | delete the +"),
    Slip("        when(", "+        when(", "not Python | delete the +"),
    Slip("        when(", "         when(", "indent | this block 4 spaces more", at="self.voted[i] = True"),
    Slip(TOP, f"```python\n{TOP}", "not Python | delete this line"),
    Slip(TOP, f"$ conclave run ./vote.py\n{TOP}", "not Python | in a terminal"),
]


def line_of(text: str, index: int) -> int:
    return text.count("\n", 0, index) + 1


@pytest.mark.parametrize("model", [PLAIN, TERMS], ids=["plain", "terms"])
def test_the_models_without_a_slip_get_no_complaint(model, complaint):
    assert complaint(model) is None


@pytest.mark.parametrize("slip", SLIPS, ids=lambda slip: ascii(slip.wrong.strip()))
def test_a_slip_is_named_and_its_remedy_works(slip, complaint):
    before, found, after = slip.model.partition(slip.right)
    assert found
    text = before + slip.wrong + after
    said = complaint(text)

    problem, remedy = (words.strip() for words in slip.words.split("|", 1))
    assert said.position.line == line_of(text, text.index(slip.at) if slip.at else len(before)), said
    assert problem in said.problem
    assert remedy in said.remedy
    if slip.copy:
        assert slip.copy in said.remedy
        assert slip.copy == slip.right or complaint(before + slip.copy + after) is None


def imported_names(model: str) -> list[str]:
    return [name.name for node in ast.parse(model).body if isinstance(node, ast.ImportFrom) for name in node.names]


@pytest.mark.parametrize(
    ("model", "name"),
    [pytest.param(PLAIN, name, id=name) for name in imported_names(PLAIN)]
    + [pytest.param(TERMS, name, id=name) for name in imported_names(TERMS) if name not in imported_names(PLAIN)],
)
def test_each_missing_import_is_spelled_out(model, name, complaint):
    text = re.sub(rf"(?m)^(from .*) {name}\b", rf"\1 {name} as unused", model)
    statement = re.fullmatch(r"add at the top of the file: (.*)", complaint(text).remedy)[1]
    assert complaint(f"{statement}\n{text}") is None


def occurrences(pattern: str) -> list:
    return [pytest.param(match, id=f"{line_of(PLAIN, match.start())}") for match in re.finditer(pattern, PLAIN)]


def without(match: re.Match[str], part: str) -> str:
    return PLAIN[: match.start()] + match[0].replace(part, "", 1) + PLAIN[match.end() :]


@pytest.mark.parametrize("match", occurrences(r"def \w+\(self, .*\)"))
def test_each_missing_parameter_self_is_spelled_out(match, complaint):
    assert complaint(without(match, "self, ")).remedy == f"write {match[0]}"


@pytest.mark.parametrize("match", occurrences(r"self\.\w+"))
def test_each_missing_self_before_a_name_is_spelled_out(match, complaint):
    said = complaint(without(match, "self."))
    assert said.position.line == line_of(PLAIN, match.start())
    assert said.remedy == f"write {match[0]}"


@pytest.mark.parametrize("match", occurrences(r"return .*"))
def test_each_missing_return_is_named(match, complaint):
    said = complaint(without(match, "return "))
    assert said.position.line == line_of(PLAIN, match.start())
    assert "add return" in said.remedy


@pytest.mark.parametrize("encoding", ["cp1252", "utf-16", "utf-16-le", "utf-16-be"])
def test_another_encoding_is_named(encoding, complaint):
    text = edited(PLAIN, "a guard", "h\N{LATIN SMALL LETTER O WITH DIAERESIS}chstens einmal")
    said = complaint(text.encode(encoding))
    assert said.remedy == "save the file as UTF-8"
    assert said.position.line == (line_of(PLAIN, PLAIN.index("a guard")) if encoding == "cp1252" else 1)
    assert complaint(text) is None


def test_a_crashed_leader_that_all_still_follow_is_named_with_the_guard_that_stops_them(tmp_path, capsys):
    def output(text):
        file = tmp_path / f"vote{len(text)}.py"
        file.write_text(edited(text, "< 3", "< 2"))
        main(["run", str(file), "n=3", "crashes=1", "early_timeouts=0", "--engine=explorer", "--property=recovery"])
        return " ".join(capsys.readouterr().out.split())

    facts = ["which is down, forever", "stopped: (self.leader[i] is None) is false"]
    without_detector = output(TERMS)
    with_detector = output(edited(TERMS, "is None)", "is None or self.suspects(i, self.leader[i]))"))
    assert [fact for fact in facts if fact in without_detector] == facts
    assert [fact for fact in facts if fact in with_detector] == []


def test_the_remedy_for_random_fits_an_election(complaint):
    text = "import random\nfrom conclave import Range, Uniform\n" + PLAIN
    said = complaint(edited(text, "voted[i] = True", "voted[i] = random.randrange(6) > 0", 1))
    decorator = re.search(r"@rule\(.*?\)\)\)", said.remedy)[0]
    text = edited(edited(text, "@rule(i=Election.Node)", decorator), "stand(self, i)", "stand(self, i, x)")
    assert complaint(edited(text, "voted[i] = True", "voted[i] = x > 0", 1)) is None


SUITE = 'model = "vote.py"\n[[configuration]]\nparameters = { n = 2 }\n'


@pytest.mark.parametrize(
    ("command", "suite", "words"),
    [
        ("run vote.py n 2", "", "write n=VALUE, without spaces"),
        ("run vote.py n=2, crashes=1", "", "separate parameters by spaces"),
        ("run vote.py n=2,crashes=1", "", "separate parameters by spaces"),
        ("run vote.py --n=2", "", "no dashes, as in n=3"),
        ("run vote.py crash=1", "", "did you mean crashes?"),
        ("run vote.py property=uniqueness", "", "--property uniqueness"),
        ("run vote.py --property uniqueness,no_dead_end", "", "--property uniqueness --property no_dead_end"),
        ("run n=2 vote.py", "", "name the model first"),
        ("vote.py n=2", "", "invalid choice: 'vote.py'"),
        ("check vote.toml", edited(SUITE, '"', ""), "quotes around a text"),
        ("check vote.toml", edited(SUITE, "[[configuration]]", "[configuration]"), "two brackets"),
        ("check vote.toml", edited(SUITE, "parameters = { n = 2 }", "n = 2"), "write parameters = { n = ... }"),
    ],
)
def test_a_slip_in_a_command_or_a_suite(command, suite, words, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("vote.py").write_text(PLAIN)
    Path("vote.toml").write_text(suite)
    assert main(command.split()) == 2
    assert words in capsys.readouterr().err
