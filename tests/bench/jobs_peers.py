"""The scripts that jobs.py competes with. It runs this in a virtual environment: `FUNCTION ARGUMENT...`."""

import os
import sys
import wave
from importlib import import_module
from pathlib import Path


def transcribe(audio: str, language: str | None = None) -> None:
    """Writes words.srt, with four words per cue."""
    name = os.environ.get("FASTER_WHISPER_MODEL", "base")
    model = import_module("faster_whisper").WhisperModel(name, device="cpu", compute_type="int8", cpu_threads=1)
    segments, _ = model.transcribe(audio, language=language, beam_size=1, best_of=1, word_timestamps=True)
    words = [word for segment in segments for word in segment.words]
    cues = []
    for first in range(0, len(words), 4):
        cue = words[first : first + 4]
        times = f"00:00:{cue[0].start:06.3f} --> 00:00:{cue[-1].end:06.3f}".replace(".", ",")
        cues.append(f"{first // 4 + 1}\n{times}\n{''.join(word.word for word in cue)}\n")
    Path("words.srt").write_text("\n".join(cues))


def speak(model: str, *sentences: str) -> None:
    """Writes 0.wav, 1.wav and so on."""
    runtime = import_module("onnxruntime")
    options = runtime.SessionOptions()
    # piper-tts has no setting for this, and idle threads would spin at its cost.
    options.intra_op_num_threads = 1
    vars(runtime)["SessionOptions"] = lambda: options
    voice = import_module("piper").PiperVoice.load(model)
    for index, sentence in enumerate(sentences):
        with wave.open(f"{index}.wav", "wb") as file:
            voice.synthesize_wav(sentence, file)


if __name__ == "__main__":
    (speak if sys.argv[1] == "speak" else transcribe)(*sys.argv[2:])
