"""A ride in two browsers, and a picture of every screen.

    python3 tests/web/app.py PROGRAM TOWN.osm.pbf FOLDER

Beside the town are cert.pem and key.pem, a certificate of localhost. Starts a driver and a rider, and does what people do: by roles and names, as a screen reader has them, and
the ride by keyboard alone. On every screen it looks at both themes and in each language, on a phone and on a
desktop. The pictures are in FOLDER. Exits with 1 at the first thing that is wrong.
"""

import contextlib
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

from browsers import DEADLINE_S, launch, new_context
from large_text import cut_off
from platforms import imitate
from playwright.sync_api import expect, sync_playwright

HERE = {"latitude": 40.7580, "longitude": -73.9855}
SIZES = {"phone": {"width": 390, "height": 844}, "desktop": {"width": 1280, "height": 800}}
# Text and what is behind it, with the least contrast (WCAG 2.2, 1.4.3 and 1.4.11).
PAIRS = [
    *[(text, ground, 4.5) for text in ("ink", "soft") for ground in ("sheet", "ground", "tint")],
    *[("act", "sheet", 4.5), ("on-act", "act", 4.5), ("on-tint", "tint", 4.5), ("on-signal", "signal", 4.5)],
    *[("bad", "sheet", 4.5), ("map-text", "map-land", 4.5), ("edge", "sheet", 3), ("edge", "ground", 3)],
]

FAULTS = """() => {
    const seen = e => { const r = e.getBoundingClientRect(); return r.width && r.height && r; };
    const small = [...document.querySelectorAll('button, a[href], input, textarea')]
        .filter(e => { const r = seen(e.closest('label') ?? e); return r && (r.height < 44 || r.width < 44); })
        .map(e => `too small to press: ${e.getAttribute('aria-label') ?? e.textContent}`);
    const wide = [...document.querySelectorAll('.sheet, .page')]
        .filter(e => e.scrollWidth > e.clientWidth + 1).map(() => 'wider than its screen');
    return [...small, ...wide];
}"""

# Draws the screen in another language; "" is that of the browser.
SPEAK = """async code => {
    await (await import('/app/language.js')).chooseLanguage(code);
    dispatchEvent(new Event('resize'));
}"""

CONTRAST = """pairs => {
    const css = getComputedStyle(document.documentElement);
    const light = name => {
        const hex = css.getPropertyValue('--' + name).trim().slice(1);
        const part = at => parseInt(hex.slice(at, at + 2), 16) / 255;
        const linear = c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4;
        return 0.2126 * linear(part(0)) + 0.7152 * linear(part(2)) + 0.0722 * linear(part(4));
    };
    return pairs.filter(([a, b, least]) => {
        const [low, high] = [light(a), light(b)].sort((x, y) => x - y);
        return (high + 0.05) / (low + 0.05) < least;
    }).map(([a, b]) => `${a} on ${b} is hard to read`);
}"""


def confirm_if_far(page, pressed):
    """Most scenarios arrive and finish without driving, so they answer the app's question about that with yes."""
    if pressed in ("I am here", "Finish the ride", "Saya sudah sampai", "Selesaikan perjalanan"):
        # The question about an unusual sum names that sum.
        yes = page.get_by_role("alertdialog").get_by_role("button", name=re.compile(r"^(Yes|Ya),\D*$"))
        if yes.count():
            yes.click()


def free_port():
    """Below the ports that the system gives to outgoing connections, which other tests make meanwhile."""
    while True:
        with socket.socket() as taken, contextlib.suppress(OSError):
            taken.bind(("", random.randrange(10_000, 20_000)))
            return taken.getsockname()[1]


class Node:
    def __init__(self, program, root, role, *args, **env):
        self.program, self.args = program, [program, role, *args]
        self.env = {
            **os.environ,
            "HAILMESH_HOME": str(root / role),
            "HAILMESH_APP__MAP": str(root / "town.map"),
            "HAILMESH_NETWORK__NAME": "web-test",
            "HAILMESH_NETWORK__LISTEN": "/ip4/127.0.0.1/tcp/0",
            "HAILMESH_NETWORK__MDNS": "false",
            "HAILMESH_WEB_PUSH": "none",
            "HAILMESH_DRIVER__TARIFF__EXAMPLE": "true",
            **env,
        }
        self.start()

    def start(self):
        self.process = subprocess.Popen(self.args, env=self.env, stderr=subprocess.PIPE, text=True)
        for line in self.process.stderr:
            if line.strip() == "Ready.":
                return
        raise AssertionError(f"{self.args} has ended")

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.communicate(timeout=DEADLINE_S)

    def run(self, *args):
        done = subprocess.run([self.program, *args], env=self.env, capture_output=True, text=True, timeout=DEADLINE_S)
        assert done.returncode == 0, f"{args}: {done.stderr}"
        return done.stdout.strip()


