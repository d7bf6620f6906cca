"""Benchmark results as a Markdown table and an SVG chart."""

import re
from dataclasses import dataclass
from html import escape
from pathlib import Path
from statistics import geometric_mean, median

from rows import Row
from server import Run
from sources import ROOT

# No row counts as faster than this in the mean, so that a few slow ffmpeg filters cannot carry it.
MIN_RATIO = 0.7
MAX_MEAN = 1.0
HEADER = (
    "| Composition | × ffmpeg | Wall, s | CPU, s | Peak RSS, MiB | Size | SSIM "
    "| Decode, composite, encode, rest: CPU s | melt, s |\n| --- |" + " --: |" * 8
)


def spread(values: list[float], digits: int = 2) -> str:
    """The median, and the range if there are several values."""
    extremes = f" ({min(values):.{digits}f}–{max(values):.{digits}f})" if len(values) > 1 else ""
    return f"**{median(values):.{digits}f}**{extremes}"


def means_by_pair(rows: list[list[float]]) -> list[float]:
    """The geometric mean of all rows' first ratios, that of their second ratios, and so on."""
    return [geometric_mean(ratios) for ratios in zip(*rows, strict=True)]


@dataclass
class Result:
    row: Row
    # Of each pair.
    ratios: list[float]
    ours: Run
    ffmpeg: Run
    melt: Run | None
    size_ratio: float
    ssim: float

    @property
    def ratio(self) -> float:
        return median(self.ratios)

    def line(self) -> str:
        ours, peer = self.ours, self.ffmpeg
        stages = [*ours.stages.values(), ours.cpu - sum(ours.stages.values())]
        cells = [
            f"{self.row.title} (`{self.row.name}`)",
            spread(self.ratios),
            f"{ours.wall:.2f} / {peer.wall:.2f}",
            f"{ours.cpu:.1f} / {peer.cpu:.1f}",
            f"{ours.peak_rss:.0f} / {peer.peak_rss:.0f}",
            f"{self.size_ratio - 1:+.1%}",
            f"{self.ssim:.3f}" + ("" if self.row.is_same else " †"),
            ", ".join(f"{seconds:.1f}" for seconds in stages),
            f"{self.melt.wall:.2f}" if self.melt else "",
        ]
        return f"| {' | '.join(cells)} |"


def clamped_ratios(results: list[Result]) -> list[list[float]]:
    return [[max(ratio, MIN_RATIO) for ratio in result.ratios] for result in results if result.row.has_video]


def check_mean(results: list[Result]) -> None:
    """Exits with an error if the rows are slower than ffmpeg on average."""
    if (mean := median(means_by_pair(clamped_ratios(results)))) > MAX_MEAN:
        raise SystemExit(f"bench: the geometric mean is {mean:.3f} × ffmpeg, above the bound of {MAX_MEAN}")


def summary(results: list[Result]) -> str:
    """The range and median of the ratios as the table prints them, so that a reader can check both."""
    ratios = [round(result.ratio, 2) for result in results]
    return (
        f"The {len(ratios)} compositions take {min(ratios):.2f} to {max(ratios):.2f} times ffmpeg's wall time, "
        f"and the median is **{median(ratios):g}**."
    )


def chart(results: list[Result]) -> str:
    left, height = 250, 24 * len(results) + 70
    unit = 420 / max(1, *(result.ratio for result in results))
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="720" height="{height}" style="font:13px sans-serif">',
        f'<rect width="720" height="{height}" fill="#fff"/>',
        '<text x="12" y="22" font-weight="bold">Wall time relative to ffmpeg (shorter is faster)</text>',
    ]
    for index, result in enumerate(sorted(results, key=lambda result: result.ratio)):
        y = 40 + 24 * index
        parts += [
            f'<text x="{left - 10}" y="{y + 14}" text-anchor="end">{escape(result.row.title)}</text>',
            f'<rect x="{left}" y="{y}" width="{result.ratio * unit:.0f}" height="18" fill="#2563a8"/>',
            f'<text x="{left + 6}" y="{y + 14}" fill="#fff">{result.ratio:.2f}</text>',
        ]
    parts += [
        f'<path d="M{left + unit:.0f} 34V{height - 28}" stroke="#c2410c" stroke-width="2"/>',
        f'<text x="{left + unit:.0f}" y="{height - 12}" text-anchor="middle" fill="#c2410c">ffmpeg</text>',
    ]
    return "\n".join([*parts, "</svg>\n"])


def replace_block(page: Path, text: str) -> None:
    """Replaces the text between the page's `bench` markers."""
    page.write_text(re.sub(r"(?s)(?<=<!-- bench -->).*(?=<!-- /bench -->)", f"\n{text}\n", page.read_text()))


def publish(results: list[Result]) -> None:
    """Replaces the chart, the summary and the table in the manual."""
    (ROOT / "docs/pictures/performance.svg").write_text(chart(results))
    replace_block(ROOT / "docs/performance.md", summary(results))
    table = "\n".join([HEADER, *(result.line() for result in results)])
    replace_block(ROOT / "docs/internals/benchmarks.md", table)
