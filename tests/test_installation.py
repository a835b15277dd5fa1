"""What users install: one package, which leaves theirs alone, and whose types are found from anywhere."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
import sysconfig
import venv
import zipfile
from pathlib import Path

import pytest

from conclave.base.version import VERSION

TOP = Path(__file__).parent.parent
OWN = ("models", "specs", "checker")
"""Packages that a user may have, too."""

MODEL = """
from conclave import Bool, Election, Map, check, rule
from conclave.models.bully import Bully

class Mine(Bully):
    said = Map(Election.Node, Bool)

    @rule(i=Election.Node)
    def say(self, i: int) -> None:
        self.said[i] = True
        self.said[i] = "yes"  # mistake

result: str = check(Mine, n=2)  # mistake
"""


def call(*command: str | Path, at: Path) -> str:
    """What a command prints that is called in a directory; it has to succeed."""
    done = subprocess.run(command, cwd=at, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def built(how: str, at: Path, has_links: bool = True) -> Path:
    """The wheel that pip would install, made from a copy of the sources, since setuptools leaves files beside them."""
    source = at / "source"
    source.mkdir()
    for name in ("pyproject.toml", "setup.py", "README.md", "CHANGELOG.md"):
        shutil.copy(TOP / name, source)
    for name in ("checker", "models", "specs", "docs", "examples"):
        left_out = shutil.ignore_patterns("__pycache__", "*.egg-info", "node_modules")
        shutil.copytree(TOP / name, source / name, symlinks=True, ignore=left_out)
    library = source / "examples/executables/liferaft/node_modules/library"  # as running the example leaves it
    library.mkdir(parents=True)
    for name in ("index.js", "package.json", "configure.py"):
        (library / name).touch()
    for link in [] if has_links else [path for path in source.rglob("*") if path.is_symlink()]:
        target = link.readlink()
        link.unlink()
        link.write_text(str(target))  # as git does without symbolic links
    call(sys.executable, "-c", f"from setuptools import build_meta; build_meta.{how}({str(at)!r})", at=source)
    (wheel,) = at.glob("*.whl")
    return wheel


@pytest.mark.full
@pytest.mark.parametrize(("how", "has_links"), [("build_wheel", True), ("build_editable", False)])
def test_an_installation_has_types_and_leaves_others_alone(how: str, has_links: bool, tmp_path: Path) -> None:
    venv.create(tmp_path / "venv", symlinks=True)
    commands, packages = tmp_path / "venv/bin", next(tmp_path.glob("venv/lib/python*/site-packages"))
    for name in OWN:
        (packages / name).mkdir()
        (packages / name / "__init__.py").write_text("is_mine = True\n")
    pip = (sys.executable, "-m", "pip", "--quiet", "--python", commands / "python")
    call(*pip, "install", "--no-index", "--no-deps", "--no-compile", built(how, tmp_path, has_links), at=tmp_path)
    installed = {path.name.partition("-")[0] for path in packages.iterdir()}
    assert installed - {*OWN} <= {"conclave", "__editable__.conclave"}
    dependencies = packages / "dependencies.pth"
    dependencies.write_text(sysconfig.get_path("purelib"))

    both = f"import {', '.join(OWN)}; assert checker.is_mine; from conclave.models.bully import Bully; print(Bully)"
    assert "conclave.models.bully.Bully" in call(commands / "python", "-c", both, at=tmp_path)
    assert "Glossary" in call(commands / "conclave", "help", at=tmp_path)
    assert "✓ uniqueness" in call(commands / "conclave", "run", "bully", "n=2", at=tmp_path)

    model = tmp_path / "my_election.py"
    model.write_text(MODEL)
    marked = [k for k, line in enumerate(MODEL.splitlines(), start=1) if "# mistake" in line]
    checkers = [[sys.executable, "-m", "mypy", "--strict", "--cache-dir=/dev/null", "--python-executable"]]
    if shutil.which("pyright"):
        checkers.append(["pyright", "--pythonpath"])
    for checker in checkers:
        command = [*checker, commands / "python", model]
        found = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False).stdout
        assert [int(line) for line in re.findall(r"my_election\.py:(\d+).* error", found)] == marked, found

    dependencies.unlink()
    call(*pip, "uninstall", "--yes", "conclave", at=tmp_path)
    assert {path.name for path in packages.iterdir()} == {*OWN}


@pytest.fixture(scope="module")
def wheel_file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A wheel from a source without symbolic links. The test of the form with a URL builds from one with links."""
    return built("build_wheel", tmp_path_factory.mktemp("wheel"), has_links=False)


