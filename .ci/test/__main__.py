"""The queue and the report of `make test`. ONLY and SKIP hold words that select and exclude Rust tests by name."""

import json
import math
import os
import shutil
import signal
import sys
import time
from pathlib import Path

from runs import Run
from suites import END_TO_END, Suite, select

TARGET = Path(os.environ.get("CARGO_TARGET_DIR", "target")).resolve()
LOGS = TARGET / "test-logs"
FFMPEG_CACHE = TARGET / "ffmpeg-cache"
# The wall seconds of each suite in the last complete run.
DURATIONS = TARGET / "test-durations.json"
# Suites at a time. Their threads scale with the cores.
LANES = 3
PROGRESS_SECONDS = 120


def core_count() -> int:
    """The cores that this process may use, within a container's CPU quota."""
    cores = len(os.sched_getaffinity(0))
    try:
        quota, period = map(int, Path("/sys/fs/cgroup/cpu.max").read_text().split())
    except (OSError, ValueError):
        return cores
    return min(cores, math.ceil(quota / period))


def prepare_environment() -> None:
    shutil.rmtree(LOGS, ignore_errors=True)
    (LOGS / "self-tests").mkdir(parents=True)
    (LOGS / "skipped").touch()
    FFMPEG_CACHE.mkdir(exist_ok=True)
    os.environ.update(
        FRAMELANE_SKIP_LOG=str(LOGS / "skipped"),
        FRAMELANE_SHARED_SELF_TESTS=str(LOGS / "self-tests"),
    )
    # ONLY builds it for the programs that use ffmpeg most. The others then run ffmpeg itself.
    if (program := TARGET / "debug/examples/ffmpeg-cache").exists():
        os.environ.update(FFMPEG_CACHE_PROGRAM=str(program), FFMPEG_CACHE_DIRECTORY=str(FFMPEG_CACHE))


def longest_first(suites: list[Suite]) -> list[Suite]:
    try:
        durations: dict[str, float] = json.loads(DURATIONS.read_text())
    except (OSError, ValueError):
        durations = {END_TO_END: math.inf, "browser": math.inf, "schema": math.inf}
    return sorted(suites, key=lambda suite: -durations.get(suite.name, len(suite.tests)))


def thread_count(suite: Suite, suite_count: int) -> int:
    if threads := os.environ.get("RUST_TEST_THREADS"):
        return int(threads)
    cores = core_count()
    if suite.name == END_TO_END:
        # tests/support/server.rs lowers this to what the memory allows.
        return max(3, cores // 2)
    return cores if suite.is_unit or suite_count == 1 else math.ceil(cores / LANES)


def run_queue(suites: list[Suite]) -> list[Run]:
    timeout = float(os.environ.get("TEST_TIMEOUT") or 1200)
    queue = longest_first(suites)
    active: list[Run] = []
    finished: list[Run] = []
    reported_at = time.monotonic()
    try:
        while queue or active:
            while queue and len(active) < LANES:
                suite = queue.pop(0)
                active.append(Run(suite, thread_count(suite, len(suites)), LOGS, timeout))
            time.sleep(0.2)
            for run in [run for run in active if run.poll()]:
                active.remove(run)
                finished.append(run)
                print(f"{run.suite.name}: {'FAILED' if run.failures else 'ok'} after {run.wall_seconds:.0f} s")
            if time.monotonic() - reported_at > PROGRESS_SECONDS:
                reported_at = time.monotonic()
                print("running:", ", ".join(f"{run.suite.name} ({len(run.passed)} passed)" for run in active))
    finally:
        for run in active:
            run.kill()
    return finished


def report(runs: list[Run]) -> None:
    results = [(seconds, name) for run in runs for name, seconds in run.passed.items()]
    lines = [f"{seconds:8.1f} s  {name}\n" for seconds, name in sorted(results, reverse=True)]
    (LOGS / "passed").write_text("".join(lines))
    print("The slowest tests:", "".join(lines[:20]), sep="\n")
    print("  wall s    CPU s  suite")
    for run in sorted(runs, key=lambda run: -run.cpu_seconds):
        print(f"{run.wall_seconds:8.1f} {run.cpu_seconds:8.1f}  {run.suite.name}")
    for run in runs:
        for name, reason in run.failures.items():
            print(f"FAILED: {name} {reason}")


def update_caches(runs: list[Run], started_at: float) -> None:
    """After a complete run, stores its durations, and deletes the ffmpeg results that it did not use."""
    DURATIONS.write_text(json.dumps({run.suite.name: run.wall_seconds for run in runs}))
    for entry in FFMPEG_CACHE.iterdir():
        if entry.stat().st_mtime < started_at:
            shutil.rmtree(entry)


def main() -> int:
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit("make test: interrupted"))
    only = os.environ.get("ONLY", "").split()
    skip = os.environ.get("SKIP", "").split()
    started_at = time.time()
    suites = select(only, skip)
    built_at = time.time()
    prepare_environment()

    runs = run_queue([suite for suite in suites if suite.is_unit])
    if any(run.failures for run in runs):
        report(runs)
        print("make test: a unit test failed, see above; the remaining tests did not run")
        return 1
    runs += run_queue([suite for suite in suites if not suite.is_unit])
    report(runs)
    has_failed = any(run.failures for run in runs)
    if not (has_failed or only or skip):
        update_caches(runs, started_at)

    skipped = sorted(set((LOGS / "skipped").read_text().split()))
    summary = [
        f"FAILED, see above and {LOGS}" if has_failed else "ok",
        f"{sum(len(run.passed) for run in runs if run.suite.tests)} Rust tests passed",
        f"build {built_at - started_at:.0f} s",
        f"tests {time.time() - built_at:.0f} s and {sum(run.cpu_seconds for run in runs):.0f} CPU s",
        *(f'{name}="{os.environ[name]}"' for name in ("ONLY", "SKIP") if os.environ.get(name)),
        f"{len(skipped)} skipped: {' '.join(skipped)}".removesuffix(": "),
    ]
    print("make test:", "; ".join(summary))
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
