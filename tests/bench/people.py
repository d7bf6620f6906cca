"""The CPU time that `remove_background` adds to a 1080p frame.

`PEOPLE` names a directory with the model, and `FACES` one with the clip `sister.mkv`.
"""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

import sources
from rows import canvas, text, video
from server import Server, serve

PAIRS = 3
CLIP = "person.mp4"
MAX_ADDED_MS = 50


def measure(binary: Path, media: Path) -> bool:
    """Compares text behind a person with the same text in front, whose frames cost the same to encode."""
    if not (os.environ.get("PEOPLE") and os.environ.get("FACES")):
        raise SystemExit("set PEOPLE and FACES to the directories with the model and the clips")
    sources.copy_originals(media)
    source = Path(os.environ["FACES"], "sister.mkv").resolve()
    filters = f"crop=640:360:0:40,scale=1920:1080:flags=lanczos:out_range=tv:out_color_matrix=bt709,{sources.GRAIN}"
    sources.encode(media, f"-stream_loop 2 -i {source} -vf {filters} -t 5 {sources.H264} {sources.BT709}", CLIP)
    layers = [text("LAUNCH", 380, y="30%"), video(CLIP)]
    behind, in_front = canvas(video(CLIP, remove_background=True, z_index=10), *layers), canvas(*layers)
    files = [media / "behind.mp4", media / "in-front.mp4"]
    settings = {
        "FRAMELANE__SPEECH__DIRECTORY": str(Path(os.environ["PEOPLE"]).resolve()),
        "FRAMELANE__RENDER__WORKER_MEMORY": "1GiB",
    }
    with (
        serve(binary, media, "0 B", 1, **settings) as one,
        serve(binary, media, "0 B", 1, **settings) as other,
        ThreadPoolExecutor() as pool,
    ):
        before = one.frames()
        pairs = [list(pool.map(Server.render, (one, other), (behind, in_front), files)) for _ in range(PAIRS)]
        frames = (one.frames() - before) / PAIRS
    cut, plain = (1000 * median(pair[side].cpu for pair in pairs) / frames for side in (0, 1))
    added, peak = cut - plain, max(pair[0].peak_rss for pair in pairs)
    print("| CPU ms per frame, with / without | Added | Bound | Added / plain frame | Peak RSS, MiB |")
    print("| --: | --: | --: | --: | --: |")
    print(f"| {cut:.1f} / {plain:.1f} | **{added:.1f}** | {MAX_ADDED_MS} | {added / plain:.2f} | {peak:.0f} |")
    return added <= MAX_ADDED_MS
