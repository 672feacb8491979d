"""A town for the tests of phones: relays, native nodes and browsers, which all end with it."""

import contextlib
import datetime
import json
import os
import pathlib
import queue
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

from app import FAULTS, HERE, SIZES, Node, confirm_if_far, free_port
from browsers import DEADLINE_S, launch, new_context
from large_text import cut_off
from platforms import imitate
from playwright.sync_api import expect, sync_playwright

AT = f"{HERE['latitude']},{HERE['longitude']}"
MAX_WORDS = 35
WAITING_MAP_SHARE = 0.45

ASK = """async ([method, path, body]) => {
    const headers = { 'content-type': 'application/json' };
    if (!window.hailmeshBackend) headers.authorization = `Bearer ${localStorage.hailmesh}`;
    const request = body ? { method, headers, body: JSON.stringify(body) } : { method, headers };
    const answer = await (window.hailmeshBackend ?? window).fetch(path, request);
    return answer.status === 204 ? null : answer.json();
}"""

HOLD = """([ending, isSent]) => {
    const owner = window.hailmeshBackend ?? window;
    const send = owner.fetch.bind(owner);
    let isHolding = true;
    window.held = [];
    owner.fetch = async (path, request) => {
        if (!path.split('?')[0].endsWith(ending)) return send(path, request);
        const answer = isSent && await send(path, request);
        if (isHolding) await new Promise(go => window.held.push(go));
        return answer || send(path, request);
    };
    window.release = () => {
        [isHolding, owner.fetch] = [false, send];
        for (const go of window.held) go();
    };
}"""

PERMISSION = "async () => (await navigator.permissions.query({ name: 'geolocation' })).state"

UNCOVERED = """part => {
    const { x, width, top, bottom } = part.getBoundingClientRect();
    return [top + 1, bottom - 1].every(y => part.contains(document.elementFromPoint(x + width / 2, y)));
}"""

PORTRAIT = """<body style="margin: 0"><svg viewBox="0 0 48 64" style="display: block; background: #b9cfe0">
    <ellipse cx="24" cy="64" rx="22" ry="22" fill="#35536b"/><ellipse cx="24" cy="22" rx="13" ry="13" fill="#33261c"/>
    <ellipse cx="24" cy="27" rx="11" ry="13" fill="#c58f68"/><path d="M19 33q5 4 10 0" fill="none" stroke="#33261c"/>
    <circle cx="20" cy="26" r="1.2"/><circle cx="28" cy="26" r="1.2"/>
</svg>"""


class Program(Node):
    """A node whose lines can be waited for, perhaps on another machine."""

    def __init__(self, *args, machine=None, **env):
        self.through = ["nsenter", f"--net=/run/netns/{machine}"] if machine else []
        super().__init__(*args, **env)

    def start(self):
        self.process = subprocess.Popen(self.through + self.args, env=self.env, stderr=subprocess.PIPE, text=True)
        self.lines, self.said = queue.Queue(), []
        # The reader of an earlier process may end after this start, and must not write into this queue.
        lines, stderr = self.lines, self.process.stderr
        threading.Thread(target=lambda: [*map(lines.put, stderr), lines.put("")], daemon=True).start()
        self.wait("Ready.")

    def wait(self, text):
        while text not in (line := self.lines.get(timeout=DEADLINE_S)):
            assert line, f"{self.args} has ended: {''.join(self.said)}"
            self.said.append(line)
        return line

    def stop(self):
        self.process.kill()
        self.process.wait()

    def run(self, *args):
        command = [*self.through, self.program, *args]
        done = subprocess.run(command, env=self.env, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        assert done.returncode == 0, f"{args}: {done.stderr}"
        return done.stdout.strip()

    def begin(self, *args):
        """Starts a command that waits, and ends with its node at the latest."""
        command = [*self.through, self.program, *args]
        quiet = {"env": self.env, "capture_output": True, "timeout": DEADLINE_S}
        threading.Thread(target=subprocess.run, args=[command], kwargs=quiet, daemon=True).start()

    def json(self, *args):
        return json.loads(self.run(*args, "--json"))

    def watch(self, wanted, *args):
        """Follows a command until it prints a document that is wanted."""
        command = ["timeout", str(DEADLINE_S), *self.through, self.program, *args, "--json"]
        with subprocess.Popen(command, env=self.env, stdout=subprocess.PIPE, text=True) as watch:
            found = any(wanted(json.loads(line)) for line in watch.stdout)
            watch.terminate()
        assert found, f"{args}: nothing came"


class Coop(Program):
    """`hailmesh coop serve` with a profile of its own. `link` is that of its poster, and `url` its site."""

    def __init__(self, town, name, terms, scheme="https", **env):
        self.town, self.url = town, f"{scheme}://localhost:{free_port()}"
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="c", dir=town.root))
        self.root_key, self.link = self.home / "root.key", None
        self.founding = ["--name", name, "--url", self.url, "--root-key", str(self.root_key), *terms]
        env.setdefault("HAILMESH_COOP_TIME_ZONE", "America/New_York")
        files = ["--web-cert", str(town.root / "cert.pem"), "--web-key", str(town.root / "key.pem")]
        serve = ["coop", "serve", *(files if scheme == "https" else []), "--web-bundle", town.bundle]
        super().__init__(town.program, self.home, *serve, HAILMESH_APP__MAP=str(town.root / "town.map"), **env)

    def start(self):
        if not self.link:
            # The profile names the network.
            del self.env["HAILMESH_NETWORK__NAME"]
            said = self.run("coop", "init", *self.founding, "--json")
            self.link = re.search(rf"{self.url}/#[0-9a-f]{{64}}", said)[0]
        super().start()

    def photo(self):
        """The path of a drawn portrait, as JPEG."""
        path = self.town.root / "portrait.jpg"
        if not path.exists():
            with new_context(self.town.browser, viewport={"width": 480, "height": 640}) as context:
                page = context.new_page()
                page.set_content(PORTRAIT)
                page.screenshot(path=str(path), type="jpeg")
        return str(path)

    def approve(self, code, days=365):
        """Approves an application, with papers that end in so many days."""
        ends = str(datetime.datetime.now(datetime.UTC).date() + datetime.timedelta(days))
        return self.run(
            "coop", "approve", code, "--photo", self.photo(), "--licence-ends", ends, "--insurance-ends", ends
        )

    def revoke(self, member, reason):
        """`member` is a serial, a plate or a key."""
        return self.run("coop", "revoke", member, "--reason", reason)


