//! The claims of the acceptance list, each as one function that tries it on a real node and
//! either returns the figures it measured or an error that names what did not hold.

pub mod av_sync;
pub mod cancel;
pub mod captions;
pub mod catalogue;
pub mod clock;
pub mod corpus;
pub mod crash;
pub mod destination;
pub mod determinism;
pub mod disk;
pub mod edge;
pub mod events;
pub mod faces;
mod findings;
pub mod forgetting;
pub mod forming;
pub mod frame_exactness;
pub mod growth;
pub mod history;
pub mod hostile;
pub mod idempotency;
pub mod imports;
pub mod kills;
pub mod latency;
pub mod limits;
pub mod minimal;
pub mod mutants;
pub mod names;
pub mod previews;
pub mod queue;
pub mod scaling;
pub mod speed;
pub mod turns;
pub mod uploads;
pub mod webhooks;

use std::cmp::Ordering;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::api::Api;
use crate::node::NodeOptions;
use crate::origin::Origin;

/// No render of a claim takes longer than this, on the slowest machine that is of use.
pub const RENDER_LIMIT: Duration = Duration::from_secs(420);

/// How much is tried.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scale {
    /// Short and small, for the test run.
    Small,
    /// As the acceptance list has it.
    Full,
}

impl Scale {
    /// A short wall-clock `bound` applies at full scale only. The test run may be on a slow machine:
    /// its limit just detects a hang.
    fn time_limit(self, bound: Duration) -> Duration {
        self.pick(Duration::from_secs(120), bound)
    }

    /// One of two values.
    pub fn pick<T>(self, small: T, full: T) -> T {
        match self {
            Self::Small => small,
            Self::Full => full,
        }
    }
}

/// Something measured, for the table.
#[derive(Debug, Clone)]
pub struct Figure {
    /// What was measured.
    pub what: String,
    /// What came out.
    pub value: String,
}

impl Figure {
    /// A figure.
    pub fn new(what: impl Into<String>, value: impl Into<String>) -> Self {
        Self {
            what: what.into(),
            value: value.into(),
        }
    }

    /// Figures in one line, for a claim that does not hold.
    pub fn line(figures: &[Self]) -> String {
        let each = figures
            .iter()
            .map(|it| format!("{}: {}", it.what, it.value));
        each.collect::<Vec<_>>().join("; ")
    }
}

/// What came of a claim that held.
pub type Figures = Vec<Figure>;

/// A claim or an experiment that was tried, as programs print it.
#[derive(Debug)]
pub struct Tried {
    /// Its name.
    pub name: String,
    /// How long it took.
    pub took: Duration,
    /// The figures, or what did not hold.
    pub outcome: Result<Figures>,
}

impl fmt::Display for Tried {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, took) = (&self.name, self.took.as_secs());
        match &self.outcome {
            Ok(figures) => {
                write!(f, "{name}  holds  ({took} s)")?;
                for figure in figures {
                    write!(f, "\n     {:<56} {}", figure.what, figure.value)?;
                }
                Ok(())
            }
            Err(error) => write!(f, "{name}  FAILS  ({took} s)\n     {error:#}"),
        }
    }
}

/// Copies `binary` to `directory`, and gives the copy's path. Processes that are started again must be of the same
/// build, whatever is built meanwhile.
///
/// # Errors
/// When it cannot be copied.
pub fn copied(binary: &Path, directory: &Path) -> Result<PathBuf> {
    let copy = directory.join("framelane");
    let done = std::fs::copy(binary, &copy);
    done.with_context(|| format!("{} cannot be copied", binary.display()))?;
    Ok(copy)
}

/// Where claims are tried: the binary, and a directory whose files an origin serves.
#[derive(Debug)]
pub struct Bench {
    binary: PathBuf,
    former: Option<PathBuf>,
    scratch: PathBuf,
    slots: Option<u32>,
}

impl Bench {
    /// A bench for `binary` that keeps its files in `scratch`.
    pub fn new(binary: impl Into<PathBuf>, scratch: impl Into<PathBuf>) -> Self {
        Self {
            binary: binary.into(),
            former: None,
            scratch: scratch.into(),
            slots: None,
        }
    }

    /// Names an earlier build, from which clusters are upgraded.
    #[must_use]
    pub fn with_former(mut self, former: Option<PathBuf>) -> Self {
        self.former = former;
        self
    }

    /// Sets the slots of nodes whose claim sets none, instead of one per core.
    #[must_use]
    pub fn with_slots(mut self, slots: u32) -> Self {
        self.slots = Some(slots);
        self
    }

    /// The earlier build, if one is named.
    pub fn former(&self) -> Option<&Path> {
        self.former.as_deref()
    }

    /// Options for a node of the binary.
    pub fn node(&self) -> NodeOptions {
        let options = NodeOptions::new(&self.binary);
        match self.slots {
            Some(slots) => options.slots(slots),
            None => options,
        }
    }

    /// The binary under test.
    pub fn binary(&self) -> &Path {
        &self.binary
    }

    /// Serves the scratch directory.
    ///
    /// # Errors
    /// When no port can be had.
    pub async fn origin(&self) -> Result<Origin> {
        Origin::start(&self.scratch).await
    }

    /// The path of a scratch file.
    pub fn file(&self, name: &str) -> PathBuf {
        self.scratch.join(name)
    }

    /// The directory of the scratch files.
    pub fn scratch(&self) -> &Path {
        &self.scratch
    }

    /// A file of the repository.
    ///
    /// # Errors
    /// When it is not there.
    pub fn repository_file(&self, name: &str) -> Result<PathBuf> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent();
        let file = root
            .context("the crate has no parent directory")?
            .join(name);
        ensure!(file.is_file(), "{} is not there", file.display());
        Ok(file)
    }

    /// Renders a composition and downloads what it made.
    ///
    /// # Errors
    /// When it does not complete.
    pub async fn rendered(&self, api: &Api, composition: &Value) -> Result<Rendered> {
        let id = api.submit(composition).await?;
        self.collected(api, &id).await
    }

    /// Waits for a render and downloads what it made.
    ///
    /// # Errors
    /// When it does not complete.
    pub async fn collected(&self, api: &Api, id: &str) -> Result<Rendered> {
        let render = api.completed(id, RENDER_LIMIT).await?;
        let file = self.file(&format!("{id}.mp4"));
        api.download(id, &file).await?;
        Ok(Rendered { render, file })
    }
}

/// A completed render and its file.
#[derive(Debug)]
pub struct Rendered {
    /// The render object.
    pub render: Value,
    /// The downloaded artifact; it is removed when this is dropped.
    pub file: PathBuf,
}

impl Drop for Rendered {
    fn drop(&mut self) {
        // A file may stay behind: the scratch directory is temporary.
        drop(std::fs::remove_file(&self.file));
    }
}

/// The middle one of some values; the greater of the middle two where their number is even.
fn median<T: PartialOrd + Copy>(values: impl IntoIterator<Item = T>) -> Result<T> {
    let mut values = values.into_iter().collect::<Vec<_>>();
    values.sort_by(|one, other| one.partial_cmp(other).unwrap_or(Ordering::Equal));
    let middle = values.get(values.len() / 2);
    middle.copied().context("nothing was measured")
}
