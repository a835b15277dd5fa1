"""Fields and constants that cost too much to follow in every program. A program that names one is taken to read it."""

import re
from pathlib import Path

CREATION_TIME = "names the time of creation"
ZONE = "names the time zone"
STATISTIC = "names the statistic "
"""Features of the world. The last is followed by the name of a field of Redis's ``INFO``."""

_CREATION_TIME = re.compile(rb"creationTimestamp|creation_timestamp")
_TIME_ALIAS = re.compile(rb"\bimport .*\btime as (\w+)")
_ZONE = rb"\b((%b)\.|from time import (\([^)]*|.*))(timezone|altzone|daylight|tzname)\b"
_STATISTIC = re.compile(
    rb"""(?:\[|get\()["'](run_id|process_id|server_time_usec|\w+_clients|expired_keys|db\d+"""
    rb"""|(?:uptime_in|used_memory|used_cpu|master_repl|rdb|keyspace|total_co|instantaneous)\w*)["']"""
)


def mentions_in(file: str) -> list[str]:
    """Return the features that a file of the user's needs."""
    source = Path(file).read_bytes()
    features = [STATISTIC + name.decode() for name in _STATISTIC.findall(source)] if b"info" in source.lower() else []
    if _CREATION_TIME.search(source):
        features.append(CREATION_TIME)
    names_of_time = b"|".join([b"time", *_TIME_ALIAS.findall(source)])
    if re.search(_ZONE % names_of_time, source):
        features.append(ZONE)
    return features
