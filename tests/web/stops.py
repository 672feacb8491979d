"""Stops, a change on the way, and a ride for someone else.

    python3 -B tests/web/stops.py PROGRAM FOLDER BUNDLE PICTURES SCENARIO

FOLDER holds town.map, and cert.pem with key.pem.
"""

import json
import re
import subprocess

from app import SPEAK
from coop import back
from playwright.sync_api import expect
from rider import CAR, look_for, rider_of, sms
from together import go_to
from town import AT, main

SMALL = {"width": 360, "height": 640}


def look(phone, screen):
    """In English, and in the language with the longest words."""
    for language in ("id", ""):
        phone.page.evaluate(SPEAK, language)
        phone.look(f"{screen}-{language or 'en'}")


def price(phone):
    return phone.page.locator(".sheet span.price").first.inner_text()


def amount(text):
    return float(text.removeprefix("$"))


def add_stop(rider, street):
    rider.press("^Add a stop")
    look_for(rider, street)
    rider.sees("button", f"^Remove {street}")


def navigates_to(driver, place):
    link = re.compile(re.escape(f"geo:{place['lat']:.6f},{place['lon']:.6f}"))
    expect(driver.find("link", "Navigate")).to_have_attribute("href", link)


def start_ride(driver, code):
    driver.find("textbox", "^Boarding code").fill(code)
    driver.press("Start the ride")


def plan(rider):
    """Two stops and a return. Returns the pins of the map."""
    rider.choose()
    expect(rider.find("button", "Ask for this ride")).to_be_in_viewport(ratio=1)
    look(rider, "stops-none")
    plain = price(rider)
    rider.press("^Add a stop")
    back(rider)
    for street in ("Cedar Street", "Pine Street", "Ash Street"):
        add_stop(rider, street)
    expect(rider.find("button", "^Add a stop")).to_be_hidden()
    rider.press("Options")
    expect(rider.find("switch", "Return trip")).to_be_disabled()
    rider.press("^Remove Pine Street")
    one_way = price(rider)
    rider.press("Return trip", "switch")
    rider.press("Hide")
    rider.sees("heading", "^Elm Street and back")
    assert amount(plain) < amount(one_way) < amount(price(rider))
    look(rider, "stops-three")
    pins = rider.drawn()["pins"]
    assert [pin.get("number") for pin in pins] == [None, 1, 2, 3, None], pins
    return pins


def stop_by_stop(rider, driver, pins):
    home, first, second, third, _ = pins
    driver.sees("heading", "^Drive to stop 1 of 3")
    navigates_to(driver, first)
    look(driver, "stops-driver")
    look(rider, "stops-riding")
    start, *via = (f"{pin['lat']},{pin['lon']}" for pin in pins[:-1])
    drive = rider.ask("GET", f"/v1/route?from={start}&to={start}&via={';'.join(via)}&moving=true")["estimate_ms"]
    minutes = drive // 60_000 + 3 * len(via)
    rider.reads(f"^Arrival about .* ({minutes}|{minutes + 1}) min$")
    driver.move(first["lat"], first["lon"])
    driver.sees("heading", "^You are at stop 1 of 3")
    driver.reads(r"^2:\d\d of the included wait left")
    look(driver, "stops-at-stop")
    # Driving on needs no tap. A change that is being edited loses that stop.
    rider.press("Change the route")
    rider.sees("button", "^Remove Cedar")
    driver.move(first["lat"] - 0.001, first["lon"])
    driver.sees("heading", "^Drive to stop 2 of 3")
    expect(rider.find("button", "^Remove Cedar")).to_be_hidden()
    back(rider)
    driver.page.reload()
    navigates_to(driver, second)
    driver.press("Finish early")
    driver.sees("button", "Finish the ride")
    back(driver)
    driver.move(second["lat"], second["lon"])
    driver.find("button", "^Continue").dblclick()
    navigates_to(driver, third)
    driver.press("Skip this stop")
    navigates_to(driver, home)
    driver.press("Back to stop 3")
    rider.reads("Stop 3: Elm Street")


def change_to(rider, street):
    rider.press("Change the route")
    rider.press("New destination")
    look_for(rider, street)
    return price(rider)


