"""A batch of personalised videos against single submissions and ffmpeg, and the cost of validating rows."""

import json
import re
import time
from pathlib import Path

import peers
import sources
from cache import CACHE_SIZE, FONT_SIZE, HEADER, TITLE_SECONDS, figure, titled
from rows import Row, drawtext
from server import serve

VIDEOS = 50
SECONDS = 60
TEMPLATE = Path(__file__).with_name("batch-template.json")


def personalised(binary: Path, media: Path) -> list[bool]:
    clip, output = sources.footage(media, SECONDS), media / "personalised-framelane.mp4"
    names = [f"Hello viewer {number}" for number in range(VIDEOS)]
    template = {"variables": {"name": {"type": "text"}}, **titled(clip, SECONDS, "{{name}}")}
    # New servers, so that each cache starts cold.
    with serve(binary, media, CACHE_SIZE) as server:
        singles = server.render_all([titled(clip, SECONDS, name) for name in names], output)
    with serve(binary, media, CACHE_SIZE) as server:
        start = time.monotonic()
        rows = [{"name": name} for name in names]
        batch_id = server.submit({"render_request": template, "rows": rows}, "/v1/batches")
        hits = server.download_batch(batch_id, VIDEOS, output)
        wall, batch = time.monotonic() - start, json.loads(server.request(f"/v1/batches/{batch_id}?wait=30"))
    graph = drawtext(names[-1], FONT_SIZE, "h/2", f":enable='lt(t,{TITLE_SECONDS})'")
    boundaries = peers.gop_boundaries(output)
    zones = peers.tail_zones(output, boundaries[-1])
    row = Row("personalised", "", template, f"-i {clip}", graph)
    peer = peers.ffmpeg(row, boundaries, zones, media / "personalised-ffmpeg.mp4")
    # Only the first segment differs.
    distinct = batch["segments"] // VIDEOS - 1 + VIDEOS
    return [
        figure(f"Seconds for {VIDEOS} rows / single submissions", wall, singles.wall, 1, hits),
        figure(f"Seconds for {VIDEOS} rows / {VIDEOS} ffmpeg runs", wall, VIDEOS * peer.wall, 0.12, hits),
        figure("Segments encoded / distinct", batch["segments"] - hits, distinct, 1, hits),
    ]


def validation(binary: Path, media: Path, count: int) -> tuple[float, float]:
    """The CPU seconds and the server's peak RSS, in MiB, for a dry run of `count` rows."""
    template = json.loads(TEMPLATE.read_text().replace("media/", "https://example.com/"))
    moments = [{"photo": f"https://example.com/{number}.jpg", "caption": "A caption"} for number in range(3)]
    rows = [{"name": f"Viewer {number}", "km": number, "moments": moments} for number in range(count)]
    body = json.dumps({"render_request": template, "rows": rows, "dry_run": True}).encode()
    with serve(binary, media) as server:
        process = Path(f"/proc/{server.pid}")
        before = server.processes()[process]
        result = json.loads(server.request("/v1/batches", body))
        cpu = server.processes()[process] - before
        peak = int(re.findall(r"VmHWM:\s+(\d+)", (process / "status").read_text())[0]) / 1024
    if not result["valid"]:
        raise RuntimeError(f"invalid rows: {result['violations']}")
    return cpu, peak


def measure(binary: Path, media: Path) -> bool:
    """Returns whether all figures are within their bounds."""
    sources.copy_originals(media)
    (small_cpu, small_rss), (cpu, rss) = (validation(binary, media, count) for count in (1_000, 10_000))
    print(f"Validating 10,000 rows: {cpu:.2f} CPU s (bound 10), {rss:.0f} MiB (bound 200)\n\n{HEADER}", flush=True)
    scaling = [
        figure("CPU seconds to validate 10,000 rows / 1,000", cpu, small_cpu, 15, 0),
        figure("MiB to validate 10,000 rows / 1,000", rss, small_rss, 15, 0),
    ]
    return all([cpu <= 10, rss <= 200, *scaling, *personalised(binary, media)])
