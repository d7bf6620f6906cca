"""Encoding and fetching less: threads, ripple edits, smart copy, static frames and range reads. Ratios of CPU time."""

import filecmp
import os
import re
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import accumulate
from pathlib import Path
from time import sleep

import peers
import sources
from cache import CACHE_SIZE, HEADER, figure
from rows import Json, Row, canvas, drawtext, photo, scale, text, video
from server import Origin, Run, serve

HD: Json = {"width": 1280, "height": 720}
ZONES = "1790,1799,b=1.25"


def reencode(media: Path, inputs: str, graph: str) -> Run:
    """One minute by ffmpeg, with a keyframe every 4 s."""
    row = Row("", "", {"duration": 60}, inputs, graph)
    return peers.ffmpeg(row, list(range(0, 1801, 120)), ZONES, media / "reuse-ffmpeg.mp4")


def threads(binary: Path, media: Path) -> bool:
    """The minimal example with eight slots. Threads end with their segment, so they are sampled."""
    composition = canvas(video(sources.footage(media, 60)), text("Hello World", 72), duration=10)
    ticks: dict[Path, int] = {}
    encoders = 0
    with serve(binary, media, slots=8) as server, ThreadPoolExecutor() as pool:
        rendering = pool.submit(server.render, composition, media / "threads.mp4")
        while not rendering.done():
            names = []
            for stat in (stat for process in server.processes() for stat in process.glob("task/*/stat")):
                with suppress(OSError):
                    name, _, fields = stat.read_text().rpartition(")")
                    ticks[stat] = sum(map(int, fields.split()[11:13]))
                    names.append((stat.parents[2], name.partition("(")[2], ticks[stat]))
            # x264's threads inherit the name of the appsrc thread that feeds it. Other appsrc names are unique.
            busy = Counter((process, name) for process, name, used in names if name.startswith("appsrc") and used > 20)
            encoders = max(encoders, sum(count for count in busy.values() if count > 1))
            sleep(0.1)
    print(f"{encoders} busy encoder threads (at least 16)\n\n{HEADER}")
    busiest = max(ticks.values()) / os.sysconf("SC_CLK_TCK")
    return figure("Busiest thread / all", busiest, rendering.result().cpu, 0.1, 0) and encoders >= 16


def long_footage(media: Path) -> str:
    """The name of ten minutes of 720p."""
    if not (media / "720-600s.mp4").exists():
        sources.encode(media, f"-stream_loop 9 -i {sources.footage(media, 60)} -c copy", "720-600s.mp4")
    return "720-600s.mp4"


def ripple(binary: Path, media: Path) -> bool:
    """Two minutes of excerpts of one URL."""
    url = f"{long_footage(media)}?etag"
    clips = [(47 * number + 1.1, length) for number, length in enumerate([9.3, 15, 3.4, 12.7, 7, 14.1] * 2)]
    edits = {
        "Append 5 s": [*clips, (580, 5)],
        "Insert 1 s at the start": [(590, 1), *clips],
        "Trim a clip's head": [clips[0], (clips[1][0] + 0.7, clips[1][1] - 0.7), *clips[2:]],
        "Swap two clips": [clips[3], *clips[1:3], clips[0], *clips[4:]],
    }

    def sequence(parts: list[tuple[float, float]]) -> Json:
        ends = list(accumulate(length for _, length in parts))
        timed = zip(parts, [0, *ends], strict=False)
        elements = (video(url, time=round(time, 3), in_point=at, duration=length) for (at, length), time in timed)
        return canvas(*elements, **HD, duration=round(ends[-1], 3))

    results, files = [], (media / "ripple-cached.mp4", media / "ripple-uncached.mp4")
    print(HEADER)
    with serve(binary, media, CACHE_SIZE) as cached, serve(binary, media) as uncached:
        cached.render(sequence(clips), files[0])
        for name, parts in edits.items():
            edit, before = sequence(parts), cached.frames()
            hits = cached.render(edit, files[0]).segments_from_cache
            uncached.render(edit, files[1])
            results.append(figure(f"{name}: frames", cached.frames() - before, edit["duration"] * 30, 0.08, hits))
            if not filecmp.cmp(*files, shallow=False):
                raise RuntimeError(f"{name}: the cached render differs")
    return all(results)


