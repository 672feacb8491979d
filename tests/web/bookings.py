"""Booking ahead at a co-op, with the nodes in the browsers.

    python3 -B tests/web/bookings.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem.
"""

import contextlib
import datetime
import re
import sqlite3
import time
import zoneinfo

from browsers import DEADLINE_S
from coop import back
from desk import answer, book, found, propose
from devices import DAY_MS, with_wrong_clocks
from playwright.sync_api import expect
from rider import look_for, sms
from staff import Joined
from stops import SMALL, add_stop, amount, change_to, for_passenger, look, price, start_ride
from town import HERE, main

ZONE = "America/New_York"
AT_A_RANK = {**HERE, "latitude": HERE["latitude"] - 0.004}
ON_THE_WAY = {**HERE, "latitude": HERE["latitude"] + 0.003}
# The least that a tariff allows.
CANCEL_FREE_S = 30
TERMS = ("--time-zone", ZONE, "--office-number", "555-0100")
INSTANTS = """async given => (await import('/app/town-time.js')).instantsOf(...given)
    .map(at => new Date(at).toISOString().slice(11, 16))"""
BY_DESK_RULES = """async rules => {
    const [{ deskRules, instantsOf }, say] = [await import('/app/town-time.js'), await import('/app/say.js')];
    const before = { ...deskRules };
    Object.assign(deskRules, rules);
    const [at] = instantsOf('1970-01-03T05:00', rules.zone);
    const shown = say.townTime(at, rules.zone).slice(0, 4);
    Object.assign(deskRules, before);
    return [at, shown];
}"""
MOVE = """UPDATE booking SET record = json_set(record, '$.order.pickup_at', :at, '$.status.pickup_at', :at,
    '$.deadline', :at + 900000)"""


def move_pickups(coop, minutes):
    """Restarts the co-op with its bookings so many minutes ahead."""
    coop.stop()
    with contextlib.closing(sqlite3.connect(next(coop.home.rglob("office.sqlite")))) as office, office:
        office.execute(MOVE, {"at": int(time.time() + minutes * 60) * 1000})
    coop.start()


def day_in(days):
    return datetime.datetime.now(zoneinfo.ZoneInfo(ZONE)).date() + datetime.timedelta(days)


def choose_time(rider, day, hour):
    rider.page.get_by_label("Date").fill(str(day))
    rider.page.get_by_label("Time").first.fill(hour)


def open_form(rider):
    rider.locate()
    look_for(rider, "Elm Street")
    rider.press("^Later")


def open_list(phone):
    phone.press("Menu")
    phone.press("^Bookings", "link")


def bad_times(rider):
    for day, hour, fault in (
        (day_in(0), "00:00", "at least 30 minutes"),
        (day_in(32), "05:00", "at most 30 days"),
        ("", "05:00", "Choose a date"),
        ("2026-03-08", "02:30", "skip this time"),
        ("2026-11-01", "01:30", "comes twice"),
    ):
        choose_time(rider, day, hour)
        rider.reads(fault)
        expect(rider.find("button", "Book this ride")).to_be_disabled()
    look(rider, "booking-twice")
    rider.press("^After the clocks", "radio")
    rider.reads("at least 30 minutes")
    for wall, zone, in_utc in (
        ("2026-11-01T01:30", ZONE, ["05:30", "06:30"]),
        ("2026-03-08T03:00", ZONE, ["07:00"]),
        ("2026-04-05T01:45", "Australia/Lord_Howe", ["14:45", "15:15"]),
        ("2026-09-06T00:00", "America/Santiago", []),
        ("2026-01-01T00:00", "Asia/Kathmandu", ["18:15"]),
        ("2026-02-30T05:00", ZONE, []),
        ("0002-01-01T05:00", ZONE, []),
    ):
        assert rider.page.evaluate(INSTANTS, [wall, zone]) == in_utc, wall
    # The desk's offsets count where they differ from the browser's rules.
    rules = {"zone": "Asia/Tokyo", "offsets": [{"from_ms": 0, "offset_s": 3600}]}
    assert rider.page.evaluate(BY_DESK_RULES, rules) == [4 * 3_600_000 + 2 * DAY_MS, "5:00"]


