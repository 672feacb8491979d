"""Counts the bytes of a driver and a rider behind routers and a relay, while they are idle and during a ride.

    unshare -rnm python3 tests/benches/mobile_data.py PROGRAM

It takes a quarter of an hour, and needs ip and nft. The count has both directions and all headers.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time

from crowd import NETWORK, Node, enter, start_relay, wait

IDLE_S, APPROACH_S, TRIP_S, FIX_INTERVAL_S = 240, 120, 480, 2
PICKUP_LAT, LON = 40.758, -73.9855
# A car drives north at 20 km/h.
DEGREES_PER_S = 0.00005


def place(seconds):
    """Where the car is so long after the pickup."""
    return {"lat": PICKUP_LAT + seconds * DEGREES_PER_S, "lon": LON}


def moved_bytes(node):
    enter(node.machine)
    (link,) = json.loads(subprocess.check_output(["ip", "-s", "-j", "link", "show", "eth0"]))
    return sum(link["stats64"][way]["bytes"] for way in ("rx", "tx"))


@contextlib.contextmanager
def counting(title, nodes, factor=1):
    before = [moved_bytes(node) for node in nodes]
    yield
    driver, rider = (factor * (moved_bytes(node) - was) / 1e6 for node, was in zip(nodes, before, strict=True))
    print(f"{title}: driver {driver:.2f} MB, rider {rider:.2f} MB", flush=True)


def drive(car, first_s, last_s):
    for seconds in range(first_s, last_s + 1, FIX_INTERVAL_S):
        car.fetch("v1/position", place(seconds), "PUT")
        time.sleep(FIX_INTERVAL_S)


def measure(stack, program):
    _, invite = start_relay(stack, program)

    def start(machine, role, seconds):
        at = "{lat},{lon}".format(**place(seconds))
        return Node(stack, program, machine, role, "--at", at, "--bootstrap", invite)

    car, rider = nodes = start("cars", "driver", -APPROACH_S), start("riders", "rider", 0)
    time.sleep(30)
    with counting("an idle hour", nodes, 3600 / IDLE_S):
        time.sleep(IDLE_S)
    with counting(f"a ride of {(APPROACH_S + TRIP_S) // 60} minutes", nodes):
        rider.ask("rides", {"from": place(0), "to": place(TRIP_S)})
        assert wait(lambda: car.ride() and rider.ride(), 60) < 60
        job, ride = f"rides/{car.ride()}", f"rides/{rider.ride()}"
        drive(car, -APPROACH_S, 0)
        car.fetch(f"v1/{job}/arrive", method="POST")
        car.ask(f"{job}/board", {"code": rider.ask(ride)["boarding_code"]})
        drive(car, 0, TRIP_S)
        car.ask(f"{job}/complete", {})
        assert wait(lambda: rider.ask(ride)["state"] != "in_progress", 60) < 60


if __name__ == "__main__":
    subprocess.run(["sh", "-c", NETWORK], check=True)
    # The namespace of the bridge lasts only while something holds it.
    with pathlib.Path("/proc/self/ns/net").open(), contextlib.ExitStack() as all_nodes:
        measure(all_nodes, os.path.abspath(sys.argv[1]))
