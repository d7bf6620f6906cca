//! The request object: what the edge stores of an accepted `POST /v1/renders` before any
//! command names it, and what prepare and every later answer about the render read.

use std::collections::BTreeMap;

use bytes::Bytes;
use framelane_composition::{Composition, LateRequest, Warning};
use serde::{Deserialize, Serialize};

use super::OwnFile;

/// An accepted request. Stored as JSON.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RequestObject {
    /// Format of this object; readers refuse others.
    pub version: u32,
    /// The client's body as sent, in canonical form.
    pub composition: serde_json::Value,
    /// Warnings of validation.
    pub warnings: Vec<Warning>,
    /// Base of the links this render's answers hold, without a slash at the end; empty:
    /// wherever the server that answers listens.
    pub public_url: String,
    /// What the server puts before the composition's `destination.s3.key`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub destination_prefix: String,
    /// The result is the transcript of the composition's captions, and the audio of its speech if it has any.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_transcription: bool,
    /// It is the preview of a window, which only lists its failures.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_preview: bool,
    /// The `width` of a window's preview, which gives a scale only once the canvas is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview_width: Option<u32>,
    /// The source of this task may be [an image](LateRequest::accept_image).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accepts_image: bool,
    /// The sources that are files of earlier renders, by URL. Links that are absent are downloaded.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub own_files: BTreeMap<String, OwnFile>,
}

/// Why stored bytes are not a request object.
#[derive(Debug, thiserror::Error)]
pub enum RequestObjectError {
    /// They are not the JSON of one.
    #[error("stored request is corrupt")]
    Damaged(#[from] serde_json::Error),
    /// A newer build wrote them.
    #[error("stored request has unsupported format version {0}")]
    Version(u32),
}

impl RequestObject {
    /// The format this build writes.
    pub const VERSION: u32 = 1;
    /// The format of a purged request, whose composition has only what an `Outline` needs. It cannot be rendered.
    pub const PURGED: u32 = 2;

    /// A request for a plain render of `composition`, in the format this build writes.
    pub fn new(composition: serde_json::Value) -> Self {
        Self {
            version: Self::VERSION,
            composition,
            warnings: Vec::new(),
            public_url: String::new(),
            destination_prefix: String::new(),
            is_transcription: false,
            is_preview: false,
            preview_width: None,
            accepts_image: false,
            own_files: BTreeMap::new(),
        }
    }

    /// This request without its elements' content and its URLs. Its outline stays the same, but for `planned_seconds` and
    /// `provider_characters`.
    #[must_use]
    pub fn purged(mut self) -> Self {
        const KEPT: [&str; 8] = [
            "width",
            "height",
            "duration",
            "window",
            "frame_rate",
            "output_format",
            "metadata",
            "destination",
        ];
        let elements =
            crate::outline_of(&self.composition).map_or(0, |outline| outline.element_count);
        if let Some(fields) = self.composition.as_object_mut() {
            let has_format_source = fields.get("format_source").is_some_and(|id| !id.is_null());
            // A relative duration names an element.
            fields.retain(|name, value| {
                KEPT.contains(&name.as_str()) && !(name == "duration" && value.is_object())
            });
            if has_format_source {
                fields.insert("format_source".to_owned(), "purged".into());
            }
            fields.insert(
                "elements".to_owned(),
                vec![serde_json::json!({"type": "text"}); elements].into(),
            );
        }
        Self {
            version: Self::PURGED,
            preview_width: None,
            accepts_image: false,
            own_files: BTreeMap::new(),
            ..self
        }
    }

    /// Like [`Self::from_bytes`], but also reads a purged request.
    ///
    /// # Errors
    /// [`RequestObjectError`] when the bytes are damaged or of another version.
    pub fn from_bytes_or_purged(bytes: &[u8]) -> Result<Self, RequestObjectError> {
        match Self::from_bytes(bytes) {
            Err(RequestObjectError::Version(Self::PURGED)) => Ok(serde_json::from_slice(bytes)?),
            read => read,
        }
    }

    /// The bytes to store.
    pub fn to_bytes(&self) -> Bytes {
        Bytes::from(serde_json::to_vec(self).expect("strings and JSON values always serialise"))
    }

    /// Applies `preview_width` and `accepts_image` to the validation of this request.
    pub fn apply_options(&self, late: &mut LateRequest, stand_in: &mut Composition) {
        late.preview_width = self.preview_width;
        if self.accepts_image {
            late.accept_image(stand_in);
        }
    }

