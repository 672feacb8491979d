"""In each state of a ride, every action that the node lists has a button on a phone of 360 by 640.

    python3 tests/web/buttons.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map. Exits with 1 at the first thing that is wrong.
"""

import re

from corrections import an_hour_later, booked, car
from playwright.sync_api import expect
from stops import start_ride
from taximeter import SMALL
from town import AT, UNCOVERED, WAITING_MAP_SHARE, main

# The names of the controls that carry each action out, or lead to its question or its form.
CONTROLS = {
    "accept": "Take this ride|Agree",
    "decline": "Decline|Do not agree|Withdraw the correction",
    "counter": "Propose another fare",
    "arrive": "I am here",
    "board": "Start the ride|Send the code",
    "board-unconfirmed": "Start without a code|Drive without it",
    "confirm-boarding": "In AA-11|I am in|I was in AA-11",
    "deny-boarding": "In no car|I am not in|I was not in",
    "change": "Change the route",
    "accept-change": "Accept",
    "decline-change": "Decline",
    "complete": "Finish the ride|Send the bill|Correct the toll",
    "withdraw-bill": "Drive on",
    "end": "End without|I rode in",
    "end-as-agreed": "End the ride, and agree|I rode in",
    "cancel": "Cancel ride|Stop asking",
    "leave": "Find another car|In no car|Stop asking",
    "no-show": "Rider did not come|The car did not come",
    "paid": "Received in cash|Collect the fare|Record a payment",
    "refund": "I have given back|Record a refund",
    "confirm-refund": "I have got",
    "correct": "Correct the sum|The sum is wrong|The fee is wrong",
    "correct-payment": "Correct the payment|The payment is wrong",
    "tip": "Other",
    "rate": "5 stars",
    "dispute": "Send to the (driver|rider)",
    "messages": "Message",
}
# Each opens a screen with further controls, from which Back returns.
LISTS = "^(Help|Something is wrong|Receipt)$"

IN_SIGHT = f"""mayScroll => [...document.querySelectorAll('main :is(button, input)')]
    .filter(control => {{
        if (mayScroll) control.scrollIntoView({{ block: 'center' }});
        return control.checkVisibility() && ({UNCOVERED})(control);
    }})
    .map(control => (control.ariaLabel ?? control.innerText).replace(/\\s+/g, ' ').trim())"""


def controls_in_sight(phone, may_scroll):
    return set(phone.page.evaluate(IN_SIGHT, may_scroll))


def reachable_controls(phone):
    """What the screen shows, what its handle reveals, and what the lists among those have."""
    names = controls_in_sight(phone, may_scroll=False)
    has_handle = "More" in names
    if has_handle:
        phone.expand()
        names |= controls_in_sight(phone, may_scroll=True)
    for name in [name for name in names if re.match(LISTS, name)]:
        if has_handle:
            phone.expand()
        phone.press(f"^{name}$")
        expect(phone.page.locator(".page h1")).to_be_visible()
        expect(phone.page.get_by_text("Loading…")).to_be_hidden()
        names |= controls_in_sight(phone, may_scroll=True)
        phone.press("^Back$")
        expect(phone.page.locator(".sheet")).to_be_visible()
    if phone.page.locator(".handle[aria-expanded=true]").count():
        phone.press("^More$")
    return names


def offers_all_actions(phone, heading, picture):
    """Waits for the screen with this heading, and for the page to have read the node's list."""
    phone.sees("heading", heading)
    ride = phone.page.evaluate("async () => (await import('/app/store.js')).state.ride.ride_id")
    actions = phone.ask("GET", f"/v1/rides/{ride}/details")["actions"]
    phone.page.evaluate("async () => (await import('/app/actions/refresh.js')).refresh()")
    phone.look(f"buttons-{picture}")
    # The picture has changed the size of the page, which the page hears of only later.
    phone.page.evaluate("dispatchEvent(new Event('resize'))")
    names = reachable_controls(phone)
    # A periodic STATUS may end an action meanwhile, as when it brings the boarding secret.
    still_listed = phone.ask("GET", f"/v1/rides/{ride}/details")["actions"]
    actions = [action for action in actions if action in still_listed]
    missing = [action for action in actions if not any(re.match(CONTROLS[action], name) for name in names)]
    assert actions and not missing, f"{picture}: {missing} of {actions} are not among {names}"


def waits_briefly(rider):
    rider.is_brief(WAITING_MAP_SHARE)
    row = [rider.find("button", name) for name in ("^Message", "^Share", "^Cancel")]
    assert len({button.bounding_box()["y"] for button in row}) == 1
    rider.fits_small(*row, rider.page.locator(".plate"), rider.find("status", "Boarding code"))