def changes(rider, driver, agreed):
    """One is declined, and one accepted. Returns the new total."""
    total = change_to(rider, "Pine Street")
    rider.reads(f"Agreed so far: {re.escape(agreed)}")
    look(rider, "change-price")
    driver.press("^Message")
    sounds = driver.noticed("sounds")
    rider.press(f"^Agree to {re.escape(total)}")
    rider.reads("Waiting for the driver to accept")
    driver.sees("heading", f"asks for a change {re.escape(total)}")
    driver.until(f"device.sounds > {sounds}")
    driver.sees("region", "Directions")
    look(driver, "change-asked")
    look(rider, "change-waiting")
    driver.press("^Decline")
    rider.reads(f"declined your change.*{re.escape(agreed)}")

    change_to(rider, "Maple Street")
    rider.press("^Remove Elm Street")
    total, goal = price(rider), rider.drawn()["pins"][-1]
    rider.press("^Agree to")
    driver.sees("button", "^Accept")
    for phone in (rider, driver):
        phone.page.reload()
    driver.find("button", "^Accept").dblclick()
    rider.reads("has accepted your change")
    rider.reads("To Maple Street")
    navigates_to(driver, goal)
    for phone in (rider, driver):
        phone.reads(f"Agreed price: {re.escape(total)}")
    look(driver, "change-accepted")
    return total


def whole_ride(rider, driver, verifier):
    pins, agreed = plan(rider), price(rider)
    rider.press("Ask for this ride")
    driver.reads("^3 stops")
    driver.look("stops-request")
    driver.press("Take this ride")
    driver.press("I am here")
    driver.reads("^3 stops")
    start_ride(driver, rider.boarding_code())
    stop_by_stop(rider, driver, pins)
    total = changes(rider, driver, agreed)
    driver.press("Finish the ride")
    rider.press(r"^Agree to \$")
    rider.sees("heading", f"Pay the driver {re.escape(total)}")
    rider.press("^Receipt")
    rider.reads("Both agreed to a change")
    expect(rider.find("article", "Receipt")).to_contain_text(re.compile(r"Stops Cedar.* · .*To Maple"))
    look(rider, "change-receipt")
    proven = rider.saved_receipt(verifier)
    assert "change" in proven and total[1:] in proven, proven
    with rider.page.expect_download() as saved:
        rider.press("Save receipt")
    path = saved.value.path()
    proof = json.loads(path.read_text())
    for encoding in "utf-8-sig", "utf-16":
        path.write_text(json.dumps(proof, indent=2), encoding)
        assert verifier.run("verify", str(path)) == proven, encoding
    for damage in {"change": proof["receipt"]}, {"payment": proof["change"]}, {"change": "?"}, {"total": "1"}:
        path.write_text(json.dumps(proof | damage))
        assert subprocess.run([verifier.program, "verify", path], check=False).returncode == 8, list(damage)


def on_native_nodes(town):
    car = town.node("driver", "--at", AT, "--accept", "ask", **CAR)
    _, rider = rider_of(town, car, viewport=SMALL)
    driver = town.app(car, viewport=SMALL)
    driver.press("Use my position")
    whole_ride(rider, driver, car)
    shown = car.run("ride", "show")
    assert shown.count("passed stop") == 2, shown


def in_browsers(town):
    coop = town.coop()
    driver = town.member(coop, viewport=SMALL)
    driver.press("Go online")
    whole_ride(town.phone(coop.link, viewport=SMALL), driver, coop)


def for_passenger(rider):
    rider.press("Options")
    rider.press("For someone else", "switch")
    rider.find("textbox", "Passenger's name").fill("Passenger <b>")
    rider.find("textbox", "Passenger's number").fill("+1 212 555 0177")


