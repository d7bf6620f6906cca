//! What must fail in a sealed process, tried. For `framelane doctor`: this detects
//! a kernel that reports a layer as given when it is not.

use std::fs::File;
use std::net::{TcpStream, UdpSocket};
use std::process::Command;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The smallest allocation that is tried, in GiB.
const MIN_GIB: u64 = 16;

/// One attempt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// What was tried.
    pub what: String,
    /// Whether it failed, as it must.
    pub refused: bool,
}

/// Tries everything that a process can try on itself without harm.
pub fn all(memory_limit: u64) -> Vec<Check> {
    let gib = ((memory_limit >> 30) + 1).max(MIN_GIB);
    let check = |what: &str, refused| Check {
        what: what.to_owned(),
        refused,
    };
    // Nothing listens there, but the refusal shows that the process could connect.
    let address = std::net::SocketAddr::from(([127, 0, 0, 1], 9));
    let connected = TcpStream::connect_timeout(&address, Duration::from_secs(1));
    let reached = connected.map_or_else(
        |error| error.kind() == std::io::ErrorKind::ConnectionRefused,
        |_| true,
    );
    let mut memory: Vec<u8> = Vec::new();
    vec![
        check("reading /etc/passwd", File::open("/etc/passwd").is_err()),
        check("connecting", !reached),
        check(
            "opening a UDP socket",
            UdpSocket::bind("127.0.0.1:0").is_err(),
        ),
        check(
            "starting a program",
            Command::new("/bin/true").spawn().is_err(),
        ),
        check(
            &format!("allocating {gib} GiB of memory"),
            memory
                .try_reserve_exact(usize::try_from(gib << 30).unwrap_or(usize::MAX))
                .is_err(),
        ),
    ]
}
