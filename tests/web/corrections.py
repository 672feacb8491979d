"""Mistakes that rider and driver mend in the app, on two small phones with native nodes.

    python3 tests/web/corrections.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map. Exits with 1 at the first thing that is wrong.
"""

import pathlib
import re
import shutil

from app import HERE, free_port
from browsers import DEADLINE_S
from driver import TARIFF
from playwright.sync_api import expect
from stops import start_ride
from taximeter import SMALL
from town import AT, main

LINES_OF_PLATES = """() => [...document.querySelectorAll('.unbroken')].map(plate => {
    const range = document.createRange();
    range.selectNodeContents(plate);
    return range.getClientRects().length;
})"""


def car(town, plate, *args, tariff=TARIFF):
    """A driver's node that comes back at the same port."""
    listen = f"/ip4/127.0.0.1/tcp/{free_port()}"
    settings = {"HAILMESH_DRIVER__VEHICLE__PLATE": plate, "HAILMESH_NETWORK__LISTEN": listen}
    return town.node("driver", "--at", AT, "--tariff", tariff, *args, **settings)


def booked(town, *args, tariff=TARIFF):
    """The nodes of a driver and of a rider, and the rider's phone, once the car is on its way."""
    driver = car(town, "AA-11", *args, tariff=tariff)
    rider = town.node("rider", "--at", AT, "--bootstrap", driver.run("invite"))
    phone = town.app(rider, **SMALL)
    phone.book()
    phone.boarding_code()
    return driver, rider, phone


def faketime_library():
    """Reads the library's path from `faketime`, which cannot run with the process id of a node that was killed."""
    strings = pathlib.Path(shutil.which("faketime")).read_bytes().split(b"\0")
    return next(string for string in strings if string.endswith(b"libfaketime.so.1")).decode()


