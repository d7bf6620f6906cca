//! The steps of a qualification. Each adds the hardware that passes to the settings, which the renders then use together.

use std::path::Path;

use anyhow::Context as _;

use super::machine::anonymous;
use super::report::{Codec, CodecStatus, Render, Report, Verdict};
use crate::media::CodecUse;
use crate::render::{Adapter, Backend};
use crate::roles::render::{adopt_facts, worker_settings};
use crate::settings::{Sandbox, Settings};
use crate::worker::fingerprint::Examination;
use crate::worker::program::OWN;
use crate::worker::qualify::{Footage, Measurement, Scope, Trials};
use crate::worker::{WorkerSettings, sandbox};

const AUTO: &str = "auto";
const NVIDIA: [(Role, &str); 2] = [(Role::Encoder, "nvenc"), (Role::Decoder, "nvdec")];
/// The encoder and the decoder of each driver, in order of preference.
const DRIVERS: [[(Role, &str); 2]; 2] = [NVIDIA, [(Role::Encoder, "va"), (Role::Decoder, "va")]];

#[derive(Debug, Clone, Copy)]
enum Role {
    Encoder,
    Decoder,
}

impl Role {
    fn setting(self, settings: &mut Settings) -> &mut String {
        match self {
            Self::Encoder => &mut settings.render.encoder,
            Self::Decoder => &mut settings.render.decoder,
        }
    }

    fn subject(self, name: &str) -> String {
        format!("{self:?} {name}").to_lowercase()
    }
}

/// A render node that has passed its startup test.
struct Node {
    worker: WorkerSettings,
    found: Examination,
    slots: u32,
}

pub(super) struct Qualification<'a> {
    software: Settings,
    /// `software`, with the hardware that has passed so far.
    recommended: Settings,
    directory: &'a Path,
    trials: Trials,
    report: &'a mut Report,
}

impl<'a> Qualification<'a> {
    pub(super) fn new(
        mut settings: Settings,
        directory: &'a Path,
        scope: Scope,
        report: &'a mut Report,
    ) -> Self {
        settings.render.backend = Backend::Cpu;
        Self {
            recommended: settings.clone(),
            software: settings,
            directory,
            trials: Trials::new(directory, scope),
            report,
        }
    }

    pub(super) fn run(mut self) -> anyhow::Result<()> {
        self.report.start("the sandbox and software rendering")?;
        let environment = self.worker(&self.software).environment();
        self.report.sandbox = block_on(sandbox::ask(Path::new(OWN), environment))??;
        if self.software.render.sandbox == Sandbox::Off {
            self.report
                .note("render.sandbox is off, so the results hold only without the sandbox.");
        }
        let software = self
            .start_node(&self.software)
            .context("software rendering fails; run `framelane doctor`")?;
        self.report.media = Some(software.found.facts.media.clone());
        self.cards()?;
        for driver in DRIVERS {
            self.driver(driver)?;
        }
        self.check_nvidia_libraries();
        let mut hardware: Option<Node> = None;
        if self.recommended != self.software {
            hardware = self.renders(&software)?;
        }
        self.report.verdict = match (&hardware, self.report.has_problems()) {
            (Some(_), false) => Verdict::Qualified,
            (Some(_), true) => Verdict::Limited,
            (None, true) => Verdict::Failed,
            (None, false) => Verdict::NoHardware,
        };
        self.report.hardware_settings = hardware.map(|node| as_toml(&self.recommended, node.slots));
        self.report.settings = Some(match self.report.hardware_settings.clone() {
            Some(settings)
                if !self
                    .report
                    .renders
                    .iter()
                    .any(Render::is_faster_in_software) =>
            {
                settings
            }
            _ => as_toml(&self.software, software.slots),
        });
        self.report.step = None;
        Ok(())
    }

    fn worker(&self, settings: &Settings) -> WorkerSettings {
        worker_settings(settings, self.directory)
    }

