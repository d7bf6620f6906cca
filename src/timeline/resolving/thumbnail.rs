//! The frame that `thumbnail_time` selects.

use framelane_composition::output::Holds;
use framelane_composition::{Warning, WarningCode};

use crate::Timeline;

impl Timeline {
    /// The output frame that the thumbnail shows. `None`: it is chosen automatically.
    pub fn thumbnail_frame(&self) -> Option<u64> {
        let composition = &self.composition;
        let frame = composition.thumbnail_time?.frame_at(composition.frame_rate);
        let holds = composition.output_format.facts().holds;
        let frame = frame.saturating_sub(self.first).min(self.frames - 1);
        (!matches!(holds, Holds::Still | Holds::Sound)).then_some(frame)
    }

    pub(crate) fn clamped_thumbnail(&self) -> Option<Warning> {
        let time = self.composition.thumbnail_time?;
        self.thumbnail_frame()?;
        (self.last < time.frame_at(self.composition.frame_rate)).then(|| {
            let message =
                format!("thumbnail_time ({time}) is past the end; the last frame is used");
            Warning::of("thumbnail_time", WarningCode::Clamped, message)
        })
    }
}

#[cfg(test)]
mod tests {
    use framelane_composition::{Json, Limits, validate};
    use serde_json::json;

    use crate::testing::try_resolve;

    #[test]
    fn the_time_selects_a_frame_or_warns() {
        for (format, time, frame, code) in [
            ("mp4", None, None, None),
            ("mp4", Some(0.0), Some(0), None),
            ("gif", Some(1.99), Some(59), None),
            ("mp4", Some(2.0), Some(59), Some("clamped")),
            ("png", Some(9.0), None, Some("field_without_effect")),
            ("wav", Some(1.0), None, Some("field_without_effect")),
        ] {
            let body = json!({"output_format": format, "duration": 2, "thumbnail_time": time});
            let json = Json::parse(body.to_string().as_bytes()).unwrap();
            let (_, validated) = validate(&json, &Limits::default()).unwrap();
            let (timeline, resolved) = try_resolve(&body, Vec::new()).unwrap();
            assert_eq!(timeline.thumbnail_frame(), frame, "{body}");
            let warnings = validated.iter().chain(&resolved);
            let own = warnings.filter(|warning| warning.path == "thumbnail_time");
            let codes: Vec<&str> = own.map(|warning| &*warning.code).collect();
            assert_eq!(codes, Vec::from_iter(code), "{body}");
        }
    }
}
