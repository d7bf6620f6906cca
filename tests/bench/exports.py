"""A dry run of an export with three computed columns, against the same file cleaned by a script."""

import json
import re
from pathlib import Path
from statistics import median
from urllib.parse import urlencode

import sources
from server import serve

ROWS = 10_000
MAX_RATIO = 1.5
# For the noise between two builds.
MAX_FORMER_RATIO = 1.05
TEMPLATE = Path(__file__).with_name("batch-template.json")
COLUMNS = [
    "name={{ first_name }} {{ last_name|upper }}",
    "km={{ row['Distance (m)'] / 1000 }}",
    "moments.1.photo={{ images|split(' ')|first }}",
]


def files() -> tuple[str, str]:
    export = ["First name,Last name,Distance (m),Images,moments.1.caption"]
    cleaned = ["name,km,moments.1.photo,moments.1.caption"]
    for number in range(ROWS):
        photo = f"https://example.com/{number}.jpg"
        export.append(f"Viewer,no{number},{number * 10},{photo} {photo}?back,A caption")
        cleaned.append(f"Viewer NO{number},{number / 100},{photo},A caption")
    return "\n".join(export), "\n".join(cleaned)


def dry_run(binary: Path, media: Path, rows: str, columns: list[str]) -> tuple[float, float]:
    """The CPU seconds, and the peak RSS of a new server in MiB."""
    template = json.loads(TEMPLATE.read_text().replace("media/", "https://example.com/"))
    with serve(binary, media) as server:
        project = json.loads(server.request("/v1/projects", json.dumps({"render_request": template}).encode()))
        query = urlencode({"project_id": project["id"], "dry_run": "true", "column": columns}, doseq=True)
        process = Path(f"/proc/{server.pid}")
        before = server.processes()[process]
        result = json.loads(server.request(f"/v1/batches?{query}", rows.encode(), "text/csv"))
        cpu = server.processes()[process] - before
        peak = int(re.findall(r"VmHWM:\s+(\d+)", (process / "status").read_text())[0]) / 1024
    if not result["valid"] or result["row_count"] != ROWS:
        raise RuntimeError(f"invalid rows: {result}")
    return cpu, peak


def compare(title: str, ours: list[tuple[float, float]], theirs: list[tuple[float, float]], bound: float) -> bool:
    ratios = []
    for index, unit in enumerate(["CPU s", "MiB"]):
        ratios.append(median(one[index] / other[index] for one, other in zip(ours, theirs, strict=True)))
        figures = " / ".join(f"{median(run[index] for run in runs):.2f}" for runs in (ours, theirs))
        print(f"{title}: {figures} {unit}, ratio {ratios[-1]:.2f} (bound {bound})", flush=True)
    return max(ratios) <= bound


def measure(binary: Path, media: Path, pairs: int, former: Path | None) -> bool:
    """Returns whether all figures are within their bounds."""
    sources.copy_originals(media)
    export, cleaned = files()
    computed, plain, earlier = [], [], []
    for _ in range(pairs):
        computed.append(dry_run(binary, media, export, COLUMNS))
        plain.append(dry_run(binary, media, cleaned, []))
        if former:
            earlier.append(dry_run(former, media, cleaned, []))
    results = [compare("Computed / cleaned", computed, plain, MAX_RATIO)]
    if former:
        results.append(compare("Cleaned / former build", plain, earlier, MAX_FORMER_RATIO))
    return all(results)