    fn start_node(&self, settings: &Settings) -> anyhow::Result<Node> {
        let mut worker = self.worker(settings);
        let found = block_on(Examination::ask(Path::new(OWN), &worker))??;
        if let Some(failure) = &found.facts.golden_failure {
            anyhow::bail!("the golden render failed: {failure}");
        }
        adopt_facts(&mut worker, settings, &found.facts);
        let slots = settings.on_gpus(&found.facts.gpus).slot_count();
        Ok(Node {
            worker,
            found,
            slots,
        })
    }

    /// Runs a node's startup test. If that has new faults, it is repeated without the sandbox, to tell which is the cause.
    fn test_node(&mut self, subject: &str, settings: &Settings) -> Option<Node> {
        let started = self.start_node(settings);
        let mut faults = match &started {
            Ok(node) => node.found.facts.warnings.clone(),
            Err(error) => vec![format!("{error:#}")],
        };
        faults.retain(|fault| started.is_err() || !self.report.mentions(fault));
        if faults.is_empty() {
            return started.ok();
        }
        let mut unconfined = settings.clone();
        unconfined.render.sandbox = Sandbox::Off;
        let repeated = self
            .start_node(&unconfined)
            .map(|node| node.found.facts.warnings);
        for fault in faults {
            // The text after the subject of a warning varies.
            let is_same = |other: &String| other.split(": ").next() == fault.split(": ").next();
            let passes = repeated
                .as_ref()
                .is_ok_and(|warnings| !warnings.iter().any(is_same));
            self.report.problem(subject, &blame(&fault, passes));
        }
        started.ok()
    }

    fn cards(&mut self) -> anyhow::Result<()> {
        self.report.start("the cards")?;
        let mut settings = self.software.clone();
        settings.render.backend = Backend::Auto;
        let Some(node) = self.test_node("GPU", &settings) else {
            return Ok(());
        };
        let facts = &node.found.facts;
        self.report.cards.clone_from(&facts.adapters);
        let mut passed: Vec<&Adapter> = Vec::new();
        for card in facts.adapters.iter().filter(|card| card.is_hardware()) {
            let is_used = facts.gpus.contains(card);
            let worker = WorkerSettings {
                backend: Backend::Gpu,
                gpus: vec![card.clone()],
                // The limit follows from the driver of the cards in use.
                address_space: if is_used {
                    node.worker.address_space
                } else {
                    0
                },
                ..node.worker.clone()
            };
            if self.shaders(card, &worker)? && is_used {
                passed.push(card);
            }
        }
        if !passed.is_empty() {
            self.recommended.render.backend = Backend::Gpu;
            // With `auto`, a node that loses its driver would start on lavapipe.
            self.recommended.render.adapter = self.selector(&facts.adapters, &passed);
        }
        Ok(())
    }

    /// The `render.adapter` for `passed`. A model's name also holds on a replica that has the card in another slot.
    fn selector(&mut self, all: &[Adapter], passed: &[&Adapter]) -> String {
        if let Some(card) = passed.first()
            && Adapter::select(all, &card.name).is_ok_and(|selected| selected == passed)
        {
            return card.name.clone();
        }
        self.report.note(
            "The cards that passed are selected by address, which may differ on another machine.",
        );
        Vec::from_iter(passed.iter().map(|card| card.id())).join(",")
    }

    fn check_nvidia_libraries(&mut self) {
        let is_absent = |(role, name): &(Role, &str)| {
            let codec = self.report.codecs.get(&role.subject(name));
            codec.is_some_and(|codec| codec.status == CodecStatus::Absent)
        };
        if self.report.cards.iter().any(is_nvidia) && NVIDIA.iter().all(is_absent) {
            self.report.problem(
                "nvenc and nvdec",
                "the card's codecs do not load, so the CPU encodes and decodes. Install the driver's libnvidia-encode and \
                 libnvcuvid; in a container, add `video` and `compute` to NVIDIA_DRIVER_CAPABILITIES.",
            );
        }
    }

