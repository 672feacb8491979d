"""Measures the simulator: requests for each second of processor time, and peak memory.

    python3 tests/benches/city_speed.py MAP PROGRAM [OLDER_PROGRAM] [--rush-hour FOLDER]

MAP is a real town, such as porto.map. FOLDER is a recorded city with 3,200 cars, of which the first minutes run.
Each program runs each city once, on one thread and with `--preset automatic`.
"""

import argparse
import csv
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import tempfile

RUSH_HOUR_S = 120


def made_up(folder, name, *lines):
    (folder / f"{name}.toml").write_text("\n".join(lines))
    return [folder / f"{name}.toml"]


def first_minutes(folder, recorded):
    city = shutil.copytree(recorded, folder / "rush-hour")
    header, *trips = csv.reader((recorded / "requests.csv").read_text().splitlines())
    times = [float(trip[header.index("t_s")]) for trip in trips]
    end = min(times) + RUSH_HOUR_S
    with (city / "requests.csv").open("w", newline="") as file:
        csv.writer(file).writerows([header, *(trip for trip, time in zip(trips, times, strict=True) if time < end)])
    return [city, "--fleet", "3200"]


def measure(program, city):
    """Returns the requests for each second of processor time, and the peak memory in MiB."""
    command = [program, "sim", "run", *city, "--preset", "automatic", "--threads", "1", "--json", "--quiet"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        report = json.load(process.stdout)
        _, _, usage = os.wait4(process.pid, 0)
    return report["requests"] / (usage.ru_utime + usage.ru_stime), report["peak_rss_mib"]


def print_row(name, city, programs):
    """Returns how many times as fast the first program is as the last."""
    figures = [measure(program, city) for program in programs]
    ratio = figures[0][0] / figures[-1][0]
    cells = [f"{speed:.0f} requests/s, {memory:.0f} MiB" for speed, memory in figures]
    print(f"{name}: {'; '.join(cells)}; ratio {ratio:.2f}", flush=True)
    return ratio


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("map", type=os.path.abspath)
    parser.add_argument("programs", nargs="+")
    parser.add_argument("--rush-hour", type=pathlib.Path)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        real = [f"roads = {json.dumps(args.map)}", "[grid]", "vehicles = 40", "riders_per_hour = 130", "hours = 4"]
        dense = ["[grid]", "blocks_x = 42", "blocks_y = 28", "vehicles = 400", "riders_per_hour = 1600", "hours = 0.5"]
        cities = {
            "small town, 30 cars": ["town"],
            "real map, 40 cars": made_up(folder, "real", *real),
            "dense town, 400 cars": made_up(folder, "dense", *dense),
        }
        ratios = [print_row(name, city, args.programs) for name, city in cities.items()]
        print(f"geometric mean of the ratios: {statistics.geometric_mean(ratios):.2f}")
        if args.rush_hour:
            print_row("rush hour, 3,200 cars", first_minutes(folder, args.rush_hour), args.programs)


if __name__ == "__main__":
    main()
