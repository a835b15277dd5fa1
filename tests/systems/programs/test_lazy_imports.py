"""Lazy imports of programs against those of Python, and those of actors."""

import json
import os
import subprocess
import sys
import textwrap

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from tests.systems.actors.written_actors import line_of, refusal, written
from tests.systems.programs.jobs import Jobs

pytestmark = pytest.mark.skipif(sys.version_info < (3, 15), reason="needs Python 3.15")

FILES = {
    "journal.py": "log = []",
    "settings.py": "import os\nPATIENCE = os.environ.get('PATIENCE', '3')",
    "pack/__init__.py": "lazy from . import own\nlazy from .deep.leaf import VALUE",
    "pack/own.py": "from . import own",
    "pack/other.py": "",
    "pack/deep/__init__.py": "",
    "pack/deep/leaf.py": "VALUE = 5",
    "early/__init__.py": "import early.part\nlazy from . import part\nNAME = part.__name__",
    "early/part.py": "",
    "ping.py": "lazy from pong import B\nA = B",
    "pong.py": "from ping import B",
    "slow.py": "import time\ntime.sleep(1)",
    "site-packages/library.py": "lazy import absent\nlazy import tuning\ndef patience(): return tuning.PATIENCE",
    "site-packages/suite/__init__.py": "lazy from . import part\nNAME = part.__name__",
    "site-packages/suite/part.py": "",
    "site-packages/tuning.py": "import os\nPATIENCE = os.environ.get('PATIENCE', '3')",
}
SET = "os.environ['PATIENCE'] = '1'"
SCRIPTS = [
    f"lazy import settings\n{SET}\nlog.append(settings.PATIENCE)",
    f"lazy from settings import PATIENCE as P\n{SET}\nlog.append((lambda: P)())",
    f"__lazy_modules__ = ['settings']\nimport settings\n{SET}\nlog.append(settings.PATIENCE)",
    f"__lazy_modules__ = ['settings']\ntry: import settings\nfinally: {SET}\nlog.append(settings.PATIENCE)",
    f"exec('lazy import settings')\n{SET}\nlog.append(settings.PATIENCE)",
    f"sys.path.append(sys.path[0] + '/site-packages')\nimport library\n{SET}\nlog.append(library.patience())",
    "lazy import absent\nlog.append(1)\ntry: absent\nexcept ImportError as error: log.append(str(error))",
    "lazy from settings import absent\ntry: absent\nexcept ImportError as error: log.append(str(error))",
    "import settings\nlazy from settings import PATIENCE\nsettings.PATIENCE = 9\nlog.append(PATIENCE)",
    "lazy from settings import PATIENCE\nimport settings\nsettings.PATIENCE = 9\nlog.append(PATIENCE)",
    "lazy import pack.deep.leaf, pack.other\npack; log.append(1); pack.deep; log.append(2); pack.deep.leaf; pack.other",
    "lazy import pack.deep.leaf as leaf\nlog.append(1)\nlog.append(leaf.VALUE)",
    "lazy import pack.other\nimport pack\nlog.append(1)\npack.other",
    "lazy from pack import other, absent\nimport pack\nlog += hasattr(pack, 'absent'), hasattr(pack, 'other')",
    "lazy import pack.absent\ntry: pack.absent\nexcept ImportError as error: log.append(str(error))",
    "import pack\nlog.append(1)\nfrom pack import VALUE\nlog += VALUE, pack.own.__name__",
    "import early\nlog.append(early.NAME)",
    "sys.path.append(sys.path[0] + '/site-packages')\nimport suite\nlog.append(suite.NAME)",
    "try: import ping\nexcept ImportError as error: log.append(type(error).__name__)",
    "lazy import os.path, xml.dom\nlazy from json import dumps\nlog += os.path.sep, xml.dom.__name__, dumps(1)",
    "lazy import settings\nlog.append(type(globals()['settings']).__name__)\nsettings = 1\nlog.append(settings)",
]


@pytest.fixture
def jobs(tmp_path):
    for name, text in FILES.items():
        is_logged = name != "journal.py" and "site-packages" not in name
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("import journal\njournal.log.append(__name__)\n" * is_logged + text)
    return Jobs(tmp_path)


