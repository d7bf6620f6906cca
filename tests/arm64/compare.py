"""Compares the results of workload.py on AArch64 with those on x86-64: `compare.py BINARY DIRECTORY [STEP…]`.

Encoded bytes may differ between architectures, so ffmpeg decodes them. BINARY is the x86-64 build.
"""

import json
import math
import re
import subprocess
import sys
from array import array
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from workload import AUDIO, IMAGES, SENTENCE, VIDEOS, environment

MIN_PSNR_DB = 40


@dataclass
class Check:
    holds: bool
    description: str


def ffmpeg(*arguments: str | Path) -> bytes:
    return subprocess.check_output(["ffmpeg", "-nostdin", "-v", "error", "-xerror", *arguments, "-"])


def streams(file: Path) -> bytes:
    entries = "stream=codec_name,width,height,pix_fmt,sample_rate,channels,nb_read_frames"
    return subprocess.check_output(["ffprobe", "-v", "error", "-count_frames", "-show_entries", entries, file])


def worst_frame_psnr(first: Path, second: Path) -> float:
    report = ffmpeg("-i", first, "-i", second, "-lavfi", "psnr=stats_file=-", "-f", "null")
    return min(map(float, re.findall(rb"psnr_avg:(\S+)", report)))


def audio_psnr(reference: Path, other: Path) -> float:
    """Relative to the reference's own peak, so that quiet audio gets no advantage."""
    expected = array("f", ffmpeg("-i", reference, "-f", "f32le"))
    actual = array("f", ffmpeg("-i", other, "-f", "f32le"))
    error = sum((a - b) ** 2 for a, b in zip(expected, actual, strict=True)) / len(expected)
    peak = max(map(abs, expected))
    assert peak > 0.01, f"{reference} is silent"
    return 10 * math.log10(peak**2 / error) if error else math.inf


def words(text: str) -> list[str]:
    return re.findall(r"\w+", text.lower())


@dataclass
class Comparison:
    binary: Path
    x86: Path
    arm: Path

    def similar(self, name: str) -> Check:
        expected = streams(self.x86 / name)
        if streams(self.arm / name) != expected:
            return Check(False, f"{name} has other streams or frame counts")
        figures = {}
        if b"pix_fmt" in expected:
            figures["worst frame"] = worst_frame_psnr(self.x86 / name, self.arm / name)
        if b"sample_rate" in expected:
            figures["audio"] = audio_psnr(self.x86 / name, self.arm / name)
        listed = ", ".join(f"{subject} {psnr:.1f} dB" for subject, psnr in figures.items())
        return Check(min(figures.values()) >= MIN_PSNR_DB, f"{name}: {listed}")

    def doctor(self) -> Iterator[Check]:
        report = (self.arm / "doctor.txt").read_text()
        for layer in ("Landlock", "seccomp"):
            yield Check(bool(re.search(f"(?m)^ok +sandbox: .*{layer}", report)), f"{layer} is enforced")

    def formats(self) -> Iterator[Check]:
        return map(self.similar, VIDEOS + IMAGES + AUDIO)

    def slots(self) -> Iterator[Check]:
        one = (self.arm / "demo-1.mp4").read_bytes()
        yield Check(one == (self.arm / "demo-2.mp4").read_bytes(), "one slot and two give equal bytes")
        yield self.similar("demo-2.mp4")

    def faces(self) -> Iterator[Check]:
        yield Check(worst_frame_psnr(self.arm / "centred.png", self.arm / "face.png") < 20, "the crop is not centred")
        yield self.similar("face.png")

    def voice(self) -> Iterator[Check]:
        """Synthesis has random noise, so the words are compared instead of the samples."""
        command: list[str | Path] = [self.binary, "transcribe", self.arm / "voice.wav", "--format", "json"]
        heard = json.loads(subprocess.check_output(command, env=environment(self.x86.parent)))["text"]
        yield Check(words(heard) == words(SENTENCE), f"x86-64 hears {heard!r}")

    def transcript(self) -> Iterator[Check]:
        expected = json.loads((self.x86 / "transcript.json").read_text())["text"]
        actual = json.loads((self.arm / "transcript.json").read_text())["text"]
        yield Check("rabbit" in actual and words(actual) == words(expected), f"the words are equal: {actual!r}")

    def data(self) -> Iterator[Check]:
        for title in ("completed", "interrupted"):
            expected = json.loads((self.x86 / f"{title}.json").read_text())
            actual = json.loads((self.arm / f"{title}.json").read_text())
            yield Check(actual["id"] == expected["id"], f"a replay returns the {title} render")
            finisher = "x86-64" if actual["finished_at"] == expected["finished_at"] else "AArch64"
            yield Check((finisher == "x86-64") == (title == "completed"), f"{finisher} finished it")
            yield self.similar(f"{title}.mp4")


def main(binary: str, directory: str, *steps: str) -> None:
    comparison = Comparison(Path(binary), Path(directory, "x86_64"), Path(directory, "aarch64"))
    failures = 0
    for step in steps:
        unfinished = [
            Check(False, f"did not finish on {results.name}")
            for results in (comparison.x86, comparison.arm)
            if not (results / f"{step}.done").exists()
        ]
        for check in unfinished or getattr(comparison, step)():
            print(f"{'ok' if check.holds else 'FAILED':8}{step}: {check.description}")
            failures += not check.holds
    if failures:
        sys.exit(f"arm64: {failures} checks failed; the results are in {directory}")


if __name__ == "__main__":
    main(*sys.argv[1:])
