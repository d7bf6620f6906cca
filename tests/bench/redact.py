"""The CPU time that `redact` adds to a 1080p clip."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

import sources
from cache import HEADER, figure
from rows import Json, canvas, video
from server import Server, serve

PAIRS = 5
MAX_RATIO = 1.1
CARD: Json = {"x": "62%", "y": "80%", "width": "30%", "height": "12%"}
MOVES: Json = {"x": [{"time": 0, "value": "0%"}, {"time": 5, "value": "70%"}]}
CASES: dict[str, list[Json]] = {
    "One pixelated region": [CARD],
    "Five blurred regions that move": [
        {**CARD, "y": f"{20 * row}%", "style": "blur", "keyframes": MOVES} for row in range(5)
    ],
}


def measure(binary: Path, media: Path) -> bool:
    """Returns whether each case is within its bound. One figure leaves out that a region is cheaper to encode."""
    sources.derive(media)
    files = [media / "redacted.mp4", media / "plain.mp4"]
    results = []
    print(HEADER)
    # Side by side: a shared machine's speed drifts.
    with serve(binary, media) as one, serve(binary, media) as other, ThreadPoolExecutor() as pool:
        for name, regions in CASES.items():
            designs = canvas(video(redact=regions)), canvas(video())
            runs = [list(pool.map(Server.render, (one, other), designs, files)) for _ in range(PAIRS)]
            redacted, plain = (median(pair[side].cpu for pair in runs) for side in (0, 1))
            added = median(pair[0].stages["composite"] - pair[1].stages["composite"] for pair in runs)
            results.append(figure(f"{name} / plain clip", redacted, plain, MAX_RATIO, 0))
            results.append(figure("The same at equal cost of encoding", plain + added, plain, MAX_RATIO, 0))
    return all(results)
