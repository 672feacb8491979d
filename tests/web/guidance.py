"""Turn-by-turn guidance.

    python3 tests/web/guidance.py PROGRAM FOLDER BUNDLE PICTURES SCENARIO [LAT,LON]

FOLDER holds town.map, and cert.pem with key.pem. `noisy_drives` and `a_shift` take a place in any town.
"""

import math
import os
import pathlib
import random
import re
import signal
import time

from app import SPEAK
from driver import LAT, LON, board, go_online, offline_driver
from playwright.sync_api import expect
from town import AT, main

METRES_PER_DEGREE = 111_195
SPEED_M_PER_S = 12
# The blocks of the usual town.
BLOCK_M = 1_501


def moved(place, east, north):
    lat, lon = place
    return lat + north / METRES_PER_DEGREE, lon + east / METRES_PER_DEGREE / math.cos(math.radians(lat))


def offset(start, end):
    east = (end[1] - start[1]) * math.cos(math.radians(start[0]))
    return east * METRES_PER_DEGREE, (end[0] - start[0]) * METRES_PER_DEGREE


def text(place):
    return "{:.6f},{:.6f}".format(*place)


def drives(phone, at, count):
    phone.page.evaluate(pathlib.Path(__file__).with_name("drives.js").read_text() + "; null")
    lat, lon = map(float, at.split(","))
    seen = phone.page.evaluate("given => drives(...given)", [{"lat": lat, "lon": lon}, count])
    seen["secondsToNewRoute"] = max(seen["secondsToNewRoute"])
    print(seen)
    assert seen["manoeuvres"] > count and seen["unannounced"] <= seen["manoeuvres"] / 50
    assert seen["needlessRoutes"] <= count / 50 and seen["lost"] == 0
    assert 0 < seen["secondsToNewRoute"] <= 6


def noisy_drives(town, at):
    drives(offline_driver(town, "android")[1], at, 200)


def shows_car(phone, name):
    """On a small phone, upright and on its side."""
    phone.page.evaluate("async () => void (window.town = await import('/app/shell/town-map.js'))")
    for width, height in ((640, 360), (360, 640)):
        phone.page.set_viewport_size({"width": width, "height": height})
        phone.until(f"Boolean(town.map.free.left) === {width} > {height}")
        phone.until("innerHeight - town.map.free.top - town.map.free.bottom > 120")
        phone.look(f"guidance-{name}-{width}")