def promised_and_ridden(town):
    """No car is online at the booking, and the rider's phone has a wrong zone and a wrong clock."""
    with_wrong_clocks(town)
    coop = town.coop(*TERMS)
    rider = town.phone(coop.link, viewport=SMALL, timezone_id="Asia/Tokyo", wrong_ms=-3 * DAY_MS)
    open_form(rider)
    rider.reads("reads this booking, and erases it 30 days")
    bad_times(rider)
    day = day_in(2)
    choose_time(rider, day, "05:00")
    look(rider, "booking-form")
    add_stop(rider, "Cedar Street")
    rider.press("Options")
    rider.find("textbox", "Your phone number").fill("call me")
    rider.press("Book this ride")
    expect(rider.page.get_by_role("alert")).to_be_in_viewport()
    rider.look("booking-bad-number")
    rider.press("Hide")
    for_passenger(rider)
    rider.find("button", "Book this ride").dblclick()
    rider.sees("heading", r"5:00\sAM E[SD]T Noted, no driver yet")
    (booking,) = rider.ask("GET", "/v1/bookings")["items"]
    wanted = datetime.datetime.combine(day, datetime.time(5), zoneinfo.ZoneInfo(ZONE))
    assert datetime.datetime.fromisoformat(booking["pickup_at"]) == wanted
    look(rider, "booking-noted")
    rider.press("Tell the passenger")
    code = re.search(r"code: (\d{6})", sms(rider, "android")[1])[1]
    rider.page.close()

    driver = town.member(coop, viewport=SMALL, timezone_id=ZONE, at=AT_A_RANK)
    move_pickups(coop, 19)
    open_list(driver)
    driver.press(r"From near Midtown to near Riverside.*1 stop.*\$")
    fare = price(driver)
    driver.press("Promise this ride")
    driver.sees("heading", "Promised: be online by")
    driver.page.go_back()
    driver.press("^Back")
    driver.reads("Be online now")
    driver.look("promise-due")
    driver.press("Go online")
    driver.reads(r"^Booked for \d.* 1 stop")
    driver.reads("You have promised this ride")
    driver.look("promise-request")
    driver.press("Take this ride")
    rider.open()
    before_the_time(rider, driver)
    rider.expand()
    rider.reads(f"Agreed price: {re.escape(fare)}")
    assert rider.boarding_code() == code
    start_ride(driver, code)
    as_any_ride(rider, driver, coop)


def before_the_time(rider, driver):
    """A firm ride, 19 minutes ahead. Its driver comes early all the same."""
    driver.reads(r"^Leave at \d")
    expect(driver.find("region", "Directions")).to_be_hidden()
    expect(driver.find("button", "I am here")).to_be_hidden()
    look(driver, "promise-early")
    rider.sees("heading", r"^Comes at \d")
    rider.reads("Member of Harbour")
    expect(rider.page.locator(".sheet img")).to_be_visible()
    rider.reads("Tell the passenger again")
    look(rider, "booking-early")
    rider.expand()
    rider.press("Ask for another ride")
    rider.press("Your driver has confirmed")
    rider.sees("heading", "^Comes at")
    sounds = rider.noticed("sounds")
    driver.press("^Message")
    driver.reads("Rider and driver read this")
    driver.find("textbox", "Your message").fill("Which door?")
    driver.press("^Send")
    rider.reads("Which door")
    rider.until(f"device.sounds > {sounds}")
    expect(driver.page.get_by_text("the desk")).to_be_hidden()
    driver.page.go_back()
    driver.press("Leave now")
    driver.sees("region", "Directions")
    driver.move(**HERE)
    driver.press("I am here")
    rider.sees("heading", "Your driver is early")
    look(rider, "booking-arrived")


