"""A clerk answers a driver's claim of 8.30 with 5.30, and then agrees to its correction to 7.30.

Usage: desk_corrections.py SIGN_IN_LINK. `tests/cli/coop/corrections.rs` runs the office and plays the driver.
"""

import re
import sys

from browsers import DEADLINE_S, launch, new_context
from playwright.sync_api import expect, sync_playwright

# What the field for the time makes of "+20", with one of its days chosen.
READ_DELAY = """async day => {
    const field = (await import('/staff/time-field.js')).timeField();
    field.input.value = '+20';
    field.element.querySelector('select').selectedIndex = day;
    return field.read().then(() => 'read', error => error.message);
}"""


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
    for text, advice in {
        "5.300": "without grouping",
        "$7.00": "only the number, such as 18.50",
        "-3": "cannot be negative",
        "abc": "only the number",
        "0": "$0.00 is far from $8.30",
    }.items():
        total.fill(text)
        press("^Propose the correction")
        expect(page.get_by_role("dialog")).to_contain_text(advice)
    total.fill("5,3")
    press("^Propose the correction")
    expect(card).to_contain_text("$5.30 left to pay")
    press(r"^Agree to \$7\.30")
    expect(card).to_contain_text(re.compile(r"\$7\.30 Corrected.*\$7\.30 left to pay"))
    expect(page).to_have_title("Staff")
    press("^Log")
    page.reload()
    expect(page.get_by_role("main")).to_contain_text(re.compile(r"Accepted correction.*\$7\.30"))
    expect(page.get_by_role("button", name="Log", exact=True)).to_have_attribute("aria-current", "page")
    assert page.evaluate(READ_DELAY, 1) == "read"
    assert page.evaluate(READ_DELAY, 3).startswith("Minutes count from now")


if __name__ == "__main__":
    expect.set_options(timeout=DEADLINE_S * 1000)
    with sync_playwright() as playwright:
        clerk, errors = new_context(launch(playwright.chromium), locale="en-US").new_page(), []
        clerk.on("pageerror", errors.append)
        clerk.goto(sys.argv[1])
        correct(clerk)
        assert not errors, errors
