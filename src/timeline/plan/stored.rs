//! The plan as stored bytes: a mark, the format's version, then bincode. Three hours at 60 frames
//! a second stay under a megabyte where the rate is constant, under 8 MiB where no two steps are
//! alike.

use super::Plan;

/// Format of plans that this build writes and reads.
pub const VERSION: u32 = 39;
/// First bytes of a plan.
const MARK: [u8; 4] = *b"FLPL";
/// The largest plan that is read, and the most that reading one may allocate.
pub const MAX_BYTES: usize = 64 << 20;

/// Why stored bytes are not a plan.
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    /// They do not begin as a plan does.
    #[error("render plan has an invalid magic number")]
    Mark,
    /// Another build wrote them.
    #[error("render plan has unsupported format version {0}")]
    Version(u32),
    /// They are larger than any plan.
    #[error(
        "render plan of {0} bytes exceeds the limit of {MAX_BYTES} bytes when decoded; use fewer captions or sources"
    )]
    Size(usize),
    /// What follows the version is not a plan.
    #[error("render plan is corrupt")]
    Damaged(#[from] bincode::error::DecodeError),
    /// It cannot be written.
    #[error("failed to serialise the render plan")]
    Unwritable(#[from] bincode::error::EncodeError),
}

impl Plan {
    /// The bytes to store.
    ///
    /// # Errors
    /// [`PlanError::Unwritable`] or [`PlanError::Size`] when it is too large.
    pub fn to_bytes(&self) -> Result<Vec<u8>, PlanError> {
        let mut bytes = MARK.to_vec();
        bytes.extend_from_slice(&VERSION.to_le_bytes());
        let body = bincode::serde::encode_to_vec(self, bincode::config::standard())?;
        bytes.extend(body);
        // The decoder counts a one-byte varint as up to 16 bytes.
        if bytes.len() > MAX_BYTES / 16 && Self::from_bytes(&bytes).is_err() {
            return Err(PlanError::Size(bytes.len()));
        }
        Ok(bytes)
    }

    /// Reads what [`Plan::to_bytes`] wrote.
    ///
    /// # Errors
    /// [`PlanError`] when the bytes are damaged, too large or of another version.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, PlanError> {
        if bytes.len() > MAX_BYTES {
            return Err(PlanError::Size(bytes.len()));
        }
        let body = bytes.strip_prefix(&MARK).ok_or(PlanError::Mark)?;
        let (version, body) = body.split_first_chunk::<4>().ok_or(PlanError::Mark)?;
        let version = u32::from_le_bytes(*version);
        if version != VERSION {
            return Err(PlanError::Version(version));
        }
        let bounded = bincode::config::standard().with_limit::<MAX_BYTES>();
        let (plan, _) = bincode::serde::decode_from_slice(body, bounded)?;
        Ok(plan)
    }
}

#[cfg(test)]
mod tests {
    use framelane_types::{Digest, FrameRange, ObjectKey, ObjectRef};
    use serde_json::json;
    use sha2::{Digest as _, Sha256};

    use super::*;
    use crate::plan::{PlannedFont, Reuse};
    use crate::testing::{frames, picture, sound, try_resolve, video, with_sound};

    /// A plan with something of every kind in it.
    fn plan() -> Plan {
        let body = json!({"metadata": {"a": "b"}, "elements": [
            {"type": "text", "text": "a", "duration": 0.1, "font_url": "http://a.example/f",
             "motion": [{"type": "fade", "scope": "character", "spacing": 0.5}]},
            {"type": "image", "id": "i", "duration": 1, "source_url": "http://a.example/i", "width": "auto",
             "remove_background": true},
            {"type": "video", "source_url": "http://a.example/v", "out_point": 1, "z_rotation": 5,
             "x": {"of": "i"}, "motion_blur": true, "keyframes": {"filter_blur": [{"time": 0, "value": 2}]}},
            {"type": "audio", "source_url": "http://a.example/a", "audio_track": "eng", "visible": false},
            {"type": "audio", "source_url": "http://a.example/a", "audio_track": 0, "volume": 50, "id": "a"},
            {"type": "shape", "shape": "ellipse", "duration": 1, "backdrop_blur": 2, "z_index": 9,
             "fill": "radial-gradient(red, blue)", "trim_keyframes": [{"time": 0, "end": 0.5}]},
            {"type": "waveform", "audio_source": "a"},
            {"type": "scene", "duration": 1, "effects": [{"type": "glitch", "keyframes": {"intensity": [{"time": 0, "value": 2}]}}],
             "elements": [{"type": "box", "reflow": 0.2, "elements": [
                {"type": "shape", "qr": "a", "width": 90, "height": 90},
                {"type": "text", "counter": {"keyframes": {"value": [{"time": 0, "value": 2}]}}},
            ]}]},
        ]});
        let film = with_sound(video(64, 36, frames(0, 30, 60)), 2);
        let sources = vec![picture(4, 4), film, sound(3)];
        let (timeline, _) = try_resolve(&body, sources).expect("a test's sources");
        let object = ObjectRef {
            key: ObjectKey("sources/a".to_owned()),
            sha256: Digest([1; 32]),
            size: 5,
        };
        Plan {
            timeline,
            sources: vec![object.clone()],
            fonts: vec![PlannedFont {
                url: "http://a.example/f".to_owned(),
                object,
            }],
            segments: FrameRange::new(0, 30).into_iter().collect(),
            encoder_threads: 0,
            parallel_audio: false,
            reuse: Reuse::default(),
        }
    }

