//! What is in the store once the kills are over and one sweep is done: only what a record names.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use serde_json::Value;

use super::LIMIT;
use crate::api::Api;
use crate::client::Client;
use crate::node::Node;
use crate::receiver::Receiver;

/// Waits until only what a record names is in the store.
pub(super) async fn swept_clean(node: &Node, receiver: &Receiver) -> Result<String> {
    let deadline = Instant::now() + LIMIT;
    let api = node.api()?;
    let objects = node.data_dir().join("objects");
    let renders = ids(&Client::open(api.clone()).list("/v1/renders").await?);
    let events: BTreeSet<String> = receiver.got().into_iter().map(|one| one.id).collect();
    loop {
        let mut stray = of_jobs(&objects, &renders)?;
        stray.extend(of_uploads(&api, &objects).await?);
        stray.extend(of_sources(&objects, &api).await?);
        stray.extend(of_events(&objects, &events)?);
        stray.extend(half_written(&objects)?);
        if stray.is_empty() {
            return Ok(format!(
                "{} jobs have files, {} events bodies, one source; no other file",
                renders.len(),
                children(&objects.join("webhooks"))?.len(),
            ));
        }
        ensure!(
            Instant::now() < deadline,
            "{} without a record: {stray:?}",
            stray.len()
        );
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

fn ids(list: &[Value]) -> BTreeSet<String> {
    list.iter()
        .filter_map(|one| one["id"].as_str())
        .map(str::to_owned)
        .collect()
}

/// Files of jobs that no record names. Of a completed job these are all but its request, the
/// objects that answers are made from, the markers of its downloads, and one film with its thumbnail.
fn of_jobs(objects: &Path, renders: &BTreeSet<String>) -> Result<Vec<String>> {
    let mut stray = Vec::new();
    for job in children(&objects.join("jobs"))? {
        let at = objects.join("jobs").join(&job);
        if !renders.contains(&format!("render_{job}")) && !renders.contains(&job) {
            stray.push(format!("jobs/{job}"));
            continue;
        }
        let joined = children(&at.join("join"))?;
        let (thumbnails, films): (Vec<_>, Vec<_>) = joined
            .iter()
            .partition(|name| name.ends_with(".thumbnail.jpg"));
        let films = films.iter().skip(1).chain(thumbnails.iter().skip(1));
        stray.extend(films.map(|film| format!("jobs/{job}/join/{film}")));
        let known = [
            "composition.json",
            "prepared",
            "findings",
            "join",
            "source-v1-",
        ];
        let others = children(&at)?.into_iter();
        for name in others.filter(|name| !known.iter().any(|known| name.starts_with(known))) {
            if files_below(&at.join(&name))? > 0 {
                stray.push(format!("jobs/{job}/{name}"));
            }
        }
    }
    Ok(stray)
}

async fn of_uploads(api: &Api, objects: &Path) -> Result<Vec<String>> {
    let mut stray = Vec::new();
    for upload in children(&objects.join("uploads"))? {
        let path = format!("/v1/uploads/{upload}");
        if api.get(&path).await?.status == 404 {
            stray.push(format!("uploads/{upload}"));
        }
    }
    Ok(stray)
}

/// Every download of the traffic is the same clip, and the file of an upload or import goes with its record.
async fn of_sources(objects: &Path, api: &Api) -> Result<Vec<String>> {
    let (mut stray, mut downloads) = (Vec::new(), 0);
    for source in children(&objects.join("sources"))? {
        let is_stray = match source.split_once('.') {
            Some((_, id)) => {
                let kind = if id.starts_with("import_") {
                    "imports"
                } else {
                    "uploads"
                };
                api.get(&format!("/v1/{kind}/{id}")).await?.status == 404
            }
            None => std::mem::replace(&mut downloads, 1) > 0,
        };
        if is_stray {
            stray.push(format!("sources/{source}"));
        }
    }
    Ok(stray)
}

/// Bodies of events that were never sent.
fn of_events(objects: &Path, events: &BTreeSet<String>) -> Result<Vec<String>> {
    let bodies = children(&objects.join("webhooks"))?.into_iter();
    let stray = bodies.filter(|body| !events.contains(body.trim_end_matches(".json")));
    Ok(stray.map(|body| format!("webhooks/{body}")).collect())
}

/// Files that were being written when the server was killed.
fn half_written(objects: &Path) -> Result<Vec<String>> {
    let left = children(&objects.join(".incoming"))?.into_iter();
    Ok(left.map(|file| format!(".incoming/{file}")).collect())
}

fn children(directory: &Path) -> Result<Vec<String>> {
    match std::fs::read_dir(directory) {
        Ok(entries) => Ok(entries
            .flatten()
            .map(|entry| entry.file_name().to_string_lossy().into_owned())
            .collect()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(error.into()),
    }
}

/// Files at or below `path`.
pub(in crate::claim) fn files_below(path: &Path) -> Result<usize> {
    if !path.is_dir() {
        return Ok(usize::from(path.is_file()));
    }
    let mut count = 0;
    for name in children(path)? {
        count += files_below(&path.join(name))?;
    }
    Ok(count)
}
