//! The share of a frame that has a marker's colour.

use anyhow::{Context as _, Result, ensure};
use chaos::claim::Rendered;
use chaos::measure::run;
use serde::Deserialize;

/// The frame rate of every case.
const FRAME_RATE: f64 = 10.0;
/// Less than a frame, in seconds.
const TIME_TOLERANCE: f64 = 0.01;
/// The codes by which encoding may change a channel. A filter spreads a secret to about half of that.
const CODE_TOLERANCE: u8 = 48;
/// Every second pixel of every second row is inspected.
const STEP: usize = 2;

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Marker {
    /// Any trace of blue, which nothing else in a case has in excess. So it is found within a dissolve.
    Secret,
    Black,
    Cyan,
    Green,
    Maroon,
    Red,
    White,
    Yellow,
}

impl Marker {
    fn matches(self, pixel: &[u8]) -> bool {
        let color: [u8; 3] = match self {
            Self::Secret => {
                return pixel[2].saturating_sub(pixel[0].max(pixel[1])) > CODE_TOLERANCE;
            }
            Self::Black => [0, 0, 0],
            Self::Cyan => [0, 255, 255],
            Self::Green => [0, 128, 0],
            Self::Maroon => [128, 0, 0],
            Self::Red => [255, 0, 0],
            Self::White => [255, 255, 255],
            Self::Yellow => [255, 255, 0],
        };
        let mut channels = pixel.iter().zip(color);
        channels.all(|(found, expected)| found.abs_diff(expected) <= CODE_TOLERANCE)
    }
}

/// Bounds on a marker's share of an area, in each frame of a time range.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Check {
    marker: Marker,
    /// In seconds.
    #[serde(default)]
    from: f64,
    /// In seconds, exclusive. The default is the output's end.
    to: Option<f64>,
    /// The left, top, right and bottom edge, in percent of the frame. The default is all of it.
    area: Option<[u32; 4]>,
    /// In percent of the area.
    min: Option<f64>,
    /// In percent of the area.
    max: Option<f64>,
}

/// The RGB frames of an output.
#[derive(Debug)]
pub(super) struct Video {
    width: u32,
    height: u32,
    frames: Vec<Vec<u8>>,
}

impl Video {
    pub(super) async fn decode(rendered: &Rendered) -> Result<Self> {
        let side = |name: &str| -> Result<u32> {
            let pixels = rendered.render["output"][name].as_u64();
            Ok(u32::try_from(pixels.context("the render has no size")?)?)
        };
        let width = side("width")?;
        let height = side("height")?;
        let file = rendered.file.display();
        let arguments = format!("-v error -i {file} -f rawvideo -pix_fmt rgb24 -");
        let raw = run("ffmpeg", arguments.split_whitespace()).await?;
        let frames = raw.chunks(usize::try_from(3 * width * height)?);
        Ok(Self {
            width,
            height,
            frames: frames.map(<[u8]>::to_vec).collect(),
        })
    }

    fn seconds(&self) -> f64 {
        self.frames.len() as f64 / FRAME_RATE
    }

    pub(super) fn verify_duration(&self, expected: f64) -> Result<()> {
        let seconds = self.seconds();
        ensure!(
            (seconds - expected).abs() < TIME_TOLERANCE,
            "the output lasts {seconds} s, not {expected} s"
        );
        Ok(())
    }

    pub(super) fn verify(&self, check: &Check) -> Result<()> {
        let seconds = self.seconds();
        let to = check.to.unwrap_or(seconds);
        ensure!(
            check.from < to && to < seconds + TIME_TOLERANCE,
            "an output of {seconds} s lacks frames for {check:?}"
        );
        let bounds = check.min.unwrap_or(0.0)..=check.max.unwrap_or(100.0);
        for (index, frame) in self.frames.iter().enumerate() {
            let time = index as f64 / FRAME_RATE;
            if (check.from..to).contains(&(time + TIME_TOLERANCE)) {
                let share = self.share(frame, check);
                ensure!(
                    bounds.contains(&share),
                    "the frame at {time} s has {share:.1} % for {check:?}"
                );
            }
        }
        Ok(())
    }

    /// In percent of the check's area.
    fn share(&self, frame: &[u8], check: &Check) -> f64 {
        let [left, top, right, bottom] = check.area.unwrap_or([0, 0, 100, 100]);
        let mut inspected = 0.0;
        let mut matching = 0.0;
        for y in (self.height * top / 100..self.height * bottom / 100).step_by(STEP) {
            for x in (self.width * left / 100..self.width * right / 100).step_by(STEP) {
                let offset = 3 * (y * self.width + x) as usize;
                inspected += 1.0;
                if check.marker.matches(&frame[offset..offset + 3]) {
                    matching += 1.0;
                }
            }
        }
        100.0 * matching / inspected
    }
}
