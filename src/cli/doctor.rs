//! `framelane doctor`: what this machine has, and what to install.

mod bench;
#[cfg(feature = "gst")]
mod hardware;
pub(super) mod qualify;
mod workers;

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context;
use bytesize::ByteSize;
use serde::Serialize;

use super::ConfigFlags;
use crate::roles::{fonts, storage};
use crate::settings::{Sandbox, Settings};
use crate::store::fetch::YtDlp;
use crate::worker::program::OWN;
use crate::worker::sandbox::{self, SandboxLayer};
use workers::Workers;

/// One thing that was looked at.
#[derive(Debug, Serialize)]
struct Finding {
    what: &'static str,
    ok: bool,
    /// Not here, and not needed either.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    absent: bool,
    /// Rendering works, but the operator should act.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    warning: bool,
    detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    advice: Option<&'static str>,
}

const GSTREAMER_ADVICE: &str =
    "install gstreamer1.0-plugins-base, -good, -bad, -ugly and gstreamer1.0-libav";

const SPEECH_ENGINE_ADVICE: &str = "for captions from speech, install the package or run `make speech`, \
    then run `framelane models pull base`";
const ONNX_RUNTIME_ADVICE: &str = "for voices, faces and background removal, install the package, run `make speech`, \
    or set models.runtime to another library";
const MEMORY_ADVICE: &str = "renders at the maximum resolution may run out of memory: lower limits.pixels or render.slots, \
 or raise render.worker_memory";
const YT_DLP_ADVICE: &str = "to import from video pages, install ffmpeg and a current yt-dlp: \
 `pip install --upgrade 'yt-dlp[default,deno,curl-cffi]'` in a virtual environment";
const FONTS_ADVICE: &str = "only the bundled fonts are installed: run `framelane fonts install` for common caption \
 fonts, or `framelane fonts add` for your own";
const STORAGE_ADVICE: &str = "set data_dir or storage.url to a writable directory, or storage.url, endpoint and region to a \
 bucket that the AWS_* credentials can access";
const REDIS_ADVICE: &str = "check redis.url; while Redis is unavailable, each server enforces its share of limits.requests_per_minute";
const DESTINATION_ADVICE: &str = "check [destinations] in the configuration and the environment variables that hold its credentials";

