"""The desk of a co-op: a clerk on the staff page, a driver in a browser, and a rider whose node is off.

    python3 tests/web/desk.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import contextlib
import datetime
import http.server
import json
import os
import pathlib
import queue
import re
import socket
import sqlite3
import threading
import time
import urllib.request
import zoneinfo

from app import HERE, SIZES, free_port
from browsers import DEADLINE_S
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from playwright.sync_api import expect
from push_service import encode
from staff import Joined, look
from town import main

ZONE, CALLER, PLATE = "America/New_York", "<b>Caller</b> One", "AB 123 CD"
# What the field for the time makes of a text.
READ_TIME = """async ([text, which]) => {
    const field = (await import('/staff/time-field.js')).timeField();
    field.input.value = text;
    await field.read().catch(() => {});
    field.element.querySelectorAll('select')[1].value = which;
    return field.read().then(at => new Date(at).toISOString().slice(11), error => error.message);
}"""


class Subscriber(http.server.HTTPServer):
    """A push service with one subscription, which decrypts what it gets (RFC 8291)."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["content-length"]))
            # Apple's service is reported to refuse topics.
            topic = self.headers["topic"]
            self.send_response(400 if topic else self.server.status)
            self.send_header("retry-after", "1800")
            self.end_headers()
            if topic:
                self.server.topics.add(topic)
            else:
                self.server.bodies.put(body)

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.key, self.auth, self.bodies = ec.generate_private_key(ec.SECP256R1()), os.urandom(16), queue.Queue()
        self.status, self.topics = 201, set()
        form = (serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint)
        self.public, self.origin = self.key.public_key().public_bytes(*form), f"http://localhost:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def subscription(self):
        return {"endpoint": f"{self.origin}/one", "keys": {"p256dh": encode(self.public), "auth": encode(self.auth)}}

    def subscribe(self, node):
        ask(node, "PUT", "/v1/desk/push", {"subscription": self.subscription()})

    def decrypt(self, body):
        salt, sender = body[:16], body[21:86]
        shared = self.key.exchange(ec.ECDH(), ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), sender))
        secret = HKDF(hashes.SHA256(), 32, self.auth, b"WebPush: info\0" + self.public + sender).derive(shared)
        key = HKDF(hashes.SHA256(), 16, salt, b"Content-Encoding: aes128gcm\0").derive(secret)
        nonce = HKDF(hashes.SHA256(), 12, salt, b"Content-Encoding: nonce\0").derive(secret)
        return AESGCM(key).decrypt(nonce, body[86:], None).rstrip(b"\0\2").decode()

    def wait(self, reason):
        while self.decrypt(self.bodies.get(timeout=DEADLINE_S)) != reason:
            pass


def ask(node, method, path, body=None):
    home = pathlib.Path(node.env["HAILMESH_HOME"])
    url, token = json.loads((home / "api.json").read_text())["url"], (home / "api-token").read_text().strip()
    headers = {"authorization": f"Bearer {token}", "content-type": "application/json"}
    headers["idempotency-key"] = os.urandom(16).hex()
    request = urllib.request.Request(url + path, body and json.dumps(body).encode(), headers, method=method)
    return json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=DEADLINE_S))


def found(town, **env):
    """A co-op, and a clerk whose device is in another time zone."""
    relay = f"/ip4/127.0.0.1/tcp/{free_port()}"
    coop = town.coop("--time-zone", ZONE, "--relay", relay, HAILMESH_NETWORK__LISTEN=relay, **env)
    link = coop.run("coop", "clerk", "link", "One")
    clerk = town.phone(link, platform="ios", viewport=SIZES["desktop"], timezone_id="Asia/Tokyo")
    clerk.press("^Tap for sound")
    expect(clerk.find("button", "^Tap for sound")).to_be_hidden()
    return coop, clerk


def store_of(coop):
    return contextlib.closing(sqlite3.connect(f"{coop.env['HAILMESH_HOME']}/office.sqlite"))


def restart(coop, minutes=0):
    """Kills the office, and starts it with its bookings so much earlier."""
    coop.stop()
    shift = "UPDATE booking SET record = json_set(record, :field, json_extract(record, :field) - :ms)"
    with store_of(coop) as store, store:
        for field in ("$.order.pickup_at", "$.status.pickup_at", "$.deadline", "$.updated_at"):
            store.execute(shift, {"field": field, "ms": minutes * 60_000})
    coop.start()


