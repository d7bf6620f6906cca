//! The workers' part of `framelane doctor --qualify`. Everything that touches a driver runs in a process of its own.

mod load;
mod slot;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::gpu_check::{self, cases};
use crate::media::MediaEngine;
use crate::output::VideoCodec;
use crate::test_clip::{self, TestClip};
use crate::tools::Tools;
use crate::{Difference, WorkerSettings, trial};

pub use load::Measurement;

const TASK_VARIABLE: &str = "FRAMELANE_TRIAL_TASK";
const LOAD_TIMEOUT: Duration = Duration::from_secs(60);
const TIMEOUT: Duration = Duration::from_secs(600);

/// A synthetic source of the timed renders.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Footage {
    /// SDR with 8 bits per sample.
    #[serde(rename = "8-bit")]
    EightBit,
    /// HDR with hybrid log-gamma.
    #[serde(rename = "HLG")]
    Hlg,
}

impl Footage {
    /// Its name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::EightBit => "8-bit",
            Self::Hlg => "HLG",
        }
    }
}

/// The size of the tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scope {
    width: u32,
    height: u32,
    gop_frames: u32,
    gops: u32,
    whole_catalogue: bool,
}

impl Scope {
    /// 10 s of 4K.
    pub const FULL: Self = Self {
        width: 3840,
        height: 2160,
        gop_frames: 30,
        gops: 10,
        whole_catalogue: true,
    };
    /// For the test suite.
    pub const BRIEF: Self = Self {
        width: 704,
        height: 396,
        gop_frames: 3,
        gops: 2,
        whole_catalogue: false,
    };

    const fn frames(self) -> u32 {
        self.gop_frames * self.gops
    }
}

#[derive(Debug, Serialize, Deserialize)]
enum Task {
    LoadCodecs,
    DrawCatalogue,
    WriteSource(Footage),
    Compare([PathBuf; 2]),
}

/// Runs the tests in one directory.
#[derive(Debug)]
pub struct Trials {
    directory: PathBuf,
    scope: Scope,
}

impl Trials {
    /// Trials that write their files to `directory`.
    pub fn new(directory: &Path, scope: Scope) -> Self {
        Self {
            directory: directory.to_owned(),
            scope,
        }
    }

    /// Why the codecs of `settings` do not load. `None`: they do.
    pub fn missing_codec(&self, settings: &WorkerSettings) -> anyhow::Result<Option<String>> {
        self.run(settings, &Task::LoadCodecs, LOAD_TIMEOUT)
    }

    /// The difference of each case between the card of `settings` and the CPU backend, or why it was not drawn.
    pub fn draw_catalogue(
        &self,
        settings: &WorkerSettings,
    ) -> anyhow::Result<BTreeMap<String, Result<Difference, String>>> {
        self.run(settings, &Task::DrawCatalogue, TIMEOUT)
    }

    /// Writes a source for [`Self::render`].
    pub fn write_source(
        &self,
        settings: &WorkerSettings,
        footage: Footage,
    ) -> anyhow::Result<PathBuf> {
        self.run(settings, &Task::WriteSource(footage), TIMEOUT)
    }

    /// The differences of the first, middle and last frames of two renders.
    pub fn compare(
        &self,
        settings: &WorkerSettings,
        renders: [&Measurement; 2],
    ) -> anyhow::Result<Vec<Difference>> {
        self.run(
            settings,
            &Task::Compare(renders.map(|render| render.file.clone())),
            TIMEOUT,
        )
    }

    fn run<T: DeserializeOwned>(
        &self,
        settings: &WorkerSettings,
        task: &Task,
        timeout: Duration,
    ) -> anyhow::Result<T> {
        let variable = (
            TASK_VARIABLE.to_owned(),
            serde_json::to_string(&(task, self.scope))?,
        );
        trial::run_in(&self.directory, "--qualify", settings, variable, timeout)
    }
}

/// `framelane worker --qualify`.
pub fn print() -> anyhow::Result<()> {
    trial::respond(|mut tools, directory| -> anyhow::Result<Value> {
        let (task, scope): (Task, Scope) = serde_json::from_str(&std::env::var(TASK_VARIABLE)?)?;
        let engine = tools.engine().map_err(|failure| anyhow!(failure.message));
        Ok(match task {
            Task::LoadCodecs => json!(engine.err().map(|error| error.to_string())),
            Task::DrawCatalogue => json!(draw_catalogue(&mut tools, scope, &directory)?),
            Task::WriteSource(footage) => {
                json!(write_source(&*engine?, footage, scope, &directory)?)
            }
            Task::Compare(files) => json!(compare(&*engine?, &files, scope)?),
        })
    })
}

fn draw_catalogue(
    tools: &mut Tools,
    scope: Scope,
    directory: &Path,
) -> anyhow::Result<BTreeMap<String, Result<Difference, String>>> {
    tools.compositor()?;
    let cases = if scope.whole_catalogue {
        cases::all()
    } else {
        cases::pipelines()
    };
    let mut results = BTreeMap::new();
    for case in cases {
        let result = gpu_check::compare(tools, &case, directory);
        if result.is_err() {
            // A device keeps its first error.
            tools.drop_compositor();
        }
        results.insert(case.name, result.map_err(|error| format!("{error:#}")));
    }
    Ok(results)
}

/// One GOP is encoded and repeated: encoding all of them would take longer than the test.
fn write_source(
    engine: &dyn MediaEngine,
    footage: Footage,
    scope: Scope,
    directory: &Path,
) -> anyhow::Result<PathBuf> {
    let clip = TestClip::new(VideoCodec::H264, scope.width, scope.height)?;
    let gop = 0..u64::from(scope.gop_frames);
    match footage {
        Footage::EightBit => {
            let segments = vec![clip.encode(engine, gop, directory)?; scope.gops as usize];
            clip.join(engine, &segments, scope.frames().into(), directory)
        }
        #[cfg(feature = "gst")]
        Footage::Hlg => {
            let file = directory.join("hlg.mp4");
            let frames = gop.map(|index| clip.frame(index));
            crate::media::gst::GstEngine::new()?.write_hlg_clip(
                frames,
                clip.rate,
                scope.gops as usize,
                &file,
            )?;
            Ok(file)
        }
        #[cfg(not(feature = "gst"))]
        Footage::Hlg => Err(anyhow!("this build has no media engine")),
    }
}

fn compare(
    engine: &dyn MediaEngine,
    [actual, expected]: &[PathBuf; 2],
    scope: Scope,
) -> anyhow::Result<Vec<Difference>> {
    let mut actual = test_clip::open(engine, actual)?;
    let mut expected = test_clip::open(engine, expected)?;
    let frames = u64::from(scope.frames());
    let difference = |index: u64| {
        Difference::of(&actual.frame(index)?, &expected.frame(index)?)
            .with_context(|| format!("frame {index}"))
    };
    [0, frames / 2, frames - 1]
        .into_iter()
        .map(difference)
        .collect()
}
