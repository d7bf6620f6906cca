"""Proofs of 1,000 rows of the year in review: the ranks of five planted faults, and the cost against a render."""

import csv
import re
import resource
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from random import Random

import sources
from cache import HEADER, figure
from server import Server, serve

EXAMPLES = sources.ROOT / "docs/examples"
ROWS = 1_000
RENDERS = 3
MAX_RANK = 20
MAX_CPU_RATIO = 0.1
NAMES = ["Ana", "José", "Mei", "Oluwaseun", "Priya", "Jean-Luc", "Bo", "Margarethe"]
LABELS = ["kilometres on foot", "nights under the stars", "flowers identified", "summits"]
PHOTOS = ["meadow.webp", "galaxies.webp", "buttercup.webp"]


@dataclass
class Fault:
    name: str
    row: int
    cells: dict[str, str]


def faults(origin: str) -> list[Fault]:
    """Each passes validation, so only the proofs can show it."""
    no_stats = {f"stats.{item}.{field}": "" for item in (1, 2) for field in ("value", "label", "photo")}
    return [
        Fault("A very long name", 217, {"name": "Hubert Blaine Wolfeschlegelsteinhausenbergerdorff Senior"}),
        Fault("An empty list", 403, no_stats),
        Fault("A photo that gives 404", 655, {"stats.2.photo": f"{origin}/gone.webp"}),
        Fault("A huge number", 781, {"stats.1.value": "98765432109"}),
        Fault("A missing glyph in the last scene", 940, {"stats.2.label": "summits \U0010fffd"}),
    ]


def write_rows(file: Path, origin: str) -> None:
    random = Random(1)
    rows = []
    for number in range(1, ROWS + 1):
        row = {"name": f"{random.choice(NAMES)} {number}", "logo": "media/logo.svg"}
        for item in (1, 2):
            row[f"stats.{item}.value"] = str(random.randint(1, 5000))
            row[f"stats.{item}.label"] = random.choice(LABELS)
            # Every row downloads its photos, as personal ones would be.
            row[f"stats.{item}.photo"] = f"{origin}/media/{random.choice(PHOTOS)}?row={number}"
        rows.append(row)
    for fault in faults(origin):
        rows[fault.row - 1].update(fault.cells)
    with file.open("w", newline="", encoding="utf-8") as output:
        writer = csv.DictWriter(output, list(rows[0]))
        writer.writeheader()
        writer.writerows(rows)


def batch(binary: Path, server: Server, arguments: list[str | Path], summary: str) -> float:
    """Runs `framelane batch`. Returns the CPU seconds of the CLI, the server and its workers."""

    def cpu() -> float:
        cli = resource.getrusage(resource.RUSAGE_CHILDREN)
        return cli.ru_utime + cli.ru_stime + sum(server.processes().values())

    before = cpu()
    command: list[str | Path] = [binary, "batch", "--server", server.url, *arguments]
    printed = subprocess.run(command, check=False, capture_output=True, text=True).stderr
    if summary not in printed:
        raise RuntimeError(f"expected `{summary}`: {printed}")
    return cpu() - before


def measure(binary: Path, media: Path) -> bool:
    """Returns whether the ranks and the cost are within their bounds."""
    media = media / "proofs"
    shutil.rmtree(media, ignore_errors=True)
    sources.copy_originals(media)
    shutil.copytree(EXAMPLES / "media", media / "media")
    template = EXAMPLES / "year-in-review.json"
    rows = media / "rows.csv"
    first_rows = media / "first-rows.csv"
    with serve(binary, media) as server:
        write_rows(rows, server.origin)
        # With --rows, the renders would also pay for validating all rows.
        first_rows.write_bytes(b"\n".join(rows.read_bytes().splitlines()[: RENDERS + 1]))
        renders = batch(binary, server, [template, first_rows, "-o", media / "videos"], f"{RENDERS} rendered")
        start = time.monotonic()
        proofs = batch(binary, server, [template, rows, "--proof", media / "proofs"], f"{ROWS} rows checked, 1 failed")
        wall = time.monotonic() - start
    page = media / "proofs/index.html"
    shown = [int(row) for row in re.findall(r'<article id="row-(\d+)"', page.read_text(encoding="utf-8"))]
    planted = faults(server.origin)
    print(f"{ROWS:,} proofs in {wall:.0f} s: {page}")
    for fault in planted:
        rank = shown.index(fault.row) + 1 if fault.row in shown else "none"
        print(f"{fault.name}: rank {rank} (bound {MAX_RANK})")
    print(f"\n{HEADER}")
    is_cheap = figure("CPU seconds of a proof / an uncached render", proofs / ROWS, renders / RENDERS, MAX_CPU_RATIO, 0)
    return is_cheap and all(fault.row in shown[:MAX_RANK] for fault in planted)
