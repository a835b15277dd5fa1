"""The secrets in the files that checked code reads are masked. All are made up."""

import pytest

from conclave import assert_holds
from conclave.base import masking
from conclave.base.masking import masked
from conclave.command.main import main
from conclave.systems.actors import secret_files
from conclave.systems.actors.secret_files import note_secrets
from tests.systems.actors.written_actors import imported_by_user

TOKEN = "7d1c9b3e55a04f6cc2e8"
PASSWORD = "hunter-two"
FILES = {
    ".env": f"# local\nexport CLUSTER='{PASSWORD}'\nHOOK=https://example.org/{TOKEN} # ours\r\n",
    "lower.env": f"db_password={PASSWORD}\nhook=https://example.org/{TOKEN}",
    "app.ini": f"[store]\nlease = leader-lease\npassword = {PASSWORD}\nhook: https://example.org/{TOKEN}\n",
    "app.toml": f'lease = "leader-lease"\nstore = {{ port = 1, pass = "{PASSWORD}" }}\nids = ["a", "{TOKEN}"]\n',
    "app.yaml": f"lease: leader-lease\nstore:\n  tokens:\n    - {PASSWORD}\n  id: |\n    {TOKEN}\n",
    "app.json": f'{{"port":1,"lease":"leader-lease","on":true, "auth": {{"secret":"{PASSWORD}"}},"id":"{TOKEN}"}}',
    "app.xml": f'<store lease="leader-lease" password="{PASSWORD}"><id>{TOKEN}</id></store>',
    "token": f"{PASSWORD}\n{TOKEN}==\n",
}
PROGRAM = """
import json, pathlib, time
from conclave import Program
class Node(Program):
    claims = ("uniqueness",)
    def main(self):
        self.value = json.loads(pathlib.Path("app.json").read_text())["id"]
        print("uses", self.value)
        self.leader = self.me
        time.sleep(1)
"""
ACTOR = """
import json, pathlib
from conclave import Actor
VALUE = json.loads(pathlib.Path(__file__).with_name("app.json").read_text())["id"]
class Node(Actor):
    claims = ("uniqueness",)
    def on_start(self):
        self.send(1 - self.me, VALUE)
    def on_message(self, sender, message):
        self.leader = self.me
"""


@pytest.fixture(autouse=True)
def forgetting(monkeypatch):
    monkeypatch.setattr(masking, "_loaded", {})
    secret_files._note_text.cache_clear()


@pytest.mark.parametrize("name", FILES)
def test_secrets_are_masked_and_other_settings_stay(name):
    note_secrets(name, FILES[name].encode())
    text = masked(f"{TOKEN} and {PASSWORD} for leader-lease at the store, on port 1")
    assert TOKEN not in text and PASSWORD not in text
    assert text.endswith(" for leader-lease at the store, on port 1")


@pytest.mark.parametrize("source", [ACTOR, pytest.param(PROGRAM, marks=pytest.mark.middle)], ids=["actor", "program"])
def test_no_output_has_a_secret_and_the_run_replays(source, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "app.json").write_text(FILES["app.json"])
    (tmp_path / "node.py").write_text(source)
    options = ["--threads", "1", "--json", "--report", "run.html", "--save", "run.json"]
    assert main(["run", "node.py", "n=2", *options]) == 1
    assert main(["replay", "run.json", "--all"]) == 1
    output = "".join(capsys.readouterr())
    assert "<$id>" in output
    assert TOKEN not in output + (tmp_path / "run.html").read_text() + (tmp_path / "run.json").read_text()


HOLDER = """
import collections, dataclasses, json, pathlib, types
from conclave import Actor
Slots = dataclasses.make_dataclass("Slots", ["password"], slots=True)
def load():
    return json.loads(pathlib.Path(__file__).with_name("app.json").read_text())["auth"]["secret"]
HELD = {}
LEASE_KEY = "/".join(["service", "leader-lease"])
class Node(Actor):
    claims = ("uniqueness",)
    def on_start(self):
        self.send(1 - self.me, (LEASE_KEY, HELD{}))
    def on_message(self, sender, message):
        self.leader = self.me
"""


@pytest.mark.parametrize(
    ("held", "part"),
    [
        ("{'store': {'tokens': [load()]}}", "['store']['tokens'][0]"),
        ("types.SimpleNamespace(password=load().encode())", ".password"),
        ("Slots(load())", ".password"),
        ("collections.namedtuple('Login', 'password')(load())", ".password"),
    ],
)
def test_a_secret_is_masked_if_the_user_has_imported_the_actor(held, part, tmp_path, monkeypatch):
    (tmp_path / "app.json").write_text(FILES["app.json"])
    (tmp_path / "node.py").write_text(HOLDER.format(held, part))
    with pytest.raises(AssertionError) as failure:
        assert_holds(imported_by_user(tmp_path / "node.py", monkeypatch).Node, n=2, threads=1)
    text = str(failure.value)
    assert "service/leader-lease" in text and PASSWORD not in text
