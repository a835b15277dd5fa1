"""The statements of Patroni about its primary and its lock, up to version 5.0.

Each is a step, a remark that is quoted, or listed as harmless. Any other line of Patroni on these topics is reported.
"""

import re
from collections.abc import Iterator

from conclave.systems.logs.format import IRRELEVANT, Mention, mention_finder
from conclave.systems.logs.log_line import Line

I_AM = r"no action\. +[Ii] am (?:a secondary )?(?:\((?P<me>[^)]+)\),? )?"
"""Up to version 2.0 the line names no member, and 2.1 has several wordings."""

PRIMARY = "(?:primary|master)"
PROMOTED = r"(?P<promotes>promoted self to (?:a standby )?leader)"
IN_RECOVERY = r"(?P<is_pending>, in recovery \(promotion has not completed\))?"

END = r"(?![,;:.]? \(?\w)"
"""A sentence that goes on may mean something else."""

DEMOTING = r"demoting self|(?:failover|switchover): demote|(?:manual|scheduled) \w+: demote"
"""The actions that demote a primary while its loop goes on."""

CANCELLED = (
    r"Releasing the leader key voluntarily because the pre-promote script failed"
    r"|Promotion cancelled because the pre-promote script failed|Not promoting self because watchdog .+"
)
"""The words in which a member says that it will not become the primary after all."""

REMARKS = "|".join((
    r"[Dd]emot(?:ed|ing) self (?:because|after) .+",
    rf"Demoting {PRIMARY} during .+",
    r"(?:manual |scheduled )?(?:failover|switchover): demoting myself",
    rf"cannot be a real {PRIMARY} in (?:a )?standby cluster",
    r"released leader key voluntarily .+",
    r"(?:Primary|Master) crashed\. Failing over\.",
    r"stopped PostgreSQL while starting up because leader key was lost",
    r"starting as readonly because i had the session lock",
    rf"{PRIMARY} start has timed out, but continuing to wait because failover is not possible",
    CANCELLED,
    "cancelled promotion because DCS is not accessible",
))  # fmt: skip
"""The words in which a member says why it is not the primary, or no longer."""

HARMLESS = (
    # Other lines show the step.
    r"Demoting self \(demote-cluster\)", r"no action\. I am \([^)]+\)\s*$",
    "updated leader lock during", "demoting to a standby cluster", "starting as a standby leader because",
    "Could not take out TTL lock", "(?:failed to configure a secondary|follow) after offline demotion",
    "PostgreSQL promote cancelled", "pre_promote script `", "cleared rewind state after",
    "failover key after acquiring leader lock", r"Unexpected exception raised from \w+leader",
    "I am the leader but not owner of the lease", "Recreating the leader (?:key|ZNode) due to",
    "I am leader but not owner of the session", "demoting from the main thread", "offline demotion in progress",
    "Failed to get the leader object", r"(?:Concurrent update of|Failed to create|Failed to remove) \S*leader",
    # The race for the lock, and requests of operators.
    "Got response from", "Request failed to", r"(?:Primary|Master) \(\S+\) is still alive",
    "Ignoring (?:the )?former leader", "seconds until leader race", "backoff: skip leader race",
    "I am in the last leader's site", r"[Mm]ember \S+ is not allowed to promote", "does not have lock",
    "I am already the leader, no need to", "leader name does not match", r"received \w+ request with leader",
    "is possible only to a specific candidate", r"Request to \S+ coordinator leader",
    # Setup and replication.
    r"bootstrap(?:ped)? (?:from (?:leader|remote master)|\(without leader\)|a new standby leader)",
    r"(?:bootstrapped|clone) from remote master", r"waiting for (?:standby_)?leader to bootstrap", "initialize lock",
    "Please first start Patroni on the node", "Watchdog not supported because leader TTL",
    "Watchdog will trigger after Patroni loses leader key", "can not reinitialize",
    "following the old known standby leader", "trying to follow a remote master", "changing primary_conninfo",
    "Setting leader to", "Inconsistent state of /sync key", rf"Waiting for {PRIMARY} to release us",
    r"[Ll]ogical (?:replication )?slots", r"[Pp]hysical slot", rf"{PRIMARY}: history=", "Leader is still in_recovery",
    r"Failed to rewind", r"Can not use \S+ for rewind", "Exception when working with (?:leader|master|primary)",
    "Could not register service",
)  # fmt: skip