class Phone:
    """A person with a browser of their own, who answers its questions with `allows`."""

    def __init__(self, town, link, platform="android", allows=True, at=HERE, **context):
        self.town, self.link, self.errors, self.requests = town, link, [], []
        self.context = imitate(town.browser, platform, at, allows, **{"viewport": SIZES["phone"], **context})
        self.context.on("request", lambda request: self.requests.append(request))
        self.open()

    def open(self):
        self.page = self.context.new_page()
        self.page.on("pageerror", lambda error: self.errors.append(str(error)))
        self.page.on("console", self.note)
        self.page.goto(self.link)
        # The code that signs a browser in to a native node works once.
        self.link = self.link.split("#join=")[0]

    def note(self, said):
        print(f"{self.link}: {said.text}")
        if "panicked" in said.text or "Content Security Policy" in said.text:
            self.errors.append(said.text)

    def find(self, role, name):
        return self.page.get_by_role(role, name=re.compile(name)).first

    def sees(self, role, name):
        expect(self.find(role, name)).to_be_visible()

    def reads(self, text):
        expect(self.page.get_by_text(re.compile(text)).first).to_be_visible()

    def press(self, name, role="button"):
        self.find(role, name).click()
        confirm_if_far(self.page, name)

    def expand(self):
        """Opens the sheet by its handle, unless it is open."""
        handle = self.page.locator(".sheet > .handle")
        expect(handle).to_be_visible()
        if handle.get_attribute("aria-expanded") == "false":
            handle.click()

    def type_sum(self, keys):
        for key in keys:
            self.press(f"^{key}$")

    def add_toll(self, keys):
        """Types a toll at the checkout, and returns to the drive."""
        self.press("^Toll or extra")
        self.type_sum(keys)
        self.press("^Keep it for the bill")

    def take_payment(self, button="Received in cash"):
        """Confirms the payment, and leaves the checkout."""
        self.press(button)
        self.sees("heading", "^Paid")
        self.press("^Done|^Go to the next rider")

    def ask(self, method, path, body=None):
        """Calls the API of the node in this page."""
        return self.page.evaluate(ASK, [method, path, body])

    def hold(self, ending):
        """Keeps the page's calls to its node in `window.held`, if their path has this ending."""
        self.page.evaluate(HOLD, [ending, False])

    @contextlib.contextmanager
    def waiting_for(self, ending):
        """Such calls reach the node, but their answers reach the page only at the end of the block."""
        self.page.evaluate(HOLD, [ending, True])
        yield
        self.until("window.held.length")
        self.page.evaluate("window.release()")

    def node_worker(self):
        return [one for one in self.page.workers if one.url.endswith("/worker.js")][-1]

    def hide(self, hidden=True):
        self.page.evaluate("hidden => device.hide(hidden)", hidden)

    def move(self, latitude, longitude, accuracy=5, **more):
        """The phone gets a fix; `accuracy` is in metres."""
        fix = {"latitude": latitude, "longitude": longitude, "accuracy": accuracy, **more}
        self.page.evaluate("fix => device.move(fix)", fix)

    def lose_position(self):
        self.page.evaluate("device.move(null)")

    def allow_in_settings(self):
        """Its user takes back a refusal, in the settings of the browser."""
        self.page.evaluate("device.keep({ allows: true, position: 'prompt', notifications: 'default' })")

    def noticed(self, name):
        """One of the lists and counts of platforms.py, as it is."""
        return self.page.evaluate("name => device[name]", name)

    def notices(self, name):
        """Waits until such a list or count has something, and returns it."""
        self.until(f"device.{name}.length ?? device.{name}")
        return self.noticed(name)

    def until(self, condition):
        """Waits until an expression of JavaScript holds in the page."""
        self.page.wait_for_function(f"() => {condition}")

    def drawn(self):
        """The cars, pins, areas and cells on the map."""
        return self.page.evaluate("async () => (await import('/app/shell/town-map.js')).map.things")

    def look(self, screen):
        self.page.screenshot(path=str(self.town.pictures / f"{screen}.png"))
        assert not self.page.evaluate(FAULTS), screen
        assert self.page.locator("#screen button.main:visible").count() <= 1, f"{screen} has two main buttons"
        assert not (faults := cut_off(self.page)), f"{screen} at 200 %: {faults}"

    def fits_small(self, *parts, map_share=0):
        """At 360 by 640 these parts are whole and uncovered, and the map keeps its share of the height."""
        size = self.page.viewport_size
        self.page.set_viewport_size({"width": 360, "height": 640})
        sheet = self.page.locator(".sheet")
        sheet.evaluate("sheet => sheet.scrollTo(0, 0)")
        assert sheet.bounding_box()["y"] >= 640 * map_share
        for part in parts:
            assert part.evaluate(UNCOVERED), part
        self.page.set_viewport_size(size)

    def is_brief(self, map_share=0):
        """For the screens that people read while they wait and board."""
        words = [word for word in self.page.locator("#screen").inner_text().split() if re.search(r"\w", word)]
        print(f"{len(words)} words, and the sheet begins at {self.page.locator('.sheet').bounding_box()['y']:.0f} px")
        assert len(words) <= MAX_WORDS, words
        self.fits_small(map_share=map_share)

    def locate(self):
        """A rider lets the app find the pickup, unless it has."""
        expect(self.find("button", "^From (Birch|Fourth)|^Use where I am")).to_be_visible()
        if not self.noticed("asked") and self.page.evaluate(PERMISSION) != "granted":
            self.press("^Use where I am")
        self.sees("button", "^From (Birch|Fourth)")

    def choose(self, street="Elm Street"):
        self.locate()
        self.page.get_by_role("searchbox").fill(street.lower()[:-3])
        self.press(f"^{street}")
        self.sees("button", "Ask for this ride")

    def book(self, driver=None):
        self.choose()
        self.press("Ask for this ride")
        if driver:
            driver.press("Take this ride")
        self.sees("heading", "^Your car is")

    def boarding_code(self):
        """Waits until the rider may put the phone away: before that, her driver lacks the pickup (P8.15)."""
        code = self.page.get_by_role("status", name="Boarding code")
        expect(code).to_be_visible()
        expect(self.page.get_by_text("Keep the screen on for a moment")).to_be_hidden()
        return code.inner_text().replace(" ", "")

    def saved_receipt(self, verifier):
        self.sees("button", "^Receipt|Save receipt")
        is_elsewhere = not self.find("button", "Save receipt").is_visible()
        if is_elsewhere:
            self.press("^Receipt")
        with self.page.expect_download() as saved:
            self.press("Save receipt")
        if is_elsewhere:
            self.press("^Back$")
        return verifier.run("verify", str(saved.value.path()))


