//! Previews as images that a model accepts.

use std::ops::Range;

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use image::codecs::jpeg::JpegEncoder;
use image::imageops::FilterType;
use rmcp::model::ContentBlock;
use serde_json::{Value, json};

use crate::tools::{STATE, pick, post_when_ready, take};
use crate::{Backend, text};

const MAX_SIDE: u32 = 1568;
const MAX_BYTES: usize = 300_000;
/// No tile of a sheet with several columns is wider.
const TILE_WIDTH: u32 = MAX_SIDE / 2;
/// Without any of these, a `window` starts a render.
const IMAGE_OPTIONS: [&str; 4] = ["at", "contact_sheet", "max_cells", "proof"];

/// `path` is the project's, and `arguments` are the tool's without `project_id`.
pub(crate) async fn project(
    api: &impl Backend,
    path: &str,
    mut arguments: Value,
) -> anyhow::Result<Vec<ContentBlock>> {
    let wants_image = take(&mut arguments, "image") != false;
    let mut body = take(&mut arguments, "options");
    let is_unset = |name: &&str| body[*name].is_null() || body[*name] == false;
    let is_render = !body["window"].is_null() && IMAGE_OPTIONS.iter().all(is_unset);
    if !is_render && body["at"].is_null() && body["contact_sheet"].is_null() {
        body["contact_sheet"] = true.into();
    }
    if body["width"].is_null() {
        body["width"] = json!(if body["at"].is_number() {
            MAX_SIDE
        } else {
            TILE_WIDTH
        });
    }
    body["layout"] = (!is_render).into();
    for (name, value) in arguments.as_object_mut().into_iter().flatten() {
        body[name] = value.take();
    }
    let preview = post_when_ready(api, &format!("{path}/preview"), &body).await?;
    if body["dry_run"] == true {
        return Ok(text(preview));
    }
    if is_render {
        return Ok(text(pick(&preview, &STATE)));
    }
    let mut result =
        json!({"duration": preview["layout"]["duration"], "warnings": preview["warnings"]});
    if !preview["corrections"][0].is_null() {
        result["corrections"] = preview["corrections"].clone();
    }
    if !wants_image {
        return Ok(text(result));
    }
    Ok([text(result), vec![image(preview).await?]].concat())
}

/// The middles of `count` equal parts of `range`. A PNG, which keeps the source's alpha, cannot have a `window`.
fn times_in(range: Range<f64>, count: u64) -> anyhow::Result<Vec<f64>> {
    let Range { start, end } = range;
    anyhow::ensure!(
        (0.0..end).contains(&start),
        "`from` must be at least 0, and before `to` and the end of the source: it is {start}, and that is {end}"
    );
    let count = u8::try_from(count)
        .ok()
        .filter(|count| (2..=36).contains(count));
    let count = count.context("`frames` must be between 2 and 36")?;
    let step = (end - start) / f64::from(count);
    Ok(Vec::from_iter(
        (0..count).map(|part| start + step * (f64::from(part) + 0.5)),
    ))
}

pub(crate) async fn asset(
    api: &impl Backend,
    mut arguments: Value,
) -> anyhow::Result<Vec<ContentBlock>> {
    let wants_image = take(&mut arguments, "image") != false;
    let [from, to, frames] = ["from", "to", "frames"].map(|name| take(&mut arguments, name));
    let probe = post_when_ready(api, "/v1/probe?wait=25", &arguments).await?;
    anyhow::ensure!(
        probe["error"].is_null(),
        crate::ApiError(json!({"error": probe["error"]}))
    );
    anyhow::ensure!(
        probe["report"].is_object(),
        "the file is still being downloaded; call the tool again"
    );
    let (url, report) = (&arguments["source_url"], &probe["report"]);
    let tracks = || report["tracks"].as_array().into_iter().flatten();
    let video = tracks()
        .find(|track| track["used"] == true && track["video"].is_object())
        .map_or(&Value::Null, |track| &track["video"]);
    let mut content = text(json!({
        "source_url": url, "container": report["container"], "duration": report["duration"], "notices": report["notices"],
        "width": video["width"], "height": video["height"], "frame_rate": video["frame_rate"],
        "has_audio": tracks().any(|track| track["used"] == true && track["audio"].is_object()),
    }));
    if wants_image
        && let Some((width, height)) = video["width"].as_u64().zip(video["height"].as_u64())
    {
        let is_still = video["frames"].as_u64() <= Some(1);
        let longer = width.max(height).max(1);
        let side = |side: u64| {
            (side * longer.min(if is_still { MAX_SIDE } else { TILE_WIDTH }.into()) / longer)
                .max(16)
                & !1
        };
        let is_animation = ["gif", "png", "webp", "avif"]
            .iter()
            .any(|name| report["container"] == *name);
        let element = if is_still || is_animation {
            let duration = report["duration"]
                .as_f64()
                .filter(|_| !is_still)
                .unwrap_or(1.0);
            json!({"type": "image", "source_url": url, "fit": "fill", "duration": duration})
        } else {
            json!({"type": "video", "source_url": url, "fit": "fill"})
        };
        let mut body = json!({"width": side(width), "height": side(height), "output_format": "png", "background_color": "transparent",
            "elements": [element], "contact_sheet": !is_still});
        if !is_still && from.is_null() && to.is_null() {
            body["max_cells"] = frames;
        } else if !is_still {
            let duration = report["duration"].as_f64().unwrap_or(0.0);
            let range = from.as_f64().unwrap_or(0.0)..to.as_f64().unwrap_or(duration).min(duration);
            body["contact_sheet"] = Value::Null;
            body["at"] = times_in(range, frames.as_u64().unwrap_or(9))?.into();
        }
        content.push(image(post_when_ready(api, "/v1/preview", &body).await?).await?);
    }
    Ok(content)
}

async fn image(preview: Value) -> anyhow::Result<ContentBlock> {
    let jpeg = tokio::task::spawn_blocking(move || {
        fitted(STANDARD.decode(preview["image"].as_str().unwrap_or_default())?)
    })
    .await??;
    Ok(ContentBlock::image(STANDARD.encode(jpeg), "image/jpeg"))
}

/// Reduces a JPEG until it is within both limits.
fn fitted(mut jpeg: Vec<u8>) -> anyhow::Result<Vec<u8>> {
    let image = image::load_from_memory_with_format(&jpeg, image::ImageFormat::Jpeg)?;
    let mut side = image.width().max(image.height());
    while side > MAX_SIDE || jpeg.len() > MAX_BYTES {
        side = if side > MAX_SIDE {
            MAX_SIDE
        } else {
            side * 5 / 6
        };
        jpeg.clear();
        image
            .resize(side, side, FilterType::Triangle)
            .write_with_encoder(JpegEncoder::new_with_quality(&mut jpeg, 70))?;
    }
    Ok(jpeg)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_noisy_image_is_reduced_to_both_limits() {
        let noise = image::GrayImage::from_fn(1600, 900, |x, y| {
            image::Luma([((x * 1601 + y).wrapping_pow(3) >> 9).to_le_bytes()[0]])
        });
        let mut jpeg = Vec::new();
        JpegEncoder::new(&mut jpeg).encode_image(&noise).unwrap();
        let jpeg = fitted(jpeg).unwrap();
        let width = image::load_from_memory(&jpeg).unwrap().width();
        assert!(
            jpeg.len() <= MAX_BYTES && (500..MAX_SIDE).contains(&width),
            "{width}"
        );
    }
}
