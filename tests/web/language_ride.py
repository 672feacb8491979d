"""Languages and alerts in a real browser, under the rules of Android.

    python3 tests/web/language_ride.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map. Exits with 1 at the first thing that is wrong.
"""

import json
import re

from languages import WEB, texts
from playwright.sync_api import expect
from town import AT, main

RUPIAH = {"currency": "IDR", "base": 800_000, "per_km": 250_000, "per_min": 30_000, "minimum": 1_000_000}
SAID = "async messages => messages.map((await import('/app/say.js')).fromNode)"
CHANGE_OFFER = "async change => (await import('/app/actions/driver.js')).changeOffer(change)"
LOOKS = "async vehicle => (await import('/app/safety/share.js')).looksOf(vehicle)"
NODE_ENGLISH = "what the node says in English"


def message(code, **args):
    return {"code": code, "args": args, "text": NODE_ENGLISH}


def money(amount, currency):
    return {"amount": amount, "currency": currency}


# What an Indonesian reads, and what the node says.
FROM_NODE = {
    "Ada biaya tambahan Rp\xa013.500 di tagihan yang belum kamu setujui. Tolak, supaya driver bisa memperbaikinya.":
        message("bill_unacceptable", objection=message("bill_amended", sum=money(1_350_000, "IDR"))),
    "Perjalanan ini sekitar 12,5 km, bukan 800 m seperti kata penumpang. Tagihanmu akan bertambah US$9,50.":
        message("misstated_billed", dist_m=12_500, stated_m=800, sum=money(950, "USD")),
    "Tagihan menghitung 3 mnt menunggu, padahal driver menunggu 2 mnt 40 dtk.":
        message("bill_waiting", charged_ms=180_000, counted_ms=160_000),
    "Periksa tarifmu, karena jauh dari tarif umumnya. Tarif dasar: JP¥2; Per km: JP¥1":
        message("unusual_prices", prices=[message("price", field="base", sum=money(2, "JPY")),
                                          message("price", field="per_km", sum=money(1, "JPY"))]),
    f"Ada pemberitahuan dari Hailmesh (\u2068{NODE_ENGLISH}\u2069)": message("other_car", sum=money(1, "no currency")),
    "Kode salah.": "Kode salah.",
}  # fmt: skip


def pair(town):
    driver = town.node("driver", "--at", AT, "--accept", "ask")
    return driver, town.node("rider", "--bootstrap", driver.run("invite"))


def look_both_ways(phone, screen):
    for direction in ("rtl", "ltr"):
        phone.page.evaluate("direction => (document.dir = direction)", direction)
        phone.look(f"id-{screen}-{direction}")


def a_ride_in_indonesian(town):
    """With an error, a notice, and alerts in front and behind the lock screen."""
    nodes = pair(town)
    driver, rider = (town.app(node, locale="id-ID") for node in nodes)
    driver.press("Berhenti terima order")
    driver.ask("PUT", "/v1/offer?online=false", {"tariff": RUPIAH})
    driver.press("Mulai terima order")
    driver.press("Menu")
    driver.press("Pengaturan", "link")
    expect(driver.find("button", "Kendaraan saya")).to_contain_text(re.compile(r"Rp\s8\.000 \+ Rp\s2\.500/km"))
    driver.press("Kembali")
    driver.ask("PUT", "/v1/offer?online=false", {"tariff": {"minimum": 2_000_000, "cancel_fee": 2_000_000}})
    change = {"tariff": {"minimum": RUPIAH["minimum"]}}
    driver.page.evaluate(CHANGE_OFFER, change)
    capped = re.compile(r"Biaya pembatalan: Rp\s20\.000 diturunkan")
    expect(driver.find("status", "^Ada pemberitahuan")).to_contain_text(capped)
    driver.press("Tutup")
    assert rider.page.evaluate(SAID, list(FROM_NODE.values())) == list(FROM_NODE)

    rider.press("Pakai lokasi saat ini")
    rider.sees("button", "^Dari (Birch|Fourth)")
    rider.page.get_by_role("searchbox").fill("elm str")
    rider.press("^Elm Street")
    rider.sees("button", "Pesan sekarang")
    assert rider.page.evaluate(LOOKS, {"colour": "Hitam", "model": "Honda Beat"}) == "Honda Beat hitam"
    look_both_ways(rider, "cars")
    rider.press("Pesan sekarang")
    driver.sees("alertdialog", "Order masuk")
    assert driver.notices("sounds") and driver.notices("vibrated") and not driver.noticed("notified")
    look_both_ways(driver, "request")
    driver.press("Terima order")
    rider.sees("heading", "^Drivermu ada di titik jemput")
    look_both_ways(rider, "coming")
    code = rider.page.get_by_role("status", name="Kode naik").inner_text().replace(" ", "")

    # The car arrives while the page has no stream of events.
    rider.page.route("**/v1/**", lambda route: route.abort())
    rider.hide()
    driver.press("Saya sudah sampai")
    nodes[1].watch(lambda event: event.get("state") == "arrived", "events", "--after", "0")
    rider.page.unroute_all(behavior="wait")
    assert rider.notices("notified")[0][0] == "Drivermu sudah sampai"
    nodes[0].run("ride", "say", "Jaket hijau")
    rider.until("device.notified.some(([title]) => title === 'Ada pesan baru')")
    assert [title for title, _ in rider.noticed("notified")].count("Drivermu sudah sampai") == 1
    assert "Jaket" not in json.dumps(rider.noticed("notified"))
    rider.hide(False)
    rider.reads("Jaket hijau")
    expect(rider.find("status", "^Ada pemberitahuan")).to_be_hidden()

    driver.page.get_by_label("Kode naik").fill("000000" if code != "000000" else "111111")
    driver.press("Mulai perjalanan")
    expect(driver.page.get_by_role("alert")).to_have_text(re.compile("^Kode salah"))
    look_both_ways(driver, "error")
    driver.page.get_by_label("Kode naik").fill(code)
    driver.press("Mulai perjalanan")
    driver.press("^Tol atau biaya tambahan")
    driver.type_sum(["1", "3", "5", "0", "0"])
    driver.press("^Simpan untuk tagihan")
    driver.press("Selesaikan perjalanan")
    rider.reads(r"Rp\s13\.500")
    look_both_ways(rider, "bill")
    rider.press("Tidak setuju")
    driver.sees("heading", "^Penumpang tidak menyetujui")
    look_both_ways(driver, "notice")

    # A code of a later release.
    problem = {"code": "store_unavailable", "detail": NODE_ENGLISH, "message": message("disk_on_fire")}
    driver.page.route("**/complete*", lambda route: route.fulfill(status=503, json=problem))
    driver.press("^Kirim tagihan")
    expect(driver.page.get_by_role("alert")).to_contain_text("data tidak bisa disimpan")
    expect(driver.page.get_by_role("alert").locator("small[lang=en]")).to_have_text(problem["detail"])


