"""The system's Firefox, by WebDriver BiDi. Playwright drives only its own build of it."""

import base64
import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import tempfile
import threading

from app import HERE, SIZES
from browsers import DEADLINE_S
from websockets.sync.client import connect

UNTIL = """new Promise((resolve, reject) => {
    const look = async () => {
        const found = await (%s);
        found ? resolve(found) : setTimeout(() => look().catch(reject), 100);
    };
    look().catch(reject);
    setTimeout(() => reject(new Error(document.body.innerText)), %d);
})"""

TAKE_NOTIFICATIONS = """(async () => {
    const registrations = await navigator.serviceWorker.getRegistrations();
    const shown = (await Promise.all(registrations.map(one => one.getNotifications()))).flat();
    shown.forEach(one => one.close());
    return shown.map(one => one.title).join('|');
})()"""


def preferences(service):
    return {
        "dom.push.serverURL": service.socket,
        "dom.push.testing.allowInsecureServerURL": True,
        "dom.push.connection.enabled": True,
        "alerts.useSystemBackend": False,
        "permissions.default.desktop-notification": 1,
        "permissions.default.geo": 1,
        # All that is not for loopback goes to the mock, which refuses it.
        "network.proxy.type": 1,
        "network.proxy.http": "127.0.0.1",
        "network.proxy.http_port": service.port,
        "network.proxy.ssl": "127.0.0.1",
        "network.proxy.ssl_port": service.port,
        "network.proxy.failover_direct": False,
        "network.proxy.allow_bypass": False,
        "network.dns.native-is-localhost": True,
        "network.trr.mode": 5,
        "network.manage-offline-status": False,
    }


@contextlib.contextmanager
def firefox(town, service):
    """A browser whose push service is this mock."""
    profile = pathlib.Path(tempfile.mkdtemp(dir=town.root))
    lines = (f'user_pref("{name}", {json.dumps(value)});\n' for name, value in preferences(service).items())
    (profile / "user.js").write_text("".join(lines))
    command = ["firefox-esr", "--headless", "--no-remote", "--profile", profile, "--remote-debugging-port", "0"]
    env = {**os.environ, "HOME": str(profile)}
    output = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
    process = subprocess.Popen(command, env=env, **output)
    try:
        address = next(found[1] for line in process.stderr if (found := re.search(r"listening on (ws://\S+)", line)))
        threading.Thread(target=process.stderr.read, daemon=True).start()
        # A subscription before that greeting would hang.
        service.wait("hello")
        with connect(f"{address}/session", max_size=None, proxy=None, ping_interval=None) as socket:
            yield Firefox(town, socket, service)
    finally:
        process.kill()
        process.wait()


class Firefox:
    def __init__(self, town, socket, service):
        self.town, self.socket, self.service, self.ids = town, socket, service, itertools.count()
        self.call("session.new", capabilities={})

    def call(self, method, **params):
        self.socket.send(json.dumps({"id": next(self.ids), "method": method, "params": params}))
        answer = json.loads(self.socket.recv(timeout=2 * DEADLINE_S))
        assert answer["type"] == "success", answer
        return answer["result"]

    def open(self, url):
        self.tab = self.call("browsingContext.create", type="tab")["context"]
        self.call("browsingContext.setViewport", context=self.tab, viewport=SIZES["phone"])
        self.call("emulation.setGeolocationOverride", contexts=[self.tab], coordinates={**HERE, "accuracy": 5})
        self.call("browsingContext.navigate", context=self.tab, url=url, wait="complete")

    def close(self):
        self.call("browsingContext.close", context=self.tab)

    def until(self, expression):
        """Waits until an expression of JavaScript gives something, and returns that. It counts as a tap."""
        options = {"target": {"context": self.tab}, "awaitPromise": True, "userActivation": True}
        answer = self.call("script.evaluate", expression=UNTIL % (expression, DEADLINE_S * 1000), **options)
        assert answer["type"] == "success", (expression, answer["exceptionDetails"]["text"])
        return answer["result"].get("value")

    def reads(self, text):
        self.until(f"document.body.innerText.includes({json.dumps(text)})")

    def press(self, name):
        is_it = f"one.innerText.trim().startsWith({json.dumps(name)})"
        self.until(f"[...document.querySelectorAll('button:enabled, label')].some(one => {is_it} && !one.click())")

    def search(self, text):
        typed = f"Object.assign(one, {{ value: {json.dumps(text)} }}).dispatchEvent(new Event('input'))"
        self.until(f"[...document.querySelectorAll('input[type=search]')].some(one => {typed})")

    def look(self, screen):
        picture = self.call("browsingContext.captureScreenshot", context=self.tab)["data"]
        (self.town.pictures / f"{screen}.png").write_bytes(base64.b64decode(picture))

    def notification(self, site):
        """Waits for a push, and then reads its notification from a page that is not the app."""
        self.service.wait_for_delivery()
        self.open(f"{site}/healthz")
        title = self.until(TAKE_NOTIFICATIONS)
        self.close()
        return title
