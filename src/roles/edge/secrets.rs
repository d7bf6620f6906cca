//! Secrets this installation draws for itself, kept in its data directory.
//!
//! `signing.keys` holds the keys of signed links, one a line as `id:hex`. The first signs, all
//! verify: a new line on top is a rotation, and removing an old one ends its links. What a
//! release before wrote, one key as 32 raw bytes in `signing.key`, is read where there is no
//! such file. `sealing.key` seals the secrets of webhooks. Where the settings have a
//! `cluster.secret`, what is derived from that signs and seals instead, because the processes of a
//! cluster share it; the files are still read.

use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use anyhow::Context;
use hkdf::Hkdf;
use sha2::Sha256;

use crate::edge::SigningKey;
use crate::settings::Cluster;
use crate::webhook::{SEALING_KEY_FILE, Sealer};

const KEYS_FILE: &str = "signing.keys";
const LEGACY_KEY_FILE: &str = "signing.key";

/// Bytes of a key that is drawn here, and the least of one that an operator writes.
const KEY_BYTES: usize = 32;

/// What seals the secrets of webhooks: the cluster's secret, which opens what the former ones and a
/// server without any have sealed, too; or where there is none, a key that is drawn at the first
/// start.
pub(crate) fn sealer(settings: &Cluster, data_dir: &Path) -> anyhow::Result<Sealer> {
    if let Some(sealer) = existing_sealer(settings, data_dir)? {
        return Ok(sealer);
    }
    let secret: [u8; KEY_BYTES] = rand::random();
    write_secret(&data_dir.join(SEALING_KEY_FILE), &secret)
        .context("failed to store the encryption key for webhook secrets")?;
    Ok(Sealer::new(&secret))
}

/// The same without drawing a key.
pub(crate) fn existing_sealer(
    settings: &Cluster,
    data_dir: &Path,
) -> anyhow::Result<Option<Sealer>> {
    let path = data_dir.join(SEALING_KEY_FILE);
    let kept = present(fs::read(&path), &path)?;
    if let Some(kept) = &kept {
        anyhow::ensure!(
            kept.len() == KEY_BYTES,
            "`{}` is corrupt; restore it, or delete it and rotate the webhook secrets",
            path.display()
        );
    }
    if settings.secret.is_empty() {
        return Ok(kept.map(|kept| Sealer::new(&kept)));
    }
    let mut sealer = Sealer::new(settings.secret.as_bytes());
    for secret in &settings.previous_secrets {
        sealer = sealer.opening(derived_key(secret).id, secret.as_bytes());
    }
    if let Some(kept) = kept {
        sealer = sealer.opening(SEALING_KEY_FILE.to_owned(), &kept);
    }
    Ok(Some(sealer))
}

/// The keys that sign links: derived from the cluster's secrets, so that every coordinator accepts
/// the links of the others, and those in the data directory. Without a secret the first one there
/// is drawn at the first start. Links handed out before a restart go on working.
pub(crate) fn signing_keys(settings: &Cluster, data_dir: &Path) -> anyhow::Result<Vec<SigningKey>> {
    let mut keys = derived_keys(settings);
    keys.extend(kept_keys(data_dir)?.unwrap_or_default());
    if keys.is_empty() {
        keys.push(drawn_key(&[]));
        write_keys(data_dir, &keys)?;
    }
    Ok(keys)
}

fn derived_keys(settings: &Cluster) -> Vec<SigningKey> {
    let former = settings.previous_secrets.iter();
    let secrets = [&settings.secret].into_iter().chain(former);
    let secrets = secrets.filter(|secret| !secret.is_empty());
    secrets.map(|secret| derived_key(secret)).collect()
}

/// The cluster's secret and those that it had before, by ids that disclose nothing of them.
pub(crate) fn secret_ids(settings: &Cluster) -> Vec<String> {
    let keys = derived_keys(settings).into_iter();
    keys.map(|key| key.id).collect()
}

/// Whether processes with these secrets accept what the others make with theirs.
pub(crate) fn accept_each_other(one: &[String], other: &[String]) -> bool {
    let accepts = |one: &[String], other: &[String]| {
        other.first().is_some_and(|current| one.contains(current))
    };
    accepts(one, other) && accepts(other, one)
}

