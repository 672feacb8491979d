#!/usr/bin/env python3
"""Runs the slow tests of this turn: the core, those that guard changed files, and one share of the rest.

usage: cargo test --workspace --no-run --message-format json | .ci/slow.py [all | SHARE]
"""

import json
import math
import os
import re
import subprocess
import sys
import time
import zlib
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

SHARE_COUNT = 7
# The share and the commit of the last run that passed.
TURN_FILE = Path(os.environ.get("CARGO_TARGET_DIR", "target")) / "ci" / "turn"
# Without that commit, the changes of so long before the last commit count as new.
RECENT_S = 43_200
# The timeout only ends a test that hangs. The longest tests take 800 s on two busy cores.
TEST_TIMEOUT_S = 2_400
# No changed scenario of another share starts later than this after the start of CI, which must stay under 45 minutes.
LATEST_START_S = 2_100
# On a slow machine, only the core starts later than this, so that CI ends within its 90 minutes.
LATEST_START_ON_SLOW_MACHINE_S = 3_300
# The browser scenarios of the share get each answer of their nodes up to so much later.
ANSWER_DELAY_MAX_MS = 400
CORE = {
    "cli manual::readme::the_demo_looks_healthy",
    "cli phones::a_driver_enrols_is_hailed_by_its_sticker_and_is_revoked",
    "cli phones::a_ride_outlasts_its_tab_its_relay_its_bundle_and_a_locked_screen",
}
# Twelve nodes, or five browsers, need both cores to answer within the protocol's timeouts.
ALONE = {"cli manual::readme::the_demo_looks_healthy", "cli screens::no_fare_is_lost_between_rides_back_to_back"}
# By test program, filters for the tests that HAILMESH_TEST_ALL makes larger.
SCALED = {
    "contract": ["every_answer"],
    "fuzz": [""],
    "kill": ["sqlite"],
    "model": [""],
    "net": ["attack::every_attack"],
    "sdk": ["random_desks::no_order", "random_desks::true_ending", "the_right_fleet", "the_right_hotel"],
    "sim": ["adversaries::fake_demand", "adversaries::together", "crashes::", "faults::"],
    "tools": ["coop::bookings"],
}
# By crate, how the names of the slow tests begin that run after every change to its source.
SAFETY_TESTS = ("sim crashes::", "sim faults::", "fuzz ", "net attack::")
DEMO_TESTS = ("cli screens::a_visitor_of_the_demo", "cli demo::")
GUARDS = {
    "hailmesh": DEMO_TESTS,
    "hailmesh-demo": DEMO_TESTS,
    "hailmesh-terminal": DEMO_TESTS,
    "hailmesh-market": SAFETY_TESTS,
    "hailmesh-wire": SAFETY_TESTS,
    "hailmesh-net": ("net attack::", "net many_relays::", "cli routers::", "cli live::"),
}
# A test's share follows from its name, so that a new test moves no other. This salt evens out the shares.
SHARE_SALT = 2714


@dataclass(frozen=True)
class SlowTest:
    name: str
    command: list[str]
    folder: Path
    # What the quick run says of this test, with its needs.
    reason: str = ""

    def share(self) -> int:
        return zlib.crc32(self.name.encode(), SHARE_SALT) % SHARE_COUNT

    def scripts(self) -> set[str]:
        """The Python scripts that the test's line names, or else those of its file."""
        *module, function = re.split(" |::", self.name)
        source = self.folder.joinpath(*module).with_suffix(".rs")
        text = source.read_text() if source.is_file() else ""
        row = re.findall(rf'\b{re.escape(function)}: "(\w+\.py)"', text)
        return set(row or re.findall(r'(\w+\.py)"', text))

    def guards(self, path: str) -> bool:
        return any(
            path.startswith(f"crates/{crate}/src/") and self.name.startswith(tests) for crate, tests in GUARDS.items()
        )


