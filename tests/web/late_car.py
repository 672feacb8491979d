"""A late car, and the question about a dearer one, on a small phone. The arguments are those of phone.py."""

from playwright.sync_api import expect
from taximeter import SMALL
from town import WAITING_MAP_SHARE, main

QUESTION = r"^Another car, \d+ min away, for \$[\d.]+ instead of \$[\d.]+\?"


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

    dearer = town.driver(node, "--tariff", "base=4.50", "--accept", "ask", HAILMESH_DRIVER__VEHICLE__PLATE="BB-22")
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
    expect(rider.find("button", "^Keep mine")).to_be_hidden()


if __name__ == "__main__":
    main([a_dearer_car], __doc__)