class Town:
    def __init__(self, browser, program, root, bundle, pictures):
        self.browser, self.program, self.bundle = browser, program, bundle
        self.root, self.pictures = pathlib.Path(root), pathlib.Path(pictures)
        self.pictures.mkdir(parents=True, exist_ok=True)
        self.nodes, self.phones = [], []

    def node(self, role, *args, **more):
        home = pathlib.Path(tempfile.mkdtemp(prefix="n", dir=self.root))
        self.nodes.append(
            Program(self.program, home, role, *args, HAILMESH_APP__MAP=str(self.root / "town.map"), **more)
        )
        return self.nodes[-1]

    def relay(self, *args, host="localhost", **more):
        """A relay with a site. It comes back at the same ports."""
        link = f"https://{host}:{free_port()}"
        files = ["--web-cert", str(self.root / "cert.pem"), "--web-key", str(self.root / "key.pem")]
        listen = [] if "--listen" in args else ["--listen", f"/ip4/127.0.0.1/tcp/{free_port()}"]
        relay = self.node("relay", "--web", link, *files, "--web-bundle", self.bundle, *listen, *args, **more)
        relay.link = link
        return relay

    def second_relay(self, first):
        """Returns once the site of `first` names it: a page that loads earlier learns of it only a minute later."""
        second = self.relay("--bootstrap", first.run("invite"))
        first.watch(lambda event: event.get("peers"), "events", "--after", "0")
        trusted = ssl.create_default_context(cafile=self.root / "cert.pem")
        deadline = time.monotonic() + DEADLINE_S
        # No event tells of that.
        while time.monotonic() < deadline:
            with urllib.request.urlopen(f"{first.link}/town.json", context=trusted) as answer:
                if len(json.load(answer)["relays"]) > 1:
                    return second
        raise AssertionError("the site does not name the second relay")

    def coop(self, *terms, name="Harbour Taxi Co-op", currency="USD", **env):
        """A running co-op; `terms` are further flags of `coop init`."""
        self.nodes.append(Coop(self, name, ["--currency", currency, *terms], **env))
        return self.nodes[-1]

    def driver(self, entrance, *args, **more):
        return self.node("driver", "--at", AT, "--bootstrap", entrance.run("invite"), *args, **more)

    def phone(self, link, **context):
        self.phones.append(Phone(self, link, **context))
        return self.phones[-1]

    def app(self, node, **context):
        """A phone that is signed in to a native node."""
        return self.phone(node.run("app", "--print"), **context)

    def phone_driver(self, relay, **context):
        driver = self.phone(f"{relay.link}/drive", **context)
        driver.press("Go online")
        driver.reads("You are online")
        return driver

    def member(self, coop, number=0, **context):
        """A driver on a phone whom the co-op has approved, and who is offline."""
        driver = self.phone(coop.link.replace("/#", "/drive#"), **context)
        form = {"Full name": "Driver One", "driving licence": f"L-{4711 + number}", "Plate": f"AB {123 + number} CD"}
        for field, text in form.items():
            driver.find("textbox", field).fill(text)
        driver.press("Send and get my code")
        coop.approve(driver.find("status", "Your code").inner_text())
        driver.sees("button", "Go online")
        return driver

    def own_bundle(self):
        """A copy that the test may change."""
        self.bundle = str(shutil.copytree(self.bundle, self.root / "bundle"))

    def processes(self):
        """The type of each of the browser's processes, by its id."""
        found = self.browser.new_browser_cdp_session().send("SystemInfo.getProcessInfo")["processInfo"]
        return {one["id"]: one["type"] for one in found}

    @contextlib.contextmanager
    def asleep(self, phone, only=None, freezes=False):
        """The screen is locked: the browser's pages and its network stand still, or `only` processes of that type.

        If it `freezes`, the page is told just before, as on Android.
        """
        ids = [one for one, kind in self.processes().items() if kind != "browser" and only in (None, kind)]
        phone.hide()
        if freezes:
            phone.page.evaluate("document.dispatchEvent(new Event('freeze'))")
        for one in ids:
            os.kill(one, signal.SIGSTOP)
        try:
            yield
        finally:
            for one in ids:
                os.kill(one, signal.SIGCONT)
        phone.hide(False)

    def close(self):
        for node in self.nodes:
            node.stop()


def main(scenarios, usage):
    """Runs the scenario that the command line names, or all of `scenarios`, each in a town of its own."""
    if len(sys.argv) < 5:
        sys.exit(usage)
    program, root, bundle, pictures, *named = sys.argv[1:]
    chosen = [one for one in scenarios if not named or one.__name__ == named[0]]
    assert chosen, f"no scenario is called {named[0]}"
    with sync_playwright() as play:
        # The certificate is the test's own.
        browser = launch(play.chromium, "--ignore-certificate-errors")
        for scenario in chosen:
            town = Town(browser, os.path.abspath(program), root, bundle, pictures)
            try:
                scenario(town, *named[1:])
                errors = [error for phone in town.phones for error in phone.errors]
                assert not errors, errors
            except Exception:
                for number, page in enumerate(page for context in browser.contexts for page in context.pages):
                    page.screenshot(path=str(town.pictures / f"failed-{scenario.__name__}-{number}.png"))
                    print(page.url, page.inner_text("body"))
                raise
            finally:
                town.close()
            for context in browser.contexts:
                context.close()
