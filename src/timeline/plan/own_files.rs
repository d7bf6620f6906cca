//! Sources that are files of the workspace's earlier renders. The edge verifies their links when it accepts a request, and
//! a node then copies them from the store instead of downloading them.

use framelane_types::ObjectRef;
use serde::{Deserialize, Serialize};

/// No client can give an import this scheme.
const IMPORT_PREFIX: &str = "own-file-1:";

/// The file behind a verified link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnFile {
    /// The ID of the render that made it.
    pub render: String,
    /// The name in its link.
    pub filename: String,
    /// `None`: it was purged, or has expired.
    pub object: Option<ObjectRef>,
}

impl OwnFile {
    /// What an import or a probe of `url` stores as its URL.
    pub fn as_import(&self, url: &str) -> String {
        format!("{IMPORT_PREFIX}{}", serde_json::json!((url, self)))
    }

    /// The client's URL and the file in what an import or a probe has `stored`.
    pub fn of_import(stored: &str) -> (String, Option<Self>) {
        let json = stored.strip_prefix(IMPORT_PREFIX);
        json.and_then(|json| serde_json::from_str(json).ok())
            .unwrap_or_else(|| (stored.to_owned(), None))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::RequestObject;

    const FILE: &str = r#"{"render":"render_01ARZ3NDEKTSV4RRFFQ69G5FAV","filename":"a.mp4","object":{"key":"jobs/a","sha256":[1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1],"size":5}}"#;

    #[test]
    fn the_stored_forms_of_level_21_are_read_and_written() {
        let plain = r#"{"version":1,"composition":{},"warnings":[],"public_url":""}"#;
        let stored = plain.replace(
            r#"""}"#,
            &format!(r#""","own_files":{{"http://a/b":{FILE}}}}}"#),
        );
        let request = RequestObject::from_bytes(stored.as_bytes()).unwrap();
        assert_eq!(request.to_bytes(), stored);
        assert!(request.clone().purged().own_files.is_empty());

        let file = &request.own_files["http://a/b"];
        let import = format!(r#"own-file-1:["http://a/b",{FILE}]"#);
        assert_eq!(file.as_import("http://a/b"), import);
        assert_eq!(
            OwnFile::of_import(&import),
            ("http://a/b".to_owned(), Some(file.clone()))
        );
        assert_eq!(OwnFile::of_import("http://a/b").1, None);
    }
}
