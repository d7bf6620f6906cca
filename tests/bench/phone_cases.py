"""Short renders of phone media, each with a baseline that draws the same frames from less work."""

from dataclasses import dataclass
from typing import Any

from rows import Json, canvas, drawtext, photo, scale, text, video

PHOTO = "facade-24mp.jpg"
PORTRAIT: Json = {"width": 1080, "height": 1920}
MIN_PSNR = 42.0
MIN_HDR_PSNR = 41.0
JPEG_ROWS = 20
# In frames. Each cut is followed by a gap of its length.
CUT_LENGTH = 12
CUT_STARTS = range(0, 240, 2 * CUT_LENGTH)
CUT_SECONDS = len(CUT_STARTS) * CUT_LENGTH / 30


@dataclass(frozen=True)
class Case:
    title: str
    compositions: list[Json]
    baseline_title: str
    baseline: list[Json]
    # Of CPU time, relative to the baseline's.
    bound: float | None
    # The inputs and filters with which ffmpeg draws it fastest.
    ffmpeg: str = ""
    # Work of ffmpeg that counts towards the baseline.
    preparation: str = ""
    # Against the previous build, in dB.
    min_psnr: float | None = MIN_PSNR


def short(*elements: Json, duration: float = 2, **fields: Any) -> Json:
    """At `ultrafast`, so that x264 does not hide the cost of the sources."""
    return canvas(*elements, duration=duration, encoding={"speed": "ultrafast"}, **fields)


def cover(source: str, **fields: Any) -> Json:
    return photo(source_url=source, fit="cover", duration="end", **fields)


def scene(*elements: Json, **fields: Any) -> Json:
    return {"type": "scene", "duration": 2, "elements": list(elements), **fields}


def ramp(field: str, first: float, last: float) -> Json:
    return {field: [{"time": 0, "value": first}, {"time": "100%", "value": last}]}


def zoom(source: str) -> list[Json]:
    return [short(cover(source, motion=[{"type": "ken_burns_in"}]), **PORTRAIT)]


def jpeg_rows(source: str) -> list[Json]:
    return [canvas(cover(source), text(f"No.{row}", 120), output_format="jpg", **PORTRAIT) for row in range(JPEG_ROWS)]


def slide(first_scale: int, last_scale: int) -> list[Json]:
    card = {"type": "shape", "shape": "rectangle", "duration": 2, "fill": "linear-gradient(135deg, #7c3aed, #0f172a)"}
    disc = {"type": "shape", "shape": "ellipse", "duration": 2, "fill": "#f59e0b", "width": 700, "height": 700}
    lines = [text("The quick brown fox jumps over the lazy dog", 56, y=240 + 100 * line) for line in range(7)]
    return [short(scene(*lines, disc, card, keyframes=ramp("scale", first_scale, last_scale)))]


SPIN: Json = {"width": 720, "height": 960, "keyframes": ramp("z_rotation", 1, 21)}
INSET: Json = {"width": 640, "height": 360, "z_rotation": 5}
KEEP = [{"start": start / 30, "end": (start + CUT_LENGTH) / 30} for start in CUT_STARTS]
CUTS = [
    video("gop-250.mp4", time=index * CUT_LENGTH / 30, in_point=cut["start"], out_point=cut["end"])
    for index, cut in enumerate(KEEP)
]
CUTS_CANVAS: Json = {"width": 1280, "height": 720, "duration": CUT_SECONDS}
TO_VIDEO = "out_color_matrix=bt709:out_range=tv,format=yuv420p"
SCALED_HLG = f"-noautorotate -t 2 -i hlg-2160.mp4 -vf {scale(1920, 1080)}"

CASES = {
    "zoom": Case(
        "Zoom on a 24 MP photo",
        zoom(PHOTO),
        "The file at half size",
        zoom("half.jpg"),
        bound=1.4,
        ffmpeg=f"-noautorotate -lowres 1 -i {PHOTO} -vf crop=iw:iw*9/16,scale={TO_VIDEO},transpose=1,"
        "zoompan=z=1+0.0025*on:x=(iw-iw/zoom)/2:y=(ih-ih/zoom)/2:d=60:s=1080x1920:fps=30",
    ),
    "jpeg-rows": Case(
        f"{JPEG_ROWS} JPEGs that share a 24 MP photo",
        jpeg_rows(PHOTO),
        "The file at quarter size",
        jpeg_rows("quarter.jpg"),
        bound=1.3,
        ffmpeg=f"-noautorotate -lowres 1 -i {PHOTO} -vf crop=iw:iw*9/16,{scale(1920, 1080)},transpose=1,"
        f"loop={JPEG_ROWS - 1}:1,setpts=N/25/TB,{drawtext('No.%{n}', 120, 'h/2')}",
    ),
    "rotating-photo": Case(
        "Rotating 24 MP photo",
        [short(cover(PHOTO, **SPIN))],
        "Inside a rotating scene",
        [short(scene(cover(PHOTO), **SPIN))],
        bound=1.3,
        ffmpeg=f"-noautorotate -lowres 2 -framerate 30 -i {PHOTO} -vf {scale(960, 720)}:{TO_VIDEO},transpose=1,"
        "loop=59:1,setpts=N/30/TB,rotate=(1+10*t)*PI/180:1020:1080,pad=1920:1080:-1:-1",
    ),
    "rotated-inset": Case(
        "Rotated 4K inset",
        [short(video("2160.mp4", **INSET))],
        "Inside a rotated scene",
        [short(scene(video("2160.mp4"), **INSET))],
        bound=1.3,
        ffmpeg=f"-t 2 -i 2160.mp4 -vf {scale(640, 360)},rotate=5*PI/180:672:416,pad=1920:1080:-1:-1",
    ),
    "hlg": Case(
        "4K HLG portrait to 1080p",
        [short(video("hlg-2160.mp4"), **PORTRAIT)],
        "Scaled by ffmpeg first",
        [short(video("hlg-1080.mp4"), **PORTRAIT)],
        bound=1.1,
        ffmpeg=f"{SCALED_HLG},zscale=t=709:p=709:m=709:npl=400,format=yuv420p,transpose=2",
        preparation=SCALED_HLG,
        min_psnr=MIN_HDR_PSNR,
    ),
    "jump-cuts": Case(
        f"{len(CUTS)} jump cuts as elements",
        [short(*CUTS, **CUTS_CANVAS)],
        "`keep`",
        [short(video("gop-250.mp4", keep=KEEP), **CUTS_CANVAS)],
        bound=1.25,
        ffmpeg=f"-i gop-250.mp4 -vf select='lt(mod(n,{2 * CUT_LENGTH}),{CUT_LENGTH})',setpts=N/30/TB "
        f"-af aselect='lt(mod(t*30,{2 * CUT_LENGTH}),{CUT_LENGTH})',asetpts=N/SR/TB",
    ),
    "scene-scale": Case(
        "Static scene, `scale` 100 to 115",
        slide(100, 115),
        "85 to 100, which is drawn once",
        slide(85, 100),
        bound=None,
        min_psnr=None,
    ),
}
