"""The line and the processor of a cheap phone."""

import asyncio
import os
import pathlib
import random
import signal
import threading
import time

ONE_WAY_S, BYTES_PER_S = 0.030, 10e6 / 8
RUNNING_S, STOPPED_S = 0.002, 0.006
SLOWDOWN = (RUNNING_S + STOPPED_S) / RUNNING_S


class Line:
    """The quality of a line, which may change while it is in use."""

    one_way_s, jitter_s, bytes_per_s = ONE_WAY_S, 0, BYTES_PER_S


def slow_line(port, to, line=Line):
    """Passes connections on as a mobile network would. All of them share its rate. Returns a count of bytes."""
    carried = {"up": 0, "down": 0}
    free_at = {"up": 0.0, "down": 0.0}

    async def carry(reader, writer, way):
        loop = asyncio.get_running_loop()
        due = 0
        while piece := await reader.read(8192):
            carried[way] += len(piece)
            free_at[way] = max(free_at[way], loop.time()) + len(piece) / line.bytes_per_s
            # Jitter never reorders bytes.
            due = max(due + 1e-6, free_at[way] + line.one_way_s + random.uniform(0, line.jitter_s))
            loop.call_at(due, writer.write, piece)
            await asyncio.sleep(free_at[way] - loop.time())
        loop.call_later(line.one_way_s + line.jitter_s, writer.close)

    async def join(reader, writer):
        # The handshake of TCP.
        await asyncio.sleep(2 * line.one_way_s)
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", to)
        await asyncio.gather(carry(reader, far_writer, "up"), carry(far_reader, writer, "down"), return_exceptions=True)

    async def serve():
        await (await asyncio.start_server(join, "127.0.0.1", port)).serve_forever()

    threading.Thread(target=asyncio.run, args=[serve()], daemon=True).start()
    return lambda: sum(carried.values())


class SlowProcessor:
    """Lets renderers run for 2 ms in 8. Chromium's own throttle does not reach workers."""

    def __init__(self, browser):
        self.session, self.ids, self.asleep = browser.new_browser_cdp_session(), [], False
        threading.Thread(target=self.run, daemon=True).start()

    def follow(self):
        processes = self.session.send("SystemInfo.getProcessInfo")["processInfo"]
        self.pids = [one["id"] for one in processes if one["type"] == "renderer"]
        self.ids = [os.pidfd_open(pid) for pid in self.pids]

    def private_mib(self):
        """The memory of the largest renderer, without the files that it shares."""
        paths = [pathlib.Path(f"/proc/{pid}/status") for pid in self.pids]
        return max(int(path.read_text().split("RssAnon:")[1].split()[0]) for path in paths if path.exists()) / 1024

    def run(self):
        while True:
            ids = self.ids
            for sign, seconds in ((signal.SIGSTOP, STOPPED_S), (signal.SIGCONT, RUNNING_S)):
                for one in ids if sign == signal.SIGSTOP or not self.asleep else []:
                    try:
                        signal.pidfd_send_signal(one, sign)
                    except ProcessLookupError:
                        continue
                time.sleep(seconds)
