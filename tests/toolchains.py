"""Marks for tests that need Go, Node.js or a library of theirs. Such a test is skipped if one of these is missing."""

from pathlib import Path
from shutil import which

import pytest

from conclave.command.new_executable import LANGUAGES


def _needs_language(name: str) -> pytest.MarkDecorator:
    problem = LANGUAGES[name].problem()
    return pytest.mark.skipif(problem is not None, reason=problem or "")


def _needs_debian(package: str, library: str) -> pytest.MarkDecorator:
    return pytest.mark.skipif(not Path("/usr/share/gocode/src", library).is_dir(), reason=f"needs {package}")


GO = _needs_language("go")
JAVASCRIPT = _needs_language("javascript")

EXAMPLES = {
    "etcd": [GO, _needs_debian("golang-etcd-server-dev", "go.etcd.io/etcd/raft")],
    "hashicorp": [GO, _needs_debian("golang-github-hashicorp-raft-dev", "github.com/hashicorp/raft")],
    "liferaft": [JAVASCRIPT, pytest.mark.skipif(not which("npm"), reason="needs npm")],
}
"""What each folder of ``examples/executables`` needs."""