class Person:
    """Someone with a browser; notes what must not happen."""

    def __init__(self, browser, node, folder, link="--print", **context):
        self.link, self.folder, self.wrong = node.run("app", link), folder, []
        own = self.link.split("#")[0]
        self.context = imitate(browser, "android", HERE, viewport=SIZES["phone"], reduced_motion="reduce", **context)
        self.page = self.context.new_page()
        self.page.on("dialog", lambda question: question.accept())
        self.page.on("request", lambda r: r.url.startswith((own, "blob:")) or self.wrong.append(f"asks {r.url}"))
        self.page.on("pageerror", lambda error: self.wrong.append(str(error)))
        self.page.on("console", self.note)
        self.page.goto(self.link)

    def note(self, said):
        # A node says with 404 that it has no co-op.
        if said.type in ("error", "warning") and not said.location["url"].endswith("/v1/coop"):
            self.wrong.append(said.text)

    def find(self, role, name):
        return self.page.get_by_role(role, name=re.compile(name)).first

    def sees(self, role, name):
        expect(self.find(role, name)).to_be_visible()

    def press(self, name, role="button"):
        self.find(role, name).click()
        confirm_if_far(self.page, name)

    def key(self, role, name, key="Enter"):
        """Goes to something with the tab key, and presses a key there."""
        target = self.find(role, name)
        expect(target).to_be_visible()
        expect(target).to_be_enabled()
        for _ in range(60):
            if target.evaluate("e => e === document.activeElement"):
                self.page.keyboard.press(key)
                return confirm_if_far(self.page, name)
            self.page.keyboard.press("Tab")
        raise AssertionError(f"no way to {role} {name!r} by keyboard")

    def write(self, name, text):
        """Types into a field."""
        self.key("textbox", name, key="Control+a")
        self.page.keyboard.type(text)

    def look(self, screen):
        """Takes the pictures of a screen, and reads what is wrong on it."""
        faults = []
        for size, box in SIZES.items():
            self.page.set_viewport_size(box)
            for theme in ("light", "dark"):
                self.page.emulate_media(color_scheme=theme)
                self.page.evaluate("() => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
                faults += [f"{size}: {fault}" for fault in self.page.evaluate(FAULTS)]
                faults += [f"{theme}: {fault}" for fault in self.page.evaluate(CONTRAST, PAIRS)]
                self.page.screenshot(path=str(self.folder / f"{screen}-{size}-{theme}.png"))
        self.page.set_viewport_size(SIZES["phone"])
        self.page.emulate_media(color_scheme="light")
        faults += ["raw backticks"] * ("`" in self.page.locator("#screen").inner_text())
        for code in ("es", "id", "pt"):
            self.page.evaluate(SPEAK, code)
            faults += [f"{code}: {fault}" for fault in self.page.evaluate(FAULTS)]
            self.page.screenshot(path=str(self.folder / f"{screen}-phone-{code}.png"))
        faults += [f"200 %: {fault}" for fault in cut_off(self.page)]
        self.page.evaluate(SPEAK, "")
        assert not faults, f"{screen}: {faults}"
        assert not self.wrong, f"{screen}: {self.wrong}"

    def forgive(self, what):
        """A refusal that was provoked is an error for the browser, too."""
        self.wrong = [one for one in self.wrong if what not in one]


def add_map(person, town):
    """From a file that is none, to one that is."""
    person.press("Add the map of your town")
    extract = person.page.locator("input[type=file]")
    extract.set_input_files({"name": "town.osm.pbf", "mimeType": "text/plain", "buffer": b"no map" * 100})
    expect(person.page.get_by_role("alert")).to_contain_text("This file cannot be used as a map")
    person.forgive("422")
    extract.set_input_files(town)
    expect(person.page.get_by_text("places can be found by name")).to_be_visible()
    person.press("Back")


def ride(browser, driver, rider, folder, town):
    d, r = Person(browser, driver, folder), Person(browser, rider, folder)
    r.sees("heading", "^Where to")
    assert "join" not in r.page.url, "the code of the link stays in the address"
    add_map(r, town)
    r.key("button", "Use where I am")
    r.sees("button", "^From (Birch|Fourth)")
    # A browser that may tell the position is not asked again.
    r.page.reload()
    r.sees("button", "^From (Birch|Fourth)")
    r.look("where")
    thief = new_context(browser).new_page()
    thief.goto(r.link)
    expect(thief.get_by_role("heading", name="Open Hailmesh with its link")).to_be_visible()

    d.sees("heading", "^Today")
    d.look("online")
    r.key("searchbox", "Where to", key="e")
    r.page.keyboard.type("lm str")
    r.sees("button", "^Elm Street")
    r.look("found")
    with r.page.expect_response(re.compile("/v1/route")) as route:
        r.key("button", "^Elm Street")
    assert route.value.json()["fallback"] is None, "the route is drawn by road"
    r.sees("button", "Ask for this ride")
    price = re.search(r"\$[\d.]+", r.page.locator(".sheet .price").inner_text())[0]
    r.look("cars")
    left(d, r)
    r.key("button", "Ask for this ride")

    request = d.page.get_by_role("alertdialog", name="Ride request")
    expect(request).to_contain_text(price)
    expect(request).to_contain_text("Destination near Riverside")
    d.look("asked")
    r.look("asking")
    d.key("button", "Take this ride")

    r.sees("heading", "^Your car is")
    code = re.sub(r"\D", "", r.page.get_by_role("status", name="Boarding code").inner_text())
    assert len(code) == 6, code
    r.look("coming")
    d.sees("heading", "^Pick up")
    d.look("pickup")
    rider.stop()
    r.sees("heading", "Hailmesh does not answer")
    rider.start()
    r.sees("heading", "^Your car is")
    r.forgive("ERR_")
    # What a node that shuts down says last.
    r.forgive("503")
    # The phone sleeps while the car comes.
    r.context.set_offline(True)
    d.key("button", "I am here")
    d.sees("textbox", "^Boarding code")
    r.context.set_offline(False)
    r.sees("heading", "^Your car is here")
    r.forgive("ERR_")
    d.write("^Boarding code", "000000" if code != "000000" else "111111")
    d.key("button", "Start the ride")
    expect(d.page.get_by_role("alert")).to_contain_text("code")
    d.forgive("409")
    d.look("board")
    r.key("button", "^More$")
    for person in (r, d):
        person.key("button", "Use the long code")
    expect(d.page.get_by_label("Boarding code")).to_have_attribute("inputmode", "text")
    r.look("long-code")
    d.look("board-long")
    code = r.page.get_by_role("status", name="Boarding code").inner_text()
    assert len(code.replace(" ", "")) == 26, code
    d.write("^Boarding code", code)
    d.key("button", "Start the ride")
    r.sees("heading", "On the way")
    r.look("riding")
    d.look("driving")
    d.key("button", "Finish the ride")
    # It took seconds instead of minutes, so the rider's node does not pay without a word.
    r.sees("heading", f"^The driver asks {re.escape(price)}")
    r.look("bill")
    # A notice reaches a phone that sleeps meanwhile.
    d.context.set_offline(True)
    d.page.evaluate("dispatchEvent(new Event('visibilitychange'))")
    d.sees("heading", "Hailmesh does not answer")
    r.key("button", "^Do not agree")
    expect(r.page.get_by_text("You did not agree")).to_be_visible()
    rider.run("ride", "dispute", "--text", "Too short")
    d.context.set_offline(False)
    d.sees("heading", "did not agree to your bill")
    d.forgive("ERR_")
    notice = d.find("status", "^Hailmesh has news")
    expect(notice).to_contain_text("The rider disputes this ride")
    d.look("notice")
    d.key("button", "^Close")
    expect(notice).to_be_hidden()
    d.key("button", "^Send the bill")
    r.key("button", "^Agree")

    r.sees("heading", "Pay the driver")
    r.key("radio", "1 star", key="Space")
    for _ in range(4):
        r.page.keyboard.press("ArrowRight")
    expect(r.page.get_by_role("radio", name="5 stars")).to_be_checked()
    r.look("receipt")
    r.key("button", "^Receipt")
    with r.page.expect_download() as saved:
        r.key("button", "Save receipt")
    saved.value.save_as(folder / "ride.receipt")
    assert "valid receipt" in rider.run("verify", str(folder / "ride.receipt"))
    r.key("button", "^Back")
    r.key("button", "^Done")
    expect(r.page.get_by_role("list", name="Recent places")).to_contain_text("Elm Street")
    d.sees("heading", "Collect the fare")
    d.look("collect")
    d.key("button", "Received in cash")
    d.sees("heading", "^Paid")
    d.look("paid")
    d.key("button", "^Done")
    expect(d.find("heading", "^Today")).to_contain_text(price)
    d.key("button", "Earnings")
    d.look("earnings")
    d.key("button", "Back")
    d.key("button", "Menu")
    d.key("link", "My car")
    d.look("car")
    d.key("button", "Back")
    advised(d)
    d.key("button", "Go offline")
    no_car(r)

    r.key("button", "Menu")
    r.look("menu")
    r.key("link", "Settings")
    r.write("Your name", "Sari")
    r.key("button", "^Save$")
    expect(r.page.get_by_text("Saved")).to_be_visible()
    r.look("settings")
    r.key("button", "Back")
    r.key("button", "Menu")
    r.key("link", "Connection and devices")
    r.sees("heading", "^Why you see")
    r.key("button", "Invite others")
    r.sees("button", "Copy")
    r.look("node")
    r.key("button", "Sign out")
    r.sees("heading", "Open Hailmesh with its link")


def left(d, r):
    """The driver cancels: the rider's node looks for another car, until its user stops it."""
    r.key("button", "Ask for this ride")
    d.key("button", "Take this ride")
    r.sees("heading", "^Your car is")
    d.key("button", "Cancel ride")
    d.key("button", "Yes, cancel")
    expect(r.page.get_by_text("The driver cancelled. The app looks")).to_be_visible()
    r.look("left")
    r.key("button", "Stop asking")
    r.sees("heading", "You stopped asking")
    expect(r.page.get_by_text("did not take it")).to_be_hidden()
    r.look("left-ended")
    r.key("button", "Look again")
    r.sees("button", "Ask for this ride")


def advised(d):
    """Advice takes a hundred riders, so it is put into the answers of the node."""
    advice = {"lat": 40.7715, "lon": -73.9855, "drive_ms": 360_000, "riders": 40}
    d.page.route("**/v1/state", lambda route: route.fulfill(json={**route.fetch().json(), "advice": advice}))
    expect(d.page.get_by_text("Many riders wait for a car 6 min away")).to_be_visible()
    d.look("advice")
    d.page.unroute_all(behavior="wait")


def no_car(r):
    """A place is chosen on the map, no driver is there, and the rider stops waiting for one."""
    r.key("button", "^Home")
    r.sees("heading", "Save as Home")
    r.key("button", "Choose on the map")
    r.look("pick")
    r.key("button", "Use this place")
    r.key("button", "^Elm Street")
    expect(r.page.get_by_text("No car can take you now")).to_be_visible()
    r.look("no-car")
    expect(r.page.get_by_role("textbox")).to_have_count(0)
    r.key("button", "Wait for a car")
    r.sees("heading", "Looking for cars")
    r.look("waiting")
    r.key("button", "Stop asking")
    r.sees("heading", "You stopped asking")
    r.look("ended")
    r.key("button", "^Done")


def phone(browser, rider, folder):
    """Another device comes by a link with a certificate, may less, and can be signed out."""
    owner = Person(browser, rider, folder)
    owner.press("Menu")
    owner.press("Connection and devices", "link")
    owner.press("Pair a phone")
    owner.sees("img", "^https:")
    owner.look("pair")
    guest = Person(browser, rider, folder, link="--phone", ignore_https_errors=True)
    guest.sees("heading", "^Where to")
    may = guest.page.evaluate("""async () => {
        const headers = { authorization: `Bearer ${localStorage.hailmesh}` };
        return (await fetch('/v1/tokens', { headers })).status;
    }""")
    assert may == 403, f"a phone reads the tokens of the node: {may}"
    owner.page.reload()
    expect(owner.page.get_by_role("listitem").filter(has_text="this one")).to_have_count(1)
    owner.page.get_by_role("button", name="Sign out").last.click()
    guest.sees("heading", "Open Hailmesh with its link")


def forgetful(browser, rider, folder):
    """A browser that keeps nothing is signed in until it is closed."""
    context = new_context(browser)
    context.add_init_script("Object.defineProperty(window, 'localStorage', { get() { throw new Error('no'); } })")
    page = context.new_page()
    page.goto(rider.run("app", "--print"))
    expect(page.get_by_role("heading", name="Where to")).to_be_visible()


def stranger(browser, driver, rider):
    """The page of another port of this machine can neither read the API, nor act, nor frame the app."""
    theirs, ours = (node.run("app", "--print").split("/#")[0] for node in (driver, rider))
    page = new_context(browser).new_page()
    page.goto(theirs)
    for request in ({}, {"method": "POST", "body": "{}"}, {"method": "DELETE"}):
        answer = page.evaluate(
            "([url, request]) => fetch(url, request).then(answer => answer.status, () => 'refused')",
            [f"{ours}/v1/node", request],
        )
        assert answer == "refused", f"{request}: {answer}"
    blocked = page.evaluate(
        """url => new Promise(done => {
            const frame = Object.assign(document.createElement('iframe'), { src: url });
            frame.onload = () => { try { done(frame.contentDocument === null); } catch { done(true); } };
            frame.onerror = () => done(true);
            document.body.append(frame);
            setTimeout(() => done(true), 2000);
        })""",
        ours,
    )
    assert blocked, "the app can be framed"


def replay(browser, program, folder):
    """The page of a simulated city."""
    out = folder / "city"
    subprocess.run([program, "--quiet", "sim", "run", "grid", "--fleet", "40", "--policy", "batched:5,first-come", "--out", str(out)], check=True, stdout=subprocess.DEVNULL)
    watch = subprocess.Popen([program, "sim", "watch", str(out), "--print"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    try:
        page = new_context(browser, viewport=SIZES["phone"]).new_page()
        page.goto(watch.stdout.readline().strip())
        page.get_by_role("button", name="Pause").click()
        waiting = page.get_by_role("row", name=re.compile("^Riders waiting now"))
        page.get_by_role("slider", name="Time").fill("0")
        expect(waiting).to_contain_text(re.compile("now ?0 ?0"))
        page.get_by_role("slider", name="Time").fill("1800")
        expect(waiting).not_to_contain_text(re.compile("now ?0"))
        page.get_by_role("button", name="Play").click()
        for size, box in SIZES.items():
            page.set_viewport_size(box)
            faults = page.evaluate(FAULTS)
            assert not faults, f"replay, {size}: {faults}"
            page.screenshot(path=str(folder / f"replay-{size}.png"))
    finally:
        watch.send_signal(signal.SIGTERM)
        watch.wait(timeout=DEADLINE_S)


def main(program, town, folder):
    folder = pathlib.Path(folder)
    folder.mkdir(parents=True, exist_ok=True)
    root = pathlib.Path(tempfile.mkdtemp(prefix="hailmesh-web-"))
    nodes = []
    try:
        at = f"{HERE['latitude']},{HERE['longitude']}"
        nodes.append(Node(program, root, "driver", "--at", at, "--accept", "ask"))
        beside = pathlib.Path(town).parent
        app = {
            "HAILMESH_APP__URL": f"https://localhost:{free_port()}",
            "HAILMESH_APP__CERT": str(beside / "cert.pem"),
            "HAILMESH_APP__KEY": str(beside / "key.pem"),
        }
        nodes.append(Node(program, root, "rider", "--bootstrap", nodes[0].run("invite"), **app))
        with sync_playwright() as play:
            browser = launch(play.chromium)
            ride(browser, *nodes, folder, town)
            forgetful(browser, nodes[1], folder)
            stranger(browser, *nodes)
            phone(browser, nodes[1], folder)
            replay(browser, program, folder)
            browser.close()
    finally:
        for node in nodes:
            node.stop()
        shutil.rmtree(root)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(os.path.abspath(sys.argv[1]), *sys.argv[2:])