PATTERNS = {
    "lead": rf"{I_AM}the (?:standby )?leader with the lock{IN_RECOVERY}{END}",
    "follow": rf"{I_AM}(?:a secondary, )?and following a (?:standby )?leader \((?P<leader>[^)]+)\){END}",
    "follow_owner": rf"{I_AM}and i am following a (?:standby )?leader{END}",
    "owner": r"Lock owner: (?P<owner>\S+); I am (?P<me>\S+)",
    "demoting": rf"(?P<renews>updated leader lock during )(?:{DEMOTING})|(?:{DEMOTING}).* in progress\s*$"
    r"|Demoting self \((?:graceful|immediate)\)|(?:failover|switchover): demoting myself",
    "promoting": r"(?P<is_pending>updated leader lock during promote|Postponing promotion because"
    rf"|waiting to become {PRIMARY} after promote|(?P<lacks_lock>promote in progress))",
    "start": r"Using default value thread_stack_size|Patroni global thread_pool_size",
    "take": rf"(?:{PROMOTED} by acquiring session lock|(?P<is_new>initialized a new cluster)"
    rf"|acquired session lock as a leader){IN_RECOVERY}{END}",
    "resume": rf"{PROMOTED} because [Ii] had the session lock{END}",
    "unlocked": rf"continue to run as {PRIMARY} (?:without lock|after failing to update leader lock)",
    "failsafe": r"continue to run as a leader because failsafe mode is enabled",
    "left_running": r"Leader key is not deleted and Postgresql is not stopped|PostgreSQL shutdown failed, leader key",
    "offline": r"Demoting self \((?P<cause>offline)|(?P<cancels>cancelled promotion) because DCS is not accessible",
    "demote": r"Demoting self \(immediate-nolock|(?P<cancels>lost leader before)"
    r"|(?P<cause>(?P<is_stopped>Lost lock)(?= while starting up)|lost leader lock(?= during))",
    "demoted": r"demot(?:ed|ing) self (?:because|after) (?:[Ii] )?"
    r"(?P<cause>failed to update|DCS is not|do not have|trying and failing|am not the healthiest|am not allowed)",
    "renewal_fails": r"ERROR\W+failed to update leader lock|^failed to update leader lock",
    "release": rf"Leader key released|(?P<is_standby>removed leader lock because postgres is not running as {PRIMARY})"
    r"|(?P<is_stopped>removed leader (?:lock because|key after))",
    "stopped": rf"(?P<is_down>Postgresql is not running|starting {PRIMARY} after failure|doing crash recovery in a"
    r"|(?:Primary|Master) crashed\. Failing over)|starting (?:after demotion|as a secondary|as readonly because)"
    r"|Demoting self because (?:crash recovery|\w+ startup) is taking too long"
    r"|PostgreSQL is still starting up|restarting after failure|failed to start postgres",
    "unreachable": r"(?<!because )DCS is not accessible",
    "not_renewed": r"not promoting because failed to update leader lock",
    "lose": r"after trying and failing to obtain lock",
    "behind": r"because i am not the healthiest node",
    "unfit": r"not healthy enough for leader race",
    "barred": r"because I am not allowed to promote",
    "reason": rf"(?P<cancels>{CANCELLED})|{REMARKS}",
    IRRELEVANT: "|".join(HARMLESS),
}
KEYWORDS = (
    "no action", "thread_", "initialized a new", "eader", "rimary", "aster", "romot", "emot", "ock", "DCS is not",
    "health", "Got response from", "Request failed to", "Wal position of", "standby status",
    "Postgresql is not", "crash recovery in a", "as a secondary", "is still starting up", "after failure",
    "failed to start postgres",
)  # fmt: skip

_OWN_WORDS = re.compile(rf"promoted self|no action\b|Demoting|Leader key|Lock owner|to run as {PRIMARY}")
_TOPIC = re.compile(r"(?<![\w./='-])(?:primary|primaries|master|leader|promot\w*|demot\w*|lock)(?![\w/=-]|\.\w)", re.I)
"""These words do not count as a part of a name, a path or a setting."""

_LEVELS = ("INFO", "WARNING", "ERROR", "CRITICAL")
_OWN_LEVEL = re.compile(rf"(?:^|[,.]\d+ |[:\]|] +|(?<!\d/\d\d) \d\d:\d\d:\d\d )(?:{'|'.join(_LEVELS)}): (?=\S)")
"""PostgreSQL puts two spaces after a level, and etcd has a date with slashes before it."""


def is_relevant(line: Line) -> bool:
    """Return whether a line of Patroni is about the primary. Other programs often write to the same file."""
    if _OWN_WORDS.search(line.message):
        return True
    if level := _OWN_LEVEL.search(line.message):
        return bool(_TOPIC.search(line.message, level.end()))
    return any(value in _LEVELS for value in line.fields.values()) and bool(_TOPIC.search(line.message))


_STANDBYS = re.compile(r"[Ss]ynchronous standby status (?:assigned )?to \[(.*?)\]")
_peers = mention_finder(
    r"Got response from (?P<sender>\S+) http",
    r"Wal position of (?P<sender>\S+) is ahead",
    r"Request failed to (?P<target>\S+): (?:GET|POST) http",
)


def mentions(line: Line) -> Iterator[Mention]:
    yield from _peers(line)
    if standbys := _STANDBYS.search(line.message):
        yield from (Mention(name, is_running=True) for name in re.findall(r"'([^'*\s]+)'", standbys[1]))
