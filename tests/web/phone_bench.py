"""Measures a phone: a quarter of this processor's speed, 10 Mbit/s and a round trip of 60 ms.

    python3 tests/web/phone_bench.py PROGRAM BUNDLE TOWN.map LAT,LON DESTINATION [LARGE.map]

It rides from that position to a place of that name, with the proof of work of the network `main`, and prints the
median and range of five runs. With the map of large_town.py it does so on both in turn, and asks for a ride of 30 km.
Then it counts the data of a driver, and connects 500 nodes in Chromium to one relay.

    python3 tests/web/phone_bench.py --beside OLD_BUNDLE PROGRAM BUNDLE TOWN.map LAT,LON DESTINATION

This form compares the start of two bundles by the processor time of the whole browser, at full speed and without
proof of work.
"""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import shutil
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

from app import free_port
from browsers import launch
from playwright.sync_api import sync_playwright
from slow_phone import SLOWDOWN, SlowProcessor, slow_line
from town import Town

RUNS, START_RUNS, CROWD, PAGES = 5, 3, 500, 4
# The time that a person takes for a key, and to read the quote.
KEY_S, READING_S = 0.25, 2
# A driver's day, and how long each of its two states is measured.
DAY_H, DAY_RIDES, RIDE_MIN, OTHER_CARS, SAMPLE_S = 10, 20, 15, 5, 120
WORK = {"HAILMESH_NETWORK__POW_BITS": "20"}

# Playwright's own selectors would take much of the slow processor.
TYPE = """text => {
    const field = Object.assign(document.querySelector('[type=search]'), { value: text });
    field.dispatchEvent(new Event('input'));
}"""
PRESS = """text => {
    const button = [...document.querySelectorAll('button')].find(one => one.textContent.startsWith(text));
    return button && (button.click(), true);
}"""
KEPT = "async () => { while (!(await caches.match('/newest'))) await new Promise(on => setTimeout(on, 500)); }"
WASM_MIB = "async () => (await (await import('/node/node.js')).default()).memory.buffer.byteLength / 2 ** 20"

# Nodes of the bundle, each with a socket of its own and a home in memory.
MANY = """async ([count, lat, lon]) => {
    window.hailmeshNow = Date.now;
    const glue = await import('/node/node.js');
    await glue.default();
    const town = await (await fetch('/town.json')).json();
    const network = { ...town.settings.network, listen: [], mdns: false, bootstrap: town.relays };
    const settings = JSON.stringify({ network });
    const home = { readJournal: async () => [], writeJournal: async () => {}, readDocument() {}, writeDocument() {} };
    const call = async (node, method, path, body = '') => {
        let text = '';
        const piece = bytes => (text += new TextDecoder().decode(bytes));
        const answer = { head() {}, piece, cancelled: new Promise(() => {}) };
        await node.call(method, path, ['content-type', 'application/json'], new TextEncoder().encode(body), answer);
        return JSON.parse(text);
    };
    const nodes = [];
    while (nodes.length < count) {
        const node = await glue.WebNode.start(false, settings, crypto.getRandomValues(new Uint8Array(32)), home);
        await call(node, 'PUT', '/v1/position', JSON.stringify({ lat, lon, sure: true }));
        while (!(await call(node, 'GET', '/v1/offers?side=drivers')).items.length)
            await new Promise(done => setTimeout(done, 20));
        nodes.push(node);
    }
    window.nodes = nodes;
}"""


def until(phone, text):
    phone.page.wait_for_function("text => new RegExp(text).test(document.body.innerText)", arg=text, polling=20)


def choose(phone, destination):
    until(phone, "From ")
    phone.page.evaluate(TYPE, destination)
    phone.page.wait_for_function(PRESS, arg=destination, polling=20)


def timed(work):
    began = time.monotonic()
    work()
    return time.monotonic() - began


