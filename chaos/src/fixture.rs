//! Test media that has the same properties with ffmpeg 5.1 to 8, and with builds that lack optional libraries.

use std::collections::HashSet;
use std::ffi::OsStr;
use std::path::PathBuf;
use std::sync::LazyLock;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::measure::{command, run};

/// A colour tag's names: as an output option, as an option of the `setparams` filter, and in ffprobe's output.
const COLOR_TAGS: [(&str, &str, &str); 4] = [
    ("-colorspace", "colorspace", "color_space"),
    ("-color_range", "range", "color_range"),
    ("-color_primaries", "color_primaries", "color_primaries"),
    ("-color_trc", "color_trc", "color_transfer"),
];

/// Encoders and filters that distributions' builds have, and that others, such as conda-forge's, may lack.
const OPTIONAL: [&str; 4] = ["libtheora", "libvorbis", "libwebp", "zscale"];

/// A bitstream filter for video that `setpts` has retimed. In ffmpeg 7.1, such frames have no duration, so that an MP4's
/// edit list ends before the last one. 5.1 needs none, and its filter would use the wrong time base.
pub(crate) fn frame_durations(encoders: &[&str], seconds: f64) -> Option<String> {
    let filter = format!("setts=pts=PTS:dts=DTS:duration='if(DURATION,DURATION,{seconds}/TB)'");
    (Build::select(encoders).ok()?.libavformat >= 60).then_some(filter)
}

/// Each ffmpeg on `PATH`.
static BUILDS: LazyLock<Vec<Build>> = LazyLock::new(|| {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path)
        .map(|directory| directory.join("ffmpeg"))
        .filter(|program| program.is_file())
        .filter_map(Build::probe)
        .collect()
});

struct Build {
    program: PathBuf,
    /// The names of its encoders and filters.
    components: HashSet<String>,
    /// The major version of its libavformat.
    libavformat: u32,
}

impl Build {
    fn probe(program: PathBuf) -> Option<Self> {
        let print = |option: &str| {
            let output = command(&program).arg(option).output().ok()?;
            String::from_utf8(output.stdout).ok()
        };
        let versions = print("-version")?;
        let (_, version) = versions.split_once("\nlibavformat")?;
        let lists = print("-encoders")? + &print("-filters")?;
        let names = lists
            .lines()
            .filter_map(|line| line.split_whitespace().nth(1));
        Some(Self {
            program,
            components: names.map(str::to_owned).collect(),
            libavformat: version.split('.').next()?.trim().parse().ok()?,
        })
    }

    /// The first build that has the optional components in `arguments`.
    fn select(arguments: &[impl AsRef<str>]) -> Result<&'static Self> {
        let needed: Vec<&str> = OPTIONAL
            .into_iter()
            .filter(|name| arguments.iter().any(|word| word.as_ref().contains(name)))
            .collect();
        BUILDS
            .iter()
            .find(|build| needed.iter().all(|name| build.components.contains(*name)))
            .with_context(|| format!("found no ffmpeg with {needed:?} on PATH; run .ci/setup test"))
    }
}

/// Whether the ffmpeg for these encoder options writes Matroska's `CodecDelay` as RFC 9559 defines it. 5.1 writes it
/// only for Opus, and leaves it out of the timestamps.
pub(crate) fn declares_codec_delay(encoders: &[&str]) -> bool {
    Build::select(encoders).is_ok_and(|build| build.libavformat >= 60)
}

/// An ffmpeg command that writes one file, its last argument.
#[derive(Debug)]
pub struct Fixture {
    /// The first ffmpeg on `PATH` that has the encoders and filters of the command.
    pub program: String,
    /// The arguments to run it with.
    pub arguments: Vec<String>,
    /// The file's expected ffprobe fields.
    tags: Vec<(&'static str, String)>,
}

impl Fixture {
    /// Adapts a command, so that its colour options tag the frames and leave their samples unchanged.
    ///
    /// Since 7.1, ffmpeg converts to `-colorspace` and `-color_range`, and ignores `-color_primaries` and `-color_trc`
    /// in favour of the frames' tags. So a last filter gives the frames the same tags.
    ///
    /// # Errors
    /// When no ffmpeg has an encoder or filter that the command names.
    pub fn new(arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> Result<Self> {
        let mut arguments: Vec<String> = arguments
            .into_iter()
            .map(|word| word.as_ref().to_string_lossy().into_owned())
            .collect();
        let mut parameters = Vec::new();
        let mut tags = Vec::new();
        for (option, parameter, field) in COLOR_TAGS {
            if let Some(value) = last_value(&mut arguments, option) {
                parameters.push(format!("{parameter}={value}"));
                tags.push((field, value.clone()));
            }
        }
        if !parameters.is_empty() {
            let filter = format!("setparams={}", parameters.join(":"));
            let is_complex = arguments.iter().any(|word| word == "-filter_complex");
            let option = if is_complex { "-filter_complex" } else { "-vf" };
            if let Some(filters) = last_value(&mut arguments, option) {
                *filters = format!("{filters},{filter}");
            } else {
                let file = arguments.len() - 1;
                arguments.splice(file..file, ["-vf".to_owned(), filter]);
            }
        }
        Ok(Self {
            program: Build::select(&arguments)?.program.display().to_string(),
            arguments,
            tags,
        })
    }

    /// Probes the written file.
    ///
    /// # Errors
    /// When it lacks a colour tag of the command.
    pub fn verify(&self) -> Result<()> {
        let Some(file) = self.arguments.last().filter(|_| !self.tags.is_empty()) else {
            return Ok(());
        };
        let output = command("ffprobe")
            .args("-v error -select_streams v:0 -show_streams -of json".split(' '))
            .arg(file)
            .output()
            .context("failed to run ffprobe")?;
        let probed: Value = serde_json::from_slice(&output.stdout)?;
        for (field, expected) in &self.tags {
            let found = &probed["streams"][0][field];
            ensure!(
                found == expected,
                "the fixture {file} has {field} {found} instead of {expected}: {:?}",
                self.arguments
            );
        }
        Ok(())
    }
}

/// Runs and verifies a [`Fixture`].
///
/// # Errors
/// When ffmpeg fails, or the file lacks a colour tag.
pub async fn write(arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> Result<()> {
    let fixture = Fixture::new(arguments)?;
    run(&fixture.program, &fixture.arguments).await?;
    tokio::task::spawn_blocking(move || fixture.verify()).await?
}

fn last_value<'a>(arguments: &'a mut [String], option: &str) -> Option<&'a mut String> {
    let index = arguments.iter().rposition(|word| word == option)?;
    arguments.get_mut(index + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn tags_leave_the_samples_unchanged_and_a_missing_one_is_an_error() -> Result<()> {
        let directory = tempfile::tempdir()?;
        let checksum = async |options: &str, name: &str| {
            let file = directory.path().join(name).display().to_string();
            let line = format!("-f lavfi -i testsrc2=64x64:d=0.1 {options}");
            write(line.split(' ').chain([&*file])).await?;
            run("ffmpeg", ["-i", &file, "-f", "md5", "-"]).await
        };
        let tags =
            "-colorspace bt2020nc -color_range pc -color_primaries bt2020 -color_trc smpte2084";
        assert_eq!(
            checksum(&format!("-qp 0 {tags}"), "tagged.mp4").await?,
            checksum("-qp 0", "plain.mp4").await?
        );
        let error = checksum("-c:v rawvideo -color_trc smpte2084", "raw.avi")
            .await
            .unwrap_err();
        assert!(error.to_string().contains("color_transfer null"), "{error}");
        Ok(())
    }
}
