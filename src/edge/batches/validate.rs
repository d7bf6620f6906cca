//! Validates every row of a batch before anything is queued.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use cluster::model::{AssetId, JobId};
use framelane_composition::capability::Capability;

use super::cost::BatchCost;
use super::draft::{Draft, MAX_BYTES};
use super::other_rows::OtherRows;
use crate::admin::violation;
use crate::composition::{
    Composition, Validated, Violation, ViolationCode, Warning, WarningCode, validate_request,
};
use crate::context::Edge;
use crate::error::ApiError;
use crate::own_files::FileLink;
use crate::plan::assets_used;
use crate::step_limit;
use crate::template::{Expanded, FileName, Missing, Row, Triage};

/// A turn on the pool ends with the row that exceeds this. Rows that expand to little can still take much work.
const TURN: Duration = Duration::from_millis(10);
/// For the expressions of a whole batch.
const MAX_FUEL: u64 = 50_000_000;
const MAX_FINDINGS: usize = 100;
/// An expansion that fails reports neither its fuel nor its size, so time bounds the work on invalid rows.
const MAX_INVALID_TIME: Duration = Duration::from_secs(60);
/// The same for a batch that is refused anyway, whose further rows are only counted.
const MAX_COUNTING_TIME: Duration = Duration::from_secs(5);

/// What the rows come to.
#[derive(Debug, Default)]
pub(super) struct Totals {
    pub(super) triage: Triage,
    /// Each warning once, with the first row that has it.
    pub(super) warnings: Vec<Warning>,
    pub(super) other_rows: OtherRows,
    pub(super) assets: BTreeSet<AssetId>,
    /// The renders whose files are sources.
    pub(super) renders: BTreeSet<JobId>,
    /// Seconds of output, as far as the requests, uploads and imports determine them.
    pub(super) seconds: f64,
    /// Counted only under a strict quota.
    pub(super) cost: BatchCost,
    /// What they need of render nodes, each with a path in the template.
    pub(super) capabilities: BTreeMap<Capability, String>,
    /// Collected only if duplicates are numbered.
    pub(super) file_names: Vec<FileName>,
    numbers_duplicates: bool,
    rows: usize,
    invalid_time: Duration,
    bytes: usize,
    fuel: u64,
    /// The first row with each file name and destination.
    names: BTreeMap<(&'static str, String), usize>,
}

/// The violation of a batch that exceeds [`MAX_BYTES`].
pub(super) fn too_large() -> Violation {
    let message = format!(
        "the expanded rows exceed the limit of {} MiB; split the batch",
        MAX_BYTES >> 20
    );
    violation("rows", ViolationCode::LimitExceeded, &message)
}

impl Totals {
    pub(super) async fn of(
        edge: &Edge,
        workspace: &str,
        mut draft: Box<Draft>,
        triage: Triage,
        numbers_duplicates: bool,
    ) -> Result<(Self, Box<Draft>), ApiError> {
        let mut totals = Self {
            triage,
            numbers_duplicates,
            ..Self::default()
        };
        while !totals.is_done(&draft) {
            let shared = edge.clone();
            let owner = workspace.to_owned();
            let chunk = move || {
                let started = Instant::now();
                while !totals.is_done(&draft) && started.elapsed() < TURN {
                    if !totals.triage.invalid.contains(totals.rows) {
                        totals.check_next(&shared, &owner, &draft);
                    }
                    totals.rows += 1;
                }
                (totals, draft)
            };
            (totals, draft) = edge.pool.run(workspace, chunk).await?;
        }
        if totals.triage.refusal(draft.rows.count()).is_none() {
            let missing = edge
                .missing_capabilities(workspace, &totals.capabilities)
                .await?;
            totals.triage.abort(missing);
        }
        Ok((totals, draft))
    }

    fn is_done(&self, draft: &Draft) -> bool {
        self.rows == draft.rows.count() || self.triage.is_decided()
    }

    fn check_next(&mut self, edge: &Edge, workspace: &str, draft: &Draft) {
        let started = Instant::now();
        let index = self.rows;
        let row = draft.rows.get(index);
        let add = || self.add(edge, workspace, draft, &row);
        let added = match step_limit::within(edge.config().limits.steps, add) {
            Ok(added) => added,
            // Each further row would probably take as long.
            Err(exceeded) => return self.triage.abort(vec![row.blame(index, exceeded)]),
        };
        if let Err(found) = added {
            self.invalid_time += started.elapsed();
            self.triage.reject(
                (index, &row),
                found,
                &draft.template,
                &draft.input.table,
                draft.rows.iter(),
            );
        }
        let max_time = if self.triage.skips_invalid {
            MAX_INVALID_TIME
        } else {
            MAX_COUNTING_TIME
        };
        let message = if self.bytes > MAX_BYTES {
            return self.triage.abort(vec![too_large()]);
        } else if self.fuel > MAX_FUEL {
            format!(
                "the expressions up to this row exceed a batch's limit of {MAX_FUEL} fuel; split the batch"
            )
        } else if self.invalid_time > max_time && self.triage.invalid.fills_response() {
            format!(
                "validation stopped after {} s on {} invalid rows; correct them, or exclude them with where",
                max_time.as_secs(),
                self.triage.invalid.by_row().len()
            )
        } else {
            return;
        };
        self.triage.abort(vec![
            row.blame(index, violation("", ViolationCode::LimitExceeded, &message)),
        ]);
    }

