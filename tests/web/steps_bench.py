"""The steps of a real node beside those of OSRM, on the trips where both take the same roads.

    python3 tests/web/steps_bench.py HOME TOWN.osrm LAT,LON RADIUS_M

HOME is that of a running node with the town's map. TOWN.osrm is the same extract after `osrm-extract` with its profile
for cars, and `osrm-contract`. It needs the package `osrm-bindings`. Exits with 1 if under 90 % of OSRM's agree.
"""

import json
import math
import pathlib
import random
import sys
import urllib.request

import osrm

TRIPS = 300
# Two manoeuvres so near are at one junction.
NEAR_M = 25
METRES_PER_DEGREE = 111_195


def metres(a, b):
    return math.hypot((a[0] - b[0]) * math.cos(math.radians(a[1])), a[1] - b[1]) * METRES_PER_DEGREE


def coincide(ours, theirs):
    """They are equally long, and each of their points is beside one of ours."""
    lines = [[point for step in steps for point in step["geometry"]["coordinates"]] for steps in (ours, theirs)]
    cells = [{(round(point[0] * 1e4), round(point[1] * 1e4)) for point in line} for line in lines]
    beside = {(x + east, y + north) for x, y in cells[0] for east in (-1, 0, 1) for north in (-1, 0, 1)}
    lengths = [sum(map(metres, line, line[1:])) for line in lines]
    return cells[1] <= beside and math.isclose(*lengths, rel_tol=0.003, abs_tol=15)


def manoeuvres(steps):
    """Those with a side or an exit: their place, that, and whether it is only a new name."""
    for step in steps[1:-1]:
        one = {key: step["maneuver"][key] for key in step["maneuver"]}
        side = one.get("exit") or one["modifier"].split()[-1]
        if side != "straight" and not one["type"].startswith("exit"):
            yield list(one["location"]), side, one["type"] == "new name"


def agreement(these, those):
    def found(at, side):
        return any(side == other and metres(at, near) < NEAR_M for near, other, _ in those)

    return [found(at, side) for at, side, is_name in these if not is_name]


def main(home, base, centre, radius_m):
    router, chance, (lat, lon) = osrm.OSRM(base), random.Random(1), map(float, centre.split(","))
    url = json.loads(pathlib.Path(home, "api.json").read_text())["url"]
    headers = {"authorization": f"Bearer {pathlib.Path(home, 'api-token').read_text().strip()}"}
    degrees = float(radius_m) / METRES_PER_DEGREE
    trips, of_theirs, of_ours = 0, [], []
    for _ in range(TRIPS):
        offsets = [(chance.uniform(-degrees, degrees), chance.uniform(-degrees, degrees)) for _ in range(2)]
        ends = [(lon + east / math.cos(math.radians(lat)), lat + north) for east, north in offsets]
        answer = router.Route(osrm.RouteParameters(coordinates=ends, steps=True, geometries="geojson"))
        theirs = list(answer["routes"][0]["legs"][0]["steps"])
        query = "from={0[1]},{0[0]}&to={1[1]},{1[0]}".format(*(one["location"] for one in answer["waypoints"]))
        with urllib.request.urlopen(urllib.request.Request(f"{url}/v1/route?steps=true&{query}", None, headers)) as got:
            ours = json.load(got)["steps"]
        if coincide(ours, theirs):
            ours, theirs = list(manoeuvres(ours)), list(manoeuvres(theirs))
            trips += 1
            of_theirs += agreement(theirs, ours)
            of_ours += agreement(ours, theirs)
    shares = [f"{sum(found) / len(found):.1%} of {len(found)}" for found in (of_theirs, of_ours)]
    print(f"{trips} trips; OSRM's that we give: {shares[0]}; ours that OSRM gives: {shares[1]}")
    return sum(of_theirs) < 0.9 * len(of_theirs)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 5 else __doc__)
