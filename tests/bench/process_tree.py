"""Times a command with all its descendants. `wait4` alone would miss the processes that a browser orphans."""

import ctypes
import json
import os
import resource
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

from server import Run

PR_SET_CHILD_SUBREAPER = 36
ORPHAN_TIMEOUT_SECONDS = 30


def timed(command: list[str], directory: Path) -> Run:
    """Runs it below a new process, which has no other children. Its output goes to a log in `directory`."""
    log = directory / "command.log"
    with log.open("w") as stderr:
        reaper = [sys.executable, "-B", __file__, *command]
        done = subprocess.run(reaper, cwd=directory, stdout=subprocess.PIPE, stderr=stderr)
    if done.returncode:
        raise RuntimeError(f"{command} failed, or left a process running:\n{log.read_text()}")
    return Run(**json.loads(done.stdout))


def main() -> None:
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
        raise SystemExit("failed to become a subreaper")
    start = time.monotonic()
    subprocess.run(sys.argv[1:], stdin=subprocess.DEVNULL, stdout=sys.stderr, check=True)
    wall = time.monotonic() - start
    signal.alarm(ORPHAN_TIMEOUT_SECONDS)
    with suppress(ChildProcessError):
        while True:
            os.wait()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(json.dumps({"wall": wall, "cpu": usage.ru_utime + usage.ru_stime, "peak_rss": usage.ru_maxrss / 1024}))


if __name__ == "__main__":
    main()
