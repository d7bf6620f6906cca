//! Which local file each upload came from. Projects name uploads, not files, so this record lasts as long as they do.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// JSON Lines. The number is the format's version.
const FILE: &str = "mcp-uploads-1.jsonl";

/// A local file as it was when it was uploaded.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Version {
    pub(super) file: PathBuf,
    pub(super) size: u64,
    /// Seconds and nanoseconds.
    mtime: (i64, i64),
}

impl Version {
    /// `None`: it is not a regular file.
    pub(super) fn of(file: &Path) -> Option<Self> {
        let metadata = file.metadata().ok().filter(fs::Metadata::is_file)?;
        Some(Self {
            file: file.to_owned(),
            size: metadata.len(),
            mtime: (metadata.mtime(), metadata.mtime_nsec()),
        })
    }
}

/// Uploads by ID. Several processes may append to one file.
#[derive(Debug, Default)]
pub(super) struct Record {
    versions: BTreeMap<String, Version>,
    /// For reading and for appending, each with its own offset. `None`: the record ends with the process.
    file: Option<(File, File)>,
}

impl Record {
    pub(super) fn open(directory: &Path) -> io::Result<Self> {
        fs::create_dir_all(directory)?;
        let path = directory.join(FILE);
        let writer = File::options()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(&path)?;
        Ok(Self {
            versions: BTreeMap::new(),
            file: Some((File::open(path)?, writer)),
        })
    }

    /// All uploads, with those that other processes have added.
    pub(super) fn versions(&mut self) -> io::Result<&BTreeMap<String, Version>> {
        if let Some((reader, _)) = &mut self.file {
            let mut added = Vec::new();
            reader.read_to_end(&mut added)?;
            let lines = added.split(|byte| *byte == b'\n');
            self.versions
                .extend(lines.flat_map(serde_json::from_slice::<(String, Version)>));
        }
        Ok(&self.versions)
    }

    pub(super) fn add(&mut self, id: &str, version: Version) -> io::Result<()> {
        if let Some((_, writer)) = &mut self.file {
            // The leading newline ends a line that a crash has cut off.
            writer
                .write_all(format!("\n{}", serde_json::to_string(&(id, &version))?).as_bytes())?;
        }
        self.versions.insert(id.to_owned(), version);
        Ok(())
    }
}

/// The directory for the record of uploads to servers.
pub(super) fn state_directory() -> io::Result<PathBuf> {
    let absolute = |name: &str| {
        std::env::var_os(name)
            .map(PathBuf::from)
            .filter(|path| path.is_absolute())
    };
    let state = absolute("XDG_STATE_HOME").or_else(|| Some(absolute("HOME")?.join(".local/state")));
    Ok(state
        .ok_or_else(|| io::Error::other("neither XDG_STATE_HOME nor HOME is set"))?
        .join("framelane"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_1_opens_and_grows_after_a_torn_line() {
        let directory = tempfile::tempdir().unwrap();
        let stored = r#"
["upload_a",{"file":"/media/talk.mp4","size":7,"mtime":[8,9]}]
["upload_torn",{"fi"#;
        fs::write(directory.path().join("mcp-uploads-1.jsonl"), stored).unwrap();
        let version = Version {
            file: "/media/talk.mp4".into(),
            size: 7,
            mtime: (8, 9),
        };
        let open = || Record::open(directory.path()).unwrap();
        open().add("upload_b", version.clone()).unwrap();
        let expected = ["upload_a", "upload_b"].map(|id| (id.to_owned(), version.clone()));
        assert_eq!(open().versions().unwrap(), &BTreeMap::from(expected));
    }
}
