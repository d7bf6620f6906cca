//! Version, protocol and cluster, which both sides name in every request and response.

use std::sync::{Arc, OnceLock};

use axum::http::{HeaderMap, HeaderName, HeaderValue};

/// The version of this build.
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Version of the internal routes and their bodies. Raised by changes that older builds do not
/// understand.
const PROTOCOL: u32 = 1;

/// The previous release. A cluster of an older one is stopped for its upgrade.
const OLDEST_PEER: &str = "0.2.0";

const VERSION_HEADER: HeaderName = HeaderName::from_static("framelane-version");
const PROTOCOL_HEADER: HeaderName = HeaderName::from_static("framelane-protocol");
const CLUSTER_HEADER: HeaderName = HeaderName::from_static("framelane-cluster");

/// Most characters in a cluster's id.
const ID_LENGTH: usize = 64;

/// The id of the cluster that this process belongs to, which may be set later. Clones share it.
///
/// Requests between processes of different clusters are refused, and so are requests with
/// another protocol version. A process without a cluster may call any other, and be called.
#[derive(Debug, Clone)]
pub struct Handshake {
    cluster: Arc<OnceLock<HeaderValue>>,
    protocol: u32,
}

/// The process already belongs to another cluster, or the id is not valid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("this process cannot join cluster `{wanted}`: {problem}")]
pub struct OtherCluster {
    wanted: String,
    problem: String,
}

impl Default for Handshake {
    fn default() -> Self {
        Self {
            cluster: Arc::default(),
            protocol: PROTOCOL,
        }
    }
}

impl Handshake {
    /// Sets the cluster's id. Setting the same id again changes nothing.
    ///
    /// # Errors
    /// [`OtherCluster`] if another id is set already, or if `id` is not 1 to 64 printable ASCII
    /// characters.
    pub fn join(&self, id: &str) -> Result<(), OtherCluster> {
        let refused = |problem: String| OtherCluster {
            wanted: id.to_owned(),
            problem,
        };
        let is_id = (1..=ID_LENGTH).contains(&id.len()) && id.bytes().all(|b| b.is_ascii_graphic());
        let value = HeaderValue::from_str(id).ok().filter(|_| is_id);
        let value = value.ok_or_else(|| refused("invalid cluster ID".to_owned()))?;
        let joined = self.cluster.get_or_init(|| value.clone());
        if *joined == value {
            return Ok(());
        }
        Err(refused(format!(
            "it already belongs to `{}`",
            readable(Some(joined))
        )))
    }

    /// The cluster's id, if it is set.
    #[cfg(test)]
    fn cluster(&self) -> Option<&str> {
        self.cluster.get().and_then(|id| id.to_str().ok())
    }

    /// Adds version, protocol and cluster to the headers of a request or response.
    pub(super) fn sign(&self, headers: &mut HeaderMap) {
        headers.insert(VERSION_HEADER, HeaderValue::from_static(VERSION));
        headers.insert(PROTOCOL_HEADER, self.protocol.into());
        if let Some(cluster) = self.cluster.get() {
            headers.insert(CLUSTER_HEADER, cluster.clone());
        }
    }

    /// Checks the headers of a request or response from the other side.
    ///
    /// # Errors
    /// A message that names both sides' values.
    pub(super) fn verify(&self, headers: &HeaderMap) -> Result<(), String> {
        let theirs = headers.get(PROTOCOL_HEADER);
        if theirs != Some(&HeaderValue::from(self.protocol)) {
            return Err(format!(
                "protocol mismatch: version {VERSION} uses protocol {}, but version {} uses protocol {}",
                self.protocol,
                readable(headers.get(VERSION_HEADER)),
                readable(theirs),
            ));
        }
        let version = readable(headers.get(VERSION_HEADER));
        if numbers(version) < numbers(OLDEST_PEER) {
            return Err(format!(
                "version {VERSION} works only with {OLDEST_PEER} and later, but the peer has version {version}: \
                 stop every process of the cluster, upgrade them, and start them again"
            ));
        }
        match (self.cluster.get(), headers.get(CLUSTER_HEADER)) {
            (Some(ours), Some(theirs)) if ours != theirs => Err(format!(
                "this node belongs to cluster `{}`, but the peer belongs to cluster `{}`",
                readable(Some(ours)),
                readable(Some(theirs)),
            )),
            _ => Ok(()),
        }
    }

    #[cfg(test)]
    pub(super) fn with_protocol(protocol: u32) -> Self {
        Self {
            protocol,
            ..Self::default()
        }
    }
}

fn numbers(version: &str) -> Vec<u32> {
    let parts = version.split(['.', '-']);
    parts.map_while(|part| part.parse().ok()).collect()
}

fn readable(value: Option<&HeaderValue>) -> &str {
    value
        .and_then(|value| value.to_str().ok())
        .unwrap_or("unknown")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_before_the_previous_release_is_rejected() {
        let handshake = Handshake::default();
        for (version, is_accepted) in [
            ("0.1.0", false),
            ("0.1.5", false),
            ("0.1.10", false),
            ("0.2.0", true),
            ("0.3.0-rc.1", true),
            ("0.10.0", true),
        ] {
            let mut headers = HeaderMap::new();
            handshake.sign(&mut headers);
            headers.insert(VERSION_HEADER, HeaderValue::from_static(version));
            let problem = handshake.verify(&headers).err();
            assert_eq!(problem.is_none(), is_accepted, "{version}");
            assert!(problem.is_none_or(|problem| problem.contains(version)));
        }
    }

    #[test]
    fn a_process_joins_one_cluster_and_clones_share_it() {
        let handshake = Handshake::default();
        let clone = handshake.clone();
        assert_eq!(clone.cluster(), None);
        handshake.join("01J8-a").unwrap();
        clone.join("01J8-a").unwrap();
        assert_eq!(clone.cluster(), Some("01J8-a"));
        let refused = clone.join("01J8-b").unwrap_err().to_string();
        assert!(
            refused.contains("01J8-a") && refused.contains("01J8-b"),
            "{refused}"
        );
        for id in ["", "two words", "a\nb", &"x".repeat(65)] {
            assert!(Handshake::default().join(id).is_err(), "{id:?}");
        }
    }
}
