"""A co-op in two browsers, each with a node of its own.

    python3 tests/web/coop.py PROGRAM FOLDER BUNDLE PICTURES

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import csv
import re

from playwright.sync_api import expect
from town import main

NAME, PLATE, COOP = "Driver One", "AB 123 CD", "Harbour Taxi Co-op"
ADDRESS, HOURS = "12 <b>Harbour</b> Road", "Weekdays, 9 to 17"
COMPLAINT = "The driver was <b>rude</b>."
# A valid key, that of the first test vector of RFC 8032.
OTHER_KEY = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"


def back(phone, is_guarded=True):
    """The browser's own button."""
    phone.page.evaluate("history.back(); new Promise(done => addEventListener('popstate', () => done()))")
    phone.until(f"history.state.{'isGuard' if is_guarded else 'isBelowGuard'}")


def speak_plainly(*phones):
    for phone in phones:
        name = phone.ask("GET", "/v1/rides")["items"][0]["name"]
        jargon = rf"(?i){name}|[0-9a-f]{{16}}|\b(?:key|node|relay|credential|sign(?:s|ed|ature))\b"
        assert re.findall(jargon, phone.page.inner_text("#screen")) == []


def enrol(town, coop):
    """From the poster to the first shift."""
    driver = town.phone(coop.link)
    driver.press("^Drive$", "link")
    driver.sees("heading", f"^Drive with {COOP}")
    expect(driver.find("button", "Go online")).to_be_hidden()
    for field, text in {"Full name": NAME, "driving licence": "L-4711", "Plate": PLATE, "Colour": "White"}.items():
        driver.find("textbox", field).fill(text)
    driver.find("textbox", "phone number").fill("+1 (212) 555-0142")
    driver.look("coop-enrol")
    driver.press("Send and get my code")
    code = driver.find("status", "Your code").inner_text()
    driver.reads(ADDRESS)
    driver.reads(HOURS)
    expect(driver.find("link", f"^Call {COOP}")).to_have_attribute("href", "tel:5550100")
    driver.look("coop-code")
    coop.approve(code)
    driver.press("Go online")
    driver.reads("You are online")
    assert "Riders do not ask you" not in driver.page.inner_text("main")
    driver.look("coop-online")
    return driver


def hail(rider, driver):
    """The page is open already when the sticker is scanned."""
    rider.reads(COOP)
    rider.page.goto(driver.ask("GET", "/v1/coop")["member"]["sticker"]["link"])
    rider.reads("only the car whose sticker you scanned")
    rider.locate()
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.sees("heading", "^Elm Street")
    back(rider, is_guarded=False)
    rider.press("^From")
    rider.press("Choose on the map")
    back(rider)
    rider.sees("button", "Choose on the map")
    back(rider, is_guarded=False)
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.reads("^This car the driver must agree")
    rider.look("coop-hail")
    rider.press("Ask for this ride")
    driver.press("Take this ride")

    rider.sees("heading", "Is this the car in front of you")
    card = rider.find("region", "Your driver")
    expect(card).to_contain_text(re.compile(f"{NAME}.*Member of {COOP}.*{PLATE}"))
    rider.until("document.querySelector('img[alt=\"Photograph of the driver\"]')?.naturalWidth > 0")
    expect(rider.find("status", "Boarding code")).to_be_hidden()
    rider.look("coop-compare")
    rider.press("^Yes")


def ride(rider, driver, coop):
    driver.press("I am here")
    rider.sees("heading", "^Your car is here")
    expect(rider.find("link", "^Call")).to_have_attribute("href", "tel:+12125550142")
    rider.page.reload()
    rider.press("Cancel ride")
    for phone in (rider, rider, rider, driver, driver):
        back(phone)
    rider.sees("heading", "^Your car is here")
    speak_plainly(rider, driver)
    rider.look("coop-here")
    rider.fits_small(rider.find("status", "Boarding code"), rider.find("link", "^Call"), map_share=1 / 3)
    code = rider.boarding_code()
    rider.press("^Emergency")
    expect(rider.find("link", "^Call")).to_have_attribute("href", "tel:5550112")
    expect(rider.find("link", "^Complaints")).to_have_attribute("href", "tel:5550199")
    expect(rider.find("region", "Your driver")).to_contain_text(NAME)
    rider.press("Back")
    driver.find("textbox", "^Boarding code").fill(code)
    driver.press("Start the ride")
    driver.press("Finish the ride")
    rider.press("^Agree")
    driver.sees("heading", "Collect the fare")
    speak_plainly(rider, driver)
    driver.take_payment()
    rider.sees("heading", "^Paid")
    speak_plainly(rider, driver)
    rider.press("^Receipt")
    expect(rider.find("article", "Receipt")).to_contain_text(re.compile(rf"{COOP}.*Distance [\d.]+ km.*Duration 1 min"))
    rider.look("coop-receipt")
    assert "valid receipt" in rider.saved_receipt(coop)
    back(rider)


