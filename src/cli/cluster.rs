//! `framelane cluster`: makes the certificates of a cluster's nodes, changes who its coordinators are,
//! and keeps its state in files.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use anyhow::Context;
use clap::{Args, Subcommand, value_parser};
use humantime_serde::re::humantime::format_rfc3339_seconds;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use url::form_urlencoded;

use super::ServerFlags;
use super::admin_api::{AdminCall, printable};
use crate::app::backup::{self, Report, SuccessorActs, Takeover};
use crate::internal::{Peer, authority, node_name, role_called};
use crate::settings::{Role, Settings};

const DAY: Duration = Duration::from_secs(86_400);

#[derive(Debug, Args)]
pub(super) struct ClusterCall {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Create the cluster's certificate authority (CA) for mTLS.
    InitCa {
        /// Output directory for `ca.pem` and `ca.key`.
        #[arg(long, default_value = "framelane-ca")]
        dir: PathBuf,
        /// Validity in days. Node certificates cannot outlast the CA.
        #[arg(long, default_value_t = 3650, value_parser = value_parser!(u32).range(1..=36_500))]
        days: u32,
        #[command(flatten)]
        output: Output,
    },
    /// Issue a node certificate and write the node's mTLS files to a directory.
    Cert {
        /// Node name.
        #[arg(value_parser = node_name)]
        name: String,
        /// Comma-separated node roles: edge, coordinator, render.
        #[arg(long = "role", required = true, value_delimiter = ',', value_parser = role_called)]
        roles: Vec<Role>,
        /// Directory containing `ca.pem` and `ca.key`.
        #[arg(long, default_value = "framelane-ca")]
        dir: PathBuf,
        /// Output directory for `ca.pem`, `node.pem` and `node.key`. Default: the node name.
        #[arg(long)]
        out: Option<PathBuf>,
        /// Validity in days.
        #[arg(long, default_value_t = 365, value_parser = value_parser!(u32).range(1..=36_500))]
        days: u32,
        #[command(flatten)]
        output: Output,
    },
    /// Show the coordinators, the quorum, settings that differ and the previous secrets still accepted. Exits with 1 without a quorum.
    Status {
        #[command(flatten)]
        members: AdminCall,
    },
    /// Add a running coordinator to the cluster.
    Add {
        /// The coordinator's `cluster.advertise` address, such as `b.example:7900`.
        address: String,
        #[command(flatten)]
        members: AdminCall,
    },
    /// Remove a coordinator from the cluster.
    Remove {
        /// Node ID, as shown by `status`.
        id: u64,
        #[command(flatten)]
        members: AdminCall,
    },
    /// Back up the cluster state (renders, projects, batches, API keys, webhooks) to a file. Media files are not included.
    Backup {
        /// Output file. Must not exist. With --keep, a directory.
        file: PathBuf,
        /// Write a dated file into the directory, and then delete all but the newest N of this cluster.
        #[arg(long, value_name = "N")]
        keep: Option<NonZeroUsize>,
        /// Read the local data directory, for a cluster that has permanently lost quorum. The server must be
        /// stopped.
        #[arg(long)]
        from_disk: bool,
        #[command(flatten)]
        server: ServerFlags,
    },
    /// Restore a backup as the first server of a new cluster. Stop the old cluster first: the new one takes over
    /// its object store, and the old one cannot start again.
    Restore {
        /// File written by `backup`.
        file: PathBuf,
        /// Only report what a restore would do. Writes nothing, and is safe beside a running cluster. Exits with 1
        /// if there is a warning.
        #[arg(long)]
        check: bool,
        /// Take over the object store even if a cluster is running on it, or if it is an unrelated cluster's.
        #[arg(long, conflicts_with = "check")]
        force: bool,
        /// Move an existing `raft/` aside. The rest of the data directory stays, such as the default object store.
        #[arg(long)]
        replace: bool,
        /// Whether to repeat the revocations, suspensions and erasures of an earlier restore on this store, which
        /// may have been a drill. A restore says when it needs this, and later ones keep the choice.
        #[arg(long, value_name = "CHOICE")]
        successor_acts: Option<SuccessorActs>,
        #[command(flatten)]
        server: ServerFlags,
    },
}

