"""The critical path of a long render, and the CPU time of its audio."""

import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from datetime import datetime
from functools import partial
from pathlib import Path

import sources
from cache import CACHE_SIZE, HEADER, figure
from rows import Json, canvas, video
from scale_model import Model, audio_steps
from server import Server, serve

LUFS = -14
SLOTS = [1, 10, 100, 1000]
FULL_SECONDS = 600
MIN_SPEED_UP = {10: 8.5, 100: 45}
MAX_MODEL_ERROR = 0.15


def podcast(media: Path, seconds: int, loudness: int | None) -> Json:
    """A voice over ducked music."""
    sources.copy_originals(media)
    for path in ["tests/media/speech.opus", "docs/examples/media/music.mp3"]:
        shutil.copy(sources.ROOT / path, media)
    looped = {"type": "audio", "loop": True, "duration": seconds}
    voice = {**looped, "id": "voice", "source_url": "speech.opus"}
    music = {**looped, "source_url": "music.mp3", "duck": {"under": ["voice"]}}
    return canvas(voice, music, duration=seconds, output_format="m4a", encoding={"loudness": loudness})


def job_of(server: Server, composition: Json, output: Path) -> Json:
    """Renders, and returns the job with its attempts, which it also saves beside the output."""
    render_id = server.submit(composition)
    server.download(render_id, output)
    body = server.request(f"/admin/v1/jobs/{render_id}")
    output.with_suffix(".json").write_bytes(body)
    return dict(json.loads(body))


def task_cpu(job: Json) -> list[float]:
    return [sum(attempt["cpu_ms"] or 0 for attempt in task["attempts"]) / 1000 for task in job["tasks"]]


def is_on_target(file: Path) -> bool:
    command = ["ffmpeg", "-i", str(file), "-vn", "-af", "ebur128=peak=true:framelog=verbose", "-f", "null", "-"]
    log = subprocess.run(command, capture_output=True, text=True, check=True).stderr
    lufs, peak = (float(re.findall(rf" {label}:\s+(\S+)", log)[-1]) for label in ("I", "Peak"))
    print(f"| Loudness and true peak | {lufs} LUFS, {peak} dBTP | | | |")
    return abs(lufs - LUFS) <= 0.5 and peak < -1


def audio(binary: Path, media: Path) -> bool:
    print(HEADER)
    output = media / "podcast.m4a"
    sound = {"type": "audio", "source_url": "bigbuckbunny.mp4", "time": 110, "duration": 1}
    results = []
    for setting in ("false", "true"):
        plain, normalised = (podcast(media, 192, loudness) for loudness in (None, LUFS))
        with serve(binary, media, CACHE_SIZE, 0, FRAMELANE__RENDER__PARALLEL_AUDIO=setting) as server:
            plain_cpu, cpu = (task_cpu(job_of(server, composition, output)) for composition in (plain, normalised))
            results.append(figure(f"Loudness / none, parallel_audio = {setting}", sum(cpu), sum(plain_cpu), 2.2, 0))
            results.append(is_on_target(output))
            if setting == "false":
                continue
            for name, composition, first in [("without", plain, plain_cpu), ("with", normalised, cpu)]:
                composition["elements"].append(sound)
                edit = task_cpu(job_of(server, composition, output))
                results.append(figure(f"Longest task / all, {name} loudness", max(first), sum(first), 0.25, 0))
                results.append(figure(f"1 s added / first render, {name} loudness", sum(edit), sum(first), 0.45, 0))
    return all(results)


@contextmanager
def started(command: list[str], variables: dict[str, str]) -> Iterator[Callable[[], Json]]:
    """Yields a function that waits for the process's first line."""
    with subprocess.Popen(command, env={**variables, **os.environ}, stdout=subprocess.PIPE) as process:
        stdout = process.stdout
        assert stdout
        try:
            yield lambda: dict(json.loads(stdout.readline()))
        finally:
            process.kill()


@contextmanager
def bucket(binary: Path) -> Iterator[dict[str, str]]:
    """Starts the S3 server in the directory of `binary`. Yields the variables that make it a server's store."""
    with tempfile.TemporaryDirectory() as home, started([str(binary.with_name("s3")), f"{home}/s3"], {}) as wait:
        s3 = wait()
        yield {
            "AWS_ACCESS_KEY_ID": s3["id"],
            "AWS_SECRET_ACCESS_KEY": s3["secret"],
            "FRAMELANE__STORAGE__URL": "s3://media",
            "FRAMELANE__STORAGE__ENDPOINT": s3["endpoint"],
        }


