"""The benchmark's compositions, each with the fastest equivalent ffmpeg graph that we know."""

import json
from dataclasses import dataclass
from typing import Any

from sources import ROOT

Json = dict[str, Any]


@dataclass(frozen=True)
class Row:
    name: str
    title: str
    composition: Json
    inputs: str
    # Its video output has no label. Audio is [a], or else the first input's.
    graph: str
    melt: str = ""
    has_video: bool = True
    # Whether both tools draw the same image, so that SSIM and size compare.
    is_same: bool = True


def canvas(*elements: Json, **fields: Any) -> Json:
    """Unless `fields` has an `encoding`, its rate control is that of the peers and of earlier builds."""
    defaults = {"width": 1920, "height": 1080, "frame_rate": 30, "duration": 5, "encoding": {"rate_control": "crf"}}
    return {**defaults, "elements": list(elements), **fields}


def video(source: str = "1080.mp4", **fields: Any) -> Json:
    return {"type": "video", "source_url": source, **fields}


def photo(**fields: Any) -> Json:
    return {"type": "image", "id": "photo", "source_url": "photo.jpg", "duration": 5, **fields}


def text(words: str, size: int, **fields: Any) -> Json:
    return {"type": "text", "text": words, "font_size": size, "font_weight": 700, "duration": 5, "z_index": 9, **fields}


def drawtext(words: str, size: int, y: str, options: str = "") -> str:
    """Centred text with its baseline where a line of ours at `y` has it."""
    place = f"x=(w-tw)/2:y='{y}+{size * 0.364:.0f}-ascent'"
    return f"drawtext=fontfile=Inter-Bold.otf:text='{words}':fontsize={size}:fontcolor=white:{place}{options}"


WORDS = ["Every", "word", "lights", "up", "now"]


def captions(size: int) -> Json:
    words = [{"text": word, "start": n, "end": n + 1} for n, word in enumerate(WORDS)]
    return text(" ".join(WORDS), size, y="80%", word_animation={"style": "color", "words": words})


def drawn_captions(size: int) -> str:
    """The line without its highlight, which favours ffmpeg."""
    return drawtext(" ".join(WORDS), size, "h*0.8")


def scale(width: int, height: int) -> str:
    return f"scale={width}:{height}:flags=bilinear"


TITLE = "Big Buck Bunny"
INSET: Json = {"width": 640, "height": 360, "x": 1500, "y": 300, "z_index": 1, "volume": 0}
CUTS = [("1080.mp4", 0), ("1080b.mp4", 2.5), ("1080.mp4", 4), ("1080b.mp4", 1)]
ROUNDED = "255*clip(32.5-hypot(max(abs(X-319.5)-288,0),max(abs(Y-179.5)-148,0)),0,1)"
ROTATE = "rotate=5*PI/180:ow=760:oh=500"
PROMO = json.loads((ROOT / "tests/media/promo.json").read_text().replace("./", ""))

