"""Makes calls on files, and notes their results. It runs on the real machine and on the virtual one.

As a script, it takes one call for each line of its input.
"""

import fcntl  # noqa: F401
import io
import os
import pathlib
import shutil
import stat
import sys

fds = {}
streams = {}


def status(result):
    is_file = stat.S_ISREG(result.st_mode)
    return stat.filemode(result.st_mode), is_file and (result.st_size, result.st_nlink)


def reopen(slot, descriptor):
    old = fds.get(slot)
    fds[slot] = descriptor
    if old is not None:
        os.close(old)


def restream(slot, stream):
    old = streams.get(slot)
    streams[slot] = stream
    if old is not None:
        old.close()


def set_time(path, seconds):
    try:
        os.utime(path, (5, seconds))
    except OSError as error:  # it names the path only from Python 3.13 on
        return error.errno
    return os.stat(path).st_mtime


def tree():
    found = []
    for directory, directories, files in os.walk("."):
        for name in (*directories, *files):
            path = pathlib.Path(directory, name)
            found.append((str(path), status(path.lstat()), path.is_file() and path.read_bytes()))
    return sorted(found)


def perform(call):
    try:
        return repr(call())
    except (shutil.Error, io.UnsupportedOperation, KeyError, ValueError) as error:
        return type(error).__name__
    except OSError as error:
        return f"{type(error).__name__} {error.errno} {error.filename} {error.filename2}"


if __name__ == "__main__":
    os.umask(0o022)
    for line in sys.stdin:
        print(perform(eval(f"lambda: {line}")), flush=True)
