"""A driver chooses the taximeter in the app, and bills rupiah with a toll. Both phones speak Indonesian.

    python3 tests/web/checkout.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map. Exits with 1 at the first thing that is wrong.
"""

import re

from corrections import car
from playwright.sync_api import expect
from taximeter import SMALL
from town import AT, main

INDONESIAN = {**SMALL, "locale": "id-ID"}


def choose_taximeter(town):
    """The choice outlasts a restart."""
    node = car(town, "B 1234 XY", tariff="base=8000.00,km=2500.00,min=300.00,minimum=10000.00,currency=IDR")
    driver = town.app(node, **INDONESIAN)
    driver.press("Menu")
    driver.press("Kendaraan saya", "link")
    expect(driver.find("radio", "^Harga pasti")).to_be_checked()
    driver.press("^Argo", "radio")
    driver.reads("membayar sesuai argo")
    driver.look("checkout-my-car")
    driver.page.close()
    node.stop()
    node.start()
    return node, town.app(node, **INDONESIAN)


def decline(rider, driver, sum_shown):
    rider.sees("heading", rf"menagih Rp\s{sum_shown}")
    driver.sees("button", "^Perbaiki jumlahnya")
    rider.press("^Tidak setuju")
    driver.sees("heading", "tidak menyetujui")


def in_rupiah(town):
    node, driver = choose_taximeter(town)
    rider = town.app(town.node("rider", "--at", AT, "--bootstrap", node.run("invite")), **INDONESIAN)
    rider.press("Pakai lokasi saat ini")
    rider.sees("button", "^Dari ")
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.reads(r"sekitar Rp")
    rider.press("Pesan sekarang")
    driver.sees("button", "Saya sudah sampai")
    rider.sees("heading", "^Drivermu")
    rider.look("checkout-waiting")
    driver.press("Saya sudah sampai")
    driver.page.get_by_label("Kode naik").fill(rider.page.get_by_role("status", name="Kode naik").inner_text())
    driver.look("checkout-boarding")
    driver.press("Mulai perjalanan")
    driver.press("Selesaikan perjalanan")

    driver.type_sum("17300")
    expect(driver.find("textbox", "^Argo")).to_have_value("17.300")
    driver.reads(r"dari Rp\s17\.300")
    driver.fits_small(driver.find("button", "^000$"), driver.find("button", r"^Kirim tagihan: Rp\s17\.000"))
    driver.look("checkout-rounded")
    driver.press("^Kirim tagihan")
    decline(rider, driver, r"17\.000")
    expect(driver.find("textbox", "^Argo")).to_have_value("17.000")
    driver.fits_small(driver.find("button", "^Kirim tagihan"))
    driver.look("checkout-declined")
    driver.type_sum(["1", "6", "000"])
    driver.press("^Kirim tagihan")
    decline(rider, driver, r"16\.000")

    driver.type_sum(["1", "5", "000"])
    driver.press("^Tol", "textbox")
    driver.type_sum(["4", "000"])
    driver.press(r"^Kirim tagihan: Rp\s19\.000")
    parts = re.compile(r"Argometer Rp\s15\.000\s*Tol atau biaya tambahan Rp\s4\.000")
    expect(rider.page.locator("main")).to_contain_text(parts)
    rider.look("checkout-bill")
    driver.look("checkout-billed")
    ride = driver.ask("GET", "/v1/rides")["items"][0]["ride_id"]
    assert [bill["amount"] for bill in driver.ask("GET", f"/v1/rides/{ride}/details")["declined_bills"]] == [
        1_700_000,
        1_600_000,
    ]
    rider.press("^Setuju")
    rider.sees("heading", r"Rp\s19\.000")
    expect(rider.page.locator("main")).to_contain_text(parts)
    rider.look("checkout-pay")
    driver.sees("button", "^Ada yang salah")
    driver.look("checkout-collect")
    driver.press("tunai")
    driver.sees("button", "^Koreksi pembayaran")
    driver.look("checkout-paid")
    day = node.json("earnings")["items"][0]
    assert day["by_taximeter"]["amount"] > day["taximeter_sum"]["amount"] == 1_500_000
    rider.press("^Struk")
    rider.reads(r"Tagihan Rp\s17\.000 ditolak. Tagihan Rp\s16\.000 ditolak")

    driver.press("^Ada yang salah")
    driver.press("^Jumlahnya salah")
    driver.type_sum("14300")
    driver.reads(r"dari Rp\s18\.300")
    driver.look("checkout-correction-rounded")
    driver.press(r"Rp\s18\.000")
    driver.sees("heading", r"mengembalikan Rp\s1\.000")


if __name__ == "__main__":
    main([in_rupiah], __doc__)