class Bench(Town):
    """A town with one map, whose relay is at the end of a slow line."""

    work = WORK

    def __init__(self, play, program, root, bundle, town_map, at):
        super().__init__(None, program, root, bundle, root)
        self.play, self.at = play, at
        shutil.copy(town_map, f"{root}/town.map")
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "key.pem"]
        command = ["openssl", "req", "-x509", *key, "-out", "cert.pem", "-subj", "/CN=localhost"]
        subprocess.run(command, cwd=root, check=True, capture_output=True)
        public = subprocess.check_output(["openssl", "pkey", "-in", "key.pem", "-pubout", "-outform", "der"], cwd=root)
        self.key_hash = base64.b64encode(hashlib.sha256(public).digest()).decode()

    def launch(self, *args):
        # Chromium caches nothing of a site whose certificate it only ignores.
        args = [f"--ignore-certificate-errors-spki-list={self.key_hash}", *args]
        self.browser = launch(self.play.chromium, *args)

    def start(self):
        self.site, line = self.relay(**self.work), free_port()
        port = int(self.site.link.rsplit(":", 1)[1])
        # The first answer comes once the relay has read its map.
        trusted = ssl.create_default_context(cafile=self.root / "cert.pem")
        urllib.request.urlopen(f"{self.site.link}/town.json", context=trusted).close()
        self.carried = slow_line(line, port)
        self.launch(f"--host-resolver-rules=MAP localhost:{port} 127.0.0.1:{line}")
        self.slow = SlowProcessor(self.browser)

    def car(self, north=0.0):
        place = f"{self.at['latitude'] + north},{self.at['longitude']}"
        driver = self.node("driver", "--at", place, "--bootstrap", self.site.run("invite"), **self.work)
        driver.watch(lambda event: event["type"] == "offer_published", "events", "--after", "0")
        return driver

    def new_phone(self):
        phone = self.phone(f"{self.site.link}/town.json", at=self.at)
        # The time that a person takes to allow it is not measured.
        phone.page.evaluate("device.keep({ position: 'granted' })")
        return phone

    @contextlib.contextmanager
    def slow_rider(self):
        driver, phone = self.car(), self.new_phone()
        self.slow.follow()
        yield phone, driver
        assert not phone.errors, phone.errors
        self.slow.ids = []
        phone.context.close()
        driver.process.terminate()
        driver.process.wait()

    def reopen(self, phone):
        """A new process, which has none of the code that the last one has compiled."""
        self.slow.ids = []
        session = phone.context.new_cdp_session(phone.page)
        session.send("ServiceWorker.enable")
        session.send("ServiceWorker.stopAllWorkers")
        phone.page.close()
        time.sleep(3)
        phone.open()
        self.slow.follow()

    def visit(self, phone, destination):
        """The seconds until the place is listed, and until its quote. Typing takes no time here."""
        began = time.monotonic()
        phone.page.goto(self.site.link, wait_until="commit")
        choose(phone, destination)
        found = time.monotonic() - began
        until(phone, "Ask for this ride")
        return found, time.monotonic() - began


def book(phone):
    phone.page.evaluate(PRESS, "Ask for this ride")
    until(phone, "Your car is")


def one_run(town, destination, sleeps=False):
    with town.slow_rider() as (phone, driver):
        before = town.carried()
        figures = {"first visit to a quote, s": town.visit(phone, destination)[1]}
        figures["data until then, MB"] = (town.carried() - before) / 1e6
        phone.page.evaluate(KEPT)
        town.reopen(phone)
        found, quoted = town.visit(phone, destination)
        figures |= {"later visit to a found place, s": found, "later visit to a quote, s": quoted}
        time.sleep(len(destination) * KEY_S + READING_S)
        figures["press to firm, s"] = timed(lambda: book(phone))
        figures["memory of the node and its map, MiB"] = sum(one.evaluate(WASM_MIB) for one in phone.page.workers)
        figures["memory of the tab, MiB"] = town.slow.private_mib()
        if sleeps:
            phone.hide()
            town.slow.asleep = True
            time.sleep(25)
            driver.run("ride", "arrive")
            town.slow.asleep = False
            print(f"waking to the news: {timed(lambda: (phone.hide(False), until(phone, 'Your car is here'))):.1f} s")
        driver.run("ride", "cancel")
        return figures


