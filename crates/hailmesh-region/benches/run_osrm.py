"""OSRM's half of the benchmark in osrm.rs.

Usage: run_osrm.py EXTRACT, where the extract lies in a folder of its own. Standard input is a JSON list of places as
[longitude, latitude]. Prints the four figures of osrm.rs as a JSON list.
"""

import importlib
import json
import subprocess
import sys
import time
from pathlib import Path

# By name, so that the type check needs no OSRM.
osrm = importlib.import_module("osrm")

PICKUPS = 20


def resident_mb() -> float:
    """The memory of this process."""
    return int(Path("/proc/self/status").read_text().split("VmRSS:")[1].split()[0]) / 1000


def main() -> None:
    extract = Path(sys.argv[1])
    places: list[tuple[float, float]] = [(lon, lat) for lon, lat in json.load(sys.stdin)]
    package, base = Path(osrm.__path__[0]), extract.with_name("town.osrm")

    began = time.perf_counter()
    for program, *arguments in (
        ["osrm-extract", "-p", str(package / "share/profiles/car.lua"), str(extract)],
        ["osrm-contract", str(base)],
    ):
        subprocess.run([package / "bin" / program, "-t", "1", *arguments], check=True, stdout=subprocess.DEVNULL)
    import_s = time.perf_counter() - began

    before = resident_mb()
    router = osrm.OSRM(str(base))
    began = time.perf_counter()
    for pair in zip(places, places[1:], strict=False):
        router.Route(osrm.RouteParameters(coordinates=list(pair), overview="full"))
    route_ms = (time.perf_counter() - began) * 1000 / (len(places) - 1)

    began = time.perf_counter()
    for pickup in range(PICKUPS):
        router.Table(osrm.TableParameters(coordinates=places, destinations=[pickup]))
    rank_ms = (time.perf_counter() - began) * 1000 / PICKUPS
    print(json.dumps([import_s, route_ms, rank_ms, resident_mb() - before]))


main()
