"""A member's card and its frames, read without any code of Hailmesh, by P27 of docs/protocol.md."""

import cbor2
from statements import canonical, prefixed


def card_case(case):
    """P27.4 for the card, and P27.3 for the vehicle that names it."""
    card = bytes.fromhex(case["card"])
    photo = [bytes.fromhex(case["photo"])] if case["photo"] else []
    assert canonical(card) == [case["name"].encode(), *photo], "the card"
    assert canonical(bytes.fromhex(case["frame"])) == [1, 9, card], "the frame"
    *vehicle, salt = canonical(bytes.fromhex(case["vehicle"]))
    assert vehicle[3] == prefixed("hailmesh-card-v1", card) == bytes.fromhex(case["hash"]), "the hash"
    commitment = prefixed("hailmesh-commit-v1", b"\3", salt, cbor2.dumps(vehicle))
    assert commitment.hex() == case["vehicle_commit"], "the commitment"


def who_case(case):
    assert canonical(bytes.fromhex(case["frame"])) == [1, 8, bytes.fromhex(case["agreement"])], "the frame"
