"""The command ``python -m website``."""

import argparse
import sys
from importlib.util import find_spec
from pathlib import Path

from website.output_folder import UnusableFolder

TOP = Path(__file__).resolve().parent.parent
_NEEDED = ("sphinx", "myst_parser", "furo", "sphinx_copybutton", "conclave")


def main(arguments: list[str] | None = None) -> int:
    """Build the site. The exit status is 1 if it has errors, and 2 if it cannot be built."""
    parser = argparse.ArgumentParser(prog="python -m website", description="Build the manual as a site.")
    parser.add_argument(
        "folder", metavar="FOLDER", nargs="?", type=Path, default=TOP / "build" / "site", help="default: build/site"
    )
    parser.add_argument(
        "--no-pictures", action="store_true", help="leave out the gallery's pictures, which take most of the time"
    )
    options = parser.parse_args(arguments)

    if missing := [name for name in _NEEDED if find_spec(name) is None]:
        print(f"error: the site needs {', '.join(missing)}. In {TOP}, run: pip install -e '.[site]'", file=sys.stderr)
        return 2

    from website.build import build_site
    from website.contents import conclave_manual
    from website.gallery_exhibits import GalleryError

    try:
        errors = build_site(conclave_manual(TOP, pictures=not options.no_pictures), options.folder)
    except (UnusableFolder, GalleryError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 2

    for message in errors:
        print(message, file=sys.stderr)
    address = (options.folder.resolve() / "index.html").as_uri()
    if errors:
        print(f"The site has {len(errors)} error{'s' * (len(errors) > 1)}: {address}", file=sys.stderr)
        return 1
    print(f"Open {address}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
