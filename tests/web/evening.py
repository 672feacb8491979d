"""A busy evening at a co-op, with the nodes in the browsers: two drivers, three riders, eight rides back to back.
Then a rider returns after her driver has left.

    python3 tests/web/evening.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import dataclasses
import re

from app import HERE
from bookings import TERMS, choose_time, day_in, move_pickups
from playwright.sync_api import expect
from stops import SMALL, start_ride
from town import Phone, main

# So near to each other that a rider's node signs the fare of a ride that took seconds.
SOUTH = (HERE["latitude"], HERE["longitude"])
NORTH = (SOUTH[0] + 0.002, SOUTH[1])
TOLL_CENTS = 200

# The node calls a ride overdue only after minutes. corrections.py moves the clock of a native node instead.
CALL_OVERDUE = """() => {
    const send = hailmeshBackend.fetch.bind(hailmeshBackend);
    hailmeshBackend.fetch = async (path, request) => {
        const answer = await send(path, request);
        return path.endsWith('/details') ? Response.json({ ...(await answer.json()), overdue: true }) : answer;
    };
}"""


@dataclasses.dataclass
class Ride:
    rider: Phone
    start: tuple
    goal: tuple
    driver: Phone = None
    cents: int = 0


def dollars(cents):
    return rf"\${cents / 100:.2f}"


def tap(driver, button):
    """Unlike `press`, leaves a question unanswered."""
    driver.find("button", button).click()


def choose(rider, start):
    """The app has to find `start` by itself."""
    goal = NORTH if start == SOUTH else SOUTH
    rider.sees("button", "^From ")
    rider.page.get_by_role("searchbox").fill(f"{goal[0]:.4f}, {goal[1]:.4f}")
    rider.press(rf"^{goal[0]:.4f}.* 2\d0\sm")
    return Ride(rider, start, goal)


def ask(rider, start):
    ride = choose(rider, start)
    rider.press("Ask for this ride|Wait for a car")
    rider.sees("button", "^Cancel|^Stop")
    return ride


def book(rider, start, coop):
    """The desk begins its search at once, and the restart cuts every phone off for a moment."""
    ride = choose(rider, start)
    rider.press("^Later")
    choose_time(rider, day_in(2), "05:00")
    rider.press("Book this ride")
    rider.sees("heading", "Noted")
    move_pickups(coop, 1)
    return ride


def fetch(driver, ride, on_the_way=lambda _driver: None):
    driver.press("Take this ride")
    on_the_way(driver)
    driver.move(*ride.start)
    tap(driver, "I am here")
    ride.rider.sees("heading", "^Your car is here|^Your driver is early")
    start_ride(driver, ride.rider.boarding_code())
    ride.rider.sees("heading", "On the way")
    agreed = next(one for one in driver.ask("GET", "/v1/rides")["items"] if one["state"] == "in_progress")
    assert driver.ask("GET", f"/v1/rides/{agreed['ride_id']}")["pickup"]["lat"] == round(ride.start[0], 7)
    ride.driver, ride.cents = driver, agreed["fare"]["amount"]
    return ride


def arrive_too_early(driver):
    driver.fits_small(driver.find("button", "to collect"), driver.find("button", "I am here"))
    driver.look("evening-to-collect")
    tap(driver, "I am here")
    driver.reads(r"pickup is still 2\d0 m away")
    driver.look("evening-arrive-far")
    driver.press("Drive on")


def finish_too_early(ride):
    driver = ride.driver
    driver.add_toll("200")
    tap(driver, "Finish the ride")
    driver.reads(r"destination is still 2\d0 m away")
    driver.look("evening-finish-far")
    driver.press("Yes, send the bill")
    ride.rider.press("Do not agree")
    driver.reads("did not agree to your bill")
    driver.look("evening-declined")
    tap(driver, "Drive on")
    expect(driver.page.locator(".directions")).to_be_visible()
    driver.sees("heading", "Drive to the destination")
    ride.rider.sees("button", "Change the route")
    expect(ride.rider.page.get_by_text("You did not agree")).to_be_hidden()


def finish(ride, has_toll=False):
    ride.driver.move(*ride.goal)
    if has_toll:
        ride.driver.add_toll(str(TOLL_CENTS))
        ride.cents += TOLL_CENTS
    tap(ride.driver, "Finish the ride")
    if has_toll:
        ride.rider.press(r"^Agree to \$")


def collect(ride, button="Received in cash", while_asked=True):
    """The sum stays on the screen while the next request waits."""
    if while_asked:
        expect(ride.driver.find("region", "Ride request")).to_contain_text(re.compile(r"\$\d.* away.*0:\d\d"))
        ride.driver.sees("button", "Emergency")
        ride.driver.look("evening-request-strip")
    expect(ride.driver.find("region", "In cash")).to_contain_text(re.compile(dollars(ride.cents)))
    ride.driver.press(button)


def finish_asleep(ride):
    """The rider's phone has discarded the page."""
    ride.rider.page.close()
    finish(ride)
    ride.driver.reads("has not agreed yet")
    collect(ride, while_asked=False)