def an_hour_later(town, node, once=None):
    """Starts a stopped node with its clock an hour ahead, and returns a phone with that time.

    With `once`, the phone opens when a ride has reached that state.
    """
    node.env |= {"LD_PRELOAD": faketime_library(), "FAKETIME": "+1h", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    node.start()
    if once:
        node.watch(lambda event: event.get("state") == once, "events", "--after", "0")
    return town.app(node, wrong_ms=3_600_000, **SMALL)


def has_no_main_button(phone):
    expect(phone.page.locator("#screen button.main")).to_have_count(0)


def is_asked_which_car(phone, *answers):
    phone.sees("heading", "^Which car are you in")
    buttons = [phone.find("button", f"^In {answer}") for answer in answers]
    for button in buttons:
        expect(button).to_be_enabled()
    phone.fits_small(*buttons)
    assert max(phone.page.evaluate(LINES_OF_PLATES)) == 1
    has_no_main_button(phone)


def propose(phone, what, keys="", picture=None):
    """Three taps and a sum."""
    phone.press("^Something is wrong")
    phone.press(what)
    phone.type_sum(keys)
    if picture:
        phone.look(picture)
    phone.press("^Propose")


def correct_at_the_checkout(driver, keys, button, picture=None):
    driver.press("^Correct the sum")
    driver.type_sum(keys)
    if picture:
        driver.look(picture)
    driver.press(button)


def sees_correction(phone, party, old, new):
    phone.reads(party)
    sums = re.compile(rf"Old sum \${old}\s*New sum \${new}")
    expect(phone.find("region", "corrects this ride")).to_contain_text(sums)
    expect(phone.find("button", rf"^Agree to \${new}")).to_be_enabled()
    for answer in ("^Do not agree", "^Agree to"):
        expect(phone.find("button", answer)).to_be_in_viewport(ratio=1)
    has_no_main_button(phone)


def a_mistyped_sum(town):
    """The taximeter shows 18.30. The driver mistypes it before and after the signature, and then the payment."""
    node, _, rider = booked(town, "--taximeter")
    driver = town.app(node, **SMALL)
    driver.press("Use my position")
    driver.press("I am here")
    start_ride(driver, rider.boarding_code())
    driver.press("Finish the ride")
    driver.type_sum("930")
    driver.press(r"^Send the bill: \$9.30")
    rider.sees("heading", r"asks \$9.30")
    has_no_main_button(rider)
    correct_at_the_checkout(driver, "1380", r"^Send the bill: \$13.80")
    rider.sees("heading", r"asks \$13.80")
    rider.press("^Agree")

    driver.sees("button", "^Something is wrong")
    driver.look("correct-collect")
    correct_at_the_checkout(driver, "8130", r"^Propose \$81.30", "correct-checkout")
    driver.press(r"^Yes, \$81.30 is right")
    sees_correction(rider, "AA-11", "13.80", "81.30")
    rider.look("correct-asked")
    driver.reads("Your correction waits")
    driver.look("correct-proposed")
    rider.press("^Do not agree")
    driver.reads(r"has declined your correction to \$81.30")
    propose(driver, "^The sum is wrong", "1830", "correct-form")
    sees_correction(rider, "AA-11", "13.80", "18.30")
    rider.press("^Agree to")
    rider.sees("heading", r"Pay the driver \$18.30")
    rider.reads(r"Corrected: \$18.30")
    rider.look("correct-pay")
    driver.reads("That sum was corrected")
    expect(driver.page.locator(".notices.good")).to_contain_text("The ride is corrected")
    driver.press("Received in cash")
    rider.sees("heading", r"^Paid \$18.30")
    driver.sees("button", "^Correct the payment")
    driver.look("correct-paid")
    driver.move(HERE["latitude"] + 0.002, HERE["longitude"])
    expect(driver.find("heading", "^Today")).to_contain_text("$18.30")
    driver.reads("That sum was corrected")
    verified = rider.saved_receipt(node)
    assert "18.30 USD" in verified and "correct" in verified, verified

    driver.press("^Earnings")
    driver.sees("button", r"Corrected: \$18.30")
    driver.look("correct-history")
    driver.press(r"Corrected: \$18.30")
    driver.reads("both signed a correction")
    driver.look("correct-receipt")
    correct_payment(driver, rider)


def correct_payment(driver, rider):
    driver.press("^Something is wrong")
    driver.look("correct-problem-driver")
    driver.press("^The payment is wrong")
    driver.type_sum(["2", "00", "00", "0"])
    driver.press("^Received in cash")
    driver.sees("alertdialog", "Is this sum right")
    driver.look("correct-payment-unusual")
    rider.reads(r"has confirmed \$18.30 in cash")
    driver.press("^Correct it")
    driver.type_sum("2000")
    driver.look("correct-payment")
    driver.press("^Received by transfer")
    rider.reads(r"has confirmed \$20.00 by transfer")
    driver.sees("heading", "^Receipt")
    driver.press("^Something is wrong")
    driver.press("^The payment is wrong")
    driver.press("^I have not been paid")
    rider.sees("heading", r"Pay the driver \$18.30")
    driver.press("^Collect the fare")
    driver.press("^Received in cash")
    rider.reads(r"has confirmed \$18.30 in cash")


def a_riders_correction(town):
    """The rider withdraws one proposal. The driver opens the app only after the second."""
    node, _, rider = booked(town)
    node.run("ride", "board", "--code", rider.boarding_code())
    rider.sees("heading", "On the way")
    node.run("ride", "complete")
    rider.press("^Agree")
    rider.sees("heading", "Pay the driver")
    fare = f"{node.json('ride', 'show')['fare']['amount'] / 100:.2f}"
    rider.press("^Receipt")
    propose(rider, "^The ride did not take place")
    rider.reads("The ride did not take place")
    rider.press("^Withdraw the correction")
    expect(rider.page.get_by_text("Your correction waits")).to_be_hidden()
    propose(rider, "^The sum is wrong", "600", "correct-form-rider")
    rider.reads("Your correction waits")

    driver = town.app(node, **SMALL)
    driver.sees("button", "^Answer a correction")
    driver.look("correct-row")
    driver.press("^Answer a correction")
    sees_correction(driver, "Ride of", fare, "6.00")
    driver.look("correct-asked-of-driver")
    driver.press("^Agree to")
    rider.reads("both signed a correction")
    driver.press("^Back$")
    expect(driver.find("heading", "^Today")).to_contain_text("$6.00")
    expect(driver.find("button", "^Answer a correction")).to_be_hidden()


def a_boarding_taken_back(town):
    node, _, rider = booked(town)
    code = rider.boarding_code()
    rider.expand()
    expect(rider.find("button", "^I am in")).to_be_hidden()
    node.stop()
    rider.press("^I am in AA-11")
    rider.sees("heading", "On the way")
    assert rider.boarding_code() == code
    rider.fits_small(rider.page.get_by_role("status", name="Boarding code"), rider.find("button", "^I am not in"))
    rider.look("correct-on-riders-word")
    rider.press("^I am not in AA-11")
    rider.press("^Cancel ride")
    rider.press("^Yes, cancel")
    rider.reads("It costs nothing")


def a_signed_fare_denied(town):
    """The rider signs the fare of a silent car, and then says that it was not in that car."""
    node, _, rider = booked(town)
    node.stop()
    rider.expand()
    rider.press("^I am in AA-11")
    rider.sees("heading", "On the way")
    rider.expand()
    rider.press("^Help")
    rider.press("^End the ride, and agree")
    node.start()
    node.watch(lambda event: event.get("state") == "completed", "events", "--after", "0")
    node.run("ride", "paid")
    rider.sees("heading", "^Paid")
    rider.press("^I was not in this car")
    expect(rider.find("alertdialog", "Were you really not")).to_contain_text("Until then, the fare stands")
    rider.look("correct-denial-as-proposal")
    rider.press("^I was not in this car")
    rider.reads("Your correction waits for an answer")
    node.watch(lambda event: event.get("code") == "no_ride_asked", "events", "--after", "0")
    node.run("ride", "decline")
    rider.reads("was declined")
    rider.sees("heading", "^Paid")
    assert node.json("ride", "show")["state"] == "completed"


def a_dead_phone_at_the_pickup(town):
    """The passenger rides in a silent car, and looks at the app an hour later. The taximeter shows 24.60."""
    node, own, rider = booked(town, "--taximeter")
    node.run("ride", "arrive")
    rider.sees("heading", "^Your car is here")
    rider.page.close()
    node.stop()
    own.stop()
    rider = an_hour_later(town, own)
    is_asked_which_car(rider, "AA-11", "no car")
    rider.look("correct-did-you-ride")
    rider.press("^I rode in AA-11")
    rider.sees("heading", r"has ended about \$")
    rider.reads("has not reached the other phone")
    rider.look("correct-without-sum")

    # An app that sees the ride end opens its checkout unasked.
    driver = an_hour_later(town, node, once="completed")
    driver.sees("button", "^State the sum")
    driver.look("correct-sum-missing")
    driver.press("^State the sum")
    driver.sees("heading", "What does the taximeter show")
    driver.type_sum("2460")
    driver.look("correct-state-sum")
    driver.press(r"^Propose \$24.60")
    driver.press(r"^Yes, \$24.60 is right")
    rider.press(r"^Agree to \$24.60")
    rider.sees("heading", r"Pay the driver \$24.60")
    driver.take_payment()
    # The hour may have crossed midnight.
    driver.press("^Earnings")
    expect(driver.page.locator(".drive-week")).to_contain_text("$24.60")


def a_forgotten_ride(town):
    """Both nodes answer, and nobody has finished the ride."""
    node, own, rider = booked(town)
    node.run("ride", "board", "--code", rider.boarding_code())
    rider.sees("heading", "On the way")
    rider.page.close()
    node.stop()
    own.stop()
    driver, rider = an_hour_later(town, node), an_hour_later(town, own)
    driver.reads("Has this ride ended")
    driver.fits_small(driver.page.get_by_text("Has this ride ended"), driver.find("button", "Finish the ride"))
    driver.look("correct-overdue-driver")
    rider.reads("Has your ride ended")
    has_no_main_button(rider)
    rider.look("correct-overdue-rider")
    rider.press("^Yes, it has ended")
    rider.sees("heading", "Pay the driver")
    driver.sees("button", "Received in cash")


def another_cars_correction(town):
    """The first car cancels. Once the ride in the second is over, it asks for a fare, and then for a fee."""
    first, own, rider = booked(town)
    first.run("offer", "--off")
    first.run("ride", "cancel")
    second = car(town, "BB-22", "--bootstrap", own.run("invite"))
    rider.reads("BB-22")
    second.run("ride", "board", "--code", rider.boarding_code())
    second.run("ride", "complete")
    rider.press("^Agree")
    rider.sees("heading", "Pay the driver")
    driver = town.app(first, **SMALL)
    driver.press("^Earnings")
    driver.press("Cancelled by the driver")
    propose(driver, "^The ride took place", "2000")
    other = rider.find("region", "Another car of this ride: AA-11")
    expect(other).to_contain_text("The ride took place, in this car")
    has_no_main_button(rider)
    rider.look("correct-other-car")
    rider.press("^Do not agree")
    driver.reads("has declined your correction")
    propose(driver, "^The fee is wrong", "200")
    rider.press(r"^Agree to \$2.00")
    expect(other).to_contain_text("Corrected: $2.00")
    driver.reads("both signed a correction")


def in_the_earlier_car(town):
    """The rider gives a silent car up, and then sits in it. The second driver types its code, and starts."""
    first, own, rider = booked(town)
    earlier_code = rider.boarding_code()
    second = car(town, "BB-22", "--bootstrap", own.run("invite"))
    first.stop()
    leave_silent_car(own, rider)
    rider.look("correct-changed-car")
    second.begin("ride", "board", "--code", earlier_code)
    rider.reads("BB-22 has typed the code of AA-11")
    is_asked_which_car(rider, "AA-11", "BB-22", "neither car")
    rider.look("correct-earlier-code")
    second.run("ride", "board-unconfirmed")
    rider.reads("BB-22 has started the ride")
    rider.press("^In AA-11")
    rider.sees("heading", "On the way")
    rider.sees("button", "^I am not in AA-11")
    second.watch(lambda event: event.get("state") == "cancelled", "events", "--after", "0")


def another_car_at_one_tap(town):
    """The order would take the second car by itself, once it has lost the first."""
    first, own, rider = booked(town)
    second = car(town, "BB-22", "--bootstrap", own.run("invite"))
    first.stop()
    expect(rider.find("heading", "^Which car are you in")).to_be_visible(timeout=(DEADLINE_S + 60) * 1000)
    rider.press("^In no car")
    rider.sees("button", "^Take this car")
    rider.hold("/cancel")
    rider.press("^Take this car")
    rider.until("window.held.length")
    (order,) = rider.ask("GET", "/v1/orders")["items"]
    assert (order["order_state"], order["ride"]["vehicle"]["plate"]) == ("firm", "AA-11")
    rider.page.evaluate("window.release()")
    rider.reads("Your car has changed. Before, it was AA-11")
    rider.boarding_code()
    assert [ride["state"] for ride in second.json("ride", "list")["items"]] == ["en_route"]
    assert len([ride for ride in own.json("ride", "list")["items"] if ride["agreement"]]) == 2


def leave_silent_car(own, rider):
    """As the node does with a car that has stalled, without asking its user."""
    rider.reads("phone does not answer")
    rider.ask("POST", f"/v1/rides/{own.json('ride', 'show')['ride_id']}/leave")
    rider.reads("changed from AA-11 to BB-22")
    rider.boarding_code()
    is_asked_which_car(rider, "AA-11", "BB-22", "neither car")
    rider.fits_small(rider.find("status", "Boarding code"))


def a_second_car_that_costs_a_fee(town):
    """The rider sits in the silent first car, and says so only when leaving the second is no longer free."""
    first, own, rider = booked(town)
    strict = f"{TARIFF},cancel_fee=2.40,cancel_free_ms=30000"
    second = car(town, "BB-22", "--bootstrap", own.run("invite"), tariff=strict)
    first.stop()
    leave_silent_car(own, rider)
    second.run("ride", "arrive")
    with_fee = rider.find("button", r"^In AA-11 That cancels BB-22 ?, which costs \$2.40")
    expect(with_fee).to_be_visible(timeout=(DEADLINE_S + 30) * 1000)
    rider.look("correct-fee-of-second-car")
    rider.press("^In AA-11")
    second.watch(lambda event: event.get("state") == "cancelled", "events", "--after", "0")
    assert second.json("ride", "show")["cost"]["amount"] == 240
    rider.sees("button", "^I am not in AA-11")
    rider.look("correct-restored")

    first.start()
    driver = town.app(first, **SMALL)
    driver.press("^State the sum")
    driver.press("^Propose")
    rider.press("^Agree to")
    rider.sees("heading", "Pay the driver")
    driver.sees("button", "Received in cash")
    rider.look("correct-restored-pay")


if __name__ == "__main__":
    sums = [a_mistyped_sum, a_riders_correction, another_cars_correction, a_signed_fare_denied]
    cars = [a_boarding_taken_back, in_the_earlier_car, another_car_at_one_tap, a_second_car_that_costs_a_fee]
    main([*sums, *cars, a_dead_phone_at_the_pickup, a_forgotten_ride], __doc__)
