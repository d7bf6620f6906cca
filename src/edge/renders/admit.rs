//! Turns a request into a render: expands and validates it, stores it, and proposes the job.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::body::Bytes;
use cluster::command::{Command, KeyedRender, NewReader, Outcome, Rejection};
use cluster::model::{
    Admission, AssetId, AssetUse, IdempotencyRow, JobId, Label, Level, LogTime, NewRender,
    ObjectKey, Origin, Submission,
};
use cluster::state::Job;
use framelane_composition::capability::{Capability, REMOVE_BACKGROUND};

use crate::accepted::AcceptedRequest;
use crate::access::{ComingRender, Cost, reserve};
use crate::composition::{Validated, Violation, canonical_bytes};
use crate::context::Edge;
use crate::creation::conflict;
use crate::error::{ApiError, Code};
use crate::own_files::FileLink;
use crate::plan::{OwnFile, RequestObject, assets_used, has_remote_sources};
use crate::store::keys;
use crate::telemetry::metrics::{self, Submission as Submitted};
use crate::template::{Expanded, Missing, Template, Values};
use crate::uploads::notice_arrival;

/// What became of a submission.
pub(crate) enum Admitted {
    New(Arc<Job>),
    /// Its idempotency key had made this render.
    Before(JobId),
}

/// The submission that a retry repeats.
#[derive(Debug)]
pub(crate) struct Original {
    pub(crate) render: JobId,
    pub(crate) submitted_at: LogTime,
    /// The links that were valid then, or at a submission that it has repeated itself.
    pub(crate) valid_links: BTreeSet<String>,
}

/// A request that passed validation. It has no composition, so that async threads neither walk nor drop one.
#[derive(Debug)]
pub(crate) struct Checked {
    pub(crate) priority: i8,
    pub(crate) webhook_url: Option<String>,
    has_destination: bool,
    has_remote_sources: bool,
    /// What it needs of render nodes, and its uploads and imports, each with a path.
    capabilities: BTreeMap<Capability, String>,
    assets: Vec<(AssetId, String)>,
    /// What its render is known to fail for.
    violations: Vec<Violation>,
    /// The sources that may be files of other renders.
    file_links: Vec<FileLink>,
    pub(crate) original: Option<Original>,
    /// The request object to store.
    bytes: Bytes,
    /// What answers show of it.
    accepted: AcceptedRequest,
    /// `None`: a render.
    task_type: Option<Label>,
}

impl Checked {
    /// Makes it the preview of a window, which only lists its failures. The render node reduces a canvas that a source
    /// decides to `width`.
    pub(crate) fn into_preview(mut self, width: Option<u32>) -> Result<Self, ApiError> {
        self.violations.clear();
        self.bytes = amended(&self.bytes, |request| {
            request.is_preview = true;
            request.preview_width = width;
        })?;
        Ok(self)
    }

    /// What it needs of the quotas. A task uses no minutes.
    pub(crate) fn cost(&self) -> Cost {
        let cost = Cost::of(&self.accepted.composition);
        match self.task_type {
            Some(_) => Cost { millis: 0, ..cost },
            None => cost,
        }
    }
}

/// The bytes of a checked request after a `change`. It parses the request, so it must not run on an async thread.
fn amended(bytes: &[u8], change: impl FnOnce(&mut RequestObject)) -> Result<Bytes, ApiError> {
    let mut request = RequestObject::from_bytes(bytes)
        .map_err(|error| ApiError::unexpected("parse a checked request", error))?;
    change(&mut request);
    Ok(request.to_bytes())
}

impl Edge {
    /// Expands a template under this server's limits.
    pub(crate) fn expand(
        &self,
        template: &Template,
        values: &[&Values],
        missing: Missing,
    ) -> Result<Expanded, Vec<Violation>> {
        let limits = &self.config().limits;
        template.expand(
            values,
            missing,
            limits.composition.elements,
            limits.body_bytes,
        )
    }

    /// Expands and validates a request for a render. `base` is that of its links.
    pub(crate) fn check_render(
        &self,
        workspace: &str,
        template: &Template,
        values: &[&Values],
        base: String,
    ) -> Result<Checked, ApiError> {
        self.check_job(workspace, template, values, base, None)
    }

    /// The same for a render or a standalone task.
    pub(crate) fn check_job(
        &self,
        workspace: &str,
        template: &Template,
        values: &[&Values],
        base: String,
        task_type: Option<Label>,
    ) -> Result<Checked, ApiError> {
        let expanded = self
            .expand(template, values, Missing::Reject)
            .map_err(ApiError::validation)?;
        self.check_expanded(workspace, &expanded, base, task_type)
    }