def afterwards(rider, driver, coop):
    """A favourite, a complaint, and the driver's statement."""
    rider.press("^Receipt")
    rider.press("^Favourite")
    rider.reads("A favourite is asked first")
    rider.press("Back")
    rider.look("coop-finished")
    rider.press("^Something is wrong")
    rider.look("coop-help")
    rider.press("Complain to the co-op")
    rider.find("textbox", "What happened").fill(COMPLAINT)
    rider.press("Send to the co-op")
    rider.reads("The co-op has your complaint")
    (filed,) = coop.json("coop", "complaints")["complaints"]
    assert (filed["text"], filed["signed"]) == (COMPLAINT, True), filed
    rider.press("Back")
    rider.sees("heading", "^Something is wrong")
    rider.press("Back")
    rider.press("^Done")
    rider.sees("heading", "^Where to")
    expect(rider.find("link", "^Drive$")).to_be_hidden()
    expect(rider.page.get_by_text("sticker")).to_be_hidden()
    rider.press("Menu")
    rider.press("My drivers", "link")
    rider.reads(NAME)

    driver.press("^Earnings")
    with driver.page.expect_download() as saved:
        driver.press("Save a statement")
    rows = list(csv.DictReader(saved.value.path().read_text(encoding="utf-8-sig").splitlines()))
    paid, total = rows
    assert paid["receipt"] and paid["amount"] == total["amount"] != "0.00", rows
    driver.press("Back")


def no_car(rider, driver):
    """The rider waits at the co-op's price, and the only driver declines."""
    driver.press("Go offline")
    rider.press("Back")
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.reads("The co-op's price")
    price = rider.page.locator(".price").inner_text()
    expect(rider.page.get_by_role("textbox")).to_have_count(0)
    rider.look("coop-no-car")
    rider.press("Wait for a car")
    rider.sees("heading", "^Looking for cars")
    driver.press("Go online")
    driver.sees("heading", f"^{re.escape(price)}$")
    driver.reads("Pickup near Midtown")
    driver.press("Decline")
    rider.sees("heading", "^No driver has taken the ride yet")
    expect(rider.find("link", f"^Call {COOP}")).to_have_attribute("href", "tel:5550100")
    rider.look("coop-declined")
    rider.press("Stop asking")
    rider.press("Look again")


def revoked_on_the_way(rider, driver, coop):
    rider.press("Ask for this ride")
    driver.press("Take this ride")
    rider.reads(f"Member of {COOP}")
    coop.revoke(PLATE, "Two complaints in a week")
    rider.reads("no longer a member. Do not get in")
    expect(rider.page.get_by_text("Member of Harbour")).to_be_hidden()
    rider.look("coop-driver-revoked")
    rider.press("Cancel ride")
    rider.press("^Yes, cancel")
    rider.reads("It costs nothing")
    expect(rider.page.get_by_text("no longer a member")).to_be_hidden()


def from_the_link_to_a_revocation(town):
    office = ["--office-address", ADDRESS, "--office-hours", HOURS, "--office-number", "555-0100"]
    coop = town.coop("--emergency", "5550112", "--complaints", "5550199", *office, name=COOP)
    driver = enrol(town, coop)
    rider = town.phone(coop.link)
    hail(rider, driver)
    ride(rider, driver, coop)
    afterwards(rider, driver, coop)
    no_car(rider, driver)
    revoked_on_the_way(rider, driver, coop)
    rider.context.close()

    stranger = town.phone(f"{coop.url}/#{OTHER_KEY}")
    stranger.sees("heading", "This link does not fit this site")
    stranger.look("coop-other-key")
    driver.sees("heading", "Your membership is revoked")
    driver.reads("Two complaints in a week")
    driver.look("coop-revoked")
    assert driver.ask("GET", "/v1/state")["state"] == "offline"


if __name__ == "__main__":
    main([from_the_link_to_a_revocation], __doc__)
