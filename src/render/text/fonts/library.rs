//! Font files beside the bundled ones: found and checked once by the server, read by workers when a text needs them.

use std::collections::{HashMap, HashSet};
use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::UNIX_EPOCH;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::file::{Bytes, FaceInfo, Font, describe};
use super::unpack::{LARGEST, unpacked};

/// Where families lie below a data directory of the system or the user.
const OURS: &str = "framelane/fonts";
/// Debian's `fonts-noto-cjk`, below a data directory of the system. Exactly these: whatever else a machine has must not
/// change what it draws.
const EAST_ASIAN: [&str; 2] = [
    "fonts/opentype/noto/NotoSansCJK-Regular.ttc",
    "fonts/opentype/noto/NotoSansCJK-Bold.ttc",
];
const ENDINGS: [&str; 6] = ["ttf", "otf", "ttc", "otc", "woff", "woff2"];
/// Directories below one that is searched.
const DEPTH: usize = 4;
const MOST_FILES: usize = 10_000;

/// Font files that compositions may name families of.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Library {
    files: Vec<File>,
    /// Files that cannot be used, and why.
    pub unusable: Vec<(PathBuf, String)>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct File {
    path: PathBuf,
    /// Bytes, and when they last changed in nanoseconds: a file that has both is not read again to find it.
    stamp: (u64, u128),
    /// SHA-256 in hexadecimal.
    digest: String,
    faces: Vec<FaceInfo>,
}

/// A file that is read when it is first needed.
#[derive(Debug)]
pub(super) struct LazyFile {
    file: File,
    bytes: OnceLock<Result<Bytes, String>>,
}

/// Where families are looked for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FontPlaces {
    directories: Vec<PathBuf>,
    files: Vec<PathBuf>,
}

impl FontPlaces {
    /// The operator's `own` directory, then `framelane/fonts` in the data directories of the user and of the system.
    #[must_use]
    pub fn new(own: Option<&Path>) -> Self {
        let of_system = env::var_os("XDG_DATA_DIRS").filter(|paths| !paths.is_empty());
        let of_system = of_system.unwrap_or_else(|| "/usr/local/share:/usr/share".into());
        let of_system: Vec<_> = env::split_paths(&of_system).collect();
        let ours = of_user().into_iter().chain(of_system.clone());
        let ours = ours.map(|data| data.join(OURS));
        let east_asian = |data: &PathBuf| EAST_ASIAN.map(|file| data.join(file));
        let own = own.and_then(|own| std::path::absolute(own).ok());
        let places = own.into_iter().chain(ours);
        Self {
            directories: places.filter(|path| path.is_absolute()).collect(),
            files: of_system.iter().flat_map(east_asian).collect(),
        }
    }

    /// One directory, and nothing of the system.
    #[cfg(test)]
    pub(crate) fn only(directory: &Path) -> Self {
        Self {
            directories: vec![directory.to_owned()],
            files: Vec::new(),
        }
    }

    /// Where a user's own fonts go.
    #[must_use]
    pub fn of_user() -> Option<PathBuf> {
        Some(of_user()?.join(OURS))
    }
}

fn of_user() -> Option<PathBuf> {
    let named = env::var_os("XDG_DATA_HOME").filter(|path| !path.is_empty());
    let home = || Some(PathBuf::from(env::var_os("HOME")?).join(".local/share"));
    named.map(PathBuf::from).or_else(home)
}

impl Library {
    /// Reads every font file in `places`, except for those that have not changed since `former`. What cannot be read or
    /// used is listed, and no error: the other fonts serve.
    #[must_use]
    pub fn find(places: &FontPlaces, former: &Self) -> Self {
        let mut library = Self::default();
        let mut known = HashSet::new();
        let former = former.files.iter().map(|file| (file.path.as_path(), file));
        let former: HashMap<_, _> = former.collect();
        for directory in &places.directories {
            let mut found = Vec::new();
            library.search(directory, DEPTH, &mut found);
            library.add(&found, &former, &mut known);
        }
        let files = places.files.iter().filter(|file| file.is_file());
        library.add(&files.cloned().collect::<Vec<_>>(), &former, &mut known);
        library
    }

    /// The families in one font file.
    ///
    /// # Errors
    /// Why it cannot be used.
    pub fn families_of(path: &Path) -> Result<Vec<String>, String> {
        let file = File::read(path)?;
        let mut families: Vec<_> = file.faces.into_iter().map(|face| face.family).collect();
        families.sort();
        families.dedup();
        Ok(families)
    }

    /// The one in a file that [`Self::save`] wrote.
    ///
    /// # Errors
    /// When it cannot be read, or is no such file.
    pub fn load(index: &Path) -> std::io::Result<Self> {
        Ok(serde_json::from_slice(&fs::read(index)?)?)
    }

