//! A network of machines on this one, whose connections can be cut: a network namespace for each, and
//! this process as the router between them.
//!
//! The process must have a network of its own: [`enter`] starts it once more in one. No privileges are
//! needed where the system allows user namespaces, and the machine's own network is not touched.

use std::ffi::OsString;
use std::net::Ipv4Addr;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};

use crate::namespace;

/// Set in a process that has a network of its own.
const INSIDE: &str = "FRAMELANE_CHAOS_NETWORK";
/// Longest until a namespace is there.
const LIMIT: Duration = Duration::from_secs(10);

/// This program with these arguments and a network of its own; `None`: this process has one.
///
/// # Errors
/// When its program is not known.
pub fn enter(arguments: &[OsString]) -> Result<Option<Command>> {
    if std::env::var_os(INSIDE).is_some() {
        return Ok(None);
    }
    let mut command = namespace::unshare("--net");
    command
        .arg(std::env::current_exe()?)
        .args(arguments)
        .env(INSIDE, "1");
    Ok(Some(command))
}

/// Machines that reach one another and this process.
#[derive(Debug)]
pub struct Network {
    machines: Vec<Machine>,
    /// Pairs of machines that do not reach each other.
    cuts: Vec<(usize, usize)>,
}

impl Drop for Network {
    fn drop(&mut self) {
        // The rules would hold for the next network too.
        let _ = self.heal();
    }
}

#[derive(Debug)]
struct Machine {
    /// A process that only has the network namespace.
    holder: Child,
    /// The router's end of its connection.
    link: String,
}

impl Drop for Machine {
    fn drop(&mut self) {
        // The system removes it some time after the namespace, and the next network uses its name. It may not have
        // been made.
        let _ = ip(&format!("link delete {}", self.link));
        // It may have ended already.
        let _ = self.holder.kill();
        let _ = self.holder.wait();
    }
}

impl Network {
    /// Where all machines reach this process.
    pub const ROUTER: Ipv4Addr = Ipv4Addr::new(10, 77, 0, 1);

    /// Makes `count` machines.
    ///
    /// # Errors
    /// When this process has no network of its own, or the system does not allow it.
    pub async fn new(count: usize) -> Result<Self> {
        ensure!(
            std::env::var_os(INSIDE).is_some(),
            "this process has no network of its own"
        );
        ip("link set lo up")?;
        // It is there already if this is not the first network.
        let _ = ip(&format!("address add {}/32 dev lo", Self::ROUTER));
        std::fs::write("/proc/sys/net/ipv4/ip_forward", "1").context("no packets are forwarded")?;
        let mut machines = Vec::new();
        for number in 0..count {
            machines.push(Machine::new(number).await?);
        }
        Ok(Self {
            machines,
            cuts: Vec::new(),
        })
    }

    /// The address of a machine.
    pub fn address(number: usize) -> Ipv4Addr {
        Machine::network(number, 2)
    }

    /// A program that starts another one on a machine.
    pub fn launcher(&self, number: usize) -> Vec<String> {
        let pid = self.machines[number].holder.id().to_string();
        ["nsenter", "--net", "--target", &pid]
            .map(str::to_owned)
            .into()
    }

    /// From now on, packets between a machine of `one` side and one of the `other` are lost.
    ///
    /// # Errors
    /// When the system refuses it.
    pub fn cut(&mut self, one: &[usize], other: &[usize]) -> Result<()> {
        for a in one {
            for b in other {
                for (from, to) in [(*a, *b), (*b, *a)] {
                    rule("add", from, to)?;
                    self.cuts.push((from, to));
                }
            }
        }
        Ok(())
    }

    /// Ends what [`Network::cut`] began.
    ///
    /// # Errors
    /// When the system refuses it.
    pub fn heal(&mut self) -> Result<()> {
        while let Some(&(from, to)) = self.cuts.last() {
            rule("delete", from, to)?;
            self.cuts.pop();
        }
        Ok(())
    }
}

impl Machine {
    async fn new(number: usize) -> Result<Self> {
        let holder = Command::new("unshare")
            .args(["--net", "sleep", "infinity"])
            .stdin(Stdio::null())
            .spawn()
            .context("failed to start unshare")?;
        let link = format!("machine{number}");
        let machine = Self { holder, link };
        let pid = machine.holder.id();
        let own = std::fs::read_link("/proc/self/ns/net")?;
        let begun = Instant::now();
        while std::fs::read_link(format!("/proc/{pid}/ns/net"))? == own {
            ensure!(begun.elapsed() < LIMIT, "no network namespace is made");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let (gateway, address) = (Self::network(number, 1), Self::network(number, 2));
        let link = &machine.link;
        ip(&format!(
            "link add {link} type veth peer name eth0 netns {pid}"
        ))?;
        ip(&format!("address add {gateway}/24 dev {link}"))?;
        ip(&format!("link set {link} up"))?;
        let inside = [
            "link set lo up".to_owned(),
            format!("address add {address}/24 dev eth0"),
            "link set eth0 up".to_owned(),
            format!("route add default via {gateway}"),
        ];
        for line in inside {
            let pid = pid.to_string();
            run(&["nsenter", "--net", "--target", &pid, "ip"], &line)?;
        }
        Ok(machine)
    }

    fn network(number: usize, host: u8) -> Ipv4Addr {
        let number = u8::try_from(number + 1).unwrap_or(u8::MAX);
        Ipv4Addr::new(10, 77, number, host)
    }
}

fn rule(change: &str, from: usize, to: usize) -> Result<()> {
    let (from, to) = (Network::address(from), Network::address(to));
    ip(&format!("rule {change} from {from} to {to} blackhole"))
}

fn ip(line: &str) -> Result<()> {
    run(&["ip"], line)
}

fn run(program: &[&str], line: &str) -> Result<()> {
    let words = program.iter().copied().chain(line.split(' '));
    let words: Vec<&str> = words.collect();
    let output = Command::new(words[0]).args(&words[1..]).output();
    let output = output.with_context(|| format!("failed to start {}", words[0]))?;
    if !output.status.success() {
        let problem = String::from_utf8_lossy(&output.stderr);
        bail!("{}: {}", words.join(" "), problem.trim());
    }
    Ok(())
}
