"""The built-in templates against their floor, against ffmpeg at a constant QP, and against HyperFrames."""

import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import geometric_mean, median

import floor
import hyperframes
import peers
import sources
from report import means_by_pair, spread
from rows import Json
from server import Run, Server, median_run, serve

EXAMPLES = sources.ROOT / "docs/examples"
HARD_CASES = Path(__file__).with_name("quality")
TEMPLATES = sorted(rows.stem for rows in EXAMPLES.glob("*.csv"))
# Hard cases that run at each of these frame rates, in rows such as `map-zoom@60`.
RATED_CASES = ["colour-shift", "map-zoom", "motion-blur", "photo-grid"]
RATES = [12, 30, 60]
RATED_ROWS = [f"{case}@{rate}" for case in RATED_CASES for rate in RATES]
PARTS = {
    "floor": TEMPLATES,
    "quality": sorted(file.stem for file in HARD_CASES.glob("*.json") if file.stem not in RATED_CASES) + RATED_ROWS,
    "hyperframes": [f"{name}.html" for name in hyperframes.DESIGNS],
}
# Moving photos or footage, which need a lower constant QP than graphics.
PHOTOS = {"product-ad", "property-listing", "year-in-review", "narrated-short", "podcast-clip", "news"}
PHOTOS |= {"grainy-photo", *(f"photo-grid@{rate}" for rate in RATES)}
MODELS = {"narrated-short": ["en_US-ljspeech-medium"], "podcast-clip": ["base", "faces"]}
MAX_SIZE = 1.2
MAX_RATED_SIZE = 1.3
MAX_LOSS_DB = 1.5
MAX_WORST_LOSS_DB = 2.0
HEADER = (
    "| Template | Frames | × floor | CPU, s | Wall, s | Size | SSIM, dB | Worst frame, dB "
    "| Decode, composite, encode, rest: CPU s | ffmpeg at constant QP: × floor, size, dB |\n| --- |" + " --: |" * 9
)


@dataclass
class Encode:
    runs: list[Run]
    quality: floor.Quality

    @property
    def run(self) -> Run:
        return median_run(self.runs)


@dataclass
class Result:
    name: str
    frames: int
    ours: Encode
    crf: Encode
    constant_qp: Encode

    def cpu(self, encode: Encode) -> list[float]:
        """The ratio of each pair."""
        return [run.cpu / crf.cpu for run, crf in zip(encode.runs, self.crf.runs, strict=True)]

    def size(self, encode: Encode) -> float:
        return encode.quality.video_bytes / self.crf.quality.video_bytes

    def gain(self, encode: Encode) -> float:
        return encode.quality.ssim - self.crf.quality.ssim

    def has_like_quality(self) -> bool:
        return (
            self.size(self.ours) <= (MAX_RATED_SIZE if self.name in RATED_ROWS else MAX_SIZE)
            and self.gain(self.ours) >= -MAX_LOSS_DB
            and self.crf.quality.worst_ssim - self.ours.quality.worst_ssim <= MAX_WORST_LOSS_DB
        )

    def line(self) -> str:
        ours = self.ours
        tuned = self.constant_qp
        stages = [*ours.run.stages.values(), ours.run.cpu - sum(ours.run.stages.values())]
        cells = [
            f"`{self.name}`",
            str(self.frames),
            spread(self.cpu(ours)),
            f"{ours.run.cpu:.1f} / {self.crf.run.cpu:.1f}",
            f"{ours.run.wall:.1f} / {self.crf.run.wall:.1f}",
            f"{self.size(ours):.2f}",
            f"{ours.quality.ssim:.1f} / {self.crf.quality.ssim:.1f}",
            f"{ours.quality.worst_ssim:.1f} / {self.crf.quality.worst_ssim:.1f}",
            ", ".join(f"{seconds:.1f}" for seconds in stages),
            f"{median(self.cpu(tuned)):.2f}, {self.size(tuned):.2f}, {self.gain(tuned):+.1f}",
        ]
        return f"| {' | '.join(cells)} |"


def model_directory(binary: Path, media: Path, names: list[str]) -> str:
    """Pulls the models that the templates need, unless the caller has set a directory."""
    if directory := os.environ.get("FRAMELANE__SPEECH__DIRECTORY"):
        return directory
    directory = str(media / "models")
    environment = {**os.environ, "FRAMELANE__SPEECH__DIRECTORY": directory}
    for name in names:
        for model in MODELS.get(name, []):
            subprocess.run([binary, "models", "pull", model], env=environment, check=True, stdout=subprocess.DEVNULL)
    return directory


def read(server: Server, name: str) -> Json:
    """A built-in template whose media is at the server's origin."""
    return dict(json.loads((EXAMPLES / f"{name}.json").read_text().replace('"media/', f'"{server.origin}/media/')))


