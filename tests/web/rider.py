"""What a rider meets in the app, on phones that grant nothing beforehand.

    python3 -B tests/web/rider.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER has town.map. Without a scenario, all are run.
"""

import re
import time
import urllib.parse
from datetime import datetime

from app import HERE, free_port
from playwright.sync_api import expect
from town import AT, UNCOVERED, main

# Half a kilometre from the rider.
AWAY = "40.7625,-73.9855"
CAR = {
    "HAILMESH_DRIVER__VEHICLE__PLATE": "B 1234 XY",
    "HAILMESH_DRIVER__VEHICLE__MODEL": "Toyota Avanza",
    "HAILMESH_DRIVER__VEHICLE__COLOUR": "Silver",
}
OWN_PLACE = "https://www.openstreetmap.org/?mlat=40.75800&mlon=-73.98550"
PASTE = """(field, text) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text', text);
    field.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
}"""
NUMBER = "async ([currency, zone]) => (await import('/app/safety/number.js')).localNumber(currency, zone)"


def rider_of(town, car, **phone):
    # The page finds the node again only at the same address.
    node = town.node("rider", "--bootstrap", car.run("invite"), "--api", f"127.0.0.1:{free_port()}")
    return node, town.app(node, **phone)


def look_for(rider, place):
    rider.page.get_by_role("searchbox").fill(place)
    rider.press(f"^{place[:6]}")


def sms(phone, platform):
    """Opens the SMS, and returns its number and its text as this platform reads them."""
    phone.press("Send by SMS", "link")
    link = phone.noticed("opened")[-1]
    number = re.match(r"sms:([+\d]*)[?&]", link)[1]
    query = link.partition("?" if platform == "android" else "&")[2]
    return number, urllib.parse.parse_qs(query)["body"][0]


def knowledge(node):
    """All that a node knows of its ride."""
    ride = node.json("ride", "show")
    return {name: value for name, value in ride.items() if name not in ("eta_ms", "seen")}


def writes(phone, since):
    return [f"{one.method} {one.url}" for one in phone.requests[since:] if one.method != "GET"]


def emergency(town):
    car = town.node("driver", "--at", AT, **CAR)
    node, rider = rider_of(town, car, timezone_id="Asia/Jakarta")
    driver = town.app(car, platform="ios", timezone_id="America/New_York")
    rider.book()
    rider.sees("button", "^Emergency")
    car.run("ride", "arrive")
    car.run("ride", "board", "--code", rider.boarding_code())
    rider.sees("heading", "On the way")

    # A frightened rider who looks in the wrong place is told who reads it, and led on.
    rider.press("^Help")
    rider.reads("The driver reads this at once")
    rider.look("problem")
    before, since = knowledge(car), len(rider.requests)
    rider.press("Open Emergency")
    rider.press("^Call 110$", "link")
    assert rider.noticed("opened") == ["tel:110"]
    expect(rider.page.get_by_role("button", name="Use where I am")).to_be_hidden()
    rider.look("emergency")
    rider.press("Send by an app")
    text = rider.notices("shared")[0]["text"]
    assert all(part in text for part in ("I need help", "B 1234 XY", "Silver Toyota Avanza", OWN_PLACE)), text
    assert sms(rider, "android")[1].startswith("I need help")
    rider.press("^Back")
    assert writes(rider, since) == []
    # What the rider's node had sent before would have come before this message.
    node.run("ride", "say", "nice weather")
    driver.reads("nice weather")
    after = knowledge(car)
    assert [one["text"] for one in after.pop("messages", [])] in ([], ["nice weather"])
    before.pop("messages", None)
    assert after == before, "the driver's node has learned something"
    assert not re.search("help|danger", driver.page.inner_text("body"))

    # The driver's phone has never been asked for its position.
    driver.press("^Emergency")
    driver.reads("The rider is not told")
    driver.sees("link", "^Call 911$")
    assert "B 1234 XY" in sms(driver, "ios")[1]
    driver.look("emergency-driver")

    node.stop()
    rider.sees("heading", "does not answer")
    rider.move(40.76, -73.98)
    rider.press("^Emergency")
    rider.press("Change the number")
    rider.page.get_by_label("Emergency number").fill("112")
    rider.page.get_by_label("Your contact's phone").fill("**21*5550100#")
    rider.press("^Save")
    expect(rider.page.get_by_role("alert")).to_contain_text("only digits")
    rider.look("emergency-numbers")
    rider.page.get_by_label("Your contact's phone").fill("+62 812-555")
    rider.press("^Save")
    rider.sees("link", "^Call 112$")
    rider.reads("40.76000, -73.98000")
    number, text = sms(rider, "android")
    assert number == "+62812555"
    assert "mlat=40.76000&mlon=-73.98000" in text, text

    for currency, zone, wanted in (
        ("BRL", "America/Manaus", "190"),
        ("ZAR", "Africa/Maseru", "112"),
        ("USD", "Africa/Harare", "995"),
        (None, "Africa/Accra", "191"),
        (None, "Asia/Katmandu", "100"),
        ("USD", "Asia/Bangkok", "191"),
        ("VND", "Asia/Bangkok", "113"),
        ("USD", "Europe/Helsinki", "112"),
        ("USD", "America/Detroit", "911"),
        (None, "Europe/London", "999"),
        (None, "UTC", "112"),
    ):
        assert rider.page.evaluate(NUMBER, [currency, zone]) == wanted, (currency, zone)


