"""Cuts against ffmpeg's select, and the accuracy and cost of transcription."""

import json
import random
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from difflib import SequenceMatcher
from pathlib import Path
from statistics import median, quantiles

import peers
import sources
from cache import HEADER, figure
from rows import Row, canvas, video
from server import serve

CUTS = 300
SPEECH = sources.ROOT / "tests/media/speech.opus"


def last_logged(file: Path, filters: str, name: str) -> float:
    """The last value of `name` in the log of an ffmpeg filter."""
    command = ["ffmpeg", "-nostdin", "-i", str(file), *filters.split(), "-f", "null", "-"]
    log = subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)
    return float(re.findall(rf"{name}: ?([\d.]+)", log)[-1])


def cuts(binary: Path, media: Path) -> bool:
    """Ten minutes of 360p. Every 2 s there is a cut, and a beep at which a caption's second word starts."""
    if not (media / "360-600s.mp4").exists():
        sources.encode(
            media, f"-i {sources.footage(media, 60)} -an -s 640x360 {sources.H264} {sources.BT709}", "360.mp4"
        )
        beeps = "-f lavfi -i aevalsrc=0.5*sin(3000*t)*gte(mod(t\\,2)\\,1):d=600:s=48000"
        sources.encode(media, f"-stream_loop 9 -i 360.mp4 {beeps} -ac 2 -c:v copy", "360-600s.mp4")

    def stamp(seconds: int) -> str:
        return f"{seconds // 60:02}:{seconds % 60:02}.000"

    cues = (f"{stamp(at)} --> {stamp(at + 2)}\nword <{stamp(at + 1)}>word" for at in range(0, 2 * CUTS, 2))
    (media / "words.vtt").write_text("\n\n".join(["WEBVTT", *cues]))
    rng = random.Random(1)
    keep = [(round(2 * n + rng.uniform(0.1, 0.5), 3), round(2 * n + rng.uniform(1.5, 1.9), 3)) for n in range(CUTS)]
    clip = video("360-600s.mp4", id="talk", keep=[{"start": start, "end": end} for start, end in keep])
    captions = {"type": "text", "captions_url": "words.vtt", "follow": "talk", "font_size": 40}
    # The box fades in. On white, its first frame is the first darker one.
    highlight = {"word_animation": {"style": "box"}, "background": True, "background_color": "#ffffff"}
    composition, file = canvas({**captions, **highlight}, clip, width=640, height=360), media / "cuts.mp4"
    del composition["duration"]
    kept = peers.any_of([f"between(t,{start},{end})" for start, end in keep])
    graph = f"[0:v]select='{kept}',setpts=N/30/TB;[0:a]aselect='{kept}',asetpts=N/SR/TB[a]"
    with serve(binary, media) as server, ThreadPoolExecutor() as pool:
        # The first render gives ffmpeg its keyframes. Then both run at once, so that the host's load affects both.
        server.render(composition, file)
        boundaries = peers.gop_boundaries(file)
        row = Row("", "", {"duration": boundaries[-1] / 30}, "-i 360-600s.mp4", graph)
        zones = peers.tail_zones(file, boundaries[-1])
        running = pool.submit(peers.ffmpeg, row, boundaries, zones, media / "cuts-ffmpeg.mp4")
        ours, peer = server.render(composition, file), running.result()
    shown = last_logged(file, "-an -vf crop=60:40:340:160,blackdetect=d=0:pic_th=0.5:pix_th=0.95", "black_start")
    heard = last_logged(file, "-vn -af silencedetect=d=0.1:n=0.1", "silence_end")
    print(HEADER)
    results = [
        figure("CPU time / ffmpeg's select", ours.cpu, peer.cpu, 1.15, 0),
        figure("Last highlight's offset from its audio, ms / one frame", abs(shown - heard) * 1000, 1000 / 30, 1, 0),
    ]
    return all(results)


def transcription(binary: Path, media: Path) -> bool:
    """Synthesised English with known word times, looped. Peak memory is that of the largest process."""
    media, reference = media.resolve(), json.loads(SPEECH.with_suffix(".json").read_text())
    sources.encode(media, f"-i {SPEECH}", "speech.wav")
    period = round(last_logged(media / "speech.wav", "-af astats", "Number of samples") / 48)
    settings = ["env", f"FRAMELANE__SPEECH__DIRECTORY={media}/models"]
    print("| Model | Audio, s | Word error | Word start, ms: median, p90 | CPU s per audio s | Peak RSS, MiB |")
    results = []
    for model, seconds in [("tiny", 60), ("base", 60), ("base", 600)]:
        subprocess.run([*settings, binary, "models", "pull", model], check=True, stdout=subprocess.DEVNULL)
        rounds = round(seconds * 1000 / period)
        sources.encode(media, f"-stream_loop {rounds - 1} -i speech.wav", "looped.wav")
        command = [
            f"FRAMELANE__SPEECH__MODEL={model}",
            str(binary.resolve()),
            "transcribe",
            "looped.wav",
            "-o",
            "words.json",
        ]
        run = peers.timed([*settings, *command], media)
        said = [(text, start + n * period) for n in range(rounds) for text, start, _ in reference]
        heard = [(word["text"], word["start"]) for word in json.loads((media / "words.json").read_text())["words"]]
        wrong, offsets = 0, []
        for n in range(rounds):
            pair = [[word for word in words if word[1] // period == n] for words in (said, heard)]
            first, second = ([re.sub(r"\W", "", text.lower()) for text, _ in words] for words in pair)
            for kind, i, i_end, j, j_end in SequenceMatcher(None, first, second, autojunk=False).get_opcodes():
                if kind == "equal":
                    offsets += [abs(a[1] - b[1]) for a, b in zip(pair[0][i:i_end], pair[1][j:j_end], strict=True)]
                else:
                    wrong += max(i_end - i, j_end - j)
        audio, error, p90 = rounds * period / 1000, wrong / len(said), quantiles(offsets, n=10)[-1]
        accuracy = f"{error:.1%} | {median(offsets):.0f}, {p90:.0f}"
        print(f"| `{model}` | {audio:.0f} | {accuracy} | {run.cpu / audio:.2f} | {run.peak_rss:.0f} |", flush=True)
        results.append(error <= 0.06 and median(offsets) <= 120 and p90 <= 250 and run.peak_rss * 2**20 <= 450e6)
    return all(results)


GROUPS = {"cuts": cuts, "speech": transcription}
