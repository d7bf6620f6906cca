"""This build against a previous binary: the fixed costs of the CLI and the server, PNG rows and the footage rows."""

import json
import shutil
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

import batch
import process_tree
import repeats
import scale
import sources
from rows import ROWS, Json, canvas, photo, text, video
from server import Server, serve

# The noise of concurrent runs.
MAX_CPU = 1.05
MAX_VIDEO_SIZE = 1.005
MAX_PNG_SIZE = 1.05
CLI_RUNS = 25
PNG_ROWS = 10
TINY_RENDERS = 50
DRY_RUN_ROWS = 10_000
PREVIEWS = 100
TRANSFER_BYTES = 1 << 30
FOOTAGE = {row.name: row.composition for row in ROWS if row.has_video}
COMMANDS = {
    "render": "render frame.json -o out/frame.mp4",
    "preview": "preview frame.json --at 0 -o out/frame.png",
    "batch": "batch frame.json frame.csv -o out",
}
STILLS = {
    "png-photo": canvas(photo(source_url="facade.webp", fit="cover"), text("Open house", 120), output_format="png"),
    "png-graphics": canvas(
        text("Open house", 120), background_gradient="linear-gradient(135deg, #7c3aed, #0f172a)", output_format="png"
    ),
}
PARTS = {
    "cli": list(COMMANDS),
    "server": ["tiny", "dry-run", "previews", "s3"],
    "png": list(STILLS),
    "footage": list(FOOTAGE),
}
HEADER = "| Case | CPU, s: this build / previous | Ratio | Size |\n| --- |" + " --: |" * 3


@dataclass
class Sample:
    binary: Path
    cpu: list[float] = field(default_factory=list)
    output: bytes = b""


def run_command(samples: list[Sample], command: str, media: Path) -> None:
    """One frame of 64×64, by each binary in turn."""
    frame = canvas(text("{{word}}", 30, duration=0.04), width=64, height=64, frame_rate=25, duration=0.04)
    variables = {"word": {"type": "text", "default": "A"}}
    (media / "frame.json").write_text(json.dumps({**frame, "variables": variables, "output_filename": "frame"}))
    (media / "frame.csv").write_text("word\nA\n")
    for sample in samples * CLI_RUNS:
        # A batch would skip its finished row.
        shutil.rmtree(media / "out", ignore_errors=True)
        (media / "out").mkdir()
        sample.cpu.append(process_tree.timed([str(sample.binary), *command.split(), "--server="], media).cpu)
        sample.output = next(media.glob("out/frame.*")).read_bytes()


def run_warm(samples: list[Sample], cost: Callable[[Server, Path], float], media: Path, pairs: int) -> None:
    """`cost` writes a file, and returns CPU seconds. The servers run concurrently, because a machine's speed drifts."""
    files = [media / "current.out", media / "previous.out"]
    with (
        serve(samples[0].binary, media) as current,
        serve(samples[1].binary, media) as previous,
        ThreadPoolExecutor() as pool,
    ):
        for _ in range(pairs):
            for sample, cpu, file in zip(samples, pool.map(cost, [current, previous], files), files, strict=True):
                sample.cpu.append(cpu)
                sample.output = file.read_bytes()


def run_renders(samples: list[Sample], compositions: list[Json], media: Path, pairs: int) -> None:
    run_warm(samples, lambda server, file: server.render_all(compositions, file).cpu / len(compositions), media, pairs)


def preview_cost(server: Server, output: Path) -> float:
    """The CPU seconds of a preview after an edit of a title over a clip."""
    titles = [text(f"Take {time.monotonic_ns()}", 60) for _ in range(PREVIEWS)]
    # The compared output. The other titles never repeat, so that no cache has their frames.
    titles.append(text("Open house", 60))
    edits = [canvas(video("bigbuckbunny.mp4"), title, width=1280, height=720, at=1) for title in titles]
    return repeats.cost(server, edits, output)


