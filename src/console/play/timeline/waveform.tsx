/** The waveform in an audio element's bar. The browser decodes the file; if it cannot, the bar stays plain. */
import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { type Element, asText } from "../document/composition";
import { contentOf, sourceOf } from "../state/sources";

/** Browsers decode a whole file at its own rate, which takes 23 MB a minute. */
const MAX_SECONDS = 900;
const SAMPLE_RATE = 8000;
const PEAKS_PER_SECOND = 50;
const COLUMNS = 600;

const decoded = new Map<string, Promise<number[]>>();

async function peaksOf(url: string): Promise<number[]> {
  const { kind, probe } = await sourceOf(url);
  if (kind !== "audio" || !probe?.duration || probe.duration > MAX_SECONDS) return [];
  const audio = await new OfflineAudioContext(1, 1, SAMPLE_RATE).decodeAudioData(await contentOf(url));
  const channels = Array.from({ length: audio.numberOfChannels }, (_, index) => audio.getChannelData(index));
  const step = SAMPLE_RATE / PEAKS_PER_SECOND;
  return Array.from({ length: audio.length / step }, (_, index) =>
    Math.max(0, ...channels.map((samples) => Math.max(...samples.subarray(index * step, (index + 1) * step)))),
  );
}

/** Shows `seconds` of the element, starting `from` seconds into it. */
export function Waveform({
  audio,
  from,
  seconds,
}: {
  audio: Element;
  from: number;
  seconds: number;
}): JSX.Element | null {
  const url = asText(audio.source_url);
  const [loaded, setLoaded] = useState<{ url: string; peaks: number[] }>();
  useEffect(() => {
    const request = new AbortController();
    if (!decoded.has(url))
      decoded.set(
        url,
        peaksOf(url).catch(() => []),
      );
    void decoded.get(url)?.then((peaks) => request.signal.aborted || setLoaded({ url, peaks }));
    return () => request.abort();
  }, [url]);
  const path = useMemo(() => {
    // Cuts would shift it.
    if (loaded?.url !== url || !loaded.peaks.length || (audio.keep ?? audio.remove ?? audio.remove_silence)) return "";
    const first = (Number(audio.in_point) || 0) * PEAKS_PER_SECOND;
    const period = audio.loop ? (Number(audio.out_point) * PEAKS_PER_SECOND || loaded.peaks.length) - first : Infinity;
    const rate = (Number(audio.speed) || 1) * PEAKS_PER_SECOND;
    const width = (seconds * rate) / COLUMNS;
    const heights = Array.from({ length: COLUMNS }, (_, column) => {
      const start = Math.max(0, first + ((from * rate + column * width) % period));
      const elapsed = ((column + 0.5) * seconds) / COLUMNS;
      const fade = Math.min(
        1,
        elapsed / Number(audio.fade_in_duration) || 1,
        (seconds - elapsed) / Number(audio.fade_out_duration) || 1,
      );
      return fade * Math.sqrt(Math.max(0, ...loaded.peaks.slice(start, start + width + 1)));
    });
    return `M0 0${heights.map((height) => `V-${height.toFixed(2)}h1`).join("")}V0`;
  }, [loaded, audio, from, seconds]);
  if (!path) return null;
  return (
    <svg class="waveform" viewBox={`0 -1 ${COLUMNS} 1`} preserveAspectRatio="none" aria-hidden="true">
      <path d={path} />
    </svg>
  );
}
