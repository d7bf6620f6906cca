"""Renders the first row of every built-in template."""

import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

# 432 × 432 pixels.
RENDER_SCALE = 0.4


def render(binary: Path, work: Path, models: Path | None) -> list[Path]:
    """Returns NAME.mp4 for each template. Without `models`, downloads those that the templates need into `work`."""
    # The user's settings, such as FRAMELANE_URL, do not apply.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("FRAMELANE_")}
    environment["FRAMELANE__SPEECH__DIRECTORY"] = str((models or work / "models").resolve())

    def framelane(*arguments: str | Path) -> str:
        return subprocess.check_output([binary, *arguments], env=environment, text=True)

    listing = framelane("new")
    if models is None:
        for model in re.findall(r"`framelane models pull (\S+)`", listing):
            framelane("models", "pull", model)

    directory = work / "videos"
    directory.mkdir(parents=True, exist_ok=True)
    videos = []
    for line in listing.splitlines():
        name = line.split()[0]
        video = directory / f"{name}.mp4"
        videos.append(video)
        # The binary embeds the templates and their media.
        if video.exists() and video.stat().st_mtime > binary.stat().st_mtime:
            continue
        print(f"docs: rendering {name}", flush=True)
        with tempfile.TemporaryDirectory(dir=work) as copy:
            framelane("new", name, copy)
            template = Path(copy, "template.json")
            template.write_text(json.dumps(json.loads(template.read_bytes()) | {"render_scale": RENDER_SCALE}))
            output = Path(copy, "output")
            framelane("batch", template, Path(copy, "rows.csv"), "--rows=1", "--set=ratio=1:1", "-o", output)
            [rendered] = output.glob("*.mp4")
            rendered.replace(video)
    return videos
