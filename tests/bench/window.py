"""Five seconds from the middle of ten minutes, against those seconds as a composition of their own."""

from pathlib import Path
from statistics import median

import cache
import sources
from rows import Json, canvas, text, video
from server import serve

SECONDS = 600
SHOT_SECONDS = 10
START = 302
LENGTH = 5
PAIRS = 3
BOUND = 1.5
CLIP = "720-looped.mp4"


def shot(time: int, in_point: int, duration: int) -> list[Json]:
    title = text(f"Chapter {in_point // SHOT_SECONDS}", 64, time=time, duration=duration)
    return [video(f"{CLIP}?etag", time=time, in_point=in_point, duration=duration), title]


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the window's CPU time is within its bound."""
    short = sources.footage(media, SHOT_SECONDS)
    if not (media / CLIP).exists():
        sources.encode(media, f"-stream_loop -1 -i {short} -t {SECONDS} -c copy", CLIP)
    shots = [element for time in range(0, SECONDS, SHOT_SECONDS) for element in shot(time, time, SHOT_SECONDS)]
    part = canvas(*shots, width=1280, height=720, duration=SECONDS, window={"from": START, "to": START + LENGTH})
    alone = canvas(*shot(0, START, LENGTH), width=1280, height=720, duration=LENGTH)
    output = media / "window.mp4"
    with serve(binary, media, cache.CACHE_SIZE, FRAMELANE__CACHE__SEGMENT_MAX_BYTES="0 B") as server:
        # The first pair fills the source cache.
        pairs = [[server.render(one, output) for one in (part, alone)] for _ in range(1 + PAIRS)][1:]
    if any(run.segments_from_cache for pair in pairs for run in pair):
        raise RuntimeError("a render had segment cache hits")
    measured, baseline = (median(run.cpu for run in runs) for runs in zip(*pairs, strict=True))
    print(cache.HEADER, flush=True)
    return cache.figure("CPU time of a window / its own composition", measured, baseline, BOUND, 0)