def choose(clerk, text, name):
    clerk.page.keyboard.type(text)
    expect(clerk.page.get_by_role("option", name=name, selected=True)).to_be_visible()
    clerk.page.keyboard.press("Enter")


def a_call(town):
    # The relay announces an address at which its own machine does not reach it.
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        coop, clerk = found(town, HAILMESH_NETWORK__EXTERNAL=f"/dns4/localhost/tcp/{closed.getsockname()[1]}")
        driver = town.phone(coop.link.replace("/#", "/drive#"))
        for field, text in {"Full name": "Driver One", "driving licence": "L-1", "Plate": PLATE}.items():
            driver.find("textbox", field).fill(text)
        driver.press("Send and get my code")
        coop.approve(driver.find("status", "Your code").inner_text())
        driver.press("Go online")
        driver.reads("You are online")
        ride_now(coop, clerk, driver)
        book_ahead(coop, clerk)


def ride_now(coop, clerk, driver):
    keys, card = clerk.page.keyboard, clerk.page.get_by_role("article")
    keys.press("F2")
    choose(clerk, "birch", "Birch Street")
    choose(clerk, "elm", "Elm Street")
    keys.type(f"\n{CALLER}\n2125550177\n\n\n")
    clerk.sees("heading", "^Looking for a car")
    clerk.page.get_by_label("Passenger").press_sequentially("Caller T")
    driver.press("Take this ride")
    expect(card).to_contain_text(re.compile(rf"^Confirmed.*{PLATE}.*\$\d.*{CALLER}"))
    keys.type("wo")
    expect(clerk.page.get_by_label("Passenger")).to_have_value("Caller Two")
    assert coop.json("coop", "desk", "list")["total"] == 1
    code = re.search(r"\d{3} \d{3}", card.inner_text())[0].replace(" ", "")
    clerk.look("desk-firm")

    restart(coop)
    clerk.press("^Log")
    ride = f"/v1/rides/{driver.ask('GET', '/v1/rides')['items'][0]['ride_id']}"
    driver.ask("POST", f"{ride}/messages", {"text": "Which <i>door</i>?"})
    expect(clerk.page).to_have_title("(1) Staff")
    clerk.press("^Show booking")
    clerk.reads("Driver: Which <i>door</i>")
    clerk.press("^Write to the driver")
    keys.type("The green one\n")
    expect(clerk.page).to_have_title("Staff")
    driver.reads("The green one")
    driver.press("^Message")
    driver.reads("Delivered to the desk")
    driver.reads("desk reads this, not the passenger")
    driver.page.go_back()
    clerk.press("^Text to pass on")
    text = clerk.page.get_by_role("dialog").inner_text()
    clerk.town.phone(re.search(rf"(?s){PLATE}.*{code}\n(\S+)", text)[1]).reads(PLATE)
    keys.press("Escape")

    driver.ask("POST", f"{ride}/board", {"code": code})
    clerk.press("^Change destination")
    choose(clerk, "oak", "Oak Street")
    total = re.search(r"\$\d+\.\d+", clerk.page.get_by_text("The whole ride then costs").inner_text())[0]
    keys.press("Enter")
    driver.press("^Accept")
    expect(card).to_contain_text(re.compile(f"{re.escape(total)}.*Oak Street.*has accepted the change"))
    driver.ask("POST", f"{ride}/complete", {"extra": 200})
    driver.reads("Waiting for the co-op.s desk")
    clerk.reads(r"extras of \$2.00")
    clerk.look("desk-bill")
    clerk.press("^Agree to")
    clerk.sees("heading", "^Completed")
    clerk.saved_receipt(coop)


