//! Reads ZIP archives with Python's `zipfile`, which shares no code with their writer.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use serde::Deserialize;

const SCRIPT: &str = "
import csv, hashlib, io, json, sys, zipfile
archive = zipfile.ZipFile(sys.argv[1])
manifest, *entries = archive.infolist()
assert manifest.filename == 'manifest.csv'
files = []
for entry in entries:
    assert entry.compress_type == zipfile.ZIP_STORED
    digest = hashlib.sha256()
    with archive.open(entry) as file:
        while chunk := file.read(1 << 20):
            digest.update(chunk)
    files.append({'name': entry.filename, 'sha256': digest.hexdigest()})
rows = csv.DictReader(io.TextIOWrapper(archive.open(manifest), 'utf-8-sig', newline=''))
json.dump({'files': files, 'rows': list(rows)}, sys.stdout)
";

/// The archive of a batch.
#[derive(Debug, Deserialize)]
pub struct Archive {
    files: Vec<File>,
    /// The manifest's rows.
    pub rows: Vec<serde_json::Value>,
}

#[derive(Debug, Deserialize)]
struct File {
    name: String,
    sha256: String,
}

impl Archive {
    /// As [`Self::open`].
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        let file = tempfile::NamedTempFile::new()?;
        std::fs::write(file.path(), bytes)?;
        Self::open(file.path())
    }

    /// Checks every CRC, and that the files are exactly those of the manifest, with their digests.
    pub fn open(path: &Path) -> Result<Self> {
        let output = Command::new("python3")
            .args(["-c", SCRIPT])
            .arg(path)
            .output()?;
        ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        let archive: Self = serde_json::from_slice(&output.stdout)?;
        let listed = Vec::from_iter(archive.rows.iter().filter(|row| row["render_url"] != ""));
        ensure!(listed.len() == archive.files.len(), "{archive:?}");
        for (row, file) in listed.into_iter().zip(&archive.files) {
            ensure!(
                row["render_url"] == file.name && row["render_sha256"] == file.sha256,
                "{file:?} is not the file of {row}"
            );
        }
        Ok(archive)
    }

    /// The names of the outputs.
    pub fn names(&self) -> Vec<&str> {
        self.files.iter().map(|file| file.name.as_str()).collect()
    }
}
