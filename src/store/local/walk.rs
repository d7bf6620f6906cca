//! Listing: the files below a directory as objects. It also removes the abandoned directories that it passes.

use std::fs;
use std::io;
use std::path::Path;
use std::time::SystemTime;

use framelane_types::{LogTime, ObjectKey};

use super::Shared;
use super::directories::unless_gone;
use crate::{Listed, StoreError, from_io};

impl Shared {
    pub(super) fn list(&self, prefix: &str) -> Result<Vec<Listed>, StoreError> {
        let directory = ObjectKey(prefix.trim_end_matches('/').to_owned());
        let mut found = Vec::new();
        self.walk(&self.path(&directory)?, &mut found)
            .map_err(from_io)?;
        Ok(found)
    }

    pub(super) fn children(&self, prefix: &str) -> Result<Vec<String>, StoreError> {
        let directory = ObjectKey(prefix.trim_end_matches('/').to_owned());
        let entries = unless_gone(fs::read_dir(self.path(&directory)?)).map_err(from_io)?;
        let mut names = Vec::new();
        for entry in entries.into_iter().flatten() {
            let entry = entry.map_err(from_io)?;
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                names.extend(entry.file_name().into_string());
            }
        }
        Ok(names)
    }

    fn walk(&self, directory: &Path, found: &mut Vec<Listed>) -> io::Result<()> {
        let Some(entries) = unless_gone(fs::read_dir(directory))? else {
            return Ok(());
        };
        for entry in entries {
            let entry = entry?;
            let path = entry.path();
            let Some(about) = unless_gone(entry.metadata())? else {
                continue;
            };
            if about.is_dir() {
                let before = found.len();
                self.walk(&path, found)?;
                if found.len() == before {
                    self.prune_if_abandoned(&path, &about);
                }
                continue;
            }
            let Some(key) = path.strip_prefix(&self.root).ok().and_then(Path::to_str) else {
                continue;
            };
            let since = about.modified()?.duration_since(SystemTime::UNIX_EPOCH);
            let millis = since.unwrap_or_default().as_millis();
            found.push(Listed {
                key: ObjectKey(key.to_owned()),
                size: about.len(),
                used_at: LogTime(u64::try_from(millis).unwrap_or(u64::MAX)),
            });
        }
        Ok(())
    }
}
