"""What a car costs: as a process of its own, and in `hailmesh fleet`. Each car drives, and sends a fix every 5 s.

    python3 tests/benches/fleet.py PROGRAM [--processes 60] [--fleets 60 600] [--seconds 30]

The separate processes meet at one relay, which is not counted. A fleet's own node is. It needs Linux, and uses only
loopback.
"""

import argparse
import contextlib
import json
import math
import os
import random
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

FIX_INTERVAL_S = 5
WARM_UP_S = 20
START_TIMEOUT_S = 300
TARIFF = "base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD"
FLAGS = ["--network", "bench", "--no-mdns", "--listen", "/ip4/127.0.0.1/tcp/0"]
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Node:
    """A process of the program, which ends with `stack`."""

    def __init__(self, stack: contextlib.ExitStack, program: str, home: Path, *arguments: str) -> None:
        self.home, self.log = home, home.with_suffix(".log")
        with self.log.open("w") as log:
            self.process = subprocess.Popen([program, "--home", home, *arguments, *FLAGS], stderr=log)
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)

    def wait_ready(self) -> None:
        deadline = time.monotonic() + START_TIMEOUT_S
        while "Ready." not in self.log.read_text():
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise SystemExit(self.log.read_text())
            time.sleep(0.02)

    def call(self, method: str, path: str, body: Any = None) -> Any:
        url = json.loads((self.home / "api.json").read_text())["url"]
        token = (self.home / "api-token").read_text().strip()
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        content = None if body is None else json.dumps(body).encode()
        with HTTP.open(urllib.request.Request(f"{url}/v1/{path}", content, headers, method=method)) as answer:
            return json.load(answer)

    def read(self, name: str) -> str:
        return Path(f"/proc/{self.process.pid}/{name}").read_text()

    def processor_s(self) -> float:
        return sum(map(int, self.read("stat").rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")

    def memory_mib(self) -> float:
        """The proportional set size, which counts the shared program once."""
        return int(self.read("smaps_rollup").split("Pss:")[1].split()[0]) / 1024


def fix(car: int, elapsed_s: float) -> dict[str, float]:
    """Each car drives straight on at 20 km/h, from its own place in a town of 10 by 10 km."""
    draw = random.Random(car)
    heading, driven_km = draw.uniform(0, math.tau), elapsed_s * 20 / 3600
    north_km = draw.uniform(0, 10) + driven_km * math.cos(heading)
    east_km = draw.uniform(0, 10) + driven_km * math.sin(heading)
    return {"lat": 40.7 + north_km / 111, "lon": -74 + east_km / 84}


def drive(nodes: list[Node], report: Callable[[float], object], seconds: int) -> str:
    """Sends fixes for the warm-up and then for so many seconds. Returns the costs of those."""
    began, marks = time.monotonic(), []
    for due_s in range(0, WARM_UP_S + seconds + 1, FIX_INTERVAL_S):
        time.sleep(max(0, began + due_s - time.monotonic()))
        if due_s >= WARM_UP_S:
            marks.append((time.monotonic(), sum(node.processor_s() for node in nodes)))
        report(time.monotonic() - began)
    cores = (marks[-1][1] - marks[0][1]) / (marks[-1][0] - marks[0][0])
    files = sum(len(os.listdir(f"/proc/{node.process.pid}/fd")) for node in nodes)
    return f"{sum(node.memory_mib() for node in nodes):.0f} MiB, {cores:.2f} cores, {files} open files"


def as_processes(program: str, folder: Path, count: int, seconds: int) -> str:
    with contextlib.ExitStack() as running:
        relay = Node(running, program, folder / "relay", "relay")
        relay.wait_ready()
        flags = ["driver", "--tariff", TARIFF, "--bootstrap", relay.call("GET", "invite")["invite"]]
        for start in ("first", "measured"):
            with contextlib.ExitStack() as stack:
                began = time.monotonic()
                cars = [Node(stack, program, folder / f"car-{car}", *flags) for car in range(count)]
                for car in cars:
                    car.wait_ready()
                start_s = time.monotonic() - began
                if start == "measured":
                    running.push(stack.pop_all())

        def report(elapsed_s: float) -> None:
            for number, car in enumerate(cars):
                car.call("PUT", "position", fix(number, elapsed_s))

        costs = drive(cars, report, seconds)
        offered = sum("seq" in car.call("GET", "offer") for car in cars)
        return f"{costs}, start {start_s:.1f} s, {offered} on offer"


def as_fleet(program: str, folder: Path, count: int, seconds: int) -> str:
    with contextlib.ExitStack() as stack:
        fleet = Node(stack, program, folder / "fleet", "fleet", "--tariff", TARIFF)
        fleet.wait_ready()
        for car in range(count):
            fleet.call("PUT", f"cars/{car}", {"vehicle": {"plate": f"HM {car}"}})
    with contextlib.ExitStack() as stack:
        began = time.monotonic()
        fleet = Node(stack, program, folder / "fleet", "fleet", "--tariff", TARIFF)
        fleet.wait_ready()
        start_s = time.monotonic() - began

        def report(elapsed_s: float) -> None:
            fixes = [{"car": str(car), **fix(car, elapsed_s)} for car in range(count)]
            fleet.call("PUT", "positions", {"items": fixes})

        costs = drive([fleet], report, seconds)
        offered = sum(car["offered"] for car in fleet.call("GET", "cars")["items"])
        return f"{costs}, start {start_s:.1f} s, {offered} on offer"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--processes", type=int, nargs="*", default=[60])
    parser.add_argument("--fleets", type=int, nargs="*", default=[60, 600])
    parser.add_argument("--seconds", type=int, default=30)
    arguments = parser.parse_args()
    for name, run, counts in (("processes", as_processes, arguments.processes), ("fleet", as_fleet, arguments.fleets)):
        for count in counts:
            with tempfile.TemporaryDirectory(prefix="hailmesh-fleet-") as folder:
                costs = run(arguments.program, Path(folder), count, arguments.seconds)
                print(f"{name}, {count} cars: {costs}", flush=True)


if __name__ == "__main__":
    main()