def copy(binary: Path, media: Path) -> bool:
    """A one-minute trim that starts and ends inside GOPs."""
    clip, environment = sources.footage(media, 64), media.resolve() / "smartcut"
    if not (environment / "bin/smartcut").exists():
        subprocess.run([sys.executable, "-m", "venv", environment], check=True)
        subprocess.run([environment / "bin/pip", "install", "-q", "smartcut==1.7"], check=True)
    command = [f"{environment}/bin/smartcut", clip, "smartcut.mp4", "--keep", "1.1,61.1", "--log-level", "error"]
    smartcut, ffmpeg = peers.timed(command, media), reencode(media, f"-ss 1.1 -i {clip}", "null")
    trimmed, fields = video(clip, in_point=1.1), {**HD, "duration": 60, "encoding": {"smart_copy": True}}
    with serve(binary, media) as server:
        trim = server.render(canvas(trimmed, **fields), media / "copy.mp4")
        titled = server.render(canvas(trimmed, text("Title", 64, time=20, duration=3), **fields), media / "titled.mp4")
    print(HEADER)
    results = [
        figure("Trim / ffmpeg", trim.cpu, ffmpeg.cpu, 0.1, 0),
        figure("Trim / smartcut", trim.cpu, smartcut.cpu, 1, 0),
        figure("With a 3 s title / ffmpeg's trim", titled.cpu, ffmpeg.cpu, 0.18, 0),
    ]
    return all(results)


def quality(file: Path, reference: Path) -> tuple[float, int]:
    """The PSNR in dB, and the bytes of the video stream."""
    command = ["ffmpeg", "-nostdin", "-i", str(file), "-i", str(reference), "-lavfi", "psnr", "-an", "-f", "null", "-"]
    log = subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)
    sizes = ["ffprobe", "-v", "error", "-select_streams", "v", "-show_entries", "packet=size", "-of", "csv=p=0"]
    return float(re.findall(r"average:(\S+)", log)[-1]), sum(map(int, subprocess.check_output([*sizes, file]).split()))


def static(binary: Path, media: Path) -> bool:
    """One minute of a photo with audio, and with captions that change three times a second."""
    sources.derive(media)
    clip = sources.footage(media, 60)
    still = [photo(duration=60), {"type": "audio", "source_url": clip}]
    graph = f"[1:v]{scale(1280, 720)}:out_color_matrix=bt709:out_range=tv,format=yuv420p,loop=1799:1"
    captions = [text(f"Caption number {n}", 56, y="80%", time=n / 3, duration=1 / 3) for n in range(180)]
    drawn = drawtext(r"Caption number %{eif\:t*3\:d}", 56, "h*0.8")
    results, files = [], [media / f"static-{name}.mp4" for name in ("skipped", "encoded", "reference")]
    print(HEADER)
    for name, elements, filters, bound in [("Still", still, "null", 0.3), ("Captions", still + captions, drawn, 0.5)]:
        peer = reencode(media, f"-vn -i {clip} -framerate 30 -i photo.jpg", f"{graph},{filters}")
        with serve(binary, media) as server:
            runs = [
                server.render(canvas(*elements, **HD, duration=60, encoding=encoding), file)
                for encoding, file in zip([{}, {"crf": 20}, {"crf": 1}], files, strict=True)
            ]
        (psnr, size), (usual_psnr, usual_size) = (quality(file, files[2]) for file in files[:2])
        results.append(figure(f"{name} / ffmpeg", runs[0].cpu, peer.cpu, bound, 0))
        results.append(figure(f"{name}: kB / without skip frames", size / 1000, usual_size / 1000, 1.15, 0))
        print(f"| {name}: PSNR | {psnr:.2f} / {usual_psnr:.2f} | **{psnr - usual_psnr:+.2f} dB** | -0.7 | |")
        results.append(psnr >= usual_psnr - 0.7)
    return all(results)


def ranges(binary: Path, media: Path) -> bool:
    """Two seconds of ten minutes. Without an ETag, the source is fetched whole."""
    clip, files = long_footage(media), (media / "ranged.mp4", media / "whole.mp4")
    size, before = (media / clip).stat().st_size, Origin.range_bytes
    with serve(binary, media) as server:
        server.render(canvas(video(f"{clip}?etag", in_point=301.1), **HD, duration=2), files[0])
        process = Path(f"/proc/{server.pid}")
        start = server.processes()[process]
        server.render(canvas(video(clip, in_point=301.1), **HD, duration=2), files[1])
        cpu = server.processes()[process] - start
    if not filecmp.cmp(*files, shallow=False):
        raise RuntimeError("the render of the excerpt differs")
    print(HEADER)
    is_short = figure("MB read / MB", (Origin.range_bytes - before) / 1e6, size / 1e6, 0.03, 0)
    return figure("Whole fetch: the server's CPU seconds / GB", cpu, size / 1e9, 10, 0) and is_short


GROUPS = {group.__name__: group for group in (threads, ripple, copy, static, ranges)}
