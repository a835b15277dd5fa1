"""Secrets are masked in every spelling, and ordinary text stays as it is. All values are made up."""

import json
import os
import re
from unittest.mock import patch
from urllib.parse import parse_qs, parse_qsl, quote, unquote, urlencode, urlsplit

import pytest

from conclave.base.masking import fits, hidden_argument, masked, masked_under
from conclave.base.text import Text

ORDINARY = {
    "WORKERS": "1",
    "USE_AUTH": "true",
    "HOME": "/home/somebody",
    "KEY_FILE": "/home/somebody/key",
    "JOB": "election",
    "PEER": "127.0.0.1:6379",
    "TOKEN_SECONDS": "3600",
}


@pytest.mark.parametrize(
    "text",
    [
        "node 1 reads /home/somebody/key in the election, true for 3600 s, from 127.0.0.1:6379",
        "Grant(token=7, fencing_token='12') token='abc' password=None password=''",
        "Redis(password=password, host=host) Redis(host=host, password=os.environ['X'])",
        "redis://localhost:6379/0 Basic election",
    ],
)
def test_ordinary_text_stays(monkeypatch, text):
    for name, value in ORDINARY.items():
        monkeypatch.setenv(name, value)
    sentence = Text(text)
    assert masked(sentence) is sentence


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("redis://:made-up@store:1", "redis://:***@store:1"),
        ("postgres://me:made@up@store/db", "postgres://me:***@store/db"),
        ("host=db password=made-up user=me", "host=db password=*** user=me"),
        ("GET /lock?access_token=made-up&id=1", "GET /lock?access_token=***&id=1"),
        ('{"password": "made up", "term": 1}', '{"password": "***", "term": 1}'),
        ("Login(password=b'made-up')", "Login(password=b'***')"),
        ("Authorization: Bearer madeup\r\nHost: a", "Authorization: Bearer ***\r\nHost: a"),
        ("{'Authorization': 'madeup'}", "{'Authorization': '***'}"),
        ("[('digest', 'me:made-up')]", "[('digest', 'me:***')]"),
        ("ALTER ROLE me PASSWORD 'made-up'", "ALTER ROLE me PASSWORD '***'"),
    ],
)
def test_a_credential_is_known_by_its_form(text, expected):
    assert masked(text) == masked(expected) == expected


def test_a_value_of_the_environment_is_masked_in_each_spelling(monkeypatch):
    value = 'made "up"\\ é'
    monkeypatch.setenv("CLUSTER", value)
    assert [masked(spell(value)) for spell in (str, repr, json.dumps)] == ["<$CLUSTER>", "'<$CLUSTER>'", '"<$CLUSTER>"']
    assert masked(repr(value.encode())) == "b'<$CLUSTER>'"


def test_a_token_in_a_path_is_masked_unless_a_file_has_that_name(monkeypatch, tmp_path):
    (tmp_path / "k7Qm2Xw9Lp4Zr8-python").mkdir()
    monkeypatch.setenv("HOOK_PATH", "/services/team/m4deUp7t0kenXyZ9")
    monkeypatch.setenv("TOOLS", f"/usr/bin:{tmp_path}/k7Qm2Xw9Lp4Zr8-python/bin")
    assert masked("POST /services/team/m4deUp7t0kenXyZ9") == "POST /services/team/***"
    assert masked("k7Qm2Xw9Lp4Zr8-python/bin") == "k7Qm2Xw9Lp4Zr8-python/bin"


def test_the_password_of_a_url_is_masked_by_itself(monkeypatch):
    monkeypatch.setenv("STORE", "redis://:made%2Fup@store")
    assert masked("sends made/up") == "sends ***"


def test_a_short_password_is_masked_only_as_a_word(monkeypatch):
    monkeypatch.setenv("DB_PASSWORD", "lead")
    assert masked("leader sends lead") == "leader sends <$DB_PASSWORD>"


def test_the_name_of_a_variable_tells_a_credential():
    assert masked_under("config.password", "'x'") == "'***'"
    assert [masked_under("password", "None"), masked_under("token", "'x'")] == ["None", "'x'"]


def test_texts_fit_if_they_differ_only_in_secrets():
    assert fits("SET [a] <$ID> ***", "SET [a] 1 x") and fits("SET 1", "SET <$ID>")
    assert not fits("SET a <$ID>", "SET b 1") and not fits("SET *", "SET a")


