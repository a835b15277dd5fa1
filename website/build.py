"""The steps of a build."""

import shutil
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import unquote

from website.broken_links import BrokenLink, broken_links
from website.links import Links
from website.manual import Manual
from website.output_folder import prepare_folder, replace_site
from website.rendering import render


def build_site(manual: Manual, folder: Path) -> list[str]:
    """Write the site into a folder, and return its errors. A site with errors is written, too."""
    prepare_folder(folder)
    with TemporaryDirectory(prefix="conclave-site-") as temporary:
        work = Path(temporary).resolve()
        source, files, built = (work / name for name in ("source", "files", "built"))
        source.mkdir()
        files.mkdir()
        manual.stage(source, files)

        links = Links(manual, source, files)
        errors = [_with_path(warning, source, manual) for warning in render(links, source, built, work / "doctrees")]
        shutil.copytree(files, built, dirs_exist_ok=True)
        errors += [_message(broken, links) for broken in broken_links(built)]
        replace_site(built, folder)
    return errors


def _with_path(warning: str, source: Path, manual: Manual) -> str:
    """Name the file in the checkout in place of its temporary copy."""
    for page, path in manual.written_pages.items():
        warning = warning.replace(f"{source / page}.md", path)
    return warning.replace(f"{source}/", "")


def _message(broken: BrokenLink, links: Links) -> str:
    """Describe a broken link as its Markdown has it."""
    page = broken.file.removesuffix(".html")
    link = unquote(links.written.get((page, broken.link), broken.link))
    place = links.manual.written_pages.get(page)
    if place is None:
        return f"{broken.file}: broken link {link}: {broken.reason}"

    lines = (links.manual.top / place).read_text("utf-8").splitlines()
    number = next((f":{k}" for k, line in enumerate(lines, 1) if f"]({link})" in line), "")
    return f"{place}{number}: broken link {link}: {broken.reason}"