def start_costs(town, destination):
    def processor_s():
        return {one["id"]: one["cpuTime"] for one in town.slow.session.send("SystemInfo.getProcessInfo")["processInfo"]}

    def spent_s(before):
        return sum(seconds - before.get(process, 0) for process, seconds in processor_s().items())

    phone, figures = town.new_phone(), {}
    for visit in ("first visit", "later visit"):
        town.reopen(phone)
        town.slow.ids = []
        phone.requests.clear()
        before, carried = processor_s(), town.carried()
        phone.page.goto(town.site.link, wait_until="commit")
        until(phone, "Where to")
        figures[f"{visit} to the field, s"] = spent_s(before)
        choose(phone, destination)
        until(phone, "Ask for this ride")
        figures[f"{visit} to a price, s"] = spent_s(before)
        figures[f"{visit}, MB"] = (town.carried() - carried) / 1e6
        figures[f"{visit}, files"] = len({one.url for one in phone.requests if "/map/" not in one.url})
        phone.page.wait_for_timeout(READING_S * 1000)
        figures[f"{visit} until {READING_S} s after the price, s"] = spent_s(before)
        phone.page.evaluate(KEPT)
    assert not phone.errors, phone.errors
    phone.context.close()
    return figures


def compare(runs):
    for name in runs[0][0]:
        columns = [[figures[name] for figures in column] for column in zip(*runs, strict=True)]
        texts = [f"{statistics.median(one):.2f} ({min(one):.2f} to {max(one):.2f})" for one in columns]
        ratio = [f"ratio {statistics.median(one) / statistics.median(columns[0]):.2f}" for one in columns[1:]]
        print(f"{name}: {' | '.join(texts + ratio)}")


def node_tasks(town, destination):
    """A run of its own, because tracing costs time."""
    town.browser.start_tracing(categories=["disabled-by-default-devtools.timeline"])
    one_run(town, destination)
    events = json.loads(town.browser.stop_tracing())["traceEvents"]
    workers = [one["args"]["data"] for one in events if one["name"] == "TracingSessionIdForWorker"]
    threads = {one["workerThreadId"] for one in workers if one["url"].endswith("/worker.js")}
    tasks = [one for one in events if one["name"] == "RunTask" and one["tid"] in threads]
    for name, field, factor in (("processor time", "tdur", SLOWDOWN), ("with waits for a core", "dur", 1)):
        ms = [one.get(field, 0) * factor / 1e3 for one in tasks]
        long = sum(one > 50 for one in ms)
        print(f"{len(ms)} tasks of the node, {name}: the longest {max(ms):.0f} ms, {long} over 50")


def far_ride(town):
    with town.slow_rider() as (phone, driver):
        before = town.carried()
        seconds, megabytes = town.visit(phone, "Far End Bakery")[1], (town.carried() - before) / 1e6
        ends = phone.page.evaluate("import('/app/store.js').then(({ state }) => [state.from, state.to])")
        path = "/v1/route?from={0[lat]},{0[lon]}&to={1[lat]},{1[lon]}".format(*ends)
        route, mib = phone.ask("GET", path), sum(one.evaluate(WASM_MIB) for one in phone.page.workers)
        book(phone)
        native = town.app(driver)
        native.until("localStorage.hailmesh")
        assert route == native.ask("GET", path), "the whole map has another route"
        native.context.close()
        km = route["dist_m"] / 1e3
        print(f"first visit to a quote for {km:.0f} km: {seconds:.1f} s, {megabytes:.1f} MB, {mib:.0f} MiB")
        driver.run("ride", "cancel")


