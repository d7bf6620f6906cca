//! What a server lets one composition ask for. The values are the operator's; the contract's
//! own ranges are in the schema tables.

use super::time::MediaTime;

/// Limits that validation and resolving hold a composition to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Limits {
    /// Elements in one composition.
    pub elements: usize,
    /// Length of the output.
    pub duration: MediaTime,
    /// Width times height of the canvas.
    pub pixels: u64,
    /// Output frames times pixels of the canvas.
    pub render_pixels: u64,
    /// Characters in one text.
    pub text_chars: usize,
    /// Entries in one `motion` or `effects` list.
    pub stacked: usize,
    /// Names of the buckets that a `destination` may name; `None`: any.
    pub destinations: Option<Vec<String>>,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            elements: 5000,
            duration: MediaTime::new(3 * 3600, 1),
            pixels: 33_177_600,
            render_pixels: 6_000_000_000_000,
            text_chars: 10_000,
            stacked: 100,
            destinations: Some(Vec::new()),
        }
    }
}

impl Limits {
    /// None at all: for requests that were accepted under the limits of their time.
    pub fn none() -> Self {
        Self {
            elements: usize::MAX,
            duration: MediaTime::new(i128::from(u32::MAX), 1),
            pixels: u64::MAX,
            render_pixels: u64::MAX,
            text_chars: usize::MAX,
            stacked: usize::MAX,
            destinations: None,
        }
    }

    /// Why an output of this size is too large, if it is.
    pub fn refuse_render(&self, frames: u64, width: u64, height: u64) -> Option<String> {
        let pixels = u128::from(frames) * u128::from(width) * u128::from(height);
        (pixels > u128::from(self.render_pixels)).then(|| {
            format!(
                "render is too large: {frames} frames of {width}x{height} total {pixels} pixels; the limit is {}",
                self.render_pixels
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{Json, validate};

    #[test]
    fn lists_are_limited_except_in_stored_requests() {
        let clip = |field: &str, kind| json!({"elements": [{"type": "video", "source_url": "http://a/", field: vec![json!({"type": kind}); 101]}]});
        let transitions = json!({"duration": 1, "transitions": vec![json!({"type": "fade", "duration": 1}); 20_001]});
        for (body, path, limit) in [
            (clip("motion", "fade"), "elements[0].motion", "100"),
            (clip("effects", "vhs"), "elements[0].effects", "100"),
            (transitions, "transitions", "20000"),
        ] {
            let json = Json::parse(body.to_string().as_bytes()).unwrap();
            let violations = validate(&json, &Limits::default()).unwrap_err();
            assert_eq!(violations[0].path, path);
            assert!(violations[0].message.ends_with(limit), "{violations:?}");
            assert!(validate(&json, &Limits::none()).is_ok(), "{path}");
        }
    }
}
