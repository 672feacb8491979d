"""A driver's work, on Android and on iOS.

    python3 tests/web/driver.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import re
import time

from app import HERE
from browsers import DEADLINE_S
from playwright.sync_api import expect
from town import AT, main

LAT, LON = HERE["latitude"], HERE["longitude"]
# So near that the rider's node signs the fare of a ride that took seconds.
DROP = {"lat": 40.7660, "lon": -73.9800}
# A page that was stopped for less has no absence to report.
MIN_SLEEP_S = 5
EVENTS = ("events", "--after", "0")
TARIFF = "base=2.50,km=1.20,min=0.30,minimum=5.00,currency=USD"

# Each request to such a path waits until its entry of `held` is called.
# A page that has been hidden for a while runs its timers once a minute.
THROTTLE = """for (const name of ['setTimeout', 'setInterval']) {
    const start = window[name];
    window[name] = (run, ms) => start(() => {
        if (!document.hidden) run();
        else if (name === 'setTimeout') addEventListener('visibilitychange', () => run(), { once: true });
    }, ms);
}"""


def offline_driver(town, platform, *args, allows=True, **env):
    """A native node that knows no position, and its app."""
    # Without a peer no rider hears it.
    relay = town.node("relay")
    node = town.node("driver", "--tariff", TARIFF, "--bootstrap", relay.run("invite"), *args, **env)
    phone = town.app(node, platform=platform, allows=allows)
    phone.sees("heading", "^Today")
    phone.press("Go offline")
    phone.reads("You are offline")
    assert phone.noticed("asked") == []
    return node, phone


def go_online(phone):
    phone.press("Go online")
    phone.reads("You are online")


def positions(phone):
    """The latitudes that the page has told its node."""
    return [one.post_data_json["lat"] for one in phone.requests if one.url.endswith("/v1/position")]


def request(rider, *args):
    """Asks for a ride from the command line, and returns when it is firm."""
    rider.run("ride", "request", "--from", AT, "--to", "{lat},{lon}".format(**DROP), *args)


def board(phone, rider):
    phone.find("textbox", "^Boarding code").fill(rider.json("ride", "show")["boarding_code"])
    phone.press("Start the ride")
    phone.sees("heading", "^Drive to")


def position_on_android(town):
    """A refusal, then a poor fix, then two good ones in a row."""
    _, phone = offline_driver(town, "android", allows=False)
    phone.press("Go online")
    phone.reads("position is blocked.*Permissions")
    phone.reads("Riders do not see you")
    assert sorted(phone.noticed("asked")) == ["notifications", "position"]
    phone.look("driver-refused")

    phone.allow_in_settings()
    phone.move(LAT + 0.1, LON, accuracy=20_000)
    phone.press("Try again")
    phone.reads("poor, up to 20 km off")
    phone.look("driver-poor")
    phone.page.clock.install()
    phone.move(LAT, LON)
    phone.reads("You are online")
    phone.move(LAT + 0.001, LON)
    phone.move(LAT + 0.002, LON)
    with phone.page.expect_request(lambda one: one.url.endswith("/v1/position") and one.post_data_json["lat"] > LAT):
        phone.page.clock.fast_forward(5_000)
    assert positions(phone)[0] == LAT and positions(phone)[-1] == LAT + 0.002, positions(phone)
    # One fix 5 km away is dropped.
    phone.move(LAT + 0.045, LON)
    phone.page.clock.fast_forward(5_000)
    with phone.page.expect_request(lambda one: one.url.endswith("/v1/position") and one.post_data_json["lat"] < LAT):
        phone.move(LAT - 0.001, LON)
        phone.page.clock.fast_forward(5_000)
    assert max(positions(phone)) == LAT + 0.002, positions(phone)
    phone.lose_position()
    phone.reads("finds no position")


def prices_by_the_hour(town):
    """An independent driver sees the period that holds, and all of its periods."""
    night = "{name='night',days=['fri'],from='21:00',to='06:00',tariff={base='3.90'}}"
    days = [time.strftime("%Y-%m-%d", time.gmtime(time.time() + day * 86_400)) for day in (-1, 0, 1)]
    periods = f"[{{name='festival',dates={days},tariff={{per_km='1.44'}}}},{night}]"
    (town.root / "periods.toml").write_text(f"[driver]\ntime_zone = 'America/New_York'\nperiods = {periods}\n")
    _, phone = offline_driver(town, "android", "--config", str(town.root / "periods.toml"))
    phone.reads("Prices now: festival")
    phone.look("driver-period")
    phone.press("^My car")
    phone.reads("Fri · 21:00–06:00")
    phone.reads(r"\$2.50, \$1.44 a km")
    phone.look("driver-periods")


def prices_and_fees(town):
    """My car asks about doubtful prices, and sets the fees."""
    _, phone = offline_driver(town, "android")

    def tariff():
        return phone.ask("GET", "/v1/offer")["profile"]["tariff"]

    def save(typed):
        for label, text in typed.items():
            phone.find("textbox", f"^{label}$").fill(text)
        phone.press("^Save$")

    usual = tariff()
    phone.press("^My car")
    expect(phone.find("textbox", "Fee for cancelling")).to_have_value("3")
    save({"Currency": "XXQ"})
    phone.reads("XXQ is not a known currency")
    phone.press("Correct them")
    save({"Currency": "USD", "Each ride": "0", "Each km": "0", "Each minute": "0", "Least fare": "0"})
    phone.reads("every ride would be free")
    phone.look("driver-price-question")
    assert tariff() == usual
    save({"Each km": "0.02", "Least fare": "10", "Fee if the rider does not come": "4"})
    phone.reads(r"far from the usual ones. Each km: \$0.02")
    phone.press("Yes, save these prices")
    phone.reads("You are offline")
    saved = tariff()
    assert [saved[name] for name in ("per_km", "no_show_fee", "cancel_fee")] == [2, 400, 600], saved


def heading_home(town):
    """A driver saves its home, heads there, and goes offline on arrival."""
    _, phone = offline_driver(town, "android")
    phone.page.set_viewport_size({"width": 360, "height": 640})
    go_online(phone)
    phone.look("driver-heading-none")
    phone.press("Going somewhere")
    phone.press("Save as Home")
    phone.find("searchbox", "Save as Home").fill(f"{LAT + 0.1}, {LON}")
    phone.page.get_by_role("list", name="Places found").get_by_role("button").first.click()
    phone.press("Then go offline", "switch")
    phone.sees("button", "^Home")
    phone.look("driver-heading-choice")
    phone.fits_small(phone.find("button", "^Home"), phone.find("switch", "Then go offline"))
    phone.press("^Home")
    phone.reads("Only rides toward Home")
    phone.look("driver-heading")
    phone.fits_small(phone.find("button", "All rides"), phone.find("button", "Go offline"))
    phone.press("All rides")
    phone.press("Going somewhere")
    phone.press("^Home")
    phone.reads("Offline on arrival")
    phone.ask("PUT", "/v1/position", {"lat": LAT + 0.1, "lon": LON})
    phone.reads("reached the area of your goal")
    phone.reads("You are offline now")
    phone.sees("button", "Go online")
    phone.look("driver-heading-reached")


def shift_on_ios(town):
    """The page reports, outlasts its node, and gives way when the driver goes offline elsewhere."""
    node, phone = offline_driver(town, "ios")
    phone.page.clock.install()
    phone.page.reload()
    go_online(phone)
    assert phone.noticed("asked") == ["position"] and phone.noticed("isAwake")
    with phone.page.expect_response("**/v1/offer/attended") as report:
        phone.page.clock.fast_forward(10_000)
    assert report.value.ok

    phone.hide()
    phone.hide(False)
    phone.press("Tap to keep the screen on")
    phone.until("device.isAwake")

    node.stop()
    phone.sees("heading", "Hailmesh does not answer")
    node.start()
    phone.reads("You are online")
    assert phone.ask("GET", "/v1/state")["cell"], "the new node has the position"

    phone.ask("DELETE", "/v1/offer")
    phone.reads("You are offline")
    phone.until("!device.isAwake")
    assert phone.ask("GET", "/v1/state")["state"] == "offline"
    voice_test(phone)


def voice_test(phone):
    """A driver in Angola gets the voice of Portugal."""
    phone.press("Menu")
    phone.press("^Settings", "link")
    phone.reads("Switch silent mode off")
    phone.press("Ask me before each ride", "switch")
    expect(phone.find("switch", "Ask me before each ride")).to_be_checked()
    phone.press("Test the voice")
    phone.look("voice-test")
    phone.page.evaluate("void Object.defineProperty(navigator, 'languages', { value: ['pt-AO'] })")
    phone.press("^Portugu", "radio")
    phone.press("Testar a voz")
    assert [tag for tag, _ in phone.noticed("spoken")] == ["en_US", "por-PT-f000"]


def reload_and_tap(phone):
    phone.page.reload()
    phone.sees("button", "Tap for sound")
    # Any tap counts, and the button moves while the screen fills.
    phone.page.mouse.click(100, 5)
    expect(phone.find("button", "Tap for sound")).to_be_hidden()


def rings_while_hidden(phone, rider):
    reported = phone.page.evaluate("localStorage['hailmesh.shift']")
    phone.hide()
    phone.until(f"localStorage['hailmesh.shift'] > {reported} + 5000")
    rider.begin("ride", "request", "--from", AT, "--to", "{lat},{lon}".format(**DROP))
    assert phone.notices("notified")[0][0] == "Someone wants a ride"
    phone.until("device.sounds >= 6")
    sockets = []
    phone.page.on("websocket", lambda socket: sockets.append(socket.url))
    phone.hide(False)
    phone.press("Take this ride")
    phone.sees("button", "I am here")
    assert not sockets, "a page that has not slept keeps its connections"
    reload_and_tap(phone)
    rider.run("ride", "cancel")
    phone.reads("You are online")
    expect(phone.page.get_by_text("could not reach you")).to_be_hidden()


def until_cars(rider, count):
    """Offers make no event."""
    deadline = time.monotonic() + DEADLINE_S
    while len(offers := rider.json("offers")["items"]) != count:
        assert time.monotonic() < deadline, f"the rider does not see {count} cars: {offers}"


def stops(town, relay, phone):
    """The browser stops the page: first with notice, then without."""
    rider = town.node("rider", "--at", AT, "--bootstrap", relay.run("invite"))
    until_cars(rider, 1)
    with town.asleep(phone, "renderer", freezes=True):
        until_cars(rider, 0)
    assert phone.noticed("notified")[-1][0].startswith("You are offline")
    phone.reads("Riders could not reach you")
    phone.reads("You are online")
    phone.look("driver-back")
    phone.press("^Close")
    town.node("driver", "--at", f"{LAT + 0.006},{LON}", "--bootstrap", relay.run("invite"))
    until_cars(rider, 2)

    # Browsers let a hidden page run for a moment.
    phone.hide()
    deadline = time.monotonic() + DEADLINE_S
    while not any(offer["age_ms"] + offer["expires_ms"] <= 60_000 for offer in rider.json("offers")["items"]):
        assert time.monotonic() < deadline, "the offer does not come from the background"
    with town.asleep(phone, "renderer"):
        end = time.monotonic() + MIN_SLEEP_S
        request(rider)
        ride = rider.json("ride", "show")
        # A driver whose page runs has 7 s before the next one is asked (P5.8).
        # The stopped phone may then be asked again, as the nearer car (P7.25).
        assert ride["asked"] in (2, 3) and ride["settle_ms"] < 7_000, ride
        # The length of the stop is the input of this test.
        time.sleep(max(0, end - time.monotonic()))
    phone.reads("Riders could not reach you")
    phone.reads("You are online")


def shift_in_a_browser(town):
    """The shift outlasts a page that is loaded again, hidden or stopped, unless it has ended."""
    relay = town.relay()
    phone = town.phone_driver(relay)
    phone.context.add_init_script(THROTTLE)
    reload_and_tap(phone)
    phone.reads("You are online")
    rings_while_hidden(phone, town.node("rider", "--at", AT, "--bootstrap", relay.run("invite")))
    stops(town, relay, phone)
    phone.press("Go offline")
    phone.reads("You are offline")
    phone.page.reload()
    phone.reads("You are offline")
    assert phone.page.evaluate("JSON.parse(localStorage['hailmesh.shift'])") is None
    phone.page.evaluate("localStorage['hailmesh.shift'] = Date.now() - 3600000")
    phone.page.reload()
    phone.reads("could not reach you for 6[01] min")
    phone.sees("button", "Go online")


def ride_on_ios(town):
    """A cancellation that is taken back, a wait, and a toll that the rider leaves unanswered."""
    node, phone = offline_driver(town, "ios")
    rider = town.node("rider", "--at", AT, "--bootstrap", node.run("invite"))
    go_online(phone)
    phone.fits_small(phone.find("button", "Go offline"), map_share=1 / 3)
    phone.look("driver-home")
    request(rider, "--note", "Red coat, <b>side</b> door")
    phone.press("Navigate", "link")
    assert phone.noticed("opened") == [f"https://maps.apple.com/?daddr={LAT:.6f},{LON:.6f}&dirflg=d"]
    cancel, arrive = (phone.find("button", name).bounding_box() for name in ("Cancel ride", "I am here"))
    assert arrive["y"] - cancel["y"] > 150
    phone.press("Cancel ride")
    phone.look("driver-cancel")
    phone.press("Keep the ride")
    phone.reads("You are at the pickup. Tap")
    phone.look("driver-pickup")

    phone.press("I am here")
    phone.sees("button", "Start the ride")
    phone.expand()
    no_show = phone.find("button", "Rider did not come")
    expect(no_show).to_contain_text(re.compile(r"Possible in \d:\d\d"))
    expect(no_show).not_to_have_text(no_show.text_content())
    expect(no_show).to_be_disabled()
    phone.press("^More$")
    # The rider's node tells it only to a car that is there, and not in the first 10 s.
    phone.reads("Red coat, <b>side</b> door")
    rider.run("ride", "say", "Two minutes, please")
    phone.sees("button", "^Message 1 new")
    timer, code = phone.page.get_by_role("timer"), phone.find("textbox", "^Boarding code")
    phone.fits_small(phone.page.get_by_text("Two minutes"), timer, code, map_share=1 / 3)
    phone.look("driver-waiting")
    board(phone, rider)
    expect(phone.find("button", "^Message")).to_have_accessible_name("Message")
    expect(phone.page.get_by_text("Two minutes")).to_be_hidden()
    phone.reads(r"m · \d+ min · there at")
    phone.look("driver-trip")

    fare = rider.json("ride", "show")["fare"]["amount"]
    phone.add_toll("300")
    phone.press("Finish the ride")
    phone.sees("heading", rf"^You asked for \${(fare + 300) / 100:.2f}")
    phone.look("driver-bill")
    phone.press("Send the bill without the toll")
    phone.press("^Later")
    expect(phone.find("heading", "^Today")).to_contain_text(f"${fare / 100:.2f}")


def slow_answers(town):
    """An answer that is older than a press does not take the screen back. Then the rider cancels."""
    node, phone = offline_driver(town, "android")
    rider = town.node("rider", "--at", AT, "--bootstrap", node.run("invite"))
    go_online(phone)
    request(rider)
    phone.sees("button", "I am here")
    # The page reads the ride, and then its payment.
    phone.hold("/payment")
    phone.until("window.held.length")
    phone.press("I am here")
    phone.find("textbox", "^Boarding code").fill("123")
    phone.page.evaluate("window.held.pop()()")
    phone.until("window.held.length")
    assert phone.find("textbox", "^Boarding code").count() == 1
    expect(phone.find("textbox", "^Boarding code")).to_have_value("123")

    phone.page.reload()
    phone.sees("textbox", "^Boarding code")
    phone.hide()
    rider.run("ride", "cancel")
    assert phone.notices("notified")[0][0] == "The rider has cancelled."

    # The next ride takes the place of the home screen.
    phone.hide(False)
    request(rider)
    phone.sees("button", "I am here")
    phone.reads("The rider has cancelled. This is another ride")
    phone.look("driver-cancelled")


def ask_meanwhile(rider, north, seats):
    """Returns when the request, which its number of seats tells apart, is sent. A queued one makes no event."""
    places = ["--from", f"{LAT + north},{LON}", "--to", "{lat},{lon}".format(**DROP)]
    rider.begin("ride", "request", *places, "--seats", str(seats))
    rider.watch(lambda event: "ride_id" in event, *EVENTS)
    deadline = time.monotonic() + DEADLINE_S
    while not rider.json("ride", "show")["asked"]:
        assert time.monotonic() < deadline, "the rider asks no driver"


def requests_on_android(town):
    """A request rings and shows its districts. Others wait behind it, and each leaves with its rider."""
    node, phone = offline_driver(town, "android", "--accept", "ask")
    first, far, near = (town.node("rider", "--at", AT, "--bootstrap", node.run("invite")) for _ in range(3))
    rider = town.app(first)
    phone.page.clock.install()
    go_online(phone)
    rider.choose()
    with rider.page.expect_request("**/v1/orders/*") as asked:
        rider.press("Ask for this ride")
    order = asked.value.post_data_json
    assert (order["deadline_ms"], order["trip"]["change_car"]) == (600_000, True)
    phone.reads("Pickup near Midtown")
    phone.reads("Destination near Riverside")
    assert {one["label"]: len(one["outline"]) for one in phone.drawn()["cells"]} == {"Pickup": 6, "Destination": 6}
    rider.sees("heading", "^Asking drivers")
    # A chime has three tones.
    phone.until("device.sounds >= 6")
    phone.look("driver-request")
    phone.press("Decline")
    rider.sees("heading", "^No driver has taken the ride yet")
    rider.look("declined")
    rider.press("Stop asking")
    rider.press("Look again")
    rider.press("Ask for this ride")

    take = phone.find("button", "Take this ride")
    expect(take).to_be_enabled()
    ask_meanwhile(near, 0.001, 3)
    ask_meanwhile(far, 0.005, 2)
    phone.reads("Destination near Riverside")
    phone.page.clock.pause_at(time.time() + 1)
    rider.press("Stop asking")
    phone.reads("3 people")
    phone.page.clock.run_for(1_000)
    assert take.is_disabled(), "a tap that was meant for the first request takes this one"
    phone.page.clock.resume()

    # The yes is still on its way when the rider gives up.
    phone.hold("/accept")
    take.click()
    near.run("ride", "cancel")
    phone.reads("2 people")
    phone.page.evaluate("() => { window.held.pop()(); window.held.push = go => go(); }")
    phone.reads("You did not get that ride.* This is another ride")
    phone.look("driver-in-vain")
    far.run("ride", "cancel")
    phone.sees("heading", "^Today")
    sounds = phone.noticed("sounds")
    phone.page.clock.run_for(5_000)
    assert (phone.noticed("sounds"), phone.noticed("vibrated")[-1]) == (sounds, 0)
    expect(phone.page.get_by_text(re.compile("run out|ride has ended|did not get"))).to_be_hidden()
    lose_to_a_nearer_car(town, phone, far)


def lose_to_a_nearer_car(town, phone, rider_node):
    rider = town.app(rider_node, at={"latitude": LAT + 0.015, "longitude": LON})
    rider.book(phone)
    town.node("driver", "--at", f"{LAT + 0.015},{LON}", "--tariff", TARIFF, "--bootstrap", rider_node.run("invite"))
    rider.reads("A nearer car comes instead")
    phone.reads("A nearer car has taken the rider")


def claims_on_android(town):
    """A motorbike with the rider's own names of places, and a ride that the rider signs only after its end."""
    node, phone = offline_driver(town, "android")
    rider = town.node("rider", "--at", AT, "--bootstrap", node.run("invite"))
    phone.press("^My car")
    phone.press("Motorbike", "radio")
    phone.find("textbox", "Plate").fill("B 1234 XY")
    phone.look("driver-vehicle")
    phone.press("^Save")
    phone.reads("You are offline")
    offer = phone.ask("GET", "/v1/offer")["profile"]
    assert (offer["class"], offer["seats"], offer["vehicle"]["plate"]) == ("two-wheeler", 1, "B 1234 XY")

    go_online(phone)
    request(rider, "--class", "two-wheeler")
    passenger = town.app(rider)
    passenger.sees("button", "Cancel ride")
    places = f"/v1/rides/{rider.json('ride', 'show')['ride_id']}/places"
    passenger.ask("PUT", places, {"pickup": "Hotel Kämp", "drop": "Elm Street 5"})
    passenger.context.close()
    phone.reads("Hotel Kämp")
    phone.press("Navigate", "link")
    assert phone.noticed("opened")[0].startswith(f"geo:{LAT:.6f},{LON:.6f}")
    phone.press("I am here")
    board(phone, rider)
    phone.reads("Elm Street 5")
    phone.add_toll("300")
    phone.press("Finish the ride")
    rider.watch(lambda event: event["type"] == "fare_disputed", *EVENTS)
    rider.run("ride", "decline")
    phone.move(DROP["lat"], DROP["lon"])
    phone.sees("heading", "did not agree to your bill")
    expect(phone.find("textbox", "Toll or extra")).to_have_value("3.00")
    expect(phone.page.get_by_text("did not agree to your bill")).to_have_count(1)
    phone.look("driver-declined")
    phone.expand()
    phone.press("End without agreement")
    phone.press("Yes, end the ride")
    phone.sees("heading", "Collect the fare")
    phone.reads("not agreed by the rider")
    phone.sees("button", "Received in cash")
    expect(phone.page.get_by_text("disputes this ride")).to_be_hidden()
    phone.look("driver-collect-claim")
    phone.press("^Later")
    phone.reads(r"Not counted: \$\d")
    expect(phone.find("heading", "^Today")).to_contain_text("$0.00")
    phone.look("driver-claim")
    phone.press("Earnings")
    phone.sees("button", r"^Elm Street 5.*\$[\d.]+ Claimed, not agreed")

    claimed = rider.json("ride", "show")["claimed"]
    passenger = town.app(rider)
    passenger.reads("ended the ride before you agreed")
    passenger.look("rider-claim")
    passenger.press(rf"^Agree to \${claimed['amount'] / 100:.2f}")
    passenger.sees("heading", "Pay the driver")
    phone.sees("button", "^Elm Street 5.*left to pay")
    assert node.json("ride", "show")["cost"] == claimed
    phone.press("Back")
    phone.press("Go offline")
    phone.reads("You are offline")
    phone.until("!device.isAwake")


if __name__ == "__main__":
    shifts = [position_on_android, heading_home, prices_by_the_hour, shift_on_ios, shift_in_a_browser]
    main([*shifts, prices_and_fees, ride_on_ios, slow_answers, requests_on_android, claims_on_android], __doc__)
