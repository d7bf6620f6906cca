"""How validation, a preview and a render grow with ten times the elements."""

import re
import shutil
import time
from collections.abc import Callable
from pathlib import Path

import sources
from rows import Json
from server import Server, serve

BOUND = 12
CANVAS = {"width": 640, "height": 360, "frame_rate": 10}
DISSOLVE = {"type": "cross_dissolve", "duration": 0.2}
PHOTO = {"type": "image", "source_url": "picture.jpg", "fit": "cover"}
# The kernel counts CPU time in ticks of 10 ms, so a cheap request is repeated.
MIN_SECONDS = 0.5
HEADER = "| Case | Step | CPU, ms | Ratio | Peak memory, MiB | Ratio |\n| --- | --- |" + " --: |" * 4


def name(index: int, **fields: object) -> Json:
    return {"type": "text", "text": f"Name {index}", "font_size": 4, **fields}


def flat(count: int) -> Json:
    """Names and tiles, all in every frame, each timed by the one before it."""
    elements: list[Json] = []
    for index in range(count // 2):
        place = {"x": 10 + index * 21 % 620, "y": 4 + index * 37 % 352, "duration": 1}
        start = {"time": {"with": f"tile{index - 1}"}} if index else {}
        tile = {"type": "shape", "shape": "rectangle", "id": f"tile{index}", "width": 20, "height": 6, "fill": "navy"}
        elements += [name(index, width=40, **place), {**tile, **place, **start}]
    return {**CANVAS, "elements": elements}


def boxes(count: int) -> Json:
    """A wall of cards, each with a dot and a name in an inner box."""
    dot = {"type": "shape", "shape": "ellipse", "width": 2, "height": 2, "fill": "orange"}
    card = {"type": "box", "width": 22, "align_items": "center", "background_color": "navy"}
    cards = [
        {**card, "elements": [dot, {"type": "box", "elements": [name(index, font_size=3)]}]}
        for index in range(count // 4 - 1)
    ]
    wall = {"type": "box", "width": "100%", "flex_wrap": "wrap", "gap": 1, "duration": 1, "elements": cards}
    return {**CANVAS, "elements": [wall]}


def scenes(count: int) -> Json:
    """Scenes of ten elements that dissolve into each other, so the output is ten times as long too."""
    bar = {"type": "shape", "shape": "rectangle", "y": 340, "width": 200, "height": 8, "duration": "end"}
    cards = []
    for slide in range(count // 10):
        lines = [name(8 * slide + line, font_size=20, y=40 * line + 20, duration="end") for line in range(8)]
        cards.append({"type": "scene", "duration": 0.4, "background_color": "navy", "elements": [*lines, bar]})
    return {**CANVAS, "transitions": [DISSOLVE], "elements": cards}


def slides(count: int) -> Json:
    """Photos that one transition without IDs joins."""
    photos = [{**PHOTO, "time": round(0.4 * index, 1), "duration": 0.4} for index in range(count)]
    return {**CANVAS, "render_scale": 0.25, "transitions": [DISSOLVE], "elements": photos}


def reflow(count: int) -> Json:
    """A chat that scrolls by a message in every frame."""
    messages = [name(index, font_size=40, time=index / 10) for index in range(count)]
    column = {"type": "box", "width": "100%", "max_height": "100%", "flex_direction": "column", "clip": True}
    chat = {**column, "justify_content": "end", "reflow": 0.3, "elements": messages}
    return {**CANVAS, "render_scale": 0.25, "duration": count / 10, "elements": [chat]}


def filters(count: int) -> Json:
    """Two photos in a dissolve. Images and as many backdrop filters overlap on the first, and end with it."""
    elements: list[Json] = slides(2)["elements"]
    blur = {"type": "shape", "shape": "rectangle", "backdrop_blur": 2}
    for index in range(count // 2):
        place = {"x": 300 + index % 40, "width": 40, "height": 30, "duration": 0.4}
        elements += [{**PHOTO, **place, "z_index": 1}, {**blur, **place, "z_index": 2}]
    return {**CANVAS, "transitions": [DISSOLVE], "elements": elements}


# Each design, and the smaller number of its elements.
CASES: dict[str, tuple[Callable[[int], Json], int]] = {
    "A flat list": (flat, 500),
    "Nested boxes": (boxes, 500),
    "Scenes": (scenes, 500),
    "Slides": (slides, 400),
    "A reflow": (reflow, 400),
    "Filters": (filters, 400),
}
STEPS: dict[str, Callable[[Server, Json, Path], object]] = {
    "Validation": lambda server, body, _: server.post("/v1/preview", {**body, "dry_run": True}),
    "Preview": lambda server, body, _: server.post("/v1/preview", {**body, "at": 0.5}),
    "Render": lambda server, body, output: server.render(body, output),
}


def peak_memory(server: Server) -> float:
    """The sum of its processes' peaks, in MiB."""
    status = "".join((process / "status").read_text() for process in server.processes())
    return sum(map(int, re.findall(r"VmHWM:\s+(\d+)", status))) / 1024


def costs(binary: Path, media: Path, body: Json) -> list[tuple[float, float]]:
    """The CPU seconds of each step, and the peak memory up to it."""
    results = []
    with serve(binary, media, slots=1) as server:
        for step in STEPS.values():
            cpu, start, runs = sum(server.processes().values()), time.monotonic(), 0
            while not runs or time.monotonic() - start < MIN_SECONDS:
                # Other texts, so that no layout is cached.
                step(server, {**body, "font_weight": 400 + runs}, media / "elements.mp4")
                runs += 1
            results.append(((sum(server.processes().values()) - cpu) / runs, peak_memory(server)))
    return results


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the figures are within their bound."""
    sources.copy_originals(media)
    shutil.copy(sources.ROOT / "src/worker/golden/picture.jpg", media)
    print(HEADER)
    ratios = []
    for case, (make, count) in CASES.items():
        few, many = (costs(binary, media, make(factor * count)) for factor in (1, 10))
        for step, (cpu, memory), (more_cpu, more_memory) in zip(STEPS, few, many, strict=True):
            ratios += [more_cpu / cpu, more_memory / memory]
            print(
                f"| {case} | {step} | {more_cpu * 1000:.0f} / {cpu * 1000:.0f} | **{more_cpu / cpu:.1f}** "
                f"| {more_memory:.0f} / {memory:.0f} | **{more_memory / memory:.1f}** |",
                flush=True,
            )
    return max(ratios) <= BOUND
