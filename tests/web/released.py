"""The home that a released bundle has left in a browser opens with this one.

python3 tests/web/released.py PROGRAM FOLDER BUNDLE PICTURES
"""

import json
import pathlib

from town import main

RELEASED = pathlib.Path(__file__).parents[1] / "released"

# The record writes bytes as {"base64": …}.
PUT_BACK = """async home => {
    const revive = (_, it) => (it?.base64 === undefined ? it : Uint8Array.from(atob(it.base64), c => c.charCodeAt()));
    for (const database of JSON.parse(JSON.stringify(home.databases), revive)) {
        const request = indexedDB.open(database.name, database.version);
        request.onupgradeneeded = () => database.stores.forEach(({ name, rows, ...options }) => {
            const store = request.result.createObjectStore(name, options);
            rows.forEach(([key, value]) => store.add(value, key));
        });
        await new Promise((resolve, reject) => ([request.onsuccess, request.onerror] = [resolve, reject]));
        request.result.close();
    }
    Object.assign(localStorage, home.local_storage);
}"""


def holds(found, wanted):
    if isinstance(wanted, dict):
        # The places of a ride are erased when it is a month old.
        return all(holds(found.get(name), one) for name, one in wanted.items() if name not in ("pickup", "drop"))
    return found == wanted


def a_rider_of_063f4c3(town):
    home = json.loads((RELEASED / "063f4c3/browser-rider.json").read_text())
    relay = town.relay("--network", home["network"])
    rider = town.phone(f"{relay.link}/SHA256SUMS")
    rider.page.evaluate(PUT_BACK, home)
    rider.page.goto(relay.link)
    rider.press("Menu")
    rider.press("My rides", "link")
    rider.press(r"9\.37.*Paid|Paid.*9\.37")
    assert "valid receipt" in rider.saved_receipt(relay)
    for path, wanted in home["expected"]["api"].items():
        found = rider.ask("GET", path)
        assert holds(found, wanted), (path, found)


if __name__ == "__main__":
    main([a_rider_of_063f4c3], __doc__)
