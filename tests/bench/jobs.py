"""Captioning, narration and joins, against the scripts that people write for them. Ratios of CPU time."""

import json
import shutil
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import median

import peers
import sources
from denoise import RECORDINGS
from rows import Json
from server import Server, serve

PACKAGES = ["faster-whisper==1.2.1", "av==16.0.1", "piper-tts==1.8.0", "onnxruntime==1.32.0"]
VOICE = "en_US-ljspeech-medium"
SENTENCES = [
    "Bees cannot see the colour red.",
    "But they see ultraviolet light.",
    "Flowers use it to show the way.",
    "Follow us for more small wonders.",
]
WORDS = ["red", "green", "blue", "black", "white", "gold"]
PHOTOS = ["hibiscus.webp", "meadow.webp", "lilies.webp", "buttercup.webp"]
SLIDE_SECONDS = 3
X264 = "-c:v libx264 -preset veryfast -crf 20 -pix_fmt yuv420p -c:a aac -b:a 192k -ar 48000 -ac 2"


@dataclass
class Job:
    """Each side returns its CPU seconds."""

    name: str
    ours: Callable[[], float]
    peer: Callable[[], float]
    bound: float | None = None


@dataclass
class Runner:
    server: Server
    media: Path

    def render(self, composition: Json) -> float:
        return self.server.render(composition, self.media / "ours.out").cpu

    def transcribe(self, audio: str, language: str | None = None) -> float:
        before = sum(self.server.processes().values())
        task = json.loads(self.server.post("/v1/tasks/transcribe", {"source_url": audio, "language": language}))
        while task["status"] in ("queued", "processing"):
            task = json.loads(self.server.request(f"/v1/tasks/{task['id']}?wait=30"))
        if task["status"] != "completed":
            raise RuntimeError(f"the transcription failed: {task['error']}")
        return sum(self.server.processes().values()) - before

    def script(self, *arguments: str) -> float:
        avx2 = ["CT2_FORCE_CPU_ISA=AVX2", "MKL_ENABLE_INSTRUCTIONS=AVX2", "ONEDNN_MAX_CPU_ISA=AVX2"]
        script = ["venv/bin/python", str(Path(__file__).resolve().with_name("jobs_peers.py"))]
        command = ["env", *avx2, "OPENBLAS_NUM_THREADS=1", "ORT_DISABLE_TELEMETRY=1", *script, *arguments]
        return peers.timed(command, self.media).cpu

    def piper(self) -> float:
        return self.script("speak", f"../models/voices/{VOICE}.onnx", *SENTENCES)

    def ffmpeg(self, arguments: str) -> float:
        return peers.timed(["ffmpeg", "-v", "error", "-y", *arguments.split(), "peer.mp4"], self.media).cpu


def derive(media: Path) -> None:
    """Human speech, and clips as generators write them: 5 s in one GOP, without colour tags."""
    sources.copy_originals(media)
    for photo in PHOTOS:
        shutil.copy(sources.ROOT / "docs/examples/media" / photo, media)
    if (media / "talk.mp4").exists():
        return
    recordings = [f"-i {path}" for path in sorted(RECORDINGS.glob("*.wav"))]
    speech = f"{' '.join(recordings)} -filter_complex concat={len(recordings)}:0:1"
    for seconds in (10, 25):
        sources.encode(media, f"{speech} -t {seconds}", f"{seconds}s.wav")
    for width, height in [(1280, 720), (832, 480)]:
        for index in range(3):
            filters = f"-vf scale={width}:{height},setsar=1,hue=h={index * 90},fps=24"
            options = f"-t 5 {X264} -g 250 -sc_threshold 0"
            sources.encode(media, f"-i bigbuckbunny.mp4 {filters} {options}", f"{height}-{index}.mp4")
        (media / f"{height}.txt").write_text("".join(f"file {height}-{index}.mp4\n" for index in range(3)))
    sources.encode(media, "-f concat -i 720.txt -i 10s.wav -map 0:v -map 1:a -c:v copy -t 10", "talk.mp4")


def spoken(texts: list[str]) -> Json:
    scenes = [{"type": "scene", "elements": [{"type": "audio", "speech": {"text": text}}]} for text in texts]
    return {"output_format": "wav", "elements": scenes}


def joined(height: int, seconds: int = 5, *, smart_copy: bool = True) -> Json:
    clips = [
        {"type": "video", "id": f"clip{n}", "source_url": f"{height}-{n}.mp4", "time": n * seconds, "duration": seconds}
        for n in range(3)
    ]
    return {"format_source": "clip0", "encoding": {"smart_copy": smart_copy}, "elements": clips}


