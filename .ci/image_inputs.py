#!/usr/bin/env python3
"""Fails if the build reads a file that the Dockerfile's compiling stage does not receive. Needs a built bundle.

usage: cargo test --workspace --no-run --message-format json | .ci/image_inputs.py
"""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path

BUNDLE_BUILD = Path(os.environ.get("CARGO_TARGET_DIR", "target")) / "bundle-build"


def listed_in(dependency_file: Path) -> list[str]:
    """The inputs in a dependency file of rustc or Cargo."""
    inputs = dependency_file.read_text().splitlines()[0].split(": ", 1)[1]
    return [path.replace("\\ ", " ") for path in re.split(r"(?<!\\) ", inputs)]


def inputs_of_cargo(messages: Iterable[str]) -> Iterator[str]:
    yield from ("Cargo.toml", "Cargo.lock")
    for built in map(json.loads, messages):
        if built["reason"] != "compiler-artifact" or not built["package_id"].startswith("path+"):
            continue
        yield from (built["manifest_path"], built["target"]["src_path"])
        for library in (Path(name) for name in built["filenames"] if name.endswith(".rmeta")):
            for source in listed_in(library.with_name(library.stem.removeprefix("lib") + ".d")):
                yield source
                # A debug build embeds no folder, so rustc does not list these.
                for folder in re.findall(rb'#\[folder = "(.*)"\]', Path(source).read_bytes()):
                    yield str(Path(built["manifest_path"]).parent / folder.decode())


def inputs_of_bundle() -> Iterator[str]:
    yield from listed_in(BUNDLE_BUILD / "wasm32-unknown-unknown/web/hailmesh_web.d")
    for path in re.findall(r"[\w.-]+(?:/[\w.-]+)+", Path("deploy/bundle").read_text()):
        yield path.removeprefix("PWD/").removesuffix("/Cargo.toml")


def is_within(file: str, pattern: str) -> bool:
    return fnmatchcase(file, pattern) or fnmatchcase(file, f"{pattern}/*")


def is_received(file: str) -> bool:
    stage = Path("Dockerfile").read_text().split(" AS build\n")[1].split("\nFROM ")[0]
    sources = [source for line in re.findall(r"^COPY (.*) \S+$", stage, re.MULTILINE) for source in line.split()]
    rules = [rule for rule in Path(".dockerignore").read_text().splitlines() if is_within(file, rule.lstrip("!"))]
    is_in_context = not rules or rules[-1].startswith("!")
    return is_in_context and any(is_within(file, source) for source in sources)


def main() -> None:
    inputs = {Path(os.path.relpath(path)) for path in [*inputs_of_cargo(sys.stdin), *inputs_of_bundle()]}
    tracked = subprocess.run(["git", "ls-files", "-z"], check=True, stdout=subprocess.PIPE, text=True).stdout
    files = [file for file in tracked.split("\0") if file and inputs & {Path(file), *Path(file).parents[:-1]}]
    if "crates/hailmesh/src/main.rs" not in files:
        sys.exit(__doc__)
    if missing := [file for file in files if not is_received(file)]:
        sys.exit("Dockerfile or .dockerignore keeps these files from the build:\n" + "\n".join(missing))
    print(f"the compiling stage receives all {len(files)} files that the build reads")


if __name__ == "__main__":
    main()
