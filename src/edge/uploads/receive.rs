//! A body of any length on its way into the store: read no faster than the store takes it,
//! held to what was declared and to a least rate. Of a body that is not right no byte is kept.

use std::sync::{Arc, Mutex, PoisonError};

use axum::body::{Body, BodyDataStream};
use axum::http::{HeaderMap, header};
use bytes::Bytes;
use cluster::model::{AssetId, ObjectKey};
use futures::StreamExt;
use futures::stream::{self, BoxStream};

use super::pace::Pace;
use super::read::{is_pending, settled};
use crate::access::ensure_active;
use crate::composition::{Violation, ViolationCode};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::extract::is_form;
use crate::store::StoreError;

/// The length that a body must have.
#[derive(Debug, Clone, Copy)]
pub(super) struct BodyLength {
    /// Its length, where that is known.
    pub(super) exactly: Option<u64>,
    /// Its length at most.
    pub(super) at_most: u64,
}

impl BodyLength {
    /// Whether `so_far` bytes may be.
    fn allow(self, so_far: u64) -> Result<(), ApiError> {
        let most = self.exactly.unwrap_or(self.at_most).min(self.at_most);
        if so_far <= most {
            return Ok(());
        }
        Err(ApiError::new(
            Code::BodyTooLarge,
            format!("The body exceeds the limit of {most} bytes."),
        ))
    }

    /// Whether `total` bytes are all there should be.
    fn end(self, total: u64) -> Result<(), ApiError> {
        let wanted = match self.exactly {
            Some(size) if size != total => format!("must be the {size} bytes declared"),
            None if total == 0 => "must not be empty".to_owned(),
            _ => return Ok(()),
        };
        Err(ApiError::validation(vec![Violation {
            path: "size_bytes".to_owned(),
            code: ViolationCode::Conflict,
            message: format!("the body {wanted}, not {total}"),
            suggestion: None,
        }]))
    }
}

/// The body's length, where the request has a `Content-Length`.
pub(super) fn announced(headers: &HeaderMap) -> Option<u64> {
    let length = headers.get(header::CONTENT_LENGTH)?;
    length.to_str().ok()?.parse().ok()
}

/// How a client has probably encoded a file whose body has the wrong `length`.
fn likely_encoding(headers: &HeaderMap, length: u64, expected: BodyLength) -> Option<&'static str> {
    if is_form(headers) {
        return Some("as a form");
    }
    // Line breaks and a `data:` prefix add a little.
    let base64 = expected.exactly?.div_ceil(3) * 4;
    (base64..=base64 + base64 / 32 + 64)
        .contains(&length)
        .then_some("in Base64")
}

pub(super) fn unwrapping_advice(encoding: &str) -> String {
    format!(
        "The file seems to be sent {encoding}; send its bytes as the whole body (curl -T FILE)."
    )
}

/// Stores the body of `upload` and returns its length.
///
/// # Errors
/// 4xx for a body that is not as `expected` or comes too slowly, and as soon as the upload is no
/// longer pending: what arrives for one that was abandoned would count for no quota.
pub(super) async fn receive(
    edge: &Edge,
    upload: AssetId,
    key: ObjectKey,
    expected: BodyLength,
    headers: &HeaderMap,
    body: Body,
) -> Result<u64, ApiError> {
    // What is wrong from the start is not waited for.
    if let Some(length) = announced(headers) {
        let fits = expected.allow(length).and_then(|()| expected.end(length));
        fits.map_err(|error| match likely_encoding(headers, length, expected) {
            Some(encoding) => error.with_advice(&unwrapping_advice(encoding)),
            None => error,
        })?;
    }
    let incoming = Incoming {
        edge: edge.clone(),
        upload,
        body: body.into_data_stream(),
        pace: Pace::new(edge.config().limits.min_rate),
        expected,
        length: 0,
    };
    let fault = Arc::new(Mutex::new(None));
    let bytes = incoming.bytes(Arc::clone(&fault));
    match edge.parts.store.put_stream(key, bytes).await {
        Ok(object) => Ok(object.size),
        Err(error) => {
            let fault = fault.lock().unwrap_or_else(PoisonError::into_inner).take();
            Err(fault.unwrap_or_else(|| error.into()))
        }
    }
}

/// A body on its way in.
struct Incoming {
    edge: Edge,
    upload: AssetId,
    body: BodyDataStream,
    pace: Pace,
    expected: BodyLength,
    /// Bytes so far.
    length: u64,
}

impl Incoming {
    /// The body's bytes; an error in their place, with its reason in `fault`, once the body cannot
    /// be taken.
    fn bytes(
        self,
        fault: Arc<Mutex<Option<ApiError>>>,
    ) -> BoxStream<'static, Result<Bytes, StoreError>> {
        stream::unfold(Some(self), move |incoming| {
            let fault = Arc::clone(&fault);
            async move {
                let mut incoming = incoming?;
                match incoming.next().await {
                    Ok(Some(chunk)) => Some((Ok(chunk), Some(incoming))),
                    Ok(None) => None,
                    Err(error) => {
                        *fault.lock().unwrap_or_else(PoisonError::into_inner) = Some(error);
                        let stopped = std::io::Error::other("upload body rejected");
                        Some((Err(StoreError::Io(stopped)), None))
                    }
                }
            }
        })
        .boxed()
    }

    async fn next(&mut self) -> Result<Option<Bytes>, ApiError> {
        match self.pace.next(&mut self.body).await? {
            Some(Ok(chunk)) => {
                self.length += chunk.len() as u64;
                self.expected.allow(self.length)?;
                self.check_pending()?;
                Ok(Some(chunk))
            }
            Some(Err(_)) => Err(ApiError::new(
                Code::InvalidParameter,
                "The request body is truncated.",
            )),
            None => {
                self.expected.end(self.length)?;
                Ok(None)
            }
        }
    }

    fn check_pending(&self) -> Result<(), ApiError> {
        let state = self.edge.state();
        match state.assets.get(&self.upload) {
            Some(asset) if is_pending(asset) => ensure_active(&state, &asset.new.workspace),
            Some(asset) => Err(settled(asset, "sent again")),
            None => Err(ApiError::not_found("upload")),
        }
    }
}