TOKENS = ["MADE-UP-0123", "madeuptoken", "made2up", "m4de+up/t0ken==", "made up é&", "123456:made_up", "987654321"]
URLS = [
    "http://store:8500/v1/kv/lock?token={}",
    "https://store/lock?wait=10s&sig={}&x=1",
    "https://hooks.example.com/services/T0/{}",
    "https://store/{}/lock",
    "https://store/lock#{}",
    "https://store/lock#state={}",
    "https://store/lock?{}",
    "https://store/lock;session={}",
    "https://{}@store/1",
    "amqp://me:{}@one:1,two:2/jobs",
    "postgresql:///jobs?sslpassword={}",
    "http://one:1/lock,http://two:2/lock?t={}",
    "store:8500/lock?t={}",
    "/lock?t={}",
]


@pytest.mark.parametrize("url", URLS)
def test_no_part_of_a_url_shows_its_token(monkeypatch, url):
    for token in TOKENS:
        value = url.format(quote(token, safe=""))
        monkeypatch.setenv("STORE", value)
        parts = urlsplit(value.rpartition(",http")[2])
        target = f"{parts.path}?{parts.query}#{parts.fragment}"
        texts = [target, unquote(target), quote(target), quote(unquote(target)), target.replace("%2F", "%2f")]
        texts += [parts.netloc, repr(parts), repr(parse_qs(parts.query)), repr(parts.path.split("/"))]
        texts += [urlencode(parse_qsl(parts.query)), json.dumps(unquote(target)).replace("/", "\\/")]
        texts += [repr(unquote(target).encode()), unquote(target, "latin-1")]
        for text in texts:
            assert not re.search("(?i)m[a4]de|t0ken|654", masked(text)), (value, text)
            assert fits(masked(text), text) or "%" in text or "\\" in text


@pytest.mark.parametrize(
    ("value", "text", "expected"),
    [
        (
            "http://store/v1/kv/lock?token=made-up-1&wait=10s",
            "GET /v1/kv/lock?token=made-up-1&wait=10s",
            "GET /v1/kv/lock?token=***&wait=10s",
        ),
        ("http://store/lock?t=made+up%2b1", "made up+1 made%20up%2B1", "*** ***"),
        ("http://store/lock?code=word", "GET /lock?code=word in a word", "GET /lock?code=*** in a word"),
        ("http://store/lock?token=word", "sends word", "sends ***"),
        ("http://store/bot12:Made0up1Made2up/send", "sends Made0up1Made2up", "sends ***"),
        ("http://store/Made0up1Made2up.json", "sends Made0up1Made2up", "sends ***"),
        ("http://store/?next=%2F%3Ft%3DMade0up1Made2up", "sends Made0up1Made2up", "sends ***"),
        ("store/Made0up1Made2up", "sends Made0up1Made2up", "sends ***"),
        ("redis://:made/up#1@store", "AUTH made/up#1", "AUTH ***"),
        ("https://Made0up1made2up.example.com/", "Host: made0up1made2up.example.com", "Host: ***.example.com"),
        ("me:made-up@tcp(store:3306)/jobs", "sends made-up", "sends ***"),
        ("Endpoint=sb://store/;SharedAccessKey=made/up+1=", "sends made/up+1=", "sends ***"),
        ('{"url": "http://store/made-up-1", "id": "made-up-2"}', "/made-up-1 made-up-2", "/*** ***"),
        (
            "http://store/?t=made-up-0123456789",
            "input_value='http://st...up-0123456789'",
            "input_value='http://st...***'",
        ),
    ],
)
def test_a_part_of_a_value_is_masked_by_itself(monkeypatch, value, text, expected):
    monkeypatch.setenv("STORE", value)
    assert masked(text) == masked(expected) == expected


@pytest.mark.parametrize(
    "value",
    [
        "postgresql://postgres@localhost:5432/election?sslmode=require&connect_timeout=10",
        "http://redis-master.default.svc.cluster.local:6379/v1/kv/leader?recurse",
        "file:///home/me/check_job",
        "Let self.leader in check_job.py follow https://example.com/issues/12",
    ],
)
def test_the_words_of_a_url_stay_in_other_text(monkeypatch, value):
    monkeypatch.setenv("STORE", value)
    text = (
        "/home/me/election/check_job.py: UPDATE election SET self.leader, as postgres at localhost:5432 may require; "
        "GET /v1/kv/leader?recurse&connect_timeout=10 from redis-master.default.svc.cluster.local"
    )
    assert masked(text) == text


def test_a_typed_url_is_a_secret_if_it_has_a_token():
    with patch.dict(os.environ):
        assert hidden_argument("url=http://store/v1/kv/election") == "url=http://store/v1/kv/election"
        assert hidden_argument("url=http://store/lock?t=made-up-1") == "url=<$CONCLAVE_SECRET_URL>"
        assert masked("GET /lock?t=made-up-1") == "GET /lock?t=***"
