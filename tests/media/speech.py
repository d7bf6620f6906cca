"""Writes speech.opus and speech.json. Needs ffmpeg and piper-tts[alignment]; the argument is the voice's ONNX file."""

import json
import subprocess
import sys
from itertools import accumulate, groupby
from pathlib import Path

from piper import PiperVoice  # type: ignore[import-not-found]

# Each sentence, and the seconds of silence after it.
SCRIPT = [
    ("Morning comes slowly to this green meadow.", 1.6),
    ("A big rabbit wakes up, and stretches his long arms.", 0.2),
    ("Today will be warm.", 2.1),
    ("Three small birds watch him from their branch.", 1.2),
    ("He walks down to the river, where yellow flowers grow.", 0.1),
    ("Nobody else is awake yet.", 1.4),
    ("Later, dark clouds gather above the hills.", 1.1),
    ("Heavy rain falls until late afternoon.", 2.5),
    ("Then every animal comes outside again, looking for food.", 1.3),
    ("When evening arrives, our friend returns home.", 1.8),
    ("He sleeps very well.", 1.5),
]
HERE = Path(__file__).parent

voice = PiperVoice.load(sys.argv[1], include_alignments=True)
rate = voice.config.sample_rate
pcm, words = bytes(2 * rate), []
for sentence, pause in SCRIPT:
    (audio,) = voice.synthesize(sentence, include_alignments=True)
    edges = list(
        accumulate(
            (int(part.num_samples) for part in audio.phoneme_alignments),
            initial=len(pcm) // 2,
        )
    )
    phonemes = zip(
        (part.phoneme for part in audio.phoneme_alignments),
        edges,
        edges[1:],
        strict=False,
    )
    spoken = [
        list(run)
        for is_gap, run in groupby(phonemes, lambda phoneme: phoneme[0] in " ^$,.")
        if not is_gap
    ]
    for text, run in zip(sentence.split(), spoken, strict=True):
        words.append([text, run[0][1] * 1000 // rate, run[-1][2] * 1000 // rate])
    pcm += audio.audio_int16_bytes + bytes(2 * round(pause * rate))
command = f"ffmpeg -v error -y -f s16le -ar {rate} -i - -b:a 24k -bitexact speech.opus"
subprocess.run(command.split(), input=pcm, cwd=HERE, check=True)
(HERE / "speech.json").write_text(json.dumps(words) + "\n")
