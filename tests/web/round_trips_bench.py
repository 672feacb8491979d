"""Counts the round trips to the relay that a rider in Chromium needs for its first offer, and for a firm order.

    python3 tests/web/round_trips_bench.py PROGRAM FOLDER BUNDLE PICTURES

FOLDER holds town.map, and cert.pem with key.pem. The car is a browser too, and accepts by itself.
"""

import time
import urllib.parse

from app import free_port
from browsers import launch
from slow_phone import Line, slow_line
from town import main

ONE_WAY_S = 0.5
LOOK_S = 25


def trips_until(is_there, since):
    while not is_there():
        assert time.monotonic() < since + 60, "waited in vain"
    return (time.monotonic() - since) / (2 * ONE_WAY_S)


def round_trips(town):
    relay, line, front = town.relay(), Line(), free_port()
    port = urllib.parse.urlsplit(relay.link).port
    slow_line(front, port, line)
    flags = ["--ignore-certificate-errors", f"--host-resolver-rules=MAP localhost:{port} 127.0.0.1:{front}"]
    town.browser = launch(town.browser.browser_type, *flags)
    driver, rider = town.phone_driver(relay), town.phone(relay.link)
    driver.ask("PUT", "/v1/offer", {"accept": "auto"})
    rider.locate()
    rider.reads("1 car near you")

    line.one_way_s = ONE_WAY_S
    opened_at = time.monotonic()
    with rider.page.expect_websocket():
        rider.page.reload(wait_until="commit")
    trips = trips_until(lambda: rider.ask("GET", "/v1/offers")["items"], time.monotonic())
    # Playwright reports a WebSocket when its request goes out.
    print(f"first offer: {trips:.1f} round trips, after the 2 of TCP and TLS")
    print(f"opening the app to the first offer: {time.monotonic() - opened_at:.1f} s")
    print("connections of two pages:", sum(len(peer["addresses"]) for peer in relay.json("peers", "list")["items"]))

    rider.choose()
    rider.page.wait_for_timeout(LOOK_S * 1000)
    rider.press("Ask for this ride")
    rider.sees("heading", "^Your car is")
    ride_id = rider.ask("GET", "/v1/rides")["items"][0]["ride_id"]
    trips = rider.ask("GET", f"/v1/rides/{ride_id}")["settle_ms"] / 1000 / (2 * ONE_WAY_S)
    print(f"order to firm: {trips:.1f} round trips")


if __name__ == "__main__":
    main([round_trips], __doc__)
