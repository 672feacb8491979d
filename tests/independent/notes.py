"""Notes, and the files made of them, read without any code of Hailmesh, by P26, P30 and P35 of docs/protocol.md."""

import re

from routes import fields, route_note
from statements import AMOUNT, Refused, Statement, canonical, f, need, network_id, one_of, opt, record, text, upto

PHRASES = "on-my-way i-am-here where-are-you two-minutes running-late cannot-find-you please-call ok thank-you"
PHRASE_NAMES = dict(enumerate([*PHRASES.split(), "left-something"], 1))
METHODS = {1: "cash", 2: "transfer", 3: "card", 4: "account"}
TEXTS = {2: ("text", 600), 7: ("pickup", 200), 8: ("drop", 200)}
STEPS = {1: "proposes", 2: "agrees", 3: "declines"}
PASSENGER = {0: "not-aboard", 1: "aboard", 2: "alighted"}
PAYMENT = record([f("version", one_of(1)), f("paid", upto(1_024)), opt("payee", upto(1_024))], "P26.7")
REFUNDED_NOTES = [f("paid", upto(1_024)), f("before_refund", upto(1_024)), opt("payee", upto(1_024))]
REFUNDED_PAYMENT = record([f("format", one_of(4)), *REFUNDED_NOTES], "P26.7")
CHANGE = record([f("format", one_of(2)), f("change", upto(1_024)), f("answer", upto(1_024))], "P30.10")
CORRECTION_NOTES = {"drivers": ("driver", "rider"), "riders": ("rider", "driver"), "claim": ("driver", "rider")}
CORRECTION = record([f("format", one_of(3)), *(opt(name, upto(1_024)) for name in CORRECTION_NOTES)], "P35.6")


def amount(content):
    need(len(content) == 8, "P26.2", "not eight bytes")
    AMOUNT(int.from_bytes(content), "P26.2")
    return int.from_bytes(content)


def site(content):
    need(re.fullmatch(rb"[!-~]{1,270}", content), "P26.2", "not a site")
    return content.decode()


def payment(content):
    need(len(content) in (9, 41), "P26.2", "neither 9 nor 41 bytes")
    method = METHODS.get(content[8])
    return method and {"paid": amount(content[:8]), "method": method, "to": content[9:].hex() or None}


def correcting_note(kind, content):
    """What a note of type 18 to 20 says."""
    if kind == 18:
        step, number, took_place, total, extras = fields(">BBBQQ", content)
        need(step in STEPS and number >= 1 and took_place <= 1 and extras <= total, "P26.2", "out of bounds")
        AMOUNT(total, "P26.2")
        ending = {"took_place": took_place == 1, "total": total, "extras": extras}
        return {"correction": STEPS[step], "number": number, "ending": ending}
    if kind == 19:
        (state,) = fields(">B", content)
        return {"passenger": PASSENGER[state]} if state in PASSENGER else None
    paid = payment(content)
    return paid and paid | {"corrected": True}


def totals(content):
    """P36.2: what a note of type 21 says."""
    need(len(content) in (26, 58), "P26.2", "neither 26 nor 58 bytes")
    step, method = content[0], METHODS.get(content[1])
    paid, tipped, returned = (amount(content[at : at + 8]) for at in (2, 10, 18))
    need(1 <= step <= 4 and max(tipped, returned) <= paid, "P26.2", "out of bounds")
    sums = {"paid": paid, "tipped": tipped, "returned": returned, "to": content[26:].hex() or None}
    what = {"of": "payment" if step <= 2 else "refund", "corrected": step % 2 == 0, "method": method}
    return method and sums | what