    /// Whether `card` draws every case without a gross error.
    fn shaders(&mut self, card: &Adapter, worker: &WorkerSettings) -> anyhow::Result<bool> {
        let subject = format!("GPU {card}");
        self.report.start(&format!("the shaders on {subject}"))?;
        let cases = match self.trials.draw_catalogue(worker) {
            Ok(cases) => cases,
            Err(error) => {
                let passes = self.trials.draw_catalogue(&unconfined(worker)).is_ok();
                self.report
                    .problem(&subject, &blame(&format!("{error:#}"), passes));
                return Ok(false);
            }
        };
        let mut wrong: Vec<String> = Vec::new();
        let mut imprecise: Vec<String> = Vec::new();
        let differences = self.report.shaders.entry(subject.clone()).or_default();
        for (name, result) in cases {
            match &result {
                Ok(difference) if difference.is_gross() => wrong.push(name.clone()),
                Ok(difference) if difference.is_within_tolerance() => {}
                Ok(_) => imprecise.push(name.clone()),
                Err(error) => wrong.push(format!("{name} ({error})")),
            }
            differences.extend(result.map(|difference| (name, difference)));
        }
        if !imprecise.is_empty() {
            self.report.note(&format!(
                "{subject} differs slightly from the CPU backend in: {}",
                imprecise.join(", ")
            ));
        }
        if !wrong.is_empty() {
            self.report.problem(
                &subject,
                &format!("it renders incorrectly: {}", wrong.join(", ")),
            );
        }
        Ok(wrong.is_empty())
    }

    fn driver(&mut self, codecs: [(Role, &str); 2]) -> anyhow::Result<()> {
        let mut absent: Vec<(String, String)> = Vec::new();
        for (role, name) in codecs {
            let subject = role.subject(name);
            self.report.start(&format!("the {subject}"))?;
            let codec = self.codec(role, name);
            if codec.status == CodecStatus::Absent {
                absent.push((subject.clone(), codec.detail.clone().unwrap_or_default()));
            }
            self.report.codecs.insert(subject, codec);
        }
        // The other codec shows that the driver is installed.
        if let [(subject, reason)] = &absent[..] {
            let mut cards = self
                .report
                .cards
                .iter()
                .filter(|card| is_nvidia(card))
                .peekable();
            let has_no_encoder = cards.peek().is_some() && cards.all(lacks_nvenc);
            if has_no_encoder && *subject == Role::Encoder.subject("nvenc") {
                self.report
                    .note("This model of GPU has no NVENC, so the CPU encodes.");
            } else {
                self.report.problem(subject, reason);
            }
        }
        Ok(())
    }

    fn codec(&mut self, role: Role, name: &str) -> Codec {
        let mut settings = self.software.clone();
        name.clone_into(role.setting(&mut settings));
        // A crash while it loads is left to the startup test, which explains it.
        if let Ok(Some(reason)) = self
            .trials
            .missing_codec(&unconfined(&self.worker(&settings)))
        {
            return Codec {
                status: CodecStatus::Absent,
                detail: Some(anonymous(&reason)),
            };
        }
        let Some(Node { found, .. }) = self.test_node(&role.subject(name), &settings) else {
            return Codec {
                status: CodecStatus::Failed,
                detail: None,
            };
        };
        let lacks_h264 = found.codecs.excludes(CodecUse::EncodeH264)
            || found.codecs.excludes(CodecUse::DecodeH264);
        let recommended = role.setting(&mut self.recommended);
        if recommended == AUTO && !lacks_h264 {
            name.clone_into(recommended);
        }
        Codec {
            status: if found.facts.warnings.is_empty() {
                CodecStatus::Passed
            } else {
                CodecStatus::Partial
            },
            detail: Some(found.facts.media),
        }
    }

    /// Renders with the recommended settings beside `software`. Returns their node if its renders are right.
    fn renders(&mut self, software: &Node) -> anyhow::Result<Option<Node>> {
        self.report.start("the cards and codecs together")?;
        let Some(mut hardware) =
            self.test_node("cards and codecs together", &self.recommended.clone())
        else {
            return Ok(None);
        };
        let mut is_right = true;
        for footage in [Footage::EightBit, Footage::Hlg] {
            let subject = format!("{} render", footage.name());
            self.report.start(&format!("the {subject}"))?;
            // x265 needs more memory for 10-bit 4K than a worker may have.
            let source = self
                .trials
                .write_source(&unconfined(&software.worker), footage);
            let source = source
                .with_context(|| format!("failed to write the {} test clip", footage.name()))?;
            let mut render = Render {
                footage,
                hardware: self.render_on_hardware(
                    &format!("{subject} in hardware"),
                    &mut hardware,
                    &source,
                ),
                software: self
                    .render(software, &source)
                    .inspect_err(|error| {
                        self.report
                            .problem(&format!("{subject} in software"), &format!("{error:#}"));
                    })
                    .ok(),
                differences: Vec::new(),
            };
            is_right &= self.judge(&subject, &mut render, &software.worker);
            self.report.renders.push(render);
        }
        Ok(is_right.then_some(hardware))
    }

