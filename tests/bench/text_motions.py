"""The cost of motions by word, against the same motions by character."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sources
from cache import HEADER, figure
from rows import Json, canvas, text
from server import Server, serve

PARAGRAPH = "Titles move by word and by line, wherever the text of a row happens to wrap. " * 4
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


GROUPS = {"words": measure}
