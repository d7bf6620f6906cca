//! How full the disk may become, and by what. Uploads, imports and fetched sources stop first, so
//! that one client's files never take the space of everybody's renders; renders stop next, so
//! that the log and what ends work always have some.

use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use framelane_types::ObjectKey;
use framelane_types::disk_space::DiskSpace;

use super::keys::COMPOSITION;
use super::landing::blocking;
use super::{StoreError, from_io};

/// On a large disk the marks are these, in bytes, whatever the percentage.
const MOST_FOR_SOURCES: u64 = 64 << 30;
const MOST_FOR_RENDERS: u64 = 16 << 30;

/// Between two looks at the disk; what is admitted in between is counted.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// Directories that are measured in one step.
const STEP: usize = 256;

/// What bytes are for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Uploads, imports and fetched sources.
    Source,
    /// Requests of the workspace that keeps most. They stop a little before rendering does, so
    /// that there is room for others' renders.
    LastShare,
    /// What renders make: plans, segments, sound, artifacts. Also the bodies of events: one that
    /// is not kept is made again.
    Render,
    /// What clients ask for. Goes on a little longer than rendering, so that on a disk that one
    /// workspace filled the others are still let in and wait for room.
    Request,
    /// Small things of the server's own, such as probes of the store.
    Record,
}

impl Purpose {
    /// What an object is for, by its key.
    pub fn of(key: &ObjectKey) -> Self {
        match key.0.split('/').next() {
            Some("jobs") if key.0.ends_with(COMPOSITION) => Self::Request,
            Some("projects" | "batches") => Self::Request,
            Some("jobs" | "webhooks") => Self::Render,
            Some("uploads" | "sources" | "segments") => Self::Source,
            _ => Self::Record,
        }
    }
}

type Look = Box<dyn Fn() -> io::Result<DiskSpace> + Send + Sync>;

/// The marks of one disk.
pub struct Marks {
    look: Look,
    sources_percent: u8,
    renders_percent: u8,
    seen: Mutex<Seen>,
    /// Bytes on the disk that are not the store's, once they are measured.
    others: OnceLock<u64>,
}

#[derive(Default)]
struct Seen {
    at: Option<Instant>,
    /// `None` where the system does not report it.
    space: Option<DiskSpace>,
}

impl std::fmt::Debug for Marks {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Marks")
            .field("sources_percent", &self.sources_percent)
            .field("renders_percent", &self.renders_percent)
            .finish_non_exhaustive()
    }
}

impl Marks {
    /// The marks of the disk that holds `directory`, in percent of what the server can use of it; 0: none.
    pub fn new(directory: &Path, sources_percent: u8, renders_percent: u8) -> Self {
        let directory = directory.to_owned();
        Self::looking(
            Box::new(move || DiskSpace::of(&directory)),
            sources_percent,
            renders_percent,
        )
    }

    /// Like [`Marks::new`], with free space reported by `look`.
    pub fn looking(look: Look, sources_percent: u8, renders_percent: u8) -> Self {
        Self {
            look,
            sources_percent,
            renders_percent,
            seen: Mutex::default(),
            others: OnceLock::new(),
        }
    }

    /// Takes `bytes` into account that are about to be written.
    ///
    /// # Errors
    /// [`StoreError::Full`] when there is no room for them above the mark of their purpose.
    pub fn admit(&self, purpose: Purpose, bytes: u64) -> Result<(), StoreError> {
        let mut seen = self.seen();
        let left = self.left(&seen, purpose, bytes)?;
        if let Some(space) = &mut seen.space {
            space.available = left;
        }
        Ok(())
    }

    /// Whether there is room for `bytes` now. Nothing is taken into account: they may come much
    /// later, or never.
    ///
    /// # Errors
    /// As [`Marks::admit`].
    pub fn check(&self, purpose: Purpose, bytes: u64) -> Result<(), StoreError> {
        self.left(&self.seen(), purpose, bytes).map(drop)
    }

