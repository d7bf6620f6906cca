"""Noise removal: intelligibility by `pystoi` on human speech, and CPU time."""

import math
import shutil
import subprocess
import sys
import wave
from array import array
from pathlib import Path

import sources
from server import serve

RECORDINGS = Path("/usr/share/pocketsphinx/test/data/librivox")
SECONDS = 24
MIN_CLEAN_STOI = 0.98
STOI = """
import sys, pystoi, scipy.io.wavfile
clean, other = (scipy.io.wavfile.read(path)[1][:, 0] / 32768 for path in sys.argv[1:])
print(pystoi.stoi(clean, other, 48000))
"""


def level(file: Path) -> float:
    with wave.open(str(file)) as audio:
        samples = array("h", audio.readframes(audio.getnframes()))
    return 10 * math.log10(sum(sample * sample for sample in samples) / len(samples))


def measure(binary: Path, media: Path) -> bool:
    media = media.resolve() / "denoise"
    tools = media / "venv"
    if not tools.exists():
        subprocess.run([sys.executable, "-m", "venv", tools], check=True)
    subprocess.run([tools / "bin/pip", "install", "--quiet", "--no-compile", "pystoi==0.4.1"], check=True)
    # The server warms up with it.
    shutil.copy(sources.ROOT / "tests/media/bigbuckbunny.mp4", media)

    def write(inputs: str, name: str) -> None:
        sources.encode(media, f"{inputs} -t {SECONDS} -ar 48000 -ac 2", name)

    def stoi(name: str) -> float:
        return float(subprocess.check_output([tools / "bin/python", "-c", STOI, "clean.wav", name], cwd=media))

    recordings = [f"-i {path}" for path in sorted(RECORDINGS.glob("*.wav"))]
    write(f"{' '.join(recordings)} -filter_complex concat={len(recordings)}:0:1", "clean.wav")
    write("-f lavfi -i anoisesrc=c=pink:seed=1", "pink.wav")
    cases = {"None": "clean.wav"}
    for snr in (5, 10, 15):
        gain = level(media / "clean.wav") - level(media / "pink.wav") - snr
        write(f"-i clean.wav -i pink.wav -filter_complex [1]volume={gain}dB[n];[0][n]amix=normalize=0", f"{snr}.wav")
        cases[f"Pink, {snr} dB SNR"] = f"{snr}.wav"

    print("| Noise | STOI before | STOI after | The render's CPU s per audio s |\n| --- | --: | --: | --: |")
    results = []
    with serve(binary, media) as server:
        for noise, name in cases.items():
            clip = {"type": "audio", "source_url": name, "denoise": 100}
            run = server.render({"output_format": "wav", "duration": SECONDS, "elements": [clip]}, media / "out.wav")
            before = stoi(name)
            after = stoi("out.wav")
            print(f"| {noise} | {before:.3f} | {after:.3f} | {run.cpu / SECONDS:.3f} |", flush=True)
            results.append(after > (MIN_CLEAN_STOI if name == "clean.wav" else before))
    return all(results)
