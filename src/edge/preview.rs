//! `POST /v1/preview`: single frames of a composition as an image, the render of a window, or all findings of validation.

mod failure;
mod finding;
mod options;
mod window;

use axum::Json as JsonResponse;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Uri, header};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use cluster::model::{AssetId, AssetStatus, ObjectRef, Origin};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use self::failure::refused;
pub(crate) use self::finding::JudgedBody;
pub(super) use self::options::Options;
use super::access::{Cost, strict_rejection};
use super::body::{RenderBody, WarningBody};
use super::context::{Edge, Shared};
use super::creation::Prologue;
use super::describe::merged_warnings;
use super::error::{ApiError, Code, ErrorBody};
use super::extract::{JsonBody, Workspace};
use super::openapi::FileBytes;
use super::params::Params;
use super::renders::{self, Checked};
use crate::composition::time::MediaTime;
use crate::composition::{
    Composition, Json, LateRequest, Validated, Violation, ViolationCode, Warning, WarningCode,
};
use crate::openapi::errors;
use crate::output::{Container, Holds};
use crate::plan::{assets_used, placeholders};
use crate::template::{Expanded, Missing, Template, Values};
use crate::timeline::{AppliedCorrection, FrameLayout};
use framelane_composition::capability::Capability;
use framelane_timeline::preview::{PreviewError, PreviewRequest};

/// Moments that one sheet can show.
const MOST: usize = 36;
/// SHA-256 of each frame as the encoder of a render would get it.
const DIGESTS: HeaderName = HeaderName::from_static("x-frame-digest");
/// Codes and places of warnings beyond those that a dry run gives.
pub(super) const WARNINGS: HeaderName = HeaderName::from_static("x-warnings");
pub(super) const WARNINGS_OMITTED: HeaderName = HeaderName::from_static("x-warnings-omitted");
/// With 36 frame digests, the response's headers still fit nginx's 4 KiB buffer.
const WARNINGS_BYTES: usize = 1024;

/// Validation result.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DryRun)]
pub(crate) struct DryRunBody {
    /// Whether the composition would be accepted.
    valid: bool,
    /// All errors and warnings.
    violations: Vec<JudgedBody>,
    /// The composition that a template expands to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    expanded: Option<Value>,
}

/// A preview with its warnings.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PreviewImage)]
pub(crate) struct ImageBody {
    /// The image file, in Base64.
    image: String,
    /// `image/png` or `image/jpeg`.
    content_type: &'static str,
    /// SHA-256 of each frame before encoding.
    frame_digests: Vec<String>,
    /// All warnings, those of validation included.
    warnings: Vec<WarningBody>,
    /// What was changed without being asked for, such as a font size, a `fit` or the end of a held clip.
    corrections: Vec<AppliedCorrection>,
    /// With `layout: true`: element times, and the boxes of the first frame.
    #[serde(skip_serializing_if = "Option::is_none")]
    layout: Option<FrameLayout>,
}

/// The result of a dry run, or a preview with its warnings.
#[derive(Debug, Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = PreviewResult)]
pub(crate) enum JsonResult {
    DryRun(DryRunBody),
    Image(ImageBody),
}

/// Preview or validate a composition.
///
/// The body is a composition plus `at`: a time in seconds for one frame, or up to 36 times for a
/// contact sheet; `contact_sheet` spaces them evenly instead. The frames are identical to those of a
/// render; `X-Frame-Digest` has their digests.
///
/// A `window` bounds a `contact_sheet`. Without any option, it starts a render of that range instead,
/// under the quotas and limits of a render.
///
/// With `Accept: application/json`, the response is JSON with the image, the corrections and the full
/// warnings. With `dry_run: true`, nothing is rendered and the response is the validation result as
/// JSON.
#[utoipa::path(
    post,
    path = "/v1/preview",
    tag = "renders",
    operation_id = "preview_composition",
    request_body(content = super::openapi::PreviewRequest, content_type = "application/json"),
    responses(
        (status = 200, description = "A PNG, or a JPEG if `output_format` is jpg or the request accepts `image/jpeg`; \
         wrapped in JSON if the request prefers `application/json`. For a \
         dry run, the validation result, whether valid or not",
            content(
                (FileBytes = "image/png"),
                (FileBytes = "image/jpeg"),
                (JsonResult = "application/json"),
            ),
            headers(
                ("X-Frame-Digest" = String, description = "SHA-256 of each frame before encoding"),
                ("X-Warnings" = String, description = "Warning codes and field paths, up to 1 KiB"),
                ("X-Warnings-Omitted" = u32, description = "Number of warnings that did not fit into `X-Warnings`"),
            )),
        (status = 202, body = RenderBody, description = "The render of a `window`, queued"),
        (status = 404, body = ErrorBody, description = "`not_found`: the composition uses an unknown upload or import"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: an upload or import is not ready"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: invalid composition or unusable source"),
        (status = 429, body = ErrorBody, description = "`queue_full`: the preview or render queue is full"),
        (status = 500, body = ErrorBody, description = "`internal`"),
        (status = 503, body = ErrorBody, description = "`not_ready`: no render node is reachable; for a `window` also `no_leader`, `commit_unknown`, `draining`, `storage_full`"),
        errors::JsonBody, errors::BadJson, errors::OverQuota,
    )
)]
pub(crate) async fn preview(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
    headers: HeaderMap,
    uri: Uri,
    body: JsonBody,
) -> Result<Response, ApiError> {
    let mut params = params.only(&[])?;
    let body = body.with_sheets(&edge, &workspace, &mut params).await?;
    let (shared, owner) = (edge.clone(), workspace.clone());
    let base = edge.lasting_url(&headers, &uri);
    let check = move |mut json: Json| {
        let options = Options::take(&mut json)?;
        judge(
            &shared,
            &owner,
            || Template::new(json.into_value(), shared.config().dialect),
            &[],
            options,
            base,
        )
    };
    let judged = body.judge(&edge, &workspace, check).await?;
    respond(&edge, workspace, &headers, judged, None).await
}

