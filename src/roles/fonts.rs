//! The font files of this machine that the operator's settings lead to.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use crate::render::text::{FontPlaces, Library, TextEngine};
use crate::settings::Settings;

/// Finds the font files. Those that any server of this user has seen, and that have not changed, are not read again.
pub fn library(settings: &Settings) -> Library {
    let own = &settings.fonts.directory;
    let own = (!own.as_os_str().is_empty()).then_some(own.as_path());
    let cache = cache();
    let former = cache.as_deref().and_then(|cache| Library::load(cache).ok());
    let mut library = Library::find(&FontPlaces::new(own), &former.clone().unwrap_or_default());
    if let Some(cache) = cache.filter(|_| former.as_ref() != Some(&library)) {
        // Without it the files are read at the next start too.
        let _ = std::fs::create_dir_all(cache.parent().unwrap_or(&cache));
        let _ = library.save(&cache);
    }
    if let Some(own) = own.filter(|own| matches!(own.try_exists(), Ok(false))) {
        library
            .unusable
            .push((own.to_owned(), "fonts.directory does not exist".to_owned()));
    }
    library
}

/// Where this user's list of font files is.
fn cache() -> Option<PathBuf> {
    let named = std::env::var_os("XDG_CACHE_HOME").filter(|path| !path.is_empty());
    let home = || Some(PathBuf::from(std::env::var_os("HOME")?).join(".cache"));
    let directory = named.map(PathBuf::from).or_else(home)?;
    Some(directory.join("framelane/fonts.json"))
}

/// The families that compositions may name: the bundled ones and those of `library`, sorted.
pub fn families(library: Library) -> Vec<String> {
    TextEngine::with(&library.into()).known_families()
}

/// Finds the font files, writes the list for the server's workers and answers where it is. What cannot be used is logged.
pub(crate) fn list_for_workers(settings: &Settings, data_dir: &Path) -> Option<PathBuf> {
    let library = library(settings);
    for (path, why) in &library.unusable {
        tracing::warn!(path = %path.display(), why, "failed to load fonts");
    }
    let spare_directories = [PathBuf::from("/dev/shm"), std::env::temp_dir()];
    write_index(&library, data_dir, &spare_directories)
}

/// A file that lists `library`. A full data directory must not cost the node its fonts, which would also change its
/// fingerprint.
fn write_index(
    library: &Library,
    data_dir: &Path,
    spare_directories: &[PathBuf],
) -> Option<PathBuf> {
    let index = data_dir.join("fonts.json");
    let previous = Library::load(&index).ok();
    if previous.as_ref() == Some(library) {
        return Some(index);
    }
    let Err(error) = library.save(&index) else {
        return Some(index);
    };
    let spare = spare_directories.iter().find_map(|directory| {
        let mut builder = tempfile::Builder::new();
        let mut file = builder
            .prefix("framelane-fonts-")
            .tempfile_in(directory)
            .ok()?;
        file.write_all(&serde_json::to_vec(library).ok()?).ok()?;
        file.into_temp_path().keep().ok()
    });
    let path = index.display();
    match (&spare, &previous) {
        (Some(spare), _) => {
            tracing::warn!(%path, %error, "failed to write the font index: using {}", spare.display());
        }
        (None, Some(_)) => {
            tracing::warn!(%path, %error, "failed to write the font index: using the previous start's");
        }
        (None, None) => {
            tracing::warn!(%path, %error, "failed to write the font index: using only the bundled fonts");
        }
    }
    spare.or(previous.map(|_| index))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn library_of(name: &str) -> Library {
        let mut library = Library::default();
        library.unusable.push((name.into(), String::new()));
        library
    }

    #[test]
    fn a_full_data_directory_keeps_the_fonts() {
        let data = tempfile::tempdir().unwrap();
        let spare = tempfile::tempdir().unwrap();
        let listed = |name, spare: &[PathBuf]| {
            let index = write_index(&library_of(name), data.path(), spare)?;
            Some(Library::load(&index).unwrap())
        };
        let fill_disk = || {
            let written = data
                .path()
                .join(format!("fonts.{}.new", std::process::id()));
            let _ = std::fs::remove_file(&written);
            std::os::unix::fs::symlink("/dev/full", written).unwrap();
        };
        fill_disk();
        assert_eq!(listed("first", &[]), None);
        assert_eq!(data.path().read_dir().unwrap().count(), 0);
        assert_eq!(listed("first", &[]), Some(library_of("first")));

        let spare = [spare.path().to_owned()];
        for (name, spare, expected) in [
            ("first", &[][..], "first"),
            ("second", &spare, "second"),
            ("second", &[], "first"),
        ] {
            fill_disk();
            assert_eq!(listed(name, spare), Some(library_of(expected)));
        }
    }
}
