//! A batch as `multipart/form-data`: the part `rows` is its file, and each other part is a parameter.

use std::future::ready;

use bytes::Bytes;
use futures::executor::block_on;
use futures::stream::once;
use s3s_multipart::{Boundary, Multipart, parse_content_disposition};

use crate::error::ApiError;
use crate::extract::content_type_parameter;

const ROWS: &str = "rows";
/// More than a batch has parameters and mapped columns.
const MAX_PARTS: usize = 256;
const MAX_HEADER_BYTES: usize = 8 << 10;

/// The parts of a form. The boundary, the file names and the order do not matter.
#[derive(Debug)]
pub(super) struct Form {
    pub(super) rows: Vec<u8>,
    /// The `charset` of their content type.
    pub(super) charset: Option<String>,
    pub(super) fields: Vec<(String, String)>,
}

#[derive(Default)]
struct Part {
    name: String,
    charset: Option<String>,
    content: Vec<u8>,
}

impl Form {
    /// Splits a body that has arrived in full.
    pub(super) fn parse(body: Vec<u8>, boundary: &str) -> Result<Self, ApiError> {
        let parts = block_on(parts_of(body, boundary)).map_err(|error| {
            let message = format!("The body is not a valid form: {error}.");
            ApiError::parameter("body", "type", message)
        })?;
        if parts.len() > MAX_PARTS {
            let message = format!("A form has at most {MAX_PARTS} parts.");
            return Err(ApiError::parameter("body", "limit_exceeded", message));
        }
        let (files, others): (Vec<_>, Vec<_>) =
            parts.into_iter().partition(|part| part.name == ROWS);
        let Ok([file]) = <[Part; 1]>::try_from(files) else {
            let message = "A form needs one part `rows` with the file, as in `-F rows=@rows.csv`.";
            return Err(ApiError::parameter(ROWS, "required", message));
        };
        // A browser sends its empty inputs.
        let filled = others
            .into_iter()
            .filter(|part| !part.content.trim_ascii().is_empty());
        let fields = filled.map(|Part { name, content, .. }| {
            let text = String::from_utf8(content).map_err(|_| {
                ApiError::parameter(&name, "type", format!("`{name}` must be text in UTF-8."))
            })?;
            Ok((name, text))
        });
        Ok(Self {
            rows: file.content,
            charset: file.charset,
            fields: fields.collect::<Result<_, ApiError>>()?,
        })
    }
}

/// Stops after the first part beyond [`MAX_PARTS`].
async fn parts_of(mut body: Vec<u8>, boundary: &str) -> Result<Vec<Part>, s3s_multipart::Error> {
    // The parser takes exactly one line break after the last boundary. RFC 2046 allows none, or an epilogue.
    let closing = format!("\r\n--{boundary}--");
    if let Some(start) = memchr::memmem::find(&body, closing.as_bytes()) {
        body.truncate(start + closing.len());
        body.extend_from_slice(b"\r\n");
    }
    let boundary = Boundary::new(boundary.as_bytes())?;
    let stream = once(ready(Ok::<_, s3s_multipart::Error>(Bytes::from(body))));
    let mut form = Multipart::new(stream, &boundary, MAX_HEADER_BYTES);
    let mut parts = Vec::new();
    while parts.len() <= MAX_PARTS
        && let Some(mut source) = form.next_part().await?
    {
        let mut part = Part::default();
        while let Some(header) = source.next_header().await? {
            if header.name.eq_ignore_ascii_case("content-disposition") {
                let name = parse_content_disposition(header.value).and_then(|parsed| parsed.name);
                part.name = String::from_utf8_lossy(name.unwrap_or_default()).into_owned();
            } else if header.name.eq_ignore_ascii_case("content-type") {
                let charset = content_type_parameter(header.value, "charset");
                part.charset = charset.map(|name| name.to_ascii_lowercase());
            }
        }
        while let Some(chunk) = source.next_data().await? {
            part.content.extend_from_slice(&chunk);
        }
        parts.push(part);
    }
    Ok(parts)
}
