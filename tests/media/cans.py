"""Writes docs/examples/media/cans.webp. Needs mitsuba, numpy and pillow; the arguments are pixels and samples."""

from __future__ import annotations

import math
import random
import sys
from pathlib import Path
from typing import Any

import mitsuba as mi
import numpy as np
from PIL import Image, ImageDraw, ImageFont

mi.set_variant("scalar_rgb")
Transform = mi.ScalarTransform4f
ROOT = Path(__file__).resolve().parents[2]
FONTS = ROOT / "config/fonts/inter"
# Outlines as (radius, height), from the bottom to the top.
BASE = [
    (0.01, -1.9),
    (0.7, -2.0),
    (0.76, -2.06),
    (0.82, -2.05),
    (0.88, -1.97),
    (0.97, -1.88),
    (1.0, -1.8),
]
BODY = [
    (1.0, -1.8),
    (1.0, -1.78),
    (1.0, 1.56),
    (0.995, 1.62),
    (0.97, 1.7),
    (0.87, 1.88),
    (0.85, 1.94),
]
LID = [
    (0.85, 1.94),
    (0.88, 1.96),
    (0.89, 2.02),
    (0.87, 2.06),
    (0.83, 2.05),
    (0.81, 1.95),
    (0.74, 1.98),
    (0.7, 1.98),
    (0.01, 1.98),
]
TAB = [(0.24, 1.98), (0.23, 2.02), (0.15, 2.02), (0.14, 1.98)]
METAL = {"type": "roughconductor", "material": "Al", "alpha": 0.2}
WATER = {"type": "dielectric", "int_ior": "water"}


def label(paper: str, pen: str, petal: str, heart: str) -> Image.Image:
    """The label, unrolled, with its front in the middle."""
    image = Image.new("RGB", (4000, 2380), paper)
    draw = ImageDraw.Draw(image)
    angles = [step * math.tau / 720 for step in range(720)]
    outline = [
        0.3
        + 0.7 * abs(math.sin(2.5 * angle + 0.4)) ** 0.4
        + 0.018 * math.sin(25 * angle)
        for angle in angles
    ]
    for size, color in ((620, petal), (250, heart)):
        flower = [
            (2000 + size * r * math.cos(a), 1640 + size * r * math.sin(a))
            for a, r in zip(angles, outline, strict=True)
        ]
        draw.polygon(flower, color)
    draw.line([(2000, 1640), (2110, 1470), (2250, 1340)], "#ffc93c", 34, "curve")
    for x, y in ((2270, 1320), (2210, 1290), (2300, 1385), (2335, 1300), (2280, 1250)):
        draw.ellipse((x - 28, y - 28, x + 28, y + 28), "#ffc93c")
    draw.text(
        (2000, 600),
        "scarlet",
        pen,
        ImageFont.truetype(FONTS / "Inter-BlackItalic.otf", 350),
        "mm",
    )
    draw.text(
        (2000, 840),
        "SPARKLING HIBISCUS TEA",
        pen,
        ImageFont.truetype(FONTS / "Inter-Bold.otf", 78),
        "mm",
    )
    return image


def lathe(
    outline: list[tuple[float, float]], bsdf: dict[str, Any], pose: mi.ScalarTransform4f
) -> mi.Mesh:
    """The outline, revolved around the vertical axis."""
    columns = 257
    properties = mi.Properties()
    properties["bsdf"] = mi.load_dict({"type": "twosided", "bsdf": bsdf})
    mesh = mi.Mesh(
        "lathe",
        len(outline) * columns,
        (len(outline) - 1) * (columns - 1) * 2,
        properties,
        True,
        True,
    )
    bottom, top = BODY[0][1], BODY[-1][1]
    grid = [
        (radius, y, column / (columns - 1))
        for radius, y in outline
        for column in range(columns)
    ]
    points = [
        pose @ mi.Point3f(-r * math.sin(u * math.tau), y, -r * math.cos(u * math.tau))
        for r, y, u in grid
    ]
    corners = [
        index for index in range(len(grid) - columns) if index % columns < columns - 1
    ]
    buffers = mi.traverse(mesh)
    buffers["vertex_positions"] = np.ravel(points)
    buffers["vertex_texcoords"] = np.ravel(
        [(u, (top - y) / (top - bottom)) for _, y, u in grid]
    )
    buffers["faces"] = np.ravel(
        [(i, i + 1, i + columns, i + 1, i + columns + 1, i + columns) for i in corners]
    )
    buffers.update()
    return mesh


