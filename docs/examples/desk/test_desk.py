"""One test of the desk, in a city and against real nodes. With real nodes, the vanished car costs four minutes."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from desk import Desk, ok
from hailmesh_client.api.rides import get_rides, post_ride_arrive, post_ride_board, post_ride_complete
from hailmesh_client.models import BoardJson, CompleteJson, Point, RideState
from towns import City, RealNodes

STATION = Point(lat=40.030, lon=-73.950)
ROOMS = ["room-11", "room-12", "room-13"]


@pytest.fixture(params=["city", "real"])
def town(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[City | RealNodes]:
    with ExitStack() as cleanup:
        if request.param == "real":
            yield RealNodes(cleanup, tmp_path)
        else:
            city = City(cleanup)
            yield city
            city.check()


def test_three_guests_ride_through_a_restart_and_a_vanished_car(town: City | RealNodes, tmp_path: Path) -> None:
    def run_until(is_done: Callable[[], bool]) -> None:
        for _ in range(900):
            if is_done():
                return
            desk.read_feed(wait=town.next_second())
        pytest.fail(str([dict(guest) for guest in desk.guests().values()]))

    def jobs(plate: str) -> list[str]:
        rides = ok(get_rides.sync(client=cars[plate])).items
        return [ride.ride_id for ride in rides if ride.state is RideState.EN_ROUTE]

    def carry(room: str) -> None:
        """Plays the driver whose plate the guest was told."""
        run_until(lambda: desk.guests()[room]["plate"] in cars)
        guest = desk.guests()[room]
        car = cars[guest["plate"]]
        run_until(lambda: jobs(guest["plate"]) != [])
        [job] = jobs(guest["plate"])
        ok(post_ride_arrive.sync(job, client=car))
        ok(post_ride_board.sync(job, client=car, body=BoardJson(code=guest["code"])))
        bill = ok(post_ride_complete.sync(job, client=car, body=CompleteJson())).total
        run_until(lambda: desk.guests()[room]["state"] == "completed")
        assert bill
        assert desk.guests()[room]["charge"] == bill.amount

    node = town.add("desk", "rider")
    cars = {plate: town.add(plate, "driver") for plate in ["HM-1", "HM-2", "HM-3", "HM-4"]}
    desk = Desk(node, tmp_path / "desk.db")
    for room in ROOMS:
        desk.order(room, STATION)

    town.restart("desk")
    desk = Desk(node, tmp_path / "desk.db")
    run_until(lambda: all(guest["state"] == "firm" for guest in desk.guests().values()))

    carry("room-11")
    vanished = desk.guests()["room-13"]["plate"]
    town.crash(vanished)
    del cars[vanished]
    carry("room-12")
    carry("room-13")
    assert not any(jobs(plate) for plate in cars), "a guest has got a second car"
