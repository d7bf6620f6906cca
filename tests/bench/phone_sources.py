"""Synthetic media in the formats that phones record, and test patterns for downscaling."""

import re
import shutil
import struct
import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

import sources
from sources import BT709, GRAIN, H264, HLG, ROOT, encode

SUBJECTS = ["facade", "staircase", "terrace"]
# As stored. The EXIF orientation makes them portraits.
SIZES = {"12mp": "4032:3024", "24mp": "5712:4284"}
EXIF_ROTATE_90 = b"Exif\0\0MM" + struct.pack(">HIHHHIHHI", 42, 8, 1, 0x0112, 3, 1, 6, 0, 0)
JPEG = "-frames:v 1 -pix_fmt yuvj420p -q:v 2"
TO_HLG = "zscale=min=470bg:rin=full:tin=709:pin=709:m=2020_ncl:r=tv:t=arib-std-b67:p=2020:npl=203,format=yuv420p10le"
# The noise is added in 8 bits, which is all that its filter supports.
PAN = f"loop=29:1,settb=1/30,setpts=N,crop=3840:2160:900+4*n:900+10*n,noise=c0s=8:c0f=t,{TO_HLG}"
# Its frequency reaches the Nyquist limit at the edges of each tile.
ZONE_PLATE = "color=s=576x576,format=gray,trim=end_frame=1,geq='128+100*cos(PI*(pow(X-288,2)+pow(Y-288,2))/576)'"
# Squares of 1 to 8 pixels at the peak level, on a dark background.
HIGHLIGHTS = (
    "color=s=240x240:r=30,format=yuv420p10le,trim=end_frame=1,"
    "geq='if(lte(max(mod(X,31),mod(Y,31)),X/31),940,200)':512:512"
)


def display_p3() -> bytes:
    """A matrix profile (ICC.1:2010) with the P3 primaries, adapted to D50, and the sRGB curve."""

    def fixed(*values: float) -> bytes:
        return b"".join(struct.pack(">i", round(value * 65536)) for value in values)

    xyz = b"XYZ \0\0\0\0"
    d50 = fixed(0.9642, 1, 0.8249)
    curve = b"para\0\0\0\0\0\3\0\0" + fixed(2.4, 1 / 1.055, 0.055 / 1.055, 1 / 12.92, 0.04045)
    tags = {
        b"wtpt": xyz + d50,
        b"rXYZ": xyz + fixed(0.51512, 0.24120, -0.00105),
        b"gXYZ": xyz + fixed(0.29198, 0.69225, 0.04189),
        b"bXYZ": xyz + fixed(0.15710, 0.06657, 0.78407),
        **dict.fromkeys([b"rTRC", b"gTRC", b"bTRC"], curve),
    }
    table = struct.pack(">I", len(tags))
    offset = 128 + 4 + 12 * len(tags)
    for signature, data in tags.items():
        table += struct.pack(">4sII", signature, offset, len(data))
        offset += len(data)
    header = struct.pack(">I4xB3x12s3H6x4s28x12s48x", offset, 4, b"mntrRGB XYZ ", 2022, 1, 1, b"acsp", d50)
    return header + table + b"".join(tags.values())


def with_segment(jpeg: bytes, marker: int, data: bytes) -> bytes:
    return jpeg[:2] + struct.pack(">BBH", 0xFF, marker, len(data) + 2) + data + jpeg[2:]


def p3_jpeg(arguments: str, media: Path) -> bytes:
    """`arguments` end with a filter chain. ffmpeg would copy the profile and orientation of its input."""
    encode(media, f"-noautorotate {arguments},sidedata=delete {JPEG}", "new.jpg")
    return with_segment((media / "new.jpg").read_bytes(), 0xE2, b"ICC_PROFILE\0\1\1" + display_p3())


def portrait(arguments: str, media: Path, name: str) -> None:
    (media / name).write_bytes(with_segment(p3_jpeg(arguments, media), 0xE1, EXIF_ROTATE_90))


