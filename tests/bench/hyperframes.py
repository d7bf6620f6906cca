"""HyperFrames, which renders in a browser, on pages with the same design as three templates."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import peers
import process_tree
from rows import Json
from server import Server, median_run

VERSION = "0.9.84"
PACKAGES = [f"hyperframes@{VERSION}", "gsap@3.15.0"]
TOOLS = f"hyperframes-{VERSION}"
BROWSER = os.environ.get("HYPERFRAMES_BROWSER_PATH") or shutil.which("chromium-headless-shell")
PAGES = Path(__file__).with_name("pages")
DESIGNS = sorted(page.stem for page in PAGES.glob("*.html"))
FONTS = Path(os.environ.get("XDG_DATA_HOME") or Path.home() / ".local/share") / "framelane/fonts"
# The orphan cleanup would kill browsers of other programs.
DISABLED = ["TELEMETRY", "UPDATE_CHECK", "AUTO_INSTALL", "OPTIONAL_INSTALL", "ORPHAN_CLEANUP", "PREVIEW_DISCOVERY"]
# HyperFrames has no option for x264's preset.
FFMPEG_WRAPPER = """#!/bin/sh
for argument; do
    shift
    [ "$previous" = -preset ] && argument=veryfast
    set -- "$@" "$argument"
    previous=$argument
done
exec ffmpeg "$@"
"""
HEADER = (
    "| Template | `hyperframes render`: CPU, wall s | `framelane render` | × faster | Warm server | × faster | SSIM |"
    "\n| --- |" + " --: |" * 6
)


def install(media: Path) -> None:
    if not BROWSER:
        raise SystemExit('bench: HyperFrames needs chromium-headless-shell; or use ONLY="templates floor"')
    wrapper = media / TOOLS / "ffmpeg"
    if not wrapper.exists():
        options = ["--prefix", str(wrapper.parent), "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
        subprocess.run(["npm", "install", *options, *PACKAGES], check=True, stdout=subprocess.DEVNULL)
    wrapper.write_text(FFMPEG_WRAPPER)
    wrapper.chmod(0o755)


def project(name: str, media: Path) -> Path:
    """A directory with the page and every file that it loads."""
    directory = media / f"{name}-page"
    (directory / "assets").mkdir(parents=True, exist_ok=True)
    page = (PAGES / f"{name}.html").read_text()
    (directory / "index.html").write_text(page)
    files = [*media.glob("media/*"), *FONTS.glob("*/*.ttf"), media / TOOLS / "node_modules/gsap/dist/gsap.min.js"]
    by_name = {file.name: file for file in files}
    for asset in re.findall(r'"assets/([^"]+)"', page):
        shutil.copyfile(by_name[asset], directory / "assets" / asset)
    return directory


def command(media: Path, output: Path) -> list[str]:
    tools = media / TOOLS
    return [
        "env",
        *(f"HYPERFRAMES_NO_{feature}=1" for feature in DISABLED),
        "DO_NOT_TRACK=1",
        "HYPERFRAMES_SKIP_SKILLS=1",
        f"HYPERFRAMES_CONFIG_DIR={tools}/config",
        f"HYPERFRAMES_CACHE_DIR={tools}/cache",
        f"HYPERFRAMES_BROWSER_PATH={BROWSER}",
        f"HYPERFRAMES_FFMPEG_PATH={tools}/ffmpeg",
        f"{tools}/node_modules/.bin/hyperframes",
        *["render", "--fps=30", "--quality=standard", "--crf=20", "--no-best-effort", f"--output={output}"],
    ]


def compare(binary: Path, server: Server, name: str, composition: Json, media: Path, pairs: int) -> str:
    """Returns a table row."""
    directory = project(name, media)
    our_file = media / f"{name}-framelane.mp4"
    their_file = media / f"{name}-hyperframes.mp4"
    (media / f"{name}.json").write_text(json.dumps(composition))
    browser_runs = []
    cli_runs = []
    warm_runs = []
    for _ in range(pairs):
        their_file.unlink(missing_ok=True)
        browser_runs.append(process_tree.timed(command(media, their_file), directory))
        render = [str(binary), "render", "--server=", f"{name}.json", "-o", our_file.name]
        cli_runs.append(process_tree.timed(render, media))
        warm_runs.append(server.render(composition, our_file))
    if peers.gop_boundaries(their_file)[-1] != peers.gop_boundaries(our_file)[-1]:
        raise RuntimeError(f"{their_file} and {our_file} differ in length")
    if not re.search(rb" subme=2 .* crf=20\.0 ", their_file.read_bytes()):
        raise RuntimeError(f"{their_file} was not encoded with veryfast at CRF 20")
    browser = median_run(browser_runs)
    cells = [f"`{name}`", f"{browser.cpu:.1f}, {browser.wall:.1f}"]
    for ours in map(median_run, [cli_runs, warm_runs]):
        cells.append(f"{ours.cpu:.1f}, {ours.wall:.1f}")
        cells.append(f"**{browser.cpu / ours.cpu:.1f}**, {browser.wall / ours.wall:.1f}")
    return f"| {' | '.join(cells)} | {peers.ssim(our_file, their_file):.3f} |"