def own_position(rider):
    rider.press("Use where I am")
    expect(rider.page.get_by_role("alert")).to_contain_text("Allow it in your browser's settings")
    rider.look("refused")
    rider.allow_in_settings()
    rider.move(40.7700, -73.9700, accuracy=20_000)
    rider.press("Use where I am")
    rider.reads("Your position is poor: it may be off by 20 km")
    rider.look("poor")
    rider.move(**HERE)
    rider.sees("button", "^From (Birch|Fourth)")
    expect(rider.page.get_by_text("Your position is poor")).to_be_hidden()


def shared(rider):
    rider.press("Share my ride")
    rider.reads("is not live")
    rider.look("share")
    rider.press("Send by an app")
    text = rider.noticed("shared")[-1]["text"]
    assert sms(rider, "ios") == ("", text)
    rider.press("Back to the ride")
    assert all(part in text for part in ("B 1234 XY", "To Elm Street", "openstreetmap.org/?mlat=40.7")), text
    return text


def a_car_that_comes(town):
    car = town.node("driver", "--at", AWAY, **CAR)
    _, rider = rider_of(town, car, platform="ios", allows=False)
    own_position(rider)
    rider.book()
    # Where its shift began, a car shows no more than its published cell (P8.10).
    rider.expand()
    rider.reads("The circle shows roughly where it is")
    rider.press("^More$")
    rider.sees("heading", r"^Your car is about \d+ min away")
    assert rider.drawn()["cars"][0]["isRough"]
    rider.look("rough-position")
    rider.page.clock.set_system_time(time.time() + 240)
    rider.reads("No exact position has come for 4 min")
    rider.page.clock.set_system_time(time.time())
    car.run("here", "40.7590,-73.9855")
    rider.sees("heading", r"^Your car is \d+ min away")
    rider.look("coming")
    rider.fits_small(rider.find("button", "^Message"), map_share=1 / 3)
    assert shared(rider).startswith("I am waiting")

    rider.page.clock.set_system_time(time.time() + 120)
    rider.reads("Last seen [23] min ago")
    rider.sees("heading", r"^Your driver was \d+ min away")
    rider.look("last-seen")
    rider.page.clock.set_system_time(time.time())

    since = len(rider.requests)
    rider.press("Cancel ride")
    rider.look("cancel")
    rider.press("Keep the ride")
    rider.find("button", "Cancel ride").dblclick()
    rider.sees("button", "Cancel ride")
    assert writes(rider, since) == [], "a double tap has cancelled"

    car.run("here", AT)
    rider.sees("heading", "^Your car is at the pickup")
    rider.look("at-pickup")
    car.run("ride", "arrive")
    timer = rider.page.get_by_role("timer")
    expect(timer).to_contain_text(re.compile(r"Free waiting: \d:\d\d"))
    rider.look("here")
    rider.expand()
    rider.reads(r"waited 0:\d\d\. Free for \d:\d\d more")
    # Both phones count from the time that the driver has promised.
    ride = rider.ask("GET", "/v1/rides")["items"][0]["ride_id"]
    since = datetime.fromisoformat(rider.ask("GET", f"/v1/rides/{ride}/messages")["waiting_since"])
    rider.page.clock.set_system_time(since.timestamp() + 600)
    rider.reads(r"waited (9:5|10:).*Waiting costs.*may leave")
    rider.press("^More$")
    expect(timer).to_contain_text(re.compile(r"a minute\. Come by"))
    rider.look("waited")
    rider.fits_small(timer, rider.find("status", "Boarding code"), map_share=1 / 3)
    rider.page.clock.set_system_time(time.time())

    # Without a route by road, too, the time is the node's.
    off_road = {"line": [], "dist_m": None, "time_ms": None, "fallback": "off_road", "estimate_ms": 47 * 60_000}
    rider.page.route(re.compile("/v1/route"), lambda route: route.fulfill(json=off_road))
    car.run("ride", "board", "--code", rider.boarding_code())
    rider.reads(r"^Arrival about \d+:\d\d.* 47 min$")
    rider.look("riding")
    assert "(not live)" in shared(rider)
    car.run("ride", "complete", "--extra", "4.00")
    rider.press("^Do not agree")
    rider.reads("You did not agree")
    car.run("ride", "complete", "--extra", "3.00")
    rider.reads(r"extras of \$3.00")
    rider.reads("but you were on board for")
    rider.look("toll")
    rider.press("^Agree")
    rider.sees("button", "^Something is wrong")
    rider.reads("The driver gets your stars")
    rider.reads("Add a tip")
    rider.fits_small(*(rider.find("button", name) for name in ("^Done", "^Receipt", "^Something is wrong")))
    rider.sees("button", "^Emergency")
    rider.look("finished")
    proven = rider.saved_receipt(car)
    assert "valid receipt" in proven and "does not agree" not in proven, proven
    rider.press("^Receipt")
    receipt = rider.find("article", "Receipt")
    expect(receipt).to_contain_text(re.compile(r"Toll or extra \$3.00.*was declined. That is settled"))
    expect(receipt).not_to_contain_text("does not agree")
    rider.look("receipt-toll")