    /// Reads what [`RequestObject::to_bytes`] wrote.
    ///
    /// # Errors
    /// [`RequestObjectError`] when the bytes are damaged or of another version.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, RequestObjectError> {
        let object: Self = serde_json::from_slice(bytes)?;
        if object.version != Self::VERSION {
            return Err(RequestObjectError::Version(object.version));
        }
        Ok(object)
    }
}

#[cfg(test)]
mod tests {
    use framelane_composition::{Json, Limits, validate_remove_background, validate_request};

    use super::*;

    #[test]
    fn what_was_written_is_read_and_other_versions_are_refused() {
        let mut object = RequestObject {
            public_url: "http://127.0.0.1:8080".to_owned(),
            ..RequestObject::new(serde_json::json!({"elements": []}))
        };
        let read = RequestObject::from_bytes(&object.to_bytes()).expect("its own bytes");
        assert_eq!(read, object);
        object.version = 2;
        assert!(matches!(
            RequestObject::from_bytes(&object.to_bytes()),
            Err(RequestObjectError::Version(2))
        ));
    }

    #[test]
    fn a_purged_request_keeps_its_outline_and_nothing_else() {
        const VERSION_1: &str = r#"{"version":1,"composition":{"width":64,"height":36,"duration":{"until":"secret"},
            "frame_rate":"30000/1001","metadata":{"order":"7"},"webhook_url":"https://a.example/?secret",
            "elements":[{"type":"video","id":"secret","source_url":"https://a.example/?secret"}]},"warnings":[],"public_url":""}"#;
        const VERSION_2: &str = r#"{"version":2,"composition":{"width":64,"height":36,"frame_rate":"30000/1001","metadata":{"order":"7"},"elements":[{"type":"text"}]},"warnings":[],"public_url":""}"#;
        let request = RequestObject::from_bytes(VERSION_1.as_bytes()).unwrap();
        assert_eq!(request.clone().purged().to_bytes(), VERSION_2);
        let purged = RequestObject::from_bytes_or_purged(VERSION_2.as_bytes()).unwrap();
        assert_eq!(
            crate::outline_of(&purged.composition),
            crate::outline_of(&request.composition)
        );
    }

    fn with_options(stored: &RequestObject) -> (LateRequest, Composition) {
        let task = Json::new(serde_json::json!({"source_url": "http://a.example/a"}));
        let request = Json::new(validate_remove_background(&task).unwrap());
        let validated = validate_request(&request, &Limits::default()).unwrap();
        let (mut late, mut stand_in) = (validated.late.unwrap(), validated.composition);
        stored.apply_options(&mut late, &mut stand_in);
        (late, stand_in)
    }

    #[test]
    fn a_stored_preview_keeps_its_failures() {
        const STORED: &str = concat!(
            r#"{"version":1,"composition":{},"warnings":[{"path":"elements[0]","code":"text_too_long","message":"m","#,
            r#""fails":true}],"public_url":"","is_preview":true}"#
        );
        let request = RequestObject::from_bytes(STORED.as_bytes()).unwrap();
        assert!(request.is_preview && request.warnings[0].fails);
        assert_eq!(request.to_bytes(), STORED);
    }

    #[test]
    fn a_stored_task_that_accepts_an_image_is_read() {
        const STORED: &str =
            r#"{"version":1,"composition":{},"warnings":[],"public_url":"","accepts_image":true}"#;
        let request = RequestObject::from_bytes(STORED.as_bytes()).unwrap();
        assert_eq!(request.to_bytes(), STORED);
        let accepts = |stored: &RequestObject| {
            with_options(stored)
                .1
                .has_media_element("http://a.example/a")
        };
        let plain = RequestObject::new(serde_json::json!({}));
        assert_eq!([accepts(&request), accepts(&plain)], [true, false]);
    }

    #[test]
    fn a_stored_format_source_and_preview_width_are_read() {
        const STORED: &str = r#"{"version":1,"composition":{"format_source":"secret"},"warnings":[],"public_url":"","preview_width":480}"#;
        const PURGED: &str = r#"{"version":2,"composition":{"format_source":"purged","elements":[]},"warnings":[],"public_url":""}"#;
        let request = RequestObject::from_bytes(STORED.as_bytes()).unwrap();
        assert_eq!(with_options(&request).0.preview_width, Some(480));
        assert_eq!(request.to_bytes(), STORED);
        assert_eq!(request.purged().to_bytes(), PURGED);
    }
}
