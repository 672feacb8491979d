"""A hotel's desk. It orders cars for guests, tells them their codes, and charges their rooms.

It knows one node's URL and token, and nothing of cities. docs/api.md shows how to generate hailmesh_client.
"""

import sqlite3
from pathlib import Path
from typing import TypeVar

from hailmesh_client import AuthenticatedClient
from hailmesh_client.api.orders import get_feed, put_order
from hailmesh_client.api.rides import post_ride_accept
from hailmesh_client.models import FeedEntryJson, OrderRequestJson, Point, Problem, RideRequestJson

T = TypeVar("T")
DOOR = Point(lat=40.018, lon=-73.965)
SCHEMA = """
CREATE TABLE IF NOT EXISTS guest (key TEXT PRIMARY KEY, lat, lon, state, plate, code, charge);
CREATE TABLE IF NOT EXISTS feed AS SELECT 0 AS position, NULL AS id;
"""


def ok(answer: T | Problem | None) -> T:
    if answer is None or isinstance(answer, Problem):
        raise RuntimeError(answer)
    return answer


class Desk:
    def __init__(self, node: AuthenticatedClient, database: Path) -> None:
        self.node = node
        self.db = sqlite3.connect(database)
        self.db.row_factory = sqlite3.Row
        self.db.executescript(SCHEMA)
        # The last run may have ended between its database and the node. Repeating sends no second car.
        for guest in self.db.execute("SELECT * FROM guest WHERE state IS NULL").fetchall():
            self.order(guest["key"], Point(lat=guest["lat"], lon=guest["lon"]))

    def order(self, key: str, to: Point) -> None:
        with self.db:
            self.db.execute("INSERT OR IGNORE INTO guest (key, lat, lon) VALUES (?, ?, ?)", (key, to.lat, to.lon))
        trip = RideRequestJson(from_=DOOR, to=to, for_passenger=True, name=key)
        ok(put_order.sync(key, client=self.node, body=OrderRequestJson(trip=trip)))

    def guests(self) -> dict[str, sqlite3.Row]:
        """What the guests' screens show."""
        return {guest["key"]: guest for guest in self.db.execute("SELECT * FROM guest")}

    def read_feed(self, wait: str) -> None:
        """Takes the next entries, and its position in the feed, in one transaction."""
        position, feed_id = self.db.execute("SELECT position, id FROM feed").fetchone()
        page = ok(get_feed.sync(client=self.node, after=position, feed_id=feed_id, wait=wait))
        with self.db:
            for entry in page.items:
                self.take(entry)
            self.db.execute("UPDATE feed SET position = ?, id = ?", (page.next_, page.feed_id))

    def take(self, entry: FeedEntryJson) -> None:
        # A bill that rests on the driver's word waits for a clerk, who can ask the guest.
        if entry.boarding == "proven" and entry.bill and entry.fare and entry.bill.amount <= entry.fare.amount:
            # The node refuses if the bill is signed or changed by now, and a later entry says so.
            post_ride_accept.sync(entry.ride_id, client=self.node, total=entry.bill.amount)
        if entry.order_state:
            plate = entry.vehicle.plate if entry.vehicle else None
            charge = entry.signed.amount if entry.signed else None
            self.db.execute(
                "UPDATE guest SET state = ?, plate = ?, code = ?, charge = ? WHERE key = ?",
                (entry.order_state.value, plate, entry.boarding_secret, charge, entry.order_key),
            )