def shared_places(rider):
    """A link without a position is not opened. The name that comes with it is looked for."""
    field, link = rider.page.get_by_role("searchbox"), "https://maps.app.goo.gl/abc123"
    field.fill(link)
    rider.reads("copy the two numbers")
    field.fill("https://maps.google.com/?q=Maple+Street")
    rider.sees("button", "^Maple Street")
    field.evaluate(PASTE, f"Elm Street\nNew York, NY 10036\n{link}")
    rider.reads("Check these places for “Elm Street”")
    rider.look("shared-place")
    rider.press("^Elm Street")
    assert not [one for one in rider.requests if "goo" in urllib.parse.urlsplit(one.url).netloc]


def a_car_on_another_continent(town):
    """The node has heard the car at the last pickup, and the app does not call it near."""
    _, rider = rider_of(town, town.node("driver", "--at", AT))
    rider.locate()
    rider.reads("1 car near you")
    rider.press("^From")
    look_for(rider, "38.7223, -9.1393")
    rider.reads("No cars near you yet")
    assert rider.ask("GET", "/v1/offers?near=38.7223,-9.1393")["items"], "the offer is still in the book"


def the_question_about_next_rides(town):
    car = town.node("driver", "--at", AT, **CAR)
    _, rider = rider_of(town, car, viewport={"width": 400, "height": 760})
    rider.choose()
    rider.look("next-question-whole")
    for button in ("Ask for this ride", "^Do not allow", "^Allow this"):
        assert rider.find("button", button).evaluate(UNCOVERED), button


def wishes(town):
    dear = "base=30.00,km=15.00,min=9.00,currency=USD"
    car = town.node("driver", "--at", AT, "--seats", "2", "--tariff", dear)
    bike = town.driver(car, "--class", "two-wheeler", "--seats", "1")
    _, rider = rider_of(town, car, timezone_id="UTC")
    # A label that the driver's map would not give.
    rider.press("^From")
    look_for(rider, "40.7580, -73.9855")
    rider.sees("button", "^From 40.758")
    shared_places(rider)
    rider.reads(r"^Expensive Pickup in .*\$")
    rider.sees("button", r"^Pay up to \$")
    rider.look("expensive")
    rider.press("Options")
    rider.press("More seats")
    rider.press("More seats")
    rider.reads("too few seats")
    rider.press("^Motorbike", "radio")
    rider.sees("button", "Ask for this ride")
    rider.press("I have no cash", "switch")
    rider.reads("take only cash")
    rider.press("I have no cash", "switch")
    rider.reads("Only your driver reads it")
    rider.page.get_by_label("Note for the pickup").fill("Side entrance <b>")
    rider.sees("button", "Ask for this ride")
    rider.look("options")
    rider.find("textbox", "Your name").fill("Sari")
    rider.find("textbox", "Your phone").fill("call me")
    rider.press("Ask for this ride")
    rider.reads("cannot be dialled")
    rider.find("textbox", "Your phone").fill("+62 812-555")

    # The labels are lost on their way to the node, and the page repeats them after a reload.
    rider.page.route("**/places", lambda route: route.abort() if route.request.method == "PUT" else route.fallback())
    rider.press("Ask for this ride")
    rider.sees("heading", "^Your motorbike is")
    rider.page.unroute_all(behavior="wait")
    rider.page.reload()
    rider.sees("heading", "^Your motorbike is")
    rider.expand()
    rider.reads("^Pickup: 40.758")
    driver = town.app(bike)
    bike.run("ride", "arrive")
    driver.reads("Side entrance <b>")
    driver.expand()
    driver.reads("^40.758")
    driver.reads("Sari")
    expect(driver.find("link", "^Call")).to_have_attribute("href", "tel:+62812555")
    rider.sees("heading", "^Your motorbike is here")
    rider.press("Cancel ride")
    rider.sees("heading", "^Cancel this ride")
    rider.press("^Yes, cancel|^Cancel and pay")
    rider.sees("heading", "^You have cancelled")
    rider.look("cancelled")

    # A refusal takes minutes of wasted rides from another address, so it is put into the answers of the node.
    refused = {"asking": False, "refused": True, "refused_until": "2030-01-01T14:31:10Z", "objections": []}
    rider.page.route("**/details", lambda route: route.fulfill(json=refused))
    bike.run("offer", "--accept", "ask")
    rider.press("^Done")
    rider.choose()
    expect(rider.page.get_by_role("textbox")).to_have_count(0)
    rider.press("Ask for this ride")
    rider.reads(r"takes no requests from you until (0?2|14):32")
    rider.look("refused-until")
    rider.press("Stop asking")
    rider.press("^Done")
    unnamed_places(rider)