    /// Plans of another build are refused by their version alone: one that is read wrongly could render
    /// something else.
    #[test]
    fn another_format_has_another_version() {
        let digest = hex::encode(Sha256::digest(plan().to_bytes().expect("written")));
        assert_eq!(
            (VERSION, &*digest),
            (
                39,
                "b866560134dec6129b5543b4faf077d02498474d3594e17a009deb927b215af2"
            ),
            "the format has changed: raise VERSION, and keep this digest"
        );
    }

    #[test]
    fn plans_of_many_captions_are_small() {
        let caption = |from: u32, count: u32| {
            let words = (from..from + count)
                .map(|second| json!({"text": "words", "start": second, "end": second + 1}));
            let text = "words ".repeat(usize::try_from(count).expect("a few"));
            json!({
                "type": "text", "text": text, "time": from, "duration": count,
                "word_animation": {"style": "glow", "words": words.collect::<Vec<_>>()},
            })
        };
        let many = (0..400).map(|number| caption(number * 5, 5));
        for elements in [many.collect(), vec![caption(0, 1_600)]] {
            let (timeline, _) =
                try_resolve(&json!({"elements": elements}), Vec::new()).expect("texts");
            let plan = Plan {
                timeline,
                sources: Vec::new(),
                fonts: Vec::new(),
                segments: Vec::new(),
                encoder_threads: 0,
                parallel_audio: false,
                reuse: Reuse::default(),
            };
            let bytes = plan.to_bytes().expect("written").len();
            assert!(bytes < 256 << 10, "{bytes} bytes");
        }
    }

    #[test]
    fn a_three_hour_talk_with_a_cue_per_word_fits() {
        let time = |quarter: u32| {
            format!(
                "{}:{:02}.{:03}",
                quarter / 240,
                quarter / 4 % 60,
                quarter % 4 * 250
            )
        };
        let file: String = (0..43_200)
            .map(|n| format!("{n}\n{} --> {}\nword\n\n", time(n), time(n + 1)))
            .collect();
        let info = crate::subtitles::probe(file.as_bytes()).expect("captions");
        let text = json!({"type": "text", "captions_url": "http://a.example/a", "duration": 10_800, "word_animation": {"style": "glow"}});
        let (timeline, _) =
            try_resolve(&json!({"elements": [text]}), vec![info]).expect("a timeline");
        let bytes = Plan { timeline, ..plan() }.to_bytes().expect("written");
        assert_eq!(
            Plan::from_bytes(&bytes)
                .expect("read")
                .timeline
                .captions
                .len(),
            43_200
        );
    }

    #[test]
    fn what_was_written_is_read_and_all_else_is_refused() {
        let plan = plan();
        let bytes = plan.to_bytes().expect("written");
        assert_eq!(Plan::from_bytes(&bytes).expect("read"), plan);
        let mut other = bytes.clone();
        other[4] = 1;
        assert!(matches!(
            Plan::from_bytes(&other),
            Err(PlanError::Version(1))
        ));
        assert!(matches!(Plan::from_bytes(b"{}"), Err(PlanError::Mark)));
        for cut in [0, 3, 7, 8, bytes.len() / 2, bytes.len() - 1] {
            assert!(Plan::from_bytes(&bytes[..cut]).is_err(), "{cut} bytes");
        }
    }
}
