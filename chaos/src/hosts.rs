//! Host names whose addresses change: one file that is bound over `/etc/hosts` of each process.

use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::net::Ipv4Addr;
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;

use anyhow::Result;

use crate::namespace;

/// The names that a group of processes can resolve.
#[derive(Debug)]
pub struct Hosts {
    path: PathBuf,
    addresses: BTreeMap<String, Ipv4Addr>,
}

impl Hosts {
    /// Names in a new file at `path`.
    pub fn new(path: PathBuf) -> Self {
        Self {
            path,
            addresses: BTreeMap::new(),
        }
    }

    /// Points `name` at `address`, also for processes that are running.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn set(&mut self, name: &str, address: Ipv4Addr) -> Result<()> {
        self.addresses.insert(name.to_owned(), address);
        let line = |(name, address): (&String, &Ipv4Addr)| format!("{address:<15} {name}\n");
        let lines: String = self.addresses.iter().map(line).collect();
        // In place and without truncation: a mount holds the inode, and a lookup may run concurrently.
        let mut options = OpenOptions::new();
        let file = options.write(true).create(true).truncate(false);
        Ok(file.open(&self.path)?.write_all_at(lines.as_bytes(), 0)?)
    }

    /// A program that starts another one with these names.
    pub fn launcher(&self) -> Vec<String> {
        let mut command = namespace::unshare("--mount");
        command
            .args(["sh", "-c", r#"mount --bind "$0" /etc/hosts && exec "$@""#])
            .arg(&self.path);
        let words = std::iter::once(command.get_program()).chain(command.get_args());
        words
            .map(|word| word.to_string_lossy().into_owned())
            .collect()
    }
}
