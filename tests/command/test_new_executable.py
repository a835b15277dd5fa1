"""``conclave new NAME --language``: what it writes passes, and it refuses a toolchain that would not do."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest

from conclave.command import new
from conclave.command.main import main
from tests.editing import edited
from tests.toolchains import GO, JAVASCRIPT


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty working directory."""
    (tmp_path / "project").mkdir()
    monkeypatch.chdir(tmp_path / "project")
    return tmp_path / "project"


@pytest.fixture
def tools(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty folder, which is all of ``PATH``."""
    (tmp_path / "tools").mkdir()
    monkeypatch.setenv("PATH", str(tmp_path / "tools"))
    return tmp_path / "tools"


def install(program: Path, script: str) -> None:
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)


@pytest.mark.parametrize("language", [pytest.param("go", marks=GO), pytest.param("javascript", marks=JAVASCRIPT)])
def test_all_that_is_written_passes(language: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new", f"Loudest {language}", "--language", language]) == 0
    run, check = (line.split()[1:] for line in capsys.readouterr().out.splitlines()[-2:])

    assert main([*check, "--processes", "1"]) == 0, capsys.readouterr()
    assert "all as expected" in capsys.readouterr().out
    assert main(run) == 1
    assert "✗ uniqueness" in capsys.readouterr().out


@GO
def test_the_adapter_is_hidden_from_the_users_own_tests(folder: Path) -> None:
    assert main(["new", "mine", "--language", "go"]) == 0
    done = subprocess.run(["go", "test", "-vet=off"], cwd=folder / "mine", capture_output=True, text=True)
    assert done.returncode == 0 and "no test files" in done.stdout, done


NEIGHBORS = {
    "names.go": """package election
        import "fmt"
        type event struct{}
        var send, reply, life, events, replies, live, read, start, must int
        func init() { fmt.Println("a banner") }
        func unvetted() { fmt.Printf("%d", "text") }""",
    "acl_test.go": """package election
        import ("fmt"; "os"; "testing")
        func TestMain(m *testing.M) { fmt.Println("setting up"); os.Exit(m.Run()) }
        func TestAdapter(t *testing.T) { panic("another test has run") }
        func TestConclaveAdapterToo(t *testing.T) { panic("another test has run") }""",
}
"""What a real package may have beside the adapter."""

DRAW = "n.config.Random.Int63n("
"""Where the election draws its timeout."""


def replace(file: Path, old: str, new: str) -> None:
    file.write_text(edited(file.read_text(), old, new))


@pytest.fixture
def package(folder: Path, capsys: pytest.CaptureFixture[str]) -> Path:
    """The folder of a new election in Go."""
    assert main(["new", "mine", "--language", "go"]) == 0
    capsys.readouterr()
    return folder / "mine"


def few_runs(package: Path, capsys: pytest.CaptureFixture[str]) -> str:
    main(["run", str(package / "check_mine.py"), "n=3", "--engine", "simulate", "--runs", "5"])
    return " ".join("".join(capsys.readouterr()).split())


@GO
@pytest.mark.parametrize("version", ["1.18", "1.22", "1.25"])
def test_the_adapter_fits_a_real_package(version: str, package: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for name, text in NEIGHBORS.items():
        (package / name).write_text(text)
    replace(package / "go.mod", "go 1.25", f"go {version}")
    replace(package / "election.go", DRAW, "rand.Int63n(")
    replace(package / "election.go", "n.ballot = ballot\n", 'n.ballot = ballot\nfmt.Println("stored")\n')
    replace(package / "election.go", '"sync"', '"fmt"; "sync"')
    assert "no violation in 5 runs" in few_runs(package, capsys)


@GO
@pytest.mark.parametrize("failure", ['panic("no such peer")', 't.Fatal("no such peer")'])
def test_a_failure_of_the_adapter_is_shown(failure: str, package: Path, capsys: pytest.CaptureFixture[str]) -> None:
    replace(package / "adapter_test.go", "synctest.Test(t, func", f"{failure}\nsynctest.Test(t, func")
    output = few_runs(package, capsys)
    assert "the node exited with status" in output and "no such peer" in output


@GO
@pytest.mark.parametrize(("is_seeded", "outcome"), [(False, "not deterministic"), (True, "no violation in 5 runs")])
def test_the_manual_seeds_math_rand_v2(
    is_seeded: bool, outcome: str, package: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    replace(package / "election.go", DRAW, "v2.Int64N(")
    replace(package / "election.go", '"sync"', 'v2 "math/rand/v2"; "sync"')
    if is_seeded:
        page = (Path(__file__).parents[2] / "docs" / "executables.md").read_text()
        (package / "seed_test.go").write_text(page.partition("```go\n")[2].partition("```")[0])
        replace(package / "adapter_test.go", "rand.Seed(e.Seed)", "rand.Seed(e.Seed); conclaveSeed(e.Seed)")
        replace(package / "check_mine.py", "go test", "go test -ldflags=-checklinkname=0")
    assert outcome in few_runs(package, capsys)


@pytest.mark.parametrize(
    ("language", "program", "script", "message"),
    [
        ("go", "other", "", "needs Go 1.25 or later, but there is no `go` on PATH"),
        ("go", "go", "echo go version go1.9.7 linux/amd64", "needs Go 1.25 or later, but `go` has version 1.9"),
        ("go", "go", "echo no GOROOT >&2; exit 2", "`go version` prints no version (no GOROOT)"),
        ("javascript", "other", "", "needs Node.js 26.0 or later, but there is no `node` on PATH"),
        ("javascript", "node", "echo v24.11.1", "`node` has version 24.11"),
    ],
)
def test_a_missing_or_old_toolchain_is_named(
    folder: Path,
    tools: Path,
    capsys: pytest.CaptureFixture[str],
    language: str,
    program: str,
    script: str,
    message: str,
) -> None:
    install(tools / program, script)
    assert main(["new", "mine", "--language", language]) == 2
    assert message in " ".join(capsys.readouterr().err.split())
    assert list(folder.iterdir()) == []


def test_the_files_get_the_name_and_nothing_is_overwritten(
    folder: Path, tools: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    install(tools / "go", "echo go version go1.25rc1 linux/amd64")
    assert main(["new", "my-ring", "--language", "go"]) == 0
    texts = {path.name: path.read_text() for path in (folder / "my_ring").iterdir()}
    assert set(texts) == {"election.go", "adapter_test.go", "go.mod", "check_my_ring.py", "my_ring.toml", ".gitignore"}
    assert "class MyRing(Executable):" in texts["check_my_ring.py"]
    assert [name for name, text in texts.items() if "my_election" in text] == []

    (folder / "my_ring" / "election.go").write_text("mine")
    assert main(["new", "my_ring", "--language", "go"]) == 2
    assert "my_ring is there already" in capsys.readouterr().err
    assert (folder / "my_ring" / "election.go").read_text() == "mine"


def test_examples_take_no_language(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new", "--examples", "--language", "go"]) == 2
    assert "--language does not work with --examples" in capsys.readouterr().err


def test_a_project_does_not_check_the_suites_of_the_examples(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new", "--examples"]) == main(["new", "mine"]) == 0
    capsys.readouterr()
    assert main(["check", "--only", "message", "--processes", "1", "--json"]) == 0  # liferaft.toml has the word, too
    assert [result["suite"] for result in json.loads(capsys.readouterr().out)] == ["mine", "mine"]


def test_examples_are_copied_without_what_was_built(
    folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("a/adapter.go", "a/adapter", "a/node_modules/b/index.js"):
        (tmp_path / "shipped" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "shipped" / name).touch()
    monkeypatch.setattr(new, "_EXAMPLES", tmp_path / "shipped")
    assert main(["new", "--examples"]) == 0
    assert [path.name for path in (folder / "examples" / "a").iterdir()] == ["adapter.go"]