/// Draws the frames, admits a render from `origin`, or returns the findings of a dry run.
pub(super) async fn respond(
    edge: &Edge,
    workspace: String,
    headers: &HeaderMap,
    judged: Judged,
    origin: Option<Origin>,
) -> Result<Response, ApiError> {
    let Drawing {
        composition,
        late,
        at,
        validated,
        expanded,
        with_layout,
        is_proof,
        output_scale,
    } = match judged {
        Judged::Findings { mut findings, cost } => {
            // Not an error: clients preview only what is valid, and previews use no quota.
            if let Some(cost) = cost
                && let Some(error) = strict_rejection(edge, &workspace, cost).await?
            {
                let warning = Warning::of("", WarningCode::QuotaExceeded, error.reason());
                findings.violations.push(warning.into());
            }
            return Ok(JsonResponse(JsonResult::DryRun(findings)).into_response());
        }
        Judged::Render(checked) => {
            let begun = Ok(Prologue::New(*checked, None));
            return Box::pin(renders::respond(edge, &workspace, begun, origin)).await;
        }
        Judged::Frames(drawing) => *drawing,
    };
    let accepted = || {
        headers
            .get_all(header::ACCEPT)
            .iter()
            .filter_map(|accept| accept.to_str().ok())
    };
    let as_json = with_layout || prefers_json(accepted());
    let as_jpeg = composition.output_format == Container::Jpg
        || accepted().any(|accept| accept.contains("image/jpeg") && !accept.contains("image/png"));
    // Without the other models, a preview falls back to estimates.
    if let Some(element) = composition.first_cutout()
        && !edge.recent_offers().await.has(&Capability::People)
    {
        let needed = [(
            Capability::People,
            format!("{}.remove_background", element.path()),
        )];
        let missing = edge
            .missing_capabilities(&workspace, &needed.into())
            .await?;
        if !missing.is_empty() {
            return Err(ApiError::validation(expanded.blame(missing)));
        }
    }
    let assets = assets(edge, &workspace, &composition)?;
    let ready = edge.ready_assets(&workspace);
    let length = |url: &str| ready.probe(url)?.duration;
    let (placeholders, at, is_spread) = match at {
        // Every element's time depends on its source, and a window moves the frame.
        Frames::At(at) if with_layout || late.is_some() || composition.window.is_some() => {
            (Vec::new(), at, false)
        }
        Frames::At(at) => (placeholders(&composition, &at, length), at, false),
        Frames::Spread(count) => (Vec::new(), vec![MediaTime::ZERO; count], true),
    };
    let request = PreviewRequest {
        placeholders,
        workspace,
        composition,
        with_layout,
        is_proof,
        output_scale: Some(output_scale),
        assets,
        at,
        is_spread,
        with_checkerboard: accepted().any(|accept| accept.contains("matte=checkerboard")),
        as_jpeg,
    };
    let drawing = edge.parts.previewer.draw(request, late);
    let mut drawn = drawing.await.map_err(|mut error| {
        if let PreviewError::Failed(failure) = &mut error {
            failure.path = failure.path.take().map(|path| expanded.origin(&path).0);
        }
        refused(error)
    })?;
    drawn.warnings = expanded.locate(drawn.warnings);
    if let Some(FrameLayout {
        elements, boxes, ..
    }) = &mut drawn.layout
    {
        for span in elements.iter_mut() {
            span.variants = expanded.variants(&span.path);
        }
        let spans = elements
            .iter_mut()
            .map(|one| (&mut one.path, &mut one.used_at));
        let boxes = boxes
            .iter_mut()
            .map(|one| (&mut one.path, &mut one.used_at));
        for (path, used_at) in spans.chain(boxes) {
            *used_at = expanded.used_at(path);
            *path = expanded.origin(path).0;
        }
    }
    let kind = if as_jpeg { "image/jpeg" } else { "image/png" };
    let mut response = if as_json {
        let body = ImageBody {
            image: STANDARD.encode(&drawn.bytes),
            content_type: kind,
            frame_digests: drawn.digests.clone(),
            warnings: merged_warnings(&validated, &drawn.warnings),
            corrections: expanded.locate_corrections(drawn.corrections),
            layout: drawn.layout,
        };
        JsonResponse(JsonResult::Image(body)).into_response()
    } else {
        ([(header::CONTENT_TYPE, kind)], drawn.bytes).into_response()
    };
    let headers = response.headers_mut();
    headers.insert(
        header::CACHE_CONTROL,
        HeaderValue::from_static("private, no-store"),
    );
    let warnings = drawn.warnings.iter();
    let mut bytes = 0;
    let warnings: Vec<_> = warnings
        .map(|one| format!("{} {}", one.code, one.path))
        .take_while(|entry| {
            bytes += entry.len() + ", ".len();
            bytes <= WARNINGS_BYTES
        })
        .collect();
    if warnings.len() < drawn.warnings.len() {
        headers.insert(
            WARNINGS_OMITTED,
            (drawn.warnings.len() - warnings.len()).into(),
        );
    }
    for (name, values) in [(DIGESTS, drawn.digests), (WARNINGS, warnings)] {
        if let Ok(value) = HeaderValue::from_bytes(values.join(", ").as_bytes())
            && !values.is_empty()
        {
            headers.insert(name, value);
        }
    }
    Ok(response)
}

