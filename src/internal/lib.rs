//! The internal network: how the processes of a cluster call one another.
//!
//! Each process has one internal listener ([`serve`]) and one [`Client`]. They speak HTTP/2 over
//! TLS 1.3, and each side authenticates with a certificate that names its node and roles
//! ([`Peer`]). [`require`] restricts routes to roles. On loopback, a shared secret is enough.
//!
//! This is the transport only: services are routes of an [`axum::Router`] that take `POST`
//! requests.

pub mod authority;

mod client;
mod connection;
mod credentials;
mod error;
mod follow;
mod handshake;
mod identity;
mod roles;
mod secret;
mod server;
mod settings;
mod tls;

pub use client::{Chunks, Client};
pub use credentials::{Credentials, CredentialsError};
pub use error::CallError;
pub use handshake::{Handshake, OtherCluster};
pub use identity::{Peer, node_name, role_called};
pub use roles::require;
pub use server::serve;
pub use settings::{Cluster, Role};
pub use tls::CertificateExpiry;

use std::net::IpAddr;

/// Flow-control window of one request's or response's body, in bytes.
const STREAM_WINDOW: u32 = 1 << 20;

/// Flow-control window of a connection, in bytes. It is larger than a stream's, so that a body
/// that is not being read does not block the others.
const CONNECTION_WINDOW: u32 = 16 << 20;

/// Largest header list of a request or response, in bytes.
const HEAD: u32 = 16 << 10;

/// Whether only this machine can reach the address.
fn is_loopback(address: IpAddr) -> bool {
    address.to_canonical().is_loopback()
}

#[cfg(test)]
mod tests;