def test_a_source_without_links_gives_a_whole_wheel(wheel_file: Path) -> None:
    with zipfile.ZipFile(wheel_file) as wheel:
        names = {*wheel.namelist()}
    files = [
        *TOP.glob("models/**/*.py"),
        *TOP.glob("specs/**/*.py"),
        *TOP.glob("specs/**/*.toml"),
        *TOP.glob("docs/*.md"),
        *TOP.glob("examples/*.py"),
        *(path for path in TOP.glob("examples/executables/*/*.*") if path.is_file()),
    ]
    templates = TOP.glob("checker/conclave/command/new_election/[gj]*/*.*")
    assert {str(path.relative_to(TOP / "checker")) for path in templates} - names == set()
    assert [name for name in names if "node_modules" in name or name.endswith("/adapter")] == []
    assert {f"conclave/{path.relative_to(TOP)}" for path in files} - names == set()


def test_the_wheel_has_the_changelog(wheel_file: Path) -> None:
    with zipfile.ZipFile(wheel_file) as wheel:
        assert wheel.read("conclave/CHANGELOG.md") == (TOP / "CHANGELOG.md").read_bytes()


def test_the_examples_of_the_manual_work_from_a_wheel(wheel_file: Path, tmp_path: Path) -> None:
    with zipfile.ZipFile(wheel_file) as wheel:
        wheel.extractall(tmp_path / "installed")
    assert (tmp_path / "installed" / f"conclave-{VERSION}.dist-info").exists()
    (work := tmp_path / "work").mkdir()
    python = ("env", f"PYTHONPATH={tmp_path / 'installed'}", sys.executable)
    assert str(tmp_path) in call(*python, "-c", "import conclave; print(conclave.__file__)", at=work)
    suggested = call(*python, "-m", "conclave", "new", "--examples", at=work).splitlines()[-1]
    manual = "".join(page.read_text() for page in (TOP / "README.md", *TOP.glob("docs/*.md")))
    named = set(re.findall(r"\bexamples/[\w/]+\.py", manual))
    assert named and [name for name in named if not (work / name).exists()] == []
    assert "✓ uniqueness" in call(*python, "-m", *suggested.split(), "--property", "uniqueness", at=work)


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ("import conclave.command.main", 2),
        ("from conclave import Model", 2),
        ("import conclave.command.pytest_plugin", 0),
    ],
)
def test_windows_is_pointed_to_wsl(line: str, status: int) -> None:
    """The plugin, which pytest loads in every project, stops nobody there."""
    pretend = "import sys; sys.platform = 'win32'; sys.modules.update(resource=None, fcntl=None)"
    pretend = pretend if status else f"import pytest; {pretend}"
    done = subprocess.run([sys.executable, "-c", f"{pretend}; {line}"], capture_output=True, text=True, timeout=60)
    assert done.returncode == status
    assert ["WSL" in one for one in done.stderr.splitlines()] == [True] * bool(status)


@pytest.mark.full
@pytest.mark.skipif(not (TOP / ".git").exists() or not shutil.which("git"), reason="needs a checkout and git")
def test_the_form_with_a_url_that_the_docs_give(tmp_path: Path) -> None:
    options = ("--quiet", "--no-index", "--no-deps", "--no-build-isolation", "--no-compile", "--target", "there")
    package = f"git+file://{TOP}"
    call(sys.executable, "-m", "pip", "install", *options, package, at=tmp_path)
    assert (tmp_path / "there" / "conclave" / "docs" / "tutorial.md").exists()
    assert (tmp_path / "there" / "conclave" / "CHANGELOG.md").read_text().startswith("# Changelog")
    assert (tmp_path / "there" / "conclave" / "py.typed").exists()
    assert {path.name.partition("-")[0] for path in (tmp_path / "there").iterdir()} == {"conclave", "bin"}
    assert "pip install git+URL" in (TOP / "README.md").read_text()
