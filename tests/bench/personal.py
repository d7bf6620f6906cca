"""Requests against twins that look the same and are cheap by construction, and the decoding of pre-roll."""

import math
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from random import Random
from statistics import median
from typing import Any

import sources
from cache import CACHE_SIZE
from rows import Json, canvas, text, video
from server import Server, serve

PAIRS = 3
HOUR = 3600
WIDTH = 1920
CLIP = "1080-14s.mp4"
ONE_GOP = {
    "one-gop-h264.mp4": "-c:v libx264 -preset veryfast -crf 20 -g 999 -sc_threshold 0",
    "one-gop-h265.mp4": "-c:v libx265 -preset ultrafast -crf 22 -x265-params keyint=999:scenecut=0:log-level=none",
}


def derive(media: Path) -> None:
    sources.copy_originals(media)
    footage = f"-stream_loop -1 -i bigbuckbunny.mp4 -vf setpts=N/30/TB,scale=1920:1080,{sources.GRAIN} -r 30 -an"
    recipes = {CLIP: f"-t 14 {sources.H264}"} | {name: f"-t 10 {codec}" for name, codec in ONE_GOP.items()}
    for name, options in recipes.items():
        if not (media / name).exists():
            sources.encode(media, f"{footage} {options} {sources.BT709}", name)
    random = Random(1)
    paths = []
    for _ in range(500):
        x, y = random.uniform(0, 1600), random.uniform(0, 900)
        angles = [n * math.tau / 24 for n in range(24)]
        radii = [random.uniform(30, 60) for _ in angles]
        points = [f"{x + r * math.cos(a):.1f} {y + r * math.sin(a):.1f}" for a, r in zip(angles, radii, strict=True)]
        paths.append(f'<path d="M{"L".join(points)}Z" fill="#{random.getrandbits(24):06x}" stroke="white"/>')
    svg = f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1600 900">{"".join(paths)}</svg>'
    (media / "paths.svg").write_text(svg)


def track(start: float, end: float, seconds: float) -> list[Json]:
    return [{"time": 0, "value": start}, {"time": seconds, "value": end}]


def named(row: int, cuts: list[int]) -> Json:
    """The clip in parts that start and end at `cuts`."""
    parts = [video(f"{CLIP}?etag", time=a, in_point=a, out_point=b) for a, b in zip(cuts, cuts[1:], strict=False)]
    return canvas(text(f"Hello, number {row}", 96, time=3, duration=2), *parts, duration=14)


def cover(widths: list[Json]) -> Json:
    bar = {"type": "shape", "shape": "rectangle", "fill": "orange", "x": 0, "x_anchor": 0, "y": 1072, "height": 16}
    title = text("Episode twelve", 120, duration=HOUR)
    bar |= {"duration": HOUR, "keyframes": {"width": widths}}
    return canvas(title, bar, duration=HOUR, background_color="#1e1b4b", encoding={"rate_control": "auto"})


def panel(dot_z_index: int) -> Json:
    dot = {"type": "shape", "shape": "ellipse", "width": 40, "height": 40, "y": 1040, "duration": 5}
    dot |= {"z_index": dot_z_index, "keyframes": {"x": track(40, 1880, 5)}}
    glass = {"type": "box", "width": 1400, "height": 700, "y": 450, "duration": 5, "z_index": 2, "backdrop_blur": 24}
    glass |= {"background_color": "#ffffff30", "elements": [text("Frosted", 120)]}
    return canvas(dot, glass, background_gradient="linear-gradient(#1e1b4b, #be185d)")


def drawing(**keyframes: Any) -> Json:
    image = {"type": "image", "source_url": "paths.svg", "width": 1800, "height": "auto", "duration": 5}
    return canvas({**image, "keyframes": keyframes})


def cases(pair: int) -> dict[str, tuple[Json, Json, float]]:
    """Each request with its twin and the bound of their ratio. Only the name differs between pairs."""
    steps = [{"time": HOUR * n / 4 / WIDTH, "value": n / 4, "easing": "hold"} for n in range(4 * WIDTH + 1)]
    return {
        "A name over footage, in a batch's second row": (named(pair, [0, 14]), named(pair, [0, 3, 5, 14]), 1.25),
        "An hour's cover with a progress bar": (cover(track(0, WIDTH, HOUR)), cover(steps), 1.3),
        "A dot that moves below a frosted panel": (panel(1), panel(3), 1.25),
        "An SVG with keyframes of `width`": (drawing(width=track(900, 1800, 5)), drawing(scale=track(50, 100, 5)), 1.4),
    }


def measure(binary: Path, media: Path) -> bool:
    """Returns whether all ratios of CPU time are within their bounds. Only the first row has the segment cache."""
    derive(media)
    files = [media / "request.mp4", media / "twin.mp4"]
    within_bounds = []
    print("| Request | CPU s, request / twin | Ratio | Bound | Bytes, request / twin |\n| --- |" + " --: |" * 4)
    for index, (name, (*first_row, bound)) in enumerate(cases(0).items()):
        with ExitStack() as stack, ThreadPoolExecutor() as pool:
            servers = [stack.enter_context(serve(binary, media, "0 B" if index else CACHE_SIZE, 1)) for _ in files]
            if not index:
                list(pool.map(Server.render, servers, first_row, files))
            pairs = [list(pool.map(Server.render, servers, cases(n + 1)[name][:2], files)) for n in range(PAIRS)]
        own, twin = (median(pair[side].cpu for pair in pairs) for side in (0, 1))
        ratio = median(request.cpu / other.cpu for request, other in pairs)
        size = files[0].stat().st_size / files[1].stat().st_size
        verdict = "" if ratio <= bound else " (exceeded)"
        print(f"| {name} | {own:.2f} / {twin:.2f} | **{ratio:.2f}** | {bound}{verdict} | {size:.3f} |", flush=True)
        within_bounds.append(ratio <= bound)
    return all(within_bounds)


def measure_preroll(binary: Path, media: Path) -> bool:
    """Four slots each decode from the clip's only keyframe, and one slot only once."""
    derive(media)
    print("| Clip | Decoding CPU s, four slots / one | Pre-roll |\n| --- | --: | --: |")
    with serve(binary, media, "0 B", 4) as four, serve(binary, media, "0 B", 1) as one:
        for name in ONE_GOP:
            request = canvas(video(name), duration=10, encoding={"speed": "ultrafast"})
            pairs = [[server.render(request, media / "out.mp4") for server in (four, one)] for _ in range(PAIRS)]
            split, whole = (median(pair[side].stages["decode"] for pair in pairs) for side in (0, 1))
            print(f"| {name} | {split:.2f} / {whole:.2f} | **{split - whole:.2f}** |", flush=True)
    return True


GROUPS = {"personal": measure, "preroll": measure_preroll}