def unnamed_places(rider):
    """The app's words for a place without a street go to no driver, even after a change of language."""
    rider.page.route(re.compile("/v1/places/street"), lambda route: route.fulfill(json={"street": None}))
    for button in "^Home", "^From":
        rider.press(button)
        rider.press("Choose on the map")
        rider.press("Use this place")
    rider.sees("button", "^From Point on the map")
    assert re.fullmatch(r"40\.\d{4}, -73\.\d{4}", rider.ask("GET", "/v1/me")["places"][0]["name"])
    look_for(rider, "Elm Street")
    rider.sees("button", "Ask for this ride")
    rider.page.evaluate("async () => (await import('/app/language.js')).chooseLanguage('es')")
    with rider.page.expect_request(lambda request: request.url.endswith("/places")) as labels:
        rider.page.locator(".sheet button.main").click()
    assert labels.value.post_data_json == {"pickup": "", "drop": "Elm Street"}


def faster_than_the_node(town):
    """No tap and no typed text is lost while an earlier tap waits for its answer."""
    car = town.node("driver", "--at", AT)
    node, rider = rider_of(town, car)
    with rider.waiting_for("/position"):
        rider.locate()
        look_for(rider, "Elm Street")
    expect(rider.find("button", "Ask for this ride")).to_be_enabled()

    rider = town.app(node)
    with rider.waiting_for("/street"):
        rider.press("^Use where I am")
        rider.page.get_by_role("searchbox").fill("Elm Street")
    rider.reads("1 car near you")
    expect(rider.page.get_by_role("searchbox")).to_have_value("Elm Street")

    # The pickup that the rider chooses meanwhile is her last word.
    rider = town.app(node)
    with rider.waiting_for("/street"):
        rider.press("^Use where I am")
        look_for(rider, "Elm Street")
        look_for(rider, "Pine Street")
    with rider.page.expect_request(lambda request: request.url.endswith("/places")) as labels:
        rider.press("Ask for this ride")
    assert labels.value.post_data_json == {"pickup": "Pine Street", "drop": "Elm Street"}

    # A double tap still counts once.
    rider.boarding_code()
    rider.press("^Message")
    rider.sees("button", "I am on my way")
    before = len(rider.requests)
    with rider.waiting_for("/messages"):
        rider.find("button", "I am on my way").dblclick()
        rider.press("Two minutes, please")
    for phrase in ["I am on my way", "Two minutes, please"]:
        expect(rider.page.get_by_role("listitem").filter(has_text=phrase)).to_be_visible()
    assert sum(write.endswith("/messages") for write in writes(rider, before)) == 2


def a_late_cancellation(town):
    """The answer to a cancellation does not bring back a search that the rider has left."""
    _, rider = rider_of(town, town.node("driver", "--at", AT, "--accept", "ask"))
    rider.choose()
    rider.press("Ask for this ride")
    with rider.waiting_for("/cancel"):
        rider.press("Stop asking")
        rider.press("Look again")
    expect(rider.find("button", "Ask for this ride")).to_be_enabled()


def a_late_pickup(town):
    """The rider walks on while the app names her last position. The newer position is the pickup."""
    _, rider = rider_of(town, town.node("driver", "--at", AT))
    rider.locate()
    with rider.waiting_for("/street"):
        for count in (1, 2):
            rider.hide()
            rider.move(HERE["latitude"] + 0.002 * count, HERE["longitude"])
            rider.hide(False)
            rider.until(f"window.held.length >= {count}")
    rider.page.get_by_role("searchbox").fill(AT)
    rider.sees("button", r" 4\d0\sm")


if __name__ == "__main__":
    late = [faster_than_the_node, a_late_cancellation, a_late_pickup]
    choices = [wishes, the_question_about_next_rides]
    main([emergency, a_car_that_comes, a_car_on_another_continent, *choices, *late], __doc__)
