"""The references of voices.py, which runs this in a virtual environment: `FUNCTION ARGUMENT...` prints JSON."""

import json
import os
import re
import subprocess
import sys
import time
import wave
from pathlib import Path
from typing import Any
from urllib.request import urlopen

import numpy  # type: ignore[import-not-found]
import onnxruntime  # type: ignore[import-not-found]
import pocketsphinx  # type: ignore[import-not-found]

HUB = os.environ.get("HF_ENDPOINT", "https://huggingface.co")


def sentences(text: str, language: str) -> list[str]:
    """The IPA of each sentence, with its punctuation."""
    clauses = [
        subprocess.check_output(["espeak-ng", "-q", "--ipa", "-v", language, clause], text=True).strip() + mark
        for clause, mark in re.findall(r"([^.,?]+)([.,?])", text)
    ]
    return re.split(r"(?<=[.?]) ", " ".join(clauses))


def piper_inputs(voice: str, text: str) -> list[dict[str, Any]]:
    config = json.loads(Path(voice).read_text())
    scales = [config["inference"][name] for name in ("noise_scale", "length_scale", "noise_w")]
    inputs = []
    for ipa in sentences(text, config["espeak"]["voice"]):
        ids = [config["phoneme_id_map"][symbol][0] for symbol in "_".join(f"^{ipa}$")]
        inputs.append({"input": [ids], "input_lengths": [len(ids)], "scales": scales})
    return inputs


def kokoro_inputs(voice: str, text: str) -> list[dict[str, Any]]:
    with urlopen(f"{HUB}/onnx-community/Kokoro-82M-v1.0-ONNX/resolve/main/tokenizer.json", timeout=60) as response:
        vocabulary = json.load(response)["model"]["vocab"]
    styles = numpy.fromfile(voice, numpy.float32).reshape(-1, 1, 256)
    inputs = []
    for ipa in sentences(text, "en-us"):
        ids = [vocabulary[symbol] for symbol in ipa if symbol in vocabulary]
        inputs.append({"input_ids": [[0, *ids, 0]], "style": styles[len(ids)], "speed": [1.0]})
    return inputs


def synthesise(model: str, voice: str, text: str) -> float:
    """The CPU seconds of loading and running the model on one thread, without Python's start and the phonemes."""
    inputs = kokoro_inputs(voice, text) if voice.endswith(".bin") else piper_inputs(voice, text)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    start = time.process_time()
    session = onnxruntime.InferenceSession(model, options)
    for sentence in inputs:
        session.run(None, sentence)
    return time.process_time() - start


def align(audio: str, text: str) -> list[int]:
    """The start of each word in 16 kHz audio, in milliseconds."""
    decoder = pocketsphinx.Decoder(lm=None, bestpath=False, loglevel="ERROR")
    decoder.set_align_text(text)
    decoder.start_utt()
    with wave.open(audio) as file:
        decoder.process_raw(file.readframes(file.getnframes()), full_utt=True)
    decoder.end_utt()
    return [segment.start_frame * 10 for segment in decoder.seg() if segment.word[0].isalpha()]


if __name__ == "__main__":
    print(json.dumps(align(*sys.argv[2:]) if sys.argv[1] == "align" else synthesise(*sys.argv[2:])))
