//! The edge role: the API for clients, and the one for operators, which every process with a copy of
//! the state has.

mod listener;
pub(super) mod node_differences;
mod observer;
mod secrets;
pub mod workbooks;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use anyhow::Context;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::edge::{self, Edge};
use crate::roles::{composition_limits, fonts};
use crate::settings::{Role, Settings};
use crate::telemetry::metrics::Exposition;

pub(crate) use listener::raise_file_limit;
pub(crate) use observer::{ProcessObserver, node_details, sights};
pub(crate) use secrets::{
    accept_each_other, existing_sealer, rotate_signing_key, sealer, secret_ids,
};

/// The sockets of a process's HTTP APIs.
#[derive(Debug)]
pub(crate) struct Listeners {
    /// That of /v1, with the edge role.
    edge: Option<TcpListener>,
    /// That of /admin alone; `None`: /admin is on the other one.
    admin: Option<TcpListener>,
    pub(crate) addresses: Addresses,
}

/// Where the APIs are.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Addresses {
    /// /v1; `None` without the edge role.
    pub(crate) edge: Option<SocketAddr>,
    /// /admin, on a port of its own or on that of /v1.
    pub(crate) admin: SocketAddr,
}

impl Listeners {
    /// Binds what the settings name. Without the edge role, /admin has a port of its own on loopback
    /// unless `admin.listen` says where.
    ///
    /// # Errors
    /// When an address cannot be had.
    pub(crate) async fn bind(settings: &Settings) -> anyhow::Result<Self> {
        let edge = match settings.runs(Role::Edge) {
            true => Some(bind(settings.edge.listen, "edge.listen").await?),
            false => None,
        };
        let admin = match (settings.admin.address(), &edge) {
            (Some(address), _) => Some(address),
            (None, Some(_)) => None,
            (None, None) => Some((Ipv4Addr::LOCALHOST, 0).into()),
        };
        let admin = match admin {
            Some(address) => Some(bind(address, "admin.listen").await?),
            None => None,
        };
        let own = edge.as_ref().map(TcpListener::local_addr).transpose()?;
        let operators = admin.as_ref().map(TcpListener::local_addr).transpose()?;
        let addresses = Addresses {
            edge: own,
            // There is one of the two.
            admin: operators.or(own).context("no listener is configured")?,
        };
        Ok(Self {
            edge,
            admin,
            addresses,
        })
    }

    /// Serves them until `stop` is cancelled.
    pub(crate) fn serve(
        self,
        settings: &Settings,
        edge: &Edge,
        stop: &CancellationToken,
    ) -> Vec<JoinHandle<()>> {
        let limits = listener::limits(&settings.edge);
        let routers = [
            self.edge.map(|it| (it, edge::router(edge.clone()))),
            self.admin.map(|it| (it, edge::admin_router(edge.clone()))),
        ];
        let served = routers.into_iter().flatten();
        served
            .map(|(listener, router)| {
                tokio::spawn(edge::serve(listener, router, limits, stop.clone()))
            })
            .collect()
    }

    /// Serves what probes and scrapers ask of a process without a copy of the state.
    pub(crate) fn serve_probes(
        self,
        settings: &Settings,
        exposition: Exposition,
        is_ready: Arc<AtomicBool>,
        stop: &CancellationToken,
    ) -> Vec<JoinHandle<()>> {
        let limits = listener::limits(&settings.edge);
        let router = edge::node_router(exposition, is_ready);
        let listeners = self.edge.into_iter().chain(self.admin);
        listeners
            .map(|it| tokio::spawn(edge::serve(it, router.clone(), limits, stop.clone())))
            .collect()
    }
}

async fn bind(address: SocketAddr, key: &str) -> anyhow::Result<TcpListener> {
    let bound = TcpListener::bind(address).await;
    bound.with_context(|| format!("failed to listen on {address} ({key})"))
}

impl Addresses {
    /// Who may use what before there is a key.
    pub(crate) fn access(self, settings: &Settings) -> edge::Access {
        let own = self.edge.into_iter().chain([self.admin]);
        edge::Access {
            required: settings.auth.required,
            is_on_loopback: own.map(|it| it.ip()).all(|ip| ip.is_loopback()),
        }
    }

    /// Where this process serves, /v1 if it does.
    pub(crate) fn first(self) -> SocketAddr {
        self.edge.unwrap_or(self.admin)
    }
}

