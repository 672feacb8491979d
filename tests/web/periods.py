"""A co-op with prices by the hour: each side reads the period beside the price, on a small phone.

    python3 tests/web/periods.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem.
"""

from desk import choose
from town import main

SMALL = {"viewport": {"width": 360, "height": 640}}
PERIOD = '\n[[fares.periods]]\nname = "festival"\ntariff = { per_km = "1.80" }\n'


def named_everywhere(town):
    coop = town.coop("--tariff", "base=2.50,km=1.20,min=0.30,minimum=5.00")
    coop.stop()
    with next(coop.home.rglob("coop.toml")).open("a") as draft:
        draft.write(PERIOD)
    coop.run("coop", "sign", "--root-key", str(coop.root_key))
    coop.start()

    driver = town.member(coop, **SMALL)
    driver.press("Menu")
    driver.press("^My car", "link")
    driver.page.get_by_text("$1.80 a km").scroll_into_view_if_needed()
    driver.look("period-prices")
    driver.press("Back")
    driver.press("Go online")
    driver.reads("You are online")
    driver.reads("Prices now: festival")
    driver.look("period-home")

    rider = town.phone(coop.link, **SMALL)
    rider.locate()
    rider.page.get_by_role("searchbox").fill("Elm Street")
    rider.press("^Elm Street")
    rider.sees("button", "Ask for this ride")
    rider.reads("festival")
    rider.look("period-quote")
    rider.press("Ask for this ride")
    driver.sees("button", "Take this ride")
    driver.reads("festival")
    driver.look("period-request")
    driver.press("Take this ride")

    clerk = town.phone(coop.run("coop", "clerk", "link", "One"), **SMALL)
    clerk.press("^Tap for sound")
    clerk.page.keyboard.press("F2")
    choose(clerk, "Birch Street", "Birch Street")
    choose(clerk, "Elm Street", "Elm Street")
    clerk.page.get_by_text("(festival)").scroll_into_view_if_needed()
    clerk.look("period-desk")


if __name__ == "__main__":
    main([named_everywhere], __doc__)