def leave(ride):
    """Returns the rider, and where the rider now is."""
    if ride.rider.page.is_closed():
        ride.rider.open()
    ride.rider.sees("heading", f"^Paid {dollars(ride.cents)}")
    ride.rider.move(*ride.goal)
    ride.rider.press("^Done")
    return ride.rider, ride.goal


def check_list(phone, rides):
    phone.press("Menu")
    phone.press("^My rides", "link")
    paid = [re.compile(f"{dollars(one.cents)} Paid in cash") for one in reversed(rides)]
    expect(phone.page.get_by_role("listitem")).to_have_text(paid)


def check_earnings(driver, rides):
    total = sum(one.cents for one in rides)
    driver.sees("heading", f"^Today {dollars(total)}")
    expect(driver.find("button", "to collect")).to_be_hidden()
    check_list(driver, rides)
    driver.look("evening-rides")
    with driver.page.expect_download() as saved:
        driver.press("Save a statement")
    assert f"total,,,,{total / 100:.2f},USD" in saved.value.path().read_text()


def type_remembered_code(driver, ride):
    """The rider has remembered her code, and has closed the app."""
    driver.press("Take this ride")
    ride.rider.sees("heading", "^Your car is (about )?\\d|^Your car is on its way|^Your car is at the pickup")
    code = ride.rider.boarding_code()
    ride.rider.page.close()
    driver.move(*ride.start)
    tap(driver, "I am here")
    driver.sees("link", "Call")
    driver.find("textbox", "Boarding code").fill(code)
    driver.press("Start the ride")
    driver.reads("Ask the rider to open the app")
    expect(driver.page.get_by_role("alert")).to_be_hidden()
    driver.fits_small(driver.find("button", "Use the long code"), driver.find("link", "Call"))
    driver.look("evening-code-waits")


def ride_in_the_dark(driver, ride):
    """The rider's phone stays off until the driver has collected the fare, and has gone."""
    type_remembered_code(driver, ride)
    driver.page.reload()
    driver.press("Drive without it")
    driver.reads("Only you have signed the start")
    driver.reads("Ask the rider where to")
    driver.look("evening-on-his-word")
    ride.cents = driver.ask("GET", "/v1/rides")["items"][0]["fare"]["amount"]
    driver.move(*ride.goal)
    tap(driver, "Finish the ride")
    driver.take_payment("^Received.* in cash")
    check_earnings(driver, [ride])
    driver.reads("Only you have signed this sum")
    driver.page.close()
    leave(ride)


def board_asleep(driver, ride):
    """The rider opens the app only when the driver asks her to."""
    type_remembered_code(driver, ride)
    ride.rider.open()
    ride.rider.sees("heading", "On the way")
    agreed = next(one for one in driver.ask("GET", "/v1/rides")["items"] if one["state"] == "in_progress")
    ride.driver, ride.cents = driver, agreed["fare"]["amount"]


def return_after_the_driver(ride):
    """Their pages are never open together after she has boarded."""
    driver, rider = ride.driver, ride.rider
    rider.page.close()
    driver.move(*ride.goal)
    driver.add_toll(str(TOLL_CENTS))
    ride.cents += TOLL_CENTS
    tap(driver, "Finish the ride")
    driver.sees("button", "with the toll")
    driver.look("evening-toll-in-cash")
    driver.take_payment(f"^Received {dollars(ride.cents)} in cash")
    check_earnings(driver, [ride])
    driver.reads("Only you have signed this sum")
    driver.page.close()

    rider.open()
    rider.sees("heading", f"^Paid {dollars(ride.cents)}")
    expect(rider.page.get_by_text("claim")).to_be_hidden()
    rider.look("evening-paid-by-mail")
    rider.press("^Receipt")
    rider.reads("Toll or extra")
    rider.reads("The parts of the bill are the driver's word")
    rider.look("evening-toll-on-the-receipt")
    rider.press("^Message")
    rider.find("textbox", "Your message").fill("I left my bag")
    rider.press("^Send")
    rider.reads("Sent, waits for the other phone")
    rider.look("evening-not-delivered")
    rider.page.go_back()
    rider.page.go_back()
    leave(ride)
    rider.sees("searchbox", "")
    rider.page.close()

    driver.open()
    driver.sees("button", "New message")
    driver.look("evening-lost-bag")
    driver.press("New message")
    driver.reads("I left my bag")
    driver.press("^Back")