ROWS = [
    Row("title", "Title over a video", canvas(video(), text(TITLE, 96)), "-i 1080.mp4", drawtext(TITLE, 96, "h/2")),
    Row("trim", "Trim", canvas(video(in_point=1)), "-ss 1 -i 1080.mp4", "null", melt="1080.mp4 in=30 out=179"),
    Row(
        "cuts",
        "Four cuts",
        canvas(*(video(name, in_point=at, time=round(n * 1.3, 1), duration=1.3) for n, (name, at) in enumerate(CUTS))),
        " ".join(f"-ss {at} -t 1.3 -i {name}" for name, at in CUTS),
        "[0:a][1:a][2:a][3:a]concat=4:v=0:a=1[a];[0:v][1:v][2:v][3:v]concat=4",
    ),
    Row("short", "1 s clip (one segment)", canvas(video(), duration=1), "-i 1080.mp4", "null"),
    Row(
        "captions4k",
        "Captions over 4K, 4K output",
        canvas(video("2160.mp4"), captions(128), width=3840, height=2160),
        "-i 2160.mp4",
        drawn_captions(128),
    ),
    Row("upscale", "720p source on 1080p", canvas(video("720.mp4")), "-i 720.mp4", scale(1920, 1080)),
    Row("downscale", "4K source on 1080p", canvas(video("2160.mp4")), "-i 2160.mp4", scale(1920, 1080)),
    Row("bt601", "BT.601 source", canvas(video("601.mp4")), "-i 601.mp4", "colorspace=all=bt709:fast=1"),
    Row(
        "phone",
        "Portrait phone clip (HLG HEVC)",
        canvas(video("phone.mp4"), width=1080, height=1920),
        "-i phone.mp4",
        "zscale=t=709:p=709:m=709:npl=400,format=yuv420p",
        is_same=False,
    ),
    Row(
        "pip",
        "Picture-in-picture",
        canvas(video(), video("1080b.mp4", **INSET)),
        "-i 1080.mp4 -i 1080b.mp4",
        f"[1:v]{scale(640, 360)}[inset];[0:v][inset]overlay=1180:120",
        melt="1080.mp4 out=149 -video-track 1080b.mp4 out=149 "
        "-transition composite geometry=1180/120:640x360 a_track=0 b_track=1",
    ),
    Row(
        "rotated",
        "Rotated inset, corners, shadow",
        canvas(
            video(),
            video("1080b.mp4", **INSET, z_rotation=5, border_radius=32, shadow_color="#00000080", shadow_blur=24),
        ),
        "-i 1080.mp4 -i 1080b.mp4",
        # The mask and the shadow are computed once.
        f"color=s=640x360:r=1:d=1,format=gray,geq='{ROUNDED}',{ROTATE},split[mask][caster];"
        "[caster]gblur=12:3,lut=c0=val/2[soft];color=s=760x500:r=1:d=1[black];[black][soft]alphamerge[shadow];"
        f"[1:v]{scale(640, 360)},{ROTATE}[turned];[turned][mask]alphamerge[inset];"
        "[0:v][shadow]overlay=1120:50[base];[base][inset]overlay=1120:50",
    ),
    Row(
        "split",
        "Three-way split screen",
        canvas(
            video(width=640, x=320),
            video("1080b.mp4", width=640, volume=0),
            video(width=640, x=1600, in_point=1, volume=0),
        ),
        "-i 1080.mp4 -i 1080b.mp4 -ss 1 -i 1080.mp4",
        "[0:v]crop=640[l];[1:v]crop=640[m];[2:v]crop=640[r];[l][m][r]hstack=3",
    ),
    Row(
        "vertical",
        "9:16 over its blur, captions",
        canvas(
            video(blur=50, volume=0), video(height=608, fit="fill", z_index=1), captions(64), width=1080, height=1920
        ),
        "-i 1080.mp4",
        # Like ours, the blurred thumbnail has more than 8 bits. Enlarged rounding steps would cost 9 % more bytes.
        f"[0:v]split[b][f];[b]crop=608:1080,{scale(136, 240)},format=yuv420p16,gblur=3.4:2:sigmaV=3.4,"
        f"{scale(1080, 1920)},format=yuv420p[back];"
        f"[f]{scale(1080, 608)}[front];[back][front]overlay=0:656,{drawn_captions(64)}",
    ),
    Row(
        "dissolve",
        "Two clips, 1 s dissolve",
        canvas(
            video(id="a", duration=2.5),
            video("1080b.mp4", id="b", time=1.5, duration=2.5),
            duration=4,
            transitions=[{"type": "cross_dissolve", "duration": 1, "from_id": "a", "to_id": "b"}],
        ),
        "-t 2.5 -i 1080.mp4 -t 2.5 -i 1080b.mp4",
        # xfade would convert every frame to 4:4:4.
        "[0:a][1:a]acrossfade=d=1[a];[1:v]split[x][y];[y]trim=1,setpts=PTS-STARTPTS[tail];"
        "[x]trim=0:1,format=yuva420p,fade=d=1:alpha=1,setpts=PTS+1.5/TB[head];[0:v][head]overlay[mix];[mix][tail]concat",
        melt="1080.mp4 out=74 1080b.mp4 out=74 -mix 30 -mixer luma -mixer mix:-1",
    ),
    Row(
        "contrast",
        "Contrast + saturation",
        canvas(video(contrast=10, saturation=20)),
        "-i 1080.mp4",
        "eq=contrast=1.11:saturation=1.332",
    ),
    Row(
        "lut",
        "33³ LUT",
        canvas(video(lut_url="look.cube")),
        "-i 1080.mp4",
        "zscale,format=gbrp,lut3d=look.cube,zscale=m=709:r=tv,format=yuv420p",
    ),
    Row(
        "key",
        "Chroma key over a video",
        canvas(video(), video("green.mp4", z_index=1, volume=0, effects=[{"type": "chroma_key"}])),
        "-i 1080.mp4 -i green.mp4",
        "[1:v]chromakey=0x00d020:0.12:0.04[keyed];[0:v][keyed]overlay",
    ),
    Row(
        "demo",
        "Cluster demo (720p, 8 s)",
        PROMO,
        "-t 5 -i bigbuckbunny.mp4 -ss 1 -t 4 -i bigbuckbunny.mp4 -i framelane.png",
        "[0:a]aformat=cl=stereo,afade=d=0.5[first];[1:a]aformat=cl=stereo,afade=out:st=3:d=1,adelay=4000:all=1[second];"
        "[first][second]amix=normalize=0[a];[0:v]fps=30:round=up,tpad=stop=90:color=0x10222e[base];"
        f"[1:v]{scale(640, 360)},format=yuva420p,rotate=4*PI/180:ow=668:oh=406:c=none,setpts=PTS+4/TB[inset];"
        "[2:v]scale=160:-1,colorchannelmixer=aa=0.9[badge];[base][inset]overlay=588:56[both];"
        "[both][badge]overlay=51:43:enable='gte(t,0.5)',"
        + drawtext("Frames in, video out", 64, "h*0.86", ":x=279:enable='gte(t,1)'"),
    ),
    Row(
        "kenburns",
        "Ken Burns over a 4K photo",
        canvas(photo(motion=[{"type": "ken_burns_in"}])),
        "-i photo.jpg",
        "scale=out_color_matrix=bt709:out_range=tv,format=yuv420p,"
        "zoompan=z=1+0.001*on:x=(iw-iw/zoom)/2:y=(ih-ih/zoom)/2:d=150:s=1920x1080:fps=30",
        has_video=False,
        is_same=False,
    ),
    Row(
        "titles",
        "Animated titles over a still",
        canvas(photo(), *(text(TITLE, 120, time=n, duration=1, animation_preset="slide_up") for n in range(5))),
        "-framerate 30 -i photo.jpg",
        f"{scale(1920, 1080)}:out_color_matrix=bt709:out_range=tv,format=yuv420p,loop=149:1,"
        + drawtext(TITLE, 120, "h/2+100*max(0.6-mod(t,1),0)", ":alpha='min(mod(t,1)/0.6,1)'"),
        has_video=False,
        is_same=False,
    ),
]

