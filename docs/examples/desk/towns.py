"""Two towns with the same calls: a simulated city, and real nodes on loopback."""

import json
import subprocess
from contextlib import ExitStack
from pathlib import Path

import city_client
from city_client.api.clock import advance
from city_client.api.faults import crash, restart
from city_client.api.nodes import add_node
from city_client.api.report import get_report
from city_client.models import Clock, NewNode, NodeAccess, Report, Span
from desk import DOOR
from hailmesh_client import AuthenticatedClient

# A proxy from the environment must see neither the tokens nor the places.
NO_PROXY = {"trust_env": False}


def start(cleanup: ExitStack, *arguments: str | Path, until: str) -> tuple[subprocess.Popen[str], str]:
    """Runs the program until the test ends. Returns once it prints a line with this text."""
    process = subprocess.Popen(["hailmesh", *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    cleanup.enter_context(process)
    cleanup.callback(process.kill)
    for line in process.stdout or []:
        if until in line:
            return process, line
        print(line, end="")
    raise RuntimeError(arguments)


class City:
    def __init__(self, cleanup: ExitStack) -> None:
        _, line = start(cleanup, "sim", "serve", "grid", "--fleet=0", "--no-riders", "--json", until='"token"')
        access = json.loads(line)
        self.control = city_client.AuthenticatedClient(access["url"], access["token"], httpx_args=NO_PROXY)

    def add(self, name: str, role: str) -> AuthenticatedClient:
        wanted = {"name": name, "role": role, "at": DOOR.to_dict(), "settings": {"driver.vehicle.plate": name}}
        node = add_node.sync(client=self.control, body=NewNode.from_dict(wanted))
        assert isinstance(node, NodeAccess), node
        return AuthenticatedClient(node.url, node.token, httpx_args=NO_PROXY)

    def crash(self, name: str) -> None:
        assert isinstance(crash.sync(name, client=self.control), Clock)

    def restart(self, name: str) -> None:
        assert isinstance(restart.sync(name, client=self.control), Clock)

    def next_second(self) -> str:
        """Lets a second pass. Returns what is left of it for a long poll to wait."""
        advance.sync(client=self.control, body=Span(ms=1000))
        return "0s"

    def check(self) -> None:
        report = get_report.sync(client=self.control)
        assert isinstance(report, Report), report
        assert report.safety_faults + report.service_faults == [], report.stories


class RealNodes:
    def __init__(self, cleanup: ExitStack, folder: Path) -> None:
        self.cleanup = cleanup
        self.folder = folder
        self.roles: dict[str, str] = {}
        self.processes: dict[str, subprocess.Popen[str]] = {}
        self.relays: list[str] = []
        self.add("relay", "relay")
        self.relays = subprocess.check_output(["hailmesh", "--home", folder / "relay", "invite"], text=True).split()

    def add(self, name: str, role: str) -> AuthenticatedClient:
        home = self.folder / name
        home.mkdir(mode=0o700)
        settings = {
            "network.name": "desk-example",
            "network.listen": ["/ip4/127.0.0.1/tcp/0"],
            "network.mdns": False,
            "network.bootstrap": self.relays,
            "driver.at": f"{DOOR.lat},{DOOR.lon}",
            "driver.tariff.example": True,
            "driver.vehicle.plate": name,
        }
        (home / "config.toml").write_text("".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()))
        self.roles[name] = role
        self.restart(name)
        url = json.loads((home / "api.json").read_text())["url"]
        return AuthenticatedClient(url, (home / "api-token").read_text().strip(), httpx_args=NO_PROXY)

    def crash(self, name: str) -> None:
        if process := self.processes.pop(name, None):
            process.kill()
            process.wait()

    def restart(self, name: str) -> None:
        self.crash(name)
        self.processes[name], _ = start(self.cleanup, "--home", self.folder / name, self.roles[name], until="Ready.")

    def next_second(self) -> str:
        return "1s"