    /// Validates a request that is already expanded.
    pub(crate) fn check_expanded(
        &self,
        workspace: &str,
        expanded: &Expanded,
        base: String,
        task_type: Option<Label>,
    ) -> Result<Checked, ApiError> {
        let validated = self.validate(workspace, &expanded.json);
        self.to_checked(workspace, expanded, validated, base, task_type)
    }

    /// The same for a batch's row or a stored request.
    pub(crate) fn check_accepted(
        &self,
        workspace: &str,
        expanded: &Expanded,
        base: String,
    ) -> Result<Checked, ApiError> {
        let validated = self.validate_accepted(workspace, &expanded.json);
        self.to_checked(workspace, expanded, validated, base, None)
    }

    fn to_checked(
        &self,
        workspace: &str,
        expanded: &Expanded,
        validated: Result<Validated, Vec<Violation>>,
        base: String,
        task_type: Option<Label>,
    ) -> Result<Checked, ApiError> {
        let invalid = |violations| ApiError::validation(expanded.blame(violations));
        let Validated {
            composition,
            warnings,
            ..
        } = validated.map_err(invalid)?;
        let violations = expanded.failures(&composition, &warnings);
        let mut warnings = [expanded.warnings(), &warnings].concat();
        composition.judge(&mut warnings);
        let prefix = self.destination_prefix(workspace, &composition);
        let canonical = serde_json::from_slice(&canonical_bytes(&expanded.json))
            .map_err(|error| ApiError::unexpected("parse a canonicalised request", error))?;
        let request = RequestObject {
            warnings,
            public_url: base,
            is_transcription: task_type.is_some_and(|task_type| task_type != REMOVE_BACKGROUND),
            destination_prefix: prefix.map_err(|violation| invalid(vec![violation]))?,
            accepts_image: task_type == Some(REMOVE_BACKGROUND),
            ..RequestObject::new(canonical)
        };
        let outline = self.ready_assets(workspace).outline(&request.composition);
        Ok(Checked {
            priority: composition.priority,
            webhook_url: composition.webhook_url.clone(),
            has_destination: composition.destination.is_some(),
            has_remote_sources: has_remote_sources(&composition),
            capabilities: composition.capabilities(),
            assets: assets_used(&composition),
            violations,
            file_links: FileLink::all_of(&composition),
            original: None,
            task_type,
            bytes: request.to_bytes(),
            accepted: AcceptedRequest::new(request, outline.ok_or_else(ApiError::internal)?),
        })
    }

    /// Proposes a command that refers to the stored objects `keys`, and deletes them unless it succeeds. Without an
    /// outcome they stay: an entry that this process gave up, or that a former leader appended, can still be committed.
    pub(crate) async fn propose_with(
        &self,
        command: Command,
        keys: &[ObjectKey],
    ) -> Result<Outcome, ApiError> {
        let supported = self.require_level(&command);
        let is_unsupported = supported.is_err();
        let outcome = match supported {
            Ok(()) => self.propose(command).await,
            Err(error) => Err(error),
        };
        let is_unused = match &outcome {
            _ if is_unsupported => true,
            Ok(outcome) => !matches!(outcome, Outcome::Submitted(_) | Outcome::Accepted),
            // Neither can be committed later.
            Err(error) => matches!(error.code(), Code::StorageFull | Code::WorkspaceSuspended),
        };
        for key in keys.iter().filter(|_| is_unused) {
            if let Err(error) = self.parts.store.delete(key).await {
                tracing::warn!(%key, %error, "failed to delete an unused stored request");
            }
        }
        outcome
    }
}