/// The key of links that a cluster's secret comes to. Its id tells secrets apart and discloses
/// nothing of them.
fn derived_key(secret: &str) -> SigningKey {
    let mut okm = [0; KEY_BYTES + 4];
    Hkdf::<Sha256>::new(None, secret.as_bytes())
        .expand(b"framelane links v1", &mut okm)
        .expect("36 bytes are far below what HKDF can give");
    let (secret, id) = okm.split_at(KEY_BYTES);
    SigningKey {
        id: format!("c-{}", hex::encode(id)),
        secret: secret.to_vec(),
    }
}

/// Puts a fresh key on top. Links of the keys before it stay good, unless these are to be
/// `forgotten`. A server takes it up when it starts.
pub(crate) fn rotate_signing_key(data_dir: &Path, forget: bool) -> anyhow::Result<String> {
    let kept = kept_keys(data_dir)?.unwrap_or_default();
    let key = drawn_key(&kept);
    let id = key.id.clone();
    let mut keys = vec![key];
    if !forget {
        keys.extend(kept);
    }
    write_keys(data_dir, &keys)?;
    Ok(id)
}

fn kept_keys(data_dir: &Path) -> anyhow::Result<Option<Vec<SigningKey>>> {
    let path = data_dir.join(KEYS_FILE);
    if let Some(text) = present(fs::read_to_string(&path), &path)? {
        let keys = parse(&text)
            .with_context(|| format!("invalid signing key file `{}`", path.display()))?;
        return Ok(Some(keys));
    }
    let path = data_dir.join(LEGACY_KEY_FILE);
    let Some(secret) = present(fs::read(&path), &path)? else {
        return Ok(None);
    };
    anyhow::ensure!(
        secret.len() == KEY_BYTES,
        "`{}` is not a signing key; delete it to generate a new one",
        path.display()
    );
    let id = "1".to_owned();
    Ok(Some(vec![SigningKey { id, secret }]))
}

fn present<T>(read: io::Result<T>, path: &Path) -> anyhow::Result<Option<T>> {
    match read {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        read => read
            .map(Some)
            .with_context(|| format!("failed to read `{}`", path.display())),
    }
}

/// The keys of lines `id:hex`. Empty lines and those that begin with `#` are ignored.
fn parse(text: &str) -> anyhow::Result<Vec<SigningKey>> {
    let mut keys: Vec<SigningKey> = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        // A message never quotes the line: it is a secret.
        let (id, hex) = line
            .split_once(':')
            .with_context(|| format!("line {number} is not `id:hex`"))?;
        let is_name = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        anyhow::ensure!(
            (1..=64).contains(&id.len()) && id.bytes().all(is_name),
            "the id in line {number} is not 1 to 64 alphanumerics, dots, dashes and underscores"
        );
        anyhow::ensure!(
            keys.iter().all(|key| key.id != id),
            "the id in line {number} is a duplicate"
        );
        let secret = SigningKey::secret_from_hex(hex.trim())
            .filter(|secret| secret.len() >= KEY_BYTES)
            .with_context(|| {
                format!("the key in line {number} is not {KEY_BYTES} or more bytes in hexadecimal")
            })?;
        let id = id.to_owned();
        keys.push(SigningKey { id, secret });
    }
    anyhow::ensure!(!keys.is_empty(), "the file contains no key");
    Ok(keys)
}

/// A fresh key with an id that none of `others` has.
fn drawn_key(others: &[SigningKey]) -> SigningKey {
    let secret: [u8; KEY_BYTES] = rand::random();
    let largest = others
        .iter()
        .filter_map(|key| key.id.parse::<u64>().ok())
        .max();
    SigningKey {
        id: largest.unwrap_or(0).saturating_add(1).to_string(),
        secret: secret.to_vec(),
    }
}

fn write_keys(data_dir: &Path, keys: &[SigningKey]) -> anyhow::Result<()> {
    let mut text =
        String::from("# Keys of signed links, as id:hex. The first signs, all verify.\n");
    for key in keys {
        text.push_str(&format!("{}:{}\n", key.id, key.secret_as_hex()));
    }
    write_secret(&data_dir.join(KEYS_FILE), text.as_bytes())
        .context("failed to store the signing keys")
}

