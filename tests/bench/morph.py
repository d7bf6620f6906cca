"""The cost of a morph, against a dissolve of the same scenes in which keyframes make the same movement."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

import sources
from cache import HEADER, figure
from rows import Json, canvas, text, video
from server import Server, serve

PAIRS = 3
SECONDS = 3
ROWS = 6
FONT_SIZES = (70, 140)


def pairs() -> list[tuple[Json, Json, Json]]:
    """Each element, with its fields in the first scene and in the second."""
    logo = {"type": "image", "source_url": "framelane.png", "fit": "cover", "shadow_color": "black", "shadow_blur": 30}
    row = {"type": "box", "x": 1600, "height": 110, "padding": 20, "border_radius": 20, "background_color": "navy"}
    ranking = [
        (
            {**row, "overflow": "visible", "elements": [{"type": "text", "text": f"Team {index}", "font_size": 56}]},
            {"y": 200 + 130 * index, "width": 400},
            {"y": 850 - 130 * index, "width": 520},
        )
        for index in range(ROWS)
    ]
    return [
        (text("Results", FONT_SIZES[0]), {"x": 300, "y": 100}, {"x": 800, "y": 160}),
        *ranking,
        (
            logo,
            {"x": 1150, "y": 90, "width": 120, "height": 120, "z_rotation": 0},
            {"x": 900, "y": 620, "width": 500, "height": 500, "z_rotation": 8},
        ),
        (
            video("bigbuckbunny.mp4"),
            {"x": 660, "y": 600, "width": 1280, "height": 720, "border_radius": 0},
            {"x": 280, "y": 880, "width": 480, "height": 270, "border_radius": 40},
        ),
    ]


def track(start: float, end: float) -> list[Json]:
    return [{"time": 0, "value": start}, {"time": SECONDS, "value": end}]


def design(kind: str) -> Json:
    """Both scenes last for the whole transition, so that their keyframes play throughout."""
    scenes = []
    for side, font_size in enumerate(FONT_SIZES):
        elements = []
        for index, (element, *ends) in enumerate(pairs()):
            own = {**element, **ends[side], "duration": "end"}
            keyframes = {field: track(ends[0][field], ends[1][field]) for field in ends[0]}
            if element["type"] == "text":
                own["font_size"] = font_size
                keyframes["scale"] = track(*(100 * size / font_size for size in FONT_SIZES))
            elements.append({**own, "morph_name": str(index)} if kind == "morph" else {**own, "keyframes": keyframes})
        scene = {"type": "scene", "id": f"scene{side}", "time": 0, "duration": SECONDS, "background_color": "#304050"}
        scenes.append({**scene, "elements": elements})
    transition = {"type": kind, "duration": SECONDS, "from_id": "scene0", "to_id": "scene1"}
    return canvas(*scenes, duration=SECONDS, transitions=[transition])


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the morph is within its bound, in the CPU time of whole renders and in that of compositing."""
    sources.copy_originals(media)
    kinds = ("morph", "cross_dissolve")
    designs = [design(kind) for kind in kinds]
    files = [media / f"{kind}.mp4" for kind in kinds]
    # Side by side: a shared machine's speed drifts.
    with serve(binary, media) as one, serve(binary, media) as other, ThreadPoolExecutor() as pool:
        runs = [list(pool.map(Server.render, (one, other), designs, files)) for _ in range(PAIRS)]
    whole = [median(pair[side].cpu for pair in runs) for side in (0, 1)]
    compositing = [median(pair[side].stages["composite"] for pair in runs) for side in (0, 1)]
    print(HEADER)
    results = [
        figure("Morph / dissolve with keyframes", whole[0], whole[1], 1.5, 0),
        figure("The same in compositing", compositing[0], compositing[1], 1.5, 0),
    ]
    return all(results)