def run_cold(samples: list[Sample], cost: Callable[[Path], float], pairs: int) -> None:
    """`cost` starts its own server from a binary, and returns CPU seconds."""
    with ThreadPoolExecutor() as pool:
        for _ in range(pairs):
            for sample, cpu in zip(samples, pool.map(cost, [sample.binary for sample in samples]), strict=True):
                sample.cpu.append(cpu)


def run_transfers(samples: list[Sample], media: Path, pairs: int) -> None:
    """An import of 1 GiB from the origin into a bucket. Their own CPU time does not count."""
    if not (media / "1GiB.mp4").exists():
        sources.encode(media, f"-stream_loop -1 -i 1080.mp4 -c copy -fs {TRANSFER_BYTES}", "1GiB.mp4")

    def cost(binary: Path) -> float:
        with scale.bucket(samples[0].binary) as store, serve(binary, media, "0 B", 0, **store) as server:
            before = sum(server.processes().values())
            imported = json.loads(server.post("/v1/imports", {"url": f"{server.origin}/1GiB.mp4"}))
            while imported["status"] == "processing":
                time.sleep(0.5)
                imported = json.loads(server.request(f"/v1/imports/{imported['id']}"))
            if imported["status"] != "ready":
                raise RuntimeError(f"the import failed: {imported['error']}")
            return sum(server.processes().values()) - before

    run_cold(samples, cost, pairs)


def compare(name: str, current: Sample, previous: Sample, media: Path, pairs: int) -> bool:
    """Prints a table row. Returns whether it is within the bounds."""
    if name in COMMANDS:
        run_command([current, previous], COMMANDS[name], media)
    elif name == "tiny":
        tiny = canvas(text("A", 30, duration=0.04), width=64, height=64, frame_rate=25, duration=0.04)
        run_renders([current, previous], [tiny] * TINY_RENDERS, media, pairs)
    elif name == "dry-run":
        run_cold([current, previous], lambda binary: batch.validation(binary, media, DRY_RUN_ROWS)[0], pairs)
    elif name == "previews":
        run_warm([current, previous], preview_cost, media, pairs)
    elif name == "s3":
        run_transfers([current, previous], media, pairs)
    elif name in STILLS:
        run_renders([current, previous], [STILLS[name]] * PNG_ROWS, media, pairs)
    else:
        run_renders([current, previous], [FOOTAGE[name]], media, pairs)
    ratio = median(new / old for new, old in zip(current.cpu, previous.cpu, strict=True))
    size = len(current.output) / len(previous.output) if previous.output else 1
    is_within = ratio <= MAX_CPU and size <= (MAX_PNG_SIZE if name in STILLS else MAX_VIDEO_SIZE)
    verdict = "" if is_within else " (exceeded)"
    seconds = f"{median(current.cpu):.3f} / {median(previous.cpu):.3f}"
    growth = "identical" if current.output == previous.output else f"{size - 1:+.2%}"
    print(f"| `{name}`{verdict} | {seconds} | **{ratio:.2f}** | {growth if previous.output else ''} |", flush=True)
    return is_within


def measure(binary: Path, former: Path, media: Path, only: list[str], pairs: int) -> bool:
    """`only` names parts or their rows. Returns whether no row is slower or larger."""
    names = [name for word in only or PARTS for name in PARTS.get(word, [word])]
    known = [name for part in PARTS.values() for name in part]
    if unknown := set(names) - set(known):
        raise SystemExit(f"bench: unknown rows: {sorted(unknown)}; known: {', '.join([*PARTS, *known])}")
    sources.copy_originals(media)
    shutil.copy(sources.ROOT / "docs/examples/media/facade.webp", media)
    if set(names) & {*FOOTAGE, "s3"}:
        sources.derive(media)
    print(HEADER, flush=True)
    within_bounds = [compare(name, Sample(binary), Sample(former), media, pairs) for name in names]
    return all(within_bounds)
