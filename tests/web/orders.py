"""The app's orders, with the nodes in the browsers: closed pages, drivers who cancel, and wrong cars.

    python3 tests/web/orders.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

from browsers import DEADLINE_S
from corrections import is_asked_which_car
from evening import SOUTH, ask, order_with_a_number, tap
from playwright.sync_api import expect
from stops import SMALL
from town import main

# Seconds then stand for the ten minutes of an order.
SHORTEN_DEADLINE = """() => {
    const stringify = JSON.stringify;
    JSON.stringify = (body, ...more) => stringify(body?.deadline_ms ? { ...body, deadline_ms: 8000 } : body, ...more);
}"""


def open_orders(rider):
    return rider.ask("GET", "/v1/orders")["items"]


def a_long_search(town):
    relay = town.relay()
    rider = town.phone(relay.link, viewport=SMALL)
    rider.locate()
    ask(rider, SOUTH)
    rider.page.close()
    rider.open()
    rider.reads("A closed page cannot look for cars")
    rider.look("orders-resumed")
    for _ in range(2):
        driver = town.driver(relay)
        rider.boarding_code()
        driver.run("offer", "--off")
        driver.run("ride", "cancel")
        rider.reads("The driver cancelled. The app looks for another car")
    rider.fits_small(rider.find("button", "Stop asking"))
    rider.look("orders-second-cancellation")
    rider.press("Stop asking")
    rider.press("^Done")
    assert open_orders(rider) == []

    rider.page.evaluate(SHORTEN_DEADLINE)
    ask(rider, SOUTH)
    (order,) = open_orders(rider)
    rider.page.goto("about:blank")
    town.driver(relay)
    rider.until(f"Date.now() > Date.parse('{order['deadline']}')")
    rider.open()
    rider.sees("heading", "Do you still need a car")
    assert open_orders(rider) == []
    expect(rider.page.get_by_text("The driver has cancelled")).to_be_hidden()
    rider.look("orders-lapsed")
    rider.press("Look again")
    rider.press("Ask for this ride")
    rider.sees("heading", "^Your car is")


def a_wrong_passenger(town):
    _, driver, ride = order_with_a_number(town)
    rider = ride.rider
    driver.press("Take this ride")
    wrong_code = "111111" if rider.boarding_code() == "000000" else "000000"
    rider.page.close()
    tap(driver, "I am here")
    driver.find("textbox", "Boarding code").fill(wrong_code)
    driver.press("Start the ride")
    driver.press("Drive without it")
    driver.reads("Only you have signed the start")
    driver.fits_small(driver.find("button", "Cancel ride"))
    driver.look("orders-on-his-word")
    rider.open()
    is_asked_which_car(rider, "AB 123 CD", "no car")
    rider.look("orders-aboard")
    rider.press("^In no car")
    driver.reads("You have the wrong passenger")
    expect(driver.find("button", "Finish the ride")).to_be_hidden()
    driver.look("orders-wrong-passenger")
    rider.reads("The app looks for another")
    rider.look("orders-after-the-no")
    assert driver.ask("GET", "/v1/state")["offer"] is None
    driver.press("My car is empty again")
    driver.sees("button", "Take this ride")
    for phone in (driver, rider):
        (first,) = (one for one in phone.ask("GET", "/v1/rides")["items"] if one["agreement"])
        assert (first["state"], first["claimed"]) == ("cancelled", None)


def a_dearer_car(town):
    """The only car cancels, and another one asks more than the rider has agreed to."""
    relay = town.relay()
    first = town.driver(relay)
    rider = town.phone(relay.link, viewport=SMALL)
    rider.book()
    rider.boarding_code()
    first.run("offer", "--off")
    first.run("ride", "cancel")
    rider.reads("The driver cancelled")
    town.driver(relay, "--tariff", "base=3.50,km=1.40,min=0.30,minimum=6.50,currency=USD")
    rider.reads("A car is .* away for")
    rider.page.reload()
    rider.reads("at most")
    rider.reads("The app looks until")
    rider.fits_small(rider.find("button", "^Ask this car"), rider.find("button", "Stop asking"))
    rider.look("orders-dearer-car")
    rider.press("^Ask this car")
    rider.boarding_code()
    assert [order["ride"]["fare"]["amount"] >= 650 for order in open_orders(rider)] == [True]


def with_silent_car(town):
    """A rider whose car's node has died at the pickup. The app asks after a minute, or later if no position came."""
    relay = town.relay()
    first = town.driver(relay, HAILMESH_DRIVER__VEHICLE__PLATE="AA-11")
    rider = town.phone(relay.link, viewport=SMALL)
    rider.book()
    rider.boarding_code()
    first.stop()
    expect(rider.find("heading", "^Which car are you in")).to_be_visible(timeout=(DEADLINE_S + 210) * 1000)
    is_asked_which_car(rider, "AA-11", "no car")
    rider.fits_small(rider.find("status", "Boarding code"))
    rider.look("orders-silent-car")
    return relay, rider


def in_a_silent_car(town):
    _, rider = with_silent_car(town)
    rider.press("^In AA-11")
    rider.sees("heading", "On the way")
    assert [order["order_state"] for order in open_orders(rider)] == ["in_progress"]


def a_second_car(town):
    """The dearer car that the rider takes for a silent one starts without the code, and claims its fare."""
    relay, rider = with_silent_car(town)
    rider.press("^In no car")
    rider.sees("heading", "No other car is free now")
    dearer = ("--tariff", "base=3.50,km=1.40,min=0.30,minimum=6.50,currency=USD")
    second = town.driver(relay, *dearer, HAILMESH_DRIVER__VEHICLE__PLATE="BB-22")
    rider.sees("button", "^Take this car")
    rider.look("orders-another-car")
    rider.press("^Take this car")
    rider.reads("Your car has changed. Before, it was AA-11")
    rider.boarding_code()
    rider.look("orders-car-changed")
    second.run("ride", "board-unconfirmed")
    is_asked_which_car(rider, "AA-11", "BB-22", "neither car")
    rider.look("orders-which-car")
    second.run("ride", "complete")
    second.run("ride", "end")
    rider.reads("BB-22 claims")
    is_asked_which_car(rider, "AA-11", "BB-22", "neither car")
    expect(rider.find("button", "^Agree to")).to_be_hidden()
    rider.look("orders-claim-in-doubt")
    rider.press("^In BB-22")
    rider.press("^Agree to")
    rider.sees("heading", "Pay the driver")
    rider.reads("BB-22")
    rider.look("orders-pay-second-car")


if __name__ == "__main__":
    main([a_long_search, a_dearer_car, a_wrong_passenger, in_a_silent_car, a_second_car], __doc__)
