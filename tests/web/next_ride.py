"""Next rides, a delayed car and the meter on small phones. The arguments are those of phone.py."""

from playwright.sync_api import expect
from town import AT, main

SMALL = {"viewport": {"width": 360, "height": 640}}
CONSENT = "My driver may offer a next ride"
QUESTION = "May your driver line up a next ride"

NOTE_IF_OFF = """button => {
    new MutationObserver(() => (window.wasOff = true)).observe(button, { attributeFilter: ['disabled'] });
    window.noted = button;
}"""


def board(driver, rider):
    """Returns the ride as its driver has it."""
    code = rider.boarding_code()
    ride = driver.ask("GET", "/v1/state")["rides"][0]["ride_id"]
    driver.ask("POST", f"/v1/rides/{ride}/arrive")
    driver.ask("POST", f"/v1/rides/{ride}/board", {"code": code})
    rider.sees("heading", "On the way")
    return driver.ask("GET", f"/v1/rides/{ride}")


def answer(rider, button):
    rider.press(button)
    expect(rider.find("group", QUESTION)).to_be_hidden()


def asked_once(town):
    """A rider who does not answer gives no consent, and either answer outlasts the page."""
    relay = town.relay()
    town.driver(relay)
    for button, is_allowed in (("^Allow this", True), ("^Do not allow", False)):
        rider = town.phone(relay.link, **SMALL)
        rider.choose("Ash Street")
        rider.press("Options")
        expect(rider.find("switch", CONSENT)).not_to_be_checked()
        rider.press("Hide")
        rider.sees("group", QUESTION)
        rider.fits_small(rider.find("button", "Ask for this ride"), rider.page.get_by_text(QUESTION))
        rider.look("next-question")
        assert rider.ask("GET", "/v1/preferences")["next_ride"] is None
        answer(rider, button)

        rider.page.reload()
        rider.choose("Ash Street")
        expect(rider.find("group", QUESTION)).to_be_hidden()
        assert rider.ask("GET", "/v1/preferences")["next_ride"] is is_allowed
        rider.press("Options")
        expect(rider.find("switch", CONSENT)).to_be_checked(checked=is_allowed)


def one_tap(town):
    relay = town.relay()
    driver = town.phone_driver(relay, **SMALL)
    first = town.phone(relay.link, **SMALL)
    first.choose("Ash Street")
    answer(first, "^Allow this")
    first.press("Ask for this ride")
    driver.press("Take this ride")
    drop = board(driver, first)["drop"]

    second = town.phone(relay.link, **SMALL)
    second.choose("Ash Street")
    second.reads("finishing another ride")
    second.look("next-quote")
    answer(second, "^Allow this")
    second.press("Options")
    expect(second.find("switch", CONSENT)).to_be_checked()
    second.press(CONSENT, "switch")
    second.look("next-consent")
    second.press("Ask for this ride")
    driver.sees("button", "^Take next ride")
    driver.fits_small(driver.find("button", "^Take next ride"), map_share=0.5)
    driver.look("next-request")
    driver.press("^Take next ride")
    driver.reads("Your next ride is agreed")
    second.reads("Your driver is finishing another ride first")
    second.sees("heading", "^Your car is about")
    second.look("next-waiting")
    assert second.drawn()["cars"] == []
    assert second.ask("GET", "/v1/preferences")["next_ride"] is False

    driver.move(drop["lat"], drop["lon"])
    driver.press("The next ride is my last", "switch")
    driver.look("next-agreed")
    ride = driver.ask("GET", "/v1/state")["rides"][-1]["ride_id"]
    driver.ask("POST", f"/v1/rides/{ride}/complete", {})
    driver.reads("You have a new ride")
    driver.look("next-collect")
    driver.press("^Later")
    second.press("Cancel ride")
    second.press("^Yes|^Cancel")
    driver.reads("The rider has cancelled")
    first.press("^Agree")
    driver.sees("button", "Go online")


def with_two_rides(town):
    """Returns the relay, a driver, its passenger with the drop-off, and the node of a rider who waits there."""
    relay = town.relay()
    driver = town.phone_driver(relay, **SMALL)
    passenger = town.phone(relay.link, **SMALL)
    passenger.choose("Ash Street")
    answer(passenger, "^Allow this")
    passenger.press("Ask for this ride")
    driver.press("Take this ride")
    drop = board(driver, passenger)["drop"]
    return relay, driver, passenger, drop


