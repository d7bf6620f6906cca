//! `framelane gallery`: an HTML page with a loop of every effect, motion and transition on the user's clip.

mod items;

use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use framelane_composition::capability::SpeechUse;
use futures::{StreamExt as _, TryStreamExt as _};
use serde_json::json;

use super::api::{Api, ApiFlags};
use super::local_files::upload_file;
use super::render::render_to;
use items::{Item, KINDS, Proxy};

/// The longer side of a loop.
const SIDE: f64 = 640.0;
const CONCURRENT_RENDERS: usize = 4;

pub(super) fn run(
    clip: &Path,
    directory: &Path,
    only: &[String],
    flags: &ApiFlags,
) -> anyhow::Result<ExitCode> {
    let mut items = items::all();
    for name in only {
        ensure!(
            items.iter().any(|item| item.matches(name)),
            "--only: `{name}` is not one of {} or the name of an item",
            KINDS.join(", ")
        );
    }
    items.retain(|item| only.is_empty() || only.iter().any(|name| item.matches(name)));
    if directory.is_dir() {
        for name in items
            .iter()
            .map(Item::file)
            .chain(["index.html".to_owned()])
        {
            super::render::check_place(&directory.join(name), &[clip.to_owned()])?;
        }
    }
    flags.run(SpeechUse::NONE, async |api| {
        let proxy = proxy(api, clip)
            .await
            .with_context(|| format!("failed to use `{}`", clip.display()))?;
        std::fs::create_dir_all(directory)
            .with_context(|| format!("failed to create `{}`", directory.display()))?;
        errln!("rendering {} loops", items.len());
        let bar = super::progress::bar("{bar:40} {pos}/{len} loops", items.len() as u64, false);
        let render = async |item: &Item| {
            let body = serde_json::to_vec(&item.composition(&proxy))?;
            render_to(api, body, &directory.join(item.file()), true)
                .await
                .with_context(|| format!("failed to render {}", item.file()))?;
            bar.inc(1);
            anyhow::Ok(())
        };
        futures::stream::iter(&items)
            .map(Ok)
            .try_for_each_concurrent(CONCURRENT_RENDERS, &render)
            .await?;
        let index = directory.join("index.html");
        std::fs::write(&index, page(&items, proxy.size))
            .with_context(|| format!("failed to write `{}`", index.display()))?;
        drop(bar);
        outln!("{}", index.display());
        Ok(ExitCode::SUCCESS)
    })
}

/// Renders the start of the clip at the size of the loops, so that a large source is decoded only once.
async fn proxy(api: &Api, clip: &Path) -> anyhow::Result<Proxy> {
    let upload = upload_file(api, clip, false).await?;
    let [width, height] = ["width", "height"].map(|side| upload["probe"][side].as_f64());
    let (width, height) = width.zip(height).context("expected a video or an image")?;
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "at most SIDE"
    )]
    let size = [width, height]
        .map(|side| (2 * (side / width.max(height) * SIDE / 2.0).round() as u32).max(16));
    let source = &upload["source_url"];
    let element = if upload["content_type"]
        .as_str()
        .is_some_and(|kind| kind.starts_with("image/"))
    {
        json!({"type": "image", "id": "clip", "source_url": source, "duration": 4})
    } else {
        json!({"type": "video", "source_url": source, "duration": 4, "loop": true, "volume": 0})
    };
    let composition = json!({"width": size[0], "height": size[1], "encoding": {"crf": 14, "keyframe_interval": 60}, "elements": [element]});
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("proxy.mp4");
    render_to(api, serde_json::to_vec(&composition)?, &file, true).await?;
    let url = upload_file(api, &file, true).await?["source_url"].take();
    Ok(Proxy { url, size })
}

/// The page contains only the catalogue's own text.
fn page(items: &[Item], [width, height]: [u32; 2]) -> String {
    let figure = |item: &Item| {
        let (file, name, about) = (item.file(), item.name, item.about.replace('`', ""));
        let playback = if item.flashes {
            "controls"
        } else {
            "data-autoplay"
        };
        format!(
            "<figure><video src=\"{file}\" width=\"{width}\" height=\"{height}\" preload=\"none\" muted loop playsinline {playback}></video>\
             <figcaption><code>{name}</code>{about}</figcaption></figure>\n"
        )
    };
    let sections = items.chunk_by(|a, b| a.kind == b.kind).map(|items| {
        let figures: String = items.iter().map(figure).collect();
        format!(
            "<h2 id=\"{0}\">{0}</h2>\n<section>\n{figures}</section>\n",
            items[0].kind
        )
    });
    include_str!("page.html").replace("<!-- sections -->", &sections.collect::<String>())
}
