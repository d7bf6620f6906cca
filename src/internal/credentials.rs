//! How this process authenticates to the others of its cluster.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::follow::{Followed, PACE, Pace};
use super::is_loopback;
use super::secret::Secret;
use super::tls::{CertificateExpiry, Tls};
use crate::settings;

/// How this process authenticates to others, and what it requires of them. Clones share it.
#[derive(Clone)]
pub struct Credentials(Proof);

/// The two ways to authenticate.
#[derive(Clone)]
pub(super) enum Proof {
    /// Certificates on both sides of a connection.
    Certificates(Followed),
    /// A shared secret, on loopback only.
    Secret(Secret),
}

/// Why the internal listener cannot start.
#[derive(Debug, thiserror::Error)]
pub enum CredentialsError {
    /// The files in `cluster.certificates` cannot be used.
    #[error("failed to load the certificates in `{directory}`: {problem}")]
    Certificates {
        /// The setting's value.
        directory: PathBuf,
        /// What is wrong.
        problem: String,
    },
    /// There is only a secret, and the listener is not on loopback.
    #[error(
        "cluster.listen is {0}, which is reachable from other machines and requires mTLS \
         (cluster.secret alone works on loopback only): create certificates with `framelane \
         cluster init-ca` and `framelane cluster cert NAME --role ROLE`, and set \
         cluster.certificates to their directory"
    )]
    NotLoopback(SocketAddr),
    /// The secret cannot be used.
    #[error("invalid cluster.secret")]
    Secret,
}

impl Credentials {
    /// Loads the certificates that the settings name, or else the secret. `None` if there is
    /// neither: then the process has no internal listener.
    ///
    /// The certificate files are read again every two seconds for as long as the credentials are
    /// in use. Must be called within a Tokio runtime.
    ///
    /// # Errors
    /// [`CredentialsError`].
    pub async fn load(settings: &settings::Cluster) -> Result<Option<Self>, CredentialsError> {
        if !settings.certificates.as_os_str().is_empty() {
            return Self::certificates(&settings.certificates, PACE)
                .await
                .map(Some);
        }
        if settings.secret.is_empty() {
            return Ok(None);
        }
        if !is_loopback(settings.listen.ip()) {
            return Err(CredentialsError::NotLoopback(settings.listen));
        }
        let secret = Secret::new(&settings.secret, &settings.previous_secrets);
        let secret = secret.ok_or(CredentialsError::Secret)?;
        Ok(Some(Self(Proof::Secret(secret))))
    }

    pub(super) async fn certificates(
        directory: &Path,
        pace: Pace,
    ) -> Result<Self, CredentialsError> {
        match Followed::start(directory, pace).await {
            Ok(followed) => Ok(Self(Proof::Certificates(followed))),
            Err(error) => Err(CredentialsError::Certificates {
                directory: directory.to_owned(),
                problem: error.to_string(),
            }),
        }
    }

    pub(super) fn expiry(&self) -> CertificateExpiry {
        match &self.0 {
            Proof::Certificates(followed) => followed.tls().expiry(),
            Proof::Secret(_) => CertificateExpiry::default(),
        }
    }

    pub(super) fn proof(&self) -> &Proof {
        &self.0
    }

    /// Whether `tls`, with which a connection was made, is still the current state of the files.
    pub(super) fn is_current(&self, tls: Option<&Arc<Tls>>) -> bool {
        match (&self.0, tls) {
            (Proof::Certificates(current), Some(tls)) => Arc::ptr_eq(&current.tls(), tls),
            (Proof::Secret(_), None) => true,
            _ => false,
        }
    }

    #[cfg(test)]
    pub(super) fn unchecked(tls: Tls) -> Self {
        Self(Proof::Certificates(Followed::fixed(tls)))
    }
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self.0 {
            Proof::Certificates(_) => "Credentials(Certificates)",
            Proof::Secret(_) => "Credentials(Secret)",
        })
    }
}
