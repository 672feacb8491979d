"""What is left to pay or to give back, and the sums that need a second look, on two small phones with native nodes.

    python3 tests/web/balances.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map. Exits with 1 at the first thing that is wrong.
"""

import contextlib
import re

from browsers import DEADLINE_S
from corrections import booked, propose
from playwright.sync_api import expect
from taximeter import SMALL
from together import go_to
from town import AT, main

FLAT = "base=0,km=0.01,min=0,minimum=12.00,currency=USD,sure"

# Notes whether a button is off at the moment at which it first has this text.
WATCH_BUTTON = """text => new MutationObserver((_, observer) => {
    const button = [...document.querySelectorAll('button')].find(one => one.textContent === text);
    if (!button) return;
    window.wasOff = button.disabled;
    observer.disconnect();
}).observe(document.body, { subtree: true, childList: true, characterData: true })"""


def boarded(town):
    """The driver's node and both phones, in a ride of 12.00."""
    node, _, rider = booked(town, tariff=FLAT)
    node.run("ride", "board", "--code", rider.boarding_code())
    rider.sees("heading", "On the way")
    return node, town.app(node, **SMALL), rider


def billed(town):
    node, driver, rider = boarded(town)
    driver.press("Finish the ride")
    rider.press(r"^Agree to \$12.00")
    rider.sees("heading", r"Pay the driver \$12.00")
    driver.sees("button", "^Another sum or method")
    return node, driver, rider


def is_not_called_paid(*phones):
    for phone in phones:
        expect(phone.page.get_by_text(re.compile("^Paid|Agreed by both"))).to_have_count(0)


def lists(phone, row, receipt, picture):
    """The list of rides and the receipt name the balance."""
    go_to(phone, "My rides")
    phone.sees("button", row)
    phone.look(f"{picture}-list")
    phone.press(row)
    expect(phone.find("article", "Receipt")).to_contain_text(re.compile(receipt))
    phone.page.locator(".balance").scroll_into_view_if_needed()
    phone.look(f"{picture}-receipt")
    phone.press("^Back$")
    phone.sees("button", row)
    phone.page.go_back()


def a_part_payment(town):
    """The rider has 7.00 in cash and pays the rest by card. Then a forgotten toll is added."""
    node, driver, rider = billed(town)
    driver.look("balance-collect")
    driver.press("^Another sum or method")
    driver.type_sum("700")
    driver.look("balance-payment-form")
    driver.press("^Received in cash")
    driver.sees("heading", r"^\$5.00 left to pay")
    rider.sees("heading", r"^Left to pay \$5.00")
    rider.reads(r"The driver has confirmed \$7.00 in cash")
    is_not_called_paid(driver, rider)
    driver.look("balance-part-driver")
    rider.look("balance-part-rider")
    lists(rider, r"\$12.00 \$5.00 left to pay", r"Received in cash \$7.00\s*\$5.00 left to pay", "balance-part")
    driver.press("^Later")
    driver.reads(r"Riders have \$5.00 left to pay")
    driver.look("balance-part-home")
    driver.press(r"^\$5.00 to collect")
    driver.press("^Another sum or method")
    driver.press("^Received by card")
    driver.sees("heading", "^Paid")
    rider.sees("heading", r"^Paid \$12.00")
    rider.reads(r"has confirmed \$5.00 by card")
    driver.look("balance-paid-driver")
    rider.look("balance-paid-rider")

    node.run("ride", "correct", "--total", "15.50", "--extra", "3.50")
    rider.press(r"^Agree to \$15.50")
    rider.sees("heading", r"^Left to pay \$3.50")
    driver.sees("heading", r"^\$3.50 left to pay")
    driver.press("^Received in cash")
    rider.sees("heading", r"^Paid \$15.50")
    assert "15.50 USD" in rider.saved_receipt(node)


