"""Takes a ride between two running nodes, follows it by its events, and saves the receipt.

Usage: ride.py DRIVER_HOME RIDER_HOME RECEIPT_FILE. docs/api.md shows how to generate hailmesh_client.
"""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TypeVar
from uuid import uuid4

from hailmesh_client import AuthenticatedClient
from hailmesh_client.api.node import get_events_page, get_state
from hailmesh_client.api.orders import get_order, put_order
from hailmesh_client.api.rides import get_ride_receipt, post_ride_arrive, post_ride_board, post_ride_complete
from hailmesh_client.models import (
    BoardJson,
    CompleteJson,
    OrderRequestJson,
    Point,
    Problem,
    RideEvent,
    RideRequestJson,
    RideState,
)

T = TypeVar("T")


def connect(home: Path) -> AuthenticatedClient:
    url = json.loads((home / "api.json").read_text())["url"]
    token = (home / "api-token").read_text().strip()
    # A proxy from the environment must see neither the token nor the places.
    return AuthenticatedClient(url, token, httpx_args={"trust_env": False})


def ok(answer: T | Problem | None) -> T:
    if answer is None or isinstance(answer, Problem):
        sys.exit(answer.detail if answer else "the node's answer is not in the document")
    return answer


def ride_events(node: AuthenticatedClient, after: int) -> Iterator[RideEvent]:
    while (page := ok(get_events_page.sync(client=node, after=after, wait="60s"))).items:
        yield from (event for event in page.items if isinstance(event, RideEvent))
        after = page.next_


def follow(events: Iterator[RideEvent], until: RideState) -> RideEvent:
    for event in events:
        print(f"{event.role}: {event.state}")
        if event.state is until:
            return event
    sys.exit(f"no event for a minute, and the ride is not {until}")


def main(driver_home: Path, rider_home: Path, receipt_file: Path) -> None:
    driver, rider = connect(driver_home), connect(rider_home)
    driver_events = ride_events(driver, ok(get_state.sync(client=driver)).as_of_event)
    rider_events = ride_events(rider, ok(get_state.sync(client=rider)).as_of_event)

    request = RideRequestJson(from_=Point(lat=40.759, lon=-73.9845), to=Point(lat=40.7484, lon=-73.9857))
    key = str(uuid4())
    ok(put_order.sync(key, client=rider, body=OrderRequestJson(trip=request)))

    # Each node has its own id for the ride.
    job = follow(driver_events, RideState.EN_ROUTE).ride_id
    ok(post_ride_arrive.sync(job, client=driver))
    follow(rider_events, RideState.ARRIVED)
    ride = ok(get_order.sync(key, client=rider)).ride
    if not ride or not ride.boarding_code:
        sys.exit("the car has left again")
    ok(post_ride_board.sync(job, client=driver, body=BoardJson(code=ride.boarding_code)))
    ok(post_ride_complete.sync(job, client=driver, body=CompleteJson()))
    follow(rider_events, RideState.COMPLETED)
    receipt_file.write_bytes(ok(get_ride_receipt.sync(ride.ride_id, client=rider)).payload.read())


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*map(Path, sys.argv[1:]))
