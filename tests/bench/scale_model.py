"""Models a render's time on any number of single-core slots, from its attempts in GET /admin/v1/jobs/{id}."""

import heapq
from dataclasses import dataclass
from math import ceil

from rows import Json

# One request to the object store or to an origin.
BYTES_PER_SECOND = 90e6
LATENCY = 0.03
PART_BYTES = 8 << 20
# Small requests of each task: its lease, the plan, the cache, its report.
OVERHEAD = 6 * LATENCY
# Concurrent requests of the join, and of any upload.
STREAMS = 16
# A slot on a node of its own reads this multiple of a segment's share of the sources.
SOURCE_READS = 2
LONGEST_RUN = 64


def transfer(size: float, streams: int, objects: int = 1) -> float:
    requests = max(objects, ceil(size / PART_BYTES))
    return ceil(requests / streams) * (LATENCY + size / requests / BYTES_PER_SECOND)


def done(job: Json, kind: str, stage: int | None = None) -> list[Json]:
    tasks = (task for task in job["tasks"] if task["kind"] == kind and task["stage"] == stage)
    return [attempt for task in tasks for attempt in task["attempts"] if attempt["outcome"] == "done"]


def duration(attempt: Json, reading: float) -> float:
    return OVERHEAD + reading + float(attempt["cpu_ms"]) / 1000 + transfer(attempt["bytes_out"], STREAMS)


def audio_steps(job: Json) -> list[list[float]]:
    """The audio task's attempts, and the stages between them. Each step waits for the previous one."""
    stages = sorted({(task["stage"], task["kind"]) for task in job["tasks"] if task["parent"] == "audio"})
    steps = []
    for index, attempt in enumerate(done(job, "audio")):
        steps.append([attempt])
        steps.extend(done(job, kind, stage) for stage, kind in stages[index : index + 1])
    return [[duration(attempt, transfer(attempt["bytes_in"], 1)) for attempt in step] for step in steps]


@dataclass
class Model:
    """The seconds that each task takes."""

    fetch: float
    prepare: float
    segments: list[float]
    audio: list[list[float]]
    join: float

    @classmethod
    def of(cls, job: Json) -> "Model":
        (fetch,) = done(job, "fetch")
        (prepare,) = done(job, "prepare")
        (join,) = done(job, "join")
        segments = done(job, "segment")
        reading = transfer(SOURCE_READS * fetch["bytes_in"] / len(segments), 1)
        origin_streams = 4 if fetch["bytes_in"] >= 64 << 20 else 1
        return cls(
            # The source is hashed and uploaded as it arrives.
            fetch=OVERHEAD + max(transfer(fetch["bytes_in"], origin_streams), fetch["cpu_ms"] / 1000),
            prepare=duration(prepare, transfer(prepare["bytes_in"], 1)),
            segments=[duration(segment, reading) for segment in segments],
            audio=audio_steps(job),
            join=duration(join, transfer(join["bytes_in"], STREAMS, len(segments))),
        )

    def seconds(self, slots: int) -> float:
        return self.fetch + self.prepare + self.parallel_seconds(slots) + self.join

    def parallel_seconds(self, slots: int) -> float:
        """As the scheduler: a free slot takes audio, else a run of segments, else half of the longest run."""
        unassigned = list(self.segments)
        runs: list[list[float]] = [[] for _ in range(slots)]
        steps = iter(self.audio)
        audio: list[float] = []
        idle = list(range(slots))
        # End time, slot, and whether it is audio.
        running: list[tuple[float, int, bool]] = []
        now = 0.0
        while True:
            if not audio and not any(is_audio for _, _, is_audio in running):
                audio = list(next(steps, []))
            sharing = len(idle)
            for slot in sorted(idle, key=lambda slot: not runs[slot]):
                is_audio = bool(audio) and not runs[slot]
                if not is_audio and not runs[slot]:
                    source = unassigned or max(runs, key=len)
                    count = min(ceil(len(source) / (sharing if unassigned else 2)), LONGEST_RUN)
                    runs[slot] = [source.pop() for _ in range(count)]
                    sharing -= 1
                if queue := audio if is_audio else runs[slot]:
                    idle.remove(slot)
                    heapq.heappush(running, (now + queue.pop(0), slot, is_audio))
            if not running:
                return now
            now, slot, _ = heapq.heappop(running)
            idle.append(slot)
