"""Rides from a link: the node runs in Chromium.

    python3 tests/web/phone.py PROGRAM FOLDER BUNDLE PICTURES SCENARIO [ARGUMENT...]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
HAILMESH_TEST_ASLEEP_S says for how long a screen is locked, or a driver on a slow line is watched.
"""

import hashlib
import json
import os
import pathlib
import re
import time
import urllib.parse
import urllib.request

from app import free_port
from browsers import launch
from playwright.sync_api import expect
from slow_phone import Line, slow_line
from town import AT, main

ASLEEP_S = int(os.environ.get("HAILMESH_TEST_ASLEEP_S", "7"))
MAX_FILES = 30

# Ends the node's worker at the nth write of a slot, before or after that write is durable.
CUT = """([nth, isDurable]) => {
    const put = IDBObjectStore.prototype.put;
    IDBObjectStore.prototype.put = function (value, name) {
        const request = put.call(this, value, name);
        if (name.startsWith('slot/') && --nth === 0) {
            this.transaction.oncomplete = this.transaction.onabort = () => { console.log('cut'); self.close(); };
            if (!isDurable) this.transaction.abort();
        }
        return request;
    };
}"""

# Waits until the car has set out or the handshake has ended, one of which its timers ensure, and says which.
CAR_COMES = """async () => {
    const { call, events } = await import('/app/api.js');
    for (;;) {
        const known = (await call('GET', '/v1/state')).as_of_event;
        const states = (await call('GET', '/v1/rides')).items.map(ride => ride.state);
        if (!states.some(state => ['held', 'committed', 'firm'].includes(state))) return states.includes('en_route');
        const stream = new AbortController();
        await events(known, stream.signal, () => stream.abort()).catch(() => {});
    }
}"""

FILL = """async () => {
    const opening = indexedDB.open('filler');
    opening.onupgradeneeded = () => opening.result.createObjectStore('noise', { autoIncrement: true });
    await new Promise(done => (opening.onsuccess = done));
    const fits = bytes => new Promise(done => {
        const transaction = opening.result.transaction('noise', 'readwrite');
        transaction.objectStore('noise').add(crypto.getRandomValues(new Uint8Array(bytes)));
        transaction.oncomplete = transaction.onabort = event => done(event.type === 'complete');
    });
    for (const bytes of [32768, 1024, 16]) while (await fits(bytes));
}"""

# The next check of the storage fails after its first write, so a write works while the node stays halted.
FAIL_ONE_CHECK = """() => {
    const remove = IDBObjectStore.prototype.delete;
    IDBObjectStore.prototype.delete = function (name) {
        if (name !== 'probe') return remove.call(this, name);
        IDBObjectStore.prototype.delete = remove;
        throw new DOMException('full', 'QuotaExceededError');
    };
}"""

# Keeps the node's status of each moment in which the page stops showing a trouble.
NOTE_RECOVERIES = """() => {
    const backend = window.hailmeshBackend;
    const show = backend.onchange;
    window.recoveries = [];
    backend.onchange = () => {
        if (!backend.trouble) window.recoveries.push(backend.fetch('/v1/node').then(answer => answer.json()));
        show();
    };
}"""

# As a browser does while it clears a site.
REFUSE_TWO_OPENINGS = """() => {
    const open = indexedDB.open.bind(indexedDB);
    let refusals = 2;
    indexedDB.open = (...names) => {
        if (refusals-- > 0) throw new DOMException('the site is being cleared', 'UnknownError');
        return open(...names);
    };
}"""


def finish(rider, driver):
    """The native driver takes the booked rider to the end."""
    driver.run("ride", "arrive")
    rider.sees("heading", "^Your car is here")
    driver.run("ride", "board", "--code", rider.boarding_code())
    rider.sees("heading", "On the way")
    pay(rider, driver)


def pay(rider, driver):
    driver.run("ride", "complete")
    # It took seconds instead of minutes, so the rider's node asks.
    rider.press("^Agree")
    rider.sees("heading", "Pay the driver")
    assert "valid receipt" in rider.saved_receipt(driver)


