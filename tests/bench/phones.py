"""The CPU time and memory of what phones record: 12 and 24 MP photos, HEIC and 4K HLG portrait clips."""

from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

import peers
import phone_quality
import phone_sources
import templates
from cache import CACHE_SIZE
from floor import FFMPEG, packet_sizes
from phone_cases import CASES, Case
from phone_sources import SUBJECTS
from report import spread
from rows import Json
from server import Run, Server, median_run, serve

WORKER_MIB = 1024
KINDS = {"12mp": "{}-12mp.jpg", "24mp": "{}-24mp.jpg", "heic": "{}-12mp.heic", "hlg": "hlg-2160.mp4"}
TEMPLATES = {
    **{name: [f"{name}:{kind}" for kind in KINDS] for name in ["property-listing", "product-ad", "news"]},
    "podcast-clip": ["podcast-clip:hlg"],
}
TEMPLATE_BOUNDS = {"property-listing:24mp": 1.5}
PODCAST_SECONDS = 4
PARTS = {"cases": list(CASES), "templates": [row for rows in TEMPLATES.values() for row in rows], **TEMPLATES}
HEADER = (
    "| Case | Baseline | × baseline | Bound | CPU, s | × ffmpeg | Peak RSS, MiB "
    "| Decode, composite, encode, rest: CPU s |\n| --- | --- |" + " --: |" * 6
)


def examples(server: Server, template: str, kind: str | None) -> Json:
    """The example values that replace a template's media with that of `kind`."""
    trim = {"end": PODCAST_SECONDS} if template == "podcast-clip" else {}
    if kind is None:
        return trim
    urls = [f"{server.origin}/{KINDS[kind].format(subject)}" for subject in SUBJECTS]
    stories = templates.read(server, "news")["variables"]["stories"]["example"]
    by_template: dict[str, Json] = {
        "property-listing": {"photos": [{"url": url} for url in urls]},
        "product-ad": {"photo": urls[0]},
        "news": {"stories": [{**story, "photo": url} for story, url in zip(stories, urls, strict=False)]},
        "podcast-clip": {"video": urls[0]},
    }
    return {**by_template[template], **trim}


def ratios(runs: list[Run], others: list[float]) -> list[float]:
    return [run.cpu / other for run, other in zip(runs, others, strict=True)]


def print_row(
    titles: list[str], runs: list[Run], baseline: list[float], ffmpeg: list[float], bound: float | None
) -> bool:
    """Returns whether the row is within its bounds. `baseline` and `ffmpeg` are the CPU seconds of each pair."""
    is_within = bound is None or median(ratios(runs, baseline)) <= bound
    peak_rss = max(run.peak_rss for run in runs)
    typical = median_run(runs)
    stages = [*typical.stages.values(), typical.cpu - sum(typical.stages.values())]
    cells = [
        *titles,
        spread(ratios(runs, baseline)),
        f"{bound or ''}{'' if is_within else ' (exceeded)'}",
        f"{median(run.cpu for run in runs):.1f} / {median(baseline):.1f}",
        f"{median(ratios(runs, ffmpeg)):.2f}" if ffmpeg else "",
        f"{peak_rss:.0f}",
        ", ".join(f"{seconds:.1f}" for seconds in stages),
    ]
    print(f"| {' | '.join(cells)} |", flush=True)
    return is_within and peak_rss <= WORKER_MIB


