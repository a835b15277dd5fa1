"""Functions that return on the virtual machine what they return on the real one. Another result would hide a branch."""

import contextlib

import pytest

from tests.systems.programs.jobs import Jobs
from tests.systems.programs.one_process import Cases, functions

pytestmark = pytest.mark.soundness

APPENDS = """
for _ in range(3):
    with open("log", "a") as file:
        file.write("ab")
"""
BODIES = {
    "the content of a log": f"{APPENDS}with open('log') as file:\n    return file.read()",
    "the end of a log": f"{APPENDS}with open('log', 'ab') as file:\n    return file.seek(0, os.SEEK_END)",
    "the size of a log": f"{APPENDS}return os.path.getsize('log')",
    "a renamed directory": """
        os.mkdir("old")
        open("old/lock", "x").close()
        os.rename("old", "new")
        return os.path.exists("old/lock"), os.path.exists("new/lock")
    """,
    "the kind of a socket": """
        with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagrams:
            options = socket.SO_TYPE, socket.SO_PROTOCOL, socket.SO_DOMAIN
            return [one.getsockopt(socket.SOL_SOCKET, option) for one in (stream, datagrams) for option in options]
    """,
}
SOURCE = f"import os, socket\n{functions(BODIES.values())}"


@pytest.fixture(scope="module")
def cases(tmp_path_factory):
    return Cases(tmp_path_factory.mktemp("virtual"), SOURCE)


@pytest.mark.parametrize("number", range(1, len(BODIES) + 1), ids=BODIES)
def test_the_result_is_the_real_one(cases, tmp_path, number):
    exec(SOURCE, namespace := {})
    with contextlib.chdir(tmp_path):
        real = namespace[f"case_{number}"]()
    assert cases.outcomes(number) == {repr(real)}


def test_a_submodule_has_its_effects_in_each_process_that_imports_it(tmp_path):
    """The processes share the library, so from the second one on, its package has the submodule already."""
    package = tmp_path / "site-packages" / "tuning"
    package.mkdir(parents=True)
    (package / "__init__.py").touch()
    (package / "patient.py").write_text("import socket\nsocket.setdefaulttimeout(7)")
    head = f"import socket, sys\nsys.path.append({str(package.parent)!r})\n"
    source = f"{head}from tuning import patient\nresult = socket.getdefaulttimeout()"
    jobs = Jobs(tmp_path)
    assert [jobs.run(source), jobs.run(source)] == [7, 7]
