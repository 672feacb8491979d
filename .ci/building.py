#!/usr/bin/env python3
"""Follows docs/building.md step by step, in a crate outside the workspace. It downloads what a reader would.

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


def steps(page: str) -> Iterator[str]:
    """A shell command for each block of the page."""
    for lead, language, code in BLOCK.findall(page):
        file = re.search(r"(Save this as|Add this to) `([^`]+)`:$", lead)
        if language == "sh":
            yield code.replace("/path/to/hailmesh", shlex.quote(str(ROOT)))
        elif file:
            redirection = ">" if file[1] == "Save this as" else ">>"
            yield f'mkdir -p "$(dirname {file[2]})"; printf %s {shlex.quote(code)} {redirection} {file[2]}'
        else:
            sys.exit(f"the page does not say what to do with this:\n{code}")


def main() -> None:
    script = "\n".join(steps((ROOT / "docs/building.md").read_text()))
    builds = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve() / "building"
    with tempfile.TemporaryDirectory() as temporary:
        folder = sys.argv[1] if len(sys.argv) > 1 else temporary
        environment = {**os.environ, "CARGO_TARGET_DIR": str(builds)}
        done = subprocess.run(["bash", "-ec", script], cwd=folder, env=environment, timeout=TIMEOUT_S, check=False)
    sys.exit(done.returncode)


if __name__ == "__main__":
    main()
