"""The names that generated calls on files use."""

import codecs  # noqa: F401
import fcntl  # noqa: F401
import os
import pathlib
import shutil  # noqa: F401
import stat
import tempfile
import tokenize  # noqa: F401

NEEDS_PERMISSIONS = True
"""The virtual user is no root, so the real one may be none either."""

fds = {}


def status(result):
    is_file = stat.S_ISREG(result.st_mode)
    return stat.filemode(result.st_mode), is_file and (result.st_size, result.st_nlink)


def reopen(slot, descriptor):
    old = fds.get(slot)
    fds[slot] = descriptor
    if old is not None:
        os.close(old)


def write(stream, text):
    return stream.write(text.encode() if "b" in stream.mode else text)


def flushed(stream):
    """In CPython 3.11.7, a partial read of text skips the writes in the buffer, which its twin in Python does not."""
    stream.flush()
    return stream


def set_time(path, seconds):
    try:
        os.utime(path, (5, seconds))
    except OSError as error:  # it names the path only from Python 3.13 on
        return error.errno
    return os.stat(path).st_mtime


def write_atomically(path, text):
    with tempfile.NamedTemporaryFile("w", dir=".", delete=False) as file:
        file.write(text)
    try:
        os.replace(file.name, path)
    except OSError as error:  # it has the random name
        os.unlink(file.name)
        return error.errno
    return None


def tree():
    found = []
    for directory, directories, files in os.walk("."):
        for name in (*directories, *files):
            path = pathlib.Path(directory, name)
            is_readable = os.path.isfile(path) and os.access(path, os.R_OK)
            found.append((str(path), status(path.lstat()), is_readable and path.read_bytes()))
    return sorted(found)
