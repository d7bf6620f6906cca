"""The compositing cost of 50 animated shapes and texts at 1080p, compared with encoding the same frames."""

from pathlib import Path

import sources
from rows import Json, canvas, text
from server import serve

BOUND = 2
DRAFT_BOUND = 0.4
SQUARE = "M0 0H100V100H0Z"
CIRCLE = "M50 5A45 45 0 0 1 50 95A45 45 0 0 1 50 5Z"


def ramp(first: float, last: float) -> list[Json]:
    return [{"time": 0, "value": first}, {"time": 5, "value": last}]


def element(index: int) -> Json:
    """Five rows of ten: growing bars, counters, rotating cards, drawn rings and moving labels."""
    row, column = divmod(index, 10)
    x, y = 110 + 188 * column, 130 + 205 * row
    shape = {"type": "shape", "path": SQUARE, "duration": 5, "width": 140, "height": 140, "corner_radius": 0.2}
    color = f"hsl({index * 37} 80% 60%)"
    trim = [{"time": 0, "end": 0}, {"time": 5, "end": 1 - column / 20}]
    kinds: list[Json] = [
        {**shape, "fill": f"linear-gradient({color}, white)", "keyframes": {"height": ramp(10, 200 - 5 * column)}},
        text("0", 56, width=180, counter={"to_value": 500 * (column + 1)}),
        {**shape, "fill": color, "keyframes": {"z_rotation": ramp(column, 360), "opacity": ramp(40, 100)}},
        {**shape, "path": CIRCLE, "fill": "none", "stroke": color, "stroke_width": 9, "trim_keyframes": trim},
        text(f"Label {column}", 44, width=180, keyframes={"y": ramp(y + 80, y - 80)}),
    ]
    return {**kinds[row], "x": x, "y": y}


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the ratios are within their bounds."""
    sources.copy_originals(media)
    composition = canvas(*map(element, range(50)), background_gradient="linear-gradient(135deg, #1e1b4b, #0f172a)")
    with serve(binary, media) as server:
        run = server.render(composition, media / "graphics.mp4")
        draft = server.render({**composition, "render_scale": 0.5}, media / "graphics-draft.mp4")
    composite, encode = run.stages["composite"], run.stages["encode"]
    print("| Composition | Wall | Compositing CPU | Encoding CPU | Ratio |\n| --- |" + " --: |" * 4)
    print(f"| 50 shapes and texts | {run.wall:.2f} | {composite:.2f} | {encode:.2f} | **{composite / encode:.2f}** |")
    print(f"\nAt render_scale 0.5: {draft.cpu / run.cpu:.2f} × the CPU time")
    return composite <= BOUND * encode and draft.cpu <= DRAFT_BOUND * run.cpu
