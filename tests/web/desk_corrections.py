"""A clerk answers a driver's claim of 8.30 with 5.30, and then agrees to its correction to 7.30.

Usage: desk_corrections.py SIGN_IN_LINK. `tests/cli/coop/corrections.rs` runs the office and plays the driver.
"""

import re
import sys

from browsers import DEADLINE_S, launch, new_context
from playwright.sync_api import expect, sync_playwright


def correct(page):
    def press(name):
        page.get_by_role("button", name=re.compile(name)).first.click()

    card = page.get_by_role("article")
    press("^Desk")
    press("Needs a clerk.*Completed.*Unsigned")
    expect(card).to_contain_text(re.compile(r"The driver asks for \$8\.30.*\$8\.30 Unsigned"))
    press("^Correct the ride")
    total = page.get_by_label("Total in USD")
    expect(page.get_by_role("dialog")).to_contain_text(re.compile(r"\$8\.30 Unsigned.*The driver claims \$8\.30"))
    total.fill("5.300")
    press("^Propose the correction")
    expect(page.get_by_role("dialog")).to_contain_text("without grouping")
    total.fill("5,3")
    press("^Propose the correction")
    expect(card).to_contain_text("$5.30 left to pay")
    press(r"^Agree to \$7\.30")
    expect(card).to_contain_text(re.compile(r"\$7\.30 Corrected.*\$7\.30 left to pay"))
    expect(page).to_have_title("Staff")


if __name__ == "__main__":
    expect.set_options(timeout=DEADLINE_S * 1000)
    with sync_playwright() as playwright:
        clerk, errors = new_context(launch(playwright.chromium), locale="en-US").new_page(), []
        clerk.on("pageerror", errors.append)
        clerk.goto(sys.argv[1])
        correct(clerk)
        assert not errors, errors
