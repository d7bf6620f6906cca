"""Moving graphics: the CPU time of compositing over that of encoding, and untuned designs at three sizes."""

import json
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

import sources
from phones import select
from report import spread
from rows import Json
from server import Run, Server, serve

DESIGNS = Path(__file__).with_name("designs")
UNTUNED = Path(__file__).with_name("untuned")
BOUNDS = {
    "card-zoom": 1.0,
    "svg-zoom": 0.7,
    "motion-blur": 0.6,
    "rings": 0.25,
    "lower-third": 0.25,
    "glow": 0.4,
    "rays": 0.2,
    "gradient": 0.25,
    "scaling-text": 0.25,
}
RENDER_SCALES = {"540p": 0.5, "1080p": 1, "4K": 2}
PREVIEW_TIMES = [0.2, 0.6, 1.0, 1.4, 1.8]


def names(directory: Path) -> list[str]:
    return sorted(file.stem for file in directory.glob("*.json"))


def load(directory: Path, name: str) -> Json:
    """Its sources are relative to the media directory."""
    return dict(json.loads((directory / f"{name}.json").read_text().replace("../../../docs/examples/", "")))


@contextmanager
def serve_each(binaries: list[Path], media: Path) -> Iterator[list[Server]]:
    """Warm servers with one slot and no caches."""
    sources.copy_originals(media)
    shutil.copytree(sources.ROOT / "docs/examples/media", media / "media", dirs_exist_ok=True)
    for drawing in DESIGNS.glob("*.svg"):
        shutil.copy(drawing, media)
    with ExitStack() as stack:
        yield [stack.enter_context(serve(binary, media, slots=1)) for binary in binaries]


def ms_per_frame(run: Run, stage: str, design: Json) -> float:
    return 1000 * run.stages[stage] / int(design["duration"] * design["frame_rate"])


def ratio(run: Run) -> float:
    return run.stages["composite"] / run.stages["encode"]


def stage_cells(runs: list[Run], design: Json) -> list[str]:
    stages = [median(ms_per_frame(run, stage, design) for run in runs) for stage in ("composite", "encode")]
    return [spread([ratio(run) for run in runs]), " / ".join(f"{ms:.1f}" for ms in stages)]


def measure(binaries: list[Path], media: Path, only: list[str], pairs: int) -> bool:
    """`binaries` are this build and perhaps a previous one. Returns whether this one is within the bounds."""
    siblings = [name for name in names(DESIGNS) if name not in BOUNDS]
    rows = select(only, {"bounded": list(BOUNDS), "siblings": siblings})
    columns = ["Bound", "× encoding", "Compositing / encoding, ms per frame", "Previous build", "ms per frame"]
    columns = columns[: 1 + 2 * len(binaries)]
    print(f"| Design | {' | '.join(columns)} |\n| --- |" + " --: |" * len(columns), flush=True)
    within_bounds = []
    with serve_each(binaries, media) as servers:
        for name in rows:
            design = load(DESIGNS, name)
            output = media / f"{name}.{design.get('output_format', 'mp4')}"
            runs: list[list[Run]] = [[] for _ in servers]
            for _ in range(pairs):
                for own_runs, server in zip(runs, servers, strict=True):
                    own_runs.append(server.render(design, output))
            is_within = name not in BOUNDS or median(map(ratio, runs[0])) <= BOUNDS[name]
            within_bounds.append(is_within)
            bound = f"{BOUNDS.get(name, '')}{'' if is_within else ' (exceeded)'}"
            cells = [cell for own_runs in runs for cell in stage_cells(own_runs, design)]
            print(f"| `{name}` | {bound} | {' | '.join(cells)} |", flush=True)
    return all(within_bounds)


@dataclass
class Timing:
    """CPU time of one design at one size."""

    render_seconds: float
    composite_ms: float
    ratio: float
    preview_ms: float


def time_design(server: Server, design: Json, media: Path) -> Timing:
    run = server.render(design, media / f"untuned-{server.pid}.out")
    (media / f"untuned-{server.pid}.out").unlink()
    # The first preview starts the worker, and decodes the images.
    server.post("/v1/preview", {**design, "at": 0}, accept="image/jpeg")
    before = sum(server.processes().values())
    for at in PREVIEW_TIMES:
        server.post("/v1/preview", {**design, "at": at}, accept="image/jpeg")
    preview_ms = 1000 * (sum(server.processes().values()) - before) / len(PREVIEW_TIMES)
    return Timing(run.cpu, ms_per_frame(run, "composite", design), ratio(run), preview_ms)


def measure_untuned(binaries: list[Path], media: Path, only: list[str]) -> None:
    """`only` names designs and sizes. Two builds run concurrently, and their cells give this one / the previous one."""
    sizes = [word for word in only if word in RENDER_SCALES] or list(RENDER_SCALES)
    rows = select([word for word in only if word not in RENDER_SCALES], {"all": names(UNTUNED)})
    print("| Design | Size | Render, CPU s | Compositing, ms per frame | × encoding | Preview, CPU ms |")
    print("| --- | --- |" + " --: |" * 4, flush=True)
    with serve_each(binaries, media) as servers, ThreadPoolExecutor() as pool:
        for name in rows:
            for size in sizes:
                design = {**load(UNTUNED, name), "render_scale": RENDER_SCALES[size]}
                running = [pool.submit(time_design, server, design, media) for server in servers]
                timings = [future.result() for future in running]
                cells = [
                    " / ".join(f"{timing.render_seconds:.1f}" for timing in timings),
                    " / ".join(f"{timing.composite_ms:.1f}" for timing in timings),
                    " / ".join(f"{timing.ratio:.2f}" for timing in timings),
                    " / ".join(f"{timing.preview_ms:.0f}" for timing in timings),
                ]
                print(f"| `{name}` | {size} | {' | '.join(cells)} |", flush=True)
