"""QRIS and SEPA by packages that share no code with Hailmesh.

readers.py make     prints the codes of some drivers
readers.py read     reads [{scheme, code}] and prints [{name, account, amount}]
"""

import json
import sys
from decimal import Decimal

import qriskit

# The text of the code; the public function returns only its picture.
from segno.helpers import _make_epc_qr_data as epc_text


def make():
    name, merchant = "OJEK BUDI", "ID1020012345678"
    accounts = [
        qriskit.MerchantAccount.create(
            tag="26", guid="COM.EXAMPLE.WWW", pan="9360091412345678901", merchant_id="G123456789", criteria="UMI"
        ),
        qriskit.MerchantAccount.national(nmid=merchant, criteria="UMI"),
    ]
    code = qriskit.build(
        merchant_name=name, merchant_city="JAKARTA", postal_code="10110", mcc="4121", accounts=accounts
    ).dumps()
    yield {"scheme": "qris", "currency": "IDR", "name": name, "account": merchant, "code": code}
    name, iban = "João Müller", "DE89370400440532013000"
    codes = [
        epc_text(name, iban, 7.5, text="Taxi", encoding="utf-8").decode(),
        epc_text(name, iban, 1, reference="RF18539007547034", bic="COBADEFFXXX", encoding="utf-8").decode(),
        f"DE89 3704 0044 0532 0130 00 {name}",
    ]
    for code in codes:
        yield {"scheme": "sepa", "currency": "EUR", "name": name, "account": iban, "code": code}


def qris(code):
    read = qriskit.parse(code, strict=True)
    assert read.point_of_initiation == "static"
    return {"name": read.merchant_name, "account": read.nmid, "amount": read.amount and str(read.amount)}


def sepa(code):
    """segno only writes. So the lines must be those that it writes for the same transfer."""
    ours = (code.split("\n") + [""] * 4)[:11]
    bic, name, iban, amount, _, reference, text = ours[4:]
    assert code == code.rstrip() and (not amount or amount.startswith("EUR"))
    # segno insists on an amount and on a text or a reference, which the standard leaves optional.
    number, stand_in = Decimal(amount[3:] or 1), "" if text or reference else "none"
    written = epc_text(name, iban, number, text or stand_in, reference, bic, encoding="utf-8").decode()
    theirs = (written.split("\n") + [""])[:11]
    assert Decimal(theirs[7][3:]) == number
    assert theirs == [*ours[:7], theirs[7], *ours[8:10], text or stand_in], (ours, theirs)
    return {"name": name, "account": iban, "amount": amount[3:] or None}


def read():
    return ({"qris": qris, "sepa": sepa}[case["scheme"]](case["code"]) for case in json.load(sys.stdin))


if __name__ == "__main__":
    print(json.dumps(list(make() if sys.argv[1] == "make" else read())))
