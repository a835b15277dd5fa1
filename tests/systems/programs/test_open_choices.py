"""Programs that rely on what no store promises, and programs of which none ever leads."""

from textwrap import dedent, indent

import pytest

from conclave import assert_holds, check
from conclave.command.main import main
from tests.random_cases import large, middle
from tests.systems.programs.one_process import Cases, functions

pytestmark = [
    pytest.mark.usefixtures("short_audit"),
    pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning"),
]
pytest.importorskip("fakeredis")

PROGRAM = """
import contextlib, json, os, socket, time
from conclave import KubernetesServer, Party, PostgresServer, Program, RedisServer
class Node(Program):
    {member}
    claims = ("uniqueness",)
    def main(self):
{body}
"""
REDIS = 'store = Party("redis", actor=RedisServer)'
POSTGRES = 'store = Party("postgres", actor=PostgresServer)'
KUBERNETES = 'store = Party("kubernetes", actor=KubernetesServer)'
CLIENT = "import redis; store = self.client = redis.Redis(protocol=2, driver_info=None)\n"
DATABASE = "import pg8000.native; store = self.client = pg8000.native.Connection('postgres')\n"
CREATE = """
from urllib.request import Request, urlopen
from datetime import datetime
def create(name):
    body = json.dumps({"metadata": {"name": name}}).encode()
    url = "http://localhost:8001/api/v1/namespaces/default/configmaps"
    with urlopen(Request(url, body, {"Content-Type": "application/json"})) as reply:
        return datetime.fromisoformat(json.load(reply)["metadata"]["creationTimestamp"]).timestamp()
"""


def written(folder, member, body):
    path = folder / "node.py"
    path.write_text(PROGRAM.format(member=member, body=indent(dedent(body), " " * 8)))
    return path


def uniqueness(path, n=2, **given):
    run = check(path, engine="explorer", n=n, **given)
    assert run.verdict("no model error").outcome.value == "holds"
    return run.verdict("uniqueness")


@pytest.mark.parametrize(("arrange", "outcome"), [middle("list", "violated"), large("sorted", "holds")])
def test_the_first_entry_of_the_shared_directory_may_be_any(tmp_path, arrange, outcome):
    body = f"""
        os.mkdir(f"/shared/{{self.me}}")
        time.sleep(1)
        self.leader = int({arrange}(os.listdir("/shared"))[0])
    """
    assert uniqueness(written(tmp_path, 'shared = "/shared"', body)).outcome.value == outcome


def test_a_private_directory_is_listed_both_ways(tmp_path):
    listings = ["os.listdir()", "glob.glob('*')", "next(os.walk('.'))[1]", "map(str, pathlib.Path().iterdir())"]
    bodies = [f"os.chdir('/var/lock'); os.mkdir('a'); os.mkdir('b'); return ''.join({one})" for one in listings]
    programs = Cases(tmp_path, "import glob, os, pathlib\n" + functions(bodies))
    for number in range(1, len(bodies) + 1):
        assert programs.outcomes(number) == {"'ab'", "'ba'"}


@pytest.mark.full
@pytest.mark.parametrize(
    ("member", "reading"),
    [
        (REDIS, CLIENT + "now = store.time()[0]"),
        (POSTGRES, DATABASE + "now = store.run('SELECT now()')[0][0].timestamp()"),
        (KUBERNETES, CREATE + "now = create('a')"),
    ],
    ids=["Redis", "PostgreSQL", "Kubernetes"],
)
def test_a_clock_may_be_behind_that_of_a_server_or_ahead_within_the_skew(tmp_path, member, reading):
    for condition, is_possible in (("== -1", True), ("== 1", True), ("not in (-1, 0, 1)", False)):
        body = f"time.sleep(3); time.sleep(1)\n{reading}\nif round(now - time.time()) {condition}: self.leader = 0"
        verdict = uniqueness(written(tmp_path, member, body), n=1, skew=1)
        assert (verdict.outcome.value, "no node leads" in (verdict.vacuous or "")) == ("holds", not is_possible)


@pytest.mark.middle
def test_keys_expire_by_the_clock_of_redis(tmp_path):
    body = """
        time.sleep(2)
        store.set("a", 1, ex=3)
        began = store.time()[0]
        time.sleep(2)
        assert (store.ttl("a"), store.time()[0] - began) == (1, 2)
        time.sleep(2)
        assert not store.exists("a")
        self.leader = 0
    """
    assert not uniqueness(written(tmp_path, REDIS, CLIENT + dedent(body)), n=1).vacuous


@pytest.mark.middle
def test_a_group_of_servers_may_have_a_name_in_lower_case(tmp_path):
    member = 'store = Party("redis", actor=RedisServer, count=3)'
    body = "socket.create_connection(('localhost', 6378 + len(self.store))).close(); self.leader = 0"
    assert not uniqueness(written(tmp_path, member, body), n=1).vacuous


@pytest.mark.parametrize(
    ("member", "failing", "words"),
    [
        ("", "int('x')", r"node.py:\d+ catches ValueError \(invalid literal"),
        large(REDIS, "socket.create_connection(('localhost', 6390))", "nobody listens on port 6390"),
        large(REDIS, CLIENT + "store.set('a', 1, px=0)", r"ResponseError \(invalid expire time"),
        large(POSTGRES, DATABASE + "store.run('DELETE FROM lease')", '42P01 relation "lease"'),
    ],
)
@pytest.mark.parametrize(
    "handler", ["try:\n{}\nexcept Exception: pass", large("with contextlib.suppress(Exception):\n{}")]
)
def test_a_swallowed_error_makes_uniqueness_vacuous(tmp_path, member, failing, words, handler):
    body = handler.format(indent(f"{failing}\nself.leader = self.me", "    "))
    with pytest.raises(AssertionError, match=f"uniqueness holds, but vacuously: no node leads.*{words}"):
        assert_holds(written(tmp_path, member, body), n=2, engine="explorer")


@pytest.mark.middle
def test_a_suite_lists_that_whichever_version_has_recorded_it(tmp_path, capsys):
    written(tmp_path, "", "time.sleep(1)")
    suite = tmp_path / "node.toml"
    head = 'model = "./node.py"\n[[configuration]]\nname = "two"\nparameters = { n = 2 }\n'
    for rest, status in (("", 1), ('vacuous = ["uniqueness"]', 0), ("machine = 3", 1)):
        suite.write_text(head + rest)
        assert main(["check", str(suite)]) == status
        assert ("differs: uniqueness" in capsys.readouterr().out) == bool(status)
