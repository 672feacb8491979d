"""A late car, and the question about a dearer one, on a small phone. The arguments are those of phone.py."""

from playwright.sync_api import expect
from taximeter import SMALL
from town import UNCOVERED, WAITING_MAP_SHARE, main

QUESTION = r"^Another car, \d+ min away, for \$[\d.]+ instead of \$[\d.]+\?"
# A phone of 360 by 740 px at text sizes of 115 %, 130 % and 150 %.
LARGE_TEXT_SIZES = [(313, 643), (277, 569), (240, 493)]


def a_dearer_car(town):
    """A rider who has ordered while no car was free has seen no price, and so has no limit."""
    node = town.node("rider")
    rider = town.app(node, **SMALL)
    rider.locate()
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.press("Wait for a car")
    start = ["--at", "40.7640,-73.9855", "--bootstrap", node.run("invite")]
    late = town.node("driver", *start, HAILMESH_DRIVER__VEHICLE__PLATE="AA-11")
    rider.boarding_code()
    late.run("here", "40.8150,-73.9855")
    rider.sees("heading", r"^Your car is about \d+ min late")
    rider.look("late-car")

    vehicle = {"HAILMESH_DRIVER__VEHICLE__PLATE": "BB-22", "HAILMESH_DRIVER__VEHICLE__MODEL": "Volkswagen Caddy Maxi"}
    dearer = town.driver(node, "--tariff", "base=4.50", "--accept", "ask", **vehicle)
    rider.reads(QUESTION)
    expect(rider.find("button", "^Take it")).to_be_enabled()
    rider.look("late-question")
    rider.is_brief(WAITING_MAP_SHARE)
    rider.fits_small(rider.find("button", "^Take it"), rider.find("button", "Cancel ride"))
    assert dearer.json("ride", "list")["items"] == []

    rider.press("^Take it")
    rider.reads("^Asking another car")
    dearer.watch(lambda event: event.get("state") == "requested", "events", "--after", "0")
    rider.page.reload()
    expect(rider.find("button", "^Keep mine")).to_be_enabled()
    rider.look("late-asking")
    rider.press("^Keep mine")
    rider.reads(QUESTION)
    rider.reads("AA-11")

    rider.press("^Take it")
    rider.reads("^Asking another car")
    dearer.run("ride", "accept")
    rider.reads("^Your car has changed")
    rider.boarding_code()
    rider.look("late-changed")
    rider.reads("BB-22")
    for width, height in LARGE_TEXT_SIZES:
        rider.page.set_viewport_size({"width": width, "height": height})
        rider.page.screenshot(path=str(town.pictures / f"late-changed-{width}.png"))
        assert rider.find("status", "Boarding code").evaluate(UNCOVERED), width
    expect(rider.find("button", "^Keep mine")).to_be_hidden()


if __name__ == "__main__":
    main([a_dearer_car], __doc__)
