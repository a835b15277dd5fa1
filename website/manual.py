"""A manual in a checkout, and its copy from which Sphinx reads."""

import shutil
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path


@dataclass(frozen=True)
class Manual:
    """The README, which is the page ``index``, and the pages in ``docs/``, each under the name of its file.

    sidebar: the pages under each caption.
    outside_docs: further pages, each with its path in the checkout.
    generate: writes Markdown into its first folder, and into its second the files that the site takes as they are.
    page_of_source: the generated Markdown file that stands for a path in the checkout, if there is one.
    """

    top: Path
    sidebar: Mapping[str, Sequence[str]]
    outside_docs: Mapping[str, str] = field(default_factory=dict)
    generate: Callable[[Path, Path], None] = lambda source, files: None
    page_of_source: Callable[[str], str | None] = lambda path: None

    @cached_property
    def written_pages(self) -> dict[str, str]:
        """The path in the checkout of each page that is not generated."""
        in_docs = {file.stem: f"docs/{file.name}" for file in sorted((self.top / "docs").glob("*.md"))}
        return {"index": "README.md", **in_docs, **self.outside_docs}

    def path_of(self, page: str) -> str:
        """Return the path at which the links of a page start. A generated page links as if it were in ``docs/``."""
        return self.written_pages.get(page, f"docs/{page}.md")

    def stage(self, source: Path, files: Path) -> None:
        """Write all pages into ``source``, and the files that come with generated pages into ``files``."""
        for page, path in self.written_pages.items():
            shutil.copyfile(self.top / path, source / f"{page}.md")
        with (source / "index.md").open("a", encoding="utf-8") as front_page:
            for caption, pages in self.sidebar.items():
                print("", "```{toctree}", ":hidden:", f":caption: {caption}", *pages, "```", sep="\n", file=front_page)
        self.generate(source, files)
