"""The frames of the phone cases and of test patterns, compared with those of a previous build."""

import re
import subprocess
from pathlib import Path

from floor import FFMPEG, MAX_DB, packet_sizes
from phone_cases import CASES, MIN_HDR_PSNR, MIN_PSNR, PHOTO, PORTRAIT, cover, short
from rows import Json, video
from server import serve

HEADER = "| Case | Worst frame's luma PSNR, dB | Bound | Largest change between frames, dB |\n| --- |" + " --: |" * 3
NEARLY_LOSSLESS: Json = {"output_format": "mp4", "encoding": {"crf": 1, "speed": "ultrafast"}}
ONE_FRAME: Json = {"frame_rate": 10, "duration": 0.1}
# A tenfold zoom at an even pace. On the small canvas, it passes an eighth, a quarter and half of the source's size.
SWEEP: Json = {"zoom": [{"time": step / 8, "value": 100 * 10 ** (step / 8)} for step in range(9)]}
SMALL: Json = {"width": 256, "height": 400, "duration": 1}
# The composition and its bound. Patterns have none, because less aliasing lowers the PSNR too: inspect their crops.
ROWS: dict[str, tuple[Json, float | None]] = {
    **{name: ({**case.compositions[0], "frame_rate": 5}, case.min_psnr) for name, case in CASES.items()},
    "12mp": (short(cover("facade-12mp.jpg"), **PORTRAIT, **ONE_FRAME), MIN_PSNR),
    "heic": (short(cover("facade-12mp.heic"), **PORTRAIT, **ONE_FRAME), MIN_PSNR),
    "photo-sweep": (short(cover(PHOTO, keyframes=SWEEP), **SMALL), MIN_PSNR),
    "hlg-sweep": (short(video("hlg-2160.mp4", keyframes=SWEEP), **SMALL), MIN_HDR_PSNR),
    "stripes": (short(cover("stripes.jpg"), **ONE_FRAME), None),
    "stripes-rotated": (short(cover("stripes.jpg", scale=45, z_rotation=5), **ONE_FRAME), None),
    "stripes-sweep": (short(cover("stripes.jpg", keyframes=SWEEP), **{**SMALL, "height": 256}), None),
    "text-png": (short(cover("screenshot.png", scale=90), **ONE_FRAME), None),
    "text-jpeg": (short(cover("screenshot.jpg", scale=90), **ONE_FRAME), None),
    "text-rotated": (short(cover("screenshot.png", scale=70, z_rotation=5), **ONE_FRAME), None),
    "highlights": (short(video("highlights.mp4"), **PORTRAIT, **ONE_FRAME), None),
}


def compare(previous: Path, current: Path, crops: Path) -> tuple[float, float]:
    """The lowest PSNR, and its largest change. `crops` shows those frames at 200 %, with `previous` on the left."""
    if len(packet_sizes(previous)) != len(packet_sizes(current)):
        raise RuntimeError(f"{previous} and {current} differ in length")
    command = [*FFMPEG, "-i", str(previous), "-i", str(current), "-an", "-lavfi"]
    stats = subprocess.check_output([*command, "psnr=stats_file=-", "-f", "null", "-"], text=True)
    frames = [min(float(db), MAX_DB) for db in re.findall(r"psnr_y:(\S+)", stats)]
    changes = [abs(db - frames[max(index - 1, 0)]) for index, db in enumerate(frames)]
    step = changes.index(max(changes))
    shown = {frames.index(min(frames)), max(step - 1, 0), step}
    selection = "+".join(f"eq(n,{index})" for index in shown)
    crop = f"select='{selection}',crop='min(iw,400)':256,format=rgb24,scale=2*iw:2*ih:flags=neighbor,pad=iw+4:ih+4"
    graph = f"[0:v]{crop}[left];[1:v]{crop}[right];[left][right]hstack,tile=1x{len(shown)}"
    subprocess.run([*command, graph, "-frames:v", "1", str(crops)], check=True)
    return min(frames), max(changes)


def measure(binary: Path, former: Path, media: Path, names: list[str]) -> bool:
    """Returns whether every row is within its bound."""
    directory = media / "quality"
    directory.mkdir(exist_ok=True)
    print(f"The crops are in {directory}, with the previous build on the left.\n\n{HEADER}", flush=True)
    within_bounds = []
    with serve(former, media) as previous, serve(binary, media) as current:
        for name in names:
            composition, bound = ROWS[name]
            previous_file = directory / f"{name}-previous.mp4"
            current_file = directory / f"{name}-current.mp4"
            request = {**composition, **NEARLY_LOSSLESS}
            previous_id = previous.submit(request)
            current.download(current.submit(request), current_file)
            previous.download(previous_id, previous_file)
            worst, change = compare(previous_file, current_file, directory / f"{name}.png")
            within_bounds.append(bound is None or worst >= bound)
            verdict = "" if within_bounds[-1] else " (missed)"
            print(f"| `{name}` | **{worst:.1f}** | {bound or ''}{verdict} | {change:.1f} |", flush=True)
    return all(within_bounds)
