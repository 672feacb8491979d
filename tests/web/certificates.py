"""A relay gets its certificate from a Pebble of this test, renews it, and has it after a restart.

Pebble reaches the relay through a port that is closed at first, and then slow.

    python3 tests/web/certificates.py PROGRAM FOLDER BUNDLE

FOLDER holds cert.pem and key.pem, which Pebble serves its directory with.
"""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import select
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.request

from app import free_port
from town import Program

# A relay renews after two thirds of it.
LIFE_S = 21
# Longer than the relay waits before it first asks how its order stands.
VALIDATION_S = 2


def pass_on_slowly(listener, port):
    def pass_on(authority):
        time.sleep(VALIDATION_S)
        with authority, socket.create_connection(("127.0.0.1", port)) as site, contextlib.suppress(OSError):
            other = {authority: site, site: authority}
            while piece := (ready := select.select(list(other), [], [])[0][0]).recv(4096):
                other[ready].sendall(piece)

    while True:
        threading.Thread(target=pass_on, args=[listener.accept()[0]], daemon=True).start()


def said(relay, text):
    """The line with this text, which may have come before the relay was ready."""
    return next((line for line in relay.said if text in line), None) or relay.wait(text)


def stored(folder, kind, key):
    """The file of an account or a certificate, by its fixed name."""
    name = base64.urlsafe_b64encode(hashlib.sha256(key.encode()).digest()).decode().rstrip("=")
    return (folder / f"relay/acme/cached_{kind}_{name}").read_bytes()


def served(port, trusted):
    """The serial number of the certificate that a client which checks it is given."""
    with (
        socket.create_connection(("127.0.0.1", port)) as plain,
        trusted.wrap_socket(plain, server_hostname="localhost") as tls,
    ):
        return tls.getpeercert()["serialNumber"]


def main(program, folder, bundle):
    folder = pathlib.Path(folder)
    site, directory, management = free_port(), free_port(), free_port()
    gate = socket.socket()
    gate.bind(("127.0.0.1", 0))
    config = {
        "listenAddress": f"127.0.0.1:{directory}",
        "managementListenAddress": f"127.0.0.1:{management}",
        "certificate": str(folder / "cert.pem"),
        "privateKey": str(folder / "key.pem"),
        "tlsPort": gate.getsockname()[1],
        "httpPort": free_port(),
        "certificateValidityPeriod": LIFE_S,
        # Pebble 2.7 and later.
        "profiles": {"default": {"description": "short", "validityPeriod": LIFE_S}},
    }
    (folder / "pebble.json").write_text(json.dumps({"pebble": config}))
    env = {**os.environ, "PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
    pebble = subprocess.Popen(["pebble", "-config", folder / "pebble.json"], env=env, stdout=subprocess.PIPE, text=True)
    relay = None
    try:
        assert any("ACME directory available" in line for line in pebble.stdout)
        url = f"https://localhost:{directory}/dir"
        acme = ["--web-acme", url, "--web-acme-root", str(folder / "cert.pem")]
        web = ["--web", f"https://localhost:{site}", "--web-bundle", bundle]
        relay = Program(program, folder, "relay", *web, *acme, HAILMESH_LOG__LEVEL="info")
        line = said(relay, "no new certificate")
        assert "Failed to connect" in line and "its port must be open" in line and "retry_minutes=15" in line, line
        account = stored(folder, "account", url)
        relay.stop()

        gate.listen()
        threading.Thread(target=pass_on_slowly, args=[gate, site], daemon=True).start()
        relay.start()
        relay.wait("the site has a new certificate")
        own = ssl.create_default_context(cafile=folder / "cert.pem")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=own))
        trusted = ssl.create_default_context(
            cadata=opener.open(f"https://localhost:{management}/roots/0").read().decode()
        )
        first = served(site, trusted)
        relay.wait("the site has a new certificate")
        second = served(site, trusted)
        assert first != second
        assert not [line for line in relay.said if "WARN" in line or "ERROR" in line], relay.said
        assert stored(folder, "account", url) == account
        assert stored(folder, "cert", f"localhost\0{url}").startswith(b"-----BEGIN PRIVATE KEY-----")
        pebble.kill()
        relay.stop()
        relay.start()
        said(relay, "the site has its stored certificate")
        assert served(site, trusted) == second
        assert (folder / "relay/acme").stat().st_mode & 0o077 == 0
    finally:
        pebble.kill()
        if relay:
            relay.stop()


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) == 4 else sys.exit(__doc__)
