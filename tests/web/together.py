"""What rider and driver share: messages, calls, the payment, the history and the receipt.

    python3 tests/web/together.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import base64
import re
import urllib.parse

from app import HERE, free_port
from playwright.sync_api import expect
from town import AT, main

UPI = "upi://pay?pa=asha@okbank&pn=Asha%20Rao&mc=4121"
RUPEES = {"currency": "INR", "base": 4037, "per_km": 1200, "per_min": 0, "minimum": 0}
MARKUP = "<img src=x onerror=alert(1)> <b>Gate 2</b> & left"

# Chrome on Android has this; Chromium on Linux has not. A photo of one pixel shows no code.
SCANNER = """code => {
    window.BarcodeDetector = class {
        async detect(image) { return image.width > 1 ? [{ rawValue: code }] : []; }
    };
    dispatchEvent(new Event('resize'));
}"""

# The modules of a picture of a QR code: 1 for black, 0 for white, ? for any other colour.
MODULES = """async ([png, size]) => {
    const image = await createImageBitmap(new Blob([Uint8Array.from(atob(png), one => one.charCodeAt(0))]));
    const pen = new OffscreenCanvas(image.width, image.height).getContext('2d', { willReadFrequently: true });
    pen.drawImage(image, 0, 0);
    const at = (x, y) => pen.getImageData((x + 0.5) * image.width / size, (y + 0.5) * image.height / size, 1, 1).data;
    const module = (x, y) => ({ '0,0,0,255': '1', '255,255,255,255': '0' })[at(x, y).join()] ?? '?';
    return Array.from({ length: size }, (_, y) => Array.from({ length: size }, (_, x) => module(x, y)).join(''));
}"""


def go_to(phone, page):
    phone.press("Menu")
    phone.press(page, "link")


def write(phone, text):
    phone.find("textbox", "Your message").fill(text)
    phone.press("^Send$")
    expect(phone.find("textbox", "Your message")).to_have_value("")


def bubble(phone, text):
    return phone.page.get_by_role("log").get_by_role("listitem").filter(has_text=text)


def call(phone, *request):
    """Calls the API as the app does, so that a refusal fails the test."""
    return phone.page.evaluate("async request => (await import('/app/api.js')).call(...request)", list(request))


def ride_of(phone):
    return "/v1/rides/" + call(phone, "GET", "/v1/rides?limit=1")["items"][0]["ride_id"]


def set_up(driver):
    """The driver says what a ride costs and where the money goes, and goes online."""
    car = {"plate": "KA 01 AB 1234", "model": "Maruti Dzire", "colour": "White"}
    driver.sees("button", "Go online")
    call(driver, "PUT", "/v1/offer?online=false", {"tariff": RUPEES, "vehicle": car, "accept": "auto"})
    go_to(driver, "Getting paid")
    driver.find("textbox", "Text of the code").fill("upi://pay?pn=No%20account")
    driver.look("payee-empty")
    driver.press("Save code")
    expect(driver.page.get_by_role("alert")).to_be_visible()
    driver.find("textbox", "Text of the code").fill(UPI)
    driver.press("Save code")
    driver.reads("Asha Rao")
    driver.find("textbox", "Your phone number").fill("+91 98765 43210")
    driver.press("Save number")
    driver.reads("Riders can call you")
    driver.look("payee")
    driver.press("Back")
    driver.press("Go online")
    driver.reads("You are online")


def talk(rider, driver):
    """Both end on the page of the messages."""
    rider.press("^Message")
    rider.reads("Only the driver reads this")
    rider.find("textbox", "Your message").fill("é" * 301)
    rider.press("^Send$")
    expect(rider.page.get_by_role("alert")).to_contain_text("too long")
    expect(rider.find("textbox", "Your message")).to_have_value("é" * 301)
    write(rider, MARKUP)
    expect(bubble(rider, MARKUP)).to_contain_text("· Delivered")
    driver.sees("button", "^Message 1 new")
    driver.look("driver-unread")
    driver.press("^Message")
    expect(bubble(driver, MARKUP).get_by_role("paragraph")).to_have_text(MARKUP)
    expect(driver.page.get_by_role("log").locator("img, b")).to_have_count(0)
    driver.press("I am on my way")
    expect(bubble(rider, "I am on my way")).to_be_visible()

    rider.press(r"^Call \+919876543210$", "link")
    assert rider.noticed("opened") == ["tel:+919876543210"]
    rider.press("Give my number")
    rider.find("textbox", "Your phone number").fill("**21*5550100#")
    rider.press("^Give$")
    expect(rider.page.locator("input[type=tel]:invalid")).to_be_visible()
    rider.look("number-refused")
    rider.find("textbox", "Your phone number").fill("+1 (555) 01-00")
    rider.press("^Give$")
    expect(driver.find("link", r"^Call \+15550100$")).to_have_attribute("href", "tel:+15550100")
    rider.look("messages-rider")
    driver.look("messages-driver")


def drive_to_the_end(rider, driver):
    rider.press("Back")
    driver.press("Back")
    expect(driver.find("button", "^Message")).to_have_accessible_name("Message")
    rider.look("rider-latest")
    ride = ride_of(driver)
    call(driver, "POST", f"{ride}/arrive")
    rider.sees("heading", "^Your car is here")
    call(driver, "POST", f"{ride}/board", {"code": rider.boarding_code()})
    rider.sees("heading", "On the way")
    call(driver, "POST", f"{ride}/complete", {})
    # It took seconds instead of minutes, so the rider's node asks.
    rider.press("^Agree")
    driver.sees("heading", "Collect the fare")
    expect(driver.page.get_by_text("has not agreed yet")).to_be_hidden()


def pay(rider, driver, way):
    """Returns what was paid, as both sides write it."""
    total = call(driver, "GET", f"{ride_of(driver)}/payment")["total"]["amount"]
    assert total % 100 == 0, "a tariff with paise must give a fare in whole rupees"
    rider.reads("asha@okbank")
    rider.reads("not where you wanted to go, press “Something is wrong”")
    rider.press("^Close")
    rider.look("pay")
    rider.fits_small(rider.page.locator(".way"), rider.find("button", "^Done"))
    rider.press(r"^₹5(\.00)?$")
    driver.reads("a tip of ₹5")
    rider.press("^Other$")
    rider.find("textbox", "Tip in INR").fill("25")
    rider.press("Add tip")
    driver.reads("a tip of ₹25")
    rider.look("pay-tip")

    due, paid = f"{(total + 2500) / 100:.2f}", f"₹{(total + 2500) // 100}"
    for region in "In cash", "By transfer":
        expect(driver.find("region", region)).to_contain_text(re.compile(rf"{paid}(?![\d.])"))
    payee = call(driver, "GET", f"{ride_of(driver)}/payment")["payee"]
    rider.press("Open my payment app", "link")
    for code in payee["code"], rider.noticed("opened")[-1]:
        fields = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(code).query))
        assert fields == {"pa": "asha@okbank", "pn": "Asha Rao", "mc": "4121", "am": due, "cu": "INR"}, code
    driver.page.set_viewport_size({"width": 360, "height": 640})
    for whole in driver.find("img", "QR code"), driver.page.locator("button.main"):
        expect(whole).to_be_in_viewport(ratio=1)
    driver.look("collect")
    driver.page.emulate_media(color_scheme="dark")
    shows_code(driver, payee["qr"])
    driver.look("collect-dark")
    driver.page.emulate_media(color_scheme="light")

    driver.take_payment(f"Received {way}")
    rider.reads(f"The driver has confirmed {paid} {way}")
    expect(rider.page.get_by_text("not the bank's")).to_have_count(int(way == "by transfer"))
    rider.look("paid")
    driver.reads(f"You earned ₹{total // 100} and a tip of ₹25")
    driver.reads("Plus ₹25 in tips")
    driver.look("earned")
    return paid


def shows_code(phone, rows):
    """The screen has these modules in black on white, within a white border of four."""
    code = phone.find("img", "QR code")
    assert code.bounding_box()["width"] >= 240
    size = len(rows) + 8
    border = ["0" * size] * 4
    shown = phone.page.evaluate(MODULES, [base64.b64encode(code.screenshot()).decode(), size])
    assert shown == [*border, *(f"0000{row}0000" for row in rows), *border]


def read_receipt(phone, role, paid, way, verifier):
    go_to(phone, "My rides")
    phone.sees("button", f"^Elm Street.*From .(Birch|Fourth).*{paid} Paid {way}")
    if role == "driver":
        phone.sees("button", "^Elm Street.*4 stars")
        phone.reads("4 on average, from 1 rating")
    phone.look(f"history-{role}")
    phone.press("^Elm Street")
    receipt = phone.find("article", "Receipt")
    for text in "To Elm Street", "Tip, on top ₹25", f"Received {way} {paid}", "both signed":
        expect(receipt).to_contain_text(text)
    expect(receipt.get_by_role("status")).to_have_text("Paid")
    phone.look(f"receipt-{role}")
    proven = phone.saved_receipt(verifier)
    assert "valid receipt" in proven and paid[1:] in proven, proven
    assert way == "in cash" or "asha@okbank" in proven, proven


def print_receipt(rider):
    rider.page.evaluate("() => { window.print = () => (window.printed = true); }")
    rider.press("^Print")
    assert rider.page.evaluate("window.printed")
    rider.page.emulate_media(media="print", color_scheme="dark")
    receipt = rider.find("article", "Receipt")
    expect(receipt).to_contain_text("Plate KA 01 AB 1234")
    expect(receipt).to_have_css("color", "rgb(0, 0, 0)")
    expect(rider.page.get_by_role("button")).to_have_count(0)
    rider.look("receipt-printed")
    pdf = rider.page.pdf(format="A4", path=str(rider.town.pictures / "receipt.pdf"))
    assert len(re.findall(rb"/Type /Page\b", pdf)) == 1
    rider.page.emulate_media(media="screen", color_scheme="light")


def after_the_ride(rider, driver, way, verifier):
    drive_to_the_end(rider, driver)
    paid = pay(rider, driver, way)
    rider.press("4 stars", "radio")
    rider.press("^Done")
    read_receipt(rider, "rider", paid, way, verifier)
    print_receipt(rider)
    read_receipt(driver, "driver", paid, way, verifier)
    rider.press("^Message")
    rider.press("Something was left in the vehicle")
    driver.sees("button", "^Message 1 new")
    driver.press("Back")
    driver.sees("button", "^Elm Street.*1 new")
    driver.look("history-unread")


def moving_driver(driver):
    driver.find("textbox", "Your message").fill("Half a thou")
    driver.move(**HERE, speed=9)
    driver.reads("You are moving")
    expect(driver.page.get_by_role("textbox")).to_have_count(0)
    driver.sees("button", "I am running late")
    driver.look("messages-moving")
    driver.move(**HERE, speed=0)
    expect(driver.find("textbox", "Your message")).to_have_value("Half a thou")


def stopped_node(rider, driver, node):
    node.stop()
    write(driver, "Blue door?")
    write(driver, "I wait at the corner")
    expect(bubble(driver, "Blue door?")).to_contain_text("Not delivered")
    driver.look("messages-undelivered")
    node.start()
    expect(bubble(driver, "I wait at the corner")).to_contain_text("· Delivered")
    said = rider.page.get_by_role("log").get_by_role("paragraph")
    expect(said).to_have_text([MARKUP, "I am on my way", "Blue door?", "I wait at the corner"])


def answers_of_other_rides(rider):
    """What takes a client without notes, a day or many rides: the answers of the node are changed on their way."""
    path = ride_of(rider)
    ride, messages, payment = (call(rider, "GET", path + part) for part in ("", "/messages", "/payment"))
    for change, sentence in ({"supported": False}, "too old for messages"), ({"left": 0}, "No more messages"):
        changed = {**messages, **change, "phone": "**21*5550100%23"}
        rider.page.route("**/messages", lambda route, _, changed=changed: route.fulfill(json=changed))
        rider.page.reload()
        rider.reads(sentence)
        expect(rider.page.get_by_role("textbox")).to_have_count(0)
        expect(rider.page.get_by_role("link")).to_have_count(0)
    rider.look("messages-closed")

    claim = {"cost": None, "claimed": ride["cost"], "price": {**ride["price"], "basis": "claim"}, "state": "no_show"}
    rides = [{**ride, **claim, "ride_id": f"OLD{n}", "created_ms": 1_700_000_000_000 - n * 10**7} for n in range(25)]

    def page(route, request):
        asked = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(request.url).query))
        start = int(asked.get("before", "OLD-1")[3:]) + 1
        items = rides[start : start + int(asked["limit"])]
        route.fulfill(json={"items": items, "next": None if items[-1] is rides[-1] else items[-1]["ride_id"]})

    def one(route, request):
        number, part = re.search(r"OLD(\d+)(.*)", request.url).groups()
        parts = {"/messages": {**messages, "items": [], "drop": f"Stop {number}"}, "/payment": dict.fromkeys(payment)}
        parts["/details"] = {"objections": [], "settled": [], "bill": None}
        parts["/itinerary"] = {"stops": 0, "via": [], "has_proof": False}
        route.fulfill(json=parts.get(part, rides[int(number)]))

    rider.page.route(re.compile(r"/v1/rides\?limit=20"), page)
    rider.page.route(re.compile("/v1/rides/OLD"), one)
    rider.press("Back")
    rider.press("Back")
    rider.sees("button", "^Stop 19 .*Claimed, not agreed")
    rider.press("Older rides")
    expect(rider.page.get_by_role("listitem")).to_have_count(5)
    rider.look("history-older")
    rider.press("^Stop 24")
    rider.reads("Only the driver has signed the claim")
    rider.look("receipt-claim")


def scan_code(driver):
    driver.press("Back")
    go_to(driver, "Getting paid")
    driver.press("Remove this code")
    driver.page.evaluate(SCANNER, "upi://pay?pa=ravi@okbank&pn=Ravi")
    for side, answer in (1, "No QR code was found"), (50, "ravi@okbank"):
        photo = driver.page.screenshot(clip={"x": 0, "y": 0, "width": side, "height": side})
        file = {"name": "photo.png", "mimeType": "image/png", "buffer": photo}
        driver.page.get_by_label("Scan a photo").set_input_files(file)
        driver.reads(answer)


def on_native_nodes(town):
    car = town.node("driver", "--at", AT)
    # The page finds the node again only at the same address.
    node = town.node("rider", "--bootstrap", car.run("invite"), "--api", f"127.0.0.1:{free_port()}")
    driver, rider = town.app(car), town.app(node, platform="ios")
    driver.press("Go offline")
    set_up(driver)
    rider.book()
    talk(rider, driver)
    moving_driver(driver)
    stopped_node(rider, driver, node)
    after_the_ride(rider, driver, "by transfer", car)
    answers_of_other_rides(rider)
    scan_code(driver)


def in_browsers(town):
    relay = town.relay()
    driver, rider = town.phone(f"{relay.link}/drive"), town.phone(relay.link, platform="ios")
    set_up(driver)
    rider.book()
    rider.context.set_offline(True)
    rider.reads("You are offline. Check your internet")
    rider.look("offline")
    rider.context.set_offline(False)
    expect(rider.page.get_by_text("You are offline")).to_be_hidden()
    talk(rider, driver)
    after_the_ride(rider, driver, "in cash", relay)


if __name__ == "__main__":
    main([on_native_nodes, in_browsers], __doc__)
