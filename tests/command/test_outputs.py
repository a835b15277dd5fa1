"""An output replaces only a file of its own kind, and one that fails does not cost the others."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

import conclave
from conclave.base.outputs import FileKind
from conclave.command.main import main
from conclave.errors import UsageError

RELEASED = Path(__file__).parents[1] / "released"
SUITE = 'model = "chang-roberts"\n[[configuration]]\nname = "two"\nparameters = { n = 2 }\n'
VIOLATED = "run bully n=2 crashes=1 restarts=1 --property uniqueness"
PROVED = "run chang-roberts n=2 --engine pdr --property uniqueness"

# Each command ends with its output, and has a user's file of the same format.
OUTPUTS = {
    f"{VIOLATED} --report out": '<!DOCTYPE html>\n<html lang="en"><head><title>Mine</title></head></html>',
    f"{VIOLATED} --picture out.svg": '<svg xmlns="http://www.w3.org/2000/svg"><rect/></svg>',
    f"{VIOLATED} --save out": '{"format": "mine"}',
    f"{VIOLATED} --itf out": '{"#meta": {"format": "ITF", "source": "mine.qnt"}}',
    f"{PROVED} --certificate out": "; mine\n(check-sat)",
    "run chang-roberts n=2..3 --report out": "a log",
    "check ring.toml --report out": "a log",
    "check ring.toml --junit out": '<?xml version="1.0"?>\n<testsuites name="pytest tests"/>',
    "check ring.toml --summary out": "## ✅ Done\n",
    "diff chang-roberts chang-roberts n=2 --summary out": "**What has changed**\n",
    "chance itai-rodeh n=2 --umb out": "index.json",
    "explore chang-roberts n=2 --output out": "a log",
    "graph chang-roberts n=2 --output out.dot": 'digraph "mine" {\n  a -> b;\n}',
    "graph chang-roberts n=2 --output out.graphml": "<graphml ></graphml>",
    "graph chang-roberts n=2 --output out.aut": "notes",
    "graph chang-roberts n=2 --output out.svg": "<svg ></svg>",
}

needs_full_device = pytest.mark.skipif(not Path("/dev/full").exists(), reason="needs a device that is always full")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("ring.toml").write_text(SUITE)


@pytest.mark.parametrize("command", OUTPUTS)
def test_an_output_replaces_only_its_own_kind(command, capsys):
    words = command.split()
    file = Path(words[-1])
    file.write_text(OUTPUTS[command])
    assert main(words) == 2
    output = capsys.readouterr()
    assert f"{words[-2]} {file} would replace" in output.err and not output.out
    assert file.read_text() == OUTPUTS[command]

    file.write_text("")
    for _ in range(2):
        before = file.stat().st_ino
        assert main(words) in (0, 1)
        assert file.stat().st_ino != before and file.stat().st_size


def test_python_functions_replace_only_their_own_kind():
    Path("mine").write_text("a log")
    with pytest.raises(UsageError, match="not a page"):
        conclave.explore("chang-roberts", n=2).save("mine")
    with pytest.raises(UsageError, match="not a certificate"):
        conclave.check("chang-roberts", n=2, engine="pdr", properties=["uniqueness"], options={"certificate": "mine"})
    assert Path("mine").read_text() == "a log"


def test_a_link_does_not_hide_a_file(capsys):
    Path("link").symlink_to("ring.toml")
    assert main([*VIOLATED.split(), "--report", "link"]) == 2
    assert Path("ring.toml").read_text() == SUITE
    assert main([*VIOLATED.split(), "--report", "out", "--save", "./out"]) == 2
    assert "goes there too" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("pattern", "kind"),
    [("*.smt2", FileKind.CERTIFICATE), ("*.runs/*.json", FileKind.SAVED_RUN), ("*_proof.py", FileKind.LEMMAS)],
)
def test_files_of_earlier_releases_have_their_kind(pattern, kind):
    files = list(RELEASED.rglob(pattern))
    assert files
    for file in files:
        assert [one for one in FileKind if one.may_replace(file)] == [kind], file


@needs_full_device
def test_a_failed_report_costs_no_other_output(capsys):
    for name in ("full.html", "full.svg"):
        Path(name).symlink_to("/dev/full")
    assert main(f"{VIOLATED} --report full.html --picture full.svg --save run.json".split()) == 2
    errors = capsys.readouterr().err
    assert "full.html cannot be written" in errors and "full.svg cannot be written" in errors and "wrote" not in errors
    assert json.loads(Path("run.json").read_text())["property"] == "uniqueness"

    assert main(["check", "ring.toml", "--record", "--junit", "full.html", "--summary", "summary.md"]) == 2
    assert "states" in Path("ring.toml").read_text() and Path("summary.md").exists()


@needs_full_device
def test_a_failed_certificate_costs_neither_the_verdict_nor_the_report(capsys):
    assert main(f"{PROVED} --certificate /dev/full --report page.html --json".split()) == 2
    output = capsys.readouterr()
    assert "/dev/full cannot be written" in output.err and "/dev/full" not in output.out
    assert json.loads(output.out)["properties"]["uniqueness"]["verdict"] == "holds"
    assert Path("page.html").exists()


@needs_full_device
def test_a_failed_standard_output_costs_no_file():
    with open("/dev/full", "w") as full:
        command = [sys.executable, "-m", "conclave", "check", "ring.toml", "--record"]
        assert subprocess.run(command, stdout=full, timeout=300).returncode == 2
    assert "states" in Path("ring.toml").read_text()


def test_a_suite_that_cannot_be_recorded_costs_no_other(monkeypatch, capsys):
    Path("other.toml").write_text(SUITE)
    monkeypatch.setattr("os.access", lambda path, _: Path(path).name != "other.toml")  # root may write any file
    assert main(["check", "other.toml", "ring.toml", "--record", "--processes", "1"]) == 2
    assert "cannot be recorded in other.toml" in capsys.readouterr().err
    assert "states" in Path("ring.toml").read_text()


@pytest.mark.parametrize(("arguments", "blocks"), [("mine", 0), ("--examples", 8)])
def test_new_leaves_nothing_on_a_full_disk(arguments, blocks):
    command = ["sh", "-c", f'ulimit -f {blocks}; exec "$0" -B -m conclave new {arguments}', sys.executable]
    done = subprocess.run(command, capture_output=True, text=True, timeout=300)
    assert done.returncode == 2 and "no file is written" in done.stderr
    assert [path.name for path in Path().iterdir()] == ["ring.toml"]
