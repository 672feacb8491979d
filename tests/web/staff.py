"""The staff page of a co-op, with a native driver as its member.

    python3 tests/web/staff.py PROGRAM FOLDER BUNDLE PICTURES [SCENARIO]

FOLDER holds town.map, and cert.pem with key.pem. Exits with 1 at the first thing that is wrong.
"""

import datetime
import pathlib
import re
import tempfile

from app import SIZES
from playwright.sync_api import expect
from town import AT, Program, main

NAME = "<img src=x> Driver <b>One</b>"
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
    """A native driver that has joined a co-op by its link."""

    def __init__(self, town, coop):
        self.link = coop.link
        home = pathlib.Path(tempfile.mkdtemp(prefix="n", dir=town.root))
        super().__init__(town.program, home, "driver", "--at", AT, SSL_CERT_FILE=str(town.root / "cert.pem"))
        town.nodes.append(self)

    def start(self):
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
    opened.value.close()
    app.close()
    return secret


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
    page.goto(f"{coop.url}/poster")
    clerk.sees("heading", "^Scan to ride")
    assert (pages(clerk), pages(clerk, "Letter")) == (1, 1)


if __name__ == "__main__":
    main([a_clerks_day], __doc__)