def can(image: Image.Image, pose: mi.ScalarTransform4f) -> list[object]:
    """The parts of a can, and drops of water on it."""
    texture = {"type": "bitmap", "bitmap": mi.Bitmap(np.array(image))}
    paint = {
        "type": "roughplastic",
        "diffuse_reflectance": texture,
        "alpha": 0.08,
        "int_ior": 1.35,
    }
    parts: list[object] = [
        lathe(BASE, METAL, pose),
        lathe(BODY, paint, pose),
        lathe(LID, METAL, pose),
    ]
    parts.append(
        lathe(
            TAB, METAL, pose @ Transform().translate([0.15, 0, -0.2]).scale([1, 1, 1.5])
        )
    )
    for _ in range(520):
        radius = 0.012 + 0.045 * random.random() ** 4
        place = pose @ Transform().rotate([0, 1, 0], random.uniform(-110, 110))
        centre = place @ mi.Point3f(0, random.uniform(-1.75, 1.55), 1 - radius * 0.4)
        parts.append(
            {"type": "sphere", "center": centre, "radius": radius, "bsdf": WATER}
        )
    return parts


def softbox(origin: list[float], width: float, radiance: float) -> dict[str, object]:
    pose = Transform().look_at(origin, [0, 0, 0], [0, 1, 0]).scale([width, 7, 1])
    return {
        "type": "rectangle",
        "to_world": pose,
        "emitter": {"type": "area", "radiance": {"type": "rgb", "value": radiance}},
    }


def main(size: int = 1400, samples: int = 144) -> None:
    random.seed(1)
    front = (
        Transform()
        .translate([0.85, -0.3, 1])
        .rotate([0, 0, 1], -11)
        .rotate([1, 0, 0], 14)
    )
    back = (
        Transform()
        .translate([-1.15, 0.35, -1.2])
        .rotate([0, 0, 1], 14)
        .rotate([1, 0, 0], 14)
    )
    objects = [
        *can(label("#fff3e0", "#c8102e", "#e8283f", "#7a0a24"), front),
        *can(label("#ffc93c", "#5c0a22", "#fff3e0", "#e8283f"), back),
        softbox([-9, 3, 7], 1.8, 6),
        softbox([10, 1, 0], 1, 5),
        {"type": "constant", "radiance": {"type": "rgb", "value": 0.55}},
    ]
    scene = {
        "type": "scene",
        "integrator": {"type": "path", "max_depth": 7, "hide_emitters": True},
        "sensor": {
            "type": "perspective",
            "fov": 16,
            "to_world": Transform().look_at([0, 0, 21], [0, 0, 0], [0, 1, 0]),
            "film": {
                "type": "hdrfilm",
                "width": size,
                "height": size,
                "pixel_format": "rgba",
                "rfilter": {"type": "tent"},
            },
            "sampler": {"type": "multijitter", "sample_count": samples},
        },
        **{f"object_{index}": item for index, item in enumerate(objects)},
    }
    pixels = np.array(mi.render(mi.load_dict(scene)))
    alpha = pixels[..., 3:]
    color = np.clip(pixels[..., :3] / np.maximum(alpha, 1e-4), 0, 1) ** (1 / 2.2)
    image = Image.fromarray((np.dstack([color, alpha]) * 255).round().astype(np.uint8))
    image.crop(image.getbbox()).save(
        ROOT / "docs/examples/media/cans.webp", quality=88, method=6
    )


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