pub(super) fn run(
    as_json: bool,
    with_bench: bool,
    flags: &ConfigFlags,
) -> anyhow::Result<ExitCode> {
    let configured = flags.load()?;
    let workers = Workers::check(&configured);
    let settings = configured.on_gpus(workers.as_ref().map_or(&[], |workers| &workers.facts.gpus));
    let mut findings = vec![check_settings(&settings)];
    findings.push(check_memory(&settings));
    findings.extend(
        settings
            .memory_warning()
            .map(|detail| warning("worker memory", detail)),
    );
    findings.push(check_media());
    findings.extend(check_codecs());
    findings.extend(
        workers
            .as_ref()
            .map_or_else(|error| workers::failed(error, &settings), Workers::findings),
    );
    #[cfg(feature = "gst")]
    if let Ok(workers) = &workers {
        findings.extend(hardware::check(workers.settings.codecs));
    }
    findings.extend(check_fonts(&settings));
    findings.extend(check_storage(&settings)?);
    findings.extend(check_redis(&settings)?);
    findings.push(check_yt_dlp(&settings));
    findings.push(check_speech(&settings)?);
    let onnx_runtime = check_onnx_runtime(&settings);
    let faces = check_faces(&settings, &onnx_runtime);
    findings.push(onnx_runtime);
    findings.extend(check_voices(&settings)?);
    findings.push(faces);
    findings.push(check_people(&settings)?);
    findings.extend(check_sandbox(&settings)?);
    let healthy = findings.iter().all(|finding| finding.ok);
    let bench = || {
        let workers = workers.as_ref().ok().filter(|_| with_bench);
        workers
            .map(|workers| bench::run(workers, &settings))
            .transpose()
            .context("the benchmark failed")
    };
    if as_json {
        let mut report = serde_json::json!({"ok": healthy, "findings": findings});
        if let Some(bench) = bench()? {
            report["bench"] = serde_json::to_value(bench)?;
        }
        outln!("{report}");
    } else {
        for finding in &findings {
            let mark = match (finding.ok, finding.absent) {
                (false, _) => "MISSING",
                (true, _) if finding.warning => "WARNING",
                (true, false) => "ok     ",
                (true, true) => "absent ",
            };
            outln!("{mark} {}: {}", finding.what, finding.detail);
            if let Some(advice) = finding.advice {
                outln!("        {advice}");
            }
        }
        if let Some(bench) = bench()? {
            bench.print();
        }
    }
    Ok(if healthy {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

fn check_settings(settings: &Settings) -> Finding {
    match settings.validate() {
        Ok(()) => found("settings", format!("{} slots", settings.slot_count())),
        Err(error) => missing("settings", error.to_string(), "change the setting"),
    }
}

/// What a worker may take, against what the largest picture that is let in may need.
fn check_memory(settings: &Settings) -> Finding {
    const WHAT: &str = "worker memory";
    let slots = settings.slot_count();
    let Some(bytes) = settings.worker_memory() else {
        return missing(WHAT, "not a valid size".into(), "set render.worker_memory");
    };
    let needed = settings.memory_of_largest();
    let detail = format!(
        "{} for each of {slots} slots; frames at limits.pixels may need {}",
        ByteSize(bytes),
        ByteSize(needed)
    );
    let advice = (bytes < needed).then_some(MEMORY_ADVICE);
    Finding {
        advice,
        ..found(WHAT, detail)
    }
}

/// Which codecs of sources this installation decodes.
#[cfg(feature = "gst")]
fn check_codecs() -> Vec<Finding> {
    use crate::media::gst::GstEngine;
    let kinds = ["video codecs", "audio codecs"];
    let codecs = GstEngine::codecs();
    let findings = kinds.into_iter().zip(codecs).map(|(what, codecs)| {
        let names = |wanted: bool| {
            let names = codecs.iter().filter(|(_, is_here)| *is_here == wanted);
            names.map(|(name, _)| *name).collect::<Vec<_>>().join(", ")
        };
        let lacking = names(false);
        if lacking.is_empty() {
            found(what, names(true))
        } else {
            let detail = format!("{}; no decoder for: {lacking}", names(true));
            Finding {
                absent: true,
                advice: Some(GSTREAMER_ADVICE),
                ..found(what, detail)
            }
        }
    });
    let encoders = GstEngine::unavailable_encoders().into_iter();
    findings
        .chain(encoders.map(|detail| warning("encoders", detail)))
        .collect()
}

#[cfg(not(feature = "gst"))]
fn check_codecs() -> Vec<Finding> {
    Vec::new()
}

#[cfg(feature = "gst")]
fn check_media() -> Finding {
    use crate::media::MediaEngine;
    use crate::media::gst::GstEngine;
    match GstEngine::new() {
        Err(error) => missing("gstreamer", error.to_string(), GSTREAMER_ADVICE),
        Ok(engine) => match GstEngine::missing_elements().as_slice() {
            [] => found("gstreamer", engine.fingerprint()),
            elements => missing(
                "gstreamer",
                format!("elements not installed: {}", elements.join(", ")),
                GSTREAMER_ADVICE,
            ),
        },
    }
}

#[cfg(not(feature = "gst"))]
fn check_media() -> Finding {
    missing(
        "gstreamer",
        "built without GStreamer".into(),
        GSTREAMER_ADVICE,
    )
}

/// The families that compositions may name, and files that hold none.
fn check_fonts(settings: &Settings) -> Vec<Finding> {
    const WHAT: &str = "fonts";
    let library = fonts::library(settings);
    let unusable = library.unusable.clone();
    let count = library.paths().count();
    let families = fonts::families(library);
    let detail = format!("{} families: {}", families.len(), families.join(", "));
    let lacking = count == 0;
    let mut findings = vec![Finding {
        absent: lacking,
        advice: lacking.then_some(FONTS_ADVICE),
        ..found(WHAT, detail)
    }];
    findings.extend(unusable.into_iter().map(|(path, why)| {
        let detail = format!("failed to load font `{}`: {why}", path.display());
        missing(WHAT, detail, "remove or replace the file")
    }));
    findings
}

/// The store and every destination, as the server would use them.
fn check_storage(settings: &Settings) -> anyhow::Result<Vec<Finding>> {
    let _handover = super::Handover::of(settings);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    Ok(runtime.block_on(async {
        let place = storage::place(settings);
        let mut findings = vec![match probe_store(settings).await {
            Ok(()) => found("storage", place),
            Err(error) => missing("storage", format!("{error:#}"), STORAGE_ADVICE),
        }];
        for (name, destination) in &settings.destinations {
            if let Some(detail) = destination.access().warning() {
                findings.push(warning("destination", format!("`{name}`: {detail}")));
            }
            findings.push(match storage::check_destination(settings, name).await {
                Ok(()) => found("destination", name.clone()),
                Err(error) => missing("destination", format!("{error:#}"), DESTINATION_ADVICE),
            });
        }
        findings
    }))
}

/// Probes the object store. A local store that does not exist yet is not created: a temporary
/// directory in its nearest existing ancestor is probed instead.
async fn probe_store(settings: &Settings) -> anyhow::Result<()> {
    let mut settings = settings.clone();
    let directory = settings.objects_dir();
    let exists = |path: &Path| path.symlink_metadata().is_ok();
    let _temporary = if settings.bucket().is_none() && !exists(&directory) {
        let ancestor = directory.ancestors().find(|path| exists(path));
        let temporary = tempfile::tempdir_in(ancestor.unwrap_or(Path::new(".")))
            .with_context(|| format!("cannot create the object store `{}`", directory.display()))?;
        settings.storage.url.clear();
        temporary.path().clone_into(&mut settings.data_dir);
        Some(temporary)
    } else {
        None
    };
    let marks = storage::marks(&settings, &settings.objects_dir());
    storage::check(&settings, &marks).await?;
    Ok(())
}

/// The Redis of the settings, if they name one: whether it takes what the server writes.
fn check_redis(settings: &Settings) -> anyhow::Result<Option<Finding>> {
    const WHAT: &str = "redis";
    let address = match crate::roles::edge::redis(settings) {
        Ok(Some(address)) => address,
        Ok(None) => return Ok(None),
        Err(error) => return Ok(Some(missing(WHAT, format!("{error:#}"), REDIS_ADVICE))),
    };
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    Ok(Some(match runtime.block_on(address.check()) {
        Ok(()) => found(WHAT, address.to_string()),
        Err(error) => missing(WHAT, format!("{address}: {error}"), REDIS_ADVICE),
    }))
}

fn check_speech(settings: &Settings) -> anyhow::Result<Finding> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    Ok(
        match runtime.block_on(crate::roles::speech::engine(settings)) {
            Ok(Some(engine)) => found("speech", format!("model {}", engine.name())),
            Ok(None) if !crate::roles::speech::program(settings)?.is_file() => Finding {
                absent: true,
                advice: Some(SPEECH_ENGINE_ADVICE),
                ..found("speech", "no engine".to_owned())
            },
            Ok(None) => Finding {
                absent: true,
                advice: Some("for captions from speech, run `framelane models pull base`"),
                ..found("speech", "no model".to_owned())
            },
            Err(reason) => warning("speech", reason),
        },
    )
}

fn check_onnx_runtime(settings: &Settings) -> Finding {
    const WHAT: &str = "ONNX Runtime";
    match settings.models.runtime_file() {
        Ok(file) => match crate::worker::OnnxModel::check_runtime(&file) {
            Ok(()) => found(WHAT, file.display().to_string()),
            Err(error) => Finding {
                advice: Some(ONNX_RUNTIME_ADVICE),
                ..warning(WHAT, format!("{error:#}"))
            },
        },
        Err(reason) => Finding {
            absent: true,
            ..found(WHAT, reason)
        },
    }
}

fn check_voices(settings: &Settings) -> anyhow::Result<Vec<Finding>> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let (voices, warnings) = runtime.block_on(crate::roles::voices::check(settings));
    let mut findings = vec![match &voices.local {
        Some(local) => {
            let mut names: Vec<String> = local.names().map(str::to_owned).collect();
            names[0] += " (default)";
            found("voices", names.join(", "))
        }
        None => Finding {
            absent: true,
            advice: Some("for text-to-speech, run `framelane models pull af_heart`"),
            ..found("voices", "none".to_owned())
        },
    }];
    for (name, provider) in &voices.providers {
        findings.push(match provider.shutdown_notice() {
            Some(notice) => warning("speech provider", format!("{name}: {notice}")),
            None => found("speech provider", format!("{name} (not called)")),
        });
    }
    findings.extend(warnings.into_iter().map(|reason| warning("voices", reason)));
    Ok(findings)
}

fn check_faces(settings: &Settings, onnx_runtime: &Finding) -> Finding {
    match settings.face_model() {
        Ok(Some(_)) if onnx_runtime.warning => warning(
            "faces",
            "this node cannot detect faces: ONNX Runtime does not load".to_owned(),
        ),
        Ok(Some(files)) => {
            let path = files.model.display().to_string();
            match crate::store::hash_file(&files.model) {
                Ok((digest, _)) if digest.to_string() == super::models::YUNET_SHA256 => {
                    found("faces", path)
                }
                _ => warning(
                    "faces",
                    format!(
                        "`{path}` has the wrong SHA-256; remove it, and run `framelane models pull faces` again"
                    ),
                ),
            }
        }
        Ok(None) => Finding {
            absent: true,
            advice: Some("for `\"focus\": \"face\"`, run `framelane models pull faces`"),
            ..found("faces", "no model".to_owned())
        },
        Err(reason) => warning("faces", reason),
    }
}

fn check_people(settings: &Settings) -> anyhow::Result<Finding> {
    let files = match settings.people_model() {
        Ok(Some(files)) => files,
        Ok(None) => {
            return Ok(Finding {
                absent: true,
                advice: Some("for `remove_background`, run `framelane models pull people`"),
                ..found("people", "no model".to_owned())
            });
        }
        Err(reason) => return Ok(warning("people", reason)),
    };
    let path = files.model.display().to_string();
    let worker = crate::app::worker_settings(settings);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    Ok(
        match runtime.block_on(crate::worker::people::probe(Path::new(OWN), &worker)) {
            Ok(_) => found("people", path),
            Err(reason) => warning("people", reason),
        },
    )
}

fn check_yt_dlp(settings: &Settings) -> Finding {
    let setting = &settings.media.yt_dlp;
    let lacking = |detail: String| Finding {
        absent: true,
        advice: Some(YT_DLP_ADVICE),
        ..found("yt-dlp", detail)
    };
    let Some(tool) = YtDlp::find(setting) else {
        return match setting.as_str() {
            "" => found("yt-dlp", "disabled by media.yt_dlp".to_owned()),
            _ => lacking("not found in PATH".to_owned()),
        };
    };
    let program = tool.program().display();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    let checked = match runtime {
        Ok(runtime) => runtime.block_on(tool.version()).map(|version| {
            let problems = runtime.block_on(tool.problems(&version, std::time::SystemTime::now()));
            (format!("{version}, {program}"), problems)
        }),
        Err(error) => Err(error.to_string()),
    };
    match checked {
        Ok((detail, problems)) if problems.is_empty() => found("yt-dlp", detail),
        Ok((detail, problems)) => Finding {
            advice: Some(YT_DLP_ADVICE),
            ..warning("yt-dlp", format!("{detail}; {}", problems.join("; ")))
        },
        Err(error) => lacking(format!("failed to run `{program}`: {error}")),
    }
}

const SANDBOX_ADVICE: &str = "workers run without this layer; the full sandbox needs Linux 6.12 or newer with Landlock, \
 seccomp and user namespaces";

/// The protections that workers lack, as reported by a worker that confines itself.
fn check_sandbox(settings: &Settings) -> anyhow::Result<Vec<Finding>> {
    const WHAT: &str = "sandbox";
    if settings.render.sandbox == Sandbox::Off {
        let mut off = found(WHAT, "render.sandbox is off".to_owned());
        off.absent = true;
        return Ok(vec![off]);
    }
    let worker = crate::app::worker_settings(settings);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let asked = runtime.block_on(sandbox::ask(Path::new(OWN), worker.environment()));
    let report = match asked {
        Ok(report) => report,
        Err(error) => {
            let advice =
                "set render.sandbox to \"auto\", or use a kernel with Landlock and seccomp";
            let why = format!("{:#}", anyhow::Error::from(error));
            return Ok(vec![missing(WHAT, why, advice)]);
        }
    };
    let mut findings: Vec<_> = report
        .layers
        .into_iter()
        .map(|outcome| Finding {
            absent: !outcome.given,
            advice: (!outcome.given).then_some(SANDBOX_ADVICE),
            ..found(layer(outcome.layer), outcome.detail)
        })
        .collect();
    for check in report.checks {
        let refused = format!("{} is blocked", check.what);
        findings.push(if check.refused {
            found(WHAT, refused)
        } else {
            Finding {
                absent: true,
                ..found(WHAT, format!("{} is not blocked", check.what))
            }
        });
    }
    Ok(findings)
}

fn layer(layer: SandboxLayer) -> &'static str {
    match layer {
        SandboxLayer::Privileges => "sandbox: privileges",
        SandboxLayer::Namespace => "sandbox: network namespace",
        SandboxLayer::Files => "sandbox: files",
        SandboxLayer::Limits => "sandbox: limits",
        SandboxLayer::SystemCalls => "sandbox: system calls",
    }
}

fn found(what: &'static str, detail: String) -> Finding {
    Finding {
        what,
        ok: true,
        absent: false,
        warning: false,
        detail,
        advice: None,
    }
}

fn warning(what: &'static str, detail: String) -> Finding {
    Finding {
        warning: true,
        ..found(what, detail)
    }
}

fn missing(what: &'static str, detail: String, advice: &'static str) -> Finding {
    Finding {
        what,
        ok: false,
        absent: false,
        warning: false,
        detail,
        advice: Some(advice),
    }
}
