"""A 10 s render with late values against the same request with its numbers written out, also on a previous build."""

from contextlib import ExitStack
from pathlib import Path
from statistics import median

import cache
import sources
from rows import Json, video
from server import serve

SECONDS = 10
WORDS = ["red", "green", "blue", "white", "gold", "pink", "grey", "teal", "black", "brown"]
# CPU seconds that late values may add.
BOUND = 0.15
# Small frames keep the variation of encoding below the bound.
CLIP = "180-10s.mp4"
CAPTIONS = "colours.srt"


def request(format_fields: Json, speed: Json, durations: list[Json] | list[int]) -> Json:
    scenes = [{"type": "scene", "duration": duration} for duration in durations]
    captions = {"type": "text", "captions_url": f"{CAPTIONS}?etag", "follow": "clip", "font_size": "8vmin"}
    clip = video(f"{CLIP}?etag", id="clip", out_point=SECONDS, duration=SECONDS, **speed)
    return {**format_fields, "elements": [captions, *scenes, clip]}


def measure(binary: Path, former: Path | None, media: Path, pairs: int) -> bool:
    """Returns whether the added CPU time is within its bound."""
    sources.copy_originals(media)
    if not (media / CLIP).exists():
        arguments = f"-stream_loop -1 -i bigbuckbunny.mp4 -vf scale=320:180 -r 30 -t {SECONDS} -ac 2"
        sources.encode(media, f"{arguments} {sources.H264} {sources.BT709}", CLIP)
    cues = (f"00:00:{start:02},000 --> 00:00:{start + 1:02},000\n{word}\n\n" for start, word in enumerate(WORDS))
    (media / CAPTIONS).write_text("".join(cues))
    late = request({"format_source": "clip"}, {"fit_speed": {}}, [{"until": "clip", "phrase": word} for word in WORDS])
    written = request({"width": 320, "height": 180, "frame_rate": 30}, {}, [1] * SECONDS)
    with ExitStack() as stack:
        this, *previous = (
            stack.enter_context(serve(build, media, cache.CACHE_SIZE, FRAMELANE__CACHE__SEGMENT_MAX_BYTES="0 B"))
            for build in filter(None, [binary, former])
        )
        cases = [(this, written), (this, late), *((server, written) for server in previous)]
        # The first round warms the source cache and the workers.
        rounds = [[server.render(body, media / "late.mp4").cpu for server, body in cases] for _ in range(1 + pairs)][1:]
    print("| Request | CPU, s | Above the first row, s | Range |\n| --- | --: | --: | --: |")
    for column, name in enumerate(["Written out", "Late values", "Written out, previous build"][: len(cases)]):
        added = [cpu[column] - cpu[0] for cpu in rounds]
        seconds = median(cpu[column] for cpu in rounds)
        print(f"| {name} | {seconds:.2f} | **{median(added):.2f}** | {min(added):.2f} to {max(added):.2f} |")
    return median(cpu[1] - cpu[0] for cpu in rounds) <= BOUND
