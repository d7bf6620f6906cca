"""Local voices: the engine's cost, its intelligibility to Whisper, and its word times against a forced alignment."""

import json
import os
import re
import subprocess
import sys
import wave
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from difflib import SequenceMatcher
from pathlib import Path
from statistics import median, quantiles
from typing import Any

import sources

# It has no numerals, and PocketSphinx's dictionary has every word.
SCRIPT = """Welcome home. This bright apartment sits at the end of a quiet street, a short walk from the station.
The kitchen opens onto a garden, where the morning sun reaches the breakfast table.
Would you like to see the view from the roof? Press the button in the hall, and the elevator will take you there.
Most of the windows face the river, so you can watch the boats while you work.
Schools, shops and a public library are all within easy reach. Call our office today, and we will arrange a visit."""
REPEATS = 3
# The model and the voice file.
VOICES = {
    "en_US-ljspeech-medium": ("en_US-ljspeech-medium.onnx", "en_US-ljspeech-medium.onnx.json"),
    "af_heart": ("kokoro/model.onnx", "kokoro/af_heart.bin"),
}
PACKAGES = ["onnxruntime==1.32.0", "pocketsphinx==5.1.1"]
HEADER = (
    "| Voice | CPU s: engine / Python | CPU s per audio s "
    f"| Peak RSS, MiB: 1, {REPEATS} × the text | Word errors | Word start, ms: median, p90 |\n| --- |" + " --: |" * 5
)


@dataclass
class Speech:
    starts: list[int]
    seconds: float
    cpu: float
    peak_rss: float


def speak(engine: Path, files: dict[str, str], words: list[str], output: Path) -> Speech:
    request = {"speak": {**files, "rate": 1, "words": [f"{word} " for word in words]}, "sandbox": "auto"}
    environment = {"ORT_DISABLE_TELEMETRY": "1"}
    with subprocess.Popen([engine], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as process:
        assert process.stdin and process.stdout
        process.stdin.write(json.dumps(request).encode())
        process.stdin.close()
        line, _, samples = process.stdout.read().partition(b"\n")
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise RuntimeError(f"{engine} failed")
    header = json.loads(line)
    with wave.open(str(output), "wb") as file:
        file.setparams((1, 2, header["sample_rate"], 0, "NONE", ""))
        file.writeframes(samples)
    return Speech(
        starts=[start for start, _ in header["times"]],
        seconds=len(samples) / 2 / header["sample_rate"],
        cpu=usage.ru_utime + usage.ru_stime,
        peak_rss=usage.ru_maxrss / 1024,
    )


def plain(text: str) -> list[str]:
    return re.findall(r"[\w']+", text.lower())


def word_errors(said: list[str], heard: list[str]) -> int:
    edits = SequenceMatcher(None, said, heard, autojunk=False).get_opcodes()
    return sum(max(i_end - i, j_end - j) for kind, i, i_end, j, j_end in edits if kind != "equal")


def measure(binary: Path, media: Path) -> bool:
    media = media.resolve()
    tools = media / "voices-venv"
    if not tools.exists():
        subprocess.run([sys.executable, "-m", "venv", tools], check=True)
    subprocess.run([tools / "bin/pip", "install", "--quiet", "--no-compile", *PACKAGES], check=True)
    # The same build of the runtime on both sides.
    runtime = next(tools.glob("lib/*/site-packages/onnxruntime/capi/libonnxruntime.so.*"))
    engine = binary.resolve().with_name("framelane-speech")
    settings = ["env", f"FRAMELANE__SPEECH__DIRECTORY={media}/models", "FRAMELANE__SPEECH__MODEL=base"]

    def framelane(*arguments: str | Path) -> None:
        subprocess.run([*settings, binary, *arguments], check=True, stdout=subprocess.DEVNULL)

    def peer(*arguments: str | Path) -> Any:
        command = [tools / "bin/python", Path(__file__).with_name("voices_peers.py"), *arguments]
        return json.loads(subprocess.check_output(["env", "ORT_DISABLE_TELEMETRY=1", *command]))

    for name in ["base", *VOICES]:
        framelane("models", "pull", name)
    print(HEADER)
    said = plain(SCRIPT)
    results = []
    for name, paths in VOICES.items():
        model, voice = (str(media / "models/voices" / path) for path in paths)
        files = {"runtime": str(runtime), "model": model, "voice": voice}
        audio = media / f"{name}.wav"
        # Concurrently, so that the host's load affects both.
        with ThreadPoolExecutor() as pool:
            running = pool.submit(peer, "synthesise", model, voice, SCRIPT)
            ours = speak(engine, files, SCRIPT.split(), audio)
        ratio = ours.cpu / running.result()
        longer = speak(engine, files, SCRIPT.split() * REPEATS, media / "voice-long.wav")

        framelane("transcribe", audio, "-o", media / f"{name}.json")
        heard = json.loads((media / f"{name}.json").read_text())["words"]
        errors = word_errors(said, plain(" ".join(word["text"] for word in heard)))
        sources.encode(media, f"-i {audio.name} -ar 16000", "voice-16k.wav")
        aligned = peer("align", media / "voice-16k.wav", " ".join(said))
        offsets = [abs(start - reference) for start, reference in zip(ours.starts, aligned, strict=True)]
        p90 = quantiles(offsets, n=10)[-1]
        cells = [
            f"`{name}`",
            f"{ours.cpu:.1f} / {running.result():.1f} = **{ratio:.2f}**",
            f"{ours.cpu / ours.seconds:.2f}",
            f"{ours.peak_rss:.0f}, {longer.peak_rss:.0f}",
            f"{errors} of {len(said)}",
            f"{median(offsets):.0f}, {p90:.0f}",
        ]
        print(f"| {' | '.join(cells)} |", flush=True)
        results += [ratio <= 1.3, longer.peak_rss <= 1.1 * ours.peak_rss]
        results += [errors <= 0.05 * len(said), median(offsets) <= 40, p90 <= 100]
    return all(results)
