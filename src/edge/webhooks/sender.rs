//! The sending of events to their receivers, for the actor that decides when, and whether again.

use std::sync::Arc;

use actors::ports::{Answered, WebhookSender};
use cluster::model::{Delivery, Endpoint, Target};
use cluster::state::Job;
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::watch;

use crate::Edge;
use crate::telemetry::metrics;
use crate::webhook::Message;

const NO_SECRET: &str = "failed to store the workspace's webhook secret";

/// Sends webhooks over HTTP. Made before the API, which describes renders for their bodies: a request
/// waits until that is there.
#[derive(Debug, Clone)]
pub struct HttpWebhooks {
    api: watch::Sender<Option<Edge>>,
}

impl Default for HttpWebhooks {
    fn default() -> Self {
        Self {
            api: watch::Sender::new(None),
        }
    }
}

impl HttpWebhooks {
    /// From now on bodies are made by `api`.
    pub fn attach(&self, api: &Edge) {
        self.api.send_replace(Some(api.clone()));
    }

    async fn api(&self) -> Option<Edge> {
        let mut api = self.api.subscribe();
        let known = api.wait_for(Option::is_some).await.ok()?;
        known.clone()
    }
}

impl WebhookSender for HttpWebhooks {
    fn send(&self, delivery: Delivery) -> BoxFuture<'static, Answered> {
        let sender = self.clone();
        async move {
            let Some(api) = sender.api().await else {
                return failed("this server is shutting down");
            };
            let answered = send(&api, &delivery).await.unwrap_or_else(failed);
            metrics::webhook(answered.status);
            answered
        }
        .boxed()
    }

    fn progress(&self, endpoint: Endpoint, job: Arc<Job>) -> BoxFuture<'static, Answered> {
        let sender = self.clone();
        async move {
            let Some(api) = sender.api().await else {
                return failed("this server is shutting down");
            };
            let (id, body) = match api.progress_event(&job).await {
                Ok(event) => event,
                Err(reason) => return failed(reason),
            };
            let Ok(secret) = api.endpoint_secret(&endpoint).await else {
                return failed(NO_SECRET);
            };
            let message = Message {
                id,
                url: &endpoint.url,
                secret: &secret,
                body,
            };
            answer_to(&api, &message).await
        }
        .boxed()
    }
}

/// Sends an event once.
///
/// # Errors
/// Why it cannot be sent.
async fn send(api: &Edge, delivery: &Delivery) -> Result<Answered, &'static str> {
    let (url, secret) = match &delivery.target {
        Target::Url(url) => {
            let secret = api.workspace_secret(&delivery.workspace).await;
            let secret = secret.map_err(|_| NO_SECRET)?;
            (url.clone(), secret)
        }
        Target::Endpoint(id) => {
            let endpoint = api.state().endpoints.get(id).cloned();
            let endpoint = endpoint.ok_or("the endpoint was removed")?;
            let secret = api.endpoint_secret(&endpoint).await;
            (endpoint.url, secret.map_err(|_| NO_SECRET)?)
        }
    };
    let body = api.event_body(&delivery.event).await?;
    let message = Message {
        id: delivery.event.id.to_string(),
        url: &url,
        secret: &secret,
        body: body.ok_or("the event's resource has expired")?,
    };
    Ok(answer_to(api, &message).await)
}

async fn answer_to(api: &Edge, message: &Message<'_>) -> Answered {
    match api.send_webhook(message).await {
        Ok(reply) => Answered {
            status: Some(reply.status),
            error: reply.error,
            retry_after: reply.retry_after,
        },
        Err(reason) => failed(reason),
    }
}

fn failed(reason: impl Into<String>) -> Answered {
    Answered {
        status: None,
        error: Some(reason.into()),
        retry_after: None,
    }
}
