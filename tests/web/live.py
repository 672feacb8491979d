"""Share my ride: a friend's browser follows the car. And a rider without Web Push keeps the screen on.

python3 tests/web/live.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]
"""

import base64
import re

from app import HERE, SIZES
from town import main

PLATE = "B 1234 XY"
VEHICLE = {"plate": PLATE, "model": "Toyota Avanza", "colour": "Silver"}
START = {**HERE, "latitude": 40.7715}


def share(rider):
    rider.press("Share my ride")
    rider.press("Send by an app")
    rider.look("live-share")
    text = rider.noticed("shared")[-1]["text"]
    rider.press("Back to the ride")
    assert PLATE in text, text
    return re.search(r"Follow it live: (\S+)$", text)[1]


def sees_car(viewer, latitude):
    viewer.page.evaluate("async () => void (window.town = await import('/viewer/app/shell/town-map.js'))")
    viewer.until(f"town.map.things.cars[0]?.lat.toFixed(4) === '{latitude:.4f}' && town.map.labels.length")


def phones(town):
    relay = town.relay()
    driver = town.phone_driver(relay, at=START)
    driver.ask("PUT", "/v1/offer", {"vehicle": VEHICLE})
    rider = town.phone(relay.link, platform="ios")
    rider.book(driver)
    rider.expand()
    rider.reads("The screen stays on, because a locked phone would not alert you. An iPhone")
    assert rider.noticed("isAwake")
    rider.look("live-coming")
    first = share(rider)
    viewer = town.phone(f"{first}).")
    viewer.reads(PLATE)

    rider.page.reload()
    rider.press("Shared live")
    rider.press("Stop sharing")
    viewer.sees("heading", "no longer shared")
    link = share(rider)
    assert link != first
    ride = driver.ask("GET", "/v1/state")["rides"][0]["ride_id"]
    code = rider.page.evaluate("import('/app/store.js').then(({ state }) => state.ride.boarding_secret)")
    viewer.page.goto(link)
    viewer.reads(PLATE)
    driver.context.wait_for_event("request", lambda one: one.url.endswith("/driver"))
    rider.page.close()
    viewer.reads("The exact position appears when the car leaves this area")
    viewer.reads("Pickup about")

    # The car leaves the place where its shift began, which stays hidden. It passes the pickup, because a jump to any
    # other place would count as the true start of the shift.
    driver.ask("PUT", "/v1/position", {"lat": HERE["latitude"] + 0.0005, "lon": HERE["longitude"]})
    driver.ask("PUT", "/v1/position", {"lat": 40.7620, "lon": HERE["longitude"]})
    sees_car(viewer, 40.7620)
    viewer.reads("Pickup about .* min")
    viewer.look("live-pickup")
    driver.ask("POST", f"/v1/rides/{ride}/arrive")
    viewer.sees("heading", "at the pickup")
    rider.open()
    rider.sees("heading", "Your car is here")
    driver.ask("POST", f"/v1/rides/{ride}/board", {"code": code})
    viewer.reads("Arrival about")
    rider.page.close()
    for latitude in (40.7560, 40.7400):
        driver.ask("PUT", "/v1/position", {"lat": latitude, "lon": HERE["longitude"]})
        sees_car(viewer, latitude)
        viewer.reads("Arrival about .* min")
    viewer.reads(PLATE)
    viewer.look("live-riding")

    stored = viewer.page.evaluate("async id => (await fetch(`/live/${id}`)).json()", link[-44:-22])
    reports = [base64.urlsafe_b64decode(one["report"] + "==") for one in stored.values()]
    assert len(reports[0]) == len(reports[1]) and not any(PLATE.encode() in one for one in reports)
    sent = [f"{one.url.split('#')[0]} {one.post_data}" for phone in town.phones for one in phone.requests]
    assert not [one for one in sent if link[-22:] in one or PLATE in one], "the relay gets neither key nor plate"
    ended = "async id => [await fetch(`/live/${id}/end`, { method: 'POST' }), await fetch(`/live/${id}`)][1].status"
    assert viewer.page.evaluate(ended, link[-44:-22]) == 200, "a viewer cannot write"

    # A bill far from the destination is no arrival.
    driver.ask("POST", f"/v1/rides/{ride}/complete", {})
    viewer.sees("heading", "no longer shared")
    viewer.look("live-ended")
    assert viewer.page.evaluate("town.map.things.cars") == []


def native(town):
    """Also a damaged link, and a relay that restarts while the rider is gone."""
    relay, trust = town.relay(), {"SSL_CERT_FILE": str(town.root / "cert.pem")}
    car = town.driver(relay, HAILMESH_DRIVER__VEHICLE__PLATE=PLATE, **trust)
    node = town.node("rider", "--bootstrap", relay.run("invite"), **trust)
    rider = town.app(node, platform="ios", is_installed=True)
    rider.book()
    rider.expand()
    rider.reads("The screen stays on")
    assert rider.noticed("isAwake") and "notifications" in rider.noticed("asked")
    link = share(rider)
    viewer = town.phone(link[:-22] + "A" * 22, viewport=SIZES["desktop"], color_scheme="dark")
    viewer.sees("heading", "This link is damaged")
    car.run("ride", "arrive")
    car.run("ride", "board", "--code", rider.boarding_code())
    rider.sees("heading", "On the way")
    rider.until("!device.isAwake")

    node.stop()
    relay.stop()
    relay.start()
    viewer.link = link
    viewer.open()
    viewer.reads(PLATE)
    sees_car(viewer, HERE["latitude"])
    viewer.look("live-wide")
    (goal,) = viewer.page.evaluate("town.map.things.pins")
    car.run("here", f"{goal['lat']},{goal['lon']}")
    sees_car(viewer, goal["lat"])
    car.begin("ride", "complete")
    viewer.sees("heading", "has arrived")
    viewer.page.reload()
    viewer.sees("heading", "has arrived")
    viewer.look("live-arrived")


def rider_alone(town):
    """A driver that does not trust the site tells it nothing."""
    relay = town.relay()
    car = town.driver(relay, HAILMESH_DRIVER__VEHICLE__PLATE=PLATE)
    rider = town.phone(relay.link)
    rider.book()
    viewer = town.phone(share(rider))
    sees_car(viewer, HERE["latitude"])
    rider.hide()
    car.run("ride", "cancel")
    rider.until("device.notified.some(([title]) => title.startsWith('Your driver has cancelled'))")
    viewer.sees("heading", "no longer shared")

    car.stop()
    other = town.driver(relay)
    rider.sees("heading", "^Your car is")
    other.run("ride", "arrive")
    other.run("ride", "board", "--code", rider.boarding_code())
    other.begin("ride", "complete")
    rider.until("device.notified.some(([title]) => title === 'Your bill is ready')")


if __name__ == "__main__":
    main([phones, native, rider_alone], __doc__)