def captioning(ours: Runner, peer: Runner) -> Job:
    captions = {"type": "text", "transcript_source": "clip", "max_words": 4}
    clip = {"type": "video", "id": "clip", "source_url": "talk.mp4"}
    return Job(
        "Caption 10 s of 720p",
        lambda: ours.render({"format_source": "clip", "elements": [captions, clip]}),
        lambda: peer.script("transcribe", "talk.mp4") + peer.ffmpeg(f"-i talk.mp4 -vf subtitles=words.srt {X264}"),
    )


def narration(ours: Runner, peer: Runner) -> Job:
    scenes = spoken(SENTENCES)["elements"]
    frames = 30 * SLIDE_SECONDS
    zoom = f"zoompan=z=1+0.1*on/{frames}:x=(iw-iw/zoom)/2:y=(ih-ih/zoom)/2:d={frames}:s=1280x720:fps=30,setsar=1"
    inputs = ""
    graph = ""
    for n, (scene, photo) in enumerate(zip(scenes, PHOTOS, strict=True)):
        image = {"type": "image", "source_url": photo, "fit": "cover", "duration": "end"}
        scene["duration"] = SLIDE_SECONDS
        scene["elements"].append({**image, "motion": [{"type": "ken_burns_in", "amount": 10}]})
        inputs += f"-i {photo} -i {n}.wav "
        graph += f"[{2 * n}]{zoom}[v{n}];[{2 * n + 1}]apad=whole_dur={SLIDE_SECONDS}[a{n}];"
    graph += "".join(f"[v{n}][a{n}]" for n in range(len(scenes))) + f"concat={len(scenes)}:1:1"
    return Job(
        "Narrate four zooming photos",
        lambda: ours.render({"elements": scenes}),
        lambda: peer.piper() + peer.ffmpeg(f"{inputs} -filter_complex {graph} {X264}"),
    )


def jobs(ours: Runner, peer: Runner) -> list[Job]:
    def concat(height: int) -> float:
        return peer.ffmpeg(f"-f concat -i {height}.txt -c:v copy -b:a 192k")

    return [
        Job("Transcribe 10 s", lambda: ours.transcribe("10s.wav"), lambda: peer.script("transcribe", "10s.wav"), 1.4),
        Job(
            "Transcribe 25 s, with `language`",
            lambda: ours.transcribe("25s.wav", "en"),
            lambda: peer.script("transcribe", "25s.wav", "en"),
            2.2,
        ),
        Job("Four Piper sentences", lambda: ours.render(spoken(SENTENCES)), peer.piper, 1.8),
        Job("Six words", lambda: ours.render(spoken(WORDS)), lambda: peer.render(spoken([" ".join(WORDS)])), 2.5),
        Job(
            "Join clips that end early",
            lambda: ours.render(joined(720, 4)),
            lambda: peer.render(joined(720, 4, smart_copy=False)),
            0.5,
        ),
        Job("Join untagged 480p clips", lambda: ours.render(joined(480)), lambda: concat(480), 2),
        Job("Join three 720p clips", lambda: ours.render(joined(720)), lambda: concat(720)),
        captioning(ours, peer),
        narration(ours, peer),
    ]


def compare(job: Job, pairs: int) -> bool:
    """Prints a table row. Both sides run concurrently, because a shared machine's speed drifts."""
    with ThreadPoolExecutor() as pool:
        runs = [list(pool.map(lambda side: side(), [job.ours, job.peer])) for _ in range(pairs)]
    ratio = median(ours / peer for ours, peer in runs)
    seconds = " / ".join(f"{median(side):.2f}" for side in zip(*runs, strict=True))
    is_within = job.bound is None or ratio <= job.bound
    verdict = "" if is_within else " (exceeded)"
    print(f"| {job.name} | {seconds} | **{ratio:.2f}** | {job.bound or ''}{verdict} |", flush=True)
    return is_within


def measure(binary: Path, media: Path, pairs: int) -> bool:
    models = media.resolve() / "models"
    media = media.resolve() / "jobs"
    derive(media)
    if not (media / "venv").exists():
        subprocess.run([sys.executable, "-m", "venv", media / "venv"], check=True)
    subprocess.run([media / "venv/bin/pip", "install", "--quiet", *PACKAGES], check=True)
    for name in ["base", VOICE]:
        pull = ["env", f"FRAMELANE__SPEECH__DIRECTORY={models}", str(binary), "models", "pull", name]
        subprocess.run(pull, check=True, stdout=subprocess.DEVNULL)
    settings = {"FRAMELANE__SPEECH__DIRECTORY": str(models), "FRAMELANE__SPEECH__MODEL": "base"}
    with serve(binary, media, "0 B", 1, **settings) as first, serve(binary, media, "0 B", 1, **settings) as second:
        print("| Job | CPU, s: framelane / peer | Ratio | Bound |\n| --- |" + " --: |" * 3)
        within_bounds = [compare(job, pairs) for job in jobs(Runner(first, media), Runner(second, media))]
    return all(within_bounds)
