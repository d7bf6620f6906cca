//! `framelane render`: one composition through the whole embedded server, on a data
//! directory that is gone afterwards.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::Value;

use super::ConfigFlags;
use super::private::with_server;
use crate::output::Container;

pub(super) fn run(
    file: &Path,
    output: &Path,
    json: bool,
    flags: &ConfigFlags,
) -> anyhow::Result<ExitCode> {
    let body = with_format(super::read(file)?, output)?;
    check_place(output)?;
    with_server(flags, async |private| {
        let body = super::local_files::upload(private, file, body).await?;
        render(&private.client, &private.base, body, output, json).await
    })
}

/// Refuses a place where no file can be, before anything is rendered for it.
fn check_place(output: &Path) -> anyhow::Result<()> {
    let name = output.display();
    ensure!(!output.is_dir(), "`{name}` is a directory");
    let directory = output.parent().filter(|path| !path.as_os_str().is_empty());
    let is_there = directory.is_none_or(Path::is_dir);
    ensure!(is_there, "`{name}`: there is no such directory");
    Ok(())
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
            "`{}`: no format is called {extension}; there are {}",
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
            "`{}` would not be what its name says: output_format is {asked}",
            output.display()
        ),
        Some(_) => Ok(body),
    }
}

async fn render(
    client: &reqwest::Client,
    base: &str,
    body: Vec<u8>,
    output: &Path,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let answer = client
        .post(format!("{base}/v1/renders"))
        .header("content-type", "application/json")
        .body(body)
        .send()
        .await?;
    let accepted = answer.status().is_success();
    let mut render: Value = serde_json::from_slice(&answer.bytes().await?)?;
    if !accepted {
        show_refusal(&render, json);
        return Ok(ExitCode::FAILURE);
    }
    let id = render["id"]
        .as_str()
        .context("the render has no id")?
        .to_owned();
    let bar = progress_bar(json);
    loop {
        show_progress(&bar, &render);
        match render["status"].as_str() {
            Some("completed") => break,
            Some("failed" | "cancelled") => {
                bar.abandon();
                show_refusal(&render, json);
                return Ok(ExitCode::FAILURE);
            }
            _ => {}
        }
        // A second keeps the bar moving; the end is seen at once.
        let answer = client
            .get(format!("{base}/v1/renders/{id}?wait=1"))
            .send()
            .await?;
        render = serde_json::from_slice(&answer.bytes().await?)?;
    }
    bar.finish_and_clear();
    let url = render["output"]["url"]
        .as_str()
        .context("the render has no output")?;
    save(client, url, output).await?;
    if json {
        outln!("{render}");
    } else {
        let seconds = render["timing"]["render_ms"].as_f64().unwrap_or_default() / 1000.0;
        errln!("{} written in {seconds:.1} s", output.display());
        for warning in render["warnings"].as_array().into_iter().flatten() {
            errln!(
                "warning: {}",
                warning["message"].as_str().unwrap_or_default()
            );
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn progress_bar(json: bool) -> ProgressBar {
    if json {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{bar:40} {pos}/{len} frames  {msg}")
        .unwrap_or_else(|_| ProgressStyle::default_bar());
    ProgressBar::new(0).with_style(style)
}

fn show_progress(bar: &ProgressBar, render: &Value) {
    bar.set_length(render["frames"]["total"].as_u64().unwrap_or(0));
    bar.set_position(render["frames"]["done"].as_u64().unwrap_or(0));
    let elapsed = bar.elapsed().as_secs_f64();
    if let (Some(done), true) = (render["frames"]["done"].as_f64(), elapsed > 0.0) {
        let eta = render["eta_seconds"].as_f64();
        let eta = eta
            .map(|eta| format!(", {eta:.0} s left"))
            .unwrap_or_default();
        bar.set_message(format!("{:.1} fps{eta}", done / elapsed));
    }
}

pub(super) fn show_refusal(answer: &Value, json: bool) {
    if json {
        outln!("{answer}");
        return;
    }
    let error = &answer["error"];
    errln!(
        "framelane: {}",
        error["message"]
            .as_str()
            .unwrap_or("the render was refused")
    );
    for detail in error["details"].as_array().into_iter().flatten() {
        errln!(
            "  {}: {}",
            detail["path"].as_str().unwrap_or_default(),
            detail["message"].as_str().unwrap_or_default()
        );
    }
}

async fn save(client: &reqwest::Client, url: &str, output: &Path) -> anyhow::Result<()> {
    use tokio::io::AsyncWriteExt;
    let mut answer = client
        .get(url)
        .timeout(Duration::from_secs(3600))
        .send()
        .await?;
    if !answer.status().is_success() {
        bail!("the finished video cannot be fetched: {}", answer.status());
    }
    let mut file = tokio::fs::File::create(output)
        .await
        .with_context(|| format!("`{}` cannot be written", output.display()))?;
    while let Some(chunk) = answer.chunk().await? {
        file.write_all(&chunk).await?;
    }
    file.flush().await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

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
