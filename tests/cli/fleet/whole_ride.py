"""Generated clients take a whole ride with a fleet: python3 whole_ride.py FLEET_HOME HOTEL_HOME"""

import json
import sys
from pathlib import Path
from typing import Any

import fleet_client
import hailmesh_client
from fleet_client import models
from fleet_client.api.cars import put_car, put_positions
from fleet_client.api.rides import (
    get_car_ride,
    get_events_page,
    get_feed,
    post_car_ride_accept,
    post_car_ride_arrive,
    post_car_ride_board,
    post_car_ride_complete,
    post_car_ride_paid,
)
from hailmesh_client.api.orders import get_feed as get_hotel_feed
from hailmesh_client.api.orders import put_order
from hailmesh_client.models import OrderRequestJson, Point, RideRequestJson


def connect(package: Any, home: str) -> Any:
    url, token = json.loads(Path(home, "api.json").read_text())["url"], Path(home, "api-token").read_text().strip()
    return package.AuthenticatedClient(url, token, raise_on_unexpected_status=True, httpx_args={"trust_env": False})


def wait_item(route: Any, client: Any, field: str, value: str) -> Any:
    """The first item of a feed or of the events that has this value."""
    after = 0
    while items := (page := route.sync(client=client, after=after, wait="30s")).items:
        for item in items:
            if item.to_dict().get(field) == value:
                return item
        after = page.next_
    raise SystemExit(f"no {field} is {value}")


def succeeds(route: Any, *path: str, **arguments: Any) -> None:
    answer = route.sync_detailed(*path, **arguments)
    assert answer.status_code == 200, answer


fleet, hotel = connect(fleet_client, sys.argv[1]), connect(hailmesh_client, sys.argv[2])
succeeds(put_car, "17", client=fleet, body=models.ProfileJson(vehicle=models.VehicleJson(plate="HM 17")))
fixes = models.PositionsJson(items=[models.FixJson(car="17", lat=40.759, lon=-73.9845)])
assert put_positions.sync(client=fleet, body=fixes).accepted == 1
trip = RideRequestJson(from_=Point(lat=40.759, lon=-73.9845), to=Point(lat=40.76, lon=-73.984))
succeeds(put_order, "1", client=hotel, body=OrderRequestJson(trip=trip))

asked = wait_item(get_events_page, fleet, "type", "asked").to_dict()
succeeds(post_car_ride_accept, asked["car"], asked["ride_id"], client=fleet)
entry = wait_item(get_feed, fleet, "state", "en_route")
ride = entry.car, entry.ride_id
succeeds(post_car_ride_arrive, *ride, client=fleet)
code = wait_item(get_hotel_feed, hotel, "order_state", "firm").boarding_secret
succeeds(post_car_ride_board, *ride, client=fleet, body=models.BoardJson(code=code))
succeeds(post_car_ride_complete, *ride, client=fleet, body=models.CompleteJson())
wait_item(get_feed, fleet, "state", "completed")
succeeds(post_car_ride_paid, *ride, client=fleet, body=models.ReceivedJson.from_dict({"method": "cash"}))
print(get_car_ride.sync(*ride, client=fleet).state)
