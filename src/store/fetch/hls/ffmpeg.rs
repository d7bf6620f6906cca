//! Runs `FFmpeg` on an import's files, without a network or other files, and reads the timestamps of their packets.

use std::io::{self, BufRead as _, BufReader};
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;

use super::track::Container;
use super::unsupported;
use crate::fetch::FetchError;
use crate::fetch::pages::{Fence, on_path, start, tail};
use crate::fetch::progress::Meter;
use crate::landing::blocking;

const MEMORY_BYTES: u64 = 2 << 30;
/// Bytes that a file may have beyond a source's limit: the overhead of MPEG-TS, or a list of packets.
const SLACK_BYTES: u64 = 256 << 20;
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);
const MAX_STREAMS: usize = 32;
/// `FFmpeg` replaces a DTS that runs backwards by the previous one, or the next tick.
const MIN_STEP: f64 = 0.000_2;
/// Seconds between two packets from which the timestamps jump.
const MAX_GAP: f64 = 0.2;
const PACKETS_PER_LOSS: u64 = 20;
/// The options that select the first video stream and all audio streams.
pub(super) const ALL_STREAMS: &str = "-map 0:V:0? -map 0:a?";

pub(super) struct Ffmpeg<'a> {
    program: PathBuf,
    pub(super) directory: &'a Path,
    max_bytes: u64,
    meter: &'a dyn Meter,
}

/// The options that open `url`, and add `shift` seconds to its timestamps. No demuxer that opens other files is allowed.
pub(super) fn input(url: &str, container: Container, shift: f64) -> String {
    let format = match container {
        // Audio, or a keyframe, may come later than the default 5 s.
        Container::Ts => "-f mpegts -analyzeduration 120M -probesize 64M",
        Container::Mp4 => "-f mov",
        Container::PackedAudio => "-format_whitelist aac,mp3,ac3,eac3",
    };
    format!("-protocol_whitelist file,subfile,concat {format} -itsoffset {shift:.6} -i {url}")
}

/// What the packets of a stream show. Times are seconds.
#[derive(Debug, Clone, Default)]
pub(super) struct Stream {
    pub(super) is_video: bool,
    /// Its codec, and of audio its sample rate and channels.
    pub(super) format: String,
    pub(super) start: f64,
    pub(super) end: f64,
    pub(super) packets: u64,
    /// Seconds in which no packet plays.
    pub(super) gaps: f64,
    gap_count: u64,
    /// Packets whose timestamp runs backwards.
    pub(super) overlaps: u64,
    /// The duration of the second packet: the first may be trimmed.
    pub(super) packet_seconds: f64,
    tick: f64,
    pub(super) first_dts: f64,
    pub(super) last_dts: f64,
}

impl Stream {
    /// The seconds of its gaps, unless they are as frequent as with a variable frame rate.
    pub(super) fn lost_seconds(&self) -> f64 {
        if self.gap_count * PACKETS_PER_LOSS <= self.packets {
            self.gaps
        } else {
            0.0
        }
    }

    fn header(&mut self, name: &str, value: &str) -> Option<()> {
        match name {
            "tb" => {
                let (seconds, ticks) = value.split_once('/')?;
                self.tick = seconds.parse::<f64>().ok()? / ticks.parse::<f64>().ok()?;
            }
            "media_type" => self.is_video = value == "video",
            "codec_id" => self.format = format!("{value:.20}"),
            "sample_rate" => self.format += &format!(" at {value:.10} Hz"),
            "channel_layout_name" => self.format += &format!(" {value:.20}"),
            _ => {}
        }
        Some(())
    }

    fn packet(&mut self, [dts, pts, duration]: [i64; 3]) {
        // An absent PTS is the lowest integer.
        let [dts, pts, duration] =
            [dts, pts.max(dts), duration].map(|ticks| ticks as f64 * self.tick);
        let step = dts - self.last_dts;
        if self.packets == 0 {
            self.first_dts = dts;
            self.start = pts;
            self.end = pts + duration;
        } else {
            self.start = self.start.min(pts);
            self.end = self
                .end
                .max(pts + if duration > 0.0 { duration } else { step });
            self.overlaps += u64::from(step < MIN_STEP);
            if step > self.packet_seconds + MAX_GAP {
                self.gap_count += 1;
                self.gaps += step - self.packet_seconds;
            }
        }
        if self.packets < 2 {
            self.packet_seconds = duration;
        }
        self.packets += 1;
        self.last_dts = dts;
    }
}

