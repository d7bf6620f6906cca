"""Requests with work that could be repeated, each with a baseline that lacks that work."""

import shutil
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

import phone_sources
import sources
from rows import Json, canvas, photo, text, video

PREVIEWS = 20
GOP_OFFSET = 110
AUDIO_SECONDS = 50
CUE_SECONDS = 2.4
# The ETag lets the server revalidate a source instead of downloading it.
PHOTO = "facade.webp?etag"


@dataclass(frozen=True)
class Case:
    title: str
    # One with `at` is a preview. The first one warms the server, and is not measured.
    requests: list[Json]
    baseline_title: str
    # Requests, or ffmpeg's arguments.
    baseline: list[Json] | str
    # Of CPU time, relative to the baseline's.
    bound: float | None


def derive(media: Path) -> None:
    """Writes the files that `media` lacks."""
    sources.copy_originals(media)
    shutil.copy(sources.ROOT / "docs/examples/media/facade.webp", media)
    if not (media / "gop-250.mp4").exists():
        phone_sources.RECIPES["gop-250.mp4"](media, "gop-250.mp4")
    for name, rate in [("44100.mp3", 44100), ("48000.m4a", 48000)]:
        if not (media / name).exists():
            options = f"-vn -af asetpts=N/SR/TB -t {AUDIO_SECONDS} -ac 2 -ar {rate} -b:a 192k"
            sources.encode(media, f"-stream_loop -1 -i bigbuckbunny.mp4 {options}", name)
    words = [word for word in (sources.ROOT / "LICENSE-APACHE").read_text().split() if word.isalpha()]
    random = Random(1)
    cues = [
        f"{timestamp(n * CUE_SECONDS)} --> {timestamp((n + 0.9) * CUE_SECONDS)}\n{' '.join(random.sample(words, 7))}\n"
        for n in range(1500)
    ]
    for count in (15, 1500):
        (media / f"{count}.srt").write_text("\n".join(cues[:count]))


def timestamp(seconds: float) -> str:
    return f"00:{int(seconds // 60):02}:{seconds % 60:06.3f}".replace(".", ",")


def hd(*elements: Json, **fields: Any) -> Json:
    return canvas(*elements, width=1280, height=720, **fields)


def edits(*elements: Json, duration: float) -> list[Json]:
    """Previews between which a title changes."""
    return [hd(text(f"Title {n}", 60, y="15%"), *elements, duration=duration, at=1) for n in range(1 + PREVIEWS)]


def cues(count: int) -> list[Json]:
    captions = {"type": "text", "captions_url": f"{count}.srt?etag", "max_words": 3, "font_size": 48, "y": "80%"}
    return edits(captions, duration=count * CUE_SECONDS)


def texts(count: int, seconds: float) -> list[Json]:
    return [text(f"Line number {n}", 48, time=n * seconds, duration=seconds) for n in range(count)]


def text_render(count: int) -> list[Json]:
    """Small frames, so that x264 does not hide the cost of the timeline."""
    return [canvas(*texts(count, 1), width=480, height=90, duration=count)] * 2


def steps(first: int) -> list[Json]:
    return [hd(video("gop-250.mp4?etag"), duration=8, at=frame / 30) for frame in range(first, first + 7)]


def lower_third(frames: int, output_format: str) -> list[Json]:
    name = text("Senior correspondent", 48, y="85%", background=True, background_color="#1d4ed8")
    return [hd(name, duration=frames / 30, output_format=output_format, alpha=True)] * 3


def slide(frames: int, *more: Json, rate: int = 30, **fields: Any) -> list[Json]:
    dimmed = photo(source_url=PHOTO, fit="cover", opacity=60, duration="end")
    titles = [text("Open house", 96, y="40%", duration="end"), text("Saturday at ten", 48, y="60%", duration="end")]
    return [hd(*more, *titles, dimmed, duration=frames / rate, frame_rate=rate, **fields)] * 3


def jpegs(**fields: Any) -> list[Json]:
    fields |= {"width": 1080, "height": 1920, "output_format": "jpg"}
    return [canvas(photo(source_url=PHOTO, fit="cover"), text(f"No. {n}", 120), **fields) for n in range(1 + PREVIEWS)]


def card(**fields: Any) -> list[Json]:
    zoom = photo(source_url=PHOTO, fit="cover", width=1100, height=620, motion=[{"type": "ken_burns_in"}], **fields)
    return [hd(zoom, duration=3, background_color="#e2e8f0")] * 2


def audio(source: str) -> Json:
    return {"type": "audio", "source_url": f"{source}?etag"}


def transcode(output_format: str, kbps: int, bound: float | None, options: str = "") -> Case:
    request = {"output_format": output_format, "encoding": {"audio_bitrate": kbps}, "elements": [audio("44100.mp3")]}
    return Case(
        f"{output_format.upper()} at {kbps} kbit/s",
        [request] * 2,
        f"ffmpeg with `{options}`" if options else "ffmpeg",
        f"-i 44100.mp3 -ar 48000 -b:a {kbps}k {options} peer.{output_format}",
        bound,
    )


def progress(quality: str) -> list[Json]:
    widths = {"width": [{"time": 0, "value": 1}, {"time": 3, "value": 1280}]}
    bar = {"type": "shape", "shape": "rectangle", "fill": "orange", "height": 12, "duration": 3, "keyframes": widths}
    return slide(90, {**bar, "y": 714}, encoding={"rate_control": "auto", "quality": quality})


COPY: Json = {"encoding": {"smart_copy": True}}
TWO = "Its first two frames"
CASES = {
    "cues": Case("A preview with 1,500 cues", cues(1500), "15 cues", cues(15), 3),
    "texts": Case(
        "A preview with 400 texts",
        edits(*texts(400, 2), duration=800),
        "10 texts",
        edits(*texts(10, 2), duration=20),
        5,
    ),
    "steps": Case(
        f"Stepping through previews, {GOP_OFFSET} frames after a keyframe",
        steps(GOP_OFFSET),
        "Just after it",
        steps(1),
        2,
    ),
    "prores": Case("A still lower third as ProRes 4444", lower_third(45, "mov"), TWO, lower_third(2, "mov"), 2),
    "alpha": Case("The same as WebM with alpha", lower_third(90, "webm"), TWO, lower_third(2, "webm"), 2),
    "webm": Case("A slide as WebM", slide(90, output_format="webm"), TWO, slide(2, output_format="webm"), 2),
    "gif": Case(
        "A slide as GIF", slide(45, rate=15, output_format="gif"), TWO, slide(2, rate=15, output_format="gif"), 1.5
    ),
    "jpeg": Case("A JPEG render", jpegs(), "Its preview", jpegs(at=0), 1.5),
    "shadow": Case(
        "A zooming photo with corners and a shadow",
        card(border_radius=24, shadow_color="#00000080", shadow_blur=60),
        "Without them",
        card(),
        1.35,
    ),
    "cover": Case(
        "A cover over an AAC file, with `smart_copy`",
        slide(600, audio("48000.m4a"), **COPY),
        "Without the audio",
        slide(600, **COPY),
        1.5,
    ),
    # The fast coder measures worse, and is not used.
    "m4a": transcode("m4a", 192, None, "-aac_coder fast"),
    "mp3": transcode("mp3", 192, 1.35),
    "growth": Case("A render of 400 texts", text_render(400), "40 texts", text_render(40), 11),
    "draft": Case("A draft with `rate_control: auto`", progress("draft"), "`standard`", progress("standard"), 1),
}
