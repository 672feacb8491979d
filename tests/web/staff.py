"""The staff page of a co-op, with a native driver as its member.

    python3 tests/web/staff.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import datetime
import json
import pathlib
import re
import tempfile

from app import SIZES
from languages import STAFF, texts
from playwright.sync_api import expect
from town import AT, Program, main

NAME = "<img src=x> Driver <b>One</b>"
ICON = "/app/icon.svg"
# A warning, an entry of the audit log and its actor, in each language.
TRANSLATED = {
    "es": ("Esta licencia fue revocada como miembro", "matrícula HM 1, licencia hasta el", "Ana, del personal"),
    "id": ("SIM ini pernah dicabut sebagai anggota", "pelat HM 1, SIM sampai", "petugas Ana"),
    "pt": ("Esta carta foi revogada como membro", "placa HM 1, carta até", "Ana, do pessoal"),
}
LOOK_FOR_SESSION = """async () => {
    const page = options => fetch('/staff', options).then(answer => answer.text(), String);
    const pages = [
        await page({ cache: 'force-cache' }),
        await page({ headers: { 'sec-fetch-dest': 'document', 'sec-fetch-mode': 'navigate' } }),
    ];
    const { status } = await fetch('/staff/api/office', { credentials: 'include', referrer: '/staff' });
    return { status, texts: JSON.stringify([pages, document.cookie, localStorage, sessionStorage]) };
}"""
# Opens the staff page, and reads its window from then on, as often as it can.
OPEN_AND_READ = """() => {
    const found = new Set();
    window.staff = open('/staff');
    window.read = () => {
        try {
            found.add(`${staff.location.href} ${staff.document.documentElement?.textContent ?? ''}`.trim());
        } catch (error) {
            found.add(error.name);
        }
        return [...found];
    };
    setInterval(read);
}"""


class Joined(Program):
    """A native node that has joined a co-op by its link."""

    def __init__(self, town, coop, role="driver"):
        self.link = coop.link
        home = pathlib.Path(tempfile.mkdtemp(prefix="n", dir=town.root))
        super().__init__(town.program, home, role, "--at", AT, SSL_CERT_FILE=str(town.root / "cert.pem"))
        town.nodes.append(self)

    def start(self):
        if "HAILMESH_NETWORK__NAME" in self.env:
            del self.env["HAILMESH_NETWORK__NAME"], self.env["HAILMESH_APP__MAP"]
            self.run("join", self.link)
        super().start()

    def standing(self):
        return self.json("member", "--refresh")["member"]


def in_days(days):
    return str(datetime.date.today() + datetime.timedelta(days))


def pages(clerk, paper="A4"):
    return len(re.findall(rb"/Type /Page\b", clerk.page.pdf(format=paper)))


def look(clerk, screen):
    clerk.look(f"staff-{screen}")
    assert clerk.page.evaluate("document.documentElement.scrollWidth") <= SIZES["phone"]["width"], screen


def the_app_cannot_use_the_session(clerk, coop):
    """All that a script of the public app can try, in the browser of a clerk who is signed in."""
    (secret,) = [cookie["value"] for cookie in clerk.context.cookies() if cookie["name"] == "hailmesh-staff"]
    app = clerk.context.new_page()
    app.goto(coop.link)
    app.evaluate("async () => void await navigator.serviceWorker.ready")
    found = app.evaluate(LOOK_FOR_SESSION)
    assert found["status"] == 401 and secret not in found["texts"], found
    with clerk.context.expect_page() as opened:
        app.evaluate(OPEN_AND_READ)
    expect(opened.value.get_by_text("Staff · Ana")).to_be_visible()
    # The page gets a window of its own. The opener keeps the blank one, and learns a moment later that it is closed.
    nothing = {"about:blank", "SecurityError"}
    assert set(app.evaluate("read()")) <= nothing, app.evaluate("read()")
    app.wait_for_function("() => staff.closed")
    assert set(app.evaluate("read()")) <= nothing, app.evaluate("read()")
    # The service worker answers all other paths from caches that the app can write.
    loaded = opened.value.evaluate("performance.getEntriesByType('resource').map(one => new URL(one.name).pathname)")
    assert "/staff/language.js" in loaded and all(path.startswith("/staff/") for path in set(loaded) - {ICON}), loaded
    opened.value.close()
    app.close()
    return secret


def look_for_english(clerk, screen, words):
    """No phrase of a text that has a translation is on the page."""
    shown = re.sub("Driver (<b>|One|Two)", "", clerk.page.inner_text("body"))
    for key, english in texts(STAFF)[0].items():
        for phrase in re.findall(r"(?:^|})([^{}]{6,})", english):
            assert phrase in words[key] or not re.search(rf"\b{re.escape(phrase.strip())}\b", shown), (screen, phrase)
    look(clerk, screen)


def in_every_language(clerk, code_of_application):
    """The choice needs no reload, and outlasts one."""
    page = clerk.page
    for code, (warning, detail, actor) in TRANSLATED.items():
        words = json.loads((STAFF / f"words/{code}.json").read_text())
        page.get_by_role("combobox").select_option(code)
        clerk.press(f"^{words['Enrol']}")
        page.get_by_label(words["Code on the driver's phone"]).fill(code_of_application)
        clerk.reads(rf"{warning} \d+, .*The phone is lost")
        look_for_english(clerk, f"{code}-approve", words)
        clerk.press(f"^{words['Show member']}")
        clerk.reads(detail)
        look_for_english(clerk, f"{code}-member", words)
        clerk.press(f"^{words['Desk']}$")
        clerk.reads(words["No bookings"])
        look_for_english(clerk, f"{code}-desk", words)
        clerk.press(f"^{words['Log']}$")
        expect(page.get_by_text(actor).filter(visible=True).first).to_be_visible()
        look_for_english(clerk, f"{code}-log", words)
    page.reload()
    expect(page.locator("html")).to_have_attribute("lang", code)
    page.get_by_role("combobox").select_option("")
    clerk.press("^Enrol")
    page.get_by_label("Code on the driver's phone").fill(code_of_application)


def a_clerks_day(town):
    coop = town.coop()
    driver = Joined(town, coop)
    driver.run("enrol", "--name", NAME, "--licence", "L-1", "--plate", "HM 1")
    clerk = town.phone(f"{coop.url}/staff")
    page, field = clerk.page, clerk.page.get_by_label

    field("Sign-in link or token").fill("0" * 64)
    clerk.press("^Sign in")
    clerk.reads("This token is wrong")
    assert "Driver" not in page.content()
    page.goto(coop.run("coop", "staff"))
    clerk.reads("You use the token for programs")
    page.reload()
    clerk.sees("heading", "^Staff sign-in")
    link = coop.run("coop", "clerk", "link", "Ana")
    page.goto(link)
    clerk.reads("1 application waiting")
    assert page.url == f"{coop.url}/staff"
    secret = the_app_cannot_use_the_session(clerk, coop)
    with page.expect_response(lambda answer: answer.status == 304):
        page.reload()

    field("Code on the driver's phone").fill(driver.standing()["application"]["code"].lower())
    expect(page.get_by_role("heading", name=NAME)).to_be_visible()
    expect(page.locator("img")).to_have_count(0)
    field("Licence ends").fill(in_days(400))
    field("Insurance ends").fill(in_days(10))
    clerk.press("^Approve")
    clerk.reads("Take a photo of the driver first")
    field("Choose a file").set_input_files(town.root / "cert.pem")
    clerk.reads("cannot read that file as a picture")
    field("Choose a file").set_input_files(coop.photo())
    clerk.sees("img", "^The photograph as riders see it")
    # A change at the co-op leaves the form as it is.
    other = Joined(town, coop)
    other.run("enrol", "--name", "Driver Two", "--licence", "L-1", "--plate", "HM 2")
    clerk.reads("2 applications waiting")
    look(clerk, "approve")
    clerk.press("^Approve")
    clerk.reads("is approved")
    member = driver.standing()
    assert (member["state"], member["name"], member["ends_soon"]) == ("member", NAME, True), member
    assert member["photo"].startswith("data:image/jpeg")
    field("Code on the driver's phone").fill(other.standing()["application"]["code"])
    clerk.reads("A member has the same licence number")
    assert page.get_by_text("A member has the same licence number").inner_text() in coop.run("coop", "members")

    clerk.press("^Members")
    clerk.press(r"Insurance ends in \d+ days")
    clerk.sees("img", "^The member's photograph")
    field("Insurance ends").filter(visible=True).fill(in_days(300))
    clerk.press("^Renew")
    clerk.reads("are renewed")
    look(clerk, "member")
    assert not driver.standing()["ends_soon"]
    clerk.press("^Sticker")
    clerk.sees("img", "^QR code")
    clerk.reads("Leia o QR e viaje")
    look(clerk, "sticker")
    assert pages(clerk) == 1
    clerk.press("^Close$")

    clerk.press("^Revoke$")
    field("Reason").fill("The phone is lost")
    clerk.press("^Revoke for good")
    clerk.reads("is revoked")
    member = driver.standing()
    assert (member["state"], member["reason"]) == ("revoked", "The phone is lost"), member

    clerk.press("^Enrol")
    clerk.reads("This licence was revoked.*The phone is lost")
    look(clerk, "warning")
    in_every_language(clerk, other.standing()["application"]["code"])
    clerk.press("^Show member")
    clerk.press("^Erase personal details")
    clerk.press("^Erase for good")
    clerk.reads("The personal details are erased")
    clerk.press("^Log")
    expect(page.get_by_role("listitem").filter(has_text="Erased: serial")).to_contain_text("clerk Ana")
    clerk.reads("Wrong sign in")
    look(clerk, "log")
    clerk.press("^Complaints")
    clerk.reads("No open complaints")

    clerk.press("^Sign out")
    clerk.sees("heading", "^Staff sign-in")
    ask = "headers => fetch('/staff/api/office', { headers }).then(answer => answer.status)"
    assert page.evaluate(ask, {"authorization": f"Bearer {secret}"}) == 401
    page.goto(link)
    clerk.reads("This link is wrong, has been used")
    assert "Driver" not in page.content()
    page.reload()
    clerk.sees("heading", "^Staff sign-in")
    for locale in ("pt-BR", "pt-PT"):
        visitor = town.phone(link, locale=locale)
        visitor.reads("Este link está errado")
    look(visitor, "pt-sign-in")
    page.goto(f"{coop.url}/poster")
    clerk.sees("heading", "^Scan to ride")
    page.screenshot(path=str(town.pictures / "poster.png"))
    assert (pages(clerk), pages(clerk, "Letter")) == (1, 1)


if __name__ == "__main__":
    main([a_clerks_day], __doc__)
