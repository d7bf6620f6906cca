//! Validation: a request body becomes a [`Composition`], or every reason why not.
//!
//! Three steps: each field against its description, then the rules between fields, then the whole, which
//! nothing wrong reaches.

mod aims;
mod animation;
mod animation_slips;
mod caption_cuts;
mod changing_text;
mod companions;
mod defaults;
mod element_rules;
mod flex;
pub(crate) mod fractions;
mod graphics;
mod hosted;
mod identity;
mod late;
mod markup;
mod offset_path;
mod outlines;
mod references;
mod rules;
mod scenes;
mod slips;
mod speech;
mod track_mattes;
mod warnings;

use serde_json::{Value, json};

use super::contract::{
    CompositionGiven, ImportRequest, ProbeRequest, RemoveBackgroundRequest, SpeakRequest,
    TranscribeGiven, TranscribeRequest, UploadGiven, UploadRequest, WebhookRequest,
};
use super::fields::object::{Object, Part, read, reader_except};
use super::fields::report::{Report, member};
use super::late::{LateFields, LateRequest, Validated};
use super::{
    Composition, Json, Limits, SCHEMA_FIELD, Violation, ViolationCode, Warning, WarningCode,
    type_name,
};

/// Checks a request body. It rejects late values, such as `format_source`, with which the composition depends on
/// the sources.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate(
    json: &Json,
    limits: &Limits,
) -> Result<(Composition, Vec<Warning>), Vec<Violation>> {
    let mut report = Report::new(limits);
    let checked = check(json.value(), &mut report);
    if let Some(path) = report.late_field.take() {
        let message = "the value depends on the sources, which only a server or the CLI probes; write out its numbers";
        report.violation(&path, ViolationCode::UnsupportedFeature, message);
        return Err(report.violations);
    }
    let (composition, _) = checked.ok_or(report.violations)?;
    Ok((composition, report.warnings))
}

/// Checks a request body that may have late values.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_request(json: &Json, limits: &Limits) -> Result<Validated, Vec<Violation>> {
    let mut report = Report::new(limits);
    let checked = check(json.value(), &mut report);
    let (mut composition, fields) = checked.ok_or(report.violations)?;
    fields.add_needs(&mut composition);
    let late = report.late_field.map(|_| LateRequest {
        json: json.value().clone(),
        fields,
        reported: report.warnings.clone(),
        preview_width: None,
        accepts_image: false,
    });
    Ok(Validated {
        composition,
        warnings: report.warnings,
        late,
    })
}

/// `None`: the report has violations.
fn check(request: &Value, report: &mut Report<'_>) -> Option<(Composition, LateFields)> {
    let mut given = read_composition(request, report)?;
    let is_late = report.late_field.is_some();
    let has_late_size = is_late && LateRequest::has_late_size(request);
    let fits = is_late.then(|| late::fitted_clips(&mut given, request));
    if !report.is_full() {
        animation::check(&mut given, request, report);
        // The rules skip a field that is missing.
        let stand_in = given.width.take_if(|_| has_late_size);
        rules::check(&given, request, report);
        given.width = given.width.or(stand_in);
    }
    if !report.violations.is_empty() {
        return None;
    }
    let mut composition = whole(given);
    track_mattes::link(&mut composition);
    defaults::apply(&mut composition, request);
    identity::assign(&mut composition.elements);
    outlines::generate(&mut composition, report);
    scenes::check(&composition, report);
    flex::check(&composition, request, report);
    graphics::check(&composition, report);
    let fields = fits
        .map(|fits| late::check(&mut composition, fits, request, report))
        .unwrap_or_default();
    references::check(&composition, request, &fields, report);
    if !report.violations.is_empty() {
        return None;
    }
    hosted::apply(&mut composition);
    warnings::check(&composition, report);
    slips::check(&composition, request, report);
    if has_late_size {
        // These quote pixels of the canvas.
        report
            .warnings
            .retain(|warning| warning.code != WarningCode::SuspiciousUnit.as_str());
    }
    composition.judge(&mut report.warnings);
    Some((composition, fields))
}

/// The composition of an accepted `request`, with the defaults that decide its times. It is not checked again, because
/// another build may have accepted it. `report` is that of reading it.
pub(super) fn for_timing(
    mut given: CompositionGiven,
    request: &Value,
    report: &mut Report<'_>,
) -> Option<Composition> {
    let fits = report
        .late_field
        .is_some()
        .then(|| late::fitted_clips(&mut given, request));
    animation::check(&mut given, request, &mut Report::new(&Limits::none()));
    let mut composition = Composition::build(given)?;
    track_mattes::link(&mut composition);
    defaults::apply(&mut composition, request);
    if let Some(fits) = fits {
        late::check(&mut composition, fits, request, report).assume_for_quotas(&mut composition);
    }
    Some(composition)
}

/// Reads the composition's fields. Of `$schema`, only the type is checked.
pub(super) fn read_composition(body: &Value, report: &mut Report<'_>) -> Option<CompositionGiven> {
    let side = |name: &str| body[name].as_f64();
    report.canvas = side("width").zip(side("height")).unwrap_or(report.canvas);
    let schema = &body[SCHEMA_FIELD];
    if !matches!(schema, Value::Null | Value::String(_)) {
        let message = format!("must be a string, not {}", type_name(schema));
        report.violation(&member("", SCHEMA_FIELD), ViolationCode::Type, message);
    }
    let extra = Some(SCHEMA_FIELD);
    let mut reader = reader_except(extra, Composition::TABLE, &[], body, "", report)?;
    Some(Composition::read(&mut reader))
}

