"""A visitor takes one ride in each role in the demo's town, on a small phone without GPS.

    python3 tests/web/demo.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

It needs no bundle, and nothing in FOLDER.
"""

import re
import signal
import time

from browsers import DEADLINE_S, new_context
from playwright.sync_api import expect
from town import Phone, Program, main

SMALL = {"width": 360, "height": 640}
# A drive takes a minute or so by design, so the steps that wait for one have more time than others.
DRIVE_DEADLINE_MS = (DEADLINE_S + 120) * 1000


class Demo(Program):
    """`hailmesh demo`, with its page in a browser that has no geolocation."""

    def __init__(self, town, *flags):
        super().__init__(town.program, town.root / f"demo-{len(town.nodes)}", "demo", *flags)
        town.nodes.append(self)
        self.town = town
        self.page = new_context(town.browser, viewport={"width": 1280, "height": 780}).new_page()
        self.page.goto(self.url)

    def wait(self, text):
        if text == "Ready.":
            self.url = super().wait("watch the city: ").split()[-1]
        return super().wait("a place in the town" if text == "Ready." else text)

    def visit(self, button):
        with self.page.expect_popup() as opened:
            self.page.get_by_role("button", name=button, exact=True).click()
        self.town.phones.append(Visitor(self.town, opened.value))
        return self.town.phones[-1]

    def shows_handshake(self, title):
        card = self.page.get_by_role("region", name=re.compile(f"^{title}"))
        kinds = ("REQUEST", "ACCEPT", "CONFIRM", "ACK")
        rows = [re.compile(rf"^{kind}.*\d\d:\d\d:\d\d\.\d\d\d$") for kind in kinds]
        expect(card.get_by_role("row")).to_have_text(rows)
        return card

    def look(self, name):
        self.page.screenshot(path=str(self.town.pictures / f"{name}.png"))

    def ends_quietly(self):
        self.process.send_signal(signal.SIGINT)
        assert self.process.wait(DEADLINE_S) == 0
        said = "".join([*self.said, *iter(self.lines.get, "")])
        assert not re.search("WARN|ERROR|warning", said), said
        expect(self.page.get_by_role("heading", name="The demo has ended")).to_be_visible()


class Visitor(Phone):
    """The window that a button of the demo has opened."""

    def __init__(self, town, page):
        self.town, self.page, self.link, self.errors = town, page, page.url, []
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        page.on("console", self.note)
        page.set_viewport_size(SMALL)

    def arrives(self, role, name):
        expect(self.find(role, name)).to_be_visible(timeout=DRIVE_DEADLINE_MS)


def a_ride_to_the_airport(town):
    demo = Demo(town, "--drivers", "12", "--riders", "3")
    expect(demo.page.get_by_text("Cars here are faster than real ones")).to_be_visible()
    rider = demo.visit("Take a ride")
    rider.sees("button", "^From Railway Avenue")
    rider.reads(r"\d+ cars near you")
    rider.look("demo-where")
    rider.page.get_by_role("searchbox").fill("Airport")
    rider.press("^Airport")
    rider.reads("Pickup in 1 min")
    price = rider.page.locator(".sheet .price").first
    rider.fits_small(price, rider.find("button", "Ask for this ride"), map_share=2 / 5)
    expect(rider.find("textbox", "Your name")).to_be_hidden()
    rider.look("demo-price")
    fare = price.inner_text().removeprefix("$")

    rider.press("Ask for this ride")
    began = time.monotonic()
    rider.reads("^DEMO")
    card = demo.shows_handshake("Your ride")
    rider.arrives("heading", "On the way")
    rider.reads("^Arrival about .* · 1 min")
    demo.look("demo-town")
    rider.arrives("button", "^Done")
    rider.reads("[Pp]aid")
    print(f"the ride took {time.monotonic() - began:.0f} s")
    rider.look("demo-paid")
    expect(card).to_contain_text(f"Receipt verified: {fare} USD")
    demo.look("demo-receipt")
    demo.ends_quietly()


def a_drive_with_a_toll(town):
    demo = Demo(town, "--drivers", "12", "--riders", "3")
    driver = demo.visit("Drive")
    driver.press("Go online")
    driver.sees("button", "Take this ride")
    driver.look("demo-request")
    driver.press("Take this ride")
    began = time.monotonic()
    card = demo.shows_handshake("Your drive")
    expect(driver.page.get_by_text("You are at the pickup")).to_be_visible(timeout=DRIVE_DEADLINE_MS)
    driver.press("I am here")
    message = driver.page.get_by_text(re.compile(r"My code is \d{6}")).first
    expect(message).to_be_visible()
    driver.look("demo-code")
    driver.find("textbox", "^Boarding code").fill(re.search(r"\d{6}", message.inner_text())[0])
    driver.press("Start the ride")
    driver.sees("button", "^Details")
    driver.look("demo-guidance")
    driver.arrives("button", "Finish the ride")
    driver.look("demo-arrived")
    driver.add_toll("200")
    driver.press("Finish the ride")
    driver.press("Received in cash")
    print(f"the ride took {time.monotonic() - began:.0f} s")
    expect(card).to_contain_text("Receipt verified")
    # The next request comes by itself, and Ctrl-C falls into that ride.
    driver.press("Take this ride")
    expect(card).to_contain_text("The receipt follows")
    demo.ends_quietly()


if __name__ == "__main__":
    main([a_ride_to_the_airport, a_drive_with_a_toll], __doc__)
