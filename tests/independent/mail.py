"""A sealed letter and its frames, made without any code of Hailmesh, by P33 of docs/protocol.md."""

from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from statements import canonical, prefixed


def letter_case(case):
    """The case's name is the letter's sender."""
    hashed = prefixed("hailmesh-mail-v1", bytes.fromhex(case["agreement"] + case["salt"]), case["name"].encode())
    secret, key = hashed[:16], hashed[16:]
    address = prefixed("hailmesh-token-v1", secret)[:16]
    text = bytes([1, case["notes_heard"], len(case["heard"])]) + bytes.fromhex("".join(case["heard"]))
    for envelope in map(bytes.fromhex, case["statements"]):
        text += len(envelope).to_bytes(2, "big") + envelope
    text += bytes(-(12 + len(text) + 16) % 1024)
    nonce = prefixed("hailmesh-mail-nonce-v1", key, text)[:12]
    sealed = nonce + AESGCM(key).encrypt(nonce, text, None)
    assert canonical(bytes.fromhex(case["post"])) == [1, 10, secret + sealed], "POST"
    assert canonical(bytes.fromhex(case["fetch"])) == [1, 11, address + nonce[:4]], "FETCH"
    assert canonical(bytes.fromhex(case["mail"])) == [1, 12, address + sealed], "MAIL"