def book_ahead(coop, clerk):
    keys = clerk.page.keyboard
    keys.press("F2")
    keys.type("zzzz\n\n\n\n\n\n")
    clerk.reads("Pickup: Choose a place")
    keys.press("Control+a")
    choose(clerk, "birch", "Birch Street")
    choose(clerk, "pine", "Pine Street")
    clerk.page.get_by_label("Return trip").check()
    clerk.press("^Add a stop")
    choose(clerk, "maple", "Maple Street")
    keys.type("\n530")
    for key in ("Tab", "ArrowDown", "ArrowDown", "ArrowDown"):
        keys.press(key)
    clerk.reads("5:30.*km · About")
    clerk.look("desk-form")
    keys.type("\n\n\n\n")
    clerk.sees("heading", "^Noted")
    clerk.reads("Birch Street → Maple Street → Pine Street → Birch Street")
    pickup_ms = coop.json("coop", "desk", "list")["items"][0]["pickup_at"]
    assert f"{datetime.datetime.fromtimestamp(pickup_ms / 1000, zoneinfo.ZoneInfo(ZONE)):%H:%M}" == "05:30"
    clerk.press("^Edit booking")
    clerk.page.get_by_role("dialog").get_by_label("Time", exact=True).fill("6h15")
    clerk.page.get_by_role("dialog").get_by_label("Seats").fill("9")
    clerk.look("desk-edit")
    clerk.press("^Save the change")
    expect(clerk.page.get_by_role("dialog")).to_have_count(0)
    expect(clerk.page.get_by_role("article")).to_contain_text(re.compile("so many seats.*6:15.*Maple Street"))
    clerk.page.set_viewport_size(SIZES["phone"])
    look(clerk, "desk")
    clerk.press("^Cancel booking")
    clerk.reads("Cancelling is free")
    keys.press("Tab")
    keys.press("Enter")
    clerk.sees("heading", "^Cancelled")
    clerk.press("^Erase the caller")
    clerk.page.get_by_role("dialog").get_by_role("button", name="Erase").click()
    expect(clerk.page.get_by_role("article")).to_have_count(0)
    clerk.reads("^The caller is erased, with 1 booking")
    today = datetime.datetime.now(zoneinfo.ZoneInfo(ZONE))
    days = [today.replace(hour=0) + datetime.timedelta(ahead) for ahead in range(-7, 365)]
    changes = {(day.replace(hour=12).dst() - day.dst()).total_seconds(): day.date() for day in days}
    forward, back = changes[3600], changes[-3600]
    for text, which, wanted in [
        (f"{forward} 5", "", "09:00"),
        (f"{forward} 2:30", "", "The clocks go forward"),
        (f"{back} 130", "", "The clocks go back"),
        (f"{back} 1.30 am", "0", "05:30"),
        (f"{back} 1h30", "1", "06:30"),
        ("2460", "", "Type a time"),
    ]:
        assert (read := clerk.page.evaluate(READ_TIME, [text, which])).startswith(wanted), (text, read)


def book(rider, minutes, **more):
    at = datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=minutes)
    start = {"lat": HERE["latitude"], "lon": HERE["longitude"], "label": "Birch Street 5"}
    order = {"pickup_at": at.isoformat(), "from": start, "to": {"lat": 40.7175, "lon": HERE["longitude"]}}
    return ask(rider, "POST", "/v1/bookings", order | more)


def promise(driver, booking):
    (listed,) = ask(driver, "GET", "/v1/open-bookings")["items"]
    assert (listed["from"]["label"], listed["to"]["label"]) == ("Midtown", "Riverside"), listed
    ask(driver, "PUT", f"/v1/promises/{booking['booking_id']}")


