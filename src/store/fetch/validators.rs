//! `ETag` and `Last-Modified` of URLs fetched before, so that an unchanged source is not downloaded twice (RFC 9110 §8.8,
//! RFC 9111 §4.3). URLs may hold tokens, so only their digests are stored.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use framelane_types::{Digest, ObjectRef};
use quick_cache::unsync::Cache;
use serde::{Deserialize, Serialize};

use super::answer::Answer;

/// URLs kept; of more, those that are seldom fetched are dropped.
const CAPACITY: usize = 2000;

/// Format of the file. Version 1 was a bare map with plain URLs as keys. Version 2 had this form, but may name a
/// file's first 64 KiB as the whole, so its URLs are downloaded again.
const VERSION: u32 = 3;

/// One URL's last download.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Known {
    /// Digest of the URL after redirects. The validators are valid for that URL alone.
    #[serde(default)]
    target: String,
    /// The server's `ETag`, as sent.
    pub(super) etag: Option<String>,
    /// The server's `Last-Modified`, as sent.
    pub(super) last_modified: Option<String>,
    /// What the bytes became.
    pub(super) object: ObjectRef,
    /// For an excerpt: the identity of the whole file, and the digest of the spans that it holds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) excerpt: Option<(Digest, Digest)>,
}

impl Known {
    /// Whether the validators came from `url`.
    pub(super) fn is_from(&self, url: &str) -> bool {
        self.target == url_digest(url)
    }

    /// Whether both came from the same URL with the same `ETag`.
    pub(super) fn is_version_of(&self, other: &Self) -> bool {
        (&self.target, &self.etag) == (&other.target, &other.etag)
    }

    /// Whether a 304 is about this version. Servers also send one for a file with an older date, so the date must match.
    pub(super) fn is_confirmed_by(&self, answer: &Answer) -> bool {
        // A server that compresses may weaken the tag of a 200 but not that of a 304.
        let opaque = |tag: &String| tag.trim_start_matches("W/").to_owned();
        match &self.etag {
            Some(etag) => answer
                .etag
                .as_ref()
                .is_none_or(|other| opaque(other) == opaque(etag)),
            None => answer.last_modified == self.last_modified,
        }
    }
}

#[derive(Serialize, Deserialize)]
struct Stored<K: Ord, V> {
    version: u32,
    urls: BTreeMap<K, V>,
}

/// Validators by URL, in memory and in one small file.
#[derive(Debug)]
pub(super) struct Validators {
    file: PathBuf,
    known: Mutex<Cache<String, Known>>,
}

impl Validators {
    /// Reads the file; one that is missing or unreadable counts as empty.
    pub(super) fn open(file: &Path) -> Self {
        let bytes = std::fs::read(file).unwrap_or_default();
        let mut known = Cache::new(CAPACITY);
        if let Ok(Stored {
            version: VERSION,
            urls,
        }) = serde_json::from_slice(&bytes)
        {
            for (url, entry) in urls {
                known.insert(url, entry);
            }
        } else if let Ok(urls) = serde_json::from_slice::<BTreeMap<String, Known>>(&bytes) {
            // Version 1 recorded neither redirects nor whether a date was weak, so only tags carry over.
            for (url, entry) in urls.into_iter().filter(|(_, entry)| entry.etag.is_some()) {
                let target = url_digest(&url);
                known.insert(target.clone(), Known { target, ..entry });
            }
            write(file, &known);
        }
        Self {
            file: file.to_owned(),
            known: Mutex::new(known),
        }
    }

    pub(super) fn get(&self, url: &str) -> Option<Known> {
        self.lock().get(&url_digest(url)).cloned()
    }

    /// Stores the validators of a download, if it may be reused.
    pub(super) fn store(&self, url: &str, answer: &Answer, object: &ObjectRef) {
        self.store_excerpt(url, answer, object, None);
    }

    /// The same with the field [`Known::excerpt`].
    pub(super) fn store_excerpt(
        &self,
        url: &str,
        answer: &Answer,
        object: &ObjectRef,
        excerpt: Option<(Digest, Digest)>,
    ) {
        let mut known = self.lock();
        if answer.is_reusable {
            let entry = Known {
                target: url_digest(answer.url.as_str()),
                etag: answer.etag.clone(),
                last_modified: answer.last_modified.clone(),
                object: object.clone(),
                excerpt,
            };
            known.insert(url_digest(url), entry);
        } else if known.remove(&url_digest(url)).is_none() {
            return;
        }
        write(&self.file, &known);
    }

    pub(super) fn forget(&self, url: &str) {
        self.lock().remove(&url_digest(url));
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Cache<String, Known>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn url_digest(url: &str) -> String {
    crate::digest(url.as_bytes()).to_string()
}

/// The file only saves downloads after a restart: failing to write it loses nothing.
fn write(file: &Path, known: &Cache<String, Known>) {
    let written = || {
        if let Some(directory) = file.parent() {
            std::fs::create_dir_all(directory)?;
        }
        let stored = Stored {
            version: VERSION,
            urls: known.iter().collect(),
        };
        let fresh = file.with_extension("new");
        std::fs::write(&fresh, serde_json::to_vec(&stored)?)?;
        std::fs::rename(&fresh, file)
    };
    if let Err(error) = written() {
        tracing::debug!(%error, "failed to store HTTP cache validators");
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn version_1_is_rewritten_without_its_urls_and_version_2_is_not_trusted() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("sources.json");
        let object = json!({"key": "sources/a", "sha256": vec![7; 32], "size": 3});
        let version_1 = json!({
            "http://a/?token": {"etag": "1", "last_modified": null, "object": object, "stored": 5},
            "http://b/?token": {"etag": null, "last_modified": "Tue, 01 Jul 2025 10:00:00 GMT", "object": object},
        });
        std::fs::write(&file, version_1.to_string()).unwrap();
        for validators in [Validators::open(&file), Validators::open(&file)] {
            assert!(
                validators
                    .get("http://a/?token")
                    .unwrap()
                    .is_from("http://a/?token")
            );
            assert_eq!(validators.get("http://b/?token"), None);
        }
        let url = url_digest("http://a/?token");
        let mut stored = json!({"version": 3, "urls": {
            &url: {"target": url, "etag": "1", "last_modified": null, "object": object},
        }});
        assert_eq!(std::fs::read_to_string(&file).unwrap(), stored.to_string());
        stored["version"] = 2.into();
        std::fs::write(&file, stored.to_string()).unwrap();
        assert_eq!(Validators::open(&file).get("http://a/?token"), None);
    }
}
