"""Dry runs of a batch whose template has uses, against its pasted twin and against a tenth of the uses."""

import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median
from typing import Any

import sources
from server import serve

ROWS = 10_000
PAIRS = 3
MAX_TWIN_RATIO = 1.3
MAX_TENFOLD_RATIO = 12

Json = dict[str, Any]


def card(label: str, value: str) -> Json:
    """A figure with its label, for these placeholders."""
    texts = [
        {"type": "text", "text": label, "font_size": 24, "text_color": "#9aa4b2"},
        {"type": "text", "text": f"{{{{ {value}|number }}}} km", "font_size": 40, "font_weight": 800},
    ]
    return {"type": "box", "padding": 8, "gap": 4, "background_color": "#101828", "elements": texts}


def template(count: int, *, is_pasted: bool) -> Json:
    result: Json = {"variables": {"name": {"type": "text"}, "km": {"type": "number"}}, "duration": 2}
    labels = [f"{{{{name}}}}, day {day}" for day in range(count)]
    if is_pasted:
        cards = [{**card(label, "km"), "flex_direction": "column"} for label in labels]
    else:
        parameters = {"label": {"type": "text"}, "value": {"type": "number"}}
        variants = [{"if": "canvas.landscape", "flex_direction": "column"}]
        result["define"] = {"card": {"variables": parameters, **card("{{label}}", "value"), "variants": variants}}
        cards = [{"use": "card", "values": {"label": label, "value": "{{km}}"}} for label in labels]
    return {**result, "elements": [{"type": "box", "width": "100%", "flex_wrap": "wrap", "elements": cards}]}


def dry_run(binary: Path, media: Path, request: Json, count: int) -> float:
    """The server's CPU seconds for `count` rows."""
    rows = [{"name": f"Runner {number}", "km": number} for number in range(count)]
    body = json.dumps({"render_request": request, "rows": rows, "dry_run": True}).encode()
    with serve(binary, media) as server:
        process = Path(f"/proc/{server.pid}")
        before = server.processes()[process]
        result = json.loads(server.request("/v1/batches", body))
        cpu = server.processes()[process] - before
    if not result["valid"]:
        raise RuntimeError(f"invalid rows: {result['violations']}")
    return cpu


def measure(binary: Path, media: Path) -> bool:
    """Returns whether both ratios are within their bounds."""
    sources.copy_originals(media)
    ten = template(10, is_pasted=False)
    comparisons = [
        (f"Ten uses / pasted, {ROWS:,} rows", [ten, template(10, is_pasted=True)], ROWS, MAX_TWIN_RATIO),
        (f"100 uses / ten, {ROWS // 10:,} rows", [template(100, is_pasted=False), ten], ROWS // 10, MAX_TENFOLD_RATIO),
    ]
    results = []
    # Both sides run concurrently, because a shared machine's speed drifts by more than the bound.
    with ThreadPoolExecutor() as pool:
        for title, sides, count, bound in comparisons:
            runs = []
            for _ in range(PAIRS):
                started = [pool.submit(dry_run, binary, media, side, count) for side in sides]
                runs.append([run.result() for run in started])
            ratio = median(ours / theirs for ours, theirs in runs)
            figures = " / ".join(f"{median(side):.2f}" for side in zip(*runs, strict=True))
            print(f"{title}: {figures} CPU s, ratio {ratio:.2f} (bound {bound})", flush=True)
            results.append(ratio <= bound)
    return all(results)
