"""How the cost of expanding and preparing a line chart grows with its points."""

import json
import math
from datetime import date, timedelta
from pathlib import Path

from cache import HEADER, figure
from rows import Json
from scale import job_of
from scale_model import done
from server import serve

# CPU time is counted in ticks of 10 ms, which is more than a small chart takes.
REQUESTS = 100
TABLE_REQUESTS = 20
MARKET = Path(__file__).resolve().parents[2] / "docs/examples/market-update.json"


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


def table_cpu_seconds(binary: Path, media: Path, count: int) -> float:
    """The server's CPU time for dry runs of the market template, which reads, sorts and thins a table."""
    template = json.loads(MARKET.read_text().replace("media/", "https://a.example/"))
    template["elements"] = [element for element in template["elements"] if element["type"] != "audio"]
    # A prime stride shuffles the days.
    days = [day * 7919 % count for day in range(count)]
    rows = [f"{date(1970, 1, 1) + timedelta(day)},{190 + 20 * math.sin(day / 9):.2f}" for day in days]
    values = {"title": "Prices", "days": {"csv": "\n".join(["Date,Price", *rows])}}
    body = json.dumps({**template, "values": values, "dry_run": True}).encode()
    with serve(binary, media) as server:
        process = Path(f"/proc/{server.pid}")
        before = server.processes()[process]
        for _ in range(TABLE_REQUESTS):
            result = json.loads(server.request("/v1/preview", body))
            if not result.get("expanded"):
                raise RuntimeError(f"the table of {count} rows was rejected: {result}")
        return server.processes()[process] - before


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the figures are within their bounds."""
    few, many = (cpu_seconds(binary, media, count) for count in (100, 1000))
    short, long = (table_cpu_seconds(binary, media, count) for count in (2000, 20_000))
    print(HEADER)
    charts = figure(f"Expanding and preparing {REQUESTS} charts of 1,000 points / 100", many, few, 12, 0)
    tables = figure(f"Expanding {TABLE_REQUESTS} market updates of 20,000 rows / 2,000", long, short, 12, 0)
    return charts and tables


GROUPS = {"points": measure}