def says(note):
    """P26.2; nothing for what only a later release knows."""
    kind, content = note["type"], note["content"]
    need(content or not 1 <= kind <= 9, "P26.2", "empty")
    if kind == 1:
        need(len(content) == 1, "P26.2", "not one phrase")
        return {"phrase": PHRASE_NAMES[content[0]]} if content[0] in PHRASE_NAMES else None
    if kind in TEXTS:
        name, most = TEXTS[kind]
        text(most)(content, "P26.2")
        return {name: content.decode()}
    if kind == 3:
        try:
            return {"payee": content.decode()}
        except UnicodeDecodeError as error:
            raise Refused("P26.2", "not UTF-8") from error
    if kind == 4:
        return payment(content)
    if kind == 5:
        return {"tip": amount(content)}
    if kind == 6:
        need(re.fullmatch(rb"\+?[0-9]{6,15}", content), "P26.2", "not a number")
        return {"phone": content.decode()}
    if kind == 9:
        return {"agreed": amount(content)}
    if kind == 10:
        return {"push": content[:16].hex(), "site": site(content[16:])}
    if 12 <= kind <= 16:
        return route_note(kind, content)
    if 18 <= kind <= 20:
        return correcting_note(kind, content)
    if kind == 21:
        return totals(content)
    if kind == 22:
        return {"refund_confirmed": amount(content)}
    if kind == 11 and content:
        return {"live": content[16:32].hex(), "key": content[:16].hex(), "site": site(content[32:])}
    return {"live": None} if kind == 11 else None


def read_note(envelope):
    """The statement, and what it says."""
    note = Statement(envelope).verify()
    need(note.name == "NOTE", "P4.1", "another kind")
    return note, says(note)


def check_payment(encoded, receipt):
    """P26.7, against the facts of a receipt; returns the facts."""
    ride = (network_id(receipt["network"]).hex(), receipt["driver"], receipt["rider"], receipt["agreement"])

    def drivers(envelope, wanted):
        note, content = read_note(envelope)
        about = (note.network, note.signer, note["to"], note["agreement_id"])
        need(tuple(part.hex() for part in about) == ride, "P26.7", "not the driver's about this ride")
        need(content and wanted in content, "P26.7", f"no {wanted} note")
        return note, content

    elements, code = canonical(encoded), None
    has_refund = isinstance(elements, list) and elements[:1] == [4]
    file = (REFUNDED_PAYMENT if has_refund else PAYMENT)(elements)
    note, paid = drivers(file["paid"], "paid")
    method = None if paid.get("of") == "refund" else paid["method"]
    if has_refund:
        earlier, payment = drivers(file["before_refund"], "paid")
        follows = earlier["counter"] < note["counter"] and payment["paid"] == paid["paid"]
        need(follows and method is None and payment.get("of") != "refund", "P26.7", "no refund of that payment")
        method = payment["method"]
    if file["payee"] is not None:
        payee, content = drivers(file["payee"], "payee")
        need(payee.id.hex() == paid["to"], "P26.7", "another payee")
        code = content["payee"]
    facts = {"amount": paid["paid"], "currency": receipt["currency"], "method": method}
    return facts | {"at": note["issued"], "payee": code}


def said(envelope, receipt, sides, clause):
    """The id and the content of a note about the ride of a receipt, from the first side to the second."""
    note, content = read_note(envelope)
    about = [part.hex() for part in (note.network, note.signer, note["to"], note["agreement_id"])]
    ride = [network_id(receipt["network"]).hex(), *(receipt[side] for side in sides), receipt["agreement"]]
    need(about == ride, clause, f"not the {sides[0]}'s about this ride")
    return note.id, content or {}


def check_correction(encoded, receipt):
    """P35.6, against the facts of a receipt; returns the facts."""
    file = CORRECTION(canonical(encoded))

    def signed(name):
        if file[name] is None:
            return 0, None
        _, content = said(file[name], receipt, CORRECTION_NOTES[name], "P35.6")
        need(content.get("correction") in ("proposes", "agrees"), "P35.6", "no ending is signed")
        return content["number"], content["ending"]

    (number, ending), riders, (claim_number, claim) = map(signed, CORRECTION_NOTES)
    need((number, ending) == riders, "P35.6", "the two sides differ")
    need(claim_number > number if claim else ending, "P35.6", "nothing, or a claim that is replaced")
    return {"signed": ending, "claimed": claim}


def check_change(encoded, receipt, statements):
    """P30.10, against the facts and the statements of a receipt; returns the facts."""
    file = CHANGE(canonical(encoded))
    asked, change = said(file["change"], receipt, ("rider", "driver"), "P30.10")
    _, answer = said(file["answer"], receipt, ("driver", "rider"), "P30.10")
    need("change" in change and answer == {"answer": asked.hex(), "accepted": True}, "P30.10", "no accepted change")
    for bill in (one for one in map(Statement, statements) if one.name == "COMPLETE"):
        need(dict(bill["ext"] or []).get(0x59, asked) == asked, "P30.10", "the bill names another change")
    return {"number": change["change"], "total": change["total"], "dist": change["dist"]}