def enlarged(subject: str, size: str) -> str:
    """An enlargement alone has no fine detail, so this adds the high frequencies of the tiled original, and noise."""
    return (
        f"-i media/{subject}.webp -vf format=yuv420p,transpose=2,split[whole][tile];"
        f"[whole]scale={size}:force_original_aspect_ratio=increase,crop={size},setsar=1[base];"
        "[tile]split[sharp][soft];[soft]gblur=2[low];[sharp][low]blend=c0_mode=grainextract,"
        f"loop=35:1,tile=9x4,crop={size},setsar=1[detail];"
        "[base][detail]blend=c0_mode=grainmerge:c0_opacity=0.6,noise=c0s=7"
    )


def heic(jpeg: str, media: Path, name: str) -> None:
    """Stored upright, because libheif 1.15 drops the orientation."""
    (media / "new.jpg").write_bytes(p3_jpeg(f"-i {jpeg} -vf transpose=1", media))
    command = ["heif-enc", "-q", "45", "-p", "preset=ultrafast", "new.jpg", "-o", "new.heic"]
    subprocess.run(command, cwd=media, check=True)
    (media / "new.heic").rename(media / name)


def hlg_clip(arguments: str, media: Path, name: str, seconds: float = 10) -> None:
    """A portrait with speech. It repeats one GOP, because encoding 4K is slow."""
    encode(media, f"-noautorotate {arguments} -an {HLG} -crf 16 -maxrate 20M -bufsize 10M", "gop.mp4")
    encode(media, f"-stream_loop -1 -i gop.mp4 -i media/talk.mp4 -map 0:v -map 1:a -c copy -t {seconds}", "new.mp4")
    sources.rotate(media, "new.mp4", name)


def screenshot(media: Path, name: str) -> None:
    words = " ".join((ROOT / "LICENSE-APACHE").read_text().split()) * 3
    (media / "page.txt").write_text("\n".join(re.findall(".{300}", words)))
    page = "color=white:s=3840x2160,format=rgb24,drawtext=fontfile=Inter-Bold.otf:textfile=page.txt:expansion=none"
    encode(media, f"-f lavfi -i {page}:fontsize=26:line_spacing=8 -frames:v 1 -q:v 2", name)


def plain(arguments: str, media: Path, name: str) -> None:
    encode(media, arguments, name)


# A recipe may read the files above it.
RECIPES: dict[str, Callable[[Path, str], None]] = {
    **{
        f"{subject}-{label}.jpg": partial(portrait, enlarged(subject, size))
        for subject in SUBJECTS
        for label, size in SIZES.items()
    },
    **{f"{subject}-12mp.heic": partial(heic, f"{subject}-12mp.jpg") for subject in SUBJECTS},
    "half.jpg": partial(portrait, "-i facade-24mp.jpg -vf scale=iw/2:ih/2"),
    "quarter.jpg": partial(portrait, "-i facade-24mp.jpg -vf scale=iw/4:ih/4"),
    "hlg-2160.mp4": partial(hlg_clip, f"-i facade-24mp.jpg -vf {PAN} -r 30"),
    "hlg-1080.mp4": partial(hlg_clip, f"-i facade-24mp.jpg -vf {PAN},scale=1920:1080 -r 30"),
    "gop-250.mp4": partial(
        plain,
        f"-stream_loop 1 -i bigbuckbunny.mp4 -vf setpts=N/30/TB,{GRAIN} -r 30 -t 8.3 -ac 2 {H264} -g 250 {BT709}",
    ),
    "stripes.jpg": partial(plain, f"-f lavfi -i {ZONE_PLATE},loop=34:1,tile=7x5 {JPEG}"),
    "screenshot.png": screenshot,
    "screenshot.jpg": screenshot,
    "highlights.mp4": partial(
        hlg_clip, f"-f lavfi -i {HIGHLIGHTS},loop=143:1,tile=16x9,loop=5:1,settb=1/30,setpts=N -r 30", seconds=0.2
    ),
}


def derive(media: Path) -> None:
    """Writes the files that `media` lacks, including those of the rows against ffmpeg."""
    sources.derive(media)
    shutil.copytree(ROOT / "docs/examples/media", media / "media", dirs_exist_ok=True)
    for name, recipe in RECIPES.items():
        if not (media / name).exists():
            print(f"deriving {name}", flush=True)
            recipe(media, name)
