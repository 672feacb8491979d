"""A co-op whose cars charge by the taximeter, on two small phones: the rider reads an estimate, and signs the sum.

    python3 tests/web/taximeter.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem.
"""

import re

from desk import choose
from playwright.sync_api import expect
from stops import start_ride
from town import WAITING_MAP_SHARE, main

SMALL = {"viewport": {"width": 360, "height": 640}}
ABOUT = re.compile(r"About \$\d+\.\d\d, by the taximeter")


def coop_with_taximeters(town):
    coop = town.coop("--tariff", "base=2.50,km=1.20,min=0.30,minimum=5.00")
    coop.stop()
    draft = next(coop.home.rglob("coop.toml"))
    draft.write_text(draft.read_text().replace("# taximeter = true", "taximeter = true"))
    coop.run("coop", "sign", "--root-key", str(coop.root_key))
    coop.start()
    return coop


def reads_no_agreed_price(phone):
    expect(phone.page.get_by_text(re.compile("agreed price", re.IGNORECASE))).to_have_count(0)


def about_and_the_sum(town):
    coop = coop_with_taximeters(town)
    driver = town.member(coop, **SMALL)
    driver.press("Go online")
    driver.reads("You are online")

    rider = town.phone(coop.link, **SMALL)
    rider.choose()
    rider.fits_small(rider.page.get_by_text(re.compile(r"^about \$")), rider.find("button", "Ask for this ride"))
    expect(rider.page.get_by_text(ABOUT)).to_be_visible()
    rider.look("taximeter-quote")
    rider.press("Ask for this ride")
    driver.sees("button", "Take this ride")
    rider.reads(r"· about \$")
    driver.reads("by the taximeter")
    driver.look("taximeter-request")
    driver.press("Take this ride")
    rider.boarding_code()
    rider.reads("Member of")
    expect(rider.page.locator("img.coop-photo")).to_be_visible()
    rider.is_brief(WAITING_MAP_SHARE)
    rider.look("taximeter-waiting")
    driver.press("I am here")
    rider.sees("heading", "^Your car is here")
    rider.is_brief(WAITING_MAP_SHARE)
    start_ride(driver, rider.boarding_code())
    rider.sees("heading", "On the way")
    expect(rider.page.get_by_text(ABOUT)).to_be_visible()
    rider.look("taximeter-on-the-way")

    driver.press("Finish the ride")
    driver.sees("heading", "What does the taximeter show")
    driver.type_sum("173000")
    driver.press("^Send the bill")
    driver.sees("alertdialog", "Is this sum right")
    driver.look("taximeter-unusual")
    driver.press("Correct it")
    for _ in "00":
        driver.press("Delete the last digit")
    driver.fits_small(driver.find("textbox", "^Taximeter"), driver.find("button", r"^Send the bill: \$17.30"))
    driver.look("taximeter-keypad")
    driver.press("^Send the bill")

    rider.reads("The estimate was")
    rider.reads("AB 123 CD")
    rider.reads("over one and a half times")
    rider.fits_small(rider.find("button", "^Agree"))
    rider.look("taximeter-bill")
    reads_no_agreed_price(rider)
    rider.press("^Agree")
    rider.sees("heading", "Pay the driver")
    rider.look("taximeter-pay")
    expect(driver.find("region", "In cash")).to_contain_text("$17.30")
    driver.look("taximeter-collect")
    for phone in (rider, driver):
        reads_no_agreed_price(phone)
    verified = rider.saved_receipt(coop)
    assert "taximeter" in verified and "17.30 USD" in verified, verified

    clerk = town.phone(coop.run("coop", "clerk", "link", "One"), **SMALL)
    clerk.press("^Tap for sound")
    clerk.page.keyboard.press("F2")
    choose(clerk, "Birch Street", "Birch Street")
    choose(clerk, "Elm Street", "Elm Street")
    clerk.page.get_by_text(ABOUT).scroll_into_view_if_needed()
    clerk.look("taximeter-desk")


if __name__ == "__main__":
    main([about_and_the_sum], __doc__)