def for_someone_else(town):
    """The first car cancels, and the passenger boards the second while the booker's page is closed."""
    relay = town.relay()
    first = town.driver(relay, **CAR)
    rider = town.phone(relay.link, viewport=SMALL)
    rider.locate()
    rider.ask("PUT", "/v1/me", {"name": "Booker", "phone": "5550100"})
    rider.page.reload()
    rider.choose()
    rider.press("^Later")
    rider.reads("Booking ahead needs a co-op")
    look(rider, "booking-no-coop")
    back(rider)
    for_passenger(rider)
    look(rider, "passenger-options")
    fare = price(rider)
    rider.press("Ask for this ride")
    rider.sees("heading", "^Your car is")
    expect(rider.find("switch", "where I am")).to_be_hidden()
    look(rider, "passenger-coming")
    code = rider.boarding_code()
    rider.press("Tell the passenger")
    number, text = sms(rider, "android")
    assert number == "+12125550177"
    assert all(part in text for part in ("B 1234 XY", fare, code, f"live: {relay.link}/")), text
    look(rider, "passenger-text")
    back(rider)

    second = town.driver(relay, HAILMESH_DRIVER__VEHICLE__PLATE="C 77 Z")
    first.run("ride", "cancel")
    rider.reads("Tell the passenger again")
    driver = town.app(second, viewport=SMALL)
    driver.sees("heading", "^Pick up Passenger <b>")
    expect(driver.find("link", "^Call")).to_have_attribute("href", "tel:+12125550177")
    rider.page.reload()
    rider.press("Tell the passenger")
    number, text = sms(rider, "android")
    assert number == "+12125550177" and "C 77 Z" in text, text
    me = rider.ask("GET", "/v1/me")
    assert (me["name"], me["phone"]) == ("Booker", "5550100")
    rider.page.close()
    driver.press("I am here")
    driver.sees("button", "Start the ride")
    driver.expand()
    driver.press("Use the long code")
    start_ride(driver, re.search("asks: (.*)", text)[1])
    driver.sees("button", "Finish the ride")


def a_passenger_arrives(town):
    car = town.node("driver", "--at", AT, **CAR)
    _, rider = rider_of(town, car, viewport=SMALL)
    rider.choose()
    for_passenger(rider)
    rider.press("Ask for this ride")
    car.run("ride", "board", "--code", rider.boarding_code())
    car.run("ride", "complete")
    rider.press("^Agree to")
    rider.sees("heading", "^The passenger is there. Pay the driver")
    look(rider, "passenger-there")


def the_same_trip_again(town):
    """A ride for someone else, from another place and with a stop, is cancelled after a reload."""
    car = town.node("driver", "--at", AT, **CAR)
    _, rider = rider_of(town, car, viewport=SMALL)
    rider.locate()
    rider.page.get_by_role("searchbox").fill("Riverside")
    rider.press("^Riverside")
    for_passenger(rider)
    rider.press("Choose their pickup")
    look_for(rider, "Ash Street")
    add_stop(rider, "Cedar Street")
    rider.press("^Add a stop")
    look_for(rider, "Riverside")
    rider.reads("on your route already")
    rider.press("Ask for this ride")
    rider.boarding_code()
    rider.page.reload()
    rider.press("^Cancel ride")
    rider.press("^Yes, cancel")
    rider.press("Look again")
    rider.sees("heading", "^Riverside")
    rider.sees("button", "Ask for this ride")
    rider.reads("^From Ash Street")
    rider.sees("button", "^Remove Cedar Street")
    rider.sees("button", "For Passenger <b>")
    rider.press("^Back$")
    go_to(rider, "My rides")
    rider.press("^Riverside.*Cancelled by the rider")
    expect(rider.find("article", "Receipt")).to_contain_text("To Riverside")


def the_destination_as_a_stop(town):
    car = town.node("driver", "--at", AT, **CAR)
    _, rider = rider_of(town, car, viewport=SMALL)
    rider.locate()
    rider.page.get_by_role("searchbox").fill("Riverside")
    rider.press("^Riverside")
    rider.press("Ask for this ride")
    car.run("ride", "board", "--code", rider.boarding_code())
    rider.press("Change the route")
    rider.press("^Add a stop")
    look_for(rider, "Riverside")
    rider.reads("on your route already")
    rider.look("change-same-stop")
    add_stop(rider, "Midtown")
    rider.press("^Add a stop")
    look_for(rider, "Midtown")
    rider.reads("on your route already")
    expect(rider.page.get_by_role("button", name="Remove")).to_have_count(1)


if __name__ == "__main__":
    trips = [for_someone_else, a_passenger_arrives, the_same_trip_again, the_destination_as_a_stop]
    main([on_native_nodes, in_browsers, *trips], __doc__)
