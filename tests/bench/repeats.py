"""What repeated work costs: previews, still frames in every format, and audio. One slot, and no segment cache."""

from contextlib import ExitStack
from pathlib import Path
from statistics import median

import peers
import repeat_cases
from cache import CACHE_SIZE
from floor import FFMPEG
from repeat_cases import CASES
from report import spread
from rows import Json
from server import Server, serve

SETTINGS = {"FRAMELANE__CACHE__SEGMENT_MAX_BYTES": "0 B", "FRAMELANE__RENDER__WORKER_MEMORY": "1 GiB"}
MAX_SIZE = 1.1
HEADER = "| Case | Baseline | × baseline | Bound | CPU, ms | Previous build: CPU, ms | Size |\n| --- | --- |"


def send(server: Server, request: Json, output: Path) -> None:
    if "at" in request:
        output.write_bytes(server.post("/v1/preview", request))
    else:
        server.download(server.submit(request), output)


def cost(server: Server, work: list[Json] | str, output: Path) -> float:
    """The CPU seconds of ffmpeg, or of each request after the first."""
    if isinstance(work, str):
        return peers.timed([*FFMPEG, *work.split()], output.parent).cpu
    first, *measured = work
    send(server, first, output)
    before = sum(server.processes().values())
    for request in measured:
        send(server, request, output)
    return (sum(server.processes().values()) - before) / len(measured)


def compare(name: str, server: Server, previous: Server | None, media: Path, pairs: int) -> bool:
    """Prints a table row. Returns whether it is within its bounds."""
    case = CASES[name]
    output = media / f"{name}.out"
    own = []
    baseline = []
    for _ in range(pairs):
        own.append(cost(server, case.requests, output))
        baseline.append(cost(server, case.baseline, media / "baseline.out"))
    ratios = [seconds / other for seconds, other in zip(own, baseline, strict=True)]
    is_within = case.bound is None or median(ratios) <= case.bound
    before = "|"
    if previous:
        previous_output = media / f"{name}-previous.out"
        seconds = cost(previous, case.requests, previous_output)
        size = output.stat().st_size / previous_output.stat().st_size
        is_within &= size <= MAX_SIZE
        before = f"{1000 * seconds:.0f} | {size - 1:+.1%}"
    bound = f"{case.bound or ''}{'' if is_within else ' (exceeded)'}"
    times = f"{1000 * median(own):.0f} / {1000 * median(baseline):.0f}"
    print(f"| {case.title} | {case.baseline_title} | {spread(ratios)} | {bound} | {times} | {before} |", flush=True)
    return is_within


def measure(binary: Path, former: Path | None, media: Path, only: list[str], pairs: int) -> bool:
    """Returns whether all cases are within their bounds."""
    if unknown := set(only) - set(CASES):
        raise SystemExit(f"bench: unknown cases: {sorted(unknown)}; known: {', '.join(CASES)}")
    repeat_cases.derive(media)
    print(HEADER + " --: |" * 5)
    with ExitStack() as stack:
        server = stack.enter_context(serve(binary, media, CACHE_SIZE, 1, **SETTINGS))
        previous = stack.enter_context(serve(former, media, CACHE_SIZE, 1, **SETTINGS)) if former else None
        within_bounds = [compare(name, server, previous, media, pairs) for name in only or CASES]
    return all(within_bounds)
