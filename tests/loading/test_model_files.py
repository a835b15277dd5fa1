"""A file is executed only if its source may define a model."""

import sys

import pytest

from conclave.base.errors import ModelMistake, UsageError
from conclave.loading.find_model import find_model, models_in_file
from conclave.loading.model_files import may_define_model, model_files

BASE = "from conclave import Actor\nclass Base(Actor):\n    def on_start(self): pass\n"
FACTORY = f"{BASE}def make(module):\n    return type('Node', (Base,), {{'__module__': module}})\n"
BODY = "\n    def on_start(self): pass\n"
SIBLINGS = {
    "base.py": BASE,
    "middle.py": "from base import Base as Middle\n",
    "everything.py": "from conclave import *\n",
    "factory.py": FACTORY,
    "kit/__init__.py": "from .part import *\n",
    "kit/part.py": BASE,
    "elsewhere/far.py": BASE,
    "elsewhere/jobs.py": "class Job: pass\n",
    "elsewhere/heir.py": "from part import Base as Heir\n",
    "orm.py": "class Model: pass\nclass Election: pass\n",
}
MODELS = {
    "sibling": f"from base import Base\nclass Node(Base):{BODY}",
    "module": f"import base as b\nclass Node(b.Base):{BODY}",
    "through another sibling": f"from middle import Middle\nclass Node(Middle):{BODY}",
    "star": f"from middle import *\nclass Node(Middle):{BODY}",
    "package": f"import kit\nclass Node(kit.Base):{BODY}",
    "submodule": f"from kit import part\nclass Node(part.Base):{BODY}",
    "alias": f"import conclave\nBase: type = conclave.Actor\nclass Node(Base):{BODY}",
    "function for the base": f"import base\ndef pick(): return base.Base\nclass Node(pick()):{BODY}",
    "factory": "import base\ndef make():\n  class Node(base.Base): pass\n  return Node\nNode = make()",
    "factory with a base": "import base\ndef make(b):\n  class Node(b): pass\n  return Node\nNode = make(base.Base)",
    "factory of a sibling": "from factory import make\nNode = make(__name__)",
    "type": "from base import Base\nNode = type('Node', (Base,), {})",
    "loop": f"from base import Base\nfor one in [Base]:\n  class Node(one):{BODY}",
    "own path": "import sys\nsys.path.append(__file__[:-7] + 'elsewhere')\nimport far\nclass Node(far.Base): pass",
    "two own paths": "import sys\nsys.path.append(__file__[:-7] + 'kit')\n"
    "sys.path.append(__file__[:-7] + 'elsewhere')\nimport heir\nclass Node(heir.Heir): pass",
    "dynamic import": f"import importlib\nclass Node(importlib.import_module('base').Base):{BODY}",
    "shipped": "import conclave.models.bully as b\nclass Node(b.Bully): pass",
    "own namesake of its base": f"from conclave import *\nActor = Actor\nclass Node(Actor):{BODY}",
    "star through a sibling": f"from everything import Actor\nclass Node(Actor):{BODY}",
    "computed path": "import sys, conclave\nsys.path += [__file__[:-7] + 'ELSEWHERE'.lower()]\n"
    "import far\nclass Node(far.Base): pass",
    "all of a shipped file": "from conclave.models.bully import *\nclass Node(Bully): pass",
}
PROGRAMS = {
    "script": "import socket",
    "thread": "import threading\nclass Worker(threading.Thread): pass",
    "namesake": "from orm import Election, Model\nclass Lease(Model): pass\nclass Mine(Election): pass",
    "own namesake": "class Actor: pass\nclass Node(Actor): pass",
    "own namesake beside Conclave": "import conclave\nclass Model: pass\nclass Lease(Model): pass",
    "own namesake beside a star": "from conclave import *\nclass Model: pass\nclass Lease(Model): pass",
    "namesake beside Conclave": "from conclave import check\nimport orm\nclass Lease(orm.Model): pass",
    "installed": "import pytest\nclass Item(pytest.Item): pass",
    "user of a model": "from base import Base\nimport orm\nclass Lease(orm.Model): pass\nprint(Base)",
    "user of Conclave": "from conclave import check\nresult = check('bully', n=2)",
    "own path": "import sys\nsys.path.append(__file__[:-7] + 'elsewhere')\nimport jobs\nclass Mine(jobs.Job): pass",
    "missing library": "import no_such_library\nno_such_library.connect()",
}


@pytest.fixture
def write(tmp_path, monkeypatch):
    monkeypatch.setattr("sys.path", [*sys.path])

    def write(text):
        for name, content in (SIBLINGS | {"node.py": text}).items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(content)
        return tmp_path / "node.py"

    return write


@pytest.mark.parametrize("kind", MODELS)
def test_a_model_loads_however_it_gets_its_base(write, kind):
    assert find_model(str(write(MODELS[kind]))).__name__ == "Node"


@pytest.mark.parametrize("kind", PROGRAMS)
def test_a_program_is_refused_without_running(write, tmp_path, kind):
    path = write(f"open({str(tmp_path / 'state')!r}, 'w').close()\n{PROGRAMS[kind]}")
    for name in (str(path), f"{path}:Node"):
        with pytest.raises(UsageError, match="defines no model"):
            find_model(name)
    assert models_in_file(path) == []
    assert not (tmp_path / "state").exists()


@pytest.mark.parametrize(
    "source", ["from absent import Base", "from absent import *", "import absent\nBase = absent.B"]
)
def test_a_file_whose_base_is_missing_is_refused_without_running(write, tmp_path, source):
    with pytest.raises(ModelMistake, match=r"comes from absent.*not found"):
        find_model(str(write(f"open({str(tmp_path / 'state')!r}, 'w').close()\n{source}\nclass Lease(Base): pass")))
    assert not (tmp_path / "state").exists()


def test_a_model_without_its_import_gets_the_remedy(write):
    with pytest.raises(ModelMistake, match="from conclave import Election"):
        find_model(str(write("class Node(Election): pass")))


def test_a_comparison_finds_a_model_that_a_function_makes(write, tmp_path):
    path = write(MODELS["factory"])
    assert path in model_files(tmp_path.rglob("*.py"))


def test_a_long_chain_of_elifs_is_no_bug_in_the_outline(tmp_path):
    branches = "".join(f"    elif x == {k}:\n        pass\n" for k in range(1500))
    (tmp_path / "long.py").write_text(f"def f(x):\n    if x:\n        pass\n{branches}")
    assert not may_define_model(tmp_path / "long.py")