/// Whether JSON has a higher quality value than any image. HTTP libraries send `application/json, */*` by default.
fn prefers_json<'a>(accepted: impl Iterator<Item = &'a str>) -> bool {
    let (mut json, mut image) = (0.0_f32, 0.0_f32);
    for range in accepted.flat_map(|accept| accept.split(',')) {
        let mut parts = range.split(';').map(str::trim);
        let kind = parts.next().unwrap_or_default().to_ascii_lowercase();
        let quality = parts
            .find_map(|part| part.strip_prefix("q=")?.parse().ok())
            .unwrap_or(1.0);
        if kind == "application/json" {
            json = quality;
        } else if kind == "*/*" || kind.starts_with("image/") {
            image = image.max(quality);
        }
    }
    json > image
}

/// The bytes of the uploads and imports that a composition uses.
fn assets(
    edge: &Shared,
    workspace: &str,
    composition: &Composition,
) -> Result<Vec<(AssetId, ObjectRef)>, ApiError> {
    let used = assets_used(composition).into_iter();
    let objects = used.map(|(id, path)| {
        let asset = edge.asset(workspace, id).map_err(|error| {
            error.with_detail(
                &path,
                "source_not_found",
                format!("{id} does not exist or was deleted."),
            )
        })?;
        match (&asset.ingested, asset.status) {
            (Some(taken), AssetStatus::Ready) => Ok((id, taken.object.clone())),
            _ => {
                let message = format!("{id} is not ready.");
                Err(
                    ApiError::new(Code::InvalidState, message.clone()).with_detail(
                        &path,
                        "invalid_state",
                        message,
                    ),
                )
            }
        }
    });
    objects.collect()
}

/// What a request comes to.
pub(super) enum Judged {
    Findings {
        findings: DryRunBody,
        /// That of a valid composition under a strict quota.
        cost: Option<Cost>,
    },
    Frames(Box<Drawing>),
    Render(Box<Checked>),
}

/// A valid request for frames.
pub(super) struct Drawing {
    composition: Composition,
    late: Option<LateRequest>,
    at: Frames,
    validated: Vec<Warning>,
    expanded: Expanded,
    with_layout: bool,
    is_proof: bool,
    /// The requested `render_scale`. A proof or a `width` reduces that of `composition`.
    output_scale: f64,
}

enum Frames {
    At(Vec<MediaTime>),
    /// This many, evenly spaced.
    Spread(usize),
}

