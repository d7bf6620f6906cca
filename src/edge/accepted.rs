//! What answers show of an accepted request: all but its elements, so that what is remembered
//! of a render is small whatever its client sent.

use cluster::model::Digest;

use crate::composition::{Outline, Warning};
use crate::plan::RequestObject;

/// An accepted request in short.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct AcceptedRequest {
    /// The composition without its elements.
    pub(super) composition: Outline,
    /// `format_source` supplies the size, so that of `composition` is only the default.
    pub(super) has_late_size: bool,
    /// Warnings of validation.
    pub(super) warnings: Vec<Warning>,
    /// Base of the links in answers; empty: wherever the server that answers listens.
    pub(super) public_url: String,
}

impl AcceptedRequest {
    /// `request` in short, with the outline of its composition.
    pub(super) fn new(request: RequestObject, mut composition: Outline) -> Self {
        if let Some((_, key)) = &mut composition.destination {
            key.insert_str(0, &request.destination_prefix);
        }
        Self {
            composition,
            has_late_size: crate::composition::LateRequest::has_late_size(&request.composition),
            warnings: request.warnings,
            public_url: request.public_url,
        }
    }

    /// Identifies the object at its destination. A bucket has one name in the settings, whatever its endpoint, and
    /// validation leaves a key one spelling.
    pub(super) fn delivery_key(&self) -> Option<Digest> {
        let (bucket, key) = self.composition.destination.as_ref()?;
        Some(crate::store::digest(format!("{bucket}/{key}").as_bytes()))
    }

    /// Milliseconds of output as far as they were known when it was accepted; 0 where other sources decide.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a float is cast to the nearest number there is, and none of these is negative"
    )]
    pub(super) fn planned_millis(&self) -> u64 {
        (self.composition.planned_seconds * 1000.0) as u64
    }

    /// About how many bytes of memory it takes.
    pub(super) fn weight(&self) -> u64 {
        const ENTRY: usize = 64;
        let metadata = self
            .composition
            .metadata
            .iter()
            .map(|(key, value)| key.len() + value.len() + ENTRY);
        let warnings = self.warnings.iter().map(weight_of_warning);
        let bytes = size_of::<Self>()
            + self.public_url.len()
            + metadata.sum::<usize>()
            + warnings.sum::<usize>();
        u64::try_from(bytes).unwrap_or(u64::MAX)
    }
}

/// About how many bytes of memory a warning takes.
pub(super) fn weight_of_warning(warning: &Warning) -> usize {
    size_of::<Warning>() + warning.path.len() + warning.code.len() + warning.message.len()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn accepted(composition: Value) -> AcceptedRequest {
        let outline = crate::timeline::outline_of(&composition).expect("a composition");
        let request = RequestObject::new(composition);
        AcceptedRequest::new(request, outline)
    }

    #[test]
    fn a_large_request_is_small_in_short() {
        let text = "x".repeat(2 << 20);
        let element = json!({"type": "text", "text": text, "duration": 1.5});
        let large = accepted(json!({"elements": [element]}));
        assert_eq!(large.planned_millis(), 1500);
        assert!(large.weight() < 1024, "{}", large.weight());
        let labelled = accepted(json!({"metadata": {"note": "x".repeat(500)}}));
        assert!(labelled.weight() > large.weight() + 500);
    }
}