def an_ordinary_ride(town):
    node = car(town, "AA-11", "--accept", "ask")
    driver = town.app(node, **SMALL)
    driver.press("Use my position")
    rider = town.app(town.node("rider", "--at", AT, "--bootstrap", node.run("invite")), **SMALL)
    rider.choose()
    rider.press("Ask for this ride")
    offers_all_actions(driver, r"^\$", "request")
    offers_all_actions(rider, "^Asking", "asking")
    driver.press("Take this ride")
    code = rider.boarding_code()
    offers_all_actions(rider, "^Your car is", "waiting")
    waits_briefly(rider)
    offers_all_actions(driver, "^Pick up", "pickup")

    driver.press("I am here")
    offers_all_actions(rider, "^Your car is here", "here")
    waits_briefly(rider)
    driver.sees("button", "Start the ride")
    offers_all_actions(driver, "^Pick up", "boarding")
    driver.is_brief()
    start_ride(driver, code)
    offers_all_actions(rider, "^On the way", "riding")
    offers_all_actions(driver, "destination", "trip")

    driver.add_toll("200")
    driver.press("Finish the ride")
    offers_all_actions(rider, "^The driver asks", "bill")
    offers_all_actions(driver, "^You asked for", "billed")
    rider.press("^Do not agree")
    offers_all_actions(rider, "^On the way", "bill-declined")
    offers_all_actions(driver, "did not agree", "declined")
    driver.press("^Send the bill")
    rider.press("^Agree")
    offers_all_actions(rider, "Pay the driver", "pay")
    offers_all_actions(driver, "^Collect the fare", "collect")
    driver.press("Received in cash")
    offers_all_actions(rider, "^Paid", "paid-rider")
    offers_all_actions(driver, "^Paid", "paid-driver")
    node.run("ride", "correct", "--total", "9.00", "--extra", "0")
    rider.reads("The driver owes you")
    rider.press("^Close")
    rider.press("^Close")
    offers_all_actions(rider, "^The driver owes you", "owed-rider")
    offers_all_actions(driver, "^You owe the rider", "owed-driver")
    driver.press("^I have given back")
    offers_all_actions(rider, "^Settled", "refunded-rider")
    driver.press("^Done")
    offers_all_actions(driver, "^Today", "home")


def setbacks(town):
    """A start without the code, a change of the route, a claim, a correction, and a cancelled ride."""
    node, own, rider = booked(town)
    driver = town.app(node, **SMALL)
    driver.expand()
    driver.press("^Start without a code")
    driver.press("^Yes, start")
    offers_all_actions(rider, "^Which car", "which-car")
    offers_all_actions(driver, "destination", "on-his-word")
    rider.press("^In AA-11")
    rider.sees("button", "^I am not in")
    offers_all_actions(rider, "^On the way", "on-her-word")

    ride = own.json("ride", "show")["ride_id"]
    node.run("offer", "--accept", "ask")
    route = {"via": [], "to": {"lat": 40.7985, "lon": -73.9855}}
    total = rider.ask("POST", f"/v1/rides/{ride}/change-quote", route)["total"]["amount"]
    rider.ask("POST", f"/v1/rides/{ride}/change", {**route, "total": total})
    offers_all_actions(driver, "asks for a change", "change")
    driver.press("^Decline")

    node.run("ride", "complete", "--extra", "2")
    node.run("ride", "end")
    offers_all_actions(rider, "^The ride has ended", "claim")
    offers_all_actions(driver, "^Collect", "claim-driver")
    node.run("ride", "correct", "--total", "30", "--sure")
    rider.reads("The driver corrects this ride")
    offers_all_actions(rider, "^The ride has ended", "correction")
    driver.reads("Your correction waits")
    offers_all_actions(driver, "^Collect", "correction-driver")
    rider.press("^Agree to")
    rider.press("^Done")
    driver.take_payment()

    rider.book(driver)
    rider.boarding_code()
    rider.press("^Cancel ride")
    rider.press("^Yes, cancel")
    offers_all_actions(rider, "^You have cancelled", "cancelled")
    offers_all_actions(driver, "^Today", "cancelled-driver")


def an_hour_too_late(town):
    """The driver has waited for an hour, and the rider's app asks about a car that it cannot reach."""
    node, own, rider = booked(town)
    node.run("ride", "arrive")
    rider.sees("heading", "^Your car is here")
    rider.page.close()
    node.stop()
    own.stop()
    rider = an_hour_later(town, own)
    offers_all_actions(rider, "^Which car", "overdue")
    rider.page.close()
    own.stop()

    driver = an_hour_later(town, node)
    driver.fits_small(driver.find("button", "^Rider did not come"))
    offers_all_actions(driver, "^Pick up", "waited")
    driver.press("^Rider did not come")
    driver.press("^Yes, leave")
    offers_all_actions(driver, "^Collect the fee", "no-show-driver")
    offers_all_actions(an_hour_later(town, own), "did not meet", "no-show")


if __name__ == "__main__":
    main([an_ordinary_ride, setbacks, an_hour_too_late], __doc__)
