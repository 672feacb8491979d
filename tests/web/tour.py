"""One ride in a co-op, past the main screens of rider, driver and clerk. `.ci/pictures.py` puts them in the manual.

    python3 tests/web/tour.py PROGRAM FOLDER BUNDLE PICTURES [a_tour LAT,LON PICKUP DESTINATION]

FOLDER holds town.map, and cert.pem with key.pem. The rider stands at LAT,LON. PICKUP and DESTINATION are names on the
map; PICKUP is that of the clerk's booking.
"""

from desk import choose
from guidance import Car, moved
from playwright.sync_api import expect
from stops import start_ride
from town import AT, main

SHARP = {"device_scale_factor": 1.5}


def look(phone, screen):
    phone.until("!document.querySelector('#screen button.main:disabled')")
    phone.look(f"tour-{screen}")


def a_tour(town, at=AT, pickup="Birch Street", destination="Elm Street"):
    here = tuple(map(float, at.split(",")))
    # Directions need a road, and the tests' town has one due north.
    rank = moved(here, 0, 450)
    coop = town.coop("--time-zone", f"Etc/GMT{-round(here[1] / 15):+}", currency="EUR")
    clerk = town.phone(coop.run("coop", "clerk", "link", "One"), viewport={"width": 1280, "height": 780})
    clerk.press("^Tap for sound")
    driver = town.member(coop, at={"latitude": rank[0], "longitude": rank[1]}, **SHARP)
    driver.page.get_by_label("I start at a rank").click()
    driver.reads("Everyone can see where your shift begins")
    driver.press("Go online")
    rider = town.phone(coop.link, at={"latitude": here[0], "longitude": here[1]}, **SHARP)
    rider.press("^Use where I am")
    rider.sees("button", "^From ")
    rider.page.get_by_role("searchbox").fill(destination)
    rider.press(f"^{destination}")
    rider.sees("button", "Ask for this ride")
    book_a_call(clerk, pickup, destination)
    look(rider, "price")
    rider.press("Ask for this ride")
    driver.sees("button", "Take this ride")
    look(driver, "request")
    driver.press("Take this ride")

    car = Car(driver, rank)
    car.read_screen()
    car.drive(10)
    look(driver, "directions")
    rider.sees("heading", "^Your car is")
    look(rider, "coming")
    driver.move(*here)
    driver.press("I am here")
    start_ride(driver, rider.boarding_code())
    rider.sees("heading", "On the way")
    goal = rider.page.evaluate("async () => (await import('/app/store.js')).state.ride.drop")
    driver.move(goal["lat"], goal["lon"])
    driver.press("Finish the ride")
    # The ride took seconds, so the rider's node asks before it signs.
    rider.press("^Agree to €")
    rider.sees("heading", "Pay the driver")
    rider.press("^Close")
    driver.sees("button", "Received in cash")
    look(rider, "pay")
    look(driver, "collect")


def book_a_call(clerk, pickup, destination):
    keys = clerk.page.keyboard
    keys.press("F2")
    choose(clerk, pickup, pickup)
    choose(clerk, destination, destination)
    keys.type("530")
    for key in ("Tab", "ArrowDown", "ArrowDown", "ArrowDown"):
        keys.press(key)
    keys.type("\nCaller One\n2125550177\n\n\n")
    clerk.sees("heading", "^Noted")
    expect(clerk.page.get_by_text("No bookings")).to_be_hidden()
    clerk.look("tour-desk")


if __name__ == "__main__":
    main([a_tour], __doc__)
