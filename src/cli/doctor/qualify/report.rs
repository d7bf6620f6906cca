//! The report's file, and its summary on the terminal.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use anyhow::Context as _;
use serde::Serialize;

use super::machine::{Machine, anonymous};
use crate::render::Adapter;
use crate::worker::qualify::{Footage, Measurement, Scope};
use crate::worker::{Difference, sandbox};

const VERSION: u32 = 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verdict {
    Qualified,
    Limited,
    Failed,
    NoHardware,
    Incomplete,
}

impl Verdict {
    const fn sentence(self) -> &'static str {
        match self {
            Self::Qualified => "qualified. All hardware that was found works.",
            Self::Limited => "limited. Some of the hardware works.",
            Self::Failed => "failed. These settings render in software.",
            Self::NoHardware => "no hardware. No GPU or hardware codec was found.",
            Self::Incomplete => "incomplete. The tests did not finish.",
        }
    }
}

#[derive(Debug, Serialize)]
struct Problem {
    subject: String,
    detail: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum CodecStatus {
    Passed,
    /// Some of its formats fall back to software.
    Partial,
    Failed,
    Absent,
}

#[derive(Debug, Serialize)]
pub(super) struct Codec {
    pub(super) status: CodecStatus,
    /// Its elements and their limits, or why it is absent.
    pub(super) detail: Option<String>,
}

#[derive(Debug, Serialize)]
pub(super) struct Render {
    pub(super) footage: Footage,
    pub(super) software: Option<Measurement>,
    pub(super) hardware: Option<Measurement>,
    /// Between the first, middle and last frames of both.
    pub(super) differences: Vec<Difference>,
}

impl Render {
    pub(super) fn is_faster_in_software(&self) -> bool {
        let both = self.software.as_ref().zip(self.hardware.as_ref());
        both.is_some_and(|(software, hardware)| software.seconds < hardware.seconds)
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Report {
    #[serde(skip)]
    file: File,
    version: u32,
    pub(super) verdict: Verdict,
    /// TOML.
    pub(super) settings: Option<String>,
    /// Those of the hardware that works, even if it is slower.
    pub(super) hardware_settings: Option<String>,
    problems: Vec<Problem>,
    notes: Vec<String>,
    /// The step in progress, which is the culprit if the machine froze.
    pub(super) step: Option<String>,
    scope: Scope,
    machine: Machine,
    pub(super) media: Option<String>,
    pub(super) cards: Vec<Adapter>,
    pub(super) sandbox: sandbox::Report,
    pub(super) codecs: BTreeMap<String, Codec>,
    pub(super) renders: Vec<Render>,
    /// The differences from the CPU backend, by card and case.
    pub(super) shaders: BTreeMap<String, BTreeMap<String, Difference>>,
}

impl Report {
    pub(super) fn new(file: File, scope: Scope) -> Self {
        Self {
            file,
            version: VERSION,
            verdict: Verdict::Incomplete,
            settings: None,
            hardware_settings: None,
            problems: Vec::new(),
            notes: Vec::new(),
            step: None,
            scope,
            machine: Machine::read(),
            media: None,
            cards: Vec::new(),
            sandbox: sandbox::Report::default(),
            codecs: BTreeMap::new(),
            renders: Vec::new(),
            shaders: BTreeMap::new(),
        }
    }

    /// Announces a step, and saves the results so far.
    pub(super) fn start(&mut self, step: &str) -> anyhow::Result<()> {
        errln!("Testing {step}");
        self.step = Some(step.to_owned());
        self.save()
    }

    pub(super) fn save(&self) -> anyhow::Result<()> {
        let json = serde_json::to_string_pretty(self)? + "\n";
        self.file
            .write_all_at(json.as_bytes(), 0)
            .and_then(|()| self.file.set_len(json.len() as u64))
            // A driver can freeze the machine.
            .and_then(|()| self.file.sync_data())
            .context(
                "failed to write the report, which must be a regular file; `--json` also prints it",
            )
    }

    pub(super) fn problem(&mut self, subject: &str, detail: &str) {
        self.problems.push(Problem {
            subject: subject.to_owned(),
            detail: anonymous(detail),
        });
    }

    pub(super) fn mentions(&self, detail: &str) -> bool {
        let detail = anonymous(detail);
        self.problems
            .iter()
            .any(|known| known.detail.starts_with(&detail))
    }

    pub(super) fn has_problems(&self) -> bool {
        !self.problems.is_empty()
    }

    /// Records an observation that does not change the verdict.
    pub(super) fn note(&mut self, note: &str) {
        self.notes.push(anonymous(note));
    }

    pub(super) fn print(&self, file: &Path) {
        outln!("");
        for (card, cases) in &self.shaders {
            let close = cases
                .values()
                .filter(|case| case.is_within_tolerance())
                .count();
            outln!(
                "{card}: {close} of {} test frames match the CPU backend",
                cases.len()
            );
        }
        for (name, codec) in &self.codecs {
            outln!("{name}: {}", format!("{:?}", codec.status).to_lowercase());
        }
        for render in &self.renders {
            for (kind, measurement) in [
                ("software", &render.software),
                ("hardware", &render.hardware),
            ] {
                if let Some(measurement) = measurement {
                    outln!(
                        "{} render in {kind}: {}",
                        render.footage.name(),
                        summary(measurement)
                    );
                }
            }
        }
        for note in &self.notes {
            outln!("note    {note}");
        }
        for problem in &self.problems {
            outln!("PROBLEM {}: {}", problem.subject, problem.detail);
        }
        outln!("\nThe report is in `{}`.", file.display());
        outln!("Verdict: {}", self.verdict.sentence());
        if let Some(settings) = &self.settings {
            outln!("\n{}", settings.trim_end());
        }
    }
}

fn summary(measurement: &Measurement) -> String {
    let names =
        |frames: &BTreeMap<&str, u64>| frames.keys().copied().collect::<Vec<&str>>().join(" and ");
    format!(
        "{:.1} s and {} MiB; slots: {}, decoder: {}, encoder: {}",
        measurement.seconds,
        measurement.peak_memory_mib,
        measurement.slots,
        names(&measurement.decoded),
        names(&measurement.encoded)
    )
}
