//! Writes to three coordinators until each has taken a snapshot, and a day's records have expired.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use futures::future::{join_all, join3};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::seed::Seed;
use super::{retained_jobs, snapshot};
use crate::api::Answer;
use crate::claim::Scale;
use crate::claim::findings::Findings;
use crate::client::Client;
use crate::cluster::term;
use crate::compositions::plain;
use crate::latencies::Latencies;
use crate::node::Node;

const TIMEOUT: Duration = Duration::from_secs(480);
const PAUSE: Duration = Duration::from_millis(50);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Covers the purge of the log after a snapshot, and an election timeout.
const AFTERMATH: Duration = Duration::from_secs(5);
/// The log entry of a project's version lists every upload that it names, in 18 bytes each. Edits therefore reach the
/// snapshot's threshold in bytes with far fewer fsyncs than its threshold in entries, and the state does not grow.
const NAMED_UPLOADS: usize = 4_000;

pub(super) async fn run(
    seed: &Seed,
    servers: &[Node],
    daily_records: u64,
    scale: Scale,
    findings: &mut Findings,
) -> Result<()> {
    let admin = seed.admin.at(servers[0].api()?);
    let editor = seed.workspace("new")?.at(servers[0].api()?);
    let mut submitters = Vec::new();
    for server in servers {
        submitters.push(seed.workspace("films")?.at(server.api()?));
    }
    // A version with violations is stored too, and its sources are never read.
    let edge = editor.api().edge();
    let uploads: Vec<_> = (0..NAMED_UPLOADS)
        .map(|number| format!("{edge}/v1/sources/upload_01{number:024}"))
        .collect();
    let project = json!({"render_request": {"elements": [], "uploads": uploads}});
    let project = editor.make("/v1/projects", &project).await?;

    let term_before = term(servers, &admin).await?;
    let load = Load::default();
    let watching = async {
        // The small size only tries the writes: neither event can be had in seconds.
        let result = match scale {
            Scale::Small => Ok(()),
            Scale::Full => load.watch(servers, &admin, daily_records, findings).await,
        };
        load.is_over.set(true);
        result
    };
    // The writers are polled first, so each writes at least once.
    let submitting = join_all(submitters.iter().map(|client| load.submit(client)));
    let (_, (), watched) = join3(submitting, load.edit(&editor, &project), watching).await;
    findings.step("load", watched);

    let times: Latencies = load.times.take().into_iter().collect();
    findings.report("writes", times.to_string());
    let errors = load.errors.take();
    if let Some(first) = errors.first() {
        findings.fail(format!("{} writes failed, first {first}", errors.len()));
    }
    if scale == Scale::Full && term(servers, &admin).await? != term_before {
        findings.fail("an election occurred under load".to_owned());
    }
    Ok(())
}

#[derive(Default)]
struct Load {
    times: RefCell<Vec<Duration>>,
    errors: RefCell<Vec<String>>,
    has_snapshots: Cell<bool>,
    is_over: Cell<bool>,
}

impl Load {
    async fn watch(
        &self,
        servers: &[Node],
        admin: &Client,
        daily_records: u64,
        findings: &mut Findings,
    ) -> Result<()> {
        let started = Instant::now();
        let snapshots = || servers.iter().map(snapshot).collect::<Result<Vec<_>>>();
        let first_snapshots = snapshots()?;
        let mut retained = retained_jobs(admin).await?;
        let mut expired = 0;
        // New renders hide a small part of each drop.
        while !self.has_snapshots.get() || expired < daily_records * 9 / 10 {
            ensure!(
                started.elapsed() < TIMEOUT,
                "timed out with {expired} expired records; every coordinator took a snapshot: {}",
                self.has_snapshots.get()
            );
            sleep(POLL_INTERVAL).await;
            let now = format!("after {:.0?} of load", started.elapsed());
            let remaining = retained_jobs(admin).await?;
            if remaining < retained {
                expired += retained - remaining;
                findings.report(
                    format!("{} of {retained} records expire", retained - remaining),
                    now.clone(),
                );
            }
            retained = remaining;
            let are_new = snapshots()?
                .iter()
                .zip(&first_snapshots)
                .all(|(newest, first)| newest != first);
            if are_new && !self.has_snapshots.replace(true) {
                findings.report("every coordinator has a new snapshot", now);
            }
        }
        sleep(AFTERMATH).await;
        Ok(())
    }

    async fn submit(&self, client: &Client) {
        let composition = plain("load");
        while !self.is_over.get() {
            let response = self
                .write(client, "POST", "/v1/renders", Some(&composition))
                .await;
            if let Some(id) = response.and_then(|response| response.id().ok()) {
                self.write(client, "DELETE", &format!("/v1/renders/{id}"), None)
                    .await;
            }
            sleep(PAUSE).await;
        }
    }

    async fn edit(&self, client: &Client, project: &str) {
        let path = format!("/v1/projects/{project}/ops");
        let edit = json!({"ops": [{"op": "set_request_fields", "fields": {"frame_rate": 25}}]});
        while !self.is_over.get() && !self.has_snapshots.get() {
            self.write(client, "POST", &path, Some(&edit)).await;
        }
    }

    async fn write(
        &self,
        client: &Client,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Option<Answer> {
        let started = Instant::now();
        let result = client.call(method, path, body).await;
        self.times.borrow_mut().push(started.elapsed());
        let error = match result {
            Ok(response) if response.status < 300 => return Some(response),
            Ok(response) => response.body.to_string(),
            Err(error) => format!("{error:#}"),
        };
        self.errors
            .borrow_mut()
            .push(format!("{method} {path}: {error}"));
        sleep(PAUSE).await;
        None
    }
}
