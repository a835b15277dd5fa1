"""Converts SVG to PNG with a headless Chromium-based browser, which supports all the SVG features we use."""

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from conclave.base.errors import UsageError

_BROWSER_COMMANDS = (
    "chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome", "microsoft-edge", "brave",
)  # fmt: skip
_MACOS_APPS = ("Google Chrome", "Chromium", "Microsoft Edge")
_TIMEOUT_SECONDS = 60.0
_SCALE_FACTOR = 2


def find_browser() -> str:
    apps = (f"/Applications/{name}.app/Contents/MacOS/{name}" for name in _MACOS_APPS)
    browser = next(filter(None, map(shutil.which, (*_BROWSER_COMMANDS, *apps))), None)
    if browser is None:
        remedy = "install one (apt-get install chromium), or write .svg, which browsers and slides show as well"
        raise UsageError(f"a .png is drawn by Chromium or Chrome, and neither is installed: {remedy}")
    return browser


def svg_to_png(svg: str, folder: Path) -> bytes:
    """Rasterize an SVG, or raise ``UsageError``.

    Temporary files go into ``folder``, because sandboxed browsers cannot read every directory.
    """
    browser = find_browser()
    is_root = hasattr(os, "geteuid") and os.geteuid() == 0

    size = re.search(r'<svg[^>]*? width="([\d.]+)" height="([\d.]+)"', svg)
    assert size is not None

    # A window has whole pixels, so the size is rounded up.
    width, height = (int(float(length) + 0.99) for length in size.groups())

    with tempfile.TemporaryDirectory(prefix="conclave-", dir=folder, ignore_cleanup_errors=True) as name:
        svg_path = Path(name).resolve() / "picture.svg"
        png_path = Path(name).resolve() / "picture.png"
        svg_path.write_text(svg, encoding="utf-8")

        command = [
            browser,
            "--headless",
            "--disable-gpu",
            "--hide-scrollbars",
            "--no-first-run",
            *(["--no-sandbox"] if is_root else []),  # Chromium refuses to run its sandbox as root
            f"--user-data-dir={svg_path.parent / 'profile'}",
            f"--force-device-scale-factor={_SCALE_FACTOR}",
            f"--window-size={width},{height}",
            f"--screenshot={png_path}",
            svg_path.as_uri(),
        ]
        try:
            subprocess.run(command, capture_output=True, timeout=_TIMEOUT_SECONDS, check=True)
            return png_path.read_bytes()
        except (OSError, subprocess.SubprocessError) as error:
            raise UsageError(f"{browser} draws no picture ({error}): write .svg instead") from None
