"""Which commands of Redis are refused, and what the server says about itself.

All that a real server executes is either executed or refused. An error in its place would reach the program's handler.
"""

import json
import re
from itertools import pairwise

from fakeredis._commands import COMMANDS_WITH_SUB, SUPPORTED_COMMANDS

_GROUPS = re.compile(r"\.(string|generic|hash|list|set|sortedset|transactions|scripting|pubsub)_mixin$")
_OTHERS = re.compile(r"ping|echo|hello|select|auth|client (set|maint).*|dbsize|flush.*|info|time")
_REFUSED = re.compile(
    r".*(expireat|expiretime|rand|scan).*|spop|dump|restore|s(un)?subscribe|f(unction|call).*|pf.*|touch|wait|eval.*_ro"
)
_REFUSED_IN_HASHES = re.compile(r"h(p?expire|.etex|import).*")
"""These and the ``_REFUSED`` commands need a calendar, chance, or state that the model does not have."""
_NOT_IN_FAKEREDIS = re.compile(
    r"asking|bgrewriteaof|cluster|debug|failover|latency|lolwut|memory|migrate|module|monitor|object|pf.*|p?sync|quit"
    r"|read(only|write)|repl(conf|icaof)|restore-asking|role|sentinel|shutdown|slaveof|slowlog|waitaof|xsetid"
    r"|delifeq|.*_ro|.*\..*"
)
_REFUSED_OPTIONS = {b"EXAT", b"PXAT"}

_INFO = {
    "Server": "redis_version:7.0.15 redis_mode:standalone os:Linux arch_bits:64 hz:10",
    "Memory": "maxmemory:0 maxmemory_policy:noeviction",
    "Persistence": "loading:0 aof_enabled:0",
    "Stats": "evicted_keys:0",
    "Replication": "role:master connected_slaves:0",
    "Cluster": "cluster_enabled:0",
}
_ALL_SECTIONS = {"all", "default", "everything"}

LUA_PRELUDE = """
local refuse, sha1hex, as_cjson = ...
local function refusing(prefix)
    return {__index = function(_, name) refuse(prefix .. tostring(name)) error("refused") end}
end
redis.sha1hex = function(text) return sha1hex(tostring(text)) end
local encode = cjson.encode
cjson.encode = function(value) return as_cjson(encode(value)) end
local decode = cjson.decode
cjson.decode = function(text)
    if type(text) ~= "string" and type(text) ~= "number" then
        error("bad argument #1 to 'decode' (string expected, got " .. type(text) .. ")")
    end
    return decode(tostring(text))
end
redis.replicate_commands = function() return true end
math.random, math.randomseed = nil, nil
for _, name in ipairs({"cjson", "math", "redis"}) do setmetatable(_G[name], refusing(name .. ".")) end

-- As in Redis, a script cannot reach the machine, and an unknown name is an error.
os, bit = nil, nil
setmetatable(_G, {__index = function(_, name)
    if name == "debug" then return nil end -- lupa asks for it from C, where an error would end the process
    if name == "bit" or name == "cmsgpack" or name == "struct" then refuse(name) end
    error("Script attempted to access nonexistent global variable '" .. name .. "'")
end})
"""
"""Adjusts the Lua of fakeredis. Its arguments are the functions that refuse a name, hash a string and respell JSON."""
_JSON_VALUE = re.compile(r'"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*')


def as_cjson(text: bytes) -> bytes:
    """Spell JSON as Lua's cjson does: with 14 digits, with escaped slashes, and with other characters as they are."""

    def respell(value: re.Match[str]) -> str:
        if not value[0].startswith('"'):
            return f"{float(value[0]):.14g}"
        return json.dumps(json.loads(value[0]), ensure_ascii=False).replace("/", "\\/").replace("\x7f", "\\u007f")

    return _JSON_VALUE.sub(respell, text.decode()).encode()


def is_command(name: str) -> bool:
    """Return whether some Redis may know a command, which is in lower case."""
    first = name.partition(" ")[0]
    return first in COMMANDS_WITH_SUB or name in SUPPORTED_COMMANDS or bool(_NOT_IN_FAKEREDIS.fullmatch(name))


def refused_part(name: str, module: str, arguments: list[bytes]) -> str:
    """Return what is not modeled of a command that a module of fakeredis has, if anything."""
    is_known = _GROUPS.search(module) or _OTHERS.fullmatch(name)
    if not is_known or _REFUSED.fullmatch(name) or _REFUSED_IN_HASHES.fullmatch(name):
        return name.upper()

    words = [word.upper() for word in arguments]
    options = set[bytes]()
    if name in ("set", "getex", "msetex", "increx"):
        options = _REFUSED_OPTIONS.intersection(words[2 if name == "set" else 1 :])
    elif name in ("sort", "sort_ro"):  # without a pattern, it leaves the members of a set in their open order
        options = {b"BY " + after for word, after in pairwise(words[1:]) if word == b"BY" and b"*" not in after}
    elif name in ("eval", "script load") and words and words[0].startswith(b"#!"):
        options = {b"flags in the first line"}
    elif name == "info":
        options = set(words) - {section.upper().encode() for section in (*_INFO, *_ALL_SECTIONS)}
    return f"{name.upper()} with {min(options).decode(errors='replace')}" if options else ""


def info(sections: list[bytes]) -> bytes:
    """Return the fields of ``INFO`` that never change."""
    asked = {section.decode().lower() for section in sections} or _ALL_SECTIONS
    names = [name for name in _INFO if name.lower() in asked or asked & _ALL_SECTIONS]
    return "\r\n".join("\r\n".join([f"# {name}", *_INFO[name].split(), ""]) for name in names).encode()
