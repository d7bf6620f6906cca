"""Runs one suite, follows its tests, and ends it if one of them hangs."""

import contextlib
import json
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from suites import Suite

# A test's child process may have printed something before it on the same line.
LIBTEST_EVENT = re.compile(r'\{ "type": "test", .*')
PLAYWRIGHT_RESULT = re.compile(r" +([✓✘]) +\d+ (tests/.+) \(([\d.]+)(ms|s|m)\)$")
SECONDS = {"ms": 0.001, "s": 1, "m": 60}


class Run:
    def __init__(self, suite: Suite, threads: int, logs: Path, timeout: float) -> None:
        self.suite = suite
        self.timeout = timeout
        self.stdout = logs / f"{suite.name}.stdout"
        self.stderr = logs / f"{suite.name}.stderr"
        self.bytes_read = 0
        self.started_at = time.monotonic()
        self.printed_at = self.started_at
        self.running_since: dict[str, float] = {}
        self.passed: dict[str, float] = {}
        # The reason for each name.
        self.failures: dict[str, str] = {}
        self.wall_seconds = 0.0
        self.cpu_seconds = 0.0

        # tini adopts the workers of killed servers, so that their CPU time counts and `kill` finds them.
        command = ["tini", "-s", "-g", "--", *suite.command]
        environment = os.environ | suite.environment
        if suite.tests:
            command += ["-Zunstable-options", "--format=json", "--report-time", f"--test-threads={threads}"]
            command += ["--exact", *suite.tests]
            # libtest accepts its unstable options only with RUSTC_BOOTSTRAP.
            environment.update(RUSTC_BOOTSTRAP="1", CARGO_MANIFEST_DIR=str(suite.directory))
        with self.stdout.open("ab") as stdout, self.stderr.open("ab") as stderr:
            self.process = subprocess.Popen(
                command, cwd=suite.directory, env=environment, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr
            )

    def poll(self) -> bool:
        """Reads the new results, and returns whether the suite has ended."""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        self.read_results()
        if pid == 0:
            self.end_if_hung()
            return False
        self.process.returncode = os.waitstatus_to_exitcode(status)
        self.wall_seconds = time.monotonic() - self.started_at
        self.cpu_seconds = usage.ru_utime + usage.ru_stime
        self.check_exit()
        return True

    def read_results(self) -> None:
        with self.stdout.open("rb") as stdout:
            stdout.seek(self.bytes_read)
            lines = stdout.read().split(b"\n")[:-1]
        for line in lines:
            self.bytes_read += len(line) + 1
            self.printed_at = time.monotonic()
            self.parse(line.decode(errors="replace"))

    def parse(self, line: str) -> None:
        if match := LIBTEST_EVENT.search(line):
            event = json.loads(match[0])
            name = event["name"]
            if event["event"] == "started":
                self.running_since[name] = time.monotonic()
            elif event["event"] == "ok":
                del self.running_since[name]
                self.passed[name] = event["exec_time"]
            elif event["event"] == "failed":
                del self.running_since[name]
                self.fail(name, "failed", event.get("stdout", "") + event.get("message", ""))
        elif match := PLAYWRIGHT_RESULT.match(line):
            mark, name, number, unit = match.groups()
            if mark == "✓":
                self.passed[name] = float(number) * SECONDS[unit]
            else:
                self.fail(name, "failed")

    def end_if_hung(self) -> None:
        """Without a running libtest test, the suite's silence counts."""
        for name, since in (self.running_since or {self.suite.name: self.printed_at}).items():
            if time.monotonic() - since > self.timeout:
                self.fail(name, f"hung for {self.timeout:g} s (TEST_TIMEOUT)")
                self.kill()

    def check_exit(self) -> None:
        status = self.process.returncode
        for name in self.running_since:
            self.fail(name, f"was running when its suite ended with status {status}")
        missing = set(self.suite.tests) - self.passed.keys() - self.failures.keys()
        if status or missing:
            files = [self.stderr] if self.suite.tests else [self.stdout, self.stderr]
            tails = ["\n".join(file.read_text(errors="replace").splitlines()[-200:]) for file in files]
            unstarted = f" before {len(missing)} of its tests" if missing else ""
            self.fail(self.suite.name, f"ended with status {status}{unstarted}", "\n".join(tails))

    def fail(self, name: str, reason: str, output: str = "") -> None:
        if name not in self.failures:
            self.failures[name] = reason
            print(f"FAILED: {name} {reason}\n{output}")

    def kill(self) -> None:
        """Kills all processes of the suite, also those with a process group of their own, such as browsers."""
        children: dict[int, list[int]] = {}
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                parent = int((process / "stat").read_bytes().rpartition(b")")[2].split()[1])
                children.setdefault(parent, []).append(int(process.name))
        pending = children.get(self.process.pid, [])
        while pending:
            pid = pending.pop()
            pending += children.get(pid, [])
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
