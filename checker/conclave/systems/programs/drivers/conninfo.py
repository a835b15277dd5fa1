"""libpq's connection strings, as pairs and as URIs (PostgreSQL's manual, 34.1.1)."""

import re
from urllib.parse import unquote

_IN_ENVIRONMENT = """service user password passfile channel_binding host hostaddr port client_encoding options sslmode
sslcompression sslcert sslkey sslrootcert sslcrl sslcrldir sslsni requirepeer ssl_min_protocol_version
ssl_max_protocol_version gssencmode krbsrvname gsslib target_session_attrs"""
_OTHERS = """fallback_application_name keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout
sslpassword replication"""
VARIABLES = {
    **{name: "PG" + name.upper().replace("_", "") for name in _IN_ENVIRONMENT.split()},
    **dict.fromkeys(_OTHERS.split(), ""),
    "application_name": "PGAPPNAME",
    "connect_timeout": "PGCONNECT_TIMEOUT",
    "dbname": "PGDATABASE",
}
"""All options, each with the environment variable that has its default."""
_PAIR = re.compile(r"\s*([^\s=]+)\s*=\s*+(?:'((?:\\.|[^'\\])*)'|(?!')((?:\\.|\S)*))\s*")
_URI = re.compile(r"postgres(?:ql)?://(?:([^:@/]*)(?::([^@/]*))?@)?([^/?]*)(?:/([^?]*))?(?:\?(.*))?")


def parse(text: str) -> dict[str, str]:
    """Return the options that a string gives, or raise ``ValueError``."""
    uri = _URI.fullmatch(text)
    options = _of_uri(*uri.groups("")) if uri else _of_pairs(text)
    for name in options:
        if name not in VARIABLES:
            raise ValueError(f'invalid connection option "{name}"')
    return options


def _of_pairs(text: str) -> dict[str, str]:
    options = {}
    while text.strip():
        pair = _PAIR.match(text)
        if pair is None:
            raise ValueError(f'missing "=" or closing quote after "{text.split()[0]}" in connection info string')
        options[pair[1]] = re.sub(r"\\(.)", r"\1", pair[2] or pair[3] or "")
        text = text[pair.end() :]
    return options


def _of_uri(user: str, password: str, servers: str, dbname: str, query: str) -> dict[str, str]:
    hosts = []
    ports = []
    for server in servers.split(","):
        host, _, port = server.partition("]:" if server.startswith("[") else ":")
        hosts.append(host.strip("[]"))
        ports.append(port)

    parts = {"user": user, "password": password, "host": ",".join(hosts), "port": ",".join(ports), "dbname": dbname}
    options = {name: unquote(value) for name, value in parts.items() if value}
    for pair in filter(None, query.split("&")):
        if pair.count("=") != 1:
            raise ValueError(f'invalid URI query parameter: "{pair}"')
        name, value = ("sslmode", "require") if pair == "ssl=true" else map(unquote, pair.split("="))
        options[name] = value
    return options