def end_overdue(ride):
    """The driver's page is closed in mid-ride, and sends nothing more."""
    rider = ride.rider
    ride.driver.page.close()
    rider.page.evaluate(CALL_OVERDUE)
    rider.reads("Has your ride ended")
    rider.look("evening-overdue")
    rider.press("Yes, it has ended")
    rider.sees("heading", f"Pay the driver {dollars(ride.cents)}")
    rider.look("evening-ended-alone")
    rider.press("^Done")
    rider.sees("searchbox", "")


def a_busy_evening(town):
    """Both cars are taken whenever a rider asks, so each request waits for the next ride to end."""
    coop = town.coop(*TERMS)
    drivers = red, blue = [town.member(coop, number, viewport=SMALL) for number in (0, 1)]
    riders = [town.phone(coop.link, viewport=SMALL) for _ in range(3)]
    rides = []
    for rider in riders:
        rider.locate()
    for driver, rider in zip(drivers, riders, strict=False):
        driver.press("Go online")
        rides.append(fetch(driver, ask(rider, SOUTH)))

    rides.append(ask(riders[2], SOUTH))
    finish_too_early(rides[0])
    finish(rides[0])
    collect(rides[0], "^Later")
    fetch(red, rides[2], arrive_too_early)
    red.page.reload()
    red.press(f"^{dollars(rides[0].cents)} to collect")
    red.look("evening-collect")
    expect(red.find("region", "In cash")).to_contain_text(re.compile(dollars(rides[0].cents)))
    red.press("Received in cash")
    red.sees("heading", "Drive to the destination")

    rides.append(ask(*leave(rides[0])))
    finish_asleep(rides[1])
    fetch(blue, rides[3])

    rides.append(ask(*leave(rides[1])))
    finish(rides[2], has_toll=True)
    collect(rides[2])
    fetch(red, rides[4])

    # This rider walks back with the phone in a pocket.
    walker, _ = leave(rides[2])
    walker.hide()
    walker.move(*SOUTH)
    walker.hide(False)
    rides.append(ask(walker, SOUTH))
    with town.asleep(rides[3].rider, freezes=True):
        coop.run("status")
    finish(rides[3])
    collect(rides[3])
    fetch(blue, rides[5])

    rides.append(ask(*leave(rides[3])))
    finish_asleep(rides[4])
    fetch(red, rides[6])

    rides.append(book(*leave(rides[4]), coop))
    finish(rides[5])
    collect(rides[5])
    fetch(blue, rides[7])

    leave(rides[5])
    for ride in rides[6:]:
        finish(ride)
        collect(ride, while_asked=False)
        ride.driver.press("^Done")
        leave(ride)
    for driver in drivers:
        check_earnings(driver, [one for one in rides if one.driver is driver])
    for rider in riders:
        check_list(rider, [one for one in rides if one.rider is rider])


def order_with_a_number(town):
    coop = town.coop(*TERMS)
    driver, rider = town.member(coop, viewport=SMALL), town.phone(coop.link, viewport=SMALL)
    rider.locate()
    driver.press("Go online")
    ride = choose(rider, SOUTH)
    rider.press("Options")
    rider.find("textbox", "Your phone").fill("+1 212 555 0147")
    rider.press("Ask for this ride|Wait for a car")
    return coop, driver, ride


def a_dark_phone(town):
    _, driver, ride = order_with_a_number(town)
    ride_in_the_dark(driver, ride)


def a_late_look(town):
    """The rider's page is closed as the car arrives, and the driver's as she looks. In the end he cancels."""
    _, driver, ride = order_with_a_number(town)
    rider = ride.rider
    driver.press("Take this ride")
    rider.boarding_code()
    photograph = "img[src^='data:image']"
    expect(rider.page.locator(photograph).first).to_be_visible()
    rider.page.close()
    tap(driver, "I am here")
    driver.reads(r"Waiting 0:[2-5]\d")
    driver.page.close()
    rider.open()
    rider.reads("The driver reports")
    expect(rider.page.get_by_text("Free for")).to_be_hidden()
    expect(rider.page.locator(photograph).first).to_be_visible()
    rider.look("evening-his-waiting-time")
    rider.page.close()
    driver.open()
    driver.ask("POST", f"/v1/rides/{driver.ask('GET', '/v1/rides')['items'][0]['ride_id']}/cancel")
    rider.open()
    rider.reads("The driver cancelled. The app looks for another car")
    rider.look("evening-cancelled-while-closed")


def a_late_return(town):
    coop, driver, ride = order_with_a_number(town)
    rider = ride.rider
    board_asleep(driver, ride)
    return_after_the_driver(ride)
    driver.page.goto(coop.link)
    driver.sees("heading", "^Today")
    driver.move(*NORTH)
    rider.open()
    end_overdue(fetch(driver, ask(rider, NORTH)))


if __name__ == "__main__":
    main([a_busy_evening, a_dark_phone, a_late_look, a_late_return], __doc__)
