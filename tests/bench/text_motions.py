"""The cost of motions by word, against the same motions by character, and that of blurs."""

import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

import sources
from cache import HEADER, figure
from rows import Json, canvas, text
from server import Server, serve

PARAGRAPH = "Titles move by word and by line, wherever the text of a row happens to wrap. " * 4
PAIRS = 5
MOTIONS: dict[str, Json] = {
    "Slide": {"type": "slide_up"},
    "Clipped slide": {"type": "slide_up", "clip": True},
    "Zoom": {"type": "zoom_in"},
    "Blur": {"type": "blur"},
}


def paragraph(motion: Json, scope: str) -> Json:
    """Without spacing, all of the text moves on every frame at either scope."""
    motions = [{**motion, "scope": scope, "duration": 5, "spacing": 0}]
    return canvas(text(PARAGRAPH, 80, width="90%", motion=motions))


def measure(binary: Path, media: Path) -> bool:
    """Returns whether words take no more compositing time than characters, over all motions."""
    sources.copy_originals(media)
    scopes = ("word", "character")
    files = [media / f"by-{scope}.mp4" for scope in scopes]
    times = []
    # Side by side: a shared machine's speed drifts.
    with serve(binary, media) as one, serve(binary, media) as other, ThreadPoolExecutor() as pool:
        for name, motion in MOTIONS.items():
            runs = pool.map(Server.render, (one, other), [paragraph(motion, scope) for scope in scopes], files)
            words, characters = (run.stages["composite"] for run in runs)
            print(f"{name}: {words:.2f} CPU s by word, {characters:.2f} by character")
            times.append((words, characters))
    print(f"\n{HEADER}")
    return figure("Words / characters", sum(pair[0] for pair in times), sum(pair[1] for pair in times), 1, 0)


def headline(motion: str) -> Json:
    """Some word moves in every frame."""
    motions = [{"type": motion, "scope": "word", "duration": 5}]
    return canvas(text("Videos that look as good as a browser's", 140, width="80%", motion=motions))


def measure_blurs(binary: Path, media: Path) -> bool:
    """Returns whether blurred words and motion blur are within their bounds, in the CPU time of whole renders."""
    sources.copy_originals(media)
    title = json.loads((sources.ROOT / "tests/compositions/slam.json").read_text())
    resting = canvas(text("At rest", 280, keyframes={"opacity": [{"time": 0, "value": 0}, {"time": 5, "value": 100}]}))
    cases = {
        "Blur by word / fade by word": (headline("blur"), headline("fade"), 1.5),
        "Kinetic title with / without motion blur": (title, {**title, "motion_blur": False}, 2),
        "Title at rest with / without motion blur": ({**resting, "motion_blur": True}, resting, 1.05),
    }
    files = [media / "blurred.mp4", media / "sharp.mp4"]
    within_bounds = []
    print(HEADER)
    with serve(binary, media) as one, serve(binary, media) as other, ThreadPoolExecutor() as pool:
        for name, (blurred, sharp, bound) in cases.items():
            pairs = [list(pool.map(Server.render, (one, other), (blurred, sharp), files)) for _ in range(PAIRS)]
            with_blur, without = (median(pair[side].cpu for pair in pairs) for side in (0, 1))
            within_bounds.append(figure(name, with_blur, without, bound, 0))
    return all(within_bounds)


GROUPS = {"words": measure, "blurs": measure_blurs}