impl<'a> Ffmpeg<'a> {
    /// `None`: it is not installed.
    pub(super) fn find(
        name: &str,
        directory: &'a Path,
        max_bytes: u64,
        meter: &'a dyn Meter,
    ) -> Option<Self> {
        Some(Self {
            program: on_path(name)?,
            directory,
            max_bytes,
            meter,
        })
    }

    /// Copies streams with their timestamps. The words of `inputs` and `output` are ours, never a playlist's.
    pub(super) async fn copy(&self, inputs: &str, output: &str) -> Result<(), FetchError> {
        let mut command = Command::new(&self.program);
        command
            .args(
                format!("-v error -y -copyts {inputs} -c copy -copyinkf {output}")
                    .split_whitespace(),
            )
            .env_clear()
            .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
            .current_dir(self.directory)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .kill_on_drop(true);
        let fence = Fence {
            port: None,
            directory: self.directory.to_owned(),
            file_bytes: self
                .max_bytes
                .saturating_add(self.max_bytes / 8 + SLACK_BYTES),
            memory_bytes: MEMORY_BYTES,
        };
        let started = start(command, fence).await;
        let (mut child, _group) = started
            .map_err(|error| FetchError::Storage(format!("failed to start ffmpeg: {error}")))?;
        let stderr = child.stderr.take();
        let mut ended = Box::pin(async { tokio::join!(tail(stderr), child.wait()) });
        let (log, status) = loop {
            self.meter.waiting();
            if let Ok(ended) = tokio::time::timeout(PROGRESS_INTERVAL, &mut ended).await {
                break ended;
            }
        };
        let status = status.map_err(|error| FetchError::from_io(&error))?;
        match status.signal() {
            _ if log.contains("No space left on device") => Err(FetchError::StorageFull),
            _ if status.success() => Ok(()),
            Some(libc::SIGXFSZ) => Err(FetchError::TooLarge(self.max_bytes)),
            Some(signal) => Err(FetchError::Connection(format!(
                "ffmpeg was killed by signal {signal}"
            ))),
            None => {
                let cause = log.lines().next().unwrap_or_default();
                let cause = cause
                    .split_once("] ")
                    .map_or(cause, |(_, text)| text)
                    .replace(char::is_control, " ");
                Err(unsupported(format!(
                    "has segments that ffmpeg cannot remux: {cause:.200}"
                )))
            }
        }
    }

    /// The streams of an [`input`] that `maps` selects.
    pub(super) async fn streams(&self, input: &str, maps: &str) -> Result<Vec<Stream>, FetchError> {
        self.copy(input, &format!("{maps} -f framecrc packets"))
            .await?;
        let file = self.directory.join("packets");
        blocking(move || Ok(read_packets(&file)))
            .await?
            .map_err(|error| FetchError::from_io(&error))
    }
}

fn read_packets(file: &Path) -> io::Result<Vec<Stream>> {
    let mut streams = vec![Stream::default(); MAX_STREAMS];
    for line in BufReader::new(std::fs::File::open(file)?).lines() {
        read_line(&line?, &mut streams);
    }
    streams.retain(|stream| !stream.format.is_empty());
    Ok(streams)
}

/// A header such as `#tb 0: 1/90000`, or a packet's stream, DTS, PTS and duration.
fn read_line(line: &str, streams: &mut [Stream]) -> Option<()> {
    if let Some(header) = line.strip_prefix('#') {
        let (name, rest) = header.split_once(' ')?;
        let (index, value) = rest.split_once(": ")?;
        return streams
            .get_mut(index.parse::<usize>().ok()?)?
            .header(name, value);
    }
    let mut fields = line
        .split(',')
        .map(|field| field.trim().parse::<i64>().ok());
    let mut next = || fields.next().flatten();
    streams
        .get_mut(usize::try_from(next()?).ok()?)?
        .packet([next()?, next()?, next()?]);
    Some(())
}
