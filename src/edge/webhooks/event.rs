//! What receivers are sent of an event: the thing it is about, as it was then.

use std::sync::Arc;

use bytes::Bytes;
use cluster::model::{
    AssetKind, Endpoint, Event, EventId, EventKind, JobStatus, Subject, WorkspaceStatus,
};
use cluster::state::Job;
use serde::Serialize;
use serde_json::{Value, json};

use crate::body::RenderBody;
use crate::context::{Edge, Shared};
use crate::error::ApiError;
use crate::renders::as_of;
use crate::store::{StoreError, keys};
use crate::timestamp::rfc3339;
use crate::webhook::{Message, Reply};

#[derive(Serialize)]
struct EventBody<'a> {
    id: &'a str,
    r#type: &'static str,
    created_at: String,
    data: Data,
}

#[derive(Serialize)]
struct Data {
    object: Value,
}

impl Edge {
    /// The body of an event: made before its first try, and the same ever after, except for expired links.
    /// Where the store has no room for it, the event is sent all the same, and each try makes the body
    /// again. `None`: what it is about is gone.
    ///
    /// # Errors
    /// Why there is none yet.
    pub(crate) async fn event_body(&self, event: &Event) -> Result<Option<Bytes>, &'static str> {
        let key = keys::event_body(event.id);
        match self.parts.store.get(&key).await {
            Ok(body) => {
                let renewed = self.with_renewed_links(event, &body).await;
                let renewed = renewed.unwrap_or_else(|error| {
                    tracing::warn!(?error, event = %event.id, "failed to renew the event's links: sending the stored payload");
                    None
                });
                return Ok(Some(renewed.unwrap_or(body)));
            }
            Err(StoreError::NotFound(_)) => {}
            Err(error) => return Err(unreadable(event, &error)),
        }
        let made = make(self, event).await;
        let Some(body) = made.map_err(|_| "failed to build the event payload")? else {
            return Ok(None);
        };
        // Another try may have made one meanwhile, here or in another process: the first one counts.
        let store = &self.parts.store;
        match store.put_if_absent(key.clone(), body.clone()).await {
            Ok(true) => Ok(Some(body)),
            Ok(false) => match store.get(&key).await {
                Ok(first) => Ok(Some(first)),
                Err(error) => Err(unreadable(event, &error)),
            },
            Err(StoreError::Full) => {
                tracing::warn!(event = %event.id, "object store is full: sending the event without storing its payload");
                Ok(Some(body))
            }
            Err(error) => {
                tracing::warn!(%error, event = %event.id, "failed to store the event payload");
                Err("failed to store the event payload")
            }
        }
    }

    /// A stored `body` with new links to its output. `None`: they are still valid, or the workspace could not get new
    /// ones from the API either.
    async fn with_renewed_links(
        &self,
        event: &Event,
        body: &[u8],
    ) -> Result<Option<Bytes>, ApiError> {
        let state = self.state();
        let job = match event.subject {
            Subject::Job(id) => state.jobs.get(&id),
            Subject::Asset(_) | Subject::Batch(_) => None,
        };
        let is_active =
            |job: &&Arc<Job>| state.workspace_status(&job.workspace) == WorkspaceStatus::Active;
        let Some(job) = job.filter(is_active) else {
            return Ok(None);
        };
        let mut payload: Value = serde_json::from_slice(body).unwrap_or_default();
        // These timestamps have a fixed width, so they sort as text.
        let now = rfc3339(self.now());
        let is_expired = |output: &&mut Value| {
            output["expires_at"]
                .as_str()
                .is_some_and(|time| *time <= *now)
        };
        let Some(output) = payload
            .pointer_mut("/data/object/output")
            .filter(is_expired)
        else {
            return Ok(None);
        };
        let current = self.describe_whole(job).await?.output;
        let Some(current) = current.filter(|current| current.url.is_some()) else {
            return Ok(None);
        };
        for (name, value) in [
            ("url", current.url),
            ("expires_at", current.expires_at),
            ("thumbnail_url", current.thumbnail_url),
            ("captions_url", current.captions_url),
        ] {
            if let Some(field) = output.get_mut(name) {
                *field = value.into();
            }
        }
        Ok(Some(payload.to_string().into()))
    }

    /// The id and the body of a message that says how far `job` is.
    ///
    /// # Errors
    /// Why there is none.
    pub(crate) async fn progress_event(
        &self,
        job: &Arc<Job>,
    ) -> Result<(String, Bytes), &'static str> {
        let unknown = "failed to load the render";
        let render = self.describe_whole(job).await.map_err(|_| unknown)?;
        let render = serde_json::to_value(render).map_err(|_| unknown)?;
        let event = self.fresh_event(EventKind::RenderProgress.name(), render);
        event.map_err(|_| "failed to serialise the event payload")
    }
}

