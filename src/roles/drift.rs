//! Retention, quota and limit settings that differ between coordinators. Every server compares them, so that an operator
//! hears of a difference, and so that no file expires before the longest retention has ended.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actors::ports::Clock as _;
use axum::Router;
use axum::routing::post;
use bytes::Bytes;
use cluster::coordinator::{Member, Timing};
use cluster::model::LogTime;
use futures::future::join_all;
use humantime_serde::re::humantime::parse_duration;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::ClusterLog;
use super::clock_jumps::ClockJumps;
use super::coordinator::Rounds;
use crate::internal::{Client, require};
use crate::settings::{Retention, Role, Settings};
use crate::store::{ObjectStore, fail_fast};
use crate::telemetry::metrics::operations as metrics;

/// Responds to any request with a [`Table`] as JSON.
const SETTINGS: &str = "/coordinator/settings";

const INTERVAL: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(2);

/// The values of a coordinator's settings, by names such as `retention.jobs`.
type Table = BTreeMap<String, String>;

/// For each setting that differs, its value by the coordinator's address.
pub(crate) type Differences = BTreeMap<String, BTreeMap<String, String>>;

/// The route with a coordinator's settings. It is served from the start, because a leader asks as soon as it is elected.
pub(crate) fn routes(settings: &Settings) -> Router {
    let table = json!(table(settings)).to_string();
    Router::new()
        .route(SETTINGS, post(move || async move { table }))
        .route_layer(require(&[Role::Edge, Role::Coordinator]))
}

fn table(settings: &Settings) -> Table {
    fn add(table: &mut Table, name: &str, value: Value) {
        match value {
            Value::Object(fields) => {
                for (field, value) in fields {
                    add(table, &format!("{name}.{field}"), value);
                }
            }
            Value::String(text) => _ = table.insert(name.to_owned(), text),
            other => _ = table.insert(name.to_owned(), other.to_string()),
        }
    }
    let mut table = Table::new();
    add(&mut table, "retention", json!(settings.retention));
    add(&mut table, "quota", json!(settings.quota));
    add(&mut table, "limits", json!(settings.limits));
    table
}

/// A server's comparison of the coordinators' settings. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct Drift {
    log: ClusterLog,
    /// `None`: the server is the only member.
    client: Option<Client>,
    timeout: Duration,
    own: Arc<Table>,
    latest: Arc<Mutex<Comparison>>,
}

#[derive(Debug)]
struct Comparison {
    differences: Differences,
    /// As of the last response of a majority; before the first, this server's own.
    retention: Retention,
    jumps: ClockJumps,
}

impl Drift {
    pub(crate) fn new(
        settings: &Settings,
        log: ClusterLog,
        client: Option<&Client>,
        jumps: ClockJumps,
    ) -> Self {
        Self {
            log,
            client: client.map(|client| client.only(Role::Coordinator)),
            timeout: Timing::new(settings.cluster.heartbeat_interval).scale(TIMEOUT),
            own: Arc::new(table(settings)),
            latest: Arc::new(Mutex::new(Comparison {
                differences: Differences::new(),
                retention: settings.retention.clone(),
                jumps,
            })),
        }
    }

    pub(crate) fn differences(&self) -> Differences {
        self.lock().differences.clone()
    }

    /// The longest retention of the latest comparison, as ages in log time: the clock's jumps do not count.
    pub(crate) fn ages(&self) -> Retention {
        let now = self.log.log_time();
        let Comparison {
            retention, jumps, ..
        } = &*self.lock();
        let ended = jumps.ended_by(now);
        Retention {
            jobs: ended.extend(retention.jobs, now),
            attempt_files: ended.extend(retention.attempt_files, now),
            artifacts: ended.extend(retention.artifacts, now),
            // Clients were told `retained_until`, which counts every jump.
            assets: jumps.extend(retention.assets, now),
            failed_assets: ended.extend(retention.failed_assets, now),
            webhook_log: ended.extend(retention.webhook_log, now),
            orphans: ended.extend(retention.orphans, now),
        }
    }

    /// The end of the longest `retention.assets` that started at `start`.
    pub(crate) fn asset_expiry(&self, start: LogTime) -> LogTime {
        let Comparison {
            retention, jumps, ..
        } = &*self.lock();
        jumps.expiry(start, retention.assets)
    }

    /// Compares until `stop` is cancelled.
    pub(crate) async fn watch(self, store: Arc<dyn ObjectStore>, stop: CancellationToken) {
        let mut rounds = Rounds::new(INTERVAL, stop);
        while rounds.next().await {
            self.compare().await;
            // Only a sole voter adds a jump, when it starts.
            if !self.log.leads()
                && self.log.raft_status().voters.len() == 1
                && let Ok(Ok(jumps)) =
                    tokio::time::timeout(INTERVAL, ClockJumps::read(fail_fast(&*store))).await
            {
                self.lock().jumps = jumps;
            }
        }
    }

