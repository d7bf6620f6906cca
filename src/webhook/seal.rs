//! Secrets at rest: encrypted with a key derived from the cluster's secret, so that neither
//! the log nor a snapshot gives them away.

use chacha20poly1305::aead::{Aead, KeyInit as _};
use chacha20poly1305::{ChaCha20Poly1305, Key, Nonce};
use cluster::State;
use cluster::model::{Sealed, Secret};
use hkdf::Hkdf;
use sha2::Sha256;

/// What the derived key is for: another use of the same secret derives another key.
const CONTEXT: &[u8] = b"framelane webhook secrets 1";

const NONCE: usize = 12;

/// A sealed secret that this process cannot read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a stored secret was encrypted with a different cluster secret")]
pub struct SealError;

/// File in the data directory with a drawn key, and the id of that key. It seals the secrets of webhooks where
/// no `cluster.secret` is set.
pub const SEALING_KEY_FILE: &str = "sealing.key";

/// Seals and opens secrets.
#[derive(Clone)]
pub struct Sealer {
    cipher: ChaCha20Poly1305,
    /// Those that only open, with the names of their secrets.
    former: Vec<(String, ChaCha20Poly1305)>,
}

impl std::fmt::Debug for Sealer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Sealer")
    }
}

impl Sealer {
    /// A sealer whose key is derived from `secret`.
    pub fn new(secret: &[u8]) -> Self {
        Self {
            cipher: cipher(secret),
            former: Vec::new(),
        }
    }

    /// The same, which also opens what was sealed with `secret`, called `name`.
    #[must_use]
    pub fn opening(mut self, name: String, secret: &[u8]) -> Self {
        self.former.push((name, cipher(secret)));
        self
    }

    /// The names of the secrets that only open.
    pub fn former(&self) -> impl Iterator<Item = &str> {
        self.former.iter().map(|(name, _)| name.as_str())
    }

    /// The name of the former secret that `sealed` was sealed with; `None`: it was the present one, or one
    /// that this process does not know.
    pub fn former_of(&self, sealed: &Sealed) -> Option<&str> {
        if open(&self.cipher, sealed).is_some() {
            return None;
        }
        let mut former = self.former.iter();
        let (name, _) = former.find(|(_, cipher)| open(cipher, sealed).is_some())?;
        Some(name)
    }

    /// Seals `secret`: a nonce, then the encrypted bytes.
    pub fn seal(&self, secret: &[u8]) -> Sealed {
        let nonce: [u8; NONCE] = rand::random();
        let sealed = self
            .cipher
            .encrypt(&Nonce::from(nonce), secret)
            .expect("a secret is far below the cipher's limit");
        Sealed([nonce.as_slice(), &sealed].concat())
    }

    /// Opens what [`Sealer::seal`] made.
    pub fn open(&self, sealed: &Sealed) -> Result<Vec<u8>, SealError> {
        let former = self.former.iter().map(|(_, cipher)| cipher);
        let mut ciphers = [&self.cipher].into_iter().chain(former);
        let opened = ciphers.find_map(|cipher| open(cipher, sealed));
        opened.ok_or(SealError)
    }
}

/// Every sealed secret of the state.
pub fn stored_secrets(state: &State) -> impl Iterator<Item = &Sealed> {
    let endpoints = state.endpoints.values().map(|endpoint| &endpoint.secret);
    let secrets = endpoints.chain(state.secrets.values());
    secrets.flat_map(Secret::sealed)
}

fn open(cipher: &ChaCha20Poly1305, sealed: &Sealed) -> Option<Vec<u8>> {
    let (nonce, bytes) = sealed.0.split_at_checked(NONCE)?;
    let nonce = <[u8; NONCE]>::try_from(nonce).ok()?;
    cipher.decrypt(&Nonce::from(nonce), bytes).ok()
}

fn cipher(secret: &[u8]) -> ChaCha20Poly1305 {
    let mut key = [0; 32];
    Hkdf::<Sha256>::new(None, secret)
        .expand(CONTEXT, &mut key)
        .expect("32 bytes are far below what HKDF can give");
    ChaCha20Poly1305::new(&Key::from(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_opens_with_its_own_key_only() {
        let sealer = Sealer::new(b"one");
        let sealed = sealer.seal(b"whisper");
        assert!(!sealed.0.windows(7).any(|window| window == b"whisper"));
        assert_eq!(sealer.open(&sealed).unwrap(), b"whisper");
        assert_ne!(sealer.seal(b"whisper"), sealed, "never the same twice");
        assert_eq!(Sealer::new(b"two").open(&sealed), Err(SealError));
        let later = Sealer::new(b"two").opening("first".to_owned(), b"one");
        assert_eq!(later.open(&sealed).unwrap(), b"whisper");
        assert_eq!(later.former_of(&sealed), Some("first"));
        assert_eq!(later.former_of(&later.seal(b"whisper")), None);
        assert_eq!(sealer.open(&later.seal(b"new")), Err(SealError));
        assert_eq!(sealer.open(&Sealed(vec![1, 2])), Err(SealError));
        let mut torn = sealed;
        torn.0.pop();
        assert_eq!(sealer.open(&torn), Err(SealError));
    }
}