def a_guided_drive(town):
    """North to a turn, which the driver misses."""
    node, phone = offline_driver(town, "ios")
    rider = town.node("rider", "--at", AT, "--bootstrap", node.run("invite"))
    go_online(phone)
    rider.run("ride", "request", "--from", text(moved((LAT, LON), 300, BLOCK_M - 10)), "--to", AT)
    banner = phone.find("region", "Directions")

    def drive(*norths, east=0, heading=0, speed=10):
        """At once, so that the speed of this machine does not matter."""
        places = [moved((LAT, LON), east, north) for north in norths]
        motion = {"accuracy": 5, "speed": speed, "heading": heading}
        fixes = [{"latitude": lat, "longitude": lon, **motion} for lat, lon in places]
        phone.page.evaluate("fixes => fixes.forEach(device.move)", fixes)

    expect(banner).to_have_text(re.compile(r"^1.5 km\s*turn right\s*Cedar Street$"))
    shows_car(phone, "start")
    # Through a yard beside the street: the new route is the old one, and is not said again.
    drive(42, 43, 44, east=-28)
    phone.until(f"town.map.things.line[0].lat > {LAT + 40 / METRES_PER_DEGREE}")
    drive(*range(250, 1_300, 250), BLOCK_M - 190, BLOCK_M - 180, BLOCK_M - 70, BLOCK_M - 50)
    expect(banner).to_contain_text("50 m")
    shows_car(phone, "turn")
    expect(phone.find("button", "I am here")).to_be_hidden()
    expect(phone.find("button", "^Message")).to_be_hidden()
    rider.run("ride", "say", "At the side door")
    phone.sees("button", "^At the side door")
    phone.look("guidance-message")
    phone.press("^At the side door")
    phone.sees("heading", "^Messages")
    drive(BLOCK_M - 50)
    expect(banner).to_contain_text("50 m")
    phone.look("guidance-messages")
    phone.press("^Back")
    turn = "turn right onto Cedar Street"
    said = [f"In 1.5 kilometers, {turn}", f"In 200 meters, {turn}", turn]
    assert phone.noticed("spoken") == [["en_US", one] for one in said]

    phone.page.evaluate(SPEAK, "id")
    drive(BLOCK_M + 40, BLOCK_M + 50, BLOCK_M + 60)
    phone.reads("putar balik")
    assert phone.noticed("spoken")[3:] == [["in_ID", "Dalam 1,4 kilometer, putar balik ke Fourth Avenue"]]
    phone.press("^Rincian")
    phone.page.evaluate(SPEAK, "es")
    phone.reads("no tiene una voz")
    phone.page.evaluate(SPEAK, "")

    phone.press("Mute the voice")
    drive(*range(BLOCK_M + 60, BLOCK_M, -8), heading=180)
    expect(banner).to_contain_text("turn left")
    drive(BLOCK_M, east=100, heading=90)
    expect(banner).to_have_text(re.compile(r"^200 m\s*you reach the pickup, on the right"))
    phone.press("Mute the voice")
    drive(BLOCK_M + 1, BLOCK_M, east=295, heading=90)
    expect(banner).to_be_hidden()
    drive(BLOCK_M, BLOCK_M + 1, BLOCK_M, east=340, heading=90)
    expect(banner).to_contain_text("U-turn")
    said = [words for _, words in phone.noticed("spoken")]
    assert said[4:6] == ["you reach the pickup, on the right", "You have passed the pickup"], said
    phone.press("Mute the voice")
    drive(BLOCK_M, BLOCK_M + 1, BLOCK_M, east=305, heading=270)
    expect(banner).to_be_hidden()

    # The car stops, because the page folds its sheet at each fix of a moving car.
    drive(BLOCK_M, east=304, heading=270, speed=0)
    phone.press("I am here")
    board(phone, rider)
    expect(banner).to_be_visible()
    phone.add_toll("300")
    drive(BLOCK_M, east=295, heading=270)
    phone.press("^Details")
    phone.sees("button", r"^Toll or extra \$3.00")
    assert len(phone.noticed("spoken")) == len(said)
    assert all(one.url.startswith(phone.page.evaluate("location.origin")) for one in phone.requests)
    drives(phone, AT, 10)


class Car:
    """It moves in real time, and knows no way but the one on its driver's screen."""

    def __init__(self, phone, at):
        self.phone, self.at, self.heading, self.way = phone, at, 0, []
        self.random, self.pictured = random.Random(1), set()

    def route_to(self, place):
        query = f"from={text(self.at)}&to={text(place)}&moving=true&heading={round(self.heading)}"
        return self.phone.ask("GET", f"/v1/route?{query}")

    def place_ahead(self):
        """A place by a road, one or two minutes away."""
        while True:
            route = self.route_to(moved(self.at, self.random.uniform(-800, 800), self.random.uniform(-800, 800)))
            end = route["line"][-1]["lat"], route["line"][-1]["lon"]
            if 800 < (route["dist_m"] or 0) < 1_300 and math.hypot(*offset(self.at, end)) > 500:
                return end

    def take(self, line):
        self.way = [(one["lat"], one["lon"]) for one in line[1:]]

    def read_screen(self):
        expect(self.phone.find("region", "Directions")).to_contain_text(re.compile(r"\d|Now"))
        self.take(self.phone.drawn()["line"])

    def drive(self, seconds=math.inf):
        while seconds > 0 and self.way:
            ends, left = time.monotonic() + 1, SPEED_M_PER_S
            while left > 0 and self.way:
                east, north = offset(self.at, self.way[0])
                length = math.hypot(east, north)
                self.heading = math.degrees(math.atan2(east, north)) % 360
                share = left / max(length, left)
                self.at = self.way.pop(0) if share == 1 else moved(self.at, east * share, north * share)
                left -= length
            fix = moved(self.at, self.random.gauss(0, 4), self.random.gauss(0, 4))
            self.phone.move(*fix, accuracy=10, speed=SPEED_M_PER_S if self.way else 0, heading=self.heading)
            shown = "".join(self.phone.page.locator(".directions p.said").all_inner_texts())
            if shown not in self.pictured and re.match(r"[4-9]0 m", self.banner()):
                self.pictured.add(shown)
                self.picture(re.sub(r"\W+", "-", shown.lower()))
            time.sleep(max(0, ends - time.monotonic()))
            seconds -= 1

    def banner(self):
        return "".join(self.phone.page.locator(".directions").all_inner_texts())

    def picture(self, name):
        self.phone.page.screenshot(path=str(self.phone.town.pictures / f"shift-{name}.png"))

    def take_wrong_turn(self):
        planned = self.phone.drawn()["line"]
        while all(one in planned for one in self.phone.drawn()["line"][1:]):
            if not self.way or math.hypot(*offset(self.way[-1], (planned[-1]["lat"], planned[-1]["lon"]))) < 500:
                self.take(self.route_to(self.place_ahead())["line"])
            else:
                self.drive(1)
        self.read_screen()
        self.picture("new-route")

    def lose_network(self):
        """For 20 s, in which open connections carry nothing either."""
        [network] = [one for one, kind in self.phone.town.processes().items() if "Network" in kind]
        self.phone.context.set_offline(True)
        os.kill(network, signal.SIGSTOP)
        try:
            before = self.banner()
            self.drive(20)
            assert self.banner() not in ("", before)
            self.picture("no-network")
        finally:
            os.kill(network, signal.SIGCONT)
        self.phone.context.set_offline(False)