@dataclass
class Bench:
    binary: Path
    media: Path
    pairs: int

    def serve(self, **variables: str) -> AbstractContextManager[Server]:
        """Each run needs a new server, because workers cache decoded photos."""
        variables["FRAMELANE__RENDER__WORKER_MEMORY"] = f"{WORKER_MIB} MiB"
        return serve(self.binary, self.media, CACHE_SIZE, slots=0, **variables)

    def output(self, name: str, composition: Json) -> Path:
        return self.media / "phones" / f"{name}.{composition.get('output_format', 'mp4')}"

    def render(self, name: str, compositions: list[Json]) -> Run:
        with self.serve() as server:
            return server.render_all(compositions, self.output(name, compositions[0]))

    def ffmpeg(self, name: str, case: Case) -> float:
        composition = case.compositions[0]
        output = self.output(f"{name}-ffmpeg", composition)
        video = f"-t {composition['duration']} -r 30 -c:v libx264 -preset ultrafast -crf 20 -b:a 192k -ar 48000 -ac 2"
        options = "-q:v 4 -update 1" if output.suffix == ".jpg" else video
        run = peers.timed([*FFMPEG, *case.ffmpeg.split(), *options.split(), str(output)], self.media)
        if len(packet_sizes(output)) != len(packet_sizes(self.output(name, composition))):
            raise RuntimeError(f"{output} and framelane's output differ in length")
        return run.cpu

    def case(self, name: str) -> bool:
        case = CASES[name]
        runs = []
        baseline = []
        ffmpeg = []
        for _ in range(self.pairs):
            runs.append(self.render(name, case.compositions))
            baseline.append(self.render(f"{name}-baseline", case.baseline).cpu)
            if case.preparation:
                command = [*FFMPEG, "-threads", "1", *case.preparation.split(), "-an", "-f", "null", "-"]
                baseline[-1] += peers.timed(command, self.media).cpu
            if case.ffmpeg:
                ffmpeg.append(self.ffmpeg(name, case))
        return print_row([f"{case.title} (`{name}`)", case.baseline_title], runs, baseline, ffmpeg, case.bound)

    def render_template(self, template: str, kind: str | None) -> Run:
        variables = {}
        if template in templates.MODELS:
            models = templates.model_directory(self.binary, self.media / "templates", [template])
            variables["FRAMELANE__SPEECH__DIRECTORY"] = models
        with self.serve(**variables) as server:
            composition = templates.load(server, template, examples(server, template, kind))
            return server.render(composition, self.output(f"{template}-{kind or 'examples'}", composition))

    def template(self, name: str, baselines: dict[str, list[float]]) -> bool:
        """The rows of a template share its entry of `baselines`."""
        template, kind = name.split(":")
        baseline = baselines.setdefault(template, [])
        runs = []
        for _ in range(self.pairs):
            runs.append(self.render_template(template, kind))
            if len(baseline) < self.pairs:
                baseline.append(self.render_template(template, kind=None).cpu)
        return print_row([f"`{name}`", "Its examples"], runs, baseline, ffmpeg=[], bound=TEMPLATE_BOUNDS.get(name))


def select(words: list[str], parts: dict[str, list[str]]) -> list[str]:
    """The rows that `words` name, or all rows."""
    known = list(dict.fromkeys(row for rows in parts.values() for row in rows))
    names = [name for word in words for name in parts.get(word, [word])]
    if unknown := set(names) - set(known):
        raise SystemExit(f"bench: unknown rows: {sorted(unknown)}; known: {', '.join([*parts, *known])}")
    return names or known


def measure(binary: Path, former: Path | None, media: Path, only: list[str], pairs: int) -> bool:
    """Measures time, or with `former` quality. Returns whether every row is within its bounds."""
    if "quality" in only and not former:
        raise SystemExit("bench: `phones quality` needs FORMER=binary")
    names = select(only, {"quality": list(phone_quality.ROWS)} if former else PARTS)
    phone_sources.derive(media)
    if former:
        return phone_quality.measure(binary, former.absolute(), media, names)
    (media / "phones").mkdir(exist_ok=True)
    bench = Bench(binary, media, pairs)
    baselines: dict[str, list[float]] = {}
    within_bounds = []
    print(HEADER, flush=True)
    for name in names:
        try:
            within_bounds.append(bench.case(name) if name in CASES else bench.template(name, baselines))
        except RuntimeError as error:
            print(f"| `{name}` | {error} |", flush=True)
            within_bounds.append(False)
    return all(within_bounds)
