"""Measures a phone: a quarter of this processor's speed, 10 Mbit/s and a round trip of 60 ms.

    python3 tests/web/phone_bench.py PROGRAM BUNDLE TOWN.map LAT,LON DESTINATION

It rides from that position to a place of that name, with the proof of work of the network `main`, and prints the
median and range of three runs. Then it connects 500 nodes in Chromium to one relay.
"""

import asyncio
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from app import free_port
from playwright.sync_api import sync_playwright
from town import Town

ONE_WAY_S, BYTES_PER_S = 0.030, 10e6 / 8
RUNS, CROWD, PAGES = 3, 500, 4
WORK = {"HAILMESH_NETWORK__POW_BITS": "20"}

# Nodes of the bundle, each with a socket of its own and a home in memory.
MANY = """async ([count, lat, lon]) => {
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


def slow_line(port, to):
    """Passes connections on as a mobile network would. All of them share its rate."""
    free_at = {"up": 0.0, "down": 0.0}

    async def carry(reader, writer, way):
        loop = asyncio.get_running_loop()
        while piece := await reader.read(8192):
            free_at[way] = max(free_at[way], loop.time()) + len(piece) / BYTES_PER_S
            loop.call_at(free_at[way] + ONE_WAY_S, writer.write, piece)
            await asyncio.sleep(free_at[way] - loop.time())
        loop.call_later(ONE_WAY_S, writer.close)

    async def join(reader, writer):
        # The handshake of TCP.
        await asyncio.sleep(2 * ONE_WAY_S)
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", to)
        await asyncio.gather(carry(reader, far_writer, "up"), carry(far_reader, writer, "down"), return_exceptions=True)

    async def serve():
        await (await asyncio.start_server(join, "127.0.0.1", port)).serve_forever()

    threading.Thread(target=asyncio.run, args=[serve()], daemon=True).start()


class SlowProcessor:
    """Lets renderers run for 2 ms in 8. Chromium's own throttle does not reach workers."""

    def __init__(self, browser):
        self.session, self.ids, self.asleep = browser.new_browser_cdp_session(), [], False
        threading.Thread(target=self.run, daemon=True).start()

    def follow(self):
        processes = self.session.send("SystemInfo.getProcessInfo")["processInfo"]
        self.ids = [os.pidfd_open(one["id"]) for one in processes if one["type"] == "renderer"]

    def run(self):
        while True:
            ids = self.ids
            for sign, seconds in ((signal.SIGSTOP, 0.006), (signal.SIGCONT, 0.002)):
                for one in ids if sign == signal.SIGSTOP or not self.asleep else []:
                    try:
                        signal.pidfd_send_signal(one, sign)
                    except ProcessLookupError:
                        continue
                time.sleep(seconds)


def until(phone, text):
    phone.page.wait_for_function("text => new RegExp(text).test(document.body.innerText)", arg=text, polling=20)


def timed(work):
    began = time.monotonic()
    work()
    return time.monotonic() - began


def one_run(town, relay, slow, at, destination):
    driver = town.node(
        "driver", "--at", "{latitude},{longitude}".format(**at), "--bootstrap", relay.run("invite"), **WORK
    )
    driver.watch(lambda event: event["type"] == "offer_published", "events", "--after", "0")
    phone = town.phone(f"{relay.link}/town.json", at=at)
    # The time that a person takes to allow it is not measured.
    phone.page.evaluate("device.keep({ position: 'granted' })")
    slow.follow()

    def visit():
        phone.page.goto(relay.link, wait_until="commit")
        until(phone, "car near you")

    times = {"first visit: cars": timed(visit)}
    phone.page.wait_for_function("() => document.querySelector('.credit')")
    phone.page.evaluate(
        "async () => { while (!(await caches.match('/newest'))) await new Promise(requestAnimationFrame); }"
    )
    times["later visit: cars"] = timed(visit)
    times["then: a place found"] = timed(
        lambda: (
            phone.page.get_by_role("searchbox").fill(destination),
            phone.page.locator("[aria-label] > li .item").first.click(),
        )
    )
    phone.sees("button", "Ask for this ride")
    times["press to firm"] = timed(
        lambda: (
            phone.find("button", "Ask for this ride").dispatch_event("click"),
            until(phone, "Confirming|Your car is"),
        )
    )
    phone.sees("heading", "^Your car is")
    phone.hide()
    slow.asleep = True
    time.sleep(25)
    driver.run("ride", "arrive")
    slow.asleep = False
    times["waking to the news"] = timed(lambda: (phone.hide(False), until(phone, "Your car is here")))
    slow.ids = []
    driver.run("ride", "cancel")
    phone.context.close()
    driver.process.terminate()
    return times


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


def main(program, bundle, town_map, position, destination):
    at = dict(zip(("latitude", "longitude"), map(float, position.split(",")), strict=True))
    smallest = [
        min(one.stat().st_size for one in file.parent.glob(f"{file.name}*") if one.stem == file.name or one == file)
        for file in (
            pathlib.Path(bundle, line[66:]) for line in pathlib.Path(bundle, "SHA256SUMS").read_text().splitlines()
        )
    ]
    print(f"bundle: {sum(smallest) / 1e6:.2f} MB compressed")
    with tempfile.TemporaryDirectory() as root, sync_playwright() as play:
        shutil.copy(town_map, f"{root}/town.map")
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "key.pem"]
        subprocess.run(
            ["openssl", "req", "-x509", *key, "-out", "cert.pem", "-subj", "/CN=localhost"],
            cwd=root,
            check=True,
            capture_output=True,
        )
        town = Town(None, program, root, bundle, root)
        try:
            relay, line = town.relay(**WORK), free_port()
            port = int(relay.link.rsplit(":", 1)[1])
            slow_line(line, port)
            rules = f"--host-resolver-rules=MAP localhost:{port} 127.0.0.1:{line}"
            town.browser = play.chromium.launch(
                executable_path=shutil.which("chromium"), args=["--ignore-certificate-errors", rules]
            )
            slow = SlowProcessor(town.browser)
            runs = [one_run(town, relay, slow, at, destination) for _ in range(RUNS)]
            for name in runs[0]:
                seconds = sorted(run[name] for run in runs)
                print(f"{name}: {statistics.median(seconds):.1f} s ({seconds[0]:.1f} to {seconds[-1]:.1f})")
            crowd(town, town.relay(), at)
        finally:
            town.close()


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), *sys.argv[2:]) if len(sys.argv) == 6 else sys.exit(__doc__)
