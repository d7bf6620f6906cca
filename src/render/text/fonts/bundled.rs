//! The fonts that are compiled into the program: the core set, which every build draws alike.

use std::sync::LazyLock;

use super::bundled_files::FILES;
use super::file::{Bytes, FaceInfo, describe};

/// The SHA-256 of each file, concatenated.
pub(super) const DIGESTS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/font-digests"));

/// Each face of the files, with its bytes.
pub(super) static FACES: LazyLock<Vec<(Bytes, FaceInfo)>> = LazyLock::new(|| {
    let files = FILES.iter().map(|file| Bytes::Bundled(file));
    files
        .flat_map(|bytes| {
            let faces = describe(bytes.as_ref());
            faces.into_iter().map(move |face| (bytes.clone(), face))
        })
        .collect()
});