def drivers_day(town, destination):
    """Scales some minutes of waiting and one ride to a day. The car gets a new position each second."""
    cars = [town.car(north=0.02 + 0.001 * car) for car in range(OTHER_CARS)]
    before, driver = town.carried(), town.phone_driver(town.site, at=town.at)
    # Its connection is not metered, so it ends with the whole map.
    count = 0
    while count < (count := sum("/map/" in one.url for one in driver.requests)):
        driver.page.wait_for_timeout(25_000)
    print(f"the app and the whole map: {(town.carried() - before) / 1e6:.1f} MB")

    def bytes_per_s(degrees_per_s):
        before = town.carried()
        for second in range(SAMPLE_S):
            driver.move(town.at["latitude"] + second * degrees_per_s, town.at["longitude"])
            time.sleep(1)
        return (town.carried() - before) / SAMPLE_S

    waiting = bytes_per_s(1e-6)
    town.launch()
    before, rider = town.carried(), town.new_phone()
    town.visit(rider, destination)
    rider.page.evaluate(PRESS, "Ask for this ride")
    driver.press("Take this ride")
    until(rider, "Your car is")
    booking, driving = town.carried() - before, bytes_per_s(7e-5)
    day = DAY_H * 3_600 * waiting + DAY_RIDES * (booking + RIDE_MIN * 60 * (driving - waiting))
    print(f"a driver: {waiting:.0f} B/s waiting, {booking / 1e3:.0f} kB a booking, {driving:.0f} B/s with a rider")
    print(f"{DAY_H} hours with {DAY_RIDES} rides of {RIDE_MIN} minutes, among {OTHER_CARS} cars: {day / 1e6:.1f} MB")
    for phone in (driver, rider):
        phone.context.close()
    for car in cars:
        car.stop()


def crowd(town, relay, at):
    town.node("driver", "--at", "{latitude},{longitude}".format(**at), "--bootstrap", relay.run("invite"))

    def resident_mib():
        return int(pathlib.Path(f"/proc/{relay.process.pid}/statm").read_text().split()[1]) / 256

    before = resident_mib()
    for _ in range(PAGES):
        town.phone(f"{relay.link}/town.json").page.evaluate(MANY, [CROWD // PAGES, at["latitude"], at["longitude"]])
    peers = relay.json("peers", "list")["items"]
    browsers = sum("(browser)" in (peer.get("agent") or "") for peer in peers)
    print(f"{browsers} browsers have seen the car; the relay grew by {resident_mib() - before:.0f} MiB")


def beside(old_bundle, program, bundle, town_map, position, destination):
    at = dict(zip(("latitude", "longitude"), map(float, position.split(",")), strict=True))
    with sync_playwright() as play, contextlib.ExitStack() as stack:
        towns = []
        for folder in (old_bundle, bundle):
            root = stack.enter_context(tempfile.TemporaryDirectory())
            towns.append(town := Bench(play, os.path.abspath(program), root, folder, town_map, at))
            stack.callback(town.close)
            town.work = {}
            town.start()
            town.car()
        compare([[start_costs(town, destination) for town in towns] for _ in range(START_RUNS)])


def main(program, bundle, town_map, position, destination, *large_map):
    at = dict(zip(("latitude", "longitude"), map(float, position.split(",")), strict=True))
    smallest = [
        min(one.stat().st_size for one in file.parent.glob(f"{file.name}*") if one.stem == file.name or one == file)
        for file in (
            pathlib.Path(bundle, line[66:]) for line in pathlib.Path(bundle, "SHA256SUMS").read_text().splitlines()
        )
    ]
    print(f"bundle: {sum(smallest) / 1e6:.2f} MB compressed")
    with sync_playwright() as play, contextlib.ExitStack() as stack:
        towns = []
        for path in (town_map, *large_map):
            towns.append(Bench(play, program, stack.enter_context(tempfile.TemporaryDirectory()), bundle, path, at))
            stack.callback(towns[-1].close)
            towns[-1].start()
        compare([[one_run(town, destination, sleeps=run == 0) for town in towns] for run in range(RUNS)])
        node_tasks(towns[-1], destination)
        if large_map:
            far_ride(towns[-1])
        drivers_day(towns[0], destination)
        crowd(towns[0], towns[0].relay(), at)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--beside", *arguments]:
            beside(*arguments) if len(arguments) == 6 else sys.exit(__doc__)
        case [program, *arguments] if len(arguments) in (4, 5):
            main(os.path.abspath(program), *arguments)
        case _:
            sys.exit(__doc__)