    /// Writes down what was found, for workers.
    ///
    /// # Errors
    /// When `index` cannot be written.
    pub fn save(&self, index: &Path) -> std::io::Result<()> {
        let written = index.with_extension(format!("{}.new", std::process::id()));
        fs::write(&written, serde_json::to_vec(self)?).inspect_err(|_| {
            let _ = fs::remove_file(&written);
        })?;
        fs::rename(written, index)
    }

    /// The files that fonts are read from.
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        self.files.iter().map(|file| file.path.as_path())
    }

    /// Every face with its file.
    pub fn faces(&self) -> impl Iterator<Item = (&Path, &FaceInfo)> {
        let files = self.files.iter();
        files.flat_map(|file| file.faces.iter().map(|face| (file.path.as_path(), face)))
    }

    /// The digests of all files, in the order that decides between equal faces.
    pub(super) fn digests(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|file| file.digest.as_str())
    }

    pub(super) fn lazy(self) -> impl Iterator<Item = Arc<LazyFile>> {
        self.files.into_iter().map(|file| {
            Arc::new(LazyFile {
                file,
                bytes: OnceLock::new(),
            })
        })
    }

    fn search(&mut self, directory: &Path, depth: usize, found: &mut Vec<PathBuf>) {
        let entries = match fs::read_dir(directory) {
            Ok(entries) => entries,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return,
            Err(error) => {
                self.unusable
                    .push((directory.to_owned(), error.to_string()));
                return;
            }
        };
        for path in entries.flatten().map(|entry| entry.path()) {
            if path.is_dir() && depth > 0 {
                self.search(&path, depth - 1, found);
            } else if is_font(&path) && found.len() < MOST_FILES {
                found.push(path);
            }
        }
    }

    /// Adds what is in `paths`. Which of two equal faces is used depends on what is in them, not on their names.
    fn add(
        &mut self,
        paths: &[PathBuf],
        former: &HashMap<&Path, &File>,
        known: &mut HashSet<String>,
    ) {
        let mut files = Vec::new();
        for path in paths {
            let former = former.get(path.as_path());
            let same = former.filter(|former| stamp(path).is_ok_and(|stamp| stamp == former.stamp));
            let file = same.map_or_else(|| File::read(path), |same| Ok(File::clone(same)));
            match file {
                Ok(file) => files.push(file),
                Err(why) => self.unusable.push((path.clone(), why)),
            }
        }
        files.sort_by(|a, b| a.digest.cmp(&b.digest));
        files.retain(|file| known.insert(file.digest.clone()));
        self.files.extend(files);
        self.unusable.sort();
    }
}

impl File {
    fn read(path: &Path) -> Result<Self, String> {
        let stamp = stamp(path)?;
        let bytes = read(path)?;
        let digest = hex::encode(Sha256::digest(&bytes));
        let bytes = Bytes::Read(Arc::new(unpacked(bytes)?));
        let mut faces = describe(bytes.as_ref());
        faces.retain(|face| {
            !face.family.is_empty() && Font::open(&bytes, face.index, face.weights.0).is_some()
        });
        if faces.is_empty() {
            return Err("the file is truncated or has no named face with glyphs".to_owned());
        }
        Ok(Self {
            path: path.to_owned(),
            stamp,
            digest,
            faces,
        })
    }
}

impl LazyFile {
    pub(super) fn faces(&self) -> &[FaceInfo] {
        &self.file.faces
    }

    /// What is in the file: the same as when it was found.
    pub(super) fn bytes(&self) -> Result<Bytes, String> {
        let read = || {
            let path = self.file.path.display();
            let bytes = read(&self.file.path).map_err(|why| format!("`{path}`: {why}"))?;
            if hex::encode(Sha256::digest(&bytes)) != self.file.digest {
                return Err(format!("`{path}` has changed since this server started"));
            }
            let bytes = unpacked(bytes).map_err(|why| format!("`{path}`: {why}"))?;
            Ok(Bytes::Read(Arc::new(bytes)))
        };
        self.bytes.get_or_init(read).clone()
    }
}

fn stamp(path: &Path) -> Result<(u64, u128), String> {
    let words = |error: std::io::Error| error.to_string();
    let metadata = fs::metadata(path).map_err(words)?;
    let changed = metadata.modified().map_err(words)?;
    let changed = changed.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok((metadata.len(), changed.as_nanos()))
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    let length = fs::metadata(path).map_err(|error| error.to_string())?.len();
    if length > LARGEST {
        return Err(format!(
            "the file is {length} bytes; the maximum is {LARGEST}"
        ));
    }
    fs::read(path).map_err(|error| error.to_string())
}

/// Whether a file is called like a font.
#[must_use]
pub fn is_font(path: &Path) -> bool {
    let ending = path.extension().and_then(|ending| ending.to_str());
    ending.is_some_and(|ending| {
        ENDINGS
            .iter()
            .any(|known| known.eq_ignore_ascii_case(ending))
    })
}
