"""How the cost of expanding and preparing a line chart grows with its points."""

import json
import math
from pathlib import Path

from cache import HEADER, figure
from rows import Json
from scale import job_of
from scale_model import done
from server import serve

# CPU time is counted in ticks of 10 ms, which is more than a small chart takes.
REQUESTS = 100


def chart(count: int, phase: int) -> Json:
    point = {"repeat": {"over": "days", "as": "day"}, "x": "{{loop.index0}}", "y": "{{(top - day.price) / span}}"}
    line = {"type": "shape", "duration": 3, "width": "70%", "height": "60%", "fill": "none", "stroke": "lime"}
    return {
        "variables": {"days": {"type": "list", "fields": {"price": {"type": "number"}}}},
        "values": {"days": [{"price": round(190 + 20 * math.sin(phase + day / 9), 2)} for day in range(count)]},
        "let": {"axis": "days|map(attribute='price')|ticks", "top": "axis|last", "span": "top - axis|first"},
        "elements": [{**line, "stroke_width": 6, "view_box": [0, 0, "{{days|length - 1}}", 1], "points": [point]}],
    }


def cpu_seconds(binary: Path, media: Path, count: int) -> float:
    """The server's CPU time for dry runs, and that of the prepare tasks of renders."""
    charts = [{**chart(count, phase), "duration": 0.1, "render_scale": 0.25} for phase in range(REQUESTS)]
    output = media / "points.mp4"
    with serve(binary, media) as server:
        # The first render starts the worker.
        job_of(server, chart(2, 0), output)
        process = Path(f"/proc/{server.pid}")
        before = server.processes()[process]
        for request in charts:
            result = json.loads(server.request("/v1/preview", json.dumps({**request, "dry_run": True}).encode()))
            if len(result["expanded"]["elements"][0]["points"]) != count:
                raise RuntimeError(f"the chart does not have {count} points")
        expanding = server.processes()[process] - before
        jobs = [job_of(server, request, output) for request in charts]
    return expanding + sum(done(job, "prepare")[0]["cpu_ms"] for job in jobs) / 1000


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the figure is within its bound."""
    few, many = (cpu_seconds(binary, media, count) for count in (100, 1000))
    print(HEADER)
    return figure(f"Expanding and preparing {REQUESTS} charts of 1,000 points / 100", many, few, 12, 0)


GROUPS = {"points": measure}