    /// The disk as of the last look, which is not old.
    fn seen(&self) -> std::sync::MutexGuard<'_, Seen> {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        if seen.at.is_none_or(|at| at.elapsed() >= LOOK_EVERY) {
            *seen = Seen {
                at: Some(Instant::now()),
                space: (self.look)().ok(),
            };
        }
        seen
    }

    /// Bytes that are left with `bytes` more for `purpose`.
    fn left(&self, seen: &Seen, purpose: Purpose, bytes: u64) -> Result<u64, StoreError> {
        let Some(space) = &seen.space else {
            return Ok(u64::MAX);
        };
        let left = space.available.saturating_sub(bytes);
        if left < self.mark(purpose, space) {
            return Err(StoreError::Full);
        }
        Ok(left)
    }

    /// Whether the disk has room for `bytes` more above the mark of their purpose. They are not
    /// taken into account: it may be long until they are written.
    pub fn has_room(&self, purpose: Purpose, bytes: u64) -> bool {
        let Ok(space) = (self.look)() else {
            return true;
        };
        let left = space.available.checked_sub(bytes);
        left.is_some_and(|left| left >= self.mark(purpose, &space))
    }

    /// Bytes that must go before sources are admitted again, with a little to spare.
    pub fn shortage(&self) -> u64 {
        let Ok(space) = (self.look)() else {
            return 0;
        };
        let mark = self.mark(Purpose::Source, &space);
        if space.available >= mark {
            return 0;
        }
        (mark + mark / 8).saturating_sub(space.available)
    }

    /// Bytes that the store takes of its disk, files in the making included; what others have
    /// added since the measuring counts too. `None` until [`Marks::measure`] has ended.
    pub fn used(&self) -> Option<u64> {
        let others = self.others.get()?;
        let space = (self.look)().ok()?;
        let used = space.total.saturating_sub(space.available);
        Some(used.saturating_sub(*others))
    }

    /// Finds out how much of the disk is not the store's, which lies in `directory`. Reads each
    /// directory of the store, in short steps: it can be dropped at any time.
    ///
    /// # Errors
    /// When the system does not report the room on the disk.
    pub async fn measure(&self, directory: PathBuf) -> Result<(), StoreError> {
        let space = (self.look)().map_err(from_io)?;
        let (mut left, mut own) = (vec![directory], 0_u64);
        while !left.is_empty() {
            let bytes;
            (left, bytes) = blocking(move || Ok(file_sizes(left))).await?;
            own = own.saturating_add(bytes);
        }
        let used = space.total.saturating_sub(space.available);
        self.others.get_or_init(|| used.saturating_sub(own));
        Ok(())
    }

    /// Bytes that stay free. They are a part of what the server can use, so that it works on a disk that others have
    /// nearly filled; until that is measured, of the whole disk.
    fn mark(&self, purpose: Purpose, space: &DiskSpace) -> u64 {
        let (percent, most) = match purpose {
            Purpose::Source => (self.sources_percent, MOST_FOR_SOURCES),
            Purpose::LastShare => {
                let percent = self.renders_percent;
                let quarter = percent.div_ceil(4);
                (percent.saturating_add(quarter), MOST_FOR_RENDERS / 4 * 5)
            }
            Purpose::Render => (self.renders_percent, MOST_FOR_RENDERS),
            Purpose::Request => (self.renders_percent / 2, MOST_FOR_RENDERS / 2),
            Purpose::Record => return 0,
        };
        let others = self.others.get().copied().unwrap_or_default();
        let usable = space.total.saturating_sub(others);
        (usable / 100).saturating_mul(percent.into()).min(most)
    }
}

