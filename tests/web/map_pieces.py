"""What phones download of a co-op's map.

    python3 map_pieces.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, which reaches 15 km around the usual town; next.osm.pbf, which has one more shop there; and
cert.pem with key.pem.
"""

import json

from phone import kept_bundle
from town import main

# Nearly 4 km from the usual place and in another sector, but nearest to the same corner of sectors.
ELSEWHERE = {"latitude": 40.7850, "longitude": -74.0170}
TRIP = {"from": {"lat": 40.758, "lon": -73.9855, "sure": True}, "to": {"lat": 40.866, "lon": -73.8787, "sure": True}}
ROUTE = "/v1/route?from=40.758,-73.9855&to=40.866,-73.8787"
TOWN = "fetch('/town.json').then(answer => answer.json())"
OPENED = """async manifest => {
    while ((await (await caches.match('/map-choice'))?.json())?.manifest !== manifest)
        await new Promise(requestAnimationFrame);
}"""


def pieces(phone):
    return sorted(one.url.split("/map/")[1] for one in phone.requests if "/map/" in one.url)


def located(town, link, text, **context):
    """A phone that pays for its data, has drawn its place, and has searched near it."""
    phone = town.phone(link.split("#")[0] + "town.json", is_metered=True, **context)
    phone.page.evaluate("device.keep({ position: 'granted' })")
    phone.page.goto(link)
    phone.sees("button", "^From .*(Street|Avenue)")
    near = phone.page.evaluate("import('/app/store.js').then(({ state }) => `${state.from.lat},${state.from.lon}`)")
    assert phone.ask("GET", f"/v1/places?q={text}&near={near}&round=0")["next_round"] == 1
    phone.ask("GET", f"/v1/route?from={near}&to={near}")
    return phone


def only_what_is_needed(town):
    coop = town.coop()
    rider, other = located(town, coop.link, "oak"), located(town, coop.link, "nowhere", at=ELSEWHERE)
    site, first = rider.page.evaluate(TOWN), pieces(rider)
    assert first == pieces(other), "the relay can tell the two apart"
    assert len(first) <= 23 and site["map"][5:] not in first, "the manifest, landmarks, overview, and four sectors"
    other.context.close()

    # An altered piece is refused, and only what has failed is asked for again.
    rider.context.route("**/map/*", lambda route: route.fulfill(body="another map"), times=1)
    assert rider.ask("GET", ROUTE)["fallback"] == "no_map"
    native = town.app(town.node("rider"))
    native.until("localStorage.hailmesh")
    whole, fare = native.ask("GET", ROUTE), rider.ask("POST", "/v1/quotes", TRIP)["coop_fare"]
    assert (fare["dist_m"], fare["ride_time_ms"]) == (whole["dist_m"], whole["time_ms"]), (fare, whole)
    assert rider.ask("GET", ROUTE) == whole
    assert len(pieces(rider)) == len(set(pieces(rider))) + 1

    rider.page.get_by_role("searchbox").fill("far end")
    rider.sees("button", "^Far End Bakery")
    kept_bundle(rider, site["bundle"])
    coop.stop()
    coop.run("map", "import", str(town.root / "next.osm.pbf"), "--out", str(town.root / "town.map"))
    coop.run("coop", "sign", "--root-key", str(coop.root_key), "--new-issuer")
    coop.start()
    rider.requests.clear()
    rider.page.reload()
    rider.page.evaluate(OPENED, rider.page.evaluate(TOWN)["map_manifest"])
    assert rider.ask("GET", "/v1/places?q=crumb&near=40.758,-73.9855&round=0")["items"][0]["name"] == "Crumb"
    assert rider.ask("GET", ROUTE) == whole
    assert len(pieces(rider)) == 2, "the manifest, and the places of one sector"


def the_rest_follows_unless_it_costs(town):
    link = town.relay().link + "/"
    metered, free = located(town, link, "oak"), town.phone(link)
    first = pieces(metered)
    with free.context.expect_event("request", lambda _: len(pieces(free)) > 2 * len(first)):
        pass
    assert pieces(metered) == first


def pieces_need_the_word_of_the_issuer(town):
    coop, stranger = town.coop(), town.coop()
    own, forged = (town.phone(f"{one.url}/town.json").page.evaluate(TOWN) for one in (coop, stranger))
    # A second relay has no certificate, so its phones ask the office. Nobody else's counts.
    for certificate, times in ((None, 1), (forged["map_certificate"], None)):
        phone = town.phone(f"{coop.url}/town.json", service_workers="block")
        body = json.dumps({**own, "map_certificate": certificate})
        phone.context.route("**/town.json", lambda route, _, body=body: route.fulfill(body=body), times=times)
        phone.page.goto(coop.link)
        assert phone.ask("GET", ROUTE)["dist_m"] > 15_000
        taken = [one in pieces(phone) for one in (own["map_manifest"], own["map"][5:])]
        assert taken == [certificate is None, certificate is not None]


if __name__ == "__main__":
    main([only_what_is_needed, the_rest_follows_unless_it_costs, pieces_need_the_word_of_the_issuer], __doc__)