/// The URL of a listener, as this machine reaches it.
pub(crate) fn url(mut address: SocketAddr) -> String {
    if address.ip().is_unspecified() {
        address.set_ip([127, 0, 0, 1].into());
    }
    format!("http://{address}")
}

/// Logs who may use the API while there is no key.
pub(crate) fn warn_of_no_key(settings: &Settings, addresses: Addresses, state: &cluster::State) {
    let address = addresses.first();
    match settings.auth.required {
        Some(false) if !addresses.access(settings).is_on_loopback => tracing::warn!(
            "no API key exists and auth.required is false: anyone who can reach {address} can use the API"
        ),
        Some(true) | None if !addresses.access(settings).is_open(state) => tracing::warn!(
            "no API key exists, and every request requires one: create it with `framelane keys create`"
        ),
        _ => tracing::warn!("no API key exists: anyone on this machine can use the API"),
    }
}

/// The edge's configuration. `keeps_data`: it is in order only while `data_dir` can be written.
///
/// # Errors
/// When the keys of signed links cannot be had.
pub(crate) fn config(
    settings: &Settings,
    data_dir: &Path,
    keeps_data: bool,
    addresses: Addresses,
) -> anyhow::Result<edge::EdgeConfig> {
    let public_url = settings.edge.public_url.trim_end_matches('/');
    if public_url.is_empty() && addresses.edge.is_none() {
        tracing::warn!(
            "edge.public_url is not set: URLs in webhooks may point to this process, which serves no files"
        );
    }
    let limits = &settings.limits;
    Ok(edge::EdgeConfig {
        public_url: (!public_url.is_empty()).then(|| public_url.to_owned()),
        listen_url: format!("http://{}", addresses.first()),
        url_ttl: settings.storage.url_ttl,
        signing_keys: secrets::signing_keys(&settings.cluster, data_dir)?,
        access: addresses.access(settings),
        connections: listener::limits(&settings.edge).connections,
        admin_on_edge: addresses.edge == Some(addresses.admin),
        scale_to_zero: settings.cluster.scale_to_zero,
        dialect: settings.api.dialect,
        destinations: settings
            .destinations
            .iter()
            .map(|(name, one)| (name.clone(), one.access()))
            .collect(),
        cors_origins: settings.edge.cors_origins.clone(),
        limits: edge::EdgeLimits {
            body_bytes: usize::try_from(limits.body_bytes.as_u64()).unwrap_or(usize::MAX),
            source_bytes: limits.source_bytes.as_u64(),
            min_rate: settings.media.min_rate.as_u64(),
            queued_per_workspace: usize::try_from(limits.queued_per_workspace)
                .unwrap_or(usize::MAX),
            projects_per_workspace: limits.projects_per_workspace,
            concurrent_per_workspace: limits.concurrent_per_workspace,
            requests_per_minute: limits.requests_per_minute,
            burst: limits.burst,
            steps: edge::MAX_STEPS,
            composition: composition_limits(settings),
        },
        redis: redis(settings)?,
        quota: quota(&settings.quota),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        fonts: fonts::families(fonts::library(settings)),
        data_dir: keeps_data.then(|| data_dir.to_owned()),
        artifacts: settings.retention.artifacts,
    })
}

/// The Redis of the settings, if they name one.
///
/// # Errors
/// When its URL cannot be used.
pub fn redis(settings: &Settings) -> anyhow::Result<Option<edge::RedisAddress>> {
    let url = &settings.redis.url;
    if url.is_empty() {
        return Ok(None);
    }
    let address = edge::RedisAddress::parse(url).context("invalid setting `redis.url`")?;
    Ok(Some(address))
}

fn quota(quota: &crate::settings::Quota) -> edge::Quota {
    let own = quota.workspaces.iter();
    edge::Quota {
        render_minutes: quota.render_minutes,
        bytes: quota.bytes.as_u64(),
        provider_characters: quota.provider_characters,
        strict: quota.strict,
        workspaces: own
            .map(|(name, own)| {
                let own = edge::WorkspaceQuota {
                    render_minutes: own.render_minutes,
                    provider_characters: own.provider_characters,
                    bytes: own.bytes.map(|bytes| bytes.as_u64()),
                };
                (name.clone(), own)
            })
            .collect(),
    }
}
