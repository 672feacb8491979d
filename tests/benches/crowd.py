"""A concert ends: riders on one narrow line order at once, with real processes behind two routers and a relay.

    python3 tests/benches/crowd.py PROGRAM [PROGRAM ...] [--kbit 480] [--relay-share 1] [--riders 30] [--cars 10]

Each program gets the same crowd, in network namespaces of its own. It needs unshare, ip, tc and nft.
"""

import argparse
import collections
import contextlib
import ctypes
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

VENUE = (40.7580, -73.9855)
GOAL = {"lat": 40.7300, "lon": -73.9950}
POLL_INTERVAL_S = 0.5
RIDDEN = ("en_route", "arrived")
CONNECTIONS = "hailmesh_libp2p_swarm_connections_incoming_total"

# Random ports defeat hole punching, as a carrier's routers do.
NETWORK = """
set -e
mount -t tmpfs tmpfs /run
mkdir /run/netns
ip link add net type bridge
ip link set net up
at() { nsenter --net="/run/netns/$1" sh -ec "$2"; }
line() {
  ip netns add "$1"
  ip link add "to$2" type veth peer name wan netns "$1"
  ip link set "to$2" master net up
  at "$1" "ip link set lo up; ip link set wan up; ip addr add 50.$2.0.2/8 dev wan"
}
router() {
  line "$1-router" "$2"
  ip netns add "$1"
  ip link add lan netns "$1-router" type veth peer name eth0 netns "$1"
  at "$1-router" "ip link set lan up; ip addr add 10.$2.0.1/24 dev lan; echo 1 > /proc/sys/net/ipv4/ip_forward
    nft 'add table ip nat; add chain ip nat post { type nat hook postrouting priority 100; }'
    nft add rule ip nat post oifname wan masquerade fully-random"
  at "$1" "ip link set lo up; ip link set eth0 up; ip addr add 10.$2.0.2/24 dev eth0
    ip route add default via 10.$2.0.1"
}
line relay 1; router riders 2; router cars 3
"""


def enter(machine):
    """Moves this thread, and the processes that it starts, to a machine."""
    with pathlib.Path("/run/netns", machine).open() as namespace:
        assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0


class Node:
    def __init__(self, stack, program, machine, *args):
        self.machine = machine
        home = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.command = [program, "--home", str(home)]
        enter(machine)
        output = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
        env = {**os.environ, "HAILMESH_DRIVER__TARIFF__EXAMPLE": "true"}
        self.process = subprocess.Popen([*self.command, *args, "--no-mdns"], env=env, **output)
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)
        self.said = []
        assert any(self.said.append(line) or "Ready." in line for line in self.process.stderr), self.said
        threading.Thread(target=lambda: [*map(self.said.append, self.process.stderr)], daemon=True).start()
        self.url = json.loads((home / "api.json").read_text())["url"]
        self.token = (home / "api-token").read_text().strip()

    def ask(self, path, body=None):
        return json.loads(self.fetch(f"v1/{path}", body))

    def fetch(self, path, body=None, method=None):
        enter(self.machine)
        headers = {"authorization": f"Bearer {self.token}", "content-type": "application/json"}
        headers["idempotency-key"] = "the-only-ride"
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.url}/{path}", data, headers, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
            return answer.read()

    def connections_taken(self):
        """Counts those whose handshake has failed, too."""
        lines = self.fetch("metrics").decode().splitlines()
        return sum(int(line.split()[-1]) for line in lines if line.startswith(CONNECTIONS))

    def ride(self):
        """The id of the ride whose car has set out."""
        return next((ride["ride_id"] for ride in self.ask("state")["rides"] if ride["state"] in RIDDEN), None)

    def has_said(self, text):
        return any(text in line for line in self.said)


def wait(is_there, limit_s):
    """Returns the seconds that it took."""
    began = time.monotonic()
    while not is_there() and time.monotonic() < began + limit_s:
        time.sleep(POLL_INTERVAL_S)
    return time.monotonic() - began


def order(rider, delay_s=0):
    trip = {"from": {"lat": rider.place[0], "lon": rider.place[1]}, "to": GOAL}
    time.sleep(delay_s)
    threading.Thread(target=rider.ask, args=["quotes?probe=true", trip], daemon=True).start()
    time.sleep(3)
    rider.ask("rides", trip | {"patience_ms": 600_000, "change_car": delay_s > 0})