def load(server: Server, name: str, examples: Json | None = None) -> Json:
    """A hard case, or a template expanded with its example values, which `examples` overrides.

    Sources are relative to the media directory.
    """
    if name not in TEMPLATES:
        stem, _, rate = name.partition("@")
        case = (HARD_CASES / f"{stem}.json").read_text()
        return {**json.loads(case.replace("../../../docs/examples/", "")), "frame_rate": int(rate or 30)}
    template = read(server, name)
    for variable, example in (examples or {}).items():
        template["variables"][variable]["example"] = example
    response = server.request("/v1/preview", json.dumps({**template, "dry_run": True}).encode()).decode()
    result = json.loads(response.replace(f"{server.origin}/", ""))
    if not result["valid"]:
        raise RuntimeError(f"{name} is invalid: {result['violations']}")
    return {field: value for field, value in result["expanded"].items() if field != "dry_run"}


def reference(server: Server, composition: Json, media: Path) -> Path:
    """The render at CRF 1, cached by the digest of the request and its sources."""
    request = {**composition, "encoding": {**composition.get("encoding", {}), "crf": 1}}
    body = json.dumps(request, sort_keys=True)
    digest = hashlib.sha256(body.encode())
    for source in re.findall(r'_url": "([^"]+)', body):
        digest.update((media / source).read_bytes())
    file = media / "references" / f"{digest.hexdigest()}.mp4"
    if not file.exists():
        file.parent.mkdir(exist_ok=True)
        unfinished = file.with_suffix(".partial")
        server.render(request, unfinished)
        unfinished.rename(file)
    return file


def compare(server: Server, name: str, media: Path, pairs: int) -> Result:
    composition = load(server, name)
    our_file, crf_file, qp_file = (media / f"{name}-{tool}.mp4" for tool in ("framelane", "floor", "qp"))
    qp_options = floor.PHOTO_QP if name in PHOTOS else floor.GRAPHICS_QP
    # Before the reference, so that the server is equally warm whether that is cached or not.
    our_runs = [server.render(composition, our_file)]
    crf_runs = []
    qp_runs = []
    boundaries = peers.gop_boundaries(our_file)
    with tempfile.TemporaryDirectory(dir=media) as scratch, ThreadPoolExecutor(2) as pool:
        frames = floor.Frames(reference(server, composition, media), Path(scratch))
        for pair in range(pairs):
            if pair > 0:
                our_runs.append(server.render(composition, our_file))
            # A second core is busy during the floor, as during a render: cores share caches and clock speed.
            crf_run = pool.submit(frames.encode, floor.CRF, boundaries, crf_file)
            qp_runs.append(frames.encode(qp_options, boundaries, qp_file))
            our_quality = frames.quality(our_file)
            crf_runs.append(crf_run.result())
        crf_quality, qp_quality = pool.map(frames.quality, [crf_file, qp_file])
    return Result(
        name,
        frames.count,
        ours=Encode(our_runs, our_quality),
        crf=Encode(crf_runs, crf_quality),
        constant_qp=Encode(qp_runs, qp_quality),
    )


def summarise(results: list[Result]) -> None:
    if counted := [result for result in results if result.name in TEMPLATES]:
        cpu = spread(means_by_pair([result.cpu(result.ours) for result in counted]))
        size = geometric_mean(result.size(result.ours) for result in counted)
        tuned = spread(means_by_pair([result.cpu(result.constant_qp) for result in counted]))
        print(
            f"\nOn average, these {len(counted)} templates take {cpu} × the floor's CPU "
            f"time, at {size:.2f} × its size. ffmpeg at a constant QP takes {tuned} ×."
        )
    for result in results:
        if not result.has_like_quality():
            print(f"{result.name} exceeds the bounds of size or SSIM")


def measure(binary: Path, media: Path, only: list[str], pairs: int) -> bool:
    """`only` names parts or their rows. Returns whether size and SSIM are within their bounds."""
    names = [name for word in only or ["floor", "hyperframes"] for name in PARTS.get(word, [word])]
    known = [name for part in PARTS.values() for name in part]
    if unknown := set(names) - set(known):
        raise SystemExit(f"bench: unknown rows: {sorted(unknown)}; known: {', '.join([*PARTS, *known])}")
    designs = [Path(name).stem for name in names if name in PARTS["hyperframes"]]
    rows = [name for name in names if name not in PARTS["hyperframes"]]
    media = media / "templates"
    sources.copy_originals(media)
    shutil.copytree(EXAMPLES / "media", media / "media", dirs_exist_ok=True)
    for photo in HARD_CASES.glob("*.jpg"):
        shutil.copy(photo, media)
    if designs:
        hyperframes.install(media)
    models = model_directory(binary, media, rows)
    results = []
    with serve(binary, media, FRAMELANE__SPEECH__DIRECTORY=models) as server:
        if rows:
            print(HEADER, flush=True)
        for name in rows:
            results.append(compare(server, name, media, pairs))
            print(results[-1].line(), flush=True)
        summarise(results)
        if designs:
            print(f"\n{hyperframes.HEADER}", flush=True)
        for name in designs:
            print(hyperframes.compare(binary, server, name, load(server, name), media, pairs), flush=True)
    return all(result.has_like_quality() for result in results)