    fn render(&self, node: &Node, source: &Path) -> anyhow::Result<Measurement> {
        self.trials
            .render(&node.worker, &node.found.codecs, node.slots, source)
    }

    /// After a failure, the slots of `node` are halved until the card has the sessions and the memory for them.
    fn render_on_hardware(
        &mut self,
        subject: &str,
        node: &mut Node,
        source: &Path,
    ) -> Option<Measurement> {
        loop {
            let fault = match self.render(node, source) {
                Ok(measurement) => return Some(measurement),
                Err(error) => format!("with render.slots = {}: {error:#}", node.slots),
            };
            if node.slots == 1 {
                let repeated =
                    self.trials
                        .render(&unconfined(&node.worker), &node.found.codecs, 1, source);
                self.report
                    .problem(subject, &blame(&fault, repeated.is_ok()));
                return None;
            }
            self.report.problem(subject, &fault);
            node.slots /= 2;
        }
    }

    /// Whether the hardware's render has completed, and shows what the software's does.
    fn judge(&mut self, subject: &str, render: &mut Render, worker: &WorkerSettings) -> bool {
        let Some(hardware) = &render.hardware else {
            return false;
        };
        for warning in &hardware.warnings {
            self.report.problem(subject, warning);
        }
        let Some(software) = &render.software else {
            return true;
        };
        if render.is_faster_in_software() {
            self.report
                .note(&format!("The {subject} is faster in software, so the settings use no hardware. The report also has `hardware_settings`."));
        }
        let fault = match self.trials.compare(worker, [hardware, software]) {
            Ok(differences) => {
                render.differences = differences;
                let Some(gross) = render
                    .differences
                    .iter()
                    .find(|difference| difference.is_gross())
                else {
                    return true;
                };
                format!("a frame differs from the software's by {gross}")
            }
            Err(error) => format!("failed to compare it with the software's: {error:#}"),
        };
        self.report.problem(subject, &fault);
        false
    }
}

/// Only the built-in clips are ever processed without the sandbox.
fn unconfined(worker: &WorkerSettings) -> WorkerSettings {
    WorkerSettings {
        sandbox: sandbox::Mode::Off,
        ..worker.clone()
    }
}

fn blame(fault: &str, passes_unconfined: bool) -> String {
    if passes_unconfined {
        format!(
            "{fault}. It passes without the sandbox, so the sandbox or one of its limits is at fault."
        )
    } else {
        format!(
            "{fault}. It also fails without the sandbox, so the card or its driver is at fault."
        )
    }
}

fn as_toml(settings: &Settings, slots: u32) -> String {
    let render = &settings.render;
    format!(
        "[render]\nbackend = {:?}\nadapter = {:?}\nencoder = {:?}\ndecoder = {:?}\nslots = {slots}\n",
        render.backend.name(),
        render.adapter,
        render.encoder,
        render.decoder
    )
}

fn block_on<T>(future: impl Future<Output = T>) -> std::io::Result<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    Ok(runtime.block_on(future))
}

fn is_nvidia(card: &Adapter) -> bool {
    card.name.contains("NVIDIA") || card.driver.contains("NVIDIA")
}

/// NVIDIA's GPUs for training have decoders only.
fn lacks_nvenc(card: &Adapter) -> bool {
    const MODELS: [&str; 12] = [
        "A30", "A100", "A800", "H20", "H100", "H200", "H800", "GH200", "B200", "B300", "GB200",
        "GB300",
    ];
    card.name
        .split([' ', '-'])
        .any(|word| MODELS.contains(&word))
}
