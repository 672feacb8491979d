#!/usr/bin/env python3
"""Makes the manual's pictures in docs/pictures.

usage: .ci/pictures.py [MAP LAT,LON PICKUP DESTINATION]

The diagram comes from Cargo's metadata. With a map and places on it, the browser tests tour.py and demo.py also
take the screenshots; that needs the build of the tests and `.ci/bundle`.
Needs Graphviz and the Python package Pillow.
"""

import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from PIL import Image, ImageOps

ROOT = Path(__file__).resolve().parent.parent
PICTURES = ROOT / "docs/pictures"
SCREENS = {"rider": ["price", "coming", "pay"], "driver": ["request", "directions", "collect"], "desk": ["desk"]}
GAP_PX = 36
GREEN, PALE_GREEN, GREY = "#0b5d46", "#dff0e8", "#a9b0ad"


def output(*command: str | Path, text: str = "", folder: Path = ROOT) -> str:
    return subprocess.run(command, input=text, cwd=folder, check=True, stdout=subprocess.PIPE, text=True).stdout


def screenshots(folder: Path, town_map: str, *places: str) -> None:
    shutil.copy(town_map, folder / "town.map")
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "key.pem"]
    output("openssl", "req", "-x509", *key, "-out", "cert.pem", "-subj", "/CN=localhost", folder=folder)
    arguments = [ROOT / "target/debug/hailmesh", folder, ROOT / "target/bundle", folder, "a_tour", *places]
    subprocess.run([sys.executable, "-B", ROOT / "tests/web/tour.py", *arguments], check=True)
    for name, screens in SCREENS.items():
        shots = [ImageOps.expand(Image.open(folder / f"tour-{screen}.png"), 2, GREY) for screen in screens]
        step = shots[0].width + GAP_PX
        row = Image.new("RGB", (step * len(shots) - GAP_PX, shots[0].height), "white")
        for number, shot in enumerate(shots):
            row.paste(shot, (number * step, 0))
        row.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=2).save(PICTURES / f"{name}.png", optimize=True)


def town(folder: Path) -> None:
    arguments = [ROOT / "target/debug/hailmesh", folder, "no bundle", folder, "a_ride_to_the_airport"]
    subprocess.run([sys.executable, "-B", ROOT / "tests/web/demo.py", *arguments], check=True)
    shot = Image.open(folder / "demo-town.png").convert("RGB")
    shot.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=2).save(PICTURES / "town.png", optimize=True)


def diagram() -> None:
    packages = json.loads(output("cargo", "metadata", "--no-deps", "--format-version=1"))["packages"]
    lines = []
    for package in packages:
        name, folder = package["name"], Path(package["manifest_path"]).parent
        if not name.endswith("-tests"):
            is_pure = any("The pure crates" in rules.read_text() for rules in folder.glob("clippy.toml"))
            colour = PALE_GREEN if is_pure else "white"
            lines.append(f'"{name}" [label="{name.removeprefix("hailmesh-")}" fillcolor="{colour}"]')
            used = {one["name"] for one in package["dependencies"] if "path" in one and not one["kind"]}
            lines += [f'"{name}" -> "{other}"' for other in sorted(used)]
    graph = f"""digraph crates {{
        graph [ranksep=0.25 nodesep=0.45 fontname="sans-serif" fontsize=11 pad=0.2
            label="\\nAn arrow means: uses. Arrows that follow from others are left out.
Green crates are pure: time and seeds are arguments."]
        node [shape=box style="rounded,filled" height=0.35 fontname="sans-serif" fontsize=12 color="{GREEN}"]
        edge [color="#68716d" arrowsize=0.6]
        {"; ".join(lines)}
    }}"""
    (PICTURES / "crates.svg").write_text(output("dot", "-Tsvg", text=output("tred", text=graph)))


if __name__ == "__main__":
    if len(sys.argv) not in (1, 5):
        sys.exit(__doc__)
    diagram()
    if sys.argv[1:]:
        with tempfile.TemporaryDirectory() as temporary:
            screenshots(Path(temporary), *sys.argv[1:])
            town(Path(temporary))
