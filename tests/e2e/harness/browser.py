"""A browser as people have it: Chromium from where it is installed, driven by Playwright."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .cases import Context, Skip, check
from .programs import install

NAMES = ("chromium", "chromium-browser", "google-chrome")
# Browsers ask their makers for this and that, which a machine without a network refuses many at a time.
QUIET = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-quic", "--no-first-run"]
TIMEOUT_MS = 30_000


@contextmanager
def browser() -> Iterator[Any]:
    program = next(filter(None, map(shutil.which, NAMES)), None)
    if program is None:
        raise Skip("there is no Chromium: tools/install_deps installs it")
    from playwright.sync_api import sync_playwright
    with sync_playwright() as playwright:
        running = playwright.chromium.launch(executable_path=program, args=QUIET)
        try:
            yield running
        finally:
            running.close()


@contextmanager
def page(running: Any, address: str, issuers: tuple[str, ...] = (), **options: Any) -> Iterator[Any]:
    """A window of its own. Afterwards: nothing was asked of others than the `issuers`, and the page had no errors."""
    window = running.new_context(**options)
    window.set_default_timeout(TIMEOUT_MS)
    opened = window.new_page()
    asked: list[str] = []
    errors: list[str] = []
    said: list[str] = []
    opened.on("request", lambda request: asked.append(request.url))
    opened.on("pageerror", lambda error: errors.append(str(error)))
    opened.on("console", lambda message: said.append(message.text))
    opened.goto(address)
    yield opened
    foreign = [url for url in asked if not url.startswith((address, *issuers, "data:", "blob:"))]
    check(not foreign, f"the page sent requests to other origins: {foreign}")
    check(not errors, f"errors in the page: {errors}")
    forbidden = [text for text in said if "Content Security Policy" in text]
    check(not forbidden, f"the page violates its Content Security Policy: {forbidden}")
    window.close()


def check_accessible(opened: Any) -> None:
    """What axe finds against WCAG 2.2, levels A and AA."""
    opened.evaluate((install("node") / "node_modules" / "axe-core" / "axe.min.js").read_text(encoding="utf-8") + "; null")
    tags = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]
    found = opened.evaluate("tags => axe.run({runOnly: tags})", tags)["violations"]
    told = [f"{one['id']}: {one['help']}: {[node['html'][:200] for node in one['nodes'][:3]]}" for one in found]
    check(not told, f"axe at {opened.url}: {told}")


def picture(context: Context, opened: Any, name: str) -> None:
    """Kept with --keep, and when a test fails."""
    opened.screenshot(path=context.dir / f"{name}.png", full_page=True)
