"""A next ride on three small phones. The arguments are those of phone.py."""

from playwright.sync_api import expect
from town import main

SMALL = {"viewport": {"width": 360, "height": 640}}
CONSENT = "My driver may offer a next ride"


def board(driver, rider):
    """Returns the ride as its driver has it."""
    code = rider.boarding_code()
    ride = driver.ask("GET", "/v1/state")["rides"][0]["ride_id"]
    driver.ask("POST", f"/v1/rides/{ride}/arrive")
    driver.ask("POST", f"/v1/rides/{ride}/board", {"code": code})
    rider.sees("heading", "On the way")
    return driver.ask("GET", f"/v1/rides/{ride}")


def one_tap(town):
    relay = town.relay()
    driver = town.phone_driver(relay, **SMALL)
    first = town.phone(relay.link, **SMALL)
    first.choose("Ash Street")
    first.press("Ask for this ride")
    driver.press("Take this ride")
    drop = board(driver, first)["drop"]

    second = town.phone(relay.link, **SMALL)
    second.choose("Ash Street")
    second.reads("finishing another ride")
    second.look("next-quote")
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
    driver.sees("button", "Go online")


if __name__ == "__main__":
    main([one_tap], __doc__)
