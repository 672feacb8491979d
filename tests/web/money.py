"""Money in a real browser: a ride in rupiah, and the prices of every currency.

    python3 tests/web/money.py PROGRAM HOMES PICTURES CURRENCIES

HOMES holds the homes `driver` and `rider` of release 3337542, each with an open ride, and the driver's has a tariff
in rupiah. CURRENCIES is a JSON list of codes with their digits. Exits with 1 at the first thing that is wrong.
"""

import csv
import functools
import json
import pathlib
import re
import sys

from app import HERE, Node, Person
from browsers import launch
from playwright.sync_api import expect, sync_playwright

AT = f"{HERE['latitude']},{HERE['longitude']}"
TO = "40.7284, -73.9857"
# How each of these writes 1234.5.
LOCALES = {"en-US": "1,234.5", "id-ID": "1.234,5", "fr-FR": "1 234,5", "en-IN": "1234.5"}


def digits_of(text):
    return re.sub(r"\D", "", text)


def offered(driver):
    return json.loads(driver.run("offer", "--json"))["tariff"]


def open_page(person, name):
    person.sees("heading", f"^{say(person, 'Today')}")
    person.page.evaluate("async name => (await import('/app/actions.js')).openPage(name)", name)


def set_prices(person, currency, price):
    open_page(person, "car")
    person.page.get_by_label(say(person, "Currency")).fill(currency)
    for label in ("Each ride", "Each km", "Each minute", "Least fare"):
        person.page.get_by_label(say(person, label), exact=True).fill(price)
    person.press(f"^{say(person, 'Save')}$")


@functools.cache
def say(person, english):
    """A text in the language of this person's app."""
    return person.page.evaluate("async text => (await import('/app/say.js')).t(text)", english)


