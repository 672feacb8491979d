"""Web Push, from a driver's node through the relay and a mock push service to Firefox.

python3 tests/web/push.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]
"""

import email.utils
import http.client
import json
import os
import time

from app import free_port
from browsers import DEADLINE_S
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from firefox import TAKE_NOTIFICATIONS, firefox
from push_service import PushService, encode
from town import ASK, AT, main


def relay_for(town, service):
    link = f"http://localhost:{free_port()}"
    relay = town.node("relay", "--web", link, "--web-bundle", town.bundle, "--web-push", service.origin)
    relay.link = link
    return relay


def book(browser, button="Ask for this ride"):
    browser.until("/Birch|Fourth/.test(document.body.innerText)")
    browser.search("elm str")
    browser.press("Elm Street")
    browser.press(button)


def may_lock(browser):
    browser.until("document.querySelector('.more')?.textContent.includes('You can lock your phone')")


def rider(town):
    """One ride with a native driver, and one that a driver on a phone cancels."""
    service = PushService()
    relay = relay_for(town, service)
    car = town.driver(relay)
    with firefox(town, service) as browser:
        browser.open(relay.link)
        book(browser)
        may_lock(browser)
        browser.look("push-rider")
        code = browser.until("import('/app/store.js').then(({ state }) => state.ride.boarding_secret)")
        car.run("ride", "say", "An open page needs no push")
        browser.reads("An open page needs no push")
        browser.close()

        car.run("ride", "arrive")
        assert browser.notification(relay.link) == "Your car is here"
        car.run("ride", "say", "At the red door")
        assert browser.notification(relay.link) == "You have a new message"
        car.run("ride", "board", "--code", code)
        car.begin("ride", "complete")
        assert browser.notification(relay.link) == "Your bill is ready"
        assert service.requests == service.requests[:1] * 3, "the push service cannot tell the three apart"

        browser.open(relay.link)
        browser.press("Agree")
        service.wait("unregister")
        browser.press("Done")
        car.run("offer", "--off")
        phone = town.phone_driver(relay)
        book(browser)
        phone.press("Take this ride")
        may_lock(browser)
        browser.close()
        ride = phone.ask("GET", "/v1/state")["rides"][0]["ride_id"]
        phone.ask("POST", f"/v1/rides/{ride}/cancel")
        assert browser.notification(relay.link) == "Your driver has cancelled. Open Hailmesh."
        assert service.requests[-1] != service.requests[0], "each ride has its own endpoint"


def driver(town):
    service = PushService()
    relay = relay_for(town, service)
    with firefox(town, service) as browser:
        browser.open(f"{relay.link}/drive")
        browser.press("Notify me when riders wait")
        browser.reads("For 12 hours")
        browser.look("push-driver")
        browser.close()
        waiting = town.node("rider", "--bootstrap", relay.run("invite"))
        waiting.begin("ride", "request", "--from", AT, "--to", "40.78,-73.98")
        assert browser.notification(relay.link) == "Riders are waiting near you, and no car is free."
        waiting.stop()

        browser.open(f"{relay.link}/drive")
        # The page's timer is cut short, and nothing moves it afterwards.
        browser.until("""window.fetch = (real => async (path, request) => {
            if (!request?.body?.includes?.('timer_ms')) return real(path, request);
            await real(path, { ...request, body: request.body.replace('"timer_ms":40000', '"timer_ms":4000') });
            return new Promise(() => (window.hasTimer = true));
        })(fetch.bind(window))""")
        browser.press("Go online")
        browser.until("window.hasTimer")
        browser.close()
        assert browser.notification(relay.link).startswith("You are offline")

        service.expire()
        browser.open(f"{relay.link}/healthz")
        assert browser.until(TAKE_NOTIFICATIONS).startswith("Notifications have stopped")