def a_toll_in_the_background(town):
    """The passenger walks off without answering a toll, and signs it while the next rider is on board."""
    relay, driver, passenger, drop = with_two_rides(town)
    door = f"{drop['lat']},{drop['lon']}"
    third = town.node("rider", "--at", door, "--bootstrap", relay.run("invite"))
    third.watch(lambda offers: offers.get("finishing"), "offers", "--near", door, "--watch")
    assert "finishing another ride" in third.run("offers", "--near", door)
    third.run("order", "place", "guest", "--from", door, "--to", AT)
    driver.reads("Pickup near")
    driver.press("^Take next ride")
    third.watch(lambda entry: entry["state"] == "en_route", "order", "feed")
    assert "the car is finishing another ride" in third.run("order", "show", "guest")
    third.run("ride", "say", "Blue door")
    driver.sees("button", "^Your next ride is agreed.*1 new")
    driver.fits_small(driver.find("button", "^Your next ride is agreed"))
    driver.look("toll-next-card")
    driver.press("^Your next ride is agreed")
    driver.reads("Blue door")
    driver.sees("button", "Cancel the next ride")
    driver.sees("switch", "The next ride is my last")
    driver.look("toll-next-page")
    driver.press("^Back")

    driver.move(drop["lat"], drop["lon"])
    driver.add_toll("250")
    driver.press("Finish the ride")
    driver.sees("heading", "^You asked for")
    driver.move(drop["lat"] + 0.001, drop["lon"])
    driver.sees("heading", "^Pick up")
    driver.fits_small(driver.find("button", "^Your bill of .* waits for an answer"))
    driver.move(drop["lat"], drop["lon"])
    driver.look("toll-background")
    driver.press("I am here")
    driver.find("textbox", "^Boarding code").fill(third.json("order", "show", "guest")["ride"]["boarding_code"])
    driver.press("Start the ride")
    driver.sees("button", "Finish the ride")
    driver.look("toll-second-ride")

    passenger.press("^Agree")
    passenger.sees("heading", "Pay the driver")
    driver.sees("button", "to collect")
    first = driver.ask("GET", "/v1/rides")["items"][-1]
    assert first["cost"]["amount"] == first["fare"]["amount"] + 250, first
    assert "valid receipt" in passenger.saved_receipt(third)


def at_the_door(town):
    """Returns a driver at the drop-off, its passenger, that place, and the node of the rider whose ride is next."""
    relay, driver, passenger, drop = with_two_rides(town)
    door = f"{drop['lat']},{drop['lon']}"
    waiting = town.node("rider", "--at", door, "--bootstrap", relay.run("invite"))
    waiting.run("order", "place", "guest", "--from", door, "--to", AT)
    driver.press("^Take next ride")
    waiting.watch(lambda entry: entry["state"] == "en_route", "order", "feed")
    driver.move(drop["lat"], drop["lon"])
    return driver, passenger, drop, waiting


def a_toll_at_the_door(town):
    """The next rider writes while the bill is open, and the passenger agrees before the car drives on."""
    driver, passenger, _, third = at_the_door(town)
    driver.add_toll("250")
    driver.press("Finish the ride")
    driver.sees("heading", "^You asked for")
    third.run("ride", "say", "Blue door")
    driver.fits_small(driver.find("button", r"^Correct the toll.*\$2.50"), driver.find("button", "next rider"))
    driver.look("door-bill-open")

    passenger.sees("button", "^Agree")
    passenger.look("door-bill")
    passenger.press("^Agree")
    driver.sees("heading", "Collect the fare")
    first = driver.ask("GET", "/v1/rides")["items"][-1]
    driver.reads(f"{(first['fare']['amount'] + 250) / 100:.2f}")
    driver.look("door-collect")
    driver.take_payment()
    driver.sees("heading", "^Pick up")
    driver.fits_small(driver.page.get_by_text("Blue door"), driver.find("button", "I am here"))
    driver.look("door-message")


def billed_with_a_next_ride(town):
    """Returns a driver at the checkout of an unsigned bill, and the node of the rider whose ride is next."""
    driver, _, _, waiting = at_the_door(town)
    driver.press("Finish the ride")
    driver.reads("You have a new ride")
    expect(driver.find("button", "^Later")).to_be_enabled()
    return driver, waiting


def news_at_the_checkout(town):
    """The next rider cancels, and another asks. The driver reads both, and the request stops no tap on the checkout."""
    driver, waiting = billed_with_a_next_ride(town)
    waiting.run("order", "cancel", "guest")
    driver.reads("Your next ride is cancelled")
    driver.fits_small(driver.find("button", "Received in cash"), driver.page.get_by_text("Your next ride is cancelled"))
    driver.look("checkout-next-cancelled")

    ride = driver.ask("GET", "/v1/plan")["items"][0]
    driver.ask("POST", f"/v1/rides/{ride['ride_id']}/end")
    driver.sees("button", "Something is wrong")
    expect(driver.find("button", "Received in cash")).to_be_enabled()
    driver.find("button", "Received in cash").evaluate(NOTE_IF_OFF)
    drop = driver.ask("GET", f"/v1/rides/{ride['ride_id']}")["drop"]
    waiting.run("order", "place", "second", "--from", f"{drop['lat']},{drop['lon']}", "--to", AT)
    driver.reads("Someone wants a ride")
    assert driver.page.evaluate("window.noted.isConnected && !window.wasOff")
    driver.press("Received in cash")
    driver.sees("button", "Take this ride")


