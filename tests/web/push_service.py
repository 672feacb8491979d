"""A push service on loopback: it takes pushes by RFC 8030, and passes them to Firefox by Mozilla's protocol."""

import base64
import http.server
import json
import queue
import re
import threading
import time
import urllib.parse
import uuid

from browsers import DEADLINE_S
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils
from websockets.exceptions import ConnectionClosed
from websockets.sync.server import serve

# Firefox has decrypted a push, and has given it to a service worker.
DELIVERED = 100


def decode(text):
    return base64.urlsafe_b64decode(text + "==")


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def vapid_key(header, audience):
    """The key that has signed a valid proof (RFC 8292)."""
    head, claims, signature, key = re.fullmatch(r"vapid t=(.+)\.(.+)\.(.+), k=(.+)", header).groups()
    halves = (int.from_bytes(decode(signature)[at : at + 32]) for at in (0, 32))
    public = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), decode(key))
    public.verify(utils.encode_dss_signature(*halves), f"{head}.{claims}".encode(), ec.ECDSA(hashes.SHA256()))
    said = json.loads(decode(claims))
    assert said["aud"] == audience and 0 < said["exp"] - time.time() <= 86_400 and said["sub"], said
    return decode(key)


class Endpoints(http.server.BaseHTTPRequestHandler):
    """`/status/N` answers N, `/once/N` does so only at first, and `/silent` nothing.

    A query is sent back as `Retry-After`. As Firefox's proxy it refuses everything.
    """

    def do_POST(self):
        path, _, pause = urllib.parse.unquote(self.path).partition("?")
        service, name = self.server.service, path.rpartition("/")[2]
        if not self.path.startswith("/"):
            return self.send_error(403)
        body = self.rfile.read(int(self.headers["content-length"] or 0))
        service.requests.append((self.path, len(body)))
        key = vapid_key(self.headers["authorization"], service.origin)
        assert self.headers["urgency"] == "high" and self.headers["ttl"] in ("30", "300", "3600")
        service.proofs.add(self.headers["authorization"])
        first_at = service.first_at.setdefault(self.path, now := time.monotonic())
        if path.startswith("/once/") and first_at < now:
            name = "201"
            service.heard["repeat"].put((path, now - first_at, self.headers["ttl"]))
        if name == "silent":
            return self.rfile.read()
        if name in service.keys:
            assert key == service.keys[name]
            message = {"messageType": "notification", "channelID": name, "version": uuid.uuid4().hex}
            content = {"data": encode(body), "headers": {"encoding": self.headers["content-encoding"]}}
            service.browser.send(json.dumps(message | content))
        self.send_response(int(name) if name.isdigit() else 201 if name in service.keys else 410)
        self.send_header("location", f"{service.origin}/redirected")
        if pause:
            self.send_header("retry-after", pause)
        return self.end_headers()

    def log_message(self, *_):
        pass


class PushService:
    def __init__(self):
        self.keys, self.requests = {}, []
        self.proofs, self.first_at, self.browser_id = set(), {}, uuid.uuid4().hex
        self.heard = {kind: queue.Queue() for kind in ("hello", "register", "unregister", "ack", "repeat")}
        endpoints = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Endpoints)
        endpoints.service, self.port = self, endpoints.server_port
        sockets = serve(self.attend, "127.0.0.1", 0, subprotocols=["push-notification"], ping_interval=None)
        self.origin, self.socket = f"http://localhost:{self.port}", f"ws://127.0.0.1:{sockets.socket.getsockname()[1]}"
        for server in (endpoints, sockets):
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def attend(self, browser):
        self.browser = browser
        try:
            for message in map(json.loads, browser):
                self.answer(message)
        except ConnectionClosed:
            pass

    def answer(self, message):
        kind, channel = message.get("messageType"), message.get("channelID")
        answer = {"messageType": kind, "status": 200, "channelID": channel}
        if kind == "hello":
            answer |= {"uaid": self.browser_id, "use_webpush": True}
        elif kind == "register":
            self.keys[channel] = decode(message["key"])
            answer["pushEndpoint"] = f"{self.origin}/{channel}"
        elif kind == "unregister":
            self.keys.pop(channel, None)
        if kind in self.heard:
            if kind != "ack":
                self.browser.send(json.dumps(answer))
            self.heard[kind].put(message)

    def expire(self):
        """Ends all subscriptions, which Firefox learns when it connects again."""
        self.keys, self.browser_id = {}, uuid.uuid4().hex
        self.browser.close()

    def wait(self, kind):
        """The next message of this type from Firefox."""
        return self.heard[kind].get(timeout=DEADLINE_S)

    def wait_for_delivery(self):
        assert self.wait("ack")["updates"][0]["code"] == DELIVERED
