"""The host's CPU time for a 4K frame when a card decodes and encodes it, as a multiple of one memcpy of that frame.

The card is the stand-in of tests/support/nvidia in idle mode, which transfers frames but does no codec work.
"""

import ctypes
import os
import re
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from unittest.mock import patch

import cache
import sources
from rows import TITLE, Json, canvas, text, video
from server import Server, serve

WIDTH = 3840
HEIGHT = 2160
FRAME_RATE = 30
SECONDS = 10
FRAMES = SECONDS * FRAME_RATE
GOP_FRAMES = 15
NV12_BYTES = WIDTH * HEIGHT * 3 // 2
# 400 MB, several times a last-level cache.
COPY_BUFFERS = 32
GOAL = 4
# Every sample of the idle encoder's output.
GREY = 128
CLIP = "2160-looped.mp4"
SOURCE = video(f"{CLIP}?etag")
CANVAS: Json = {"width": WIDTH, "height": HEIGHT, "frame_rate": FRAME_RATE, "duration": SECONDS}
CASES = {
    "Title over 4K": canvas(SOURCE, text(TITLE, 192, duration=SECONDS), **CANVAS),
    "4K without the title": canvas(SOURCE, **CANVAS),
}
HEADER = "| Case | Build | CPU per frame, ms | memcpy, ms | Ratio | Range | Goal |\n| --- | --- |" + " --: |" * 5


@dataclass
class Pair:
    """CPU seconds per frame."""

    render: float
    memcpy: float

    @property
    def ratio(self) -> float:
        return self.render / self.memcpy


def derive_clip(media: Path) -> None:
    """One GOP, repeated by stream copy."""
    sources.copy_originals(media)
    if (media / CLIP).exists():
        return
    gop = "2160-gop.mp4"
    frames = f"-vf setpts=N/{FRAME_RATE}/TB,scale={WIDTH}:{HEIGHT} -r {FRAME_RATE} -frames:v {GOP_FRAMES}"
    sources.encode(media, f"-i bigbuckbunny.mp4 -an {frames} {sources.H264} {sources.BT709}", gop)
    properties = [f"nb_frames={FRAMES}", f"avg_frame_rate={FRAME_RATE}/1", "color_space=bt709"]
    sources.encode(media, f"-stream_loop {FRAMES // GOP_FRAMES - 1} -i {gop} -c copy", CLIP, properties)


@contextmanager
def serve_on_idle_card(binary: Path, media: Path) -> Iterator[Server]:
    with tempfile.TemporaryDirectory() as driver, ExitStack() as stack:
        subprocess.run([sources.ROOT / "tests/support/nvidia/build", driver], check=True)
        Path(driver, "idle").touch()
        variables = {
            "LD_LIBRARY_PATH": ":".join(filter(None, [driver, os.environ.get("LD_LIBRARY_PATH")])),
            # A cached registry lists nvcodec without elements.
            "GST_REGISTRY": f"{driver}/registry.bin",
            "FRAMELANE__CACHE__SEGMENT_MAX_BYTES": "0 B",
            "FRAMELANE__RENDER__BACKEND": "cpu",
            "FRAMELANE__RENDER__ENCODER": "nvenc",
            "FRAMELANE__RENDER__DECODER": "nvdec",
        }
        # As arguments of `serve`, these would lose against the caller's environment.
        with patch.dict(os.environ, variables):
            server = stack.enter_context(serve(binary, media, cache.CACHE_SIZE, slots=1))
        yield server


def memcpy_seconds() -> float:
    """The CPU time of one copy between frames that are resident, but not in the CPU's cache."""
    buffers = [ctypes.create_string_buffer(NV12_BYTES) for _ in range(COPY_BUFFERS)]
    for buffer in buffers:
        ctypes.memset(buffer, GREY, NV12_BYTES)
    start = time.thread_time()
    for frame in range(FRAMES):
        source = 2 * frame % COPY_BUFFERS
        ctypes.memmove(buffers[source + 1], buffers[source], NV12_BYTES)
    return (time.thread_time() - start) / FRAMES


def codec_frames(server: Server) -> Counter[str]:
    """The frames that each implementation has decoded or encoded so far."""
    pattern = r'framelane_codec_frames_total\{\S*implementation="(\w+)"\S*\} (\d+)'
    frames: Counter[str] = Counter()
    for implementation, count in re.findall(pattern, server.request("/metrics").decode()):
        frames[implementation] += int(count)
    return frames


def starts_grey(file: Path) -> bool:
    command = ["ffmpeg", "-nostdin", "-v", "error", "-i", str(file), "-frames:v", "1", "-f", "rawvideo", "-"]
    return subprocess.check_output(command).count(GREY) == NV12_BYTES


def render_seconds(server: Server, composition: Json, output: Path, *, has_metric: bool) -> float:
    """The CPU time per frame of the server and its workers. Fails unless the stand-in handled every frame."""
    before = codec_frames(server)
    run = server.render(composition, output)
    frames = codec_frames(server) - before
    if has_metric and (set(frames) != {"nvdec", "nvenc"} or min(frames.values()) < FRAMES):
        raise RuntimeError(f"expected {FRAMES} frames by each of nvdec and nvenc, but counted {dict(frames)}")
    if not starts_grey(output):
        raise RuntimeError(f"{output} is not grey, so the idle stand-in did not encode it")
    return run.cpu / FRAMES


def table_row(case: str, build: str, pairs: list[Pair]) -> str:
    ratios = [pair.ratio for pair in pairs]
    verdict = "" if median(ratios) <= GOAL else " (missed)"
    cells = [
        case,
        build,
        f"{1000 * median(pair.render for pair in pairs):.2f}",
        f"{1000 * median(pair.memcpy for pair in pairs):.2f}",
        f"**{median(ratios):.1f}**",
        f"{min(ratios):.1f} to {max(ratios):.1f}",
        f"{GOAL}{verdict}",
    ]
    return f"| {' | '.join(cells)} |"


def measure(binary: Path, former: Path | None, media: Path, pairs: int) -> None:
    derive_clip(media)
    output = media / "host.mp4"
    with ExitStack() as stack:
        servers = {"this": stack.enter_context(serve_on_idle_card(binary, media))}
        if former:
            servers["previous"] = stack.enter_context(serve_on_idle_card(former.absolute(), media))
        print(HEADER, flush=True)
        for case, composition in CASES.items():
            results: dict[str, list[Pair]] = {build: [] for build in servers}
            for _ in range(1 + pairs):
                for build, server in servers.items():
                    render = render_seconds(server, composition, output, has_metric=build == "this")
                    results[build].append(Pair(render=render, memcpy=memcpy_seconds()))
            for build, measured in results.items():
                # The first pair warms the source cache, the worker and the stand-in's memory.
                print(table_row(case, build, measured[1:]), flush=True)
