"""What the cars of `hailmesh fleet` cost. Each drives, and sends a fix every 5 s.

    python3 tests/benches/fleet.py PROGRAM [--cars 100 1000 10000] [--seconds 30] [--only-moving]

A fleet is measured three times: while its cars only move, while each also takes two rides an hour, and after a restart
with a history. The hotels that order those rides are not counted. It needs Linux, and uses only loopback.
"""

import argparse
import contextlib
import json
import math
import os
import random
import sqlite3
import subprocess
import tempfile
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

FIX_INTERVAL_S = 5
WARM_UP_S = 20
FIXES_PER_CALL = 1_000
CARS_PER_KM2 = 12
RIDES_PER_CAR_HOUR = 2
RIDE_S = 15
HOTELS = 4
# The history of each car: copies of a real ride, spread over the two weeks in which rides have mail.
HISTORY_RIDES, HISTORY_MS = 20, 14 * 86_400_000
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
            return answer.read().decode() if path.endswith("metrics") else json.load(answer)

    def until(self, path: str, field: str, value: str | None = None) -> Any:
        """Polls until a ride, or the ride of an order, has this field, with this value if one is given."""
        for _ in range(300):
            answer = self.call("GET", path)
            found = (ride := answer.get("ride") or answer).get(field)
            if found and value in {None, found}:
                return ride
            time.sleep(0.2)
        raise TimeoutError(f"{path} has no {value or field}")

    def read(self, name: str) -> str:
        return Path(f"/proc/{self.process.pid}/{name}").read_text()

    def processor_s(self) -> float:
        return sum(map(int, self.read("stat").rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")

    def memory_mib(self) -> float:
        """The proportional set size, which counts the shared program once."""
        return int(self.read("smaps_rollup").split("Pss:")[1].split()[0]) / 1024


def place(north_km: float, east_km: float) -> dict[str, float]:
    return {"lat": 40.7 + north_km / 111, "lon": -74 + east_km / 84}


class Town:
    """A square of at least 10 by 10 km, in which each car drives straight on at 20 km/h."""

    def __init__(self, cars: int) -> None:
        draw, half_km = random.Random(1), max(5, math.sqrt(cars / CARS_PER_KM2) / 2)
        self.starts = [
            (*(draw.uniform(-half_km, half_km) for _ in "ne"), draw.uniform(0, math.tau)) for _ in range(cars)
        ]
        self.began = time.monotonic()

    def report(self, fleet: Node) -> None:
        km = (time.monotonic() - self.began) * 20 / 3600
        fixes = [
            {"car": str(car), **place(north + km * math.cos(heading), east + km * math.sin(heading))}
            for car, (north, east, heading) in enumerate(self.starts)
        ]
        for first in range(0, len(fixes), FIXES_PER_CALL):
            assert not fleet.call("PUT", "positions", {"items": fixes[first : first + FIXES_PER_CALL]})["refused"]


def measure(fleet: Node, town: Town, seconds: int) -> str:
    """Sends fixes for the warm-up and then for so many seconds. Returns the costs of those."""
    began, marks = time.monotonic(), []
    for due_s in range(0, WARM_UP_S + seconds + 1, FIX_INTERVAL_S):
        time.sleep(max(0, began + due_s - time.monotonic()))
        if due_s >= WARM_UP_S:
            marks.append((time.monotonic(), fleet.processor_s()))
        town.report(fleet)
    cores = (marks[-1][1] - marks[0][1]) / (marks[-1][0] - marks[0][0])
    threads, files = (len(os.listdir(f"/proc/{fleet.process.pid}/{name}")) for name in ("task", "fd"))
    return f"{fleet.memory_mib():.0f} MiB, {cores:.3f} cores, {threads} threads, {files} open files"


def ride(fleet: Node, hotel: Node, number: int, rides: dict[str, str]) -> None:
    """Orders a short ride within 2 km of the centre, and takes it to its payment."""
    draw = random.Random(number)
    north, east = draw.uniform(-2, 2), draw.uniform(-2, 2)
    hotel.call("PUT", f"orders/{number}", {"trip": {"from": place(north, east), "to": place(north + 0.1, east)}})
    hotel.until(f"orders/{number}", "boarding_secret")
    time.sleep(RIDE_S)
    order = hotel.until(f"orders/{number}", "boarding_secret")
    path = rides[order["agreement"]]
    fleet.call("POST", f"{path}/board?sure=true", {"code": order["boarding_secret"]})
    fleet.call("POST", f"{path}/complete?sure=true", {})
    fleet.until(path, "state", "completed")
    fleet.call("POST", f"{path}/paid", {"method": "cash"})


def measure_with_rides(fleet: Node, town: Town, seconds: int, hotels: list[Node]) -> str:
    count = max(1, round(len(town.starts) * RIDES_PER_CAR_HOUR * (WARM_UP_S + seconds) / 3600))
    rides: dict[str, str] = {}
    done = threading.Event()

    def follow_feed() -> None:
        after = 0
        while not done.is_set():
            page = fleet.call("GET", f"feed?after={after}&wait=1s")
            rides.update({it["agreement"]: f"cars/{it['car']}/rides/{it['ride_id']}" for it in page["items"]})
            after = page["next"]

    def keep_reporting() -> None:
        while not done.wait(FIX_INTERVAL_S):
            town.report(fleet)

    def in_its_turn(number: int) -> None:
        time.sleep(number * (WARM_UP_S + seconds) / count)
        ride(fleet, hotels[number % len(hotels)], number, rides)

    with ThreadPoolExecutor(count + 2) as pool:
        pool.submit(follow_feed)
        taken = [pool.submit(in_its_turn, number) for number in range(count)]
        costs = measure(fleet, town, seconds)
        pool.submit(keep_reporting)
        failures = [repr(error) for it in taken if (error := it.exception())]
        done.set()
    return f"{costs}, {count - len(failures)} of {count} rides paid {failures[:1] or ''}"


def add_history(journal: Path) -> None:
    """Copies a paid ride and its entries into each car's past, under an erased key."""
    with contextlib.closing(sqlite3.connect(journal)) as db, db:
        triggers = db.execute("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'").fetchall()
        model = "SELECT * FROM slots WHERE shown = 'completed' LIMIT 1"
        of_model = "past, model AS m JOIN {0} AS t USING (key, lane, slot)".format
        db.executescript(f"""
            {"".join(f"DROP TRIGGER {name};" for name, _ in triggers)}
            CREATE TEMP TABLE model AS {model};
            CREATE TEMP TABLE former AS SELECT car, randomblob(32) AS old_key FROM keys GROUP BY car;
            CREATE TEMP TABLE past AS
                WITH RECURSIVE n (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM n WHERE n + 1 < {HISTORY_RIDES})
                SELECT car AS name, old_key, n, abs(random()) % {HISTORY_MS} AS age FROM former, n ORDER BY old_key, n;
            INSERT INTO slots (key, lane, slot, role, ride, counterparty, peer, request, accept, agreement, fare,
                    currency, bound_at, deadline, firm_at, outcome, shown, proof, ended_at, car, is_evicted)
                SELECT old_key, lane, n, role, randomblob(16), counterparty, peer, randomblob(32), randomblob(32),
                    randomblob(32), fare, currency, bound_at - age, deadline - age, firm_at - age, outcome, shown,
                    proof, ended_at - age, name, 1 FROM past, model;
            INSERT INTO statements SELECT t.seq, old_key, 0, n, id, kind, own, bytes FROM {of_model("statements")};
            INSERT INTO secrets SELECT old_key, 0, n, purpose, bytes FROM {of_model("secrets")};
            CREATE TEMP TABLE entries AS SELECT body FROM feed WHERE ride = (SELECT ride FROM feed LIMIT 1);
            INSERT INTO feed (body) SELECT json_set(body, '$.car', name, '$.entry.ride', hex(old_key))
                FROM past, entries;
            {"".join(f"{sql};" for _, sql in triggers)}
        """)


def run(program: str, folder: Path, cars: int, seconds: int, only_moving: bool) -> None:
    town = Town(cars)

    def start(stack: contextlib.ExitStack) -> tuple[Node, str]:
        began = time.monotonic()
        fleet = Node(stack, program, folder / "fleet", "fleet", "--tariff", TARIFF)
        fleet.wait_ready()
        return fleet, f"start {time.monotonic() - began:.1f} s"

    def say(case: str, fleet: Node, costs: str) -> None:
        offered = sum(car["offered"] for car in fleet.call("GET", "cars")["items"])
        heard = fleet.call("GET", "cars/0/metrics").split('offers{side="driver"} ')[1].split()[0]
        print(f"{cars} cars, {case}: {costs}, {offered} on offer, {heard} in the book", flush=True)

    with contextlib.ExitStack() as stack, ThreadPoolExecutor(16) as pool:
        (fleet, _), began = start(stack), time.monotonic()
        list(pool.map(lambda car: fleet.call("PUT", f"cars/{car}", {"vehicle": {"plate": f"HM {car}"}}), range(cars)))
        print(f"{cars} cars, added in {time.monotonic() - began:.1f} s", flush=True)
    with contextlib.ExitStack() as stack:
        fleet, took = start(stack)
        say("moving", fleet, f"{took}, {measure(fleet, town, seconds)}")
        if only_moving:
            return
        flags = ["rider", "--at", "40.7,-74", "--bootstrap", fleet.call("GET", "invite")["invite"]]
        hotels = [Node(stack, program, folder / f"hotel-{number}", *flags) for number in range(HOTELS)]
        for hotel in hotels:
            hotel.wait_ready()
        say("with rides", fleet, measure_with_rides(fleet, town, seconds, hotels))
    add_history(folder / "fleet/hailmesh.db")
    with contextlib.ExitStack() as stack:
        fleet, took = start(stack)
        say("with a history", fleet, f"{took}, {measure(fleet, town, seconds)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--cars", type=int, nargs="*", default=[100, 1_000, 10_000])
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument("--only-moving", action="store_true")
    arguments = parser.parse_args()
    for cars in arguments.cars:
        with tempfile.TemporaryDirectory(prefix="hailmesh-fleet-") as folder:
            run(arguments.program, Path(folder), cars, arguments.seconds, arguments.only_moving)


if __name__ == "__main__":
    main()
