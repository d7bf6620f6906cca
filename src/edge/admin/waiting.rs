//! Why a job makes no progress, derived from applied state and from how the nodes are. The
//! scheduler decides; this only explains its decisions to operators.

use std::collections::BTreeMap;

use cluster::State;
use cluster::model::{JobStatus, NodeId, NodeInfo, NodeState};
use cluster::state::{Job, TaskPhase, Wait};

use crate::ports::{NodeHealth, NodeSight};

/// Why nothing of an active job runs, or `None` if something does. Of each workspace
/// `concurrent` renders go on at once; 0: as many as there are slots for. `sights` are the nodes
/// that poll.
pub(super) fn reason(
    state: &State,
    job: &Job,
    concurrent: u32,
    sights: &BTreeMap<NodeId, NodeSight>,
) -> Option<&'static str> {
    if job.open_calls().next().is_some()
        && sights
            .values()
            .any(|sight| sight.health == NodeHealth::Live)
    {
        return Some("provider");
    }
    if job.status.is_terminal() || job.tasks.values().any(|task| !task.live.is_empty()) {
        return None;
    }
    if !job.waits_on.is_empty() {
        return Some("upload_pending");
    }
    let mut open = job
        .tasks
        .values()
        .filter(|task| task.phase == TaskPhase::Open)
        .peekable();
    open.peek()?;
    let wait = state.wait_of(job);
    if open.all(|task| task.not_before > state.ran) {
        return Some(match wait {
            Some(wait @ (Wait::Origin | Wait::Loss)) => wait.name(),
            _ => "retry_delay",
        });
    }
    let is_live = |node: &&NodeInfo| {
        let sight = sights.get(&node.id);
        sight.is_some_and(|sight| sight.health == NodeHealth::Live)
    };
    let nodes = state.nodes.values().filter(|node| node.roles.render);
    let nodes: Vec<&NodeInfo> = nodes.filter(is_live).collect();
    let is_any = |wanted: NodeState| nodes.iter().any(|node| node.state == wanted);
    if !is_any(NodeState::Ready) {
        return Some(if is_any(NodeState::Quarantined) {
            "nodes_quarantined"
        } else if is_any(NodeState::Draining) {
            "nodes_drained"
        } else {
            "no_node"
        });
    }
    let fits = |node: &&NodeInfo| {
        let is_bound_elsewhere = job.fingerprint.is_some_and(|own| own != node.fingerprint);
        node.state == NodeState::Ready && !is_bound_elsewhere
    };
    if !nodes.iter().any(fits) {
        return Some("fingerprint");
    }
    if wait == Some(Wait::Loss) {
        return Some(Wait::Loss.name());
    }
    let is_queued = job.status == JobStatus::Queued || state.is_paused(job);
    if concurrent > 0 && is_queued && going_on(state, job) >= concurrent {
        return Some("quota");
    }
    Some("no_slot")
}

/// Renders of the job's workspace that have begun.
fn going_on(state: &State, job: &Job) -> u32 {
    let begun = state
        .queues
        .begun()
        .filter_map(|id| state.jobs.get(&id))
        .filter(|other| other.workspace == job.workspace && !state.is_paused(other));
    u32::try_from(begun.count()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use cluster::command::{Command, Grant, Outcome, Round, Stamped};
    use cluster::model::{
        AssetId, AssetKind, AssetUse, Digest, Fingerprint, Incarnation, JobId, Level, LogIndex,
        LogTime, ObjectKey, ObjectRef, RanTime, Roles, Submission, TaskKind,
    };

    use super::*;

    const NODE: NodeId = NodeId(1);
    const JOB: JobId = JobId(1);

    fn apply(state: &mut State, command: Command) -> Outcome {
        let stamped = Stamped {
            at: LogTime(1_000),
            ran: Some(RanTime(1_000)),
            command,
        };
        state.apply(LogIndex(state.applied.0 + 1), stamped)
    }

    fn submit(state: &mut State, job: JobId) {
        let request = ObjectRef {
            key: ObjectKey("request".to_owned()),
            sha256: Digest([7; 32]),
            size: 2,
        };
        let submission = Submission {
            job,
            workspace: "w".to_owned(),
            priority: 0,
            request,
            idempotency: None,
        };
        apply(state, Command::SubmitJob(submission));
    }

    /// One node, and a job that could begin there.
    fn ready() -> State {
        let mut state = State::default();
        state.level = Level::NEWEST;
        let info = NodeInfo {
            id: NODE,
            incarnation: Incarnation(1),
            address: String::new(),
            version: String::new(),
            roles: Roles {
                render: true,
                ..Roles::default()
            },
            slots: 1,
            gpu: String::new(),
            fingerprint: Fingerprint(Digest([1; 32])),
            state: NodeState::Ready,
            registered_at: LogTime(0),
        };
        apply(&mut state, Command::RegisterNode(info));
        submit(&mut state, JOB);
        state
    }

    fn change(state: &mut State, change: impl FnOnce(&mut Job)) {
        change(Arc::make_mut(
            state.jobs.get_mut(&JOB).expect("it is there"),
        ));
    }

    fn set(state: &mut State, node_state: NodeState) {
        let command = Command::SetNodeState {
            node: NODE,
            state: node_state,
        };
        apply(state, command);
    }

    /// Has the node begin another render of the workspace.
    fn begin_another(state: &mut State) {
        submit(state, JobId(2));
        let grant = Grant {
            job: JobId(2),
            tasks: vec![TaskKind::Prepare],
            node: NODE,
            incarnation: Incarnation(1),
            fingerprint: Fingerprint(Digest([1; 32])),
            extra: false,
        };
        let round = Round {
            grants: vec![grant],
            ..Round::default()
        };
        apply(state, Command::Round(round));
    }

    fn wait_for_upload(state: &mut State) {
        let asset = AssetId {
            kind: AssetKind::Upload,
            ulid: 1,
        };
        let path = "elements[0].source_url".to_owned();
        change(state, |job| job.waits_on.push(AssetUse { asset, path }));
    }

    fn delay_retry(state: &mut State) {
        change(state, |job| {
            let task = job.tasks.get_mut(&TaskKind::Prepare).map(Arc::make_mut);
            task.expect("it has one").not_before = RanTime(2_000);
        });
    }

    fn bind_elsewhere(state: &mut State) {
        let other = Fingerprint(Digest([2; 32]));
        change(state, |job| job.fingerprint = Some(other));
    }

    #[test]
    fn a_job_that_waits_has_a_reason() {
        use NodeHealth::{Dead, Live};
        type Case = (&'static str, fn(&mut State), NodeHealth);
        let cases: [Case; 9] = [
            ("no_slot", |_| {}, Live),
            ("no_node", |_| {}, Dead),
            ("no_node", |state| state.nodes.clear(), Live),
            ("upload_pending", wait_for_upload, Live),
            ("retry_delay", delay_retry, Live),
            ("fingerprint", bind_elsewhere, Live),
            ("quota", begin_another, Live),
            (
                "nodes_quarantined",
                |state| set(state, NodeState::Quarantined),
                Live,
            ),
            (
                "nodes_drained",
                |state| set(state, NodeState::Draining),
                Live,
            ),
        ];
        for (want, prepare, health) in cases {
            let mut state = ready();
            prepare(&mut state);
            let sight = NodeSight {
                health,
                busy_slots: 0,
                lease_expires_in_ms: 0,
                cache_bytes: 0,
            };
            let sights = BTreeMap::from([(NODE, sight)]);
            let got = reason(&state, &state.jobs[&JOB], 1, &sights);
            assert_eq!(got, Some(want));
        }
    }
}