    /// Adds the next row. An invalid one counts only towards the limits.
    fn add(
        &mut self,
        edge: &Edge,
        workspace: &str,
        draft: &Draft,
        row: &Row,
    ) -> Result<(), Vec<Violation>> {
        let index = self.rows;
        let expanded = edge.expand(&draft.template, &[&row.values], Missing::Reject)?;
        self.fuel += expanded.fuel();
        self.bytes += serde_json::to_vec(expanded.json.value()).map_or(0, |bytes| bytes.len());
        let Validated {
            composition,
            warnings,
            ..
        } = validate_request(&expanded.json, &edge.limits_of(workspace))
            .and_then(|validated| edge.if_isolated(validated))
            .map_err(|found| expanded.blame(found))?;
        edge.destination_prefix(workspace, &composition)
            .map_err(|found| expanded.blame(vec![found]))?;
        // What else a value causes fails only its row, when that is rendered.
        let mut failures = expanded.failures(&composition, &warnings);
        failures.retain(|failure| {
            matches!(failure.code, ViolationCode::Failure(code)
                if code == WarningCode::PlaceholderUnfilled || code.invalidates_row())
                || !expanded.is_of_value(&failure.path)
        });
        if !failures.is_empty() {
            return Err(failures);
        }
        let mut links = FileLink::all_of(&composition);
        links.retain(|link| edge.is_own(workspace, link));
        let expired = Vec::from_iter(links.iter().filter_map(|link| link.expiry(edge.now())));
        if !expired.is_empty() {
            return Err(expanded.blame(expired));
        }
        self.claim_names(draft, &expanded, &composition)?;
        self.renders.extend(links.iter().map(|link| link.job));
        for mut warning in expanded.all_warnings(&composition, warnings) {
            if self.warnings.len() < MAX_FINDINGS
                && self
                    .warnings
                    .iter()
                    .all(|known| (&known.code, &known.path) != (&warning.code, &warning.path))
            {
                warning
                    .message
                    .insert_str(0, &super::row_prefix(&row.name(index)));
                self.other_rows.add_warning(&warning, index);
                self.warnings.push(warning);
            }
        }
        for (capability, path) in composition.capabilities() {
            self.capabilities
                .entry(capability)
                .or_insert_with(|| expanded.origin(&path).0);
        }
        self.assets.extend(
            assets_used(&composition)
                .into_iter()
                .map(|(asset, _)| asset),
        );
        let quota = edge.quota_of(workspace);
        if (quota.strict || quota.render_minutes.is_some())
            && let Some(outline) = edge.ready_assets(workspace).outline(expanded.json.value())
        {
            self.seconds += outline.planned_seconds;
            if quota.strict {
                self.cost.add(&composition, &outline);
            }
        }
        Ok(())
    }

    /// Reserves the next row's file name and destination, or neither.
    fn claim_names(
        &mut self,
        draft: &Draft,
        expanded: &Expanded,
        composition: &Composition,
    ) -> Result<(), Vec<Violation>> {
        let extension = composition.output_format.facts().name;
        let stem = composition.output_filename.as_ref();
        let mut claims = Vec::new();
        if let Some(stem) = stem.filter(|_| !self.numbers_duplicates) {
            // Common file systems ignore case.
            let file = format!("{}.{extension}", stem.to_lowercase());
            let remedy = ", or set number_duplicates (--number-duplicates in the CLI)";
            claims.push((("output_filename", file), remedy));
        }
        if let Some(destination) = &composition.destination {
            let key = format!("{}/{}", destination.s3.bucket, destination.s3.key);
            claims.push((("destination.s3.key", key), ""));
        }
        for (name @ (field, value), other_remedy) in &claims {
            if let Some(&first) = self.names.get(name) {
                self.other_rows.add_duplicate(self.rows, first);
                let message = format!(
                    "{value:?} is also that of {}; use a placeholder that differs in every row{other_remedy}",
                    draft.row_name(first)
                );
                return Err(expanded.blame(vec![violation(
                    field,
                    ViolationCode::Conflict,
                    &message,
                )]));
            }
        }
        self.names
            .extend(claims.into_iter().map(|(name, _)| (name, self.rows)));
        if let Some(stem) = stem.filter(|_| self.numbers_duplicates) {
            self.file_names.push(FileName {
                row: self.rows,
                stem: stem.clone(),
                extension: extension.to_owned(),
            });
        }
        Ok(())
    }
}
