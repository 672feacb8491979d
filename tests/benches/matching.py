"""Measures the rows of docs/matching.csv again, and prints the means of each kind of row.

    python3 tests/benches/matching.py PROGRAM MAPS [KIND ...]

MAPS is a folder with a file such as porto.map for each town. A row without its map keeps its figures and its version.
"""

import argparse
import csv
import itertools
import json
import os
import pathlib
import statistics
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

TABLE = pathlib.Path(__file__).resolve().parents[2] / "docs/matching.csv"
# For each figure of the summary, its format and how to find the worst town.
SUMMARY = {"wait_ratio": (".2f", max), "served_gap": ("+.1f", min), "rematch_ratio": (".2f", max)}


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def scenario(row, town_map):
    lines = [] if row["town"] == "grid" else [f"roads = {json.dumps(str(town_map))}"]
    lines += ["[grid]", f"vehicles = {row['cars']}", *row["grid"].split()]
    return "\n".join(lines)


def figures(compared):
    nodes = compared["nodes"]
    dispatcher = compared["dispatcher"]
    return {
        "wait_s": round(nodes["wait_s"]),
        "served": round(100 * nodes["served_share"], 2),
        "wait_ratio": round(nodes["wait_s"] / dispatcher["wait_s"], 3),
        "served_gap": round(100 * (nodes["served_share"] - dispatcher["served_share"]), 2),
        "empty_gap": round(100 * (nodes["empty_km_share"] - dispatcher["empty_km_share"]), 1),
        "rematch_ratio": round(nodes["wait_s"] / compared["rematch"]["wait_s"], 3),
        "car_within_30s": round(100 * nodes["car_within_30s_share"], 1),
        "car_within_60s": round(100 * nodes["car_within_60s_share"], 1),
    }


def measure(row, args):
    town_map = args.maps.resolve() / f"{row['town']}.map"
    if row["town"] != "grid" and not town_map.exists():
        print(f"skipped: {town_map} is missing")
        return {}
    first, last = map(int, row["demand_seeds"].split(".."))
    seeds = ",".join(map(str, range(first, last + 1)))
    flags = ["--fleet", row["cars"], "--demand-seed", seeds, "--preset", *row["preset"].split()]
    with tempfile.TemporaryDirectory() as folder:
        town = pathlib.Path(folder, "town.toml")
        town.write_text(scenario(row, town_map))
        answer = output(args.program, "sim", "compare", town, "--json", "--quiet", "--threads", "1", *flags)
    return {**figures(json.loads(answer)["rows"][0]), "version": output(args.program, "--version").split()[1]}


def save(rows):
    with TABLE.open("w", newline="") as file:
        writer = csv.DictWriter(file, rows[0], lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)


def summary(rows, figure):
    form, choose = SUMMARY[figure]
    mean = statistics.mean(float(row[figure]) for row in rows)
    worst = choose(rows, key=lambda row: float(row[figure]))
    return f"{mean:{form}} ({float(worst[figure]):{form}}, {worst['town']})"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("maps", type=pathlib.Path)
    parser.add_argument("kinds", nargs="*")
    args = parser.parse_args()
    rows = list(csv.DictReader(TABLE.read_text().splitlines()))
    chosen = [row for row in rows if not args.kinds or row["kind"] in args.kinds]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for row, measured in zip(chosen, pool.map(lambda row: measure(row, args), chosen), strict=True):
            row.update(measured)
            save(rows)
    for kind, group in itertools.groupby((row for row in chosen if row["version"]), key=lambda row: row["kind"]):
        of_kind = list(group)
        print("|", " | ".join([kind, *(summary(of_kind, figure) for figure in SUMMARY)]), "|")


if __name__ == "__main__":
    main()
