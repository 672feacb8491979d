"""A taxi company's backend: python3 backend.py URL TOKEN_FILE TRACKERS.json BOOKS.sqlite"""

import json
import sqlite3
import sys
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

ENDINGS = {"completed", "cancelled", "no_show"}

url, token, trackers = sys.argv[1], Path(sys.argv[2]).read_text().strip(), Path(sys.argv[3])
books = sqlite3.connect(sys.argv[4])
books.execute("CREATE TABLE IF NOT EXISTS rides (ride_id PRIMARY KEY, car, agreement, state, signed)")
books.execute("CREATE TABLE IF NOT EXISTS cursor AS SELECT 0 AS next, NULL AS feed_id")
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(method: str, path: str, body: Any = None) -> Any:
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    content = None if body is None else json.dumps(body).encode()
    with http.open(urllib.request.Request(f"{url}/v1/{path}", content, headers, method=method), timeout=30) as answer:
        return json.load(answer)


for car, tracker in json.loads(trackers.read_text()).items():
    call("PUT", f"cars/{car}", {"accept": "ask", "vehicle": {"plate": tracker["plate"]}})

last_event, last_written = 0, None
while True:
    # Each report is sent once. Repeating it would keep the car of a dead tracker on offer.
    if (written := trackers.stat().st_mtime_ns) != last_written:
        last_written, reports = written, json.loads(trackers.read_text())
        fixes = [{"car": car, **tracker["fix"]} for car, tracker in reports.items() if "fix" in tracker]
        for refused in call("PUT", "positions", {"items": fixes})["refused"]:
            print(f"car {refused['car']}: {refused['detail']}", file=sys.stderr)

    events = call("GET", f"events/page?after={last_event}&wait=2s")
    last_event = events["next"]
    for asked in (event for event in events["items"] if event["type"] == "asked"):
        # Your zones and rank queues go here: asked["pickup_area"] says where the rider waits.
        decision = "accept" if asked["pickup_ms"] < 900_000 else "decline"
        try:
            call("POST", f"cars/{asked['car']}/rides/{asked['ride_id']}/{decision}")
        except urllib.error.HTTPError as error:
            print(f"car {asked['car']}: {json.load(error)['detail']}", file=sys.stderr)

    after, feed_id = books.execute("SELECT next, feed_id FROM cursor").fetchone()
    feed = call("GET", f"feed?after={after}" + (f"&feed_id={feed_id}" if feed_id else ""))
    if feed["has_gap"] and feed["feed_id"] == feed_id:  # A new feed starts again, which is no loss.
        sys.exit("The feed has lost entries. Complete the books from the statement, then reset the cursor.")
    with books:  # The rides and the cursor are one transaction, so each change counts once.
        for entry in feed["items"]:
            signed = entry["signed"] and entry["signed"]["amount"]
            row = (entry["ride_id"], entry["car"], entry["agreement"], entry["state"], signed)
            # A restored fleet repeats old entries, and then says "unknown". Neither replaces an ending.
            stored = books.execute("SELECT state FROM rides WHERE ride_id = ?", (entry["ride_id"],)).fetchone()
            if entry["state"] in ENDINGS or not stored or stored[0] not in ENDINGS:
                books.execute("REPLACE INTO rides VALUES (?, ?, ?, ?, ?)", row)
        books.execute("UPDATE cursor SET next = ?, feed_id = ?", (feed["next"], feed["feed_id"]))
    for entry in feed["items"]:
        print(f"car {entry['car']}: ride {entry['ride_id']} is {entry['state']}", flush=True)
