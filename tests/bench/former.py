"""This build against a previous binary: the fixed costs of the CLI and the server, PNG rows and the footage rows."""

import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

import batch
import process_tree
import sources
from rows import ROWS, Json, canvas, photo, text
from server import serve

# The noise of concurrent runs.
MAX_CPU = 1.05
MAX_VIDEO_SIZE = 1.005
MAX_PNG_SIZE = 1.05
CLI_RUNS = 25
PNG_ROWS = 10
TINY_RENDERS = 50
DRY_RUN_ROWS = 10_000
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
PARTS = {"cli": list(COMMANDS), "server": ["tiny", "dry-run"], "png": list(STILLS), "footage": list(FOOTAGE)}
HEADER = "| Case | CPU, s: this build / previous | Ratio | Size |\n| --- |" + " --: |" * 3


@dataclass
class Sample:
    binary: Path
    cpu: list[float] = field(default_factory=list)
    size: int = 0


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
        sample.size = next(media.glob("out/frame.*")).stat().st_size


def run_renders(samples: list[Sample], compositions: list[Json], media: Path, pairs: int) -> None:
    """The cost per render on warm servers. They run concurrently, because a shared machine's speed drifts."""
    files = [media / "current.out", media / "previous.out"]
    with (
        serve(samples[0].binary, media) as current,
        serve(samples[1].binary, media) as previous,
        ThreadPoolExecutor() as pool,
    ):
        for _ in range(pairs):
            runs = pool.map(lambda server, file: server.render_all(compositions, file), [current, previous], files)
            for sample, run, file in zip(samples, runs, files, strict=True):
                sample.cpu.append(run.cpu / len(compositions))
                sample.size = file.stat().st_size


def run_dry_runs(samples: list[Sample], media: Path, pairs: int) -> None:
    with ThreadPoolExecutor() as pool:
        for _ in range(pairs):
            runs = pool.map(lambda sample: batch.validation(sample.binary, media, DRY_RUN_ROWS), samples)
            for sample, (cpu, _) in zip(samples, runs, strict=True):
                sample.cpu.append(cpu)


def compare(name: str, current: Sample, previous: Sample, media: Path, pairs: int) -> bool:
    """Prints a table row. Returns whether it is within the bounds."""
    if name in COMMANDS:
        run_command([current, previous], COMMANDS[name], media)
    elif name == "tiny":
        tiny = canvas(text("A", 30, duration=0.04), width=64, height=64, frame_rate=25, duration=0.04)
        run_renders([current, previous], [tiny] * TINY_RENDERS, media, pairs)
    elif name == "dry-run":
        run_dry_runs([current, previous], media, pairs)
    elif name in STILLS:
        run_renders([current, previous], [STILLS[name]] * PNG_ROWS, media, pairs)
    else:
        run_renders([current, previous], [FOOTAGE[name]], media, pairs)
    ratio = median(new / old for new, old in zip(current.cpu, previous.cpu, strict=True))
    size = current.size / previous.size if previous.size else 1
    is_within = ratio <= MAX_CPU and size <= (MAX_PNG_SIZE if name in STILLS else MAX_VIDEO_SIZE)
    verdict = "" if is_within else " (exceeded)"
    seconds = f"{median(current.cpu):.2f} / {median(previous.cpu):.2f}"
    print(f"| `{name}`{verdict} | {seconds} | **{ratio:.2f}** | {size - 1:+.2%} |", flush=True)
    return is_within


def measure(binary: Path, former: Path, media: Path, only: list[str], pairs: int) -> bool:
    """`only` names parts or their rows. Returns whether no row is slower or larger."""
    names = [name for word in only or PARTS for name in PARTS.get(word, [word])]
    known = [name for part in PARTS.values() for name in part]
    if unknown := set(names) - set(known):
        raise SystemExit(f"bench: unknown rows: {sorted(unknown)}; known: {', '.join([*PARTS, *known])}")
    sources.copy_originals(media)
    shutil.copy(sources.ROOT / "docs/examples/media/facade.webp", media)
    if set(names) & set(FOOTAGE):
        sources.derive(media)
    print(HEADER, flush=True)
    within_bounds = [compare(name, Sample(binary), Sample(former), media, pairs) for name in names]
    return all(within_bounds)
