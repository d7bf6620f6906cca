//! What an operator decides about the edge. Read once at start; nothing here changes later.

use std::path::PathBuf;
use std::time::Duration;

use super::access::{Quota, RedisAddress};
use crate::composition;

/// The edge's configuration.
#[derive(Debug, Clone)]
pub struct EdgeConfig {
    /// Base of links handed out; none: the host a request was sent to.
    pub public_url: Option<String>,
    /// Base of links for a request that names no host: where this process listens.
    pub listen_url: String,
    /// How long signed links are good for.
    pub url_ttl: Duration,
    /// Keys of signed links: the first signs, all verify.
    pub signing_keys: Vec<SigningKey>,
    /// Who may use what without a key.
    pub access: Access,
    /// Connections that the listener serves at one time: requests that hold one for long get a
    /// part of them, and so does each workspace.
    pub connections: usize,
    /// Admin routes are on the same listener as /v1.
    pub admin_on_edge: bool,
    /// Origins whose pages may use /v1 from a browser; `*`: all. Signed links need none.
    pub cors_origins: Vec<String>,
    /// The limits of requests.
    pub limits: EdgeLimits,
    /// Where all servers count requests together; none: each counts its own.
    pub redis: Option<RedisAddress>,
    /// What workspaces may have rendered.
    pub quota: Quota,
    /// Build version, as shown to clients and operators.
    pub version: String,
    /// Font families that render without a download.
    pub fonts: Vec<String>,
    /// Where this process keeps what must last, if it does.
    pub data_dir: Option<PathBuf>,
    /// How long the file of a completed render is kept, from its end.
    pub artifacts: Duration,
    /// Whose behaviour applies where framelane and the hosted API differ.
    pub dialect: composition::Dialect,
    /// Access rules by destination name. One without an entry is open to all workspaces.
    pub destinations: std::collections::BTreeMap<String, super::DestinationAccess>,
    /// Whether an autoscaler starts render nodes on demand, so that having none is no fault.
    pub scale_to_zero: bool,
}

impl EdgeConfig {
    /// Whether the server uses the hosted dialect.
    pub(super) fn is_hosted(&self) -> bool {
        self.dialect == composition::Dialect::Hosted
    }
}

/// A secret that signs links, and the name links call it by.
#[derive(Clone, PartialEq, Eq)]
pub struct SigningKey {
    /// Short name, in the link.
    pub id: String,
    /// At least 32 random bytes.
    pub secret: Vec<u8>,
}

impl SigningKey {
    /// The bytes of hexadecimal; `None` if it is not that.
    pub fn secret_from_hex(text: &str) -> Option<Vec<u8>> {
        hex::decode(text).ok()
    }

    /// The secret, as it is kept in a file.
    pub fn secret_as_hex(&self) -> String {
        hex::encode(&self.secret)
    }
}

impl std::fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SigningKey")
            .field("id", &self.id)
            .finish_non_exhaustive()
    }
}

/// What decides who may come in while no API key exists.
#[derive(Debug, Clone, Copy)]
pub struct Access {
    /// Whether keys are needed, where the operator said so. Unset: not on loopback.
    pub required: Option<bool>,
    /// The listener is reached from this machine only.
    pub is_on_loopback: bool,
}

/// The limits of requests.
#[derive(Debug, Clone)]
pub struct EdgeLimits {
    /// Largest request body.
    pub body_bytes: usize,
    /// Largest upload.
    pub source_bytes: u64,
    /// Bytes a second that the body of an upload must bring; 0: any rate will do.
    pub min_rate: u64,
    /// Renders of one workspace that may be queued or wait for speech, and uploads, imports and
    /// probes of it that may be in progress.
    pub queued_per_workspace: usize,
    /// Projects that one workspace may have.
    pub projects_per_workspace: u32,
    /// Renders of one workspace that may go on at once; 0: no limit. The scheduler keeps it.
    pub concurrent_per_workspace: u32,
    /// Requests a minute of one key, or in open mode of one workspace; 0: no limit.
    pub requests_per_minute: u32,
    /// Requests that may come at once; 0: a minute's.
    pub burst: u32,
    /// Steps that the validation of one request may take: [`MAX_STEPS`](crate::MAX_STEPS), except in tests.
    pub steps: u64,
    /// What one composition may ask for.
    pub composition: composition::Limits,
}
