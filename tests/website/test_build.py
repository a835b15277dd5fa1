"""Builds of small manuals: where their links lead, and what fails a build."""

import re
from pathlib import Path
from typing import Any

import pytest

pytest.importorskip("sphinx", reason="Sphinx is not installed: pip install -e '.[site]'")

from website import __main__ as command
from website.build import build_site
from website.manual import Manual

PICTURE = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'


def manual_of(top: Path, files: dict[str, str], **options: Any) -> Manual:
    for path, text in {"README.md": "# Front\n", "docs/time.md": "# Time\n\n## Clocks\n", **files}.items():
        (top / path).parent.mkdir(parents=True, exist_ok=True)
        (top / path).write_text(text)
    return Manual(top, {"Start": ["time", *options.pop("pages", ())]}, **options)


def links_of(file: Path) -> dict[str, str]:
    article = file.read_text().partition("<article")[2].partition("</article>")[0]
    return {text: link for link, text in re.findall(r'<a [^>]*href="([^"]*)">([^<]*)</a>', article)}


def generate(source: Path, files: Path) -> None:
    (source / "gallery").mkdir()
    (source / "gallery" / "run.svg").write_text(PICTURE)
    page = "# Bully\n\n![run](run.svg) [play](play.html) [time](../time.md#clocks) [own](../../models/bully.py)\n"
    (source / "gallery" / "bully.md").write_text(page)
    (files / "gallery").mkdir()
    (files / "gallery" / "play.html").write_text('<a href="bully.html#bully">back</a>')


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    files = {
        "README.md": "# Front\n\n[page](docs/time.md#2-use---json-or-_x) [figures](benchmarks/README.md)\n"
        "[model](models/bully.py) [folder](specs) [line](specs/deep/a.py#L2) [flow](.github/a.yml)\n"
        "[play](docs/play/a.html) [host](https://example.org/a.md) ![picture](docs/a.svg)\n",
        "docs/time.md": "# Time\n\n## Clocks\n\n## 2. Use `--json`, or `_x`?\n\n## Clocks\n\n[front](../README.md)\n\n"
        '% of "runs" -- {a}`b`\n',
        "docs/a.svg": PICTURE,
        "docs/play/a.html": "<p>play</p>",
        "benchmarks/README.md": "# Figures\n\n[time](../docs/time.md) [cases](cases.py) [top](..)\n",
        "benchmarks/cases.py": "",
        "models/bully.py": "",
        "specs/deep/a.py": "\nTAG = '<script>'\n",
        "specs/deep/b.py": "",
        "specs/__pycache__/a.pyc": "",
        ".github/a.yml": "",
    }
    manual = manual_of(
        tmp_path_factory.mktemp("checkout"),
        files,
        pages=["benchmarks", "gallery/bully"],
        outside_docs={"benchmarks": "benchmarks/README.md"},
        generate=generate,
        page_of_source={"models/bully.py": "gallery/bully.md"}.get,
    )
    folder = tmp_path_factory.mktemp("site")
    assert build_site(manual, folder) == []
    return folder


def test_each_link_leads_to_what_stands_for_its_file(site: Path) -> None:
    assert links_of(site / "index.html") == {
        "page": "time.html#2-use---json-or-_x",
        "figures": "benchmarks.html",
        "model": "gallery/bully.html",
        "folder": "source/specs.html",
        "line": "source/specs/deep/a.py.html#L2",
        "flow": "source/github/a.yml.html",
        "play": "play/a.html",
        "host": "https://example.org/a.md",
    }
    assert links_of(site / "time.html") == {"front": "index.html"}
    assert links_of(site / "benchmarks.html") == {
        "time": "time.html",
        "cases": "source/benchmarks/cases.py.html",
        "top": "index.html",
    }
    assert links_of(site / "gallery" / "bully.html") == {
        "play": "play.html",
        "time": "../time.html#clocks",
        "own": "../source/models/bully.py.html",
    }


def test_a_folder_is_listed_and_a_file_is_shown_as_text(site: Path) -> None:
    assert links_of(site / "source/specs.html") == {"deep/": "specs/deep.html"}
    assert links_of(site / "source/specs/deep.html") == {"a.py": "deep/a.py.html", "b.py": "deep/b.py.html"}
    assert "&lt;script&gt;" in (site / "source/specs/deep/a.py.html").read_text()


def test_anchors_and_text_are_those_of_github(site: Path) -> None:
    html = (site / "time.html").read_text()
    assert re.findall(r'<section id="(.*?)"', html) == ["time", "clocks", "2-use---json-or-_x", "clocks-1"]
    assert "% of &quot;runs&quot; -- {a}<code" in html


def test_every_broken_link_is_an_error_with_its_place(tmp_path: Path) -> None:
    def generate_broken(source: Path, files: Path) -> None:
        (source / "names.md").write_text("# Names\n\n[a](time.md#calendars)\n")
        tags = '<a href="gone.html">a</a> <source srcset="gone.svg 2x"> <img src="https://example.org/a.svg">'
        (files / "play.html").write_text(tags)

    lines = ["[a](docs/gone.md)", "[a](docs/time.md#watches)", "[a](#back)", "[a](../outside.py)", "[a](a.py#L3)"]
    files = {"README.md": "\n".join(["# Front", *lines, ""]), "a.py": "pass\n", "../outside.py": ""}
    manual = manual_of(tmp_path / "checkout", files, pages=["names"], generate=generate_broken)
    assert build_site(manual, tmp_path / "site") == [
        "README.md:2: broken link docs/gone.md: no such file",
        "README.md:3: broken link docs/time.md#watches: no such anchor",
        "README.md:4: broken link #back: no such anchor",
        "README.md:5: broken link ../outside.py: no such file",
        "README.md:6: broken link a.py#L3: no such anchor",
        "names.html: broken link time.md#calendars: no such anchor",
        "play.html: broken link gone.html: no such file",
        "play.html: broken link gone.svg: no such file",
        "play.html: broken link https://example.org/a.svg: the site must work offline",
    ]


@pytest.mark.parametrize(
    ("files", "status", "message"),
    [
        ({}, 0, ""),
        ({"README.md": "# Front\n[a](docs/gone.md)\n"}, 1, "README.md:2: broken link docs/gone.md"),
        ({"README.md": "# Front\n[a](docs/time.md#gone)\n"}, 1, "no such anchor"),
        ({"README.md": "# Front\n![a](gone.svg)\n"}, 1, "gone.svg"),
        ({"docs/unlisted.md": "# Not in the sidebar\n"}, 1, "docs/unlisted.md"),
    ],
)
def test_an_error_fails_the_command(
    files: dict[str, str],
    status: int,
    message: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    manual = manual_of(tmp_path / "checkout", files)
    monkeypatch.setattr("website.contents.conclave_manual", lambda top, pictures: manual)
    assert command.main([str(tmp_path / "site")]) == status
    assert message in capsys.readouterr().err
