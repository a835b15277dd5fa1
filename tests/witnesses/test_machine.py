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
    "the end of a yield from": """
        def plan():
            yield from (0, 0, 0)
        for _ in plan():
            time.sleep(0.001)
        return "done"
    """,
    "the kind of a socket": """
        with socket.socket() as stream, socket.socket(type=socket.SOCK_DGRAM) as datagrams:
            options = socket.SO_TYPE, socket.SO_PROTOCOL, socket.SO_DOMAIN
            return [one.getsockopt(socket.SOL_SOCKET, option) for one in (stream, datagrams) for option in options]
    """,
}
SOURCE = f"import os, socket, time\n{functions(BODIES.values())}"


@pytest.fixture(scope="module")
def cases(tmp_path_factory):
    return Cases(tmp_path_factory.mktemp("virtual"), SOURCE)


@pytest.mark.parametrize("number", range(1, len(BODIES) + 1), ids=BODIES)
def test_the_result_is_the_real_one(cases, tmp_path, number):
    exec(SOURCE, namespace := {})
    with contextlib.chdir(tmp_path):
        real = namespace[f"case_{number}"]()
    assert cases.outcomes(number) == {repr(real)}


def test_a_submodule_sees_the_settings_of_each_process_that_imports_it(tmp_path):
    """The processes share the library, so from the second one on, its package has the submodule already."""
    package = tmp_path / "site-packages" / "tuning"
    package.mkdir(parents=True)
    (package / "__init__.py").touch()
    (package / "lease.py").write_text("import os\nseconds = os.environ.get('LEASE')")
    head = f"import os, sys\nsys.path.append({str(package.parent)!r})\n"
    reading = "from tuning import lease\nresult = lease.seconds"
    jobs = Jobs(tmp_path)
    assert jobs.run(head + reading) is None
    assert jobs.run(f"{head}os.environ['LEASE'] = '7'\n{reading}") == "7"