def a_refund(town):
    """The paid fare is lowered to 8.00, and then to nothing."""
    node, driver, rider = billed(town)
    driver.press("^Received in cash")
    rider.sees("heading", r"^Paid \$12.00")
    propose(driver, "^The sum is wrong", "800")
    rider.sees("heading", r"^The driver owes you \$4.00")
    driver.sees("heading", r"^You owe the rider \$4.00")
    is_not_called_paid(driver, rider)
    rider.look("balance-owed-rider")
    driver.look("balance-owed-driver")
    driver.press("^Later")
    driver.reads(r"You owe riders \$4.00")
    expect(driver.page.get_by_text("in tips")).to_be_hidden()
    lists(driver, r"You owe the rider \$4.00", r"Total \$8.00.*You owe the rider \$4.00", "balance-owed")
    driver.press(r"^\$4.00 to give back")
    driver.press(r"^I have given back \$4.00 in cash")
    driver.sees("heading", "^Settled")
    rider.sees("heading", r"^Settled \$8.00")
    rider.reads(r"The driver says that you got \$4.00 back in cash")
    rider.look("balance-refunded-rider")
    driver.look("balance-refunded-driver")
    rider.press(r"^I have got \$4.00 back")
    rider.reads(r"^You have got \$4.00 back in cash")

    propose(rider, "^The ride did not take place")
    driver.press(r"^Agree to \$0.00")
    rider.sees("heading", "^The ride did not take place")
    rider.reads(r"^The driver owes you \$8.00")
    rider.look("balance-no-ride")
    driver.sees("heading", r"^You owe the rider \$8.00")
    driver.press("^Another sum or method")
    driver.press("^Given back on account")
    rider.press(r"^I have got \$12.00 back")
    rider.reads(r"^You have got \$8.00 back on account")
    rider.reads("^Settled")
    verified = rider.saved_receipt(node)
    assert "correct" in verified and "12.00 USD" in verified, verified


def a_debt_after_done(town):
    """A mistyped payment is mended, and the fare is lowered twice after the rider has left its screen."""
    node, driver, rider = billed(town)
    driver.press("^Another sum or method")
    driver.type_sum("2200")
    driver.press("^Received by card")
    for phone in (driver, rider):
        phone.reads(r"\$10.00 counts as a tip")
    driver.look("balance-surplus")
    node.run("ride", "correct", "--paid", "12.00")
    rider.sees("heading", r"^Paid \$12.00")
    rider.press("^Done")
    node.run("ride", "correct", "--total", "10.00", "--extra", "3.00")
    rider.sees("button", r"^The driver owes you \$2.00")
    rider.page.reload()
    rider.sees("button", r"^The driver owes you \$2.00")
    rider.look("balance-debt-home")
    rider.press("^The driver owes you")
    receipt = rider.find("article", "Receipt")
    expect(receipt).to_contain_text(re.compile(r"Corrected fare \$7.00\s*Toll or extra \$3.00\s*Total \$10.00"))
    node.run("ride", "refund")
    rider.press(r"^I have got \$2.00 back")
    expect(receipt).to_contain_text("has confirmed the refund of $2.00")
    node.run("ride", "correct", "--total", "7.00")
    node.run("ride", "refund", "--amount", "1.75", "--after", "2.00")
    expect(receipt).to_contain_text("confirmed the refund of $2.00. The refund of $1.75 is only the driver's word")
    rider.look("balance-debt-receipt")
    rider.press(r"^Leave \$1.25 as a tip")
    expect(receipt).to_contain_text(re.compile(r"Tip, on top \$1.25.*Settled"))
    rider.press("^Back$")
    expect(receipt).to_be_hidden()
    expect(rider.find("button", "^The driver owes you")).to_be_hidden()


