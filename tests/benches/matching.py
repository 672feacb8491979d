"""Measures the rows of docs/matching.csv again, and prints the table of docs/performance.md.

    python3 tests/benches/matching.py PROGRAM MAPS [KIND ...] [--table FILE]

MAPS is a folder with a file such as porto.map for each town. A row without its map keeps its figures.
"""

import argparse
import csv
import itertools
import json
import math
import os
import pathlib
import random
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

TABLE = pathlib.Path(__file__).resolve().parents[2] / "docs/matching.csv"
# The prefix of each policy's columns.
POLICIES = {"p2p": "", "rematch:5": "rematch_"}
# A day has shifts of eight hours that begin between 04:00 and 16:00, and two requests for each hour of a shift.
SHIFT_S, FIRST_START_S, LAST_START_S, REQUESTS_PER_SHIFT = 8 * 3600, 4 * 3600, 16 * 3600, 16
# The standard deviation of a day's places around the centre, degrees: about 1.3 km.
SPREAD = 0.013
DATE = "2026-03-02"


def write_rows(path, rows):
    with path.open("w", newline="") as file:
        writer = csv.DictWriter(file, rows[0], lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)


def clock(seconds):
    return time.strftime("%H:%M:%S", time.gmtime(seconds))


def made_up_town(row, town_map, seed, folder):
    """The arguments for a town whose cars all go online at the start."""
    lines = [] if row["town"] == "grid" else [f"roads = {json.dumps(str(town_map))}"]
    lines += ["[grid]", f"vehicles = {row['cars']}", *row["demand"].split()]
    (folder / "town.toml").write_text("\n".join(lines))
    return [folder / "town.toml", "--demand-seed", str(seed)]


def day_with_shifts(row, town_map, seed, folder):
    """The arguments for a day around the centre that the row's demand names."""
    draw = random.Random(seed)
    centre = [float(degrees) for degrees in row["demand"].split()]

    def place(prefix):
        lat, lon = (round(draw.gauss(degrees, SPREAD), 5) for degrees in centre)
        return {f"{prefix}lat": lat, f"{prefix}lon": lon}

    starts = [draw.randrange(FIRST_START_S, LAST_START_S, 60) for _ in range(int(row["cars"]))]
    times = sorted(start + draw.randrange(SHIFT_S) for start in starts for _ in range(REQUESTS_PER_SHIFT))
    write_rows(folder / "trips.csv", [{"time": f"{DATE} {clock(at)}", **place("o_"), **place("d_")} for at in times])
    cars = [{**place(""), "shift_start": clock(start), "shift_end": clock(start + SHIFT_S)} for start in starts]
    write_rows(folder / "cars.csv", cars)
    return [folder / "trips.csv", "--map", town_map, "--cars", folder / "cars.csv", "--idle-cars", "stay"]


def served_of_remotest_fifth(rides):
    places = [(float(ride["o_lat"]), float(ride["o_lon"])) for ride in rides]
    lat, lon = map(statistics.mean, zip(*places, strict=True))
    away = [math.hypot(north - lat, (east - lon) * math.cos(math.radians(lat))) for north, east in places]
    limit = statistics.quantiles(away, n=5)[-1]
    return statistics.mean(not ride["unserved"] for ride, far in zip(rides, away, strict=True) if far >= limit)


def run_once(program, row, town_map, seed):
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        town = (day_with_shifts if row["kind"] == "day" else made_up_town)(row, town_map, seed, folder)
        flags = ["--policy", ",".join(POLICIES), "--threads", "1", "--preset", *row["preset"].split()]
        command = [program, "sim", "run", *town, *flags, "--json", "--quiet", "--out", folder / "out"]
        runs = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)["runs"]
        rides = list(csv.DictReader((folder / "out/rides.csv").read_text().splitlines()))
    figures = {}
    for run in runs:
        assert run["double_bookings"] == 0
        of_run = {
            "wait_s": run["wait_s"]["all_mean"],
            "served": 100 * run["served_share"],
            "p95_s": run["wait_s"]["p95"],
            "changes": run["changes_per_ride"],
            "car_within_30s": 100 * run["first_car"]["served_within_30s"],
            "remote_served": 100 * served_of_remotest_fifth([it for it in rides if it["policy"] == run["policy"]]),
        }
        figures |= {POLICIES[run["policy"]] + name: value for name, value in of_run.items()}
    return figures


def mean(rows, name):
    return statistics.mean(float(row[name]) for row in rows)


def measure(row, args):
    town_map = args.maps.resolve() / f"{row['town']}.map"
    if row["town"] != "grid" and not town_map.exists():
        print(f"skipped: {town_map} is missing")
        return {}
    first, last = map(int, row["demand_seeds"].split(".."))
    runs = [run_once(args.program, row, town_map, seed) for seed in range(first, last + 1)]
    return {name: round(mean(runs, name), 2) for name in runs[0]}


def summary(kind, rows):
    def both(name, form):
        return "; ".join(format(mean(rows, prefix + name), form) for prefix in POLICIES.values())

    ratio = mean(rows, "wait_s") / mean(rows, "rematch_wait_s")
    others = [("served", ".1f"), ("p95_s", ".0f"), ("changes", ".2f"), ("car_within_30s", ".0f")]
    return f"| {' | '.join([kind, both('wait_s', '.0f'), f'{ratio:.2f}', *itertools.starmap(both, others)])} |"


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("program")
    parser.add_argument("maps", type=pathlib.Path)
    parser.add_argument("kinds", nargs="*")
    parser.add_argument("--table", type=pathlib.Path, default=TABLE)
    args = parser.parse_args()
    rows = list(csv.DictReader(args.table.read_text().splitlines()))
    chosen = [row for row in rows if not args.kinds or row["kind"] in args.kinds]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for row, measured in zip(chosen, pool.map(lambda row: measure(row, args), chosen), strict=True):
            row.update(measured)
            write_rows(args.table, rows)
    for kind, group in itertools.groupby((row for row in chosen if row["wait_s"]), key=lambda row: row["kind"]):
        print(summary(kind, list(group)))


if __name__ == "__main__":
    main()