def later_during_a_reading(town):
    """What the page has begun to read before the tap on Later does not bring the checkout back."""
    driver, _ = billed_with_a_next_ride(town)
    driver.hold("/v1/earnings")
    driver.until("window.held.length === 1")
    driver.press("^Later")
    driver.until("window.held.length === 2")
    driver.page.evaluate("window.held[0]()")
    driver.until("window.held.length === 3")
    driver.page.evaluate("window.held[1]()")
    driver.sees("heading", "^Pick up")


def later_as_the_next_rider_cancels(town):
    """The next ride ends between the tap on Later and the page's next reading."""
    driver, waiting = billed_with_a_next_ride(town)
    driver.hold("/v1/plan")
    driver.until("window.held.length === 1")
    driver.press("^Later")
    waiting.run("order", "cancel", "guest")
    driver.page.evaluate("window.release()")
    driver.reads("The rider has cancelled")
    driver.sees("button", "^Your bill of .* waits for an answer")


def off_as_the_checkout_opens(town):
    """The car drives on while the page still reads the rest of what its node knows."""
    driver, _, drop, _ = at_the_door(town)
    ride = driver.ask("GET", "/v1/plan")["items"][0]["ride_id"]
    driver.hold("/v1/hours")
    driver.until("window.held.length === 1")
    driver.ask("POST", f"/v1/rides/{ride}/complete", {})
    driver.page.evaluate("window.held[0]()")
    driver.until("document.querySelector('.sheet.checkout')")
    driver.move(drop["lat"] + 0.001, drop["lon"])
    driver.page.evaluate("window.release()")
    driver.sees("heading", "^Pick up")


def a_delayed_car(town):
    """The passenger's new destination makes the car late for its next rider."""
    relay, driver, passenger, _ = with_two_rides(town)
    rider = town.phone(relay.link, **SMALL)
    rider.choose("Ash Street")
    rider.press("Ask for this ride")
    driver.press("^Take next ride")
    rider.reads("Your driver is finishing another ride first")

    ride = passenger.ask("GET", "/v1/state")["rides"][0]["ride_id"]
    route = {"via": [], "to": {"lat": 40.7985, "lon": -73.9855}}
    total = passenger.ask("POST", f"/v1/rides/{ride}/change-quote", route)["total"]["amount"]
    passenger.ask("POST", f"/v1/rides/{ride}/change", {**route, "total": total})
    driver.press("^Accept")
    rider.sees("heading", r"^Your car is about \d+ min late")
    rider.look("next-delayed")
    rider.press("Find another car")
    rider.sees("heading", "^No other car is free now")
    rider.look("next-no-other")
    rider.press("^Give .* up")
    rider.reads("The app looks for another")
    town.driver(relay)
    rider.sees("heading", "^Your car is(?!.* late)")


def by_the_meter(town):
    """A request without a destination, whose rider is never in the car."""
    relay = town.relay()
    driver = town.phone_driver(relay, **SMALL)
    node = town.node("rider", "--bootstrap", relay.run("invite"))
    rider = town.app(node, **SMALL)
    node.begin("ride", "request", "--from", AT)
    driver.sees("heading", "^By the meter.*at most")
    driver.look("meter-request")
    driver.press("Take this ride")
    ride = board(driver, rider)
    for phone, screen in ((driver, "meter-driver"), (rider, "meter-rider")):
        phone.reads("By the meter: .* so far")
        phone.look(screen)
    driver.ask("POST", f"/v1/rides/{ride['ride_id']}/complete", {})
    rider.reads("By the meter, at most")
    rider.look("meter-bill")
    rider.press("^Agree")
    rider.press("^Done")
    driver.take_payment()

    rider.book(driver)
    driver.sees("heading", "^Pick up")
    ride = driver.ask("GET", "/v1/plan")["items"][0]["ride_id"]
    rider.boarding_code()
    node.stop()
    for step, body in (("board-unconfirmed", None), ("complete", {}), ("end", None)):
        driver.ask("POST", f"/v1/rides/{ride}/{step}", body)
    node.start()
    rider.press("I was not in this car")
    rider.look("deny-question")
    rider.press("I was not, and need no car")
    rider.sees("heading", "^Where to")
    assert node.json("order", "list")["items"] == []


if __name__ == "__main__":
    tolls = [a_toll_in_the_background, a_toll_at_the_door]
    races = [news_at_the_checkout, later_during_a_reading, later_as_the_next_rider_cancels, off_as_the_checkout_opens]
    main([asked_once, one_tap, *tolls, *races, a_delayed_car, by_the_meter], __doc__)