def a_toll_after_its_bill(town):
    """The toll is paid although the bill has gone again without it."""
    node, driver, rider = boarded(town)
    node.run("ride", "complete", "--extra", "3.00")
    driver.press("^Send the bill without the toll")
    rider.press(r"^Agree to \$12.00")
    driver.sees("heading", "^Collect the fare")
    driver.look("balance-toll-dropped")
    driver.press(r"^Received \$15.00 in cash, with the toll")
    driver.sees("heading", "^Paid")
    rider.reads(r"Of that, \$3.00 is a toll")
    rider.look("balance-toll-rider")
    for phone in (driver, rider):
        expect(phone.page.get_by_text("as a tip")).to_be_hidden()
    driver.look("balance-toll-driver")
    driver.press("^Done")
    lists(driver, r"\$15.00", r"driver's word \$15.00\s*Toll or extra in that sum \$3.00", "balance-toll")


def a_refund_of_an_unsigned_sum(town):
    node, own, rider = booked(town, "--taximeter", tariff=FLAT)
    node.run("ride", "board", "--code", rider.boarding_code())
    rider.sees("heading", "On the way")
    rider.page.close()
    own.stop()
    node.run("ride", "complete", "--meter", "14.00")
    node.run("ride", "end")
    node.run("ride", "paid")
    node.run("ride", "correct", "--total", "9.00")
    driver = town.app(node, **SMALL)
    driver.press(r"^\$5.00 to give back")
    driver.reads(r"^Claimed, not agreed: \$9.00")
    expect(driver.page.get_by_text("The ride costs")).to_be_hidden()
    driver.look("balance-unsigned-refund")


def an_unanswered_discount(town):
    node, own, rider = booked(town, tariff=FLAT)
    node.run("ride", "board", "--code", rider.boarding_code())
    node.run("ride", "complete")
    rider.press("^Agree")
    rider.sees("heading", "Pay the driver")
    rider.page.close()
    own.stop()
    node.run("ride", "correct", "--total", "11.00")
    driver = town.app(node, **SMALL)
    expect(driver.find("heading", "^Today")).to_contain_text("$11.00")
    row = r"Lowered by the driver: \$11.00.*\$11.00 left to pay"
    lists(driver, row, "the driver has lowered it", "balance-discount")


def is_asked(phone, typed, expected):
    expect(phone.find("alertdialog", "Is this sum right")).to_contain_text(re.compile(rf"\${typed}.*\${expected}"))


def unusual_sums(town):
    """A toll, a tip, a correction of each side and a payment get the same question."""
    _, driver, rider = boarded(town)
    driver.add_toll("25000")
    driver.press("Finish the ride")
    is_asked(driver, "262.00", "12.00")
    driver.look("unusual-toll")
    driver.press("^Correct it")
    driver.type_sum("0")
    driver.press("^Keep it for the bill")
    driver.press("Finish the ride")
    rider.press(r"^Agree to \$12.00")

    rider.press("^Other$")
    rider.find("textbox", "Tip in USD").fill("200")
    rider.press("Add tip")
    is_asked(rider, "200.00", "12.00")
    rider.look("unusual-tip")
    rider.press("^Correct it")
    rider.sees("heading", r"Pay the driver \$12.00")
    propose(rider, "^The sum is wrong", "115")
    is_asked(rider, "1.15", "12.00")
    rider.look("unusual-correction")
    rider.press("^Correct it")
    rider.press("^Back$")
    rider.press("^Back$")

    driver.press("^Correct the sum")
    driver.type_sum("83000")
    driver.press(r"^Propose \$830.00")
    is_asked(driver, "830.00", "12.00")
    driver.press(r"^Yes, \$830.00 is right")
    rider.sees("button", r"^Agree to \$830.00")
    rider.press("^Do not agree")
    driver.reads("has declined your correction")
    driver.press("^Another sum or method")
    driver.type_sum("200")
    driver.press("^Received in cash")
    is_asked(driver, "2.00", "12.00")
    driver.press("^Yes,")
    rider.sees("heading", r"^Left to pay \$10.00")


