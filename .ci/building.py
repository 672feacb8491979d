#!/usr/bin/env python3
"""Follows the first steps of docs/test-in-a-city.md, and docs/building.md, in crates outside the workspace.

It downloads what a reader would.

usage: .ci/building.py [FOLDER]
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TIMEOUT_S = 2_400
# A block of code, with the paragraph before it.
BLOCK = re.compile(r"([^\n]*)\n\n```(\w+)\n(.*?\n)```", re.DOTALL)
# The examples from here on need no further setup, and are slow without optimisation. The SDK's tests run them.
FIRST_STEPS_END = "\n## Partitions and crashes\n"


def steps(page: str) -> Iterator[str]:
    """A shell command for each block of the page, apart from the output that it shows."""
    for lead, language, code in BLOCK.findall(page):
        file = re.search(r"(Save this as|Add this to) `([^`]+)`:$", lead)
        if language == "sh":
            yield code.replace("/path/to/hailmesh", shlex.quote(str(ROOT)))
        elif file:
            redirection = ">" if file[1] == "Save this as" else ">>"
            yield f'mkdir -p "$(dirname {file[2]})"; printf %s {shlex.quote(code)} {redirection} {file[2]}'
        elif language != "text":
            sys.exit(f"the page does not say what to do with this:\n{code}")


def script() -> str:
    """The shell script that follows both pages, each in a crate of its own."""
    city, end, _ = (ROOT / "docs/test-in-a-city.md").read_text().partition(FIRST_STEPS_END)
    if not end:
        sys.exit(f"docs/test-in-a-city.md lacks the heading {FIRST_STEPS_END.strip()}")
    # With the first crate's profile, the second crate reuses the dependencies that the first has built.
    profile = "".join(code for _, language, code in BLOCK.findall(city) if language == "toml")
    share_profile = f"mkdir -p .cargo; printf %s {shlex.quote(profile)} > .cargo/config.toml"
    building = (ROOT / "docs/building.md").read_text()
    return "\n".join(["(", *steps(city), ")", share_profile, *steps(building)])


def main() -> None:
    builds = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve() / "building"
    with tempfile.TemporaryDirectory() as temporary:
        folder = sys.argv[1] if len(sys.argv) > 1 else temporary
        environment = {**os.environ, "CARGO_TARGET_DIR": str(builds)}
        done = subprocess.run(["bash", "-ec", script()], cwd=folder, env=environment, timeout=TIMEOUT_S, check=False)
    sys.exit(done.returncode)


if __name__ == "__main__":
    main()
