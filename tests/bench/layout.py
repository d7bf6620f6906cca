"""The cost of flexbox: preparing and editing a long chat, and plain boxes against the same layout placed by hand."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sources
from cache import CACHE_SIZE, HEADER, figure
from rows import Json, canvas, text, video
from scale import job_of, task_cpu
from scale_model import done
from server import Server, serve

MAX_PREPARE_SECONDS = 2
CARDS = 12


def chat(count: int, last: str = "Good night") -> Json:
    """A message every 1.2 s. The output is small, which does not change the layout."""
    lines = [f"Message {index}" + ", and more" * (index % 7) for index in range(count - 1)] + [last]
    bubble = {"type": "box", "max_width": "70%", "padding": "16 24", "border_radius": 32, "background_color": "blue"}
    messages = [
        {
            **bubble,
            "time": round(index * 1.2, 1),
            "align_self": "end" if index % 2 else "start",
            "motion": [{"type": "fade", "duration": 0.2}],
            "elements": [{"type": "text", "text": line, "font_size": 40}],
        }
        for index, line in enumerate(lines)
    ]
    column = {"type": "box", "y": 0, "y_anchor": 0, "width": "100%", "max_height": "100%", "flex_direction": "column"}
    scrolling = {**column, "gap": 16, "justify_content": "end", "clip": True, "reflow": 0.3, "elements": messages}
    return canvas(scrolling, width=720, height=1280, render_scale=0.25, duration=count * 1.2 + 1)


def cards_in_boxes() -> Json:
    card = {"type": "box", "width": 400, "height": 200, "border_radius": 24, "background_color": "navy"}
    labels = (text(f"Card {index}", 60, flex_grow=1, text_align="center") for index in range(CARDS))
    cards = [{**card, "elements": [label]} for label in labels]
    grid = {"type": "box", "width": 1720, "gap": 40, "flex_wrap": "wrap", "elements": cards}
    return canvas(grid, video("bigbuckbunny.mp4"))


def cards_by_hand() -> Json:
    card = {"type": "shape", "shape": "rectangle", "duration": 5, "z_index": 1, "border_radius": 24, "fill": "navy"}
    elements: list[Json] = []
    for index in range(CARDS):
        box = {"x": 300 + 440 * (index % 4), "y": 300 + 240 * (index // 4), "width": 400, "height": 200}
        elements += [{**text(f"Card {index}", 60), **box}, {**card, **box}]
    return canvas(*elements, video("bigbuckbunny.mp4"))


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the figures are within their bounds."""
    sources.copy_originals(media)
    output = media / "chat.mp4"
    with serve(binary, media, CACHE_SIZE, 1) as server:
        # The first render starts the worker.
        _, short, long = (job_of(server, chat(count), output) for count in (2, 20, 200))
        edited = server.render(chat(200, "See you tomorrow morning, at the station"), output)
    few, many = (done(job, "prepare")[0]["cpu_ms"] / 1000 for job in (short, long))
    files = (media / "boxes.mp4", media / "by-hand.mp4")
    # Side by side: a shared machine's speed drifts by more than the bound.
    with serve(binary, media) as one, serve(binary, media) as other, ThreadPoolExecutor() as pool:
        boxes, by_hand = pool.map(Server.render, (one, other), (cards_in_boxes(), cards_by_hand()), files)
    print(HEADER)
    results = [
        figure("Preparing 200 messages / 20", many, few, 20, 0),
        figure("Boxes / placed by hand", boxes.cpu, by_hand.cpu, 1.1, 0),
    ]
    segments = sum(task["kind"] == "segment" for task in long["tasks"])
    print(
        f"\nEditing the last message reuses {edited.segments_from_cache} of {segments} segments, "
        f"and takes {edited.cpu:.1f} CPU s instead of {sum(task_cpu(long)):.1f}."
    )
    return all(results) and many <= MAX_PREPARE_SECONDS and edited.segments_from_cache >= segments - 2