def a_toll_outlasts_a_reload_and_another_checkout(town):
    """The first passenger signs its toll only during the second ride."""
    node, driver, first = boarded(town)
    node.run("ride", "complete", "--extra", "2.50")
    node.run("ride", "end")
    driver.press("^Later")
    second = town.app(town.node("rider", "--at", AT, "--bootstrap", node.run("invite")), **SMALL)
    second.book()
    node.run("ride", "board", "--code", second.boarding_code())
    driver.sees("button", "Finish the ride")
    driver.sees("button", r"^\$12.00 to collect")
    first.look("balance-claim")
    earlier = driver.ask("GET", "/v1/rides")["items"][-1]["ride_id"]
    driver.ask("POST", f"/v1/rides/{earlier}/correct?total=1450&extra=250")
    first.press(r"^Agree to \$14.50")
    driver.sees("button", r"^\$14.50 to collect")

    driver.press("^Toll or extra")
    driver.type_sum("300")
    driver.look("toll-booth")
    driver.find("textbox", "^Toll or extra").press("Enter")
    with_toll = r"^Toll or extra \$3.00"
    driver.sees("button", with_toll)
    assert not node.json("ride", "show").get("total")
    driver.press("to collect")
    driver.press("^Received in cash")
    first.sees("heading", r"^Paid \$14.50")
    driver.sees("button", with_toll)
    driver.page.reload()
    driver.sees("button", with_toll)
    driver.press("Finish the ride")
    second.sees("heading", r"asks \$15.00")


@contextlib.contextmanager
def switched_off_at_first(phone, text):
    phone.page.evaluate(WATCH_BUTTON, text)
    yield
    phone.sees("button", f"^{re.escape(text)}")
    assert phone.page.evaluate("window.wasOff"), text


def a_sum_that_changes_under_a_finger(town):
    node, _, rider = booked(town, tariff=f"{FLAT},cancel_fee=3.00,cancel_free_ms=30000")
    code = rider.boarding_code()
    rider.press("^Cancel ride")
    rider.sees("button", "^Yes, cancel")
    with switched_off_at_first(rider, "Cancel and pay $3.00"):
        expect(rider.find("button", "^Yes, cancel")).to_be_hidden(timeout=(DEADLINE_S + 30) * 1000)
    rider.press("^Keep the ride")
    node.run("ride", "board", "--code", code)
    node.run("ride", "complete", "--extra", "1.00")
    expect(rider.find("button", r"^Agree to \$13.00")).to_be_enabled()
    with switched_off_at_first(rider, "Agree to $19.00"):
        node.run("ride", "complete", "--extra", "7.00")
    rider.reads(r"That is \$7.00 more than the \$12.00")
    rider.look("balance-bill")
    rider.press("^Agree to")

    rider.press("4 stars", "radio")
    rider.page.reload()
    expect(rider.find("radio", "4 stars")).to_be_checked()


def an_arrival_far_from_the_pickup(town):
    """The phone has no position, so only the node knows where the car is."""
    node, _, rider = booked(town)
    rider.boarding_code()
    node.run("here", "40.7700,-73.9855")
    driver = town.app(node, allows=False, **SMALL)
    driver.find("button", "I am here").click()
    question = driver.find("alertdialog", "Are you at the pickup")
    expect(question).to_contain_text(re.compile(r"1\.3 km away\. Waiting counts only once"))
    driver.look("arrival-far")
    driver.press("^Yes, I have arrived")
    driver.reads("from the pickup. Waiting counts only once")
    rider.sees("heading", "^Your car is not at the pickup")
    rider.look("arrival-far-for-the-rider")
    node.run("here", AT)
    rider.sees("heading", "^Your car is here")


if __name__ == "__main__":
    balances = [a_part_payment, a_refund, an_unanswered_discount, a_toll_outlasts_a_reload_and_another_checkout]
    balances += [a_debt_after_done, a_toll_after_its_bill, a_refund_of_an_unsigned_sum]
    main([*balances, unusual_sums, a_sum_that_changes_under_a_finger, an_arrival_far_from_the_pickup], __doc__)