def slowest_message(writer, reader, is_over):
    """One side of a ride under way writes to the other, again and again."""
    ours = writer.ride()
    theirs = reader.ride()
    times = [0]
    while not is_over.wait(6):
        text = f"number {len(times)} of the {writer.machine}"
        writer.ask(f"rides/{ours}/messages", {"text": text})
        times.append(wait(lambda text=text: text in str(reader.ask(f"rides/{theirs}/messages")), 60))
    return max(times)


def starve(relay, share, is_over):
    while share < 1 and not is_over.wait(share):
        relay.process.send_signal(signal.SIGSTOP)
        time.sleep(1 - share)
        relay.process.send_signal(signal.SIGCONT)


def sent_bytes():
    enter("relay")
    (link,) = json.loads(subprocess.check_output(["ip", "-s", "-j", "link", "show", "wan"]))
    return link["stats64"]["tx"]["bytes"]


def start_relay(stack, program):
    """Returns the relay and its invite."""
    listen = [f"--listen=/ip4/50.1.0.2/{port}" for port in ("udp/4001/quic-v1", "tcp/4001")]
    relay = Node(stack, program, "relay", "relay", *listen)
    return relay, json.loads(subprocess.check_output([*relay.command, "invite", "--json"]))["invite"]


def measure(stack, program, options):
    draw = random.Random(options.seed)
    relay, invite = start_relay(stack, program)

    def start(machine, role, spread):
        place = [degrees + draw.uniform(-spread, spread) for degrees in VENUE]
        node = Node(stack, program, machine, role, "--at", "{:.5f},{:.5f}".format(*place), "--bootstrap", invite)
        node.place = place
        return node

    busy_car = start("cars", "driver", 0.009)
    passenger = start("riders", "rider", 0)
    order(passenger)
    assert wait(lambda: busy_car.ride() and passenger.ride(), 20) < 20, passenger.said + busy_car.said
    cars = [start("cars", "driver", 0.009) for _ in range(options.cars)]
    riders = [start("riders", "rider", 0.0005) for _ in range(options.riders)]
    wait(lambda: all(rider.ask("state")["drivers"] >= len(cars) for rider in riders), 30)
    enter("riders-router")
    for device in ("wan", "lan"):
        limit = f"tc qdisc add dev {device} root tbf rate {options.kbit}kbit burst 16k latency 300ms"
        subprocess.run(limit.split(), check=True)

    bytes_before = sent_bytes()
    connections_before = relay.connections_taken()
    is_over = threading.Event()
    with ThreadPoolExecutor(len(riders) + 3) as pool:
        try:
            tasks = [pool.submit(order, rider, draw.uniform(0.01, 5)) for rider in riders]
            tasks.append(pool.submit(starve, relay, options.relay_share, is_over))
            to_car = pool.submit(slowest_message, passenger, busy_car, is_over)
            to_rider = pool.submit(slowest_message, busy_car, passenger, is_over)
            took_s = wait(lambda: all(car.ride() for car in cars), options.limit)
            taken = sum(bool(car.ride()) for car in cars)
            waiting = [rider for rider in riders if not rider.ride()]
            sent_mb = (sent_bytes() - bytes_before) / 1e6
            reconnections = relay.connections_taken() - connections_before
        finally:
            is_over.set()
    for task in tasks:
        task.result()
    notices = {"refused": "refuses your requests", "told of false cars": "may not exist", "told of load": "overloaded"}
    told = collections.Counter(name for name, text in notices.items() for rider in riders if rider.has_said(text))
    print(f"{program}: {taken} of {len(cars)} cars in {took_s:.0f} s; the relay has sent {sent_mb:.1f} MB")
    print(f"  reconnections to the relay: {reconnections}")
    print(f"  slowest message to the car {to_car.result():.0f} s, to the rider {to_rider.result():.0f} s")
    print("  riders", ", ".join(f"{it}: {told[it]}" for it in notices))
    print("  waiting riders not told of load:", sum(not rider.has_said("overloaded") for rider in waiting))


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("programs", nargs="+", type=os.path.abspath)
    for name, default in {"kbit": 480, "relay-share": 1.0, "riders": 30, "cars": 10, "limit": 150, "seed": 1}.items():
        parser.add_argument(f"--{name}", type=type(default), default=default)
    parser.add_argument("--inside", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        subprocess.run(["sh", "-c", NETWORK], check=True)
        # The namespace of the bridge lasts only while something holds it.
        with pathlib.Path("/proc/self/ns/net").open(), contextlib.ExitStack() as stack:
            measure(stack, options.inside, options)
        return
    for program in options.programs:
        subprocess.run(["unshare", "-rnm", sys.executable, *sys.argv, "--inside", program], check=True)


if __name__ == "__main__":
    main()
