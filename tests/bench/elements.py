"""How validation, a preview and a render grow from 500 to 5,000 elements."""

import re
import time
from collections.abc import Callable
from pathlib import Path

import sources
from rows import Json
from server import Server, serve

FEW, MANY = 500, 5000
BOUND = 12
CANVAS = {"width": 640, "height": 360, "frame_rate": 10}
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
    slides = []
    for slide in range(count // 10):
        lines = [name(8 * slide + line, font_size=20, y=40 * line + 20, duration="end") for line in range(8)]
        slides.append({"type": "scene", "duration": 0.4, "background_color": "navy", "elements": [*lines, bar]})
    return {**CANVAS, "transitions": [{"type": "cross_dissolve", "duration": 0.2}], "elements": slides}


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
    print(HEADER)
    ratios = []
    for case, make in [("A flat list", flat), ("Nested boxes", boxes), ("Scenes", scenes)]:
        few, many = (costs(binary, media, make(count)) for count in (FEW, MANY))
        for step, (cpu, memory), (more_cpu, more_memory) in zip(STEPS, few, many, strict=True):
            ratios += [more_cpu / cpu, more_memory / memory]
            print(
                f"| {case} | {step} | {more_cpu * 1000:.0f} / {cpu * 1000:.0f} | **{more_cpu / cpu:.1f}** "
                f"| {more_memory:.0f} / {memory:.0f} | **{more_memory / memory:.1f}** |",
                flush=True,
            )
    return max(ratios) <= BOUND