impl Shared {
    /// Has `endpoint` called, to test whether webhooks arrive; gives its status.
    ///
    /// # Errors
    /// 500 if the call cannot be written.
    pub(super) async fn test_call(
        &self,
        endpoint: &Endpoint,
    ) -> Result<Result<Reply, String>, ApiError> {
        let about = json!({"id": endpoint.id.to_string(), "object": "webhook"});
        let (id, body) = self.fresh_event("webhook.test", about)?;
        let secret = self.endpoint_secret(endpoint).await?;
        let message = Message {
            id,
            url: &endpoint.url,
            secret: &secret,
            body,
        };
        Ok(self.send_webhook(&message).await)
    }

    /// The id and the body of a message of now that is no event of the log.
    fn fresh_event(&self, name: &'static str, object: Value) -> Result<(String, Bytes), ApiError> {
        let id = EventId(self.fresh_ulid().0).to_string();
        let body = write(&id, name, rfc3339(self.now()), object)?;
        Ok((id, body))
    }
}

fn unreadable(event: &Event, error: &StoreError) -> &'static str {
    tracing::warn!(%error, event = %event.id, "failed to read the event payload");
    "failed to read the event payload"
}

/// The body of `event`; `None` if what it is about is gone.
///
/// # Errors
/// Also while the store does not answer: what is sent is kept, and so must be whole.
async fn make(edge: &Edge, event: &Event) -> Result<Option<Bytes>, ApiError> {
    let object = match event.subject {
        Subject::Job(id) => {
            let Some(job) = edge.state().jobs.get(&id).cloned() else {
                return Ok(None);
            };
            let mut body = edge.describe_whole(&job).await?;
            as_it_was(&mut body, event);
            serde_json::to_value(body)
        }
        Subject::Batch(id) => {
            let Some(batch) = edge.state().library.batches.get(&id).cloned() else {
                return Ok(None);
            };
            serde_json::to_value(edge.describe_batch(&batch).await?)
        }
        Subject::Asset(id) => {
            let Some(asset) = edge.state().assets.get(&id).cloned() else {
                return Ok(None);
            };
            match id.kind {
                AssetKind::Upload => serde_json::to_value(edge.describe_upload(&asset).await?),
                AssetKind::Import => serde_json::to_value(edge.describe_import(&asset)),
                // They have no events.
                AssetKind::Probe => return Ok(None),
            }
        }
    };
    let object = object.map_err(|error| {
        tracing::error!(%error, "failed to serialise the event payload");
        ApiError::internal()
    })?;
    let (id, created_at) = (event.id.to_string(), rfc3339(event.at));
    write(&id, event.kind.name(), created_at, object).map(Some)
}

fn write(
    id: &str,
    name: &'static str,
    created_at: String,
    object: Value,
) -> Result<Bytes, ApiError> {
    let body = EventBody {
        id,
        r#type: name,
        created_at,
        data: Data { object },
    };
    serde_json::to_vec(&body).map(Bytes::from).map_err(|error| {
        tracing::error!(%error, "failed to serialise an event");
        ApiError::internal()
    })
}

/// A render that has changed since is sent as it was: later events carry the later changes.
fn as_it_was(body: &mut RenderBody, event: &Event) {
    body.sequence = event.sequence.0;
    let status = match event.kind {
        EventKind::RenderQueued => JobStatus::Queued,
        EventKind::RenderProcessing => JobStatus::Processing,
        _ => return,
    };
    as_of(body, status);
}
