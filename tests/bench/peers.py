"""Runs ffmpeg and melt with framelane's default encoder settings, and compares outputs."""

import os
import re
import subprocess
import time
from itertools import pairwise
from pathlib import Path

from rows import Row
from server import Run
from sources import BT709


def timed(command: list[str], directory: Path) -> Run:
    start = time.monotonic()
    with subprocess.Popen(command, cwd=directory, stdin=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise RuntimeError(f"failed: {command}")
    return Run(time.monotonic() - start, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)


def gop_boundaries(file: Path) -> list[int]:
    """The index of each keyframe, then the number of frames."""
    options = ["-v", "error", "-select_streams", "v", "-show_entries", "packet=flags", "-of", "csv=p=0"]
    flags = subprocess.check_output(["ffprobe", *options, file], text=True).split()
    return [index for index, flag in enumerate(flags) if "K" in flag] + [len(flags)]


def longest_gop(boundaries: list[int]) -> int:
    return max(end - start for start, end in pairwise(boundaries))


def tail_zones(file: Path, frames: int) -> str:
    """The x264 zones that framelane sets at the end of an encode (read from its SEI), for an encode of `frames` frames.

    They offset x264's loss of quality where its lookahead runs out. ffmpeg encodes once, so it gets them once.
    """
    zones = [zone.split(",") for zone in re.findall(rb" zones=([\d,b=./]+)", file.read_bytes())[-1].decode().split("/")]
    start = frames - 1 - int(zones[-1][1])
    return "/".join(f"{start + int(first)},{start + int(last)},{factor}" for first, last, factor in zones)


def any_of(terms: list[str]) -> str:
    """An ffmpeg expression. A flat sum would exceed its depth limit of 100."""
    return "+".join(f"({'+'.join(terms[at : at + 20])})" for at in range(0, len(terms), 20))


def ffmpeg(row: Row, boundaries: list[int], zones: str, output: Path) -> Run:
    keyframes = any_of([f"eq(n,{index})" for index in boundaries])
    options = (
        f"-map {'[a]' if '[a]' in row.graph else '0:a?'} -t {row.composition['duration']} -r 30 -pix_fmt yuv420p "
        f"-c:v libx264 -preset veryfast -crf 20 -x264-params cpu-independent=1:zones={zones} "
        f"-g {longest_gop(boundaries)} -force_key_frames expr:{keyframes} {BT709} -movflags +faststart "
        "-c:a aac -aac_ms 0 -aac_is 0 -b:a 192k -ar 48000 -ac 2"
    )
    command = ["ffmpeg", "-v", "error", "-y", *row.inputs.split(), "-filter_complex", row.graph, *options.split()]
    return timed([*command, output.name], output.parent)


def melt(row: Row, boundaries: list[int], output: Path) -> Run:
    command = (
        f"melt -quiet -profile atsc_1080p_30 {row.melt} -consumer avformat:{output.name} real_time=-{os.cpu_count()} "
        f"vcodec=libx264 preset=veryfast crf=20 g={longest_gop(boundaries)} threads=0 acodec=aac ab=192k"
    )
    return timed(command.split(), output.parent)


def ssim(first: Path, second: Path) -> float:
    graph = "[0:v]settb=1/30,setpts=N[a];[1:v]settb=1/30,setpts=N[b];[a][b]ssim"
    command = ["ffmpeg", "-nostdin", "-i", str(first), "-i", str(second), "-lavfi", graph, "-an", "-f", "null", "-"]
    return float(re.findall(r"All:(\S+)", subprocess.check_output(command, stderr=subprocess.STDOUT, text=True))[-1])