/// Checks the body of `POST /v1/uploads`; a file has at most `most_bytes`.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_upload(json: &Json, most_bytes: u64) -> Result<UploadRequest, Vec<Violation>> {
    request(json, |given: &UploadGiven, report| {
        let size = given.size_bytes;
        if let Some(size) = size.filter(|size| *size > most_bytes) {
            let message = format!("upload of {size} bytes exceeds the limit of {most_bytes}");
            report.violation("size_bytes", ViolationCode::LimitExceeded, message);
        } else if let (Some(content_type), Some(filename)) = (given.content_type, &given.filename)
            && let Some(limit) = content_type.size_limit(filename)
            && size > Some(limit.bytes)
        {
            report.violation(
                "size_bytes",
                ViolationCode::LimitExceeded,
                limit.to_string(),
            );
        }
        let has_size = json.value().get("size_bytes").is_some_and(|v| !v.is_null());
        if given.multipart == Some(true) && !has_size {
            let message = "a multipart upload requires size_bytes";
            report.violation("size_bytes", ViolationCode::Required, message);
        }
    })
}

/// Checks the body of `POST /v1/imports`.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_import(json: &Json) -> Result<ImportRequest, Vec<Violation>> {
    request(json, |_, _| {})
}

/// Checks the body of `POST /v1/probe` and gives its `source_url`.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_probe(json: &Json) -> Result<String, Vec<Violation>> {
    request(json, |_, _| {}).map(|request: ProbeRequest| request.source_url)
}

/// Checks the body of `POST /v1/tasks/transcribe`, and returns the composition whose captions are its transcript.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_transcription(json: &Json) -> Result<Value, Vec<Violation>> {
    let body = json.value();
    let _: TranscribeRequest = request(json, |_: &TranscribeGiven, _| {})?;
    let captions = json!({"type": "text", "transcript_source": "source", "language": body["language"],
        "word_boost": body["word_boost"], "script": body["script"]});
    Ok(with_allow_of(
        json,
        json!({"output_format": "wav", "metadata": body["metadata"], "webhook_url": body["webhook_url"], "elements": [
            {"type": "audio", "id": "source", "source_url": body["source_url"], "audio_track": body["audio_track"]},
            with_markup_of(body, captions),
        ]}),
    ))
}

/// Checks the body of `POST /v1/tasks/speak`, and returns the composition whose audio and captions are its result.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_speak(json: &Json) -> Result<Value, Vec<Violation>> {
    let task: SpeakRequest = request(json, |_, _| {})?;
    Ok(with_allow_of(
        json,
        json!({"output_format": "wav", "metadata": task.metadata, "webhook_url": task.webhook_url, "elements": [
            {"type": "audio", "id": "source", "speech": with_markup_of(json.value(), json!(task.speech))},
            {"type": "text", "transcript_source": "source"},
        ]}),
    ))
}

/// Checks the body of `POST /v1/tasks/remove-background`, and returns its composition for a video. See
/// [`LateRequest::accept_image`] for images.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_remove_background(json: &Json) -> Result<Value, Vec<Violation>> {
    let task: RemoveBackgroundRequest = request(json, |_, _| {})?;
    Ok(with_allow_of(
        json,
        json!({"output_format": "webm", "background_color": "transparent", "format_source": "source",
            "alpha": true, "output_filename": "cutout",
            "metadata": task.metadata, "webhook_url": task.webhook_url,
            "elements": [{"type": "video", "id": "source", "source_url": task.source_url, "remove_background": true}]}),
    ))
}

/// The `composition` of a task with the `allow` of its `request`, if that has one.
fn with_allow_of(request: &Json, mut composition: Value) -> Value {
    if request.value()["allow"].is_array() {
        composition["allow"] = request.value()["allow"].clone();
    }
    composition
}

/// The `object` with `markup` only if the task's `body` has it, because `false` silences a warning.
fn with_markup_of(body: &Value, mut object: Value) -> Value {
    if body["markup"].is_boolean() {
        object["markup"] = body["markup"].clone();
    } else if let Some(fields) = object.as_object_mut() {
        fields.remove("markup");
    }
    object
}

/// Checks the body of `POST /v1/webhooks`.
///
/// # Errors
/// Every violation at once, never an empty list.
pub fn validate_webhook(json: &Json) -> Result<WebhookRequest, Vec<Violation>> {
    request(json, |_, _| {})
}

/// Reads a request that has no more than a few fields, and holds it to `rules`.
fn request<T: Object>(
    json: &Json,
    rules: impl FnOnce(&T::Given, &mut Report<'_>),
) -> Result<T, Vec<Violation>> {
    let limits = Limits::default();
    let mut report = Report::new(&limits);
    match read::<T>(json.value(), "", &mut report) {
        Some(given) => {
            rules(&given, &mut report);
            if report.violations.is_empty() {
                return Ok(whole(given));
            }
            Err(report.violations)
        }
        None => Err(report.violations),
    }
}

/// What was read without a violation.
fn whole<T: Part>(given: T::Given) -> T {
    T::build(given).expect("without a violation every required and defaulted field is there")
}

#[cfg(test)]
mod laws;
#[cfg(test)]
mod tests;
