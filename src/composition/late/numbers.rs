//! Writes the numbers that the sources have decided into a request.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{LateRequest, Relation};
use crate::time::FrameRate;
use crate::{CanvasOrigin, Composition, Json, Limits, Violation, Warning, validate};

/// The numbers of a [`LateRequest`], in the order of its fields.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct LateNumbers {
    /// The format that is taken from `format_source`.
    pub format: Option<Format>,
    /// For each phrase, the offset from its clip's start, or with `until` the duration.
    pub seconds: Vec<f64>,
    /// The speed of each fitted clip.
    pub speeds: Vec<f64>,
    /// The seconds of each share. `None`: its element is invisible or an image.
    #[serde(default)]
    pub points: Vec<Option<f64>>,
}

/// A source's displayed size, and the frame rate that suits it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Format {
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// The output's frame rate.
    pub frame_rate: FrameRate,
    /// The length of an image's animation; 0 for a still, and `None` for a video.
    #[serde(default)]
    pub image_seconds: Option<f64>,
}

impl LateRequest {
    /// The composition with the `numbers` written out, and the warnings that the first validation did not give.
    ///
    /// # Errors
    /// The violations that the numbers reveal.
    pub fn validate(
        &self,
        numbers: &LateNumbers,
        limits: &Limits,
    ) -> Result<(Composition, Vec<Warning>), Vec<Violation>> {
        match validate(&Json::new(self.written(numbers)), limits) {
            Ok((mut composition, mut warnings)) => {
                if let Some(source) = self.fields.format_source
                    && Self::has_late_size(&self.json)
                {
                    composition.canvas_origin = CanvasOrigin::Source(source);
                }
                warnings.retain(|warning| !self.reported.contains(warning));
                Ok((composition, warnings))
            }
            Err(violations) => Err(violations
                .into_iter()
                .map(|violation| self.blame(violation))
                .collect()),
        }
    }

    /// Moves a violation of a field that the source has supplied to `format_source`.
    fn blame(&self, mut violation: Violation) -> Violation {
        let field = violation.path.as_str();
        if matches!(field, "width" | "height")
            && self.states("format_source")
            && !self.states(field)
        {
            violation.message = format!(
                "the source's {field} is unusable: {}; set width and height",
                violation.message
            );
            "format_source".clone_into(&mut violation.path);
        }
        violation
    }

    /// A late field without a number stays, so that validation rejects it.
    pub(crate) fn written(&self, numbers: &LateNumbers) -> Value {
        let mut request = self.json.clone();
        if let Some(format) = numbers
            .format
            .filter(|_| self.fields.format_source.is_some())
        {
            request["format_source"] = Value::Null;
            let aspect = f64::from(format.width) / f64::from(format.height);
            match (request["width"].as_f64(), request["height"].as_f64()) {
                (None, None) => {
                    request["width"] = format.width.into();
                    request["height"] = format.height.into();
                }
                (Some(width), None) => request["height"] = even(width / aspect).into(),
                (None, Some(height)) => request["width"] = even(height * aspect).into(),
                (Some(_), Some(_)) => {}
            }
            if !self.states("frame_rate") {
                let rate = format.frame_rate;
                request["frame_rate"] =
                    format!("{}/{}", rate.numerator(), rate.denominator()).into();
            }
            if let Some(seconds) = format.image_seconds.filter(|_| self.accepts_image) {
                write_image(&mut request, seconds);
            }
        }
        for (phrase, seconds) in self.fields.phrases.iter().zip(&numbers.seconds) {
            if let Some(time) = value_at(&mut request, &phrase.path) {
                // A numeric start would change the origin of the element's motions and words.
                *time = match phrase.relation {
                    Relation::Until => json!(seconds),
                    Relation::With | Relation::After => {
                        json!({"with": time[phrase.relation.name()], "offset": seconds})
                    }
                };
            }
        }
        for (fit, speed) in self.fields.fits.iter().zip(&numbers.speeds) {
            if let Some(element) = value_at(&mut request, &fit.path) {
                element["fit_speed"] = Value::Null;
                element["speed"] = speed.max(fit.min).min(fit.max).into();
            }
        }
        for (share, seconds) in self.fields.shares.iter().zip(&numbers.points) {
            if let Some(point) = value_at(&mut request, &share.path) {
                *point = json!(seconds);
            }
        }
        request
    }
}

/// Makes the only element of a task's `request` an image, whose animation lasts `seconds`.
fn write_image(request: &mut Value, mut seconds: f64) {
    if seconds == 0.0 {
        request["output_format"] = "png".into();
        request["alpha"] = Value::Null;
        seconds = 1.0;
    }
    if let Some(element) = value_at(request, "elements[0]") {
        element["type"] = "image".into();
        element["duration"] = seconds.into();
    }
}

/// The nearest length that 4:2:0 needs no padding for.
#[expect(
    clippy::cast_possible_truncation,
    reason = "it saturates, and is validated"
)]
fn even(pixels: f64) -> i32 {
    (2.0 * (pixels / 2.0).round()) as i32
}

fn value_at<'a>(request: &'a mut Value, path: &str) -> Option<&'a mut Value> {
    let mut steps = path.split(['[', ']', '.']).filter(|step| !step.is_empty());
    steps.try_fold(request, |value, step| match step.parse::<usize>() {
        Ok(index) => value.get_mut(index),
        Err(_) => value.get_mut(step),
    })
}
