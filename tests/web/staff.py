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
    page.goto(re.search(r"https://\S+#token=\S+", coop.run("coop", "staff"))[0])
    clerk.reads("1 application waiting")
    assert page.url == f"{coop.url}/staff"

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

    clerk.press("^Sign out")
    assert "Driver" not in page.content()
    page.reload()
    clerk.sees("heading", "^Staff sign-in")
    page.goto(f"{coop.url}/poster")
    clerk.sees("heading", "^Scan to ride")
    assert (pages(clerk), pages(clerk, "Letter")) == (1, 1)


if __name__ == "__main__":
    main([a_clerks_day], __doc__)