def shown_bundle(phone):
    phone.press("Menu")
    phone.press("This phone", "link")
    phone.sees("heading", "The code that runs")
    phone.look("this-phone")
    shown = phone.page.get_by_text(re.compile("^[0-9a-f]{64}$")).inner_text()
    phone.press("Back")
    return shown


def change_bundle(folder, name="app/app.css", addition="/* new */"):
    """Makes a new version, and returns its hash."""
    file, sums = pathlib.Path(folder, name), pathlib.Path(folder, "SHA256SUMS")
    old = hashlib.sha256(file.read_bytes()).hexdigest()
    file.write_text(file.read_text() + addition)
    for encoded in file.parent.glob(f"{file.name}.*"):
        encoded.unlink()
    sums.write_text(sums.read_text().replace(old, hashlib.sha256(file.read_bytes()).hexdigest()))
    return hashlib.sha256(sums.read_bytes()).hexdigest()


def kept_bundle(phone, hash):
    """Waits until the page has kept this bundle for the next one."""
    phone.page.evaluate(
        """async hash => {
            await navigator.serviceWorker.ready;
            const newest = async () => (await caches.match('/newest', { cacheName: 'bundles' }))?.text();
            while (await newest() !== hash) await new Promise(requestAnimationFrame);
        }""",
        hash,
    )


def type_before_the_node(rider):
    """The field is there while the node's code is held back, and keeps its text and focus when that comes."""
    held = []
    rider.page.route("**/node_bg.wasm", lambda route: held.append(route))
    rider.page.goto(rider.link, wait_until="commit")
    field = rider.page.get_by_role("searchbox")
    field.fill("elm str")
    rider.reads("Starting…")
    held[0].continue_()
    rider.page.unroute("**/node_bg.wasm")
    rider.sees("button", "^Elm Street")
    expect(field).to_be_focused()
    field.fill("")


def one_ride_through_everything(town):
    """A second tab, a relay that restarts with a new bundle, and a locked screen."""
    town.own_bundle()
    relay = town.relay()
    driver = town.driver(relay)
    rider = town.phone(f"{relay.link}/SHA256SUMS")
    rider.link = relay.link
    type_before_the_node(rider)
    rider.locate()
    rider.reads("1 car near you")
    rider.look("where")
    old = hashlib.sha256(pathlib.Path(town.bundle, "SHA256SUMS").read_bytes()).hexdigest()
    kept_bundle(rider, old)
    assert shown_bundle(rider) == old and f"bundle     {old}\n" in relay.said
    manifest = rider.context.new_cdp_session(rider.page).send("Page.getInstallabilityErrors")["installabilityErrors"]
    assert [one["errorId"] for one in manifest if one["errorId"] != "in-incognito"] == [], manifest
    rider.book()
    code, first = rider.boarding_code(), rider.page

    relay.stop()
    rider.open()
    rider.sees("heading", "^Your car is")
    assert rider.boarding_code() == code, "the page opens without its relay, and has its ride"
    expect(first.get_by_role("heading", name="open in another tab")).to_be_visible()
    first.screenshot(path=str(town.pictures / "elsewhere.png"))
    first.close()

    new = change_bundle(town.bundle)
    relay.start()
    kept_bundle(rider, new)
    assert shown_bundle(rider) == old
    rider.page.reload()
    rider.sees("heading", "^Your car is")
    assert shown_bundle(rider) == new
    driver.run("ride", "arrive")
    rider.sees("heading", "^Your car is here")

    rider.expand()
    rider.press("Use the long code")
    long_code = rider.boarding_code()
    with town.asleep(rider):
        driver.run("ride", "board", "--code", long_code)
        # That nothing happens in this time is what the test is about.
        time.sleep(ASLEEP_S)
    rider.sees("heading", "On the way")
    pay(rider, driver)

    rider.requests.clear()
    rider.page.reload()
    rider.press("^Done")
    rider.choose("Pine Street")
    sent = [one for one in rider.requests if (answer := one.response()) and not answer.from_service_worker]
    assert {urllib.parse.urlparse(one.url).path for one in sent} <= {"/town.json"}, sent
    files = {one.url for one in rider.requests}
    assert len(files) <= MAX_FILES, files


