//! A node's certificate files, and the rustls configurations made from them.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rustls::client::danger::ServerCertVerifier;
use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, InvalidDnsNameError, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoServerSessionStorage, VerifierBuilderError, WebPkiClientVerifier};
use rustls::version::TLS13;
use rustls::{CertificateError, ClientConfig, RootCertStore, ServerConfig};

use super::identity::{IdentityError, Peer};

/// The DNS name in every node's certificate. Clients connect by address and do not know node
/// names in advance, so they verify this name for all nodes; the URI identifies the node.
pub(super) const DNS_NAME: &str = "framelane.internal";

/// The certificate authorities whose nodes are accepted.
pub(super) const AUTHORITIES_FILE: &str = "ca.pem";
/// This node's certificate.
pub(super) const CERTIFICATE_FILE: &str = "node.pem";
/// Its private key.
pub(super) const KEY_FILE: &str = "node.key";

/// The contents of the three files.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Files {
    pub(super) authorities: Vec<u8>,
    pub(super) certificate: Vec<u8>,
    pub(super) key: Vec<u8>,
}

/// Why the files cannot be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum TlsError {
    /// A file cannot be read.
    #[error("failed to read `{0}`: {1}")]
    Read(PathBuf, io::Error),
    /// A file does not hold what it should.
    #[error("invalid contents in `{0}`: {1}")]
    Pem(&'static str, pem::Error),
    /// The files do not belong together, or a certificate has expired.
    #[error(transparent)]
    Rustls(#[from] rustls::Error),
    /// There is no usable authority.
    #[error("`{AUTHORITIES_FILE}`: {0}")]
    Verifier(#[from] VerifierBuilderError),
    /// The certificate does not name a node.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// Never: the name is a constant.
    #[error(transparent)]
    Name(#[from] InvalidDnsNameError),
}

/// The configurations made from one state of the files.
pub(super) struct Tls {
    pub(super) client: Arc<ClientConfig>,
    pub(super) server: Arc<ServerConfig>,
    /// [`DNS_NAME`].
    pub(super) name: ServerName<'static>,
    clients: Arc<dyn ClientCertVerifier>,
    servers: Arc<WebPkiServerVerifier>,
    chain: Vec<CertificateDer<'static>>,
    authorities: Vec<CertificateDer<'static>>,
}

/// The earliest expiry in each certificate file that a process has loaded.
#[derive(Debug, Clone, Copy, Default)]
pub struct CertificateExpiry {
    /// Of the node's certificate and its intermediates.
    pub node: Option<SystemTime>,
    /// Of the trusted authorities.
    pub authority: Option<SystemTime>,
}

impl Files {
    pub(super) async fn read(directory: &Path) -> Result<Self, TlsError> {
        let read = async |name: &str| {
            let path = directory.join(name);
            tokio::fs::read(&path)
                .await
                .map_err(|error| TlsError::Read(path, error))
        };
        Ok(Self {
            authorities: read(AUTHORITIES_FILE).await?,
            certificate: read(CERTIFICATE_FILE).await?,
            key: read(KEY_FILE).await?,
        })
    }
}

impl Tls {
    /// Makes the configurations. [`Self::own_peer`] checks whether other nodes will accept the
    /// certificate.
    pub(super) fn new(files: &Files) -> Result<Self, TlsError> {
        // Explicit, because the process may have another default provider, or none.
        let provider = Arc::new(aws_lc_rs::default_provider());
        let mut roots = RootCertStore::empty();
        let authorities = certificates(AUTHORITIES_FILE, &files.authorities)?;
        for authority in &authorities {
            roots.add(authority.clone())?;
        }
        let roots = Arc::new(roots);
        let chain = certificates(CERTIFICATE_FILE, &files.certificate)?;
        let key = PrivateKeyDer::from_pem_slice(&files.key)
            .map_err(|error| TlsError::Pem(KEY_FILE, error))?;

        let servers = Arc::clone(&roots);
        let servers = WebPkiServerVerifier::builder_with_provider(servers, Arc::clone(&provider));
        let servers = servers.build()?;
        let clients = WebPkiClientVerifier::builder_with_provider(roots, Arc::clone(&provider));
        let clients = clients.build()?;

        // Without session resumption, every connection verifies certificates against the
        // current files.
        let mut client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&TLS13])?
            .with_webpki_verifier(Arc::clone(&servers))
            .with_client_auth_cert(chain.clone(), key.clone_key())?;
        client.resumption = Resumption::disabled();
        client.alpn_protocols = vec![b"h2".to_vec()];
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(Arc::clone(&clients))
            .with_single_cert(chain.clone(), key)?;
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;
        server.alpn_protocols = vec![b"h2".to_vec()];
        Ok(Self {
            client: Arc::new(client),
            server: Arc::new(server),
            name: ServerName::try_from(DNS_NAME)?,
            clients,
            servers,
            chain,
            authorities,
        })
    }

    /// The identity in this node's certificate, if nodes with the same authorities accept the
    /// certificate at `time`.
    pub(super) fn own_peer(&self, time: SystemTime) -> Result<Peer, TlsError> {
        let (own, others) = split(&self.chain)?;
        let time = unix(time);
        self.servers
            .verify_server_cert(own, others, &self.name, &[], time)?;
        self.clients.verify_client_cert(own, others, time)?;
        Ok(Peer::from_certificate(own)?)
    }

    /// When this node's certificate expires, if that is before `time`.
    pub(super) fn ends_before(&self, time: SystemTime) -> Option<SystemTime> {
        self.end_of(self.chain.first()?, time)
    }

    pub(super) fn expiry(&self) -> CertificateExpiry {
        // X.509 has dates up to the year 9999.
        let after_all = SystemTime::UNIX_EPOCH + Duration::from_secs(9000 * 365 * 86_400);
        let earliest = |file: &[CertificateDer<'static>]| {
            file.iter()
                .filter_map(|certificate| self.end_of(certificate, after_all))
                .min()
        };
        CertificateExpiry {
            node: earliest(&self.chain),
            authority: earliest(&self.authorities),
        }
    }

    /// When `certificate` expires, if that is before `time`. Works for authorities too.
    pub(super) fn end_of(
        &self,
        certificate: &CertificateDer<'_>,
        time: SystemTime,
    ) -> Option<SystemTime> {
        // The verifier checks the validity period first, and its error holds the end of it.
        match self
            .clients
            .verify_client_cert(certificate, &[], unix(time))
        {
            Err(rustls::Error::InvalidCertificate(CertificateError::ExpiredContext {
                not_after,
                ..
            })) => SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(not_after.as_secs())),
            _ => None,
        }
    }

    /// Checks again the certificate of an open connection. Servers' certificates are checked like
    /// clients', because every node is both.
    pub(super) fn accepts(&self, chain: &[CertificateDer<'static>]) -> Result<(), TlsError> {
        let (node, others) = split(chain)?;
        self.clients
            .verify_client_cert(node, others, UnixTime::now())?;
        Ok(())
    }
}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls").finish_non_exhaustive()
    }
}

fn certificates(
    file: &'static str,
    contents: &[u8],
) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(contents).collect();
    read.map_err(|error| TlsError::Pem(file, error))
}

/// Splits a chain into the node's own certificate and the intermediate ones.
fn split<'a>(
    chain: &'a [CertificateDer<'static>],
) -> Result<(&'a CertificateDer<'static>, &'a [CertificateDer<'static>]), TlsError> {
    let none = TlsError::Pem(CERTIFICATE_FILE, pem::Error::NoItemsFound);
    chain.split_first().ok_or(none)
}

fn unix(time: SystemTime) -> UnixTime {
    let since = time.duration_since(SystemTime::UNIX_EPOCH);
    UnixTime::since_unix_epoch(since.unwrap_or_default())
}