@pytest.mark.soundness
def test_modules_run_when_python_runs_them(jobs, tmp_path):
    for script in SCRIPTS:
        source = f"import os, sys\nfrom journal import log\n{script}\nresult = log"
        (tmp_path / "real.py").write_text(f"{source}\nimport json\nprint(json.dumps(result))")
        real = subprocess.run([sys.executable, "-B", tmp_path / "real.py"], capture_output=True, text=True)
        assert not real.stderr
        assert jobs.run(source) == json.loads(real.stdout), script


@pytest.mark.parametrize(
    "statement",
    [
        "lazy from pathlib import Path",
        "__lazy_modules__ = ['pathlib']\nfrom pathlib import Path",
        "exec('lazy from pathlib import Path')",
    ],
)
def test_a_lazy_import_is_virtual(jobs, tmp_path, statement):
    file = tmp_path / "leader.lock"
    file.write_text("real")
    assert (
        jobs.run(f"{statement}\nPath({str(file)!r}).write_text('taken')\nresult = Path({str(file)!r}).read_text()")
        == "taken"
    )
    assert file.read_text() == "real"


@pytest.mark.parametrize(
    ("source", "problem"),
    [
        ("import sys\nsys.set_lazy_imports('all')", "changes the mode of imports"),
        ("import sys\nsys.set_lazy_imports_filter(print)", "set_lazy_imports_filter"),
        ("lazy import slow\nslow", "the lazy import of slow waits"),
    ],
)
def test_what_cannot_be_represented_is_refused(jobs, source, problem):
    with pytest.raises(ModelMistake, match=problem):
        jobs.run(source)


@pytest.mark.parametrize(
    ("options", "variables"), [([], {"PYTHON_LAZY_IMPORTS": "all"}), (["-X", "lazy_imports=all"], {})]
)
def test_all_imports_may_be_lazy_in_the_checker(tmp_path, options, variables):
    (tmp_path / "settings.py").write_text(FILES["settings.py"])
    script = (
        f"import os, settings\nfrom os import remove\n{SET}\nleads = settings.PATIENCE == '1'\nremove('leader.lock')"
    )
    (tmp_path / "app.py").write_text(f"{script}\nimport time\ntime.sleep(1)")
    node = """
        from conclave import Program
        class Node(Program):
            script = "app.py"
            claims = ("uniqueness",)
            @property
            def leader(self):
                return self.me if self.globals.get("leads") else None
    """
    (tmp_path / "node.py").write_text(textwrap.dedent(node))
    (tmp_path / "leader.lock").write_text("real")
    command = [sys.executable, *options, "-m", "conclave", "run", "node.py", "n=2"]
    run = subprocess.run(command, cwd=tmp_path, env=os.environ | variables, capture_output=True, text=True)
    assert "nodes 0 and 1 both lead" in run.stdout, run.stderr
    assert (tmp_path / "leader.lock").read_text() == "real"


@pytest.mark.soundness
@pytest.mark.parametrize(
    ("plugin", "read", "changed"),
    [
        ("import beside\nbeside.box.append(1)", "beside.box", "box"),
        ("import os\nos.environ['CONCLAVE_TEST_PLUGIN'] = '1'", "0", "CONCLAVE_TEST_PLUGIN"),
        ("import beside\nbeside.count += 1", "beside.count", "count"),
    ],
)
def test_an_actor_may_not_read_what_its_lazy_import_changes(tmp_path, monkeypatch, plugin, read, changed):
    monkeypatch.setenv("CONCLAVE_TEST_PLUGIN", "0")
    (tmp_path / "a_plugin.py").write_text(plugin)
    file = written(tmp_path, f"self.x = bool({read})\nif self.me > 5: a_plugin", top="lazy import a_plugin")
    mistake = refusal(file)
    assert f"the lazy import of a_plugin changes {changed}" in mistake.problem
    assert line_of(mistake) == "lazy import a_plugin"


def test_an_actor_does_not_fail_by_a_lazy_import_that_it_never_uses(tmp_path):
    (tmp_path / "broken.py").write_text("raise RuntimeError")
    file = written(tmp_path, "self.leader = 0\nif self.me > 5: absent, broken", top="lazy import absent, broken")
    assert check(file, properties="uniqueness", n=2).holds