#[derive(Debug, Args)]
struct Output {
    /// Replace existing files.
    #[arg(long)]
    force: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

pub(super) fn run(call: &ClusterCall) -> anyhow::Result<ExitCode> {
    match &call.what {
        What::InitCa { dir, days, output } => {
            let end = authority::create(dir, DAY * *days, output.force)?;
            if output.json {
                let made = json!({ "directory": dir, "expires_at": date(end) });
                outln!("{made}");
            } else {
                outln!("{}", dir.display());
                errln!(
                    "The CA expires on {}. Nodes do not need ca.key: store it separately.",
                    date(end)
                );
            }
        }
        What::Cert {
            name,
            roles,
            dir,
            out,
            days,
            output,
        } => {
            let node = Peer {
                name: name.clone(),
                roles: roles.clone(),
            };
            let out = out.clone().unwrap_or_else(|| name.into());
            let end = authority::issue(dir, &node, &out, DAY * *days, output.force)?;
            if output.json {
                let made = json!({
                    "name": name,
                    "roles": roles,
                    "directory": out,
                    "expires_at": date(end),
                });
                outln!("{made}");
            } else {
                outln!("{}", out.display());
                errln!(
                    "The certificate expires on {}. Copy the directory to the node and set \
                     cluster.certificates to its path.",
                    date(end)
                );
            }
        }
        What::Status { members } => {
            let group = members.ask(Method::GET, "/raft", None, print)?;
            anyhow::ensure!(
                group["has_quorum"] != false && !group["leader_id"].is_null(),
                "the cluster has no quorum"
            );
        }
        What::Add { address, members } => {
            let address: String = form_urlencoded::byte_serialize(address.as_bytes()).collect();
            let path = format!("/raft/members?address={address}");
            members.ask(Method::POST, &path, None, print)?;
        }
        What::Remove { id, members } => {
            members.ask(Method::DELETE, &format!("/raft/members/{id}"), None, print)?;
        }
        What::Backup {
            file,
            keep,
            from_disk,
            server,
        } => {
            let settings = logged(server)?;
            let _handover = super::Handover::of(&settings);
            let runtime = runtime()?;
            let file = match keep {
                Some(keep) => {
                    runtime.block_on(backup::write_series(&settings, file, *keep, *from_disk))?
                }
                None => {
                    runtime.block_on(backup::write(&settings, file, *from_disk))?;
                    file.clone()
                }
            };
            outln!("{}", file.display());
        }
        What::Restore {
            file,
            check: true,
            successor_acts,
            server,
            ..
        } => {
            let settings = logged(server)?;
            let report = runtime()?.block_on(backup::check(&settings, file, *successor_acts))?;
            for fact in &report.facts {
                outln!("{fact}");
            }
            warn(&report);
            if !report.warnings.is_empty() {
                return Ok(ExitCode::FAILURE);
            }
        }
        What::Restore {
            file,
            force,
            replace,
            successor_acts,
            server,
            ..
        } => {
            let settings = logged(server)?;
            let _handover = super::Handover::of(&settings);
            let takeover = if *force {
                Takeover::Forced
            } else {
                Takeover::IfStopped
            };
            let options = backup::Options {
                takeover,
                replace: *replace,
                successor_acts: *successor_acts,
            };
            let restoring = backup::restore(&settings, file, options);
            let (cluster, report) = runtime()?.block_on(restoring)?;
            for fact in &report.facts {
                errln!("{fact}");
            }
            warn(&report);
            outln!("{cluster}");
            errln!(
                "Restored into `{}`. After the last restore, start this server. Before you start any other server or \
                 render node, move `raft/` out of its data directory.",
                settings.data_dir.display()
            );
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn warn(report: &Report) {
    for warning in &report.warnings {
        errln!("warning: {warning}");
    }
}

/// The server's settings; what it logs is logged from now on.
fn logged(server: &ServerFlags) -> anyhow::Result<Settings> {
    let settings = server.load()?;
    super::warn_of_default_data_dir(&settings);
    super::start_logging(&settings.log)?;
    Ok(settings)
}

fn runtime() -> anyhow::Result<Runtime> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build();
    runtime.context("failed to start the async runtime")
}

/// Prints the coordinators of a group.
fn print(group: &Value) {
    outln!(
        "cluster {}",
        group["cluster_id"].as_str().unwrap_or_default()
    );
    for (kind, vote) in [("voters", ""), ("learners", "  learner")] {
        for member in group[kind].as_array().into_iter().flatten() {
            let leads = if member["id"] == group["leader_id"] && group["has_quorum"] != false {
                "  leader"
            } else {
                ""
            };
            let address = member["address"].as_str().unwrap_or_default();
            let health = match member["lag"].as_u64() {
                _ if member["reachable"] == false => "  unreachable".to_owned(),
                Some(lag @ 1..) => format!("  lag {lag}"),
                _ => String::new(),
            };
            outln!(
                "{:<16} {address}{leads}{vote}{health}",
                member["id"].to_string()
            );
        }
    }
    if group["has_quorum"] == true {
        let tolerance = &group["failure_tolerance"];
        let plural = if tolerance == 1 { "" } else { "s" };
        outln!("quorum ok: tolerates {tolerance} more coordinator failure{plural}");
    }
    for setting in group["differing_settings"].as_array().into_iter().flatten() {
        let values = setting["values"].as_array().into_iter().flatten();
        let values: Vec<String> = values
            .map(|one| {
                format!(
                    "{} on {}",
                    printable(&one["value"]),
                    printable(&one["address"])
                )
            })
            .collect();
        outln!(
            "{} differs: {}",
            printable(&setting["name"]),
            values.join(", ")
        );
    }
    for former in group["former_secrets"].as_array().into_iter().flatten() {
        let id = former["id"].as_str().unwrap_or_default();
        let needed = match (&former["sealed_secrets"], former["links_until"].as_str()) {
            (Value::Number(count), _) if count.as_u64() != Some(0) => {
                format!("needed by {count} webhook secrets")
            }
            (_, Some(time)) => format!("needed by signed URLs until {time}"),
            (_, None) => "no longer needed by this server".to_owned(),
        };
        outln!("accepted secret {id}  {needed}");
    }
}

fn date(time: SystemTime) -> String {
    format_rfc3339_seconds(time).to_string()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use axum::{Extension, Router, routing::post};
    use clap::Parser;
    use tokio::net::TcpListener;
    use tokio_util::sync::CancellationToken;

    use super::*;
    use crate::internal::{Client, Credentials, Handshake, serve};
    use crate::settings::Cluster;

    fn parsed(words: &[&str]) -> Result<ClusterCall, clap::Error> {
        let words = ["framelane", "cluster"].iter().chain(words);
        let crate::cli::Command::Cluster(call) = crate::cli::Call::try_parse_from(words)?.command
        else {
            panic!("another command");
        };
        Ok(call)
    }

    async fn credentials(directory: &Path) -> Credentials {
        let settings = Cluster {
            certificates: directory.to_owned(),
            ..Cluster::default()
        };
        Credentials::load(&settings).await.unwrap().unwrap()
    }

    #[tokio::test]
    async fn three_commands_make_the_certificates_of_two_nodes() {
        let place = tempfile::tempdir().unwrap();
        let at = |name: &str| {
            place
                .path()
                .join(name)
                .into_os_string()
                .into_string()
                .unwrap()
        };
        let (ca, one, two) = (at("ca"), at("one"), at("two"));
        for words in [
            &["init-ca", "--dir", &ca][..],
            &[
                "cert",
                "one",
                "--role",
                "coordinator,edge",
                "--dir",
                &ca,
                "--out",
                &one,
            ],
            &[
                "cert", "two", "--role", "render", "--dir", &ca, "--out", &two, "--json",
            ],
        ] {
            assert_eq!(run(&parsed(words).unwrap()).unwrap(), ExitCode::SUCCESS);
        }
        let who = post(|Extension(peer): Extension<Peer>| async move { peer.name });
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        tokio::spawn(serve(
            listener,
            Router::new().route("/who", who),
            credentials(one.as_ref()).await,
            Handshake::default(),
            CancellationToken::new(),
        ));
        let client = Client::new(credentials(two.as_ref()).await, Handshake::default());
        let client = client.only(Role::Coordinator);
        let limit = Duration::from_secs(20);
        let answer = client.call(&address, "/who", "x".into(), limit).await;
        assert_eq!(answer, Ok("two".into()));
    }

    #[test]
    fn a_wrong_call_is_refused_before_anything_is_made() {
        for words in [
            &["cert", "one"][..],
            &["cert", "One", "--role", "edge"],
            &["cert", "one", "--role", "leader"],
            &["cert", "one", "--role", "edge", "--days", "0"],
            &["init-ca", "--days", "36501"],
        ] {
            assert_eq!(parsed(words).unwrap_err().exit_code(), 2, "{words:?}");
        }
    }
}
