//! The cache gives what ffmpeg would. Noise without a seed tells a replay from a new run.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};

const NOISE: &str = "-f lavfi -i anoisesrc=d=0.01";

/// Runs ffmpeg through a cache in `directory`, with the file `a.wav` as stdin if it exists, and returns its stdout.
fn ffmpeg(directory: &Path, arguments: &str) -> Result<Vec<u8>> {
    let mut command = Command::new(crate::support::binary::built("examples/ffmpeg-cache"));
    command
        .args([".", "ffmpeg", "-y", "-nostdin"])
        .args(arguments.split(' '))
        .current_dir(directory);
    if let Ok(stdin) = fs::File::open(directory.join("a.wav")) {
        command.stdin(stdin);
    }
    let output = command.output()?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(output.stdout)
}

#[test]
fn only_an_equal_command_is_replayed() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let write = |options: &str, name: &str| {
        ffmpeg(directory.path(), &format!("{NOISE}{options} {name}"))?;
        anyhow::Ok(fs::read(directory.path().join(name))?)
    };
    let first = write("", "1.wav")?;
    assert_eq!(write("", "2.wav")?, first);
    assert_ne!(write("", "3.au")?, first);
    assert_ne!(write(" -vn", "4.wav")?, first);
    assert_ne!(
        write(" second.wav", "5.wav")?,
        write(" second.wav", "5.wav")?
    );
    for _ in 0..2 {
        let error = write(" -c:a nothing", "6.wav").unwrap_err();
        assert!(error.to_string().contains("nothing"), "{error}");
    }
    Ok(())
}

#[test]
fn an_incomplete_entry_is_replaced() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let digest = || ffmpeg(directory.path(), &format!("{NOISE} -f md5 -"));
    let first = digest()?;
    for entry in fs::read_dir(directory.path())? {
        fs::remove_file(entry?.path().join("stdout"))?;
    }
    let second = digest()?;
    assert_ne!(second, first);
    assert_eq!(digest()?, second);
    Ok(())
}

#[test]
fn a_changed_input_is_read_again_however_it_is_named() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let run = |arguments: &str| ffmpeg(directory.path(), arguments);
    fs::write(directory.path().join("list"), "file a.wav")?;
    for seed in 1..=2 {
        run(&format!("{NOISE}:seed={seed} a.wav"))?;
        let expected = run(&format!("{NOISE}:seed={seed} -f md5 -"))?;
        assert!(expected.starts_with(b"MD5="));
        for input in [
            "-i a.wav",
            "-i a.wav",
            "-i -",
            "-f lavfi -i amovie=a.wav",
            "-f concat -i list",
        ] {
            assert_eq!(run(&format!("{input} -f md5 -"))?, expected, "{input}");
        }
    }
    Ok(())
}