def a_promise(town):
    riders, drivers, clerks = Subscriber(), Subscriber(), Subscriber()
    coop, clerk = found(town, HAILMESH_WEB_PUSH=f"{riders.origin},{drivers.origin},{clerks.origin}")
    driver, rider = Joined(town, coop), Joined(town, coop, "rider")
    asked = driver.json("enrol", "--name", "Driver One", "--licence", "L-1", "--plate", PLATE)
    coop.approve(asked["member"]["application"]["code"])
    driver.standing()
    riders.subscribe(rider)
    drivers.subscribe(driver)

    first = book(rider, 300)
    promise(driver, first)
    riders.wait("booking_promised")
    restart(coop, 241)
    riders.wait("booking_reminder")
    drivers.wait("promise_reminder")
    coop.run("coop", "desk", "cancel", first["booking_id"])
    drivers.wait("promise_cancelled")

    second = book(rider, 90)
    rider.stop()
    subscribe = "async it => (await import('/staff/api.js')).ask('POST', ['desk', 'push'], it)"
    clerk.page.evaluate(subscribe, clerks.subscription())
    restart(coop, 71)
    clerks.wait("needs_clerk")
    riders.wait("booking_unpromised")
    clerk.press("^Show booking")
    clerk.reads("no member had promised")
    clerk.look("desk-warning")
    clerk.press("^Acknowledge")
    expect(clerk.find("button", "^Show booking")).to_be_hidden()
    # A member near the pickup would stay free for another eight minutes.
    driver.run("here", f"{HERE['latitude'] + 0.035},{HERE['longitude']}")
    promise(driver, second)
    drivers.wait("promise_due")
    riders.wait("booking_firm")
    clerk.sees("heading", "^Confirmed")
    driver.run("ride", "board", "--code", second["boarding_code"])
    driver.run("ride", "complete")
    clerk.press("^Agree to")
    riders.wait("booking_completed")
    rider.start()
    assert ask(rider, "GET", f"/v1/bookings/{second['booking_id']}?refresh=true")["has_receipt"]

    promise(driver, book(rider, 600))
    coop.revoke(PLATE, "")
    riders.wait("booking_driver_revoked")

    assert [len(topic) for topic in riders.topics] == [32] * 3, "each booking has one topic"

    expect(clerk.page).to_have_title(re.compile("Staff$"))
    sounds = clerk.noticed("sounds")
    coop.stop()
    expect(clerk.page).to_have_title("(!) The office does not answer")
    assert clerk.noticed("sounds") > sounds
    riders.status = 406
    restart(coop, 31 * 24 * 60)
    riders.wait("booking_desk_off")
    expect(clerk.page).to_have_title(re.compile("Staff$"))
    with store_of(coop) as store:
        paused, now = "SELECT 1 FROM subscription WHERE reason IS NOT NULL AND due_at > ?", time.time()
        while not store.execute(paused, [(now + 1700) * 1000]).fetchall():
            assert time.time() < now + DEADLINE_S, "the desk ignores Retry-After"
        assert not any(one["booking_id"] in line for line in store.iterdump() for one in (first, second))


def ended_ride(coop, clerk, driver, rider):
    """Drives a booking of the app, with its card open at the desk. Returns the booking as its rider has it."""
    booking = book(rider, 31, follows=True)
    short_id = booking["booking_id"][:8]
    coop.run("coop", "desk", "edit", short_id, "--pickup-at", "+6m")
    clerk.press("^Desk")
    clerk.press(f"Booking {short_id}")
    expect(clerk.page.get_by_role("article")).to_contain_text(re.compile(f"^(Confirmed|The car is there).*{short_id}"))
    driver.run("ride", "board", "--code", booking["boarding_code"])
    driver.run("ride", "complete")
    clerk.press("^Agree to")
    clerk.sees("heading", "^Completed")
    return ask(rider, "GET", f"/v1/bookings/{booking['booking_id']}?refresh=true")


def propose(clerk, total):
    clerk.press("^Correct the ride")
    clerk.page.get_by_label("Total in USD").fill(total)
    clerk.page.keyboard.press("Enter")


def answer(driver, verb, total):
    """The driver's feed tells of the correction before the driver answers it."""

    def is_asked(event):
        return event.get("code") == "correction_asked" and event["args"]["sum"]["amount"] == total

    driver.watch(is_asked, "events", "--after", "0")
    ride = ask(driver, "GET", "/v1/rides")["items"][0]["ride_id"]
    ask(driver, "POST", f"/v1/rides/{ride}/{verb}" + (f"?total={total}" if verb == "accept" else ""))


def acknowledge(clerk, refusal):
    """The clerk is called to a refusal, which stays on the card afterwards."""
    expect(clerk.page).to_have_title("(1) Staff")
    expect(clerk.page.get_by_role("article").locator(".warning")).to_contain_text(refusal)
    clerk.look("desk-declined")
    clerk.press("^Acknowledge")
    expect(clerk.page).to_have_title("Staff")
    expect(clerk.find("button", "^Acknowledge")).to_be_hidden()
    expect(clerk.page.get_by_role("article")).to_contain_text(refusal)


