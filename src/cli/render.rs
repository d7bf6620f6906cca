//! `framelane render`: upload, submit, wait and download, on a running server or a private one.

use std::fs::{File, Permissions};
use std::io::{IsTerminal as _, Write as _, stdout};
use std::os::fd::AsFd as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, bail, ensure};
use framelane_composition::capability::SpeechUse;
use framelane_template::Missing;
use serde_json::Value;

use super::api::{Api, ApiError, ApiFlags, describe, quote_phrase};
use super::captions;
use super::includes;
use super::progress::{self, RenderProgress};
use super::values::{Loaded, ValueFlags, add_warnings, blame, locate_warnings};
use crate::composition::Json;
use crate::output::Container;

/// The seconds of `--window`.
#[derive(Debug, Clone, Copy, serde::Serialize)]
pub(super) struct Window {
    from: f64,
    to: Option<f64>,
}

pub(super) fn parse_window(text: &str) -> Result<Window, &'static str> {
    const EXPECTED: &str = "expected seconds as FROM-TO or FROM-, such as 60-66";
    let seconds = |text: &str| {
        let number = text.parse::<f64>().ok();
        number.filter(|number| number.is_finite()).ok_or(EXPECTED)
    };
    let (from, to) = text.split_once('-').ok_or(EXPECTED)?;
    Ok(Window {
        from: seconds(from)?,
        to: (!to.is_empty()).then(|| seconds(to)).transpose()?,
    })
}

fn with_window(body: Vec<u8>, window: Option<Window>) -> anyhow::Result<Vec<u8>> {
    // The server reports malformed JSON.
    let request = window.and_then(|_| Json::parse(&body).ok());
    let Some(Value::Object(mut composition)) = request.map(Json::into_value) else {
        return Ok(body);
    };
    composition.insert("window".to_owned(), serde_json::to_value(window)?);
    Ok(serde_json::to_vec(&composition)?)
}

pub(super) fn run(
    file: &Path,
    output: &Path,
    window: Option<Window>,
    json: bool,
    flags: &ApiFlags,
    values: &ValueFlags,
) -> anyhow::Result<ExitCode> {
    ensure!(
        !json || !is_stdout(output),
        "--json and -o - both write to stdout; write the output to a file"
    );
    let outcome = values.load(file, Missing::Reject).and_then(|loaded| {
        let Loaded {
            body,
            expanded,
            included,
        } = loaded;
        let body = with_format(with_window(body, window)?, output)?;
        let inputs = super::local_files::inputs(file, &body, values, &included);
        check_place(output, &inputs)?;
        let subtitles = captions::path_beside(output);
        if let Some(subtitles) = &subtitles
            && captions::are_requested(&serde_json::from_slice(&body).unwrap_or_default())
        {
            check_place(subtitles, &inputs)?;
        }
        let subtitles =
            subtitles.filter(|file| !inputs.iter().any(|input| is_same_file(input, file)));
        let speech = serde_json::from_slice::<Value>(&body)
            .map_or(SpeechUse::ALL, |request| SpeechUse::of(&request));
        let outcome = flags.run(speech, async |api| {
            let body = super::local_files::upload(api, file, body, json).await?;
            let mut render = render_to(api, body, output, json).await?;
            captions::save(api, &render["output"], subtitles.as_deref()).await?;
            if !json {
                locate_warnings(&mut render, expanded.as_ref());
            }
            add_warnings(&mut render, expanded.as_ref());
            includes::name_in_warnings(&mut render, &included);
            report(&render, output, json);
            Ok(ExitCode::SUCCESS)
        });
        outcome.map_err(|error| includes::name_in_error(blame(error, expanded.as_ref()), &included))
    });
    if json
        && let Err(error) = &outcome
        && let Some(ApiError(body)) = error.downcast_ref()
    {
        outln!("{body}");
        return Ok(ExitCode::FAILURE);
    }
    outcome
}

/// Refuses a place where no file can be, before anything is rendered for it, and one that is among the `inputs`.
pub(super) fn check_place(output: &Path, inputs: &[PathBuf]) -> anyhow::Result<()> {
    if is_stdout(output) {
        ensure!(
            !stdout().is_terminal(),
            "stdout is a terminal; redirect it, or give -o a file name"
        );
        return Ok(());
    }
    let name = output.display();
    if let Some(input) = inputs.iter().find(|input| is_same_file(input, output)) {
        bail!(
            "the output `{name}` would overwrite the input `{}`; choose another name",
            input.display()
        );
    }
    ensure!(!output.is_dir(), "`{name}` is a directory");
    let directory = output.parent().filter(|path| !path.as_os_str().is_empty());
    let is_there = directory.is_none_or(Path::is_dir);
    ensure!(is_there, "`{name}`: no such directory");
    Ok(())
}

pub(super) fn is_stdout(output: &Path) -> bool {
    output.as_os_str() == "-"
}

/// Creates the file, or opens stdout for `-`.
pub(super) fn create(output: &Path) -> std::io::Result<File> {
    if is_stdout(output) {
        return Ok(stdout().as_fd().try_clone_to_owned()?.into());
    }
    File::create(output)
}

/// Whether both paths lead to one regular file, through any link.
pub(super) fn is_same_file(one: &Path, other: &Path) -> bool {
    let identity = |path: &Path| {
        let about = path.metadata().ok().filter(std::fs::Metadata::is_file)?;
        Some((about.dev(), about.ino()))
    };
    identity(one).is_some_and(|one| identity(other) == Some(one))
}

