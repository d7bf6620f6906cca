//! Validates every row of a batch before anything is queued.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use cluster::model::AssetId;
use framelane_model::capability::Capability;

use super::cost::BatchCost;
use super::draft::{Draft, MAX_BYTES};
use crate::admin::violation;
use crate::composition::{
    Validated, Violation, ViolationCode, Warning, WarningCode, validate_request,
};
use crate::context::Edge;
use crate::error::ApiError;
use crate::plan::assets_used;
use crate::template::{FileName, Missing, Row, Table};

/// A turn on the pool ends with the row that exceeds this. Rows that expand to little can still take much work.
const TURN: Duration = Duration::from_millis(10);
/// For the expressions of a whole batch.
const MAX_FUEL: u64 = 50_000_000;
const MAX_FINDINGS: usize = 100;

/// What the rows come to.
#[derive(Debug, Default)]
pub(super) struct Totals {
    pub(super) violations: Vec<Violation>,
    /// Each warning once, with the first row that has it.
    pub(super) warnings: Vec<Warning>,
    /// The index of that row for each `unused_data` warning, by its path.
    pub(super) unused_data_rows: BTreeMap<String, usize>,
    pub(super) assets: BTreeSet<AssetId>,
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
    /// Later rows would repeat a violation.
    fails_throughout: bool,
    /// The values in violations that some row has.
    supplied: BTreeSet<String>,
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
        numbers_duplicates: bool,
    ) -> Result<(Self, Box<Draft>), ApiError> {
        let mut totals = Self {
            numbers_duplicates,
            ..Self::default()
        };
        while !totals.is_done(&draft) {
            let shared = edge.clone();
            let owner = workspace.to_owned();
            let chunk = move || {
                let started = Instant::now();
                while !totals.is_done(&draft) && started.elapsed() < TURN {
                    let index = totals.rows;
                    let row = draft.rows.get(index);
                    if let Err(mut found) = totals.add(&shared, &owner, &draft, &row) {
                        totals.fails_throughout = Table::generalise_all(
                            &mut found,
                            draft.rows.iter(),
                            &mut totals.supplied,
                        );
                        if totals.fails_throughout && row.csv.is_some() {
                            draft.input.table.list_columns(&mut found);
                        }
                        let blamed = found.into_iter().map(|one| row.blame(index, one));
                        totals.violations.extend(blamed);
                    }
                    totals.rows += 1;
                }
                (totals, draft)
            };
            (totals, draft) = edge.pool.run(workspace, chunk).await?;
        }
        if totals.bytes > MAX_BYTES {
            totals.violations.push(too_large());
        }
        if totals.violations.is_empty() {
            totals.violations = edge
                .missing_capabilities(workspace, &totals.capabilities)
                .await?;
        }
        Ok((totals, draft))
    }

    fn is_done(&self, draft: &Draft) -> bool {
        self.rows == draft.rows.count()
            || self.violations.len() >= MAX_FINDINGS
            || self.bytes > MAX_BYTES
            || self.fuel > MAX_FUEL
            || self.fails_throughout
    }

    /// Adds the next row.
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
        if self.fuel > MAX_FUEL {
            let message = format!(
                "the expressions up to this row exceed a batch's limit of {MAX_FUEL} fuel; split the batch"
            );
            return Err(vec![violation("", ViolationCode::LimitExceeded, &message)]);
        }
        self.bytes += serde_json::to_vec(expanded.json.value()).map_or(0, |bytes| bytes.len());
        let Validated {
            composition,
            warnings,
            ..
        } = validate_request(&expanded.json, &edge.limits_of(workspace))
            .map_err(|found| expanded.blame(found))?;
        edge.destination_prefix(workspace, &composition)
            .map_err(|found| expanded.blame(vec![found]))?;
        for mut warning in expanded.all_warnings(warnings) {
            if self.warnings.len() < MAX_FINDINGS
                && self
                    .warnings
                    .iter()
                    .all(|known| (&known.code, &known.path) != (&warning.code, &warning.path))
            {
                if warning.code == WarningCode::UnusedData.as_str() {
                    self.unused_data_rows.insert(warning.path.clone(), index);
                }
                warning
                    .message
                    .insert_str(0, &super::row_prefix(&row.name(index)));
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
        let mut claim = |field, value: String, other_remedy: &str| {
            let first = *self.names.entry((field, value.clone())).or_insert(index);
            if first == index {
                return Ok(());
            }
            let message = format!(
                "{value:?} is also that of {}; use a placeholder that differs in every row{other_remedy}",
                draft.row_name(first)
            );
            Err(expanded.blame(vec![violation(field, ViolationCode::Conflict, &message)]))
        };
        if let Some(stem) = composition.output_filename {
            let extension = composition.output_format.facts().name.to_owned();
            if self.numbers_duplicates {
                self.file_names.push(FileName {
                    row: index,
                    stem,
                    extension,
                });
            } else {
                // Common file systems ignore case.
                let file = format!("{}.{extension}", stem.to_lowercase());
                let remedy = ", or set number_duplicates (--number-duplicates in the CLI)";
                claim("output_filename", file, remedy)?;
            }
        }
        if let Some(destination) = composition.destination {
            let key = format!("{}/{}", destination.s3.bucket, destination.s3.key);
            claim("destination.s3.key", key, "")?;
        }
        Ok(())
    }
}
