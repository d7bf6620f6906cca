"""The work that both architectures do: `workload.py BINARY DIRECTORY [STEP…]`.

DIRECTORY has the inputs, and gets the results in a subdirectory that is named after the architecture.
"""

import json
import os
import platform
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = dict[str, Any]

VIDEOS = ["h264.mp4", "h265.mp4", "av1.mp4", "vp9.webm", "av1.webm", "h264.mov", "h265.mov", "prores.mov"]
IMAGES = ["image.gif", "image.png", "image.jpg"]
AUDIO = ["audio.mp3", "audio.m4a", "audio.wav"]
SENTENCE = "Welcome home, and thank you for your order."
# One source for each image decoder, whose SIMD code differs between architectures.
COLLAGE: Json = {
    "width": 320,
    "height": 180,
    "duration": 0.5,
    "elements": [
        {"type": "text", "text": "Arm 🎬", "duration": 0.5, "font_size": 40, "shadow": True},
        *(
            {
                "type": "image",
                "source_url": f"media/{name}",
                "duration": 0.5,
                "x": x,
                "y": 30,
                "width": 70,
                "height": 50,
            }
            for name, x in [("photo-1.jpg", 40), ("rocket.webp", 120), ("tiled.heic", 200), ("logo.svg", 280)]
        ),
        {"type": "video", "source_url": "media/talk.mp4", "in_point": 1, "duration": 0.5},
    ],
}


@dataclass
class Server:
    binary: Path
    process: "subprocess.Popen[bytes]"
    url: str

    def run(self, *arguments: str | Path, stdin: str = "") -> bytes:
        return subprocess.check_output([self.binary, *arguments, "--server", self.url], input=stdin.encode())

    def render(self, composition: Json, output: Path) -> Any:
        return json.loads(self.run("render", "-", "--json", "-o", output, stdin=json.dumps(composition)))

    def submit_title(self, title: str) -> str:
        """The title is also the idempotency key."""
        composition = {"width": 320, "height": 180, "elements": [{"type": "text", "text": title, "duration": 3}]}
        headers = {"content-type": "application/json", "idempotency-key": title}
        request = urllib.request.Request(f"{self.url}/v1/renders", json.dumps(composition).encode(), headers)
        with urllib.request.urlopen(request) as response:
            return str(json.load(response)["id"])

    def wait(self, render_id: str) -> Json:
        render: Json = {}
        while not render.get("finished_at"):
            with urllib.request.urlopen(f"{self.url}/v1/renders/{render_id}?wait=30") as response:
                render = json.load(response)
        assert render["status"] == "completed", render
        return render


@dataclass
class Workload:
    binary: Path
    results: Path

    @contextmanager
    def serve(self, slots: int = 2, data: Path | None = None) -> Iterator[Server]:
        with (
            tempfile.TemporaryDirectory() as scratch,
            subprocess.Popen(
                [self.binary, "serve", "--listen", "127.0.0.1:0", "--data-dir", data or scratch],
                env={**os.environ, "FRAMELANE__RENDER__SLOTS": str(slots)},
                stdout=subprocess.PIPE,
            ) as process,
        ):
            try:
                assert process.stdout
                yield Server(self.binary, process, json.loads(process.stdout.readline())["edge"])
            finally:
                process.terminate()

    def doctor(self) -> None:
        report = subprocess.run([self.binary, "doctor"], stdout=subprocess.PIPE, text=True, check=False)
        print(report.stdout)
        report.check_returncode()
        (self.results / "doctor.txt").write_text(report.stdout)

    def formats(self) -> None:
        with self.serve() as server:
            for name in VIDEOS:
                server.render({**COLLAGE, "encoding": {"video_codec": Path(name).stem}}, self.results / name)
            for name in IMAGES + AUDIO:
                server.render(COLLAGE, self.results / name)

    def slots(self) -> None:
        demo = {**json.loads(Path("demo.json").read_text()), "render_scale": 0.25}
        for slots in (1, 2):
            with self.serve(slots) as server:
                render = server.render(demo, self.results / f"demo-{slots}.mp4")
                assert render["timing"]["segments"] > 1, render

    def faces(self) -> None:
        with self.serve() as server:
            photo = {"type": "image", "source_url": "portrait.png", "duration": 1, "fit": "cover"}
            for name, element in {"centred.png": photo, "face.png": {**photo, "focus": "face"}}.items():
                server.render({"width": 180, "height": 320, "elements": [element]}, self.results / name)

    def voice(self) -> None:
        with self.serve() as server:
            server.run("speak", SENTENCE, "-o", self.results / "voice.wav")

    def transcript(self) -> None:
        with self.serve() as server:
            server.run("transcribe", "media/talk.mp4", "--language", "en", "-o", self.results / "transcript.json")

    def data(self) -> None:
        """The first architecture leaves a completed and an interrupted render. Each opens a copy of that directory."""
        stored = Path("stored")
        if not stored.exists():
            with self.serve(data=stored) as server:
                server.wait(server.submit_title("completed"))
                server.submit_title("interrupted")
                server.process.kill()
        with self.serve(data=shutil.copytree(stored, self.results / "data")) as server:
            for title in ("completed", "interrupted"):
                render = server.wait(server.submit_title(title))
                (self.results / f"{title}.json").write_text(json.dumps(render))
                urllib.request.urlretrieve(render["output"]["url"], self.results / f"{title}.mp4")


def environment(directory: Path) -> dict[str, str]:
    """Independent of the user's settings, fonts and models."""
    return {
        "PATH": os.environ["PATH"],
        "HOME": str(directory / f"home-{platform.machine()}"),
        "FRAMELANE__LOG__FILTER": "warn,framelane::roles::edge=error",
        "FRAMELANE__MODELS__RUNTIME": str(directory / "lib" / platform.machine() / "libonnxruntime.so"),
        "FRAMELANE__RENDER__BACKEND": "cpu",
        "FRAMELANE__RENDER__SANDBOX": "required",
        "FRAMELANE__RENDER__STALL_TIMEOUT": "10m",
        "FRAMELANE__RENDER__WORKER_MEMORY": "1 GiB",
        "FRAMELANE__SPEECH__DIRECTORY": str(directory / "models"),
    }


def main(binary: str, directory: str, *steps: str) -> None:
    os.chdir(directory)
    variables = environment(Path.cwd())
    os.environ.clear()
    os.environ.update(variables)
    workload = Workload(Path(binary), Path(platform.machine()))
    workload.results.mkdir()
    for step in steps:
        start = time.monotonic()
        try:
            getattr(workload, step)()
            (workload.results / f"{step}.done").touch()
            os.sync()  # A timeout stops the virtual machine without a shutdown.
        except Exception:
            traceback.print_exc()
        print(f"{platform.machine()}: {step} took {time.monotonic() - start:.0f} s", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
