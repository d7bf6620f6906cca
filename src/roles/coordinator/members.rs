//! Requests to coordinators over the internal network, from one another and from read replicas.

use std::convert::Infallible;
use std::io;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::{DefaultBodyLimit, Path, Query, State};
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Extension, Router};
use cluster::coordinator::{
    ByteStream, LinkError, MemberCall, MemberLink, MemberService, Recipient, ServiceError, Timing,
};
use cluster::model::NodeId;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt};
use serde::Deserialize;

use crate::internal::{CallError, Client, Handshake, Peer, require};
use crate::settings::{Cluster, Role};

/// Where members answer one another; the name of the call follows.
const MEMBER: &str = "/member/";

/// Largest body of a request, in bytes: some hundred entries of the log, or a part of a snapshot.
const BODY: usize = 256 << 20;

/// Why a request was not carried out.
type Refusal = (StatusCode, String);

/// The way to coordinators.
#[derive(Debug, Clone)]
pub(crate) struct InternalLink {
    client: Client,
    handshake: Handshake,
    timing: Timing,
}

impl InternalLink {
    /// `handshake` is that of `client`.
    pub(crate) fn new(client: &Client, handshake: &Handshake, settings: &Cluster) -> Self {
        Self {
            client: client.only(Role::Coordinator),
            handshake: handshake.clone(),
            timing: Timing::new(settings.heartbeat_interval),
        }
    }
}

impl MemberLink for InternalLink {
    fn join(&self, cluster: &str) -> Result<(), String> {
        self.handshake
            .join(cluster)
            .map_err(|error| error.to_string())
    }

    fn timing(&self) -> Timing {
        self.timing
    }

    fn call(
        &self,
        to: Recipient<'_>,
        call: MemberCall,
        body: Vec<u8>,
        limit: Duration,
    ) -> BoxFuture<'static, Result<Vec<u8>, LinkError>> {
        let (client, address) = (self.client.clone(), to.address.to_owned());
        let path = match to.node {
            Some(node) => format!("{MEMBER}{}?node={node}", call.name()),
            None => format!("{MEMBER}{}", call.name()),
        };
        async move {
            let answer = client.call(&address, &path, body.into(), limit).await;
            answer.map(Vec::from).map_err(|error| link_error(&error))
        }
        .boxed()
    }

    fn stream(
        &self,
        address: &str,
        call: MemberCall,
        body: Vec<u8>,
        limit: Duration,
    ) -> BoxFuture<'static, Result<ByteStream, LinkError>> {
        let (client, address) = (self.client.clone(), address.to_owned());
        let path = format!("{MEMBER}{}", call.name());
        async move {
            let answer = client.stream(&address, &path, body.into(), limit).await;
            let chunks = answer.map_err(|error| link_error(&error))?;
            Ok(chunks.map_err(io::Error::other).boxed())
        }
        .boxed()
    }
}

/// Whether the request may have been carried out.
fn link_error(error: &CallError) -> LinkError {
    match error {
        CallError::Unknown(_) => LinkError::Unknown(error.to_string()),
        // A request that is refused was not carried out.
        CallError::NotSent(_) | CallError::Refused { .. } => LinkError::NotSent(error.to_string()),
    }
}

/// The routes that coordinators call, and processes that have a replica of the state.
pub(crate) fn routes(service: MemberService) -> Router {
    Router::new()
        .route(
            &format!("{MEMBER}{}", MemberCall::Follow.name()),
            post(follow),
        )
        .route(&format!("{MEMBER}{{call}}"), post(answer))
        .route_layer(require(&[Role::Coordinator, Role::Edge]))
        .layer(DefaultBodyLimit::max(BODY))
        .with_state(service)
}

async fn follow(State(service): State<MemberService>, body: Bytes) -> Result<Body, Refusal> {
    let feed = service.follow(&body).map_err(|error| refusal(&error))?;
    let parts = futures::stream::unfold(feed, |mut feed| async move {
        let part = feed.recv().await?;
        Some((Ok::<_, Infallible>(part), feed))
    });
    Ok(Body::from_stream(parts))
}

/// The member that a request is for. A caller that does not know its ID names none.
#[derive(Debug, Deserialize)]
struct Addressed {
    node: Option<u64>,
}

async fn answer(
    State(service): State<MemberService>,
    Extension(peer): Extension<Peer>,
    Path(name): Path<String>,
    Query(addressed): Query<Addressed>,
    body: Bytes,
) -> Result<Vec<u8>, Refusal> {
    let call = MemberCall::ALL.into_iter().find(|call| call.name() == name);
    let call = call.ok_or_else(|| (StatusCode::NOT_FOUND, format!("unknown RPC {name}")))?;
    if !call.is_for_replicas() && !peer.has_any(&[Role::Coordinator]) {
        let problem = format!(
            "only coordinators may call {name}, and `{}` is not a coordinator",
            peer.name
        );
        return Err((StatusCode::FORBIDDEN, problem));
    }
    let node = addressed.node.map(NodeId);
    let answer = service.answer(call, node, &body).await;
    answer.map_err(|error| refusal(&error))
}

fn refusal(error: &ServiceError) -> Refusal {
    let status = match error {
        ServiceError::NotReady => StatusCode::SERVICE_UNAVAILABLE,
        ServiceError::OtherMember(_) => StatusCode::MISDIRECTED_REQUEST,
        ServiceError::Codec(_) => StatusCode::BAD_REQUEST,
        ServiceError::Feed(_) => StatusCode::CONFLICT,
    };
    (status, error.to_string())
}