def as_any_ride(rider, driver, coop):
    """A change, a toll, the payment and a complaint need no clerk, and the receipt needs no desk."""
    rider.sees("heading", "On the way")
    driver.move(**ON_THE_WAY)
    rider.page.evaluate("async () => void (window.town = await import('/app/shell/town-map.js'))")
    rider.until(f"Math.abs(town.map.things.cars[0]?.lat - {ON_THE_WAY['latitude']}) < 0.0002")
    rider.press("^Share")
    assert f"{coop.url}/" in sms(rider, "android")[1]
    rider.press("^Back")
    total = f"{amount(change_to(rider, 'Maple Street')) + 2:.2f}"
    rider.press("^Agree to")
    driver.press("^Accept")
    rider.reads("To Maple Street")
    ride = driver.ask("GET", "/v1/rides")["items"][0]["ride_id"]
    driver.ask("POST", f"/v1/rides/{ride}/complete", {"extra": 200})
    driver.reads("Waiting for the rider to agree")
    rider.press(r"^Agree to \$")
    rider.sees("heading", f"Pay the driver .{total}")
    expect(rider.page.get_by_text("1 new")).to_be_hidden()
    look(rider, "booking-completed")
    driver.take_payment("^Received")
    rider.sees("heading", "^Paid")
    rider.press("^Something is wrong")
    rider.press("Complain to the co-op")
    rider.find("textbox", "What happened").fill("Too early")
    rider.press("Send to the co-op")
    rider.reads("The co-op has your complaint")
    assert coop.json("coop", "complaints")["complaints"][0]["signed"]
    coop.stop()
    rider.page.reload()
    rider.press("^Back")
    rider.sees("heading", "^Something is wrong")
    rider.press("^Back")
    rider.press("^Done")
    rider.press("Menu")
    rider.press("^My rides", "link")
    rider.press(f"Maple Street.*{total}")
    proven = rider.saved_receipt(coop)
    assert "valid receipt" in proven and total in proven, proven


def promises(rider, driver):
    """Of two bookings at nearly the same time, one is promised, withdrawn, and promised again."""
    driver.press("2 open bookings")
    driver.press(r"5:00\sAM")
    look(driver, "promise-open")
    driver.press("Promise this ride")
    driver.sees("heading", r"Promised: be online by 4:\d\d")
    look(driver, "promise-made")
    rider.sees("heading", "A driver has promised")
    look(rider, "booking-promised")
    driver.page.go_back()
    driver.sees("button", "5:10.*promised another ride")
    look(driver, "promise-board")
    driver.press("Promised: be online")
    driver.press("Withdraw my promise")
    driver.press("Yes, withdraw")
    rider.reads("has withdrawn")
    rider.sees("heading", "Noted, no driver yet")
    driver.press("Promise this ride")
    rider.sees("heading", "A driver has promised")


def setbacks(town):
    """A desk that is off at the booking, at a cancellation and at the time; and a driver who withdraws."""
    coop = town.coop(*TERMS)
    rider = town.phone(coop.link, platform="ios", viewport=SMALL, timezone_id=ZONE)
    open_form(rider)
    back(rider)
    rider.press("^Later")
    choose_time(rider, day_in(8), "05:10")
    rider.press("Book this ride")
    rider.sees("heading", "Noted")
    rider.reads("may forget the booking")
    rider.press("Save the code")
    assert re.search(r"(?s)5550100.*code: \d{6}", sms(rider, "ios")[1])
    rider.page.go_back()
    rider.page.go_back()
    rider.sees("button", "5:10.*Noted, no driver yet")
    look(rider, "booking-home")
    open_list(rider)
    rider.press("Book a ride for later")
    rider.press("^Elm Street")
    choose_time(rider, day_in(8), "05:00")
    price(rider)
    coop.stop()
    rider.press("Book this ride")
    rider.sees("heading", "Not sent yet")
    look(rider, "booking-unsent")
    coop.start()
    rider.page.reload()
    rider.sees("heading", "Noted")

    driver = town.member(coop, viewport=SMALL, timezone_id=ZONE)
    promises(rider, driver)
    coop.stop()
    rider.reads("does not answer now, so this may be out of date")
    rider.press("Cancel booking")
    rider.page.go_back()
    rider.press("Cancel booking")
    look(rider, "booking-cancel")
    rider.press("Yes, cancel")
    rider.sees("heading", "Not cancelled yet")
    coop.start()
    rider.reads("It costs nothing")
    driver.reads("that you have promised is cancelled")

    rider.page.close()
    move_pickups(coop, -60)
    rider.open()
    rider.press("The booking has failed")
    rider.reads("No car is coming")
    rider.sees("link", "^Call")
    look(rider, "booking-failed")
    rider.press("^Back")
    rider.sees("heading", "^Where to")
    expect(rider.find("list", "Bookings")).to_be_hidden()
    open_list(rider)
    look(rider, "booking-list")