def a_choice_of_language(town):
    """It outlasts the page. A catalogue in Arabic script mirrors the layout."""
    rider = town.app(town.node("rider"), locale="fi-FI")
    page, root = rider.page, rider.page.locator("html")
    page.route("**/app/languages.json", lambda route: route.fulfill(json=[*route.fetch().json(), "ar"]))
    arabic = {key: f"ع {english} ع" for key, english in texts()[0].items()}
    page.route("**/app/words/ar.json", lambda route: route.fulfill(json=arabic))
    rider.press("Menu")
    rider.press("Settings", "link")
    rider.press("Español", "radio")
    rider.sees("heading", "Ajustes")
    page.reload()
    rider.reads("la hizo un modelo")
    expect(root).to_have_attribute("lang", "es")
    other_car = message("other_car", sum=money(1350, "EUR"))
    assert page.evaluate(SAID, [other_car]) == ["Viene otro coche, por 13,50\xa0€."]
    english = json.loads((WEB / "words/en.json").read_text())
    said = page.evaluate(SAID, [message(code, alert=message("booking_restored")) for code in english])
    untranslated = [one for one in said if NODE_ENGLISH in one or one in english or one in english.values()]
    assert not untranslated, untranslated
    rider.look("es-settings")

    rider.press("العربية", "radio")
    expect(root).to_have_attribute("dir", "rtl")
    rider.look("ar-settings")
    rider.press("Back")
    rider.press("Menu")
    rider.look("ar-menu")
    for part in (rider.find("button", "Menu"), page.get_by_role("navigation")):
        box = part.bounding_box()
        assert box["x"] + box["width"] > page.viewport_size["width"] - 20, box
    rider.press("Settings", "link")
    rider.press("Same as this device", "radio")
    expect(root).to_have_attribute("dir", "ltr")
    expect(root).to_have_attribute("lang", "en")
    assert page.evaluate(SAID, [message("of_a_later_release")]) == [NODE_ENGLISH]


def a_throw_leaks_no_stream(town):
    """A browser has six connections to a node."""
    driver = town.app(town.node("driver", "--at", AT))
    driver.sees("heading", "^Today")
    # Each stream begins with the event of the first offer.
    driver.page.evaluate("""async () => {
        const { events } = await import('/app/api.js');
        window.throws = 0;
        const each = () => { throw ++window.throws; };
        for (let turn = 0; turn < 8; turn++) events(0, new AbortController().signal, each).catch(() => {});
    }""")
    driver.until("window.throws === 8")


if __name__ == "__main__":
    main([a_ride_in_indonesian, a_choice_of_language, a_throw_leaks_no_stream], __doc__)
