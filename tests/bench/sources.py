"""Benchmark media, derived from Big Buck Bunny: scaled, with light grain, 30 fps, GOP 60."""

import shutil
import subprocess
from collections.abc import Sequence
from functools import partial
from itertools import pairwise
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BT709 = "-colorspace bt709 -color_primaries bt709 -color_trc bt709 -color_range tv"
BT601 = "-colorspace smpte170m -color_primaries bt709 -color_trc bt709 -color_range tv"
H264 = "-c:v libx264 -preset veryfast -crf 20 -g 60 -sc_threshold 0 -pix_fmt yuv420p"
HLG = (
    "-c:v libx265 -preset ultrafast -crf 22 -x265-params keyint=60:scenecut=0:log-level=error -tag:v hvc1 "
    "-colorspace bt2020nc -color_primaries bt2020 -color_trc arib-std-b67"
)
# A tag's names as an output option, in the `setparams` filter and in ffprobe's output.
COLOR_TAGS = [
    ("-colorspace", "colorspace", "color_space"),
    ("-color_range", "range", "color_range"),
    ("-color_primaries", "color_primaries", "color_primaries"),
    ("-color_trc", "color_trc", "color_transfer"),
]
GRAIN = "noise=c0s=3:c0f=t"
# File name: filter and encoder options.
CLIPS = {
    "1080.mp4": (f"scale=1920:1080,{GRAIN}", f"{H264} {BT709}"),
    "1080b.mp4": (f"hflip,crop=1120:630,scale=1920:1080,{GRAIN}", f"{H264} {BT709}"),
    "720.mp4": (GRAIN, f"{H264} {BT709}"),
    "2160.mp4": (f"scale=3840:2160,{GRAIN}", f"{H264} {BT709}"),
    "601.mp4": (f"colormatrix=bt709:bt601,scale=1920:1080,{GRAIN}", f"{H264} {BT601}"),
    "green.mp4": (f"crop=640:720,hue=h=-80,pad=1920:1080:640:360:0x00d020,{GRAIN}", f"{H264} {BT709}"),
    "matte.mp4": (
        "scale=240:135,geq='clip(125+8*(25+20*T-hypot(X-80-16*T,Y-67)),16,235)':128:128,scale=1920:1080,setsar=1",
        f"{H264} {BT709}",
    ),
    "phone.mp4": (
        f"crop=404:720,transpose=1,scale=1920:1080,setsar=1,{GRAIN},"
        "zscale=min=709:tin=709:pin=709:m=2020_ncl:t=arib-std-b67:p=2020:npl=203,format=yuv420p10le",
        HLG,
    ),
}
COPIES = ["tests/media/bigbuckbunny.mp4", "tests/media/framelane.png", "config/fonts/inter/Inter-Bold.otf"]


def lut(side: int) -> str:
    """A warm look with crosstalk, as a .cube file."""
    axis = [n / (side - 1) for n in range(side)]
    colors = ((0.9 * r**0.85 + 0.1 * g, g, 0.85 * b**1.1 + 0.1 * r) for b in axis for g in axis for r in axis)
    return f"LUT_3D_SIZE {side}\n" + "".join(f"{r:.5f} {g:.5f} {b:.5f}\n" for r, g, b in colors)


def copy_originals(directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for path in COPIES:
        shutil.copyfile(ROOT / path, directory / Path(path).name)


def probe(file: Path) -> list[str]:
    """The streams' properties, as lines of `name=value`."""
    return subprocess.check_output(["ffprobe", "-v", "error", "-show_streams", file], text=True).splitlines()


def encode(directory: Path, arguments: str, name: str, properties: Sequence[str] = ()) -> None:
    """Writes a file, and checks that it has the colour tags of `arguments`, and `properties`."""
    words = arguments.split()
    options = dict(pairwise(words))
    tags = [(parameter, field, options[option]) for option, parameter, field in COLOR_TAGS if option in options]
    if tags:
        # Since 7.1, ffmpeg ignores two of these options, and converts to the other two, unless the frames agree.
        tagging = "setparams=" + ":".join(f"{parameter}={value}" for parameter, _, value in tags)
        if "-vf" in words:
            words[words.index("-vf") + 1] += f",{tagging}"
        else:
            words += ["-vf", tagging]
    unfinished = directory / f"partial-{name}"
    subprocess.run(["ffmpeg", "-v", "error", "-y", *words, unfinished.name], cwd=directory, check=True)
    expected = {f"{field}={value}" for _, field, value in tags}.union(properties)
    if expected and (missing := expected.difference(probe(unfinished))):
        raise SystemExit(f"ffmpeg wrote {name} without {sorted(missing)}")
    unfinished.rename(directory / name)


def rotate(directory: Path, source: str, name: str) -> None:
    """Copies a clip with a display matrix of 90 degrees."""
    # ffmpeg 5.1 lacks the option, and 6.1 ignores the metadata.
    if "-display_rotation" in subprocess.check_output(["ffmpeg", "-hide_banner", "-h", "long"], text=True):
        arguments = f"-display_rotation 90 -i {source} -c copy"
    else:
        arguments = f"-i {source} -c copy -metadata:s:v rotate=90"
    encode(directory, arguments, name, ["rotation=90"])


def footage(directory: Path, seconds: int) -> str:
    """The name of a 720p clip with audio. Its hue drifts and its grain is random, so no frame repeats."""
    copy_originals(directory)
    name = f"720-{seconds}s.mp4"
    if not (directory / name).exists():
        print(f"deriving {name}", flush=True)
        filters = f"-vf setpts=N/30/TB,hue=h=2*t,{GRAIN} -af asetpts=N/SR/TB"
        encode(
            directory, f"-stream_loop -1 -i bigbuckbunny.mp4 {filters} -r 30 -t {seconds} -ac 2 {H264} {BT709}", name
        )
    return name


def derive(directory: Path) -> None:
    """Writes the files that `directory` lacks."""
    ffmpeg = partial(encode, directory)
    copy_originals(directory)
    (directory / "look.cube").write_text(lut(33))
    if not (directory / "photo.jpg").exists():
        ffmpeg(f"-ss 2 -i bigbuckbunny.mp4 -vf scale=3840:2160,{GRAIN} -frames:v 1 -q:v 2", "photo.jpg")
    for name, (filters, options) in CLIPS.items():
        if (directory / name).exists():
            continue
        print(f"deriving {name}", flush=True)
        # Retimed, not resampled: repeated frames would be cheap.
        ffmpeg(f"-stream_loop 1 -i bigbuckbunny.mp4 -vf setpts=N/30/TB,{filters} -r 30 -t 6 -ac 2 {options}", "new.mp4")
        if name == "phone.mp4":
            rotate(directory, "new.mp4", name)
        else:
            ffmpeg("-i new.mp4 -c copy", name)
