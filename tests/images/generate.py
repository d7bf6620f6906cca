"""Writes the tiled images of this directory. Needs ffmpeg, avifenc and heif-enc.

Each is 2×2 tiles: red and green above blue and orange (200, 80, 40).
"""
import struct
import subprocess
import tempfile
from pathlib import Path

COLORS = [(255, 0, 0), (0, 255, 0), (0, 0, 255), (200, 80, 40)]


def run(command, data=None):
    subprocess.run(command.split(), input=data, check=True, capture_output=True)


def png(path, side, layout, pixels):
    run(f"ffmpeg -y -f rawvideo -pix_fmt {layout} -s {side}x{side} -i - {path}", pixels)


def box(kind, layout="", *fields, body=b""):
    body = struct.pack(">" + layout, *fields) + body
    return struct.pack(">I4s", len(body) + 8, kind.encode()) + body


def extract(data, kind):
    at = data.index(kind) - 4
    return data[at : at + int.from_bytes(data[at : at + 4], "big")]


def heic(config, tiles):
    """As iPhones write it: hidden tiles, a grid that crops them, Display P3, rotated clockwise. As from iOS 18 on,
    Exif data describes both the grid and a `tmap` item."""
    items = tiles + [struct.pack(">4B2H", 0, 0, 1, 1, 120, 100)]
    ftyp = box("ftyp", body=b"heic\0\0\0\0mif1heic")
    at, places, infos, links = len(ftyp) + 8, b"", b"", b""
    for number, item in enumerate(items, 1):
        is_tile = number < 5
        places += struct.pack(">3H2I", number, 0, 1, at, len(item))
        infos += box("infe", "I2H5s", 2 << 24 | is_tile, number, 0, b"hvc1" if is_tile else b"grid")
        links += struct.pack(">H4B", number, 3, *((0x81, 2, 5) if is_tile else (3, 5, 0x84)))
        at += len(item)
    for number, kind in [(6, b"tmap"), (7, b"Exif")]:
        places += struct.pack(">3H2I", number, 0, 1, len(ftyp) + 8, 8)
        infos += box("infe", "I2H5s", 2 << 24, number, 0, kind)
    properties = config + box("ispe", "3I", 0, 64, 64) + box("ispe", "3I", 0, 120, 100)
    properties += box("irot", "B", 3) + box("colr", "4s3HB", b"nclx", 12, 13, 6, 128)
    meta = box("hdlr", "2I17s", 0, 0, b"pict") + box("pitm", "IH", 0, 5)
    meta += box("iinf", "IH", 0, 7, body=infos) + box("iloc", "I2H", 0, 0x4400, 7, body=places)
    references = box("dimg", "6H", 5, 4, 1, 2, 3, 4) + box("cdsc", "4H", 7, 2, 5, 6) + box("dimg", "3H", 6, 1, 5)
    meta += box("iref", "I", 0, body=references)
    meta += box("iprp", body=box("ipco", body=properties) + box("ipma", "2I", 0, 5, body=links))
    return ftyp + box("mdat", body=b"".join(items)) + box("meta", "I", 0, body=meta)


with tempfile.TemporaryDirectory() as scratch:
    source, tiles = f"{scratch}/a.png", []
    for color in COLORS:
        png(source, 64, "rgb24", bytes(color) * 64 * 64)
        run(f"heif-enc -q 90 -o {scratch}/a.heic {source}")
        data = Path(scratch, "a.heic").read_bytes()
        tiles.append(extract(data, b"mdat")[8:])
    Path("tiled.heic").write_bytes(heic(extract(data, b"hvcC"), tiles))
    for name, alpha, options in [
        ("tiled", 255, "--grid 2x2 -y 420 -r limited --cicp 1/13/1"),
        ("tiled-10-bit-alpha", 128, "--grid 2x2 -d 10"),
        ("premultiplied", 128, "--premultiply"),
    ]:
        rows = [bytes((*color, alpha)) * 64 for color in COLORS]
        png(source, 128, "rgba", (rows[0] + rows[1]) * 64 + (rows[2] + rows[3]) * 64)
        run(f"avifenc --min 0 --max 4 {options} {source} {name}.avif")