def two_browsers(town):
    """The driver's page, a rude rider, and the death of the first relay."""
    first = town.relay()
    second = town.second_relay(first)
    driver = town.phone_driver(first)
    assert driver.noticed("isAwake")
    driver.look("driver")
    rude, rider = town.phone(first.link), town.phone(first.link)
    rider.locate()
    rider.reads("1 car near you")

    for _ in range(2):
        rude.book(driver)
        # Only a hold of more than a second counts.
        rude.expand()
        rude.reads("Free to cancel for 4:(5[0-7]|[0-4])")
        rude.press("Cancel ride")
        rude.press("Yes, cancel")
        rude.press("^Done")
    rude.context.close()
    rider.book(driver)
    driver.sees("heading", "^Pick up")
    driver.look("pickup")

    first.stop()
    driver.press("I am here")
    rider.sees("heading", "^Your car is here")
    driver.find("textbox", "^Boarding code").fill(rider.boarding_code())
    driver.press("Start the ride")
    rider.sees("heading", "On the way")
    driver.press("Finish the ride")
    rider.press("^Agree")
    assert "valid receipt" in rider.saved_receipt(second)
    driver.take_payment()
    driver.sees("heading", "^Today")
    driver.press("Menu")
    driver.press("This phone", "link")
    driver.press("My rides")
    driver.press("Paid in cash")
    assert "valid receipt" in driver.saved_receipt(second)


def at_different_relays(town):
    """Each of eight relays has room for one phone, so the driver's relays pass the rider on."""
    addresses = [f"/ip4/127.0.0.1/tcp/{free_port()}" for _ in range(8)]
    relays = []
    for own in addresses:
        others = ",".join(other for other in addresses if other != own)
        relays.append(town.relay("--listen", own, "--bootstrap", others, HAILMESH_NETWORK__RELAY_PHONES="1"))
    driver = town.phone_driver(relays[-1])
    rider = town.phone(relays[-2].link)
    rider.locate()
    rider.reads("1 car near you")
    rider.book(driver)
    driver.press("I am here")
    rider.sees("heading", "^Your car is here")
    driver.find("textbox", "^Boarding code").fill(rider.boarding_code())
    driver.press("Start the ride")
    rider.sees("heading", "On the way")
    driver.press("Finish the ride")
    rider.press("^Agree")
    assert "valid receipt" in rider.saved_receipt(relays[0])


def with_a_fleet(town):
    """The site's relay leads the browser to the one port of a fleet."""
    relay = town.relay()
    fleet = town.node("fleet", "--bootstrap", relay.run("invite"), "--pause-after", "10m")
    home = pathlib.Path(fleet.env["HAILMESH_HOME"])
    url, token = json.loads((home / "api.json").read_text())["url"], (home / "api-token").read_text().strip()

    def call(method, path, body=None):
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{url}/v1/{path}", json.dumps(body or {}).encode(), headers, method=method)
        with urllib.request.urlopen(request) as answer:
            return json.load(answer)

    rider = town.phone(relay.link)
    rider.locate()
    call("PUT", "cars/17", {"vehicle": {"plate": "HM 17"}})
    call("PUT", "cars/17/position", {"lat": 40.758, "lon": -73.9855})
    rider.reads("1 car near you")
    rider.book()
    code = rider.boarding_code()
    ride = "cars/17/rides/" + call("GET", "feed?after=0&wait=30s")["items"][0]["ride_id"]
    call("POST", f"{ride}/board", {"code": code})
    rider.sees("heading", "On the way")
    call("POST", f"{ride}/complete?sure=true")
    rider.press("^Agree")
    assert "valid receipt" in rider.saved_receipt(relay)