def ride_in_rupiah(browser, driver, rider, folder):
    """Both have upgraded. Terminal, app and receipt show one sum."""
    d, r = (Person(browser, node, folder, locale="id-ID") for node in (driver, rider))
    open_page(d, "settings")
    expect(d.find("button", "Kendaraan saya")).to_contain_text(re.compile(r"Rp\s8\.000 \+ Rp\s2\.500/km"))
    d.press("Kembali")
    # The app shows the end of the last ride only while that is recent, so the rider has seen it.
    r.sees("button", "^Selesai|Pakai lokasi saat ini")
    last = json.loads(rider.run("ride", "list", "--json"))["items"][0]["ride_id"]
    r.page.evaluate("async seen => (await import('/app/api.js')).call('PUT', '/v1/me', { seen })", last)
    r.page.reload()
    r.press("Pakai lokasi saat ini")
    r.sees("button", "^Dari lokasi ini")
    r.page.get_by_role("searchbox").fill(TO)
    r.press("^40.7284")
    r.sees("button", "Pesan sekarang")
    fare = json.loads(rider.run("quote", "--from", AT, "--to", TO, "--json"))["items"][0]["fare"]["amount"]
    assert 2_000_000 < fare < 3_000_000, fare
    shown = r.page.locator(".price").inner_text()
    assert fare % 50_000 == 0 and digits_of(shown) == str(fare // 100), shown
    r.look("rupiah-cars")
    r.press("Pesan sekarang")
    r.sees("heading", "^Drivermu")
    d.press("Saya sudah sampai")
    d.page.get_by_label("Kode naik").fill(json.loads(rider.run("ride", "show", "--json"))["boarding_code"])
    d.press("Mulai perjalanan")
    d.press("^Tol atau biaya tambahan")
    d.page.get_by_label("Tol atau biaya tambahan").fill("2.500")
    d.press("^Simpan untuk tagihan")
    d.press("Selesaikan perjalanan")

    total = fare // 100 + 2500
    r.sees("heading", "^Driver menagih")
    assert digits_of(r.find("heading", "^Driver menagih").inner_text()) == str(total)
    assert f"{total} IDR" in rider.run("ride", "show")
    rider.run("ride", "accept", "--total", str(total))
    r.sees("heading", "Bayar ke driver")
    assert digits_of(r.find("heading", "Bayar ke driver").inner_text()) == str(total)
    r.look("rupiah-receipt")
    receipt = folder / "rupiah.receipt"
    d.press("^Nanti")
    d.sees("heading", "^Hari ini")
    driver.run("ride", "receipt", "--out", str(receipt))
    assert f"total      {total} IDR, signed by both" in rider.run("verify", str(receipt))

    d.press("Pendapatan")
    with d.page.expect_download() as saved:
        d.press("Simpan sebagai tabel")
    rows = list(csv.DictReader(pathlib.Path(saved.value.path()).read_text().splitlines()))
    assert (rows[0]["total"], rows[0]["currency"]) == (f"{total}.00", "IDR"), rows[0]
    assert "phone" not in rows[0]
    d.press("Kembali")

    set_prices(d, "usd", "2.500")
    expect(d.page.get_by_role("alert")).to_contain_text("bisa berarti dua nominal")
    expect(d.page.get_by_label("Per km")).to_have_value("2.500")
    d.forgive("400")
    d.look("unclear-price")
    assert offered(driver)["currency"] == "IDR"
    d.press("Kembali")
    set_prices(d, "IDR", "2,5")
    expect(d.page.get_by_text(re.compile(r"jauh dari tarif umumnya. Tarif dasar: Rp\s2,50"))).to_be_visible()
    d.forgive("422")
    d.look("unusual-price")
    assert offered(driver)["base"] == 800_000
    d.context.close()
    r.context.close()


def saves_price(person, driver, code, price, minor):
    set_prices(person, code, price)
    # One price for every currency is unusual in some.
    confirm = person.find("button", say(person, "Yes, save these prices"))
    expect(confirm.or_(person.find("heading", f"^{say(person, 'Today')}"))).to_be_visible()
    if confirm.is_visible():
        confirm.click()
        person.forgive("422")
    open_page(person, "settings")
    shown = person.find("button", say(person, "My car")).inner_text().split("+")[0]
    person.press(say(person, "Back"))
    tariff = offered(driver)
    assert (tariff["currency"], tariff["per_km"], digits_of(shown)) == (code, minor, str(minor)), (tariff, shown)


def every_currency(browser, driver, folder, currencies):
    """A typed price is read as it was meant, is shown with all its digits, and is read back from a field."""
    # The form is slow, so it gets one currency for each number of digits.
    in_form = {digits: code for code, digits in currencies}.values()
    for locale, typed in LOCALES.items():
        person = Person(browser, driver, folder, locale=locale)
        person.sees("heading", f"^{say(person, 'Today')}")
        for code, digits in currencies:
            price, minor = (typed, 12345 * 10 ** (digits - 1)) if digits else (typed[:-2], 1234)
            read, shown, again = person.page.evaluate(
                """async ([price, currency]) => {
                    const { editable, money, readMoney } = await import('/app/money.js');
                    const sum = { amount: await readMoney(price, currency), currency };
                    return [sum.amount, money(sum), await readMoney(editable(sum), currency)];
                }""",
                [price, code],
            )
            assert (read, digits_of(shown), again) == (minor, str(minor), minor), (locale, code, read, shown, again)
            if code in in_form:
                saves_price(person, driver, code, price, minor)
        assert not person.wrong, person.wrong
        person.context.close()


def end_open_ride(node):
    for ride in json.loads(node.run("ride", "list", "--json"))["items"]:
        if ride["state"] in ("firm", "en_route"):
            fee = json.loads(node.run("ride", "show", ride["ride_id"], "--json"))["cancel_fee"] or {"amount": 0}
            node.run("ride", "cancel", ride["ride_id"], "--fee", f"{fee['amount'] / 100:.2f}")


def main(program, homes, folder, currencies):
    folder.mkdir(parents=True, exist_ok=True)
    network = {"HAILMESH_NETWORK__NAME": "fixture"}
    nodes = []
    try:
        nodes.append(Node(program, homes, "driver", "--at", AT, **network))
        end_open_ride(nodes[0])
        nodes.append(Node(program, homes, "rider", "--at", AT, **network))
        end_open_ride(nodes[1])
        nodes[1].run("peers", "add", nodes[0].run("invite"))
        with sync_playwright() as play:
            browser = launch(play.chromium)
            ride_in_rupiah(browser, *nodes, folder)
            every_currency(browser, nodes[0], folder, currencies)
            browser.close()
    finally:
        for node in nodes:
            node.stop()


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(sys.argv[1], pathlib.Path(sys.argv[2]), pathlib.Path(sys.argv[3]), json.loads(sys.argv[4]))
