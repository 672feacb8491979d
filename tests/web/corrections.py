"""Mistakes that rider and driver mend in the app, on two small phones with native nodes.

    python3 tests/web/corrections.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map. Exits with 1 at the first thing that is wrong.
"""

import re
import subprocess

from app import free_port
from driver import TARIFF
from evening import tap
from playwright.sync_api import expect
from stops import start_ride
from taximeter import SMALL, type_sum
from town import AT, main


def car(town, plate, *args):
    """A driver's node that comes back at the same port."""
    listen = f"/ip4/127.0.0.1/tcp/{free_port()}"
    settings = {"HAILMESH_DRIVER__VEHICLE__PLATE": plate, "HAILMESH_NETWORK__LISTEN": listen}
    return town.node("driver", "--at", AT, "--tariff", TARIFF, *args, **settings)


def booked(town, *args):
    """The nodes of a driver and of a rider, and the rider's phone, once the car is on its way."""
    driver = car(town, "AA-11", *args)
    rider = town.node("rider", "--at", AT, "--bootstrap", driver.run("invite"))
    phone = town.app(rider, **SMALL)
    phone.book()
    phone.boarding_code()
    return driver, rider, phone


def an_hour_later(town, node):
    """Starts a stopped node with its clock an hour ahead, and returns a phone with that time."""
    library = subprocess.check_output(["faketime", "-f", "+0", "printenv", "LD_PRELOAD"], text=True).strip()
    node.env |= {"LD_PRELOAD": library, "FAKETIME": "+1h", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    node.start()
    return town.app(node, wrong_ms=3_600_000, **SMALL)


def has_no_main_button(phone):
    expect(phone.page.locator("#screen button.main")).to_have_count(0)


def send_sum(phone, total, picture=None):
    phone.find("textbox", "^Total").fill(total)
    if picture:
        phone.look(picture)
    phone.press("^Send the sum")


def sees_correction(phone, old, new):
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
    driver.press("I am here")
    start_ride(driver, rider.boarding_code())
    driver.press("Finish the ride")
    type_sum(driver, "9.30")
    tap(driver, "^Send the bill")
    rider.sees("heading", r"asks \$9.30")
    has_no_main_button(rider)
    driver.press("^Correct the sum")
    type_sum(driver, "13.80")
    tap(driver, "^Send the bill")
    rider.sees("heading", r"asks \$13.80")
    rider.press("^Agree")

    driver.sees("button", "^Correct this ride")
    driver.look("correct-collect")
    driver.press("^Correct this ride")
    send_sum(driver, "81.30", "correct-form")
    sees_correction(rider, "13.80", "81.30")
    rider.look("correct-asked")
    driver.reads("Your correction waits")
    driver.look("correct-proposed")
    rider.press("^Do not agree")
    driver.reads(r"has declined your correction to \$81.30")
    driver.press("^Correct this ride")
    send_sum(driver, "18.30")
    sees_correction(rider, "13.80", "18.30")
    rider.press("^Agree to")
    rider.sees("heading", r"Pay the driver \$18.30")
    rider.reads(r"Corrected: \$18.30")
    rider.look("correct-pay")
    driver.reads("That sum was corrected")
    driver.press("Received in cash")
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
    driver.press("^Correct the payment")
    driver.find("textbox", "^Received").fill("2000")
    driver.press("^Received in cash")
    driver.sees("alertdialog", "Is this sum right")
    driver.look("correct-payment-unusual")
    rider.reads(r"has confirmed \$18.30 in cash")
    driver.find("textbox", "^Received").fill("20")
    driver.look("correct-payment")
    driver.press("^Received by transfer")
    rider.reads(r"has confirmed \$20.00 by transfer")
    driver.press("^Correct the payment")
    driver.press("^I have not been paid")
    rider.sees("heading", r"Pay the driver \$18.30")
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
    rider.press("^Correct this ride")
    rider.press("The ride took place", "switch")
    rider.sees("textbox", "^Fee")
    rider.press("^Send the sum")
    rider.reads("The ride did not take place")
    rider.press("^Withdraw the correction")
    expect(rider.page.get_by_text("Your correction waits")).to_be_hidden()
    rider.press("^Correct this ride")
    send_sum(rider, "6")
    rider.reads("Your correction waits")

    driver = town.app(node, **SMALL)
    driver.sees("button", "^Answer a correction")
    driver.look("correct-row")
    driver.press("^Answer a correction")
    sees_correction(driver, fare, "6.00")
    driver.look("correct-asked-of-driver")
    driver.press("^Agree to")
    rider.reads("both signed a correction")
    driver.press("^Back$")
    expect(driver.find("heading", "^Today")).to_contain_text("$6.00")
    expect(driver.find("button", "^Answer a correction")).to_be_hidden()


def a_boarding_taken_back(town):
    node, _, rider = booked(town)
    code = rider.boarding_code()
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


def a_dead_phone_at_the_pickup(town):
    """The passenger rides in a silent car, and looks at the app an hour later. The taximeter shows 24.60."""
    node, own, rider = booked(town, "--taximeter")
    node.run("ride", "arrive")
    rider.sees("heading", "^Your car is here")
    rider.page.close()
    node.stop()
    own.stop()
    rider = an_hour_later(town, own)
    rider.reads("Did you ride in AA-11")
    rider.fits_small(rider.find("button", "^No$"), rider.find("button", "^Yes, and it has ended"))
    has_no_main_button(rider)
    rider.look("correct-did-you-ride")
    rider.press("^Yes, and it has ended")
    rider.sees("heading", r"has ended about \$")
    rider.reads("has not reached the other phone")
    rider.look("correct-without-sum")

    driver = an_hour_later(town, node)
    driver.sees("button", "^State the sum")
    driver.look("correct-sum-missing")
    driver.press("^State the sum")
    driver.sees("heading", "What does this ride cost")
    send_sum(driver, "24.60", "correct-state-sum")
    rider.press(r"^Agree to \$24.60")
    rider.sees("heading", r"Pay the driver \$24.60")
    driver.press("^Received in cash")
    expect(driver.find("heading", "^Today")).to_contain_text("$24.60")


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
    driver.press("^Correct this ride")
    driver.press("The ride took place", "switch")
    send_sum(driver, "20")
    other = rider.find("region", "Another car of this ride: AA-11")
    expect(other).to_contain_text("The ride took place, in this car")
    has_no_main_button(rider)
    rider.look("correct-other-car")
    rider.press("^Do not agree")
    driver.reads("has declined your correction")
    driver.press("^Correct this ride")
    driver.find("textbox", "^Fee").fill("2")
    driver.press("^Send the sum")
    rider.press(r"^Agree to \$2.00")
    expect(other).to_contain_text("Corrected: $2.00")
    driver.reads("both signed a correction")


def in_the_earlier_car(town):
    """The rider gives a silent car up, and then sits in it. The second driver types its code, and starts."""
    first, own, rider = booked(town)
    earlier_code = rider.boarding_code()
    second = car(town, "BB-22", "--bootstrap", own.run("invite"))
    first.stop()
    rider.sees("button", "^I am in AA-11")
    rider.ask("POST", f"/v1/rides/{own.json('ride', 'show')['ride_id']}/leave")
    rider.reads("Before, it was AA-11")
    rider.boarding_code()
    second.begin("ride", "board", "--code", earlier_code)
    rider.reads("BB-22 has typed the code of AA-11")
    rider.fits_small(rider.find("button", "^I am in BB-22"), rider.find("button", "^I am in AA-11"))
    has_no_main_button(rider)
    rider.look("correct-earlier-code")
    second.run("ride", "board-unconfirmed")
    rider.press("^No, in AA-11")
    rider.sees("heading", "On the way")
    rider.sees("button", "^I am not in AA-11")
    second.watch(lambda event: event.get("state") == "cancelled", "events", "--after", "0")


if __name__ == "__main__":
    sums = [a_mistyped_sum, a_riders_correction, another_cars_correction]
    main([*sums, a_boarding_taken_back, in_the_earlier_car, a_dead_phone_at_the_pickup, a_forgotten_ride], __doc__)