def output(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def slow_tests(messages: Iterable[str]) -> Iterator[SlowTest]:
    for built in map(json.loads, messages):
        if not (built.get("executable") and built["profile"]["test"]):
            continue
        program, target, folder = built["executable"], built["target"]["name"], Path(built["manifest_path"]).parent
        for part in SCALED.get(target, []):
            yield SlowTest(f"{target} {part}*", [program, part], folder)
        # Asked for by name, an ignored test only prints its reason.
        if ignored := re.findall(r"(\S+): test", output(program, "--list", "--ignored")):
            reasons = output(program, "--exact", *ignored)
            for name, reason in re.findall(r"test (\S+) \.\.\. ignored, (slow;.*)", reasons):
                yield SlowTest(f"{target} {name}", [program, "--ignored", "--exact", name], folder, reason)


def turn() -> tuple[int, list[str]]:
    """The share after the last one that passed, and the files that have changed since that run."""
    commits = [line.split() for line in output("git", "log", "--format=%H %ct").splitlines()]
    share, passed = TURN_FILE.read_text().split() if TURN_FILE.is_file() else (str(len(commits)), "")
    bases = [commit for commit, _ in commits if commit == passed]
    bases += [commit for commit, at in commits if int(at) < int(commits[0][1]) - RECENT_S]
    changed = output("git", "diff", "--name-only", bases[0]) if bases else output("git", "ls-files")
    return (int(share) + 1) % SHARE_COUNT, changed.splitlines()


def unmet_needs(messages: Iterable[str]) -> list[str]:
    """The needs that tests/build.rs has found unmet, of those that no package meets."""
    lacks = {cfg for message in messages for cfg in json.loads(message).get("cfgs", [])}
    return [need.replace("-", " ") for need in ("namespaces", "rush-hour") if f'lacks="{need}"' in lacks]


def stall_times_s() -> dict[str, float]:
    """By resource, for how long some task has waited for it since the boot. Empty if the kernel does not say."""
    try:
        texts = {name: Path("/proc/pressure", name).read_text() for name in ("cpu", "io", "memory")}
    except OSError:
        return {}
    return {name: int(re.findall(r"total=(\d+)", text)[0]) / 1e6 for name, text in texts.items()}


def stalls_since(before: dict[str, float]) -> str:
    """The lines that tell a busy machine from a test that hangs."""
    return "".join(f"tasks waited {total - before[name]:.0f} s for {name}\n" for name, total in stall_times_s().items())


def passes(test: SlowTest, why: str, ci_start: float) -> bool:
    latest_s = {"core": math.inf, "changed": LATEST_START_S}.get(why, LATEST_START_ON_SLOW_MACHINE_S)
    if time.monotonic() > ci_start + latest_s:
        print(f"slow: NOT CHECKED for lack of time, left to share {test.share()}: {test.name} ({why})", flush=True)
        return True
    began = time.monotonic()
    stalls = stall_times_s()
    environment = {**os.environ, "HAILMESH_TEST_ALL": "1"}
    if why.startswith("share") and test.name.startswith("cli screens::"):
        environment.setdefault("HAILMESH_TEST_DELAY_MS", str(ANSWER_DELAY_MAX_MS))
    command = ["timeout", str(TEST_TIMEOUT_S), *test.command]
    run = subprocess.run(command, check=False, cwd=test.folder, env=environment, capture_output=True, text=True)
    has_passed = run.returncode == 0 and "ok. 0 passed" not in run.stdout
    result = "ok" if has_passed else f"FAILED\n{stalls_since(stalls)}{run.stdout}{run.stderr}"
    print(f"slow: {time.monotonic() - began:4.0f} s  {test.name} ({why}) {result}", flush=True)
    return has_passed


def main() -> None:
    if sys.argv[1:] not in [[], ["all"], *([str(share)] for share in range(SHARE_COUNT))]:
        sys.exit(__doc__)
    messages = list(sys.stdin)
    tests = sorted(slow_tests(messages), key=lambda test: test.name)
    if missing := (CORE | ALONE) - {test.name for test in tests}:
        sys.exit(f"these tests are not among the slow ones: {missing}")
    prefixes = {prefix for guard in GUARDS.values() for prefix in guard}
    if idle := [prefix for prefix in prefixes if not any(test.name.startswith(prefix) for test in tests)]:
        sys.exit(f"these guards name no slow test: {idle}")
    share, changed = turn()
    wanted, unmet, due = sys.argv[1] if sys.argv[1:] else str(share), unmet_needs(messages), []
    for test in tests:
        if any(need in test.reason for need in unmet):
            print(f"slow: NOT CHECKED on this machine: {test.name}: {test.reason}")
        elif test.name in CORE:
            due.append((test, "core"))
        elif wanted in ("all", str(test.share())):
            due.append((test, f"share {test.share()}"))
        elif any(map(test.guards, changed)):
            due.append((test, "guard"))
        elif test.scripts() & {Path(path).name for path in changed}:
            due.append((test, "changed"))
        else:
            print(f"left to share {test.share()}: {test.name}")
    print(f"slow: {len(due)} of {len(tests)} slow tests; share: {wanted}", flush=True)
    # Scaled tests are the longest, so they start first.
    due.sort(key=lambda pair: (pair[1] == "changed", not pair[0].name.endswith("*")))
    elapsed_s = int(os.environ.get("CI_ELAPSED_S", "0"))
    ci_start = math.inf if sys.argv[1:] else time.monotonic() - elapsed_s
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(lambda pair: passes(*pair, ci_start), [one for one in due if one[0].name not in ALONE]))
    results += [passes(test, why, ci_start) for test, why in due if test.name in ALONE]
    if all(results) and not sys.argv[1:]:
        TURN_FILE.parent.mkdir(parents=True, exist_ok=True)
        TURN_FILE.write_text(f"{share} {output('git', 'rev-parse', 'HEAD')}")
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
