"""Benchmarks framelane against ffmpeg, melt, HyperFrames and its previous build. See docs/internals/benchmarks.md."""

import argparse
from pathlib import Path

import batch
import cache
import denoise
import designs
import elements
import everyday
import exports
import fields
import former
import graphics
import host
import jobs
import late
import layout
import morph
import outliers
import peers
import people
import personal
import phones
import points
import proofs
import redact
import repeats
import report
import reuse
import scale
import sources
import speech
import templates
import text_motions
import uses
import voices
import window
from rows import EXTRA_ROWS, ROWS, Row
from server import median_run, serve


def measure(row: Row, binary: Path, media: Path, pairs: int) -> report.Result:
    our_file, ffmpeg_file, melt_file = (media / f"{row.name}-{tool}.mp4" for tool in ("framelane", "ffmpeg", "melt"))
    ours, ffmpeg, melt = [], [], []
    # A server per row, so that its peak memory is this row's.
    with serve(binary, media) as server:
        for _ in range(pairs):
            ours.append(server.render(row.composition, our_file))
            boundaries = peers.gop_boundaries(our_file)
            ffmpeg.append(peers.ffmpeg(row, boundaries, peers.tail_zones(our_file, boundaries[-1]), ffmpeg_file))
            if row.melt:
                melt.append(peers.melt(row, boundaries, melt_file))
    for file in [ffmpeg_file, melt_file] if melt else [ffmpeg_file]:
        if (frames := peers.gop_boundaries(file)[-1]) != boundaries[-1]:
            raise RuntimeError(f"{file} has {frames} frames instead of {boundaries[-1]}")
    typical = median_run(ours)
    typical.peak_rss = ours[-1].peak_rss
    return report.Result(
        row,
        ratios=[own.wall / peer.wall for own, peer in zip(ours, ffmpeg, strict=True)],
        ours=typical,
        ffmpeg=median_run(ffmpeg),
        melt=median_run(melt) if melt else None,
        size_ratio=our_file.stat().st_size / ffmpeg_file.stat().st_size,
        ssim=peers.ssim(our_file, ffmpeg_file),
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--binary", type=Path, required=True)
    parser.add_argument("--media", type=Path, required=True, help="directory for sources and outputs")
    parser.add_argument("--only", default="", help="row names; without it, all rows run and the docs are updated")
    parser.add_argument("--pairs", type=int, default=3, choices=range(1, 100), metavar="N")
    parser.add_argument("--fields", action="store_true", help="measure the compositing cost of single fields instead")
    parser.add_argument("--seconds", type=int, default=120, help="length of the footage for --only cache")
    parser.add_argument("--former", type=Path, help="compare with this previous binary instead")
    arguments = parser.parse_args()
    only = arguments.only.replace(",", " ").split()
    # These two run commands in other directories.
    binary = arguments.binary.absolute()
    media = arguments.media.absolute()
    if only[:1] == ["phones"]:
        raise SystemExit(0 if phones.measure(binary, arguments.former, media, only[1:], arguments.pairs) else 1)
    if only[:1] == ["repeats"]:
        raise SystemExit(0 if repeats.measure(binary, arguments.former, media, only[1:], arguments.pairs) else 1)
    builds = [binary, arguments.former.absolute()] if arguments.former else [binary]
    if only[:1] == ["designs"]:
        raise SystemExit(0 if designs.measure(builds, media, only[1:], arguments.pairs) else 1)
    if only[:1] == ["untuned"]:
        designs.measure_untuned(builds, media, only[1:])
        return
    if only == ["host"]:
        host.measure(binary, arguments.former, media, arguments.pairs)
        return
    if only == ["exports"]:
        raise SystemExit(0 if exports.measure(binary, media, arguments.pairs, arguments.former) else 1)
    if only == ["jobs"]:
        raise SystemExit(0 if jobs.measure(binary, media, arguments.pairs) else 1)
    if only == ["late"]:
        raise SystemExit(0 if late.measure(binary, arguments.former, media, arguments.pairs) else 1)
    if arguments.former:
        raise SystemExit(0 if former.measure(binary, arguments.former.absolute(), media, only, arguments.pairs) else 1)
    if only[:1] == ["templates"]:
        raise SystemExit(0 if templates.measure(binary, media, only[1:], arguments.pairs) else 1)
    if only == ["everyday"]:
        everyday.measure(binary, media, arguments.pairs)
        return
    if only == ["cache"]:
        raise SystemExit(0 if cache.measure(arguments.binary, arguments.media, arguments.seconds) else 1)
    single = {"batch": batch.measure, "graphics": graphics.measure, "layout": layout.measure, "voices": voices.measure}
    single["window"] = window.measure
    single["uses"] = uses.measure
    single["elements"] = elements.measure
    single["denoise"] = denoise.measure
    single["morph"] = morph.measure
    single["redact"] = redact.measure
    groups = {**single, "proofs": proofs.measure, **points.GROUPS, **reuse.GROUPS, **scale.GROUPS, **speech.GROUPS}
    groups |= {**text_motions.GROUPS, **outliers.GROUPS, **personal.GROUPS, "people": people.measure}
    if only and set(only) <= set(groups):
        within_bounds = [groups[name](arguments.binary, arguments.media) for name in only]
        raise SystemExit(0 if all(within_bounds) else 1)
    known = {row.name: row for row in ROWS + EXTRA_ROWS}
    if not arguments.fields and (unknown := set(only) - set(known)):
        modes = ["cache", "designs", "everyday", "exports", "host", "jobs", "late", "phones", "repeats", "templates"]
        others = ", ".join([*modes, "untuned", *groups])
        parser.error(f"unknown rows: {sorted(unknown)}; known: {', '.join(known)}; or: {others}")
    sources.derive(arguments.media)
    if arguments.fields:
        with serve(arguments.binary, arguments.media) as server:
            fields.measure(server, only, arguments.media / "field.mp4")
        return
    print(report.HEADER)
    results = []
    for row in [known[name] for name in only] or ROWS:
        results.append(measure(row, arguments.binary, arguments.media, arguments.pairs))
        print(results[-1].line(), flush=True)
    print(f"\n{report.summary(results)}")
    if not only:
        report.publish(results)
        report.check_mean(results)


if __name__ == "__main__":
    main()