/// Makes the request durable, then proposes the job. What is reserved of the workspace's quotas meanwhile is given back
/// with every outcome but the render.
pub(crate) async fn admit(
    edge: &Edge,
    workspace: &str,
    request: Checked,
    idempotency: Option<IdempotencyRow>,
    origin: Option<Origin>,
) -> Result<Admitted, ApiError> {
    let cost = request.cost();
    let Checked {
        priority,
        webhook_url,
        has_destination,
        has_remote_sources,
        capabilities,
        assets,
        violations,
        file_links,
        original,
        mut bytes,
        accepted,
        task_type,
    } = request;
    // A row was accepted with its batch. Like any accepted render, it waits for a capable node.
    if origin.is_none_or(|origin| origin.batch.is_none()) {
        if !violations.is_empty() {
            return Err(ApiError::validation(violations));
        }
        if let Some((bucket, _)) = &accepted.composition.destination {
            edge.ensure_isolated(bucket)
                .map_err(|violation| ApiError::validation(vec![violation]))?;
        }
        let missing = edge.missing_capabilities(workspace, &capabilities).await?;
        if !missing.is_empty() {
            return Err(ApiError::validation(missing));
        }
    }
    let files = own_files(edge, workspace, &file_links, origin, original.as_ref())?;
    let own_links = file_links
        .iter()
        .filter(|link| files.contains_key(&link.url));
    let renders: BTreeSet<JobId> = own_links.map(|link| link.job).collect();
    if !files.is_empty() {
        let add_files = move || amended(&bytes, |request| request.own_files = files);
        bytes = edge.pool.run(workspace, add_files).await??;
    }
    let id = edge.fresh_job_id();
    let wanted = ComingRender {
        job: id,
        workspace: workspace.to_owned(),
        cost,
        request_bytes: bytes.len() as u64,
        key: idempotency.clone(),
    };
    let reserved = reserve(edge, wanted).await?;
    let object = edge.parts.store.put(keys::composition(id), bytes).await?;
    let key = object.key.clone();
    let submission = Submission {
        job: id,
        workspace: workspace.to_owned(),
        priority,
        request: object,
        idempotency,
    };
    let admission = Admission {
        submission,
        assets: assets_of(edge, assets).await,
        webhook_url,
        has_destination,
    };
    let render = NewRender {
        admission,
        has_remote_sources,
    };
    // Below that level the leader adds the key later.
    let is_ordered = edge.state().level >= Level::DELIVERY_ORDER;
    let delivery_key = accepted.delivery_key().filter(|_| is_ordered);
    let command = match (task_type, delivery_key, origin) {
        (None, Some(key), _) => Command::AdmitKeyed(Box::new(KeyedRender {
            new: render,
            origin,
            renders,
            key,
            original: original.map(|original| original.render),
        })),
        (_, _, Some(origin)) => NewReader::From(render, origin).reading(renders),
        (Some(task_type), _, None) => NewReader::Task(render, task_type).reading(renders),
        (None, None, None) => NewReader::Render(render).reading(renders),
    };
    match edge.propose_with(command, &[key]).await? {
        Outcome::Submitted(_) => {
            metrics::submission(Submitted::Accepted);
            edge.details.remember(id, Arc::new(accepted));
            let job = edge.caught_up(id, |_| true).await?;
            // From here on applied state counts it.
            drop(reserved);
            Ok(Admitted::New(job))
        }
        Outcome::Replayed(job) => Ok(Admitted::Before(job)),
        Outcome::Rejected(Rejection::IdempotencyConflict) => Err(conflict()),
        // The original of a retry has just expired.
        Outcome::Rejected(Rejection::UnknownJob) => Err(ApiError::not_found("job")),
        Outcome::Rejected(Rejection::RowNotOpen) => {
            Err(ApiError::new(Code::InvalidState, "The batch has moved on."))
        }
        other => Err(ApiError::unexpected("submit a render", other)),
    }
}

/// The verified ones of `links`. Those of a row or a retry need to have been valid at the first submission.
fn own_files(
    edge: &Edge,
    workspace: &str,
    links: &[FileLink],
    origin: Option<Origin>,
    original: Option<&Original>,
) -> Result<BTreeMap<String, OwnFile>, ApiError> {
    let batch = origin.and_then(|origin| origin.batch);
    let submitted = batch
        .and_then(|(id, _)| edge.state().first_submission(id))
        .or(original.map(|original| original.submitted_at))
        .unwrap_or_else(|| edge.now());
    let mut files = BTreeMap::new();
    let mut expired = Vec::new();
    for link in links {
        let was_valid = original.is_some_and(|original| original.valid_links.contains(&link.url));
        let file = match edge.own_file(workspace, link)? {
            Some(file) => file,
            // Retention has removed its render.
            None if was_valid && edge.has_signed(link) => link.lost_file(),
            None => continue,
        };
        match link.expiry(submitted).filter(|_| !was_valid) {
            Some(expiry) => expired.push(expiry),
            None => drop(files.insert(link.url.clone(), file)),
        }
    }
    // Rejecting a row would fail its whole batch.
    if !expired.is_empty() && batch.is_none() {
        return Err(ApiError::validation(expired));
    }
    Ok(files)
}

/// The uploads and imports that the composition uses. Whose they are, and whether they are
/// there, the log decides; those that went straight to the store are looked for first.
async fn assets_of(edge: &Edge, used: Vec<(AssetId, String)>) -> Vec<AssetUse> {
    let state = edge.state();
    for asset in used.iter().filter_map(|(id, _)| state.assets.get(id)) {
        let (store, coordinator) = (&edge.parts.store, &edge.parts.coordinator);
        // The render waits for what is not seen now, and it is looked for again.
        if let Err(error) = notice_arrival(store.as_ref(), coordinator.as_ref(), asset).await {
            tracing::warn!(id = %asset.id(), %error, "failed to check whether an upload has arrived");
        }
    }
    used.into_iter()
        .map(|(asset, path)| AssetUse { asset, path })
        .collect()
}
