"""The time for the good rows behind broken links, and the memory of filters on a photo larger than the canvas."""

import json
import subprocess
import threading
import time
from functools import partial
from http.server import ThreadingHTTPServer
from pathlib import Path
from statistics import median

import sources
from cache import HEADER, figure
from rows import Json
from server import Origin, serve

GOOD_ROWS = 12
PAIRS = 3
MAX_SECONDS = 120
WORKER_MIB = 1024
LOOKS: list[Json] = [
    {"filter_blur": 4},
    {"filter_blur": 20},
    {"blur": 10},
    {"brightness": 10},
    {"border_radius": 40, "shadow_color": "black", "shadow_blur": 10, "filter_blur": 4},
]


class BrokenOrigin(Origin):
    def do_GET(self) -> None:
        if self.path.startswith("/broken"):
            return self.send_error(502)
        return super().do_GET()


def photo(media: Path, width: int, height: int) -> str:
    name = f"pattern-{width}.jpg"
    pattern = f"testsrc2=s={width}x{height}"
    subprocess.check_call(["ffmpeg", "-v", "error", "-y", "-f", "lavfi", "-i", pattern, "-frames:v", "1", media / name])
    return name


def good_rows(binary: Path, media: Path, name: str, broken: int) -> float:
    """The seconds until all good rows have completed, at most MAX_SECONDS. All links have one host."""
    handler = partial(BrokenOrigin, directory=str(media))
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as origin, serve(binary, media) as server:
        threading.Thread(target=origin.serve_forever, daemon=True).start()
        names = ["broken.jpg"] * broken + [name] * GOOD_ROWS
        rows = [{"photo": f"http://127.0.0.1:{origin.server_port}/{name}?{row}"} for row, name in enumerate(names)]
        image = {"type": "image", "source_url": "{{photo}}", "duration": 4}
        template = {"variables": {"photo": {"type": "url"}}, "width": 1280, "height": 720, "elements": [image]}
        start = time.monotonic()
        body = json.dumps({"render_request": template, "rows": rows}).encode()
        batch = json.loads(server.request("/v1/batches", body))
        while batch["rows"]["completed"] < GOOD_ROWS and time.monotonic() - start < MAX_SECONDS:
            time.sleep(0.05)
            batch = json.loads(server.request(f"/v1/batches/{batch['id']}"))
        seconds = time.monotonic() - start
        origin.shutdown()
    return seconds


def broken_rows(binary: Path, media: Path) -> bool:
    sources.copy_originals(media)
    name = photo(media, 1280, 720)
    runs = [[good_rows(binary, media, name, broken) for broken in (0, 1, 16)] for _ in range(PAIRS)]
    plain, one, sixteen = map(median, zip(*runs, strict=True))
    print(f"Behind 16 broken links: {sixteen:.2f} s\n\n{HEADER}", flush=True)
    return figure(f"Seconds for {GOOD_ROWS} rows behind a broken link / alone", one, plain, 1.5, 0)


def large_photo(binary: Path, media: Path) -> bool:
    sources.copy_originals(media)
    image = {"type": "image", "source_url": photo(media, 5760, 3240), "width": 5760, "height": 3240, "duration": 1}
    print("| 5760x3240 in 1080p | Seconds | Peak RSS, MiB |\n| --- | --: | --: |", flush=True)
    is_rendered = True
    for look in [{}, *LOOKS]:
        with serve(binary, media, FRAMELANE__RENDER__WORKER_MEMORY=f"{WORKER_MIB} MiB") as server:
            composition = {"width": 1920, "height": 1080, "elements": [{**image, **look}]}
            try:
                run = server.render(composition, media / "large-photo.mp4")
                print(f"| `{json.dumps(look)}` | {run.wall:.2f} | {run.peak_rss:.0f} |", flush=True)
            except RuntimeError as error:
                print(f"| `{json.dumps(look)}` | {error} | |", flush=True)
                is_rendered = False
    return is_rendered


GROUPS = {"broken-rows": broken_rows, "large-photo": large_photo}