# Our transitions and their names in ffmpeg's xfade.
XFADE = {
    "push_left": "slideleft",
    "wipe_left": "wipeleft",
    "dip_to_black": "fadeblack",
    "circle_open": "circleopen",
    "angular": "radial",
    "window_slice": "hrslice",
}


def xfade(ours: str, theirs: str) -> Row:
    """Only the overlap goes through xfade, which works in 4:4:4."""
    return Row(
        ours,
        f"1 s transition in 2 s, against xfade {theirs}",
        canvas(
            video(id="a", duration=1.5),
            video("1080b.mp4", id="b", time=0.5, duration=1.5),
            duration=2,
            transitions=[{"type": ours, "duration": 1, "from_id": "a", "to_id": "b"}],
        ),
        "-t 1.5 -i 1080.mp4 -t 1.5 -i 1080b.mp4",
        "[0:a][1:a]acrossfade=d=1[a];[0:v]split[p][q];[1:v]split[x][y];[p]trim=0:0.5[head];"
        "[q]trim=0.5,setpts=PTS-STARTPTS[from];[x]trim=0:1[to];[y]trim=1,setpts=PTS-STARTPTS[tail];"
        f"[from][to]xfade={theirs}:1:0,format=yuv420p[mix];[head][mix][tail]concat=3",
        is_same=False,
    )


# Not in the table; run by name.
MASKED: Json = {"mask": "m", "volume": 0}
ELLIPSE: Json = {
    "type": "shape",
    "id": "m",
    "shape": "ellipse",
    "duration": 5,
    "keyframes": {"x": [{"time": time, "value": x, "easing": "linear"} for time, x in [(0, 760), (5, 1160)]]},
}

EXTRA_ROWS = [
    *(xfade(ours, theirs) for ours, theirs in XFADE.items()),
    Row(
        "audiogram",
        "Spectrum over a still, against showfreqs",
        canvas(
            {"type": "waveform", "audio_source": "a", "width": 1536, "height": 270, "duration": 5},
            {"type": "audio", "id": "a", "source_url": "1080.mp4"},
            photo(),
        ),
        "-vn -i 1080.mp4 -framerate 30 -i photo.jpg",
        f"[1:v]{scale(1920, 1080)}:out_color_matrix=bt709:out_range=tv,format=yuv420p,loop=149:1[still];"
        "[0:a]aformat=cl=mono,showfreqs=s=1536x270:r=30:fscale=log:colors=white[bars];[still][bars]overlay=192:404",
        has_video=False,
        is_same=False,
    ),
    Row(
        "mask",
        "Video through a luma matte over a video",
        canvas(video("1080b.mp4", **MASKED, mask_mode="luminance"), video("matte.mp4", id="m", volume=0), video()),
        "-i 1080.mp4 -i 1080b.mp4 -i matte.mp4",
        "[1:v][2:v]alphamerge[masked];[0:v][masked]overlay",
    ),
    Row(
        "mask_moving",
        "Video through a moving ellipse over a video",
        canvas(video("1080b.mp4", **MASKED), ELLIPSE, video()),
        "-i 1080.mp4 -i 1080b.mp4",
        "color=s=2320x1080:r=30,trim=end_frame=1,format=gray,"
        "geq='255*lte(hypot((X-1160)/960,(Y-540)/540),1)',loop=149:1,setpts=N/30/TB,crop=1920:1080:400-80*t:0[m];"
        "[1:v][m]alphamerge[masked];[0:v][masked]overlay",
    ),
    Row(
        "rotated4k",
        "4K source rotated by 5°",
        canvas(video("2160.mp4", z_rotation=5)),
        "-i 2160.mp4",
        f"{scale(1920, 1080)},rotate=5*PI/180",
    ),
]
