//! `files`: the URLs of the local files that the cells of `url` columns name.

use std::collections::BTreeSet;

use framelane_composition::{Violation, ViolationCode, member};
use serde::Serialize;
use utoipa::ToSchema;

use super::cells::Column;
use crate::RowOptions;
use crate::budget::Budget;
use crate::fields::violation;
use crate::variables::Kind;

/// A row has each URL in its values, and in its cells for the manifest.
const COPIES: usize = 2;

/// A cell of a `url` column that is no URL.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[schema(as = BatchLocalFile)]
pub struct LocalFile {
    /// The cell's text.
    path: String,
    /// The target of its link in a workbook, which is read unless `files` has the text.
    link: Option<String>,
}

/// The distinct local files of a table, in order of first appearance.
#[derive(Default)]
pub(super) struct LocalFiles {
    pub(super) listed: Vec<LocalFile>,
    seen: BTreeSet<LocalFile>,
}

fn is_url(cell: &str) -> bool {
    let cell = cell.to_ascii_lowercase();
    cell.starts_with("data:") || cell.contains("http://") || cell.contains("https://")
}

impl LocalFiles {
    /// Presents each of a record's `cells` that `files` has as an attachment, `name.png (URL)`, which keeps its path in the manifest.
    ///
    /// # Errors
    /// The attachments exceed `budget`, which is what the record's row has left. None is created then.
    pub(super) fn attach(
        &mut self,
        options: &RowOptions,
        targets: &[Column<'_>],
        cells: &[String],
        presented: &mut Vec<Option<String>>,
        mut budget: Budget,
    ) -> Result<(), Violation> {
        if options.files.is_empty() && !options.lists_local_files {
            return Ok(());
        }
        presented.resize(targets.len(), None);
        let mut attachments = Vec::new();
        for (position, (column, link)) in targets.iter().zip(&*presented).enumerate() {
            let path = cells.get(column.index).map_or("", |cell| cell.trim());
            let is_blank = path.is_empty() && link.is_none();
            if !matches!(column.target.variable.kind, Kind::Url) || is_blank || is_url(path) {
                continue;
            }
            let entry = |name: &str| options.files.get_key_value(name);
            if let Some((name, url)) = entry(path).or_else(|| entry(link.as_deref()?)) {
                attachments.push((position, name, url));
            }
            let file = LocalFile {
                path: path.to_owned(),
                link: link.clone(),
            };
            if options.lists_local_files && self.seen.insert(file.clone()) {
                self.listed.push(file);
            }
        }
        for (position, _, url) in &attachments {
            if !budget.spend(COPIES * url.len()) {
                let path = member("values", &targets[*position].target.root().name);
                let message = format!(
                    "the URLs that `files` gives this row exceed the limit of {} MiB of memory",
                    budget.limit >> 20
                );
                return Err(violation(&path, ViolationCode::LimitExceeded, message));
            }
        }
        for (position, name, url) in attachments {
            presented[position] = Some(format!("{name} ({url})"));
        }
        Ok(())
    }
}
