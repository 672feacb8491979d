"""Phones as people have them: with wrong clocks, old browsers, several storages, and links from messengers.

    python3 tests/web/devices.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import re
import time

from phone import change_bundle, kept_bundle
from platforms import AGENTS, WORKER_CLOCK
from playwright.sync_api import expect
from town import main

HOUR_MS, DAY_MS = 3_600_000, 86_400_000
KEYS = "async hash => Object.values((await import('/app/link.js')).keysOf(hash))"
MANIFEST = "async () => (await fetch(document.querySelector('[rel=manifest]').href)).json()"


def with_wrong_clocks(town):
    """The worker runs this file first. Returns the hash of the bundle."""
    town.own_bundle()
    return change_bundle(town.bundle, "node/town.js", WORKER_CLOCK)


def set_clock(phone, wrong_ms):
    phone.node_worker().evaluate("ms => void (self.wrongMs = ms)", wrong_ms)
    phone.page.evaluate("ms => device.keep({ wrongMs: ms })", wrong_ms)


def has_time(phone, ahead_ms=0):
    """Waits until the page has the real time, or one that is so far ahead."""
    phone.until(f"Math.abs(hailmeshBackend.now() - {time.time() * 1000 + ahead_ms}) < 120000")


def wrong_clocks(town):
    """Clocks are wrong from the start and jump, also while one relay or both are down."""
    bundle = with_wrong_clocks(town)
    first = town.relay()
    second = town.second_relay(first)
    driver = town.phone_driver(first, wrong_ms=DAY_MS)
    rider = town.phone(first.link, wrong_ms=-75_000)
    rider.locate()
    rider.reads("1 car near you")

    set_clock(driver, -DAY_MS)
    rider.book(driver)
    set_clock(rider, HOUR_MS)
    rider.expand()
    rider.reads(r"Free to cancel for [0-4]:\d\d")

    # What the last visit has kept is wrong now, and only the second relay knows the time.
    kept_bundle(rider, bundle)
    first.stop()
    set_clock(rider, -3 * HOUR_MS)
    rider.page.reload()
    driver.press("I am here")
    expect(driver.page.get_by_role("timer")).to_contain_text(re.compile(r"\b0:\d\d"))
    expect(rider.page.get_by_role("timer")).to_contain_text(re.compile(r"Free waiting: (3:00|2:\d\d)"))
    driver.find("textbox", "^Boarding code").fill(rider.boarding_code())
    driver.press("Start the ride")
    driver.press("Finish the ride")
    rider.press("^Agree")
    assert "valid receipt" in rider.saved_receipt(second)
    driver.take_payment()
    rider.press("^Done")
    driver.reads("You are online")

    second.stop()
    driver.reads("Riders do not see you")
    # Without a relay, a clock that has gained while the page was hidden means sleep.
    driver.hide()
    set_clock(driver, -DAY_MS + 600_000)
    driver.hide(False)
    has_time(driver, 600_000)
    driver.look("driver-cut-off")
    rider.hide()
    set_clock(rider, DAY_MS)
    rider.page.reload()
    rider.sees("heading", "^Where to")
    first.start()
    has_time(driver)
    has_time(rider)
    driver.reads("You are online")
    rider.reads("1 car near you")


def old_browser(town, link):
    old = town.phone(f"{link}/SHA256SUMS", locale="es-MX")
    old.context.add_init_script("delete AbortSignal.prototype.throwIfAborted")
    old.page.goto(link)
    old.sees("heading", "navegador")
    old.reads("iOS 16")
    old.look("too-old")
    assert old.page.workers == []
    old.context.close()


def enrol_on_ios(town, coop):
    """In the browser of another app, in Safari, and from the home screen, which has a storage of its own."""
    key = coop.link.split("#")[1]
    link = f"{coop.url}/drive/?fbclid=x#{key})."
    inside = town.phone(link, user_agent=AGENTS["android"].replace("; K)", "; K; wv)"))
    inside.reads("open inside another app")
    inside.reads(f"^{coop.url}/drive#{key}$")
    inside.look("enrol-in-app")
    inside.context.close()

    driver = town.phone(link, platform="ios", wrong_ms=-HOUR_MS)
    driver.reads("First add Hailmesh to your Home Screen")
    driver.look("enrol-in-safari")
    start = driver.page.evaluate(MANIFEST)["start_url"]
    assert start == f"/drive#{key}"
    driver.context.add_init_script("navigator.standalone = true")
    driver.page.reload()
    driver.reads("Already enrolled in Safari")
    for field, text in {"Full name": "Driver One", "driving licence": "L-4711", "Plate": "AB 123 CD"}.items():
        driver.find("textbox", field).fill(text)
    driver.press("Send and get my code")
    coop.approve(driver.find("status", "Your code").inner_text())
    assert driver.noticed("persisted") == 1
    driver.press("Go online")
    driver.reads("You are online")
    assert driver.noticed("persisted") == 2

    # Safari says that it would ask for the position, and plays nothing before a tap.
    driver.page.reload()
    driver.sees("button", "Tap for sound")
    driver.until("document.querySelector('.bar .end').textContent === 'Tap for sound'")
    driver.look("driver-mute")
    assert driver.page.evaluate("async () => (await import('/app/actions/position.js')).mayLocate()")
    driver.press("Tap for sound")
    driver.reads("You are online")
    return driver


def links_and_browsers(town):
    with_wrong_clocks(town)
    coop = town.coop()
    old_browser(town, coop.url)
    driver = enrol_on_ios(town, coop)

    sticker = driver.ask("GET", "/v1/coop")["member"]["sticker"]["link"]
    root, car = re.findall("[0-9a-f]{64}", sticker)
    rider = town.phone(f"{sticker}&fbclid=x".replace("#", "%23"))
    rider.reads("only the car whose sticker you scanned")
    rider.locate()
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.reads("^This car")
    # A hidden page on iOS cannot ring.
    driver.hide()
    driver.reads("You are offline")
    driver.hide(False)
    driver.reads("Riders could not reach you")
    driver.reads("You are online")
    assert rider.page.evaluate(MANIFEST)["start_url"] == f"/#{root}"
    for fragment, keys in {
        f"#{root}?utm_source=x": [root, None],
        f"#{root.upper()}%29%2E": [root, None],
        f"#{root}%26hail%3D{car}!": [root, car],
        f"#{root}&amp;hail={car}_": [root, car],
        f"#{root[:60]}…": [root[:60], None],
        "#emergency": [None, None],
    }.items():
        assert rider.page.evaluate(KEYS, fragment) == keys, fragment


if __name__ == "__main__":
    main([wrong_clocks, links_and_browsers], __doc__)