def reminded_and_cancelled_for_a_fee(town):
    coop = town.coop(*TERMS)
    driver = town.member(coop, viewport=SMALL, timezone_id=ZONE)
    driver.ask("PUT", "/v1/offer?online=false", {"tariff": {"cancel_free_ms": CANCEL_FREE_S * 1000}})
    driver.press("Go online")
    rider = town.phone(coop.link, viewport=SMALL, timezone_id=ZONE)
    open_form(rider)
    rider.press("Book this ride")
    rider.sees("heading", "Noted")
    driver.sees("button", "1 open booking")
    driver.notices("sounds")
    move_pickups(coop, 50)
    rider.reads("within the hour, and has no driver yet")
    rider.notices("sounds")

    driver.press("1 open booking")
    driver.press("From near Midtown")
    driver.press("Promise this ride")
    driver.sees("heading", "Promised")
    driver.page.go_back()
    driver.press("^Back")
    driver.reads("You get no requests that would make you late")
    look(driver, "promise-home")
    driver.press("Promised: be online")
    driver.press("Withdraw my promise")
    driver.press("Yes, withdraw")
    rider.reads("has withdrawn")

    # The desk asks every car, and the request takes the place of the page.
    move_pickups(coop, 10)
    driver.press("Take this ride")
    rider.sees("heading", "^Comes at")
    driver.press("Leave now")
    driver.press("I am here")
    rider.sees("heading", "Your driver is early")
    rider.press("Cancel ride")
    rider.find("button", r"Cancel and pay \$3.00").click(timeout=(CANCEL_FREE_S + DEADLINE_S) * 1000)
    rider.sees("heading", "You have cancelled")
    rider.reads(r"You owe the driver \$3.00")
    look(rider, "booking-fee")
    driver.reads("The rider has cancelled")


def corrected_by_a_clerk(town):
    """A clerk raises the paid fare of a ride that was booked in the app, and then says that it did not take place."""
    coop, clerk = found(town)
    driver, node = Joined(town, coop), Joined(town, coop, "rider")
    asked = driver.json("enrol", "--name", "Driver One", "--licence", "L-1", "--plate", "AA-11")
    coop.approve(asked["member"]["application"]["code"])
    driver.standing()
    booking = book(node, 31, follows=True)
    short_id = booking["booking_id"][:8]
    rider = town.app(node, viewport=SMALL)
    coop.run("coop", "desk", "edit", short_id, "--pickup-at", "+6m")
    rider.boarding_code()
    driver.run("ride", "board", "--code", booking["boarding_code"])
    driver.run("ride", "complete")
    rider.press("^Agree to")
    rider.sees("heading", "Pay the driver")
    driver.run("ride", "paid")
    rider.sees("heading", "^Paid")
    paid = driver.json("ride", "show")["cost"]["amount"] / 100
    rider.press("^Done")

    clerk.press("^Desk")
    clerk.press("Paid.*Completed")
    propose(clerk, f"{paid + 2:.2f}")
    clerk.reads("The passenger is asked in the app")
    # A node asks the desk about an ended booking only every two minutes.
    rider.ask("GET", f"/v1/bookings/{booking['booking_id']}?refresh=true")
    rider.page.reload()
    rider.press("The co-op corrects this ride")
    rider.look("clerk-booking")
    rider.press("^Answer the correction")
    rider.sees("region", "^The co-op corrects this ride")
    rider.look("clerk-asked")
    rider.press("^Agree to")
    rider.reads("The co-op's correction waits for the driver")
    expect(rider.page.get_by_text("Your correction")).to_be_hidden()
    answer(driver, "accept", round(paid * 100) + 200)
    rider.reads("The co-op has corrected this ride")
    rider.reads(r"^\$2.00 left to pay")
    rider.press("^Back$")
    rider.reads(r"^\$2.00 left to pay")

    clerk.press("^Correct the ride")
    clerk.page.get_by_role("dialog").get_by_role("combobox").select_option("fee")
    clerk.page.get_by_label("Total in USD").fill("0")
    clerk.press("^Propose the correction")
    driver.watch(lambda event: event.get("code") == "no_ride_asked", "events", "--after", "0")
    driver.run("ride", "accept", "--total", "0")
    rider.reads(rf"^The driver owes you \${paid:.2f}")
    rider.look("clerk-no-ride")
    rider.press("^Receipt")
    rider.reads("^Did not take place")
    rider.reads("The co-op and the driver have both signed")


if __name__ == "__main__":
    main([promised_and_ridden, setbacks, reminded_and_cancelled_for_a_fee, corrected_by_a_clerk], __doc__)