def slow_lines(town, one_way_ms):
    """Two browsers share a line of 200 kbit/s once their files are loaded. Each keeps one connection."""
    relay, line, front = town.relay(), Line(), free_port()
    line.one_way_s, line.jitter_s = int(one_way_ms) / 1000, 0.05
    port = urllib.parse.urlsplit(relay.link).port
    slow_line(front, port, line)
    flags = ["--ignore-certificate-errors", f"--host-resolver-rules=MAP localhost:{port} 127.0.0.1:{front}"]
    town.browser = launch(town.browser.browser_type, *flags)
    driver, rider = town.phone_driver(relay), town.phone(relay.link)
    rider.choose()
    line.bytes_per_s = 200_000 / 8

    def links():
        return sorted(address for peer in relay.json("peers", "list")["items"] for address in peer["addresses"])

    before = links()
    assert len(before) == 2, before
    driver.page.wait_for_timeout(ASLEEP_S * 1000)
    began = time.monotonic()
    rider.press("Ask for this ride")
    driver.press("Take this ride")
    rider.sees("heading", "^Your car is")
    print(f"agreed after {time.monotonic() - began:.1f} s")
    driver.press("I am here")
    rider.sees("heading", "^Your car is here")
    assert links() == before


def closed_at_each_step(town, side):
    """Whatever a closed tab had stored, both sides end up in one ride, or both are free."""
    relay = town.relay()
    for nth, is_durable in ((1, False), (1, True), (2, False), (2, True)):
        driver, rider = town.phone_driver(relay), town.phone(relay.link)
        victim = driver if side == "driver" else rider
        rider.choose()
        victim.node_worker().evaluate(CUT, [nth, is_durable])
        with victim.page.expect_console_message(lambda said: said.text == "cut"):
            rider.press("Ask for this ride")
            driver.press("Take this ride")
        victim.page.close()
        victim.open()
        if (nth, is_durable) == (1, False):
            # Nothing was stored, so nothing was promised.
            assert victim.ask("GET", "/v1/rides")["items"] == []
            other = rider if side == "driver" else driver
            assert other.ask("GET", "/v1/state")["state"] not in ("committed", "firm")
        else:
            until_agreed(driver, rider)
        driver.ask("DELETE", "/v1/offer")
        for phone in (driver, rider):
            phone.context.close()


def until_agreed(driver, rider):
    """The car comes; or the page was away for too long (P6.10, P8.15), and the agreement has ended on both sides."""
    comes = driver.page.evaluate(CAR_COMES)
    assert rider.page.evaluate(CAR_COMES) == comes
    if comes:
        rider.sees("heading", "^Your car is")
        driver.sees("heading", "^Pick up")
        rides = [phone.ask("GET", "/v1/rides")["items"] for phone in (driver, rider)]
        assert [[one["agreement"] for one in side] for side in rides] == [[rides[0][0]["agreement"]]] * 2, rides
    else:
        print("the page was away for too long")
        rider.sees("heading", "^Where to|^Looking|^Asking|^No driver|has ended|has cancelled")
        driver.sees("heading", "^Today")


def storage_fails(town):
    """A full storage binds no driver, and a cleared one is said to be."""
    relay = town.relay()
    driver = town.driver(relay)
    rider = town.phone(f"{relay.link}/SHA256SUMS")
    devtools = rider.context.new_cdp_session(rider.page)
    devtools.send("Storage.overrideQuotaForOrigin", {"origin": relay.link, "quotaSize": 1})
    rider.page.goto(relay.link)
    rider.sees("heading", "This phone stores nothing")
    devtools.send("Storage.overrideQuotaForOrigin", {"origin": relay.link, "quotaSize": 1 << 20})
    rider.press("Try again")
    rider.choose()
    rider.page.evaluate(FILL)
    rider.page.evaluate(NOTE_RECOVERIES)
    rider.press("Ask for this ride")
    rider.sees("heading", "This phone stores nothing")
    rider.look("full")
    assert [ride for ride in driver.json("ride", "list")["items"] if ride["state"] != "held"] == []
    rider.node_worker().evaluate(FAIL_ONE_CHECK)
    devtools.send("Storage.overrideQuotaForOrigin", {"origin": relay.link})
    # The node goes on by itself, and the button returns no sooner than that.
    rider.press("Ask for this ride")
    assert {node["store_healthy"] for node in rider.page.evaluate("Promise.all(window.recoveries)")} == {True}
    rider.sees("heading", "^Your car is")
    for worker in rider.page.workers:
        worker.evaluate(REFUSE_TWO_OPENINGS)
    devtools.send("Storage.clearDataForOrigin", {"origin": relay.link, "storageTypes": "all"})
    rider.sees("heading", "Your data was deleted")
    rider.press("Try again")
    rider.sees("heading", "^Where to")