/// `body` with the format that the name of `output` ends with, where it has none itself.
fn with_format(body: Vec<u8>, output: &Path) -> anyhow::Result<Vec<u8>> {
    let extension = output.extension().and_then(|name| name.to_str());
    let mut extension = extension.map(str::to_ascii_lowercase).unwrap_or_default();
    if extension == "jpeg" {
        "jpg".clone_into(&mut extension);
    }
    // What is no object the server refuses with reasons.
    let Ok(Value::Object(mut composition)) = serde_json::from_slice(&body) else {
        return Ok(body);
    };
    let formats: Vec<&str> = Container::ALL.iter().map(|one| one.facts().name).collect();
    let Some(named) = formats.iter().copied().find(|name| *name == extension) else {
        ensure!(
            extension.is_empty() || composition.contains_key("output_format"),
            "`{}`: unknown output format `{extension}`; expected one of {}",
            output.display(),
            formats.join(", ")
        );
        return Ok(body);
    };
    match composition.get("output_format").map(Value::as_str) {
        None if named == Container::Mp4.facts().name => Ok(body),
        None => {
            composition.insert("output_format".to_owned(), named.into());
            Ok(serde_json::to_vec(&composition)?)
        }
        Some(Some(asked)) if asked != named => anyhow::bail!(
            "the extension of `{}` does not match: output_format is {asked}",
            output.display()
        ),
        Some(_) => Ok(body),
    }
}

fn report(render: &Value, output: &Path, json: bool) {
    if json {
        outln!("{render}");
    } else {
        let seconds = render["timing"]["render_ms"].as_f64().unwrap_or_default() / 1000.0;
        let name = if is_stdout(output) {
            Path::new("stdout")
        } else {
            output
        };
        errln!("{} written in {seconds:.1} s", name.display());
        for warning in render["warnings"].as_array().into_iter().flatten() {
            errln!("warning: {}", describe(warning));
        }
    }
}

/// Submits a render, downloads its output, and returns it.
pub(super) async fn render_to(
    api: &Api,
    body: Vec<u8>,
    output: &Path,
    is_quiet: bool,
) -> anyhow::Result<Value> {
    let (path, mut render) = api.create("/v1/renders", body.clone()).await?;
    let mut progress = RenderProgress::start(&render, is_quiet);
    loop {
        progress.update(&render);
        match render["status"].as_str() {
            Some("completed") => break,
            Some("failed" | "cancelled") | None => {
                quote_phrase(
                    &mut render,
                    &serde_json::from_slice(&body).unwrap_or_default(),
                );
                bail!(ApiError(render));
            }
            // A second keeps the bar moving; the end is seen at once.
            Some(_) => {
                render = api
                    .get(&format!("{path}?wait=1"))
                    .await
                    .with_context(|| format!("failed to poll {path}"))?;
            }
        }
    }
    drop(progress);
    api.finished(&path).await;
    save(api, &render["output"]["url"], output, is_quiet)
        .await
        .with_context(|| format!("failed to download {path} to `{}`", output.display()))?;
    Ok(render)
}

pub(super) async fn save(
    api: &Api,
    url: &Value,
    output: &Path,
    is_quiet: bool,
) -> anyhow::Result<()> {
    let mut response = api.send(api.transfer(reqwest::Method::GET, url)?).await?;
    let bar = progress::transfer(
        "downloading",
        response.content_length().unwrap_or(0),
        is_quiet,
    );
    // An interrupted download leaves no truncated file. Pipes, devices and symlinks are written in place.
    let existing = output.symlink_metadata().ok();
    let is_replaceable = existing.as_ref().is_none_or(std::fs::Metadata::is_file);
    let permissions = existing.map_or(Permissions::from_mode(0o666), |file| file.permissions());
    let directory = output
        .parent()
        .filter(|_| is_replaceable && !is_stdout(output));
    let partial = directory.and_then(|path| {
        tempfile::Builder::new()
            .permissions(permissions)
            .tempfile_in(path)
            .ok()
    });
    let mut file = create(partial.as_ref().map_or(output, |partial| partial.path()))?;
    while let Some(chunk) = response
        .chunk()
        .await
        .map_err(reqwest::Error::without_url)?
    {
        file.write_all(&chunk)?;
        bar.inc(chunk.len() as u64);
    }
    if let Some(partial) = partial {
        partial.persist(output)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_window_flag_replaces_the_field() {
        for (flag, expected) in [
            ("60-66.5", json!({"from": 60.0, "to": 66.5})),
            ("60-", json!({"from": 60.0, "to": null})),
        ] {
            let body = br#"{"window": {"to": 1}}"#.to_vec();
            let body = with_window(body, parse_window(flag).ok()).unwrap();
            let request: Value = serde_json::from_slice(&body).unwrap();
            assert_eq!(request["window"], expected);
        }
        for flag in ["60", "-6", "1:00-1:06", "nan-2", "1-inf"] {
            assert!(parse_window(flag).is_err(), "{flag}");
        }
    }

    #[test]
    fn the_files_name_and_the_format_agree() {
        let given = |composition: Value, name: &str| {
            let body = with_format(composition.to_string().into(), Path::new(name))?;
            let format = serde_json::from_slice::<Value>(&body)?["output_format"].clone();
            Ok::<_, anyhow::Error>(format)
        };
        assert_eq!(given(json!({}), "a.mp4").unwrap(), Value::Null);
        assert_eq!(given(json!({}), "a.WebM").unwrap(), "webm");
        assert_eq!(given(json!({}), "film").unwrap(), Value::Null);
        let gif = json!({"output_format": "gif"});
        assert_eq!(given(gif.clone(), "a.gif").unwrap(), "gif");
        let refused = given(gif, "a.mp4").unwrap_err().to_string();
        assert!(refused.contains("output_format is gif"), "{refused}");
    }
}
