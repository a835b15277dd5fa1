"""Runs a command as if in a new process, without what earlier commands have cached in this one."""

from __future__ import annotations

import io
from contextlib import redirect_stderr, redirect_stdout

from conclave.command.main import main
from conclave.loading.find_model import unload_edited
from conclave.regression.suites import result_cache


def conclave(*words: str) -> tuple[int, str]:
    unload_edited()
    result_cache._model_files.cache_clear()  # a real check is a process of its own
    result_cache._digest.cache_clear()
    output = io.StringIO()
    with redirect_stdout(output), redirect_stderr(io.StringIO() if "--json" in words else output):
        status = main(list(words))
    return status, output.getvalue()
