"""A busy evening: rides back to back, a slip and a sleeping phone. At its end the driver's sums are what was paid.

    python3 tests/web/evening.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import re

from app import HERE, free_port
from playwright.sync_api import expect
from town import AT, main

# So near to each other that a rider's node signs the fare of a ride that took seconds.
SOUTH = (HERE["latitude"], HERE["longitude"])
NORTH = (SOUTH[0] + 0.002, SOUTH[1])
FAR_NORTH = (SOUTH[0] + 0.004, SOUTH[1])
TARIFF = "base=2.50,km=1.20,min=0.30,minimum=1.00,currency=USD"
SMALL = {"width": 360, "height": 640}


def dollars(cents):
    return rf"\${cents / 100:.2f}"


def ask(rider, start, goal):
    """The app has to find `start` by itself."""
    rider.sees("button", "^From ")
    rider.page.get_by_role("searchbox").fill(f"{goal[0]:.4f}, {goal[1]:.4f}")
    rider.press(f"^{goal[0]:.4f}")
    with rider.page.expect_request("**/v1/rides") as asked:
        rider.press("Ask for this ride|Wait for a car")
    assert asked.value.post_data_json["from"]["lat"] == start[0]


def tap(driver, button):
    """Unlike `press`, leaves a question unanswered."""
    driver.find("button", button).click()


def board(driver, rider):
    """Returns the agreed fare."""
    tap(driver, "I am here")
    rider.sees("heading", "^Your car is here")
    driver.find("textbox", "^Boarding code").fill(rider.boarding_code())
    driver.press("Start the ride")
    rider.sees("heading", "On the way")
    return rider.ask("GET", "/v1/rides?limit=1")["items"][0]["fare"]["amount"]


def slip(driver, rider):
    driver.find("textbox", "Toll or extra").fill("2")
    tap(driver, "Finish the ride")
    driver.reads(r"destination is still 2\d0 m away")
    driver.look("evening-finish-far")
    driver.press("Yes, send the bill")
    rider.press("Do not agree")
    driver.reads("did not agree to your bill")
    driver.sees("heading", "^Drive to the destination")
    expect(driver.page.locator(".directions")).to_be_visible()
    driver.look("evening-declined")


def collects(driver, fare):
    """The sum stays on the screen while the next request waits."""
    driver.reads("Someone wants a ride")
    expect(driver.find("region", "In cash")).to_contain_text(re.compile(dollars(fare)))


def a_busy_evening(town):
    car = town.node("driver", "--at", AT, "--accept", "ask", "--tariff", TARIFF)
    nodes = [town.node("rider", "--bootstrap", car.run("invite"), "--api", f"127.0.0.1:{free_port()}") for _ in "ab"]
    driver, ana, ben = (town.app(node, viewport=SMALL) for node in (car, *nodes))
    driver.press("Use my position")
    ana.locate()
    ben.move(*NORTH)
    ben.press("^Use where I am")
    ben.sees("button", "^From ")
    ben.hide()
    ben.move(*SOUTH)
    ben.hide(False)

    ask(ana, SOUTH, NORTH)
    driver.press("Take this ride")
    fares = [board(driver, ana)]
    slip(driver, ana)
    driver.move(*NORTH)
    ask(ben, SOUTH, FAR_NORTH)
    tap(driver, "Finish the ride")
    collects(driver, fares[0])
    driver.page.reload()
    collects(driver, fares[0])
    driver.press("^Later")
    driver.press("Take this ride")

    tap(driver, "I am here")
    driver.reads(r"pickup is still 2\d0 m away")
    driver.look("evening-arrive-far")
    driver.press("Drive on")
    driver.move(*SOUTH)
    driver.sees("button", f"^{dollars(fares[0])} to collect")
    driver.look("evening-unpaid")
    driver.press("to collect")
    driver.look("evening-collect")
    driver.press("Received in cash")
    ana.sees("heading", f"^Paid {dollars(fares[0])}")
    ana.move(*NORTH)
    ana.press("^Done")

    fares.append(board(driver, ben))
    driver.move(*FAR_NORTH)
    ben.hide()
    nodes[1].stop()
    ask(ana, NORTH, SOUTH)
    tap(driver, "Finish the ride")
    driver.reads("not signed yet")
    driver.look("evening-unsigned")
    driver.press("Received in cash")
    driver.press("Take this ride")
    driver.sees("button", "I am here")
    nodes[1].start()
    ben.hide(False)

    driver.move(*NORTH)
    fares.append(board(driver, ana))
    driver.move(*SOUTH)
    tap(driver, "Finish the ride")
    driver.press("^Later")
    driver.sees("button", "to collect")
    driver.look("evening-home")
    driver.press("Earnings")
    expect(driver.page.get_by_text("Not paid")).to_have_count(1)
    driver.look("evening-earnings")
    driver.press("Not paid")
    driver.press("Received in cash")
    for rider, fare in (ben, fares[1]), (ana, fares[2]):
        rider.sees("heading", f"^Paid {dollars(fare)}")
    driver.page.goto(driver.link)
    driver.sees("heading", f"^Today {dollars(sum(fares))}")
    expect(driver.find("button", "to collect")).to_be_hidden()
    driver.press("Menu")
    driver.press("My rides", "link")
    expect(driver.page.get_by_role("listitem")).to_have_text([re.compile(f"{dollars(n)} Paid") for n in fares[::-1]])
    assert [one["cost"]["amount"] for one in driver.ask("GET", "/v1/rides")["items"] if one["agreement"]] == fares[::-1]


if __name__ == "__main__":
    main([a_busy_evening], __doc__)
