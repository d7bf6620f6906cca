"""What the segment cache saves on edits, and what it costs a first render."""

import filecmp
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sources
from rows import Json, canvas, text, video
from server import Server, serve

CACHE_SIZE = "10 GiB"
HEADER = "| Case | Measured | Ratio | Bound | Segments from cache |\n| --- |" + " --: |" * 4
FONT_SIZE = 64
TITLE_SECONDS = 3


def titled(clip: str, seconds: int, title: str, time: int = 0) -> Json:
    overlay = text(title, FONT_SIZE, time=time, duration=TITLE_SECONDS)
    return canvas(video(clip), overlay, width=1280, height=720, duration=seconds)


def figure(name: str, seconds: float, baseline: float, bound: float, hits: int) -> bool:
    """Prints a table row. Returns whether the ratio is within its bound."""
    ratio = seconds / baseline
    verdict = "" if ratio <= bound else " (exceeded)"
    print(f"| {name} | {seconds:.2f} / {baseline:.2f} | **{ratio:.3f}** | {bound}{verdict} | {hits} |", flush=True)
    return ratio <= bound


def edits(binary: Path, media: Path, clip: str, seconds: int) -> list[bool]:
    # Segments last 4 s; the title is inside the middle one.
    draft, final = (titled(clip, seconds, title, seconds // 8 * 4) for title in ("First title", "Final title"))
    cached_file, uncached_file = media / "cache-on.mp4", media / "cache-off.mp4"
    # Side by side: a shared machine's speed drifts by far more than the bound.
    with serve(binary, media) as off, serve(binary, media, CACHE_SIZE) as on, ThreadPoolExecutor() as pool:
        uncached, cold = pool.map(Server.render, (off, on), (final, final), (uncached_file, cached_file))
    with serve(binary, media, CACHE_SIZE) as server:
        first, unchanged, edited = (server.render(composition, cached_file) for composition in (draft, draft, final))
    if any(run.segments_from_cache for run in (first, cold, uncached)):
        raise RuntimeError("a baseline render had segment cache hits")
    if not filecmp.cmp(cached_file, uncached_file, shallow=False):
        raise RuntimeError(f"{cached_file} differs from {uncached_file}")
    return [
        figure("Title changed / first render", edited.wall, first.wall, 0.12, edited.segments_from_cache),
        figure("Unchanged / first render", unchanged.wall, first.wall, 0.06, unchanged.segments_from_cache),
        figure("CPU time of a first render / caches off", cold.cpu, uncached.cpu, 1.03, 0),
    ]


def measure(binary: Path, media: Path, seconds: int) -> bool:
    """Returns whether all figures are within their bounds, which are meant for 120 s of footage."""
    clip = sources.footage(media, seconds)
    print(HEADER, flush=True)
    return all(edits(binary, media, clip, seconds))
