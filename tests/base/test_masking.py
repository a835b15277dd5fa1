"""Secrets are masked in every spelling, and ordinary text stays as it is. All values are made up."""

import json

import pytest

from conclave.base.masking import fits, masked, masked_under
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