    /// Asks the coordinators, and returns the longest of each retention. Without a majority it returns `None`, so that a
    /// leader with a wrong value never decides alone.
    pub(crate) async fn compare(&self) -> Option<Retention> {
        let status = self.log.raft_status();
        let is_member = matches!(self.log, ClusterLog::Member(_));
        let members = status.voters.iter().chain(&status.learners);
        let ask = async |Member { id, address, .. }: &Member| {
            let table = if is_member && *id == status.node_id {
                Table::clone(&self.own)
            } else {
                self.ask(address).await?
            };
            Some((address.clone(), table))
        };
        let responses = join_all(members.map(ask)).await;
        let voters = status.voters.len();
        let has_majority = responses[..voters].iter().flatten().count() * 2 > voters;
        let tables: BTreeMap<String, Table> = responses.into_iter().flatten().collect();
        let retention = longest(&tables).filter(|_| has_majority);
        self.publish(differences(&tables), retention.as_ref());
        retention
    }

    async fn ask(&self, address: &str) -> Option<Table> {
        let client = self.client.as_ref()?;
        let body = client.call(address, SETTINGS, Bytes::new(), self.timeout);
        serde_json::from_slice(&body.await.ok()?).ok()
    }

    fn publish(&self, differences: Differences, retention: Option<&Retention>) {
        let mut latest = self.lock();
        for setting in latest.differences.keys() {
            if !differences.contains_key(setting) {
                metrics::setting_differs(setting, false);
                tracing::info!(
                    setting,
                    "the reachable coordinators agree on a setting again"
                );
            }
        }
        for (setting, values) in &differences {
            if latest.differences.get(setting) != Some(values) {
                metrics::setting_differs(setting, true);
                tracing::warn!(setting, ?values, "a setting differs between coordinators");
            }
        }
        latest.differences = differences;
        if let Some(retention) = retention {
            latest.retention = retention.clone();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Comparison> {
        self.latest.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn differences(tables: &BTreeMap<String, Table>) -> Differences {
    let names: BTreeSet<&String> = tables.values().flat_map(Table::keys).collect();
    let mut differences = Differences::new();
    for name in names {
        // Any other setting that a table lacks is unknown to that release.
        let absent = name.starts_with("quota.workspaces.").then_some("unset");
        let mut values = BTreeMap::new();
        for (address, table) in tables {
            if let Some(value) = table.get(name).map(String::as_str).or(absent) {
                values.insert(address.clone(), value.to_owned());
            }
        }
        if BTreeSet::from_iter(values.values()).len() > 1 {
            differences.insert(name.clone(), values);
        }
    }
    differences
}

/// `None` without any table.
fn longest(tables: &BTreeMap<String, Table>) -> Option<Retention> {
    let longest = |field: &str| {
        let name = format!("retention.{field}");
        let values = tables.values().filter_map(|table| table.get(&name));
        values.filter_map(|value| parse_duration(value).ok()).max()
    };
    Some(Retention {
        artifacts: longest("artifacts")?,
        jobs: longest("jobs")?,
        attempt_files: longest("attempt_files")?,
        assets: longest("assets")?,
        failed_assets: longest("failed_assets")?,
        webhook_log: longest("webhook_log")?,
        orphans: longest("orphans")?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::WorkspaceQuota;

    const YEAR: Duration = Duration::from_secs(365 * 86_400);

    #[test]
    fn differences_are_named_and_each_retention_is_the_longest() {
        let mut one = Settings::default();
        one.retention.assets = YEAR;
        one.retention.jobs = Duration::from_millis(1);
        let mut other = Settings::default();
        other.limits.elements = 7;
        let quota = WorkspaceQuota {
            render_minutes: Some(5),
            ..WorkspaceQuota::default()
        };
        other.quota.workspaces.insert("films".to_owned(), quota);
        let mut older = table(&Settings::default());
        older.retain(|name, _| name != "retention.assets" && name != "retention.orphans");
        let tables = [("a", table(&one)), ("b", table(&other)), ("c", older)];
        let tables = BTreeMap::from(tables.map(|(address, table)| (address.to_owned(), table)));

        let expected = json!({
            "limits.elements": {"a": "5000", "b": "7", "c": "5000"},
            "quota.workspaces.films.render_minutes": {"a": "unset", "b": "5", "c": "unset"},
            "retention.assets": {"a": table(&one)["retention.assets"], "b": "30days"},
            "retention.jobs": {
                "a": "1ms",
                "b": table(&other)["retention.jobs"],
                "c": table(&other)["retention.jobs"],
            },
        });
        assert_eq!(json!(differences(&tables)), expected);
        let expected = Retention {
            assets: YEAR,
            ..Retention::default()
        };
        assert_eq!(longest(&tables), Some(expected));
    }
}