def behind_routers(town):
    """This runs on a phone behind a carrier's router. No driver has a reservation at the relay of its page."""
    quic, tcp = ("--listen", "/ip4/0.0.0.0/udp/4001/quic-v1"), ("--listen", "/ip4/0.0.0.0/tcp/4001")
    plain = town.node("relay", *quic, machine="plain")
    relay = town.relay(*quic, *tcp, "--bootstrap", plain.run("invite"), host="50.1.0.2", machine="site")
    for machine, entrance in (("home", relay), ("office", plain), ("street", plain)):
        driver = town.driver(entrance, *quic, *tcp, machine=machine)
        rider = town.phone(relay.link)
        ways = []
        rider.page.on("websocket", lambda socket, ways=ways: ways.append(socket.url))
        rider.book()
        finish(rider, driver)
        print(machine, ways)
        rider.context.close()
        driver.process.terminate()
        driver.process.wait()


def a_far_car(town, at):
    """The only car is beyond the page's topics."""
    relay = town.relay()
    town.node("driver", "--at", at, "--bootstrap", relay.run("invite"))
    rider = town.phone(relay.link)
    rider.choose()
    rider.reads(r"[12]\d\smin")
    rider.look("far-car")
    rider.press("Ask for this ride")
    rider.sees("heading", "^Your car is")


def a_car_beyond_the_limit(town, at):
    """The rider sees the car's time, and can ask once its driver takes far pickups."""
    relay = town.relay()
    latitude, longitude = map(float, at.split(","))
    driver = town.phone_driver(relay, at={"latitude": latitude, "longitude": longitude})
    rider = town.phone(relay.link)
    rider.locate()
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.reads(r"about [34]\d\smin away. Its driver does not come that far")
    rider.look("beyond-the-limit")
    driver.press("Go offline")
    driver.press("I take pickups up to an hour away", "switch")
    expect(driver.find("switch", "I take pickups up to an hour away")).to_be_checked()
    driver.look("far-pickups")
    driver.press("Go online")
    rider.sees("button", "Ask for this ride")
    rider.look("beyond-the-limit-allowed")
    rider.press("Ask for this ride")
    driver.press("Take this ride")
    rider.sees("heading", "^Your car is")


def recorded_times(town, morning_s):
    """The page quotes the time that the map's trips took at that hour."""
    relay = town.relay()
    town.driver(relay)
    rider = town.phone(relay.link)
    rider.choose()
    trip = {"from": {"lat": 40.7445, "lon": -73.9855}, "to": {"lat": 40.7985, "lon": -73.9855}}
    quotes = rider.ask("POST", "/v1/quotes?pickup_at=2027-01-13T13:30:00Z", trip)
    assert 900 < quotes["items"][0]["ride_time_ms"] / int(morning_s) < 1100, quotes


def requests_of_a_ride(town, link, invite):
    """Rides through a relay of the caller, and prints all that the browser has asked of any server."""
    driver = town.node("driver", "--at", AT.replace("580", "610"), "--bootstrap", invite)
    rider = town.phone(link)
    rider.book()
    finish(rider, driver)
    asked = [[one.method, one.url, one.post_data] for one in rider.requests if not one.url.startswith("blob:")]
    (town.root / "requests.json").write_text(json.dumps(asked))


if __name__ == "__main__":
    alone = [one_ride_through_everything, two_browsers, storage_fails, a_car_beyond_the_limit, recorded_times]
    alone += [at_different_relays, with_a_fleet]
    main([*alone, slow_lines, closed_at_each_step, behind_routers, a_far_car, requests_of_a_ride], __doc__)