def a_shift(town, at):
    """Five rides with the node in the page and no timer changed. It takes about 20 minutes."""
    relay, (lat, lon) = town.relay(), map(float, at.split(","))
    phone = town.phone_driver(relay, at={"latitude": lat, "longitude": lon})
    phone.until("document.querySelector('.credit')")
    car, earned = Car(phone, (lat, lon)), 0
    for number, event in enumerate(["wrong turn", "other tab", "cancellation", "no network", "no-show"], 1):
        print(f"ride {number}: {event}", flush=True)
        phone.page.emulate_media(color_scheme="dark" if number > 3 else "light")
        pickup = car.place_ahead()
        drop = Car(phone, pickup).place_ahead()
        rider = town.node("rider", "--at", text(pickup), "--bootstrap", relay.run("invite"))
        if event == "other tab":
            phone.hide()
            time.sleep(60)
        rider.begin("ride", "request", "--from", text(pickup), "--to", text(drop))
        if event == "other tab":
            print(phone.notices("notified"))
            phone.hide(False)
        phone.press("Take this ride")
        car.read_screen()
        phone.look(f"shift-{number}-start")
        car.drive(15)
        if event == "cancellation":
            rider.run("ride", "cancel")
            phone.reads("The rider has cancelled")
            assert not car.banner()
            phone.look(f"shift-{number}-end")
            continue
        if event == "wrong turn":
            car.take_wrong_turn()
        car.drive()
        phone.reads("You are at the pickup")
        phone.look(f"shift-{number}-pickup")
        phone.press("I am here")
        if event == "no-show":
            phone.find("button", "Rider did not come").click(timeout=900_000)
            phone.press("^Yes")
            rider.watch(lambda event: event.get("state") == "no_show", "events", "--after", "0")
            if rider.json("ride", "show")["claimed"]:
                phone.press("^Later")
        else:
            board(phone, rider)
            car.read_screen()
            if event == "no network":
                car.lose_network()
            car.drive()
            assert math.hypot(*offset(car.at, drop)) < 20
            phone.press("Finish the ride")
            phone.take_payment()
            earned += rider.json("ride", "show")["cost"]["amount"]
            expect(phone.find("heading", "^Today")).to_contain_text(f"{earned / 100:.2f}")
        phone.look(f"shift-{number}-end")
        rider.stop()
    said = [words for _, words in phone.noticed("spoken")]
    print("\n".join(said))
    clauses = [words.split(",")[0] for words in said]
    assert [clauses.count(f"you reach the {goal}") for goal in ("pickup", "destination")] == [4, 3]


if __name__ == "__main__":
    main([a_guided_drive, noisy_drives, a_shift], __doc__)
