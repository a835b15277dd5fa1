"""Fields of replies that cost too much to model for every program. A program that names one is taken to read it."""

import re
from pathlib import Path

CREATION_TIME = "names the time of creation"
STATISTIC = "names the statistic "
"""Features of the world. The second is followed by the name of a field of Redis's ``INFO``."""

_CREATION_TIME = re.compile(rb"creationTimestamp|creation_timestamp")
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
    return features
