"""How every scenario starts Chromium, and how long it waits for a page."""

import os
import pathlib
import shutil

from playwright.sync_api import expect

# The deadline only ends a scenario that hangs. Playwright's defaults, from 5 s on, also end one on a busy machine.
DEADLINE_S = int(os.environ.get("HAILMESH_TEST_DEADLINE_S", "60"))
expect.set_options(timeout=DEADLINE_S * 1000)

LAUNCHER = pathlib.Path(__file__).with_name("chromium")


def launch(chromium, *flags):
    """Starts a browser. `chromium` is Playwright's browser type."""
    # A checkout may lack executable bits. Chromium then starts a little slower.
    program = LAUNCHER if os.access(LAUNCHER, os.X_OK) else shutil.which("chromium")
    return chromium.launch(executable_path=program, args=list(flags))


def new_context(browser, **options):
    """A context whose pages have the deadline."""
    context = browser.new_context(**options)
    context.set_default_timeout(DEADLINE_S * 1000)
    return context