def bookings(town):
    """A rider's subscription outlasts that of a search, and a member in the same browser has its own."""
    service = PushService()
    coop = town.coop(scheme="http", HAILMESH_WEB_PUSH=service.origin)
    with firefox(town, service) as browser:
        browser.open(coop.link)
        book(browser, "Later")
        browser.press("Book this ride")
        browser.reads("This phone notifies you")
        service.wait("register")
        browser.until("!history.back()")
        book(browser, "Wait for a car")
        service.wait("register")
        browser.press("Stop asking")
        service.wait("unregister")
        browser.close()

        browser.open(coop.link.replace("/#", "/drive#"))
        browser.reads("Send and get my code")
        body = json.dumps({"name": "Driver One", "licence": "L-4711", "plate": "AB 123 CD"})
        browser.until(f"({ASK})(['POST', '/v1/coop/enrolment', {body}])")
        coop.approve(browser.until("document.querySelector('.coop-code')?.innerText"))
        browser.press("1 open booking")
        browser.until("[...document.querySelectorAll('.rides button')].some(one => !one.click())")
        browser.press("Promise this ride")
        browser.reads("This phone notifies you")
        booking = browser.until("history.state.bookingId")
        browser.close()
        # The news of the promise stays on the screen, until that of the cancellation replaces it.
        service.wait_for_delivery()
        coop.run("coop", "desk", "cancel", booking)
        service.wait_for_delivery()
        told = sorted(browser.notification(coop.url).split("|"))
        assert told == ["A booking that you have promised is cancelled.", "Your booking is cancelled."], told


def ask(relay, method, path, body=None):
    connection = http.client.HTTPConnection(relay.link.removeprefix("http://"), timeout=DEADLINE_S)
    connection.request(method, path, body and json.dumps(body), {"content-type": "application/json"})
    answer = connection.getresponse()
    return answer.status, answer.read()


def refusals(town):
    """Push services that fail, and a server that neither the relay nor the driver knows."""
    service, unknown = PushService(), PushService()
    relay = relay_for(town, service)
    point = ec.generate_private_key(ec.SECP256R1()).public_key()
    keys = {"p256dh": encode(point.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)), "auth": "A" * 22}

    def subscribe(endpoint, **more):
        return ask(relay, "PUT", f"/push/{encode(os.urandom(16))}", {"endpoint": endpoint, "keys": keys, **more})

    date = email.utils.formatdate(time.time() + 14, usegmt=True)
    for path in ("406", "429?8", "502?soon", f"503?{date}", f"500?{2**64 - 1}", "403"):
        subscribe(f"{service.origin}/once/{path}", timer_ms=0)

    car = town.driver(relay)
    phone = town.app(town.node("rider", "--bootstrap", relay.run("invite")))
    phone.book()
    ride = phone.ask("GET", "/v1/state")["rides"][0]["ride_id"]
    assert phone.ask("PUT", f"/v1/rides/{ride}/push-token", {"site": unknown.origin, "token": "A" * 22}) == {}
    assert phone.ask("PUT", f"/v1/rides/{ride}/live-link", {"site": unknown.origin})["status"] == 409
    # Notes arrive in order, so the driver then has the token.
    phone.ask("POST", f"/v1/rides/{ride}/messages", {"phrase": "ok"})
    car.watch(lambda event: "new_message" in json.dumps(event), "events", "--after", "0")

    assert subscribe(f"{unknown.origin}/status/201")[0] == 422
    assert subscribe(service.origin, keys={**keys, "auth": "short"})[0] == 422
    assert subscribe(service.origin, area={"lat": 91, "lon": 0, "class": "standard"})[0] == 422
    assert subscribe(f"{service.origin}/{'a' * 4096}")[0] == 413
    assert ask(relay, "POST", "/push/short/arrived")[0] == 400
    answers = {
        "/status/201": [204, 429],
        "/status/410": [410, 410],
        "/status/429": [502, 429],
        "/status/307": [502, 429],
        "/silent": [502],
    }
    for path, statuses in answers.items():
        token = json.loads(subscribe(service.origin + path)[1])["token"]
        # A driver has only the token, which removes nothing and sends no text.
        ask(relay, "DELETE", f"/push/{token}")
        assert ask(relay, "POST", f"/push/{token}/hello")[0] == 400
        assert [ask(relay, "POST", f"/push/{token}/arrived")[0] for _ in statuses] == statuses, path
    assert [path for path, _ in service.requests if "/once/" not in path] == list(answers)
    pauses_s = {"/once/406": 3, "/once/429": 8, "/once/502": 3, "/once/503": 6}
    while pauses_s:
        path, pause_s, ttl = service.wait("repeat")
        assert pause_s >= pauses_s.pop(path) and ttl == "30", (path, pause_s, ttl)
    assert len(service.proofs) == 1
    assert service.origin not in relay.wait("a push service has not taken")
    assert unknown.requests == []


if __name__ == "__main__":
    main([rider, driver, bookings, refusals], __doc__)