/// `base` is that of a render's links.
pub(super) fn judge(
    edge: &Edge,
    workspace: &str,
    template: impl FnOnce() -> Result<Template, Vec<Violation>>,
    values: &[&Values],
    options: Options,
    base: String,
) -> Result<Judged, ApiError> {
    let Options {
        at,
        sheet,
        is_dry,
        with_layout,
        is_proof,
        is_render,
        width,
    } = options;
    let missing = if is_proof {
        Missing::Reject
    } else {
        Missing::Example
    };
    let mut shown = None;
    let judged = edge.within_steps(|| {
        let template = template()?;
        let expanded = edge.expand(&template, values, missing)?;
        shown = (is_dry && template.has_variables()).then(|| expanded.json.clone());
        match edge.validate(workspace, &expanded.json) {
            Ok(mut validated) => {
                validated.warnings =
                    expanded.all_warnings(&validated.composition, validated.warnings);
                Ok((validated, expanded))
            }
            Err(violations) => Err(expanded.blame(violations)),
        }
    });
    if is_dry {
        let cost = match &judged {
            Ok((_, expanded)) if edge.quota_of(workspace).strict => {
                let outline = edge.ready_assets(workspace).outline(expanded.json.value());
                outline.as_ref().map(Cost::of)
            }
            _ => None,
        };
        let judged = judged.and_then(|(validated, _)| edge.if_isolated(validated));
        let violations: Vec<_> = match judged {
            Ok(validated) => {
                let warnings = validated.warnings.into_iter();
                warnings.map(JudgedBody::of_render).collect()
            }
            Err(violations) => violations.into_iter().map(JudgedBody::from).collect(),
        };
        let findings = DryRunBody {
            valid: violations.iter().all(|one| one.severity != "error"),
            violations,
            expanded: shown.map(Json::into_value),
        };
        return Ok(Judged::Findings { findings, cost });
    }
    let (validated, mut expanded) = judged.map_err(ApiError::validation)?;
    let Validated {
        mut composition,
        warnings,
        mut late,
        ..
    } = validated;
    let output_scale = composition.render_scale;
    if is_render {
        let checked = window::check(edge, workspace, &composition, expanded, width, base)?;
        return Ok(Judged::Render(Box::new(checked)));
    }
    composition.render_scale = composition.preview_scale(width, is_proof);
    if let Some(late) = &mut late {
        late.preview_width = width;
    }
    if at.is_some() {
        composition.window = None;
    }
    // A preview that waits for a node needs only the origins.
    drop(expanded.json.take("elements"));
    if composition.output_format.facts().holds == Holds::Sound {
        let message = "Cannot preview an audio-only output format.";
        return Err(violation(
            "output_format",
            ViolationCode::UnsupportedCombination,
            message,
        ));
    }
    // The node chooses a still image's frame only if the request names none.
    if (at.is_some() || sheet.is_some()) && framelane_timeline::may_choose_frame(&composition) {
        composition.encoding.at = Some(MediaTime::ZERO);
    }
    let at = match at {
        None => vec![composition.encoding.at.unwrap_or(MediaTime::ZERO)],
        Some(Value::Array(several)) if several.is_empty() || several.len() > MOST => {
            let message = format!("`at` must contain 1 to {MOST} timestamps.");
            return Err(violation("at", ViolationCode::Range, message));
        }
        Some(Value::Array(several)) => {
            let numbered = several.iter().enumerate();
            let moments = numbered.map(|(index, one)| moment(one, &format!("at[{index}]")));
            moments.collect::<Result<_, _>>()?
        }
        Some(one) => vec![moment(&one, "at")?],
    };
    let mut at = sheet.map_or(Frames::At(at), Frames::Spread);
    // A still image has one frame, which `at` defaults to.
    if is_proof && composition.output_format.facts().holds != Holds::Still {
        let middle = Frames::Spread(1);
        at = composition
            .thumbnail_time
            .map_or(middle, |time| Frames::At(vec![time]));
    }
    Ok(Judged::Frames(Box::new(Drawing {
        composition,
        late,
        at,
        validated: warnings,
        expanded,
        with_layout,
        is_proof,
        output_scale,
    })))
}

fn moment(value: &Value, path: &str) -> Result<MediaTime, ApiError> {
    let seconds = value.as_f64();
    let seconds = seconds.ok_or_else(|| {
        violation(
            path,
            ViolationCode::Type,
            "A timestamp must be a number of seconds.",
        )
    })?;
    let time = MediaTime::from_json_number(seconds).filter(|_| seconds >= 0.0);
    time.ok_or_else(|| {
        violation(
            path,
            ViolationCode::Range,
            "A timestamp must not be negative.",
        )
    })
}

pub(super) fn violation(path: &str, code: ViolationCode, message: impl Into<String>) -> ApiError {
    ApiError::validation(vec![Violation {
        path: path.to_owned(),
        code,
        message: message.into(),
        suggestion: None,
    }])
}