/// Adds up what the files in some of `directories` take of the disk; gives the directories that
/// are left, with those that were found, and the sum. What goes meanwhile counts for nothing.
fn file_sizes(mut directories: Vec<PathBuf>) -> (Vec<PathBuf>, u64) {
    let mut bytes = 0_u64;
    for _ in 0..STEP {
        let Some(directory) = directories.pop() else {
            break;
        };
        for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
            match entry.metadata() {
                Ok(about) if about.is_dir() => directories.push(entry.path()),
                Ok(about) => bytes = bytes.saturating_add(about.blocks().saturating_mul(512)),
                Err(_) => {}
            }
        }
    }
    (directories, bytes)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    fn disk(total: u64) -> (Marks, Arc<AtomicU64>) {
        let free = Arc::new(AtomicU64::new(total));
        let available = Arc::clone(&free);
        let look = move || {
            let available = available.load(Ordering::Relaxed);
            Ok(DiskSpace { available, total })
        };
        (Marks::looking(Box::new(look), 25, 10), free)
    }

    fn admits(marks: &Marks, purpose: Purpose, bytes: u64) -> bool {
        marks.seen.lock().unwrap().at = None;
        marks.admit(purpose, bytes).is_ok()
    }

    #[test]
    fn sources_stop_before_renders_and_records_last() {
        let (marks, free) = disk(1000);
        let cases = [
            (260, [true, true, true, true, true]),
            (259, [false, true, true, true, true]),
            (140, [false, true, true, true, true]),
            (139, [false, false, true, true, true]),
            (110, [false, false, true, true, true]),
            (109, [false, false, false, true, true]),
            (60, [false, false, false, true, true]),
            (59, [false, false, false, false, true]),
            (0, [false, false, false, false, true]),
        ];
        for (available, expected) in cases {
            free.store(available, Ordering::Relaxed);
            let purposes = [
                Purpose::Source,
                Purpose::LastShare,
                Purpose::Render,
                Purpose::Request,
                Purpose::Record,
            ];
            let found = purposes.map(|purpose| admits(&marks, purpose, 10));
            assert_eq!(found, expected, "{available}");
        }
        free.store(200, Ordering::Relaxed);
        assert_eq!(marks.shortage(), 81);
    }

    #[test]
    fn what_was_admitted_since_the_last_look_counts() {
        let (marks, _free) = disk(1000);
        marks.admit(Purpose::Source, 700).unwrap();
        assert!(marks.admit(Purpose::Source, 51).is_err());
        marks.admit(Purpose::Source, 50).unwrap();
    }

    #[tokio::test]
    async fn what_others_have_on_the_disk_is_not_the_stores() {
        let directory = tempfile::tempdir().unwrap();
        let below = directory.path().join("a/b");
        std::fs::create_dir_all(&below).unwrap();
        for file in [directory.path().join("one"), below.join("two")] {
            std::fs::write(file, vec![7; 100_000]).unwrap();
        }
        let (marks, free) = disk(10_000_000);
        free.store(4_000_000, Ordering::Relaxed);
        assert_eq!(marks.used(), None, "not measured");
        marks.measure(directory.path().to_owned()).await.unwrap();
        let own = marks.used().unwrap();
        assert!((200_000..300_000).contains(&own), "{own}");
        free.store(3_000_000, Ordering::Relaxed);
        assert_eq!(marks.used(), Some(own + 1_000_000));
    }

    #[tokio::test]
    async fn a_disk_that_others_have_nearly_filled_can_be_used() {
        let (marks, free) = disk(1_000_000_000);
        free.store(100_000_000, Ordering::Relaxed);
        assert!(!admits(&marks, Purpose::Render, 10_000_000));
        let nothing = tempfile::tempdir().unwrap();
        marks.measure(nothing.path().to_owned()).await.unwrap();
        assert!(admits(&marks, Purpose::Render, 90_000_000));
        assert!(!admits(&marks, Purpose::Render, 91_000_000));
        assert!(admits(&marks, Purpose::Source, 75_000_000));
        assert!(!admits(&marks, Purpose::Source, 76_000_000));
    }

    #[test]
    fn a_large_disk_is_not_kept_empty() {
        let (marks, free) = disk(100 << 40);
        free.store(65 << 30, Ordering::Relaxed);
        assert!(admits(&marks, Purpose::Source, 1 << 29));
        assert!(!admits(&marks, Purpose::Source, 1 << 31));
    }

    #[test]
    fn keys_say_what_objects_are_for() {
        for (key, purpose) in [
            ("jobs/render_1/composition.json", Purpose::Request),
            ("jobs/render_1/join/1-0.mp4", Purpose::Render),
            ("uploads/upload_1/raw", Purpose::Source),
            ("sources/00", Purpose::Source),
            ("webhooks/evt_1.json", Purpose::Render),
            ("probe/1", Purpose::Record),
        ] {
            assert_eq!(Purpose::of(&ObjectKey(key.to_owned())), purpose, "{key}");
        }
    }
}
