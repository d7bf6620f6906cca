"""The compositing cost of one field at a time on a full-frame 1080p video."""

import json
from collections.abc import Iterator
from pathlib import Path
from statistics import median

from rows import Json, canvas, text, video
from server import Server
from sources import ROOT

SECONDS = 0.4
# These reach their full cost only once they have earlier frames.
HISTORY_SECONDS = {"effect:echo": 2, "effect:ghosting": 1, "effect:compression_glitch": 2}
STACK = [{"type": name} for name in ["super8", "glow", "ghosting", "vhs", "crt"]]
CATALOGUE = ("effect:", "motion:", "transition:")
ADJUSTMENTS = [
    "exposure",
    "brightness",
    "contrast",
    "saturation",
    "hue_rotate",
    "sharpness",
    "blur",
    "noise",
    "vignette",
]
FIELDS: dict[str, Json] = {
    **{name: {name: 30} for name in [*ADJUSTMENTS, "opacity", "border_radius"]},
    **{f"{axis}_rotation": {f"{axis}_rotation": 5} for axis in "xyz"},
    "narrow_blur": {"blur": 11},
    "flip": {"flip_horizontal": True, "flip_vertical": True},
    "crop": {"crop_left": 0.1},
    "lut": {"lut_url": "look.cube"},
    "color_overlay": {"color_overlay": "#ff800040"},
    "border": {"border_width": 12, "border_color": "#ffffff"},
    "shadow": {"shadow_color": "#000000", "shadow_blur": 40, "shadow_y": 10},
    "vhs_on_a_sixteenth": {"effects": [{"type": "vhs"}], "width": "25%", "height": "25%"},
}


def cases(capabilities: Json) -> Iterator[tuple[str, Json]]:
    def names(kind: str) -> list[str]:
        return list(capabilities[kind]["supported"])

    fields = {
        **FIELDS,
        **{f"effect:{name}": {"effects": [{"type": name}]} for name in names("effects")},
        **{f"blend:{name}": {"blend_mode": name} for name in names("blend_modes")},
        **{f"motion:{name}": {"motion": [{"type": name, "duration": SECONDS}]} for name in names("motions")},
    }
    for name, field in fields.items():
        yield name, canvas(video(**field), duration=HISTORY_SECONDS.get(name, SECONDS), background_color="#806040")
    for name in sorted(set(names("transitions")) - {"cut"}):
        paired = {"morph_name": "clip"}
        clips = video(id="a", duration=SECONDS, **paired), video("1080b.mp4", id="b", time=0.01, **paired)
        transition = {"type": name, "duration": SECONDS, "from_id": "a", "to_id": "b"}
        yield f"transition:{name}", canvas(*clips, duration=SECONDS, transitions=[transition])
    caption = "A long caption fills three lines of the screen, and each of its words is animated " * 2
    words = [{"text": word, "start": n / 10, "end": (n + 1) / 10} for n, word in enumerate(caption.split())]
    for name in names("word_animations"):
        element = text(
            caption, 64, stroke_width=0.06, stroke_color="#000000", word_animation={"style": name, "words": words}
        )
        yield f"caption:{name}", canvas(video(), element, duration=3)


def measure(server: Server, only: list[str], output: Path) -> None:
    def milliseconds(composition: Json, *stages: str) -> float:
        run = server.render(composition, output)
        return sum(run.stages[stage] for stage in stages) * 1000 / (30 * float(composition["duration"]))

    # First, because the peak is that of the server's lifetime.
    peak = server.render(canvas(video(effects=STACK), duration=2), output).peak_rss
    print(f"Peak worker RSS with five stacked effects: {peak:.0f} MiB")
    budget = milliseconds(canvas(video()), "decode", "encode")
    print(f"Decode + encode of the plain clip: {budget:.1f} CPU ms per frame\n", flush=True)
    costs = [
        (milliseconds(composition, "composite"), name)
        for name, composition in cases(json.loads(server.request("/v1/capabilities")))
        if not only or name in only
    ]
    print("| Field | Compositing, CPU ms per frame | × decode + encode |\n| --- | --: | --: |")
    for cost, name in sorted(costs, reverse=True):
        print(f"| `{name}` | {cost:.1f} | {cost / budget:.2f} |")
    if not only:
        items = {name: cost / budget for cost, name in costs if name.startswith(CATALOGUE)}
        print(f"\nMedian of the {len(items)} catalogue items: {median(items.values()):.2f}")
        lines = (f"{name}\t{cost:.2f}\n" for name, cost in sorted(items.items()))
        (ROOT / "src/timeline/plan/costs.tsv").write_text("".join(lines))
