"""The tab key in bash, by what the shell itself would do."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

BASH = """
PATH={commands}:$PATH
eval "$(conclave completion bash)"
for COMP_LINE in "$@"; do
    COMP_POINT=${{#COMP_LINE}} COMP_TYPE=9 COMPREPLY=()
    _python_argcomplete conclave "${{COMP_LINE##* }}" ""
    echo "${{COMPREPLY[*]}}"
done
"""


@pytest.mark.skipif(shutil.which("bash") is None, reason="needs bash")
def test_the_tab_key_knows_commands_models_and_parameters(tmp_path: Path) -> None:
    commands = Path(sys.executable).parent
    if not (commands / "conclave").exists():
        pytest.skip("needs the installed command")
    (tmp_path / "my_ring.py").write_text("")
    lines = ["conclave che", "conclave run chang", "conclave run my", "conclave run bully cra", "conclave check bully-"]
    done = subprocess.run(
        ["bash", "-c", BASH.format(commands=commands), "bash", *lines],
        capture_output=True,
        text=True,
        timeout=60,
        cwd=tmp_path,
    )
    found = [line.strip() for line in done.stdout.splitlines()]
    assert found == [
        "check",
        "chang-roberts chang-roberts-timed chang-roberts-tolerant chang-roberts-timed-endless-candidate",
        "my_ring.py",
        "crashes=",
        "bully-messages bully-timed",
    ], done.stderr