fn write_secret(path: &Path, secret: &[u8]) -> io::Result<()> {
    let beside = path.with_extension("new");
    let mut file = fs::OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&beside)?;
    file.write_all(secret)?;
    file.sync_all()?;
    fs::rename(beside, path)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn ids(data_dir: &Path) -> Vec<String> {
        let keys = signing_keys(&Cluster::default(), data_dir).unwrap();
        keys.into_iter().map(|key| key.id).collect()
    }

    #[test]
    fn a_secret_is_changed_in_two_steps() {
        let ids = |secret: &str, previous: &[&str]| {
            secret_ids(&Cluster {
                secret: secret.to_owned(),
                previous_secrets: previous.iter().map(|one| (*one).to_owned()).collect(),
                ..Cluster::default()
            })
        };
        let steps = [
            ids("a", &[]),
            ids("a", &["b"]),
            ids("b", &["a"]),
            ids("b", &[]),
        ];
        for pair in steps.windows(2) {
            assert!(accept_each_other(&pair[0], &pair[1]));
        }
        assert!(!accept_each_other(&steps[0], &steps[2]));
        assert!(!accept_each_other(&steps[0], &ids("", &[])));
    }

    #[test]
    fn a_key_outlives_a_restart_and_is_its_owners_alone() {
        let directory = tempfile::tempdir().unwrap();
        let first = signing_keys(&Cluster::default(), directory.path()).unwrap();
        assert_eq!(first[0].secret.len(), KEY_BYTES);
        let again = signing_keys(&Cluster::default(), directory.path()).unwrap();
        assert_eq!((again.len(), &again[0].secret), (1, &first[0].secret));
        let about = fs::metadata(directory.path().join(KEYS_FILE)).unwrap();
        assert_eq!(about.permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn a_rotation_puts_a_key_on_top_and_drops_the_others_only_on_request() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(ids(directory.path()), ["1"]);
        assert_eq!(rotate_signing_key(directory.path(), false).unwrap(), "2");
        assert_eq!(rotate_signing_key(directory.path(), false).unwrap(), "3");
        assert_eq!(ids(directory.path()), ["3", "2", "1"]);
        assert_eq!(rotate_signing_key(directory.path(), true).unwrap(), "4");
        assert_eq!(ids(directory.path()), ["4"]);
    }

    #[test]
    fn the_key_of_a_release_before_goes_on_and_is_rotated_like_any() {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join(LEGACY_KEY_FILE), [7; KEY_BYTES]).unwrap();
        assert_eq!(
            signing_keys(&Cluster::default(), directory.path()).unwrap()[0].secret,
            [7; KEY_BYTES]
        );
        rotate_signing_key(directory.path(), false).unwrap();
        let keys = signing_keys(&Cluster::default(), directory.path()).unwrap();
        assert_eq!((keys.len(), &keys[1].secret[..]), (2, &[7; KEY_BYTES][..]));
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join(LEGACY_KEY_FILE), "short").unwrap();
        assert!(signing_keys(&Cluster::default(), directory.path()).is_err());
    }

    #[test]
    fn a_file_that_an_operator_wrote_wrong_is_refused_without_quoting_it() {
        let good = "ab".repeat(KEY_BYTES);
        for (text, problem) in [
            (String::new(), "no key"),
            ("# nothing".to_owned(), "no key"),
            (good.clone(), "line 1"),
            (format!("# a\n\nk 1:{good}"), "line 3"),
            (format!(":{good}"), "line 1"),
            (format!("1:{}", &good[2..]), "line 1"),
            (format!("1:{good}\n2:zz{good}"), "line 2"),
            (format!("1:{good}\n1:{good}"), "line 2"),
        ] {
            let error = format!("{:#}", parse(&text).unwrap_err());
            assert!(error.contains(problem), "{text:?}: {error}");
            assert!(!error.contains(&good[..8]), "{error}");
        }
        assert_eq!(
            parse(&format!("new:{good}\n old:{good} ")).unwrap().len(),
            2
        );
    }
    #[test]
    fn coordinators_with_one_secret_accept_one_anothers_links_and_former_ones() {
        let places = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        // It signed links before it had a secret.
        let own = signing_keys(&Cluster::default(), places[0].path()).unwrap();
        let with = |secret: &str, former: &[&str]| Cluster {
            secret: secret.to_owned(),
            previous_secrets: former.iter().map(|secret| (*secret).to_owned()).collect(),
            ..Cluster::default()
        };
        let keys = |settings: &Cluster, place: usize| {
            signing_keys(settings, places[place].path()).unwrap()
        };
        let (one, other) = (keys(&with("a", &[]), 0), keys(&with("a", &[]), 1));
        assert_eq!(one[0], other[0]);
        assert_eq!((&one[1..], other.len()), (&own[..], 1));
        let later = keys(&with("b", &["a"]), 1);
        assert_ne!(later[0].id, one[0].id);
        assert_eq!(later[1], one[0]);
    }
}