@contextmanager
def cluster(binary: Path, media: Path, parallel_audio: bool) -> Iterator[Server]:
    """An S3 server, a server that does not render, and two render nodes with one core each."""
    with ExitStack() as stack:
        home = stack.enter_context(tempfile.TemporaryDirectory())
        store = stack.enter_context(bucket(binary))
        with socket.create_server(("127.0.0.1", 0)) as unused:
            address = f"127.0.0.1:{unused.getsockname()[1]}"
        common = {
            **store,
            "FRAMELANE__CLUSTER__SECRET": "benchmark secret",
            "FRAMELANE__CLUSTER__PEERS": json.dumps([address]),
            "FRAMELANE__MEDIA__ALLOW_PRIVATE_NETWORKS": "true",
            "FRAMELANE__LOG__FILTER": "error",
        }
        node = {**common, "FRAMELANE__ROLES": '["render"]', "FRAMELANE__RENDER__SLOTS": "1"}
        node["FRAMELANE__RENDER__WORKER_MEMORY"] = "1 GiB"
        ready = []
        for core in sorted(os.sched_getaffinity(0))[:2]:
            command = ["taskset", "-c", str(core), str(binary), "serve", "--listen", "127.0.0.1:0"]
            ready.append(stack.enter_context(started([*command, "--data-dir", f"{home}/{core}"], node)))
        own = {**common, "FRAMELANE__ROLES": '["edge", "coordinator"]', "FRAMELANE__CLUSTER__LISTEN": address}
        if parallel_audio:
            own["FRAMELANE__RENDER__PARALLEL_AUDIO"] = "true"
        server = stack.enter_context(serve(binary, media, CACHE_SIZE, 0, **own))
        for wait in ready:
            wait()
        yield server


def long_video(media: Path, seconds: int) -> Json:
    """Looped 1080p footage under a counter, so that no frame repeats."""
    composition = podcast(media, seconds, LUFS)
    name = f"1080-{seconds}s.mp4"
    if not (media / name).exists():
        sources.derive(media)
        sources.encode(media, f"-stream_loop -1 -i 1080.mp4 -an -c copy -t {seconds}", name)
    counter = {"to_value": seconds * 100, "length": seconds, "easing": "linear"}
    composition["elements"] += [video(f"{name}?etag"), {"type": "text", "counter": counter, "duration": seconds}]
    return {**composition, "output_format": "mp4"}


def report(job: Json, serial_audio: Json, is_bounded: bool) -> bool:
    model = Model.of(job)
    serial = replace(model, audio=audio_steps(serial_audio))
    stored = replace(model, fetch=0)
    print(f"\n| Modelled seconds (speed-up) on slots | {' | '.join(map(str, SLOTS))} |")
    print("| --- |" + " --: |" * len(SLOTS))
    for name, case in [("Default", serial), ("parallel_audio", model), ("The same from an upload", stored)]:
        cells = (f"{case.seconds(slots):.1f} ({case.seconds(1) / case.seconds(slots):.1f})" for slots in SLOTS)
        print(f"| {name} | {' | '.join(cells)} |")
    print(
        f"\nFetch {model.fetch:.1f} s, prepare {model.prepare:.1f} s, {len(model.segments)} segments of up to "
        f"{max(model.segments):.1f} s, audio {sum(map(max, model.audio)):.1f} s, join {model.join:.1f} s."
    )
    real = (datetime.fromisoformat(job["finished_at"]) - datetime.fromisoformat(job["created_at"])).total_seconds()
    error = model.seconds(2) / real - 1
    print(f"Two nodes took {real:.1f} s; the model gives {model.seconds(2):.1f} s ({error:+.1%}).")
    scales = all(model.seconds(1) / model.seconds(slots) >= bound for slots, bound in MIN_SPEED_UP.items())
    return abs(error) <= MAX_MODEL_ERROR and (scales or not is_bounded)


def scale(binary: Path, media: Path, seconds: int) -> bool:
    composition = long_video(media, seconds)
    with cluster(binary, media, parallel_audio=True) as server:
        job = job_of(server, composition, media / "scale.mp4")
    with cluster(binary, media, parallel_audio=False) as server:
        serial_audio = job_of(server, podcast(media, seconds, LUFS), media / "scale-audio.m4a")
    return report(job, serial_audio, is_bounded=seconds == FULL_SECONDS)


GROUPS: dict[str, Callable[[Path, Path], bool]] = {
    "audio": audio,
    "scale": partial(scale, seconds=FULL_SECONDS),
    "scale-short": partial(scale, seconds=64),
}
