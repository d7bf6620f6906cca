"""How long a 30 s video and a batch take with the default settings."""

import json
import tempfile
import time
from pathlib import Path

import phone_sources
import sources
import templates
from cache import CACHE_SIZE
from report import spread
from rows import TITLE, canvas, text, video
from server import serve

SECONDS = 30
ROWS = 50
EXTRAPOLATED_ROWS = 1000
JPEG_COMMENT = 0xFE


def video_seconds(binary: Path, media: Path) -> float:
    sources.encode(media, f"-stream_loop -1 -i 1080.mp4 -c copy -t {SECONDS + 1}", "everyday.mp4")
    composition = canvas(video("everyday.mp4"), text(TITLE, 96, duration=SECONDS), duration=SECONDS)
    with serve(binary, media, CACHE_SIZE) as server:
        return server.render(composition, media / "everyday-video.mp4").wall


def batch_seconds(binary: Path, media: Path) -> float:
    """Every row has its own text and photo file, so no cache saves a frame or a decode."""
    jpeg = (media / "facade-12mp.jpg").read_bytes()
    with tempfile.TemporaryDirectory(dir=media) as photos, serve(binary, media, CACHE_SIZE) as server:
        template = templates.read(server, "product-ad")
        examples = {name: spec["example"] for name, spec in template["variables"].items() if "example" in spec}
        rows = []
        for number in range(ROWS):
            photo = Path(photos, f"{number}.jpg")
            photo.write_bytes(phone_sources.with_segment(jpeg, JPEG_COMMENT, photo.name.encode()))
            url = f"{server.origin}/{photo.relative_to(media)}"
            rows.append({**examples, "product": f"Garden chair {number}", "price": 10 + number / 4, "photo": url})
        start = time.monotonic()
        response = server.request("/v1/batches", json.dumps({"render_request": template, "rows": rows}).encode())
        if hits := server.download_batch(json.loads(response)["id"], ROWS, media / "everyday-row.mp4"):
            raise RuntimeError(f"{hits} segments of the batch came from the cache")
        return time.monotonic() - start


def measure(binary: Path, media: Path, runs: int) -> None:
    phone_sources.derive(media)
    print("| Job | Wall time |\n| --- | --: |", flush=True)
    videos = [video_seconds(binary, media) for _ in range(runs)]
    print(f"| A {SECONDS} s video: 1080p footage with audio and a title | {spread(videos, digits=0)} s |", flush=True)
    batches = [batch_seconds(binary, media) for _ in range(runs)]
    minutes = [seconds * EXTRAPOLATED_ROWS / ROWS / 60 for seconds in batches]
    print(f"| A batch of {ROWS} product ads of 6 s, each with its own 12 MP photo | {spread(batches, digits=0)} s |")
    print(f"| A batch of {EXTRAPOLATED_ROWS:,}, extrapolated from those {ROWS} | {spread(minutes, digits=0)} min |")
