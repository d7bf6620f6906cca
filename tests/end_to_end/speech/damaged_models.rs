//! `doctor` on models whose copy was interrupted, and on an unusable ONNX Runtime.

use std::fs::{self, File};

use anyhow::Result;
use framelane_worker::OnnxModel;

use super::voices::{VOICE, with_voice};
use super::{framelane, models};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn doctor_names_each_truncated_model_and_the_remedy() -> Result<()> {
    let _turn = shared_turn().await?;
    with_voice(node()).await?;
    let directory = tempfile::tempdir()?;
    let voice = format!("voices/{VOICE}.onnx");
    fs::create_dir(directory.path().join("voices"))?;
    for name in ["tiny.bin", &voice, &format!("{voice}.json")] {
        fs::copy(models().await?.join(name), directory.path().join(name))?;
    }
    fs::write(directory.path().join(OnnxModel::FACES), [0x08, 0x06])?;

    // One missing byte leaves every header of the Whisper model intact.
    for missing_bytes in [0, 1, 30_000_000] {
        for name in ["tiny.bin", &voice] {
            let file = File::options()
                .write(true)
                .open(directory.path().join(name))?;
            file.set_len(file.metadata()?.len() - missing_bytes)?;
        }
        let report = framelane(directory.path()).arg("doctor").output().await?;
        let report = String::from_utf8(report.stdout)?;
        let is_reported = |name: &str| {
            let mut lines = report.lines();
            lines.any(|line| line.contains(name) && line.contains("remove it"))
        };
        for accepted in ["model tiny", &format!("{VOICE} (default)")] {
            assert_eq!(report.contains(accepted), missing_bytes == 0, "{report}");
        }
        assert_eq!(is_reported("tiny.bin"), missing_bytes > 0, "{report}");
        assert_eq!(is_reported(&voice), missing_bytes > 0, "{report}");
        assert!(is_reported(OnnxModel::FACES), "{report}");
    }
    Ok(())
}

#[tokio::test]
async fn doctor_warns_of_a_runtime_that_is_refused() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let source = directory.path().join("runtime.c");
    let library = source.with_extension("so");
    fs::write(directory.path().join(OnnxModel::FACES), [])?;
    fs::write(
        &source,
        r#"static const char *version(void) { return "1.20.1"; }
        static void *base[] = {0, version};
        void *OrtGetApiBase(void) { return base; }"#,
    )?;
    let mut compile = tokio::process::Command::new("cc");
    compile
        .args(["-shared", "-fPIC", "-o"])
        .args([&library, &source]);
    assert!(compile.status().await?.success());
    for (runtime, reason) in [
        (&library, "is version 1.20.1, but 1.21 or newer is required"),
        (&source, "failed to load"),
    ] {
        let mut doctor = framelane(directory.path());
        doctor
            .arg("doctor")
            .env("FRAMELANE__MODELS__RUNTIME", runtime);
        let report = String::from_utf8(doctor.output().await?.stdout)?;
        for (start, reason) in [
            ("WARNING ONNX Runtime", reason),
            ("WARNING faces", "ONNX Runtime does not load"),
        ] {
            let is_it = |line: &str| line.starts_with(start) && line.contains(reason);
            assert!(report.lines().any(is_it), "{report}");
        }
    }
    Ok(())
}
