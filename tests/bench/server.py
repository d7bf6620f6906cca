"""A warm framelane server on loopback, and measurements of its renders."""

import json
import os
import re
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urljoin

from rows import Json, canvas, text, video

STAGES = ["decode", "composite", "encode"]


@dataclass
class Run:
    wall: float
    cpu: float
    # Of the largest process, in MiB.
    peak_rss: float
    # CPU seconds.
    stages: dict[str, float] = field(default_factory=dict)
    segments_from_cache: int = 0


def median_run(runs: list[Run]) -> Run:
    return sorted(runs, key=lambda run: run.wall)[len(runs) // 2]


class Origin(SimpleHTTPRequestHandler):
    # Bytes written for URLs with an ETag, by all origins, with what abandoned responses left in socket buffers.
    range_bytes = 0

    def do_GET(self) -> None:
        """A URL that ends in ?etag has a strong ETag, and supports ranges."""
        wanted = re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("range", ""))
        if not self.path.endswith("?etag"):
            return super().do_GET()
        path = Path(self.translate_path(self.path))
        size = path.stat().st_size
        first, end = (int(wanted[1]), min(int(wanted[2]) + 1, size)) if wanted else (0, size)
        self.send_response(206 if wanted else 200)
        self.send_header("etag", f'"{path.stat().st_mtime_ns}"')
        if wanted:
            self.send_header("content-range", f"bytes {first}-{end - 1}/{size}")
        self.send_header("content-length", str(end - first))
        self.end_headers()
        with path.open("rb") as file:
            for offset in range(first, end, 1 << 16):
                chunk = os.pread(file.fileno(), min(1 << 16, end - offset), offset)
                Origin.range_bytes += len(chunk)
                self.wfile.write(chunk)
        return None

    def log_message(self, format: str, *args: Any) -> None:
        """Requests are not logged."""

    def handle(self) -> None:
        """A client that revalidates a file may hang up after the headers."""
        with suppress(ConnectionError):
            super().handle()


@dataclass
class Server:
    pid: int
    url: str
    origin: str

    def request(
        self, path: str, body: bytes | None = None, content_type: str = "application/json", accept: str = "*/*"
    ) -> bytes:
        headers = {"content-type": content_type, "accept": accept}
        request = urllib.request.Request(urljoin(self.url, path), body, headers)
        try:
            with urllib.request.urlopen(request, timeout=120) as response:
                return bytes(response.read())
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"{path}: {error.read().decode()}") from error

    def processes(self) -> dict[Path, float]:
        """The CPU seconds of the server and of each worker, by directory in /proc."""
        found = {}
        for stat in Path("/proc").glob("[0-9]*/stat"):
            with suppress(OSError):
                fields = stat.read_text().rpartition(")")[2].split()
                if str(self.pid) in (stat.parent.name, fields[1]):
                    found[stat.parent] = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
        return found

    def frames(self) -> int:
        """The frames that were rendered so far."""
        return sum(map(int, re.findall(r"framelane_frames_total\S+ (\d+)", self.request("/metrics").decode())))

    def stages(self) -> dict[str, float]:
        sums = dict(re.findall(r'segment_cpu_seconds_sum\{stage="(\w+)"\} (\S+)', self.request("/metrics").decode()))
        return {stage: float(sums.get(stage, 0)) for stage in STAGES}

    def post(self, route: str, composition: Json, accept: str = "*/*") -> bytes:
        """Its sources are relative to the origin."""
        body = json.dumps(composition).replace('_url": "', f'_url": "{self.origin}/')
        return self.request(route, body.encode(), accept=accept)

    def submit(self, composition: Json, route: str = "/v1/renders") -> str:
        return str(json.loads(self.post(route, composition))["id"])

    def download(self, render_id: str, output: Path) -> int:
        """Waits for the render. Returns its segment cache hits."""
        render: Json = {}
        while render.get("status") not in ("completed", "failed", "cancelled"):
            render = json.loads(self.request(f"/v1/renders/{render_id}?wait=30"))
        if render["status"] != "completed":
            raise RuntimeError(f"the render failed: {render['error']}")
        output.write_bytes(self.request(render["output"]["url"]))
        return int(render["timing"]["segments_from_cache"])

    def download_batch(self, batch_id: str, rows: int, output: Path) -> int:
        """Downloads each row while the others render. Returns their segment cache hits."""
        manifest = f"/v1/batches/{batch_id}/manifest?format=json"
        hits = 0
        for index in range(rows):
            while not (render_id := json.loads(self.request(manifest))[index]["render_id"]):
                time.sleep(0.5)
            hits += self.download(render_id, output)
        return hits

    def render(self, composition: Json, output: Path) -> Run:
        return self.render_all([composition], output)

    def render_all(self, compositions: list[Json], output: Path) -> Run:
        """Measures from the first POST to the end of the last download, which `output` keeps."""
        stages, cpu, start = self.stages(), sum(self.processes().values()), time.monotonic()
        submitted = [self.submit(composition) for composition in compositions]
        hits = sum(self.download(render_id, output) for render_id in submitted)
        wall, processes = time.monotonic() - start, self.processes()
        status = "".join((process / "status").read_text() for process in processes)
        peak = max(map(int, re.findall(r"VmHWM:\s+(\d+)", status))) / 1024
        spent = {stage: total - stages[stage] for stage, total in self.stages().items()}
        return Run(wall, sum(processes.values()) - cpu, peak, spent, hits)


@contextmanager
def serve(binary: Path, media: Path, cache_size: str = "0 B", slots: int = 0, **variables: str) -> Iterator[Server]:
    """Starts a server, by default without caches. FRAMELANE__* variables apply to it."""
    settings = {
        "FRAMELANE__MEDIA__ALLOW_PRIVATE_NETWORKS": "true",
        "FRAMELANE__CACHE__MAX_BYTES": cache_size,
        "FRAMELANE__RENDER__SLOTS": str(slots),
        "FRAMELANE__LOG__FILTER": "error",
    }
    with (
        tempfile.TemporaryDirectory() as data,
        ThreadingHTTPServer(("127.0.0.1", 0), partial(Origin, directory=str(media))) as origin,
        subprocess.Popen(
            [binary, "serve", "--listen", "127.0.0.1:0", "--data-dir", f"{data}/data"],
            env={**settings, **variables, **os.environ},
            stdout=subprocess.PIPE,
        ) as process,
    ):
        threading.Thread(target=origin.serve_forever, daemon=True).start()
        try:
            assert process.stdout
            url = json.loads(process.stdout.readline())["edge"]
            server = Server(process.pid, url, f"http://127.0.0.1:{origin.server_port}")
            clip = video("bigbuckbunny.mp4", speed=0.25)
            server.render(canvas(clip, text("warm", 20), width=160, height=90), Path(data, "warm.mp4"))
            yield server
        finally:
            process.terminate()
            origin.shutdown()