def a_higher_sum(clerk, rider, ride, fare):
    card, dialog = clerk.page.get_by_role("article"), clerk.page.get_by_role("dialog")
    propose(clerk, "830")
    expect(dialog).to_contain_text(f"$830.00 is far from {fare}")
    expect(dialog).to_contain_text(f"Present sum{fare}")
    clerk.look("desk-unusual")
    with clerk.page.expect_response(lambda answer: answer.status == 409):
        clerk.page.keyboard.press("Enter")
    clerk.sees("button", r"^Yes, \$830\.00")
    clerk.page.keyboard.type("83")
    expect(clerk.find("button", "^Yes")).to_be_hidden()
    clerk.page.keyboard.press("Enter")
    clerk.press(r"^Yes, \$83\.00 is right")
    expect(card).to_contain_text("The passenger is asked in the app about the correction to $83.00")
    clerk.look("desk-passenger-asked")
    clerk.press("^Withdraw the correction")
    expect(card).not_to_contain_text("$83.00")
    propose(clerk, "12")
    expect(card).to_contain_text("The passenger is asked in the app about the correction to $12.00")
    ask(rider, "POST", f"{ride}/decline")
    acknowledge(clerk, "The passenger has declined the correction to $12.00")


def saved_files(clerk):
    """Saves the receipt with its correction and its payment, and returns the receipt's path."""
    downloads = []
    clerk.page.on("download", lambda download: downloads.append(download))
    with clerk.page.expect_download(lambda _: len(downloads) == 3):
        clerk.press("^Save receipt")
    for download in downloads:
        download.save_as(clerk.town.root / download.suggested_filename)
    return clerk.town.root / min(download.suggested_filename for download in downloads)


def a_settlement(town):
    coop, clerk = found(town)
    driver, rider = Joined(town, coop), Joined(town, coop, "rider")
    asked = driver.json("enrol", "--name", "Driver One", "--licence", "L-1", "--plate", PLATE)
    coop.approve(asked["member"]["application"]["code"])
    driver.standing()
    booking = ended_ride(coop, clerk, driver, rider)
    card, ride = clerk.page.get_by_role("article"), f"/v1/rides/{booking['ride_id']}"
    fare, surplus = (f"${(booking['fare']['amount'] - less) / 100:.2f}" for less in (0, 700))
    expect(card).to_contain_text(f"Balance{fare} left to pay")
    driver.run("ride", "paid")
    expect(card).to_contain_text("BalancePaid")
    ask(rider, "POST", f"{ride}/complaint", {"text": "Before the correction"})
    a_higher_sum(clerk, rider, ride, fare)

    propose(clerk, "6")
    answer(driver, "decline", 600)
    acknowledge(clerk, "The driver has declined the correction to $6.00")
    propose(clerk, "7")
    answer(driver, "accept", 700)
    owes = f"The driver owes the passenger {surplus}"
    expect(card).to_contain_text(f"$7.00 CorrectedBalance{owes}")
    expect(card).not_to_contain_text(re.compile("Paid|declined"))
    clerk.sees("button", re.escape(owes))
    clerk.look("desk-balance")
    proven = coop.json("verify", str(saved_files(clerk)))
    assert (proven["owed"]["amount"], proven["balance"]["state"]) == (700, "driver_owes"), proven

    ask(rider, "POST", f"{ride}/complaint", {"text": "After the correction"})
    clerk.press("^Complaints")
    for text in ("Before the correction", "After the correction"):
        expect(card.filter(has_text=text)).to_contain_text(f"7.00 USD, correctedBalance{owes}")
    clerk.look("staff-complaints")
    driver.run("ride", "refund")
    expect(card.filter(has_text="BalancePaid")).to_have_count(2)
    clerk.press("^Desk")
    clerk.press("Paid.*Completed")
    clerk.page.set_viewport_size(SIZES["phone"])
    look(clerk, "desk-paid")
    clerk.press("^Erase the caller")
    clerk.page.get_by_role("dialog").get_by_role("button", name="Erase").click()
    clerk.reads("^The caller is erased, with 1 booking")


if __name__ == "__main__":
    main([a_call, a_promise, a_settlement], __doc__)
