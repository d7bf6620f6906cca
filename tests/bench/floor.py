"""The floor of a render: x264 alone, encoding its finished frames. Also the size and SSIM of each encode."""

import math
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from statistics import fmean

import peers
from server import Run
from sources import BT709

FFMPEG = ["ffmpeg", "-v", "error", "-nostdin", "-y"]
CRF = "-crf 20 -x264-params cpu-independent=1"
NO_LOOKAHEAD = "-bf 5 -x264-params cpu-independent=1:b-adapt=0:scenecut=0:weightp=0:subme=1:pbratio=1.6"
GRAPHICS_QP = f"-qp 25 {NO_LOOKAHEAD}:ipratio=2.5"
PHOTO_QP = f"-qp 21 {NO_LOOKAHEAD}:ipratio=1.7"
# Stands for the infinite SSIM of an exact frame.
MAX_DB = 100.0


@dataclass
class Quality:
    video_bytes: int
    # In dB.
    ssim: float
    worst_ssim: float


def packet_sizes(file: Path) -> list[int]:
    options = ["-v", "error", "-select_streams", "v", "-show_entries", "packet=size", "-of", "default=nw=1:nk=1"]
    return list(map(int, subprocess.check_output(["ffprobe", *options, file]).split()))


class Frames:
    """A reference render, decoded once into `directory` for all encodes and comparisons."""

    def __init__(self, reference: Path, directory: Path) -> None:
        self.file = directory / "frames.y4m"
        self.count = len(packet_sizes(reference))
        subprocess.run([*FFMPEG, "-i", str(reference), str(self.file)], check=True)
        self.reading = peers.timed([*FFMPEG, "-i", str(self.file), "-f", "null", "-"], directory)

    def encode(self, rate_control: str, boundaries: list[int], output: Path) -> Run:
        """Encodes on one thread. The CPU time excludes starting ffmpeg and reading the frames."""
        keyframes = peers.any_of([f"eq(n,{index})" for index in boundaries])
        # Y4M has no matrix, so ffmpeg 7.1 would convert untagged frames to BT.709.
        options = (
            "-vf setparams=colorspace=bt709:range=tv "
            f"-c:v libx264 -threads 1 -preset veryfast {rate_control} {BT709} "
            f"-g {peers.longest_gop(boundaries)} -force_key_frames expr:{keyframes}"
        )
        run = peers.timed([*FFMPEG, "-i", str(self.file), *options.split(), output.name], output.parent)
        run.cpu -= self.reading.cpu
        return run

    def quality(self, encoded: Path) -> Quality:
        sizes = packet_sizes(encoded)
        if len(sizes) != self.count:
            raise RuntimeError(f"{encoded} has {len(sizes)} frames, but its reference has {self.count}")
        graph = "[0:v]settb=1/30,setpts=N[a];[1:v]settb=1/30,setpts=N[b];[a][b]ssim=stats_file=-"
        inputs = ["-threads", "1", "-i", str(encoded), "-i", str(self.file)]
        output = ["-filter_complex_threads", "1", "-lavfi", graph, "-enc_time_base", "1:30", "-an", "-f", "null", "-"]
        stats = subprocess.check_output([*FFMPEG, *inputs, *output], text=True)
        frames = [min(float(db), MAX_DB) for db in re.findall(r"All:\S+ \((\S+)\)", stats)]
        mean_error = fmean(10 ** (-db / 10) for db in frames)
        return Quality(sum(sizes), -10 * math.log10(mean_error), min(frames))
